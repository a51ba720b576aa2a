// INFO's sections: each one function that writes its fields, in redis's order. Tools read
// fields by name, so a figure that belongs to something this server does not do stands as zero.
#pragma once

#include <skein/services/info_facts.h>
#include <skein/services/services.h>
#include <skein/stats/info_text.h>

namespace skein {

// The sources that a section's function may look at.
struct InfoSource {
  const Keyspace& keyspace;
  Now now;
  const Services& services;
  const InfoFacts& facts;
};

void write_server_section(const InfoSource& from, InfoText& to);
void write_clients_section(const InfoSource& from, InfoText& to);
void write_memory_section(const InfoSource& from, InfoText& to);
void write_persistence_section(const InfoSource& from, InfoText& to);
void write_stats_section(const InfoSource& from, InfoText& to);
void write_replication_section(const InfoSource& from, InfoText& to);
void write_cpu_section(const InfoSource& from, InfoText& to);
void write_commandstats_section(const InfoSource& from, InfoText& to);
void write_errorstats_section(const InfoSource& from, InfoText& to);
void write_latencystats_section(const InfoSource& from, InfoText& to);
void write_sentinel_section(const InfoSource& from, InfoText& to);

}  // namespace skein
