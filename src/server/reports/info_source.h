// Collects the INFO fields that come from the running process, and resets them for CONFIG RESETSTAT.
#pragma once

#include <cstdint>

#include <skein/base/memory.h>
#include <skein/base/time.h>
#include <skein/services/info_facts.h>
#include <skein/stats/rates.h>

namespace skein {

class ActiveDefrag;
class ActiveExpiry;
class Certificates;
class ClientTurns;
class Config;
class Cron;
class ClientAcceptor;
class Keyspace;
class LazyFree;
class MemoryLimit;
class Migrations;
class Replication;
class Role;
class SentinelHandover;
class ServiceStatus;
class Snapshots;
class SyncCommit;
struct ShutdownState;
struct ProcessInfo;

class InfoSource {
 public:
  struct Parts {
    const Config& config;
    const ProcessInfo& process;
    Keyspace& keyspace;
    const Role& role;
    ClientAcceptor& acceptor;
    ClientTurns& turns;
    Snapshots& snapshots;
    Replication& replication;
    Migrations& migrations;
    MemoryLimit& memory_limit;
    SentinelHandover& sentinels;
    LazyFree& lazy_free;
    ActiveExpiry& expiry;
    ActiveDefrag& defrag;
    Cron& cron;
    const ServiceStatus& status;
    const ShutdownState& stopping;
    const Certificates& certificates;
    const SyncCommit& sync_commit;
  };
  explicit InfoSource(Parts parts);

  [[nodiscard]] InfoFacts facts();
  void reset_statistics();
  // Updates used_memory_peak and the instantaneous_* rates. The cron calls this on every tick.
  void sample(std::uint64_t total_calls, MonoTime now);

 private:
  // Caches the allocator statistics and the RSS. As in Redis, they can be up to 100 ms old.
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
  Rates rates_;
  std::uint64_t peak_memory_ = 0;
};

}  // namespace skein
