#include "memory_usage.h"

#include <algorithm>

#include <skein/scripting/scripts.h>
#include <skein/services/replication_actions.h>
#include <skein/session/session_registry.h>

#include "info.h"

namespace skein {

std::uint64_t clients_memory(const Services& services) { return services.sessions.totals().count().memory; }

std::uint64_t table_memory(const Database& db) {
  constexpr std::uint64_t kBucketBytes = 64;
  return db.size() != 0 ? db.bucket_count() * kBucketBytes : 0;
}

std::uint64_t memory_overhead(const InfoSource& from) {
  std::uint64_t sum =
      from.facts.startup_memory + clients_memory(from.services) + from.facts.cluster_links_memory;
  const ReplicationFacts replication = from.services.replication.replication_facts();
  sum += replication.log_memory + replication.replicas_memory;
  const ScriptStats scripts = from.services.scripts.stats();
  sum += scripts.eval_engine + scripts.eval_tables + scripts.function_engine + scripts.function_tables;
  const Keyspace& keyspace = from.keyspace;
  for (int i = 0; i < keyspace.count(); ++i) sum += table_memory(keyspace.db(i));
  return std::min(sum, from.facts.used_memory);
}

}  // namespace skein
