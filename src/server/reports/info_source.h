// The figures of INFO that only the running process knows, and CONFIG RESETSTAT for them.
#pragma once

#include <cstdint>

#include <skein/base/memory.h>
#include <skein/base/time.h>
#include <skein/services/info_facts.h>

namespace skein {

class ActiveExpiry;
class Certificates;
class Config;
class Cron;
class Front;
class Keyspace;
class LazyFree;
class MemoryLimit;
class MemoryOwner;
class Migrations;
class Replication;
class Role;
class SentinelHandover;
class ServiceStatus;
class Snapshots;
struct Departure;
struct ProcessFacts;

class InfoSource {
 public:
  struct Parts {
    const Config& config;
    const ProcessFacts& process;
    Keyspace& keyspace;
    const Role& role;
    Front& front;
    Snapshots& snapshots;
    Replication& replication;
    Migrations& migrations;
    MemoryLimit& memory_limit;
    const MemoryOwner& memory_owner;
    SentinelHandover& sentinels;
    LazyFree& lazy_free;
    ActiveExpiry& expiry;
    Cron& cron;
    const ServiceStatus& status;
    const Departure& departure;
    const Certificates& certificates;
  };
  explicit InfoSource(Parts parts);

  [[nodiscard]] InfoFacts facts();
  void reset_statistics();

 private:
  // At most a tenth of a second old, as redis's.
  struct MemorySample {
    MonoTime at{};
    AllocatorFigures allocator;
    std::uint64_t resident = 0;
  };
  [[nodiscard]] const MemorySample& sample_memory();
  void fill_server(InfoFacts& facts);
  void fill_memory(InfoFacts& facts);
  void fill_work(InfoFacts& facts);
  void fill_encryption(InfoFacts& facts) const;

  Parts parts_;
  MonoTime started_;
  MemorySample memory_sample_;
};

}  // namespace skein
