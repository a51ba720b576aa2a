// Each of these classes collects the state of one group of components, for INFO (InfoFacts) and for CLUSTER
// DOCTOR (NodeCondition). The cron calls `sample` on every tick, and CONFIG RESETSTAT calls
// `reset_statistics`.
#pragma once

#include <skein/base/clock.h>
#include <skein/base/memory.h>
#include <skein/doctor/condition.h>
#include <skein/services/info_facts.h>
#include <skein/stats/rates.h>

namespace skein {

class Access;
class ActiveDefrag;
class ActiveExpiry;
class AppendOnly;
class Certificates;
class ClientAcceptor;
class ClientTurns;
class Config;
class Cron;
class DiscardedData;
class GateMask;
class Keyspace;
class LazyFree;
class LoadedKeys;
class Loading;
class LongCalls;
class MemoryLimit;
class Migrations;
class ReadLeaseGate;
class Replication;
class Role;
class SentinelHandover;
class ServiceStatus;
class Snapshots;
class SyncCommit;
struct NodeFacts;
struct ProcessInfo;
struct ShutdownState;

// Reports the build, the CPU time, and the states in which the process delays or refuses commands.
class ProcessReport {
 public:
  struct Parts {
    const ProcessInfo& process;
    const NodeFacts& facts;
    const GateMask& gates;
    LongCalls& long_calls;
    const SentinelHandover& sentinels;
    Cron& cron;
    const ServiceStatus& status;
    const ShutdownState& stopping;
  };
  explicit ProcessReport(Parts parts) : parts_(parts) {}

  void fill(InfoFacts& facts, unsigned wanted) const;
  void fill(NodeCondition& node) const;

 private:
  void fill_server(InfoFacts& facts) const;

  Parts parts_;
  mutable std::string build_id_;
  MonoTime started_ = read_boot_clock();
};

// Reports memory use, expiry, eviction, defragmentation and discarded keys.
class KeyspaceReport {
 public:
  struct Parts {
    const Config& config;
    Keyspace& keyspace;
    MemoryLimit& memory_limit;
    LazyFree& lazy_free;
    ActiveExpiry& expiry;
    ActiveDefrag& defrag;
    const LoadedKeys& loaded_keys;
    const DiscardedData& discarded_data;
  };
  explicit KeyspaceReport(Parts parts) : parts_(parts) {}

  void fill(InfoFacts& facts, unsigned wanted);
  void fill(NodeCondition& node) const;
  void sample() { peak_memory_ = std::max<std::uint64_t>(peak_memory_, allocated_bytes()); }
  void reset_statistics();

 private:
  void fill_memory(InfoFacts& facts);

  Parts parts_;
  std::uint64_t peak_memory_ = 0;
  MonoTime cached_at_{};  // The next three members were read at this time.
  AllocatorFigures allocator_;
  std::uint64_t resident_ = 0;
  std::uint64_t system_memory_ = 0;
};

// Reports ports, connections, traffic and encryption.
class NetworkReport {
 public:
  struct Parts {
    const Config& config;
    const Role& role;
    Access& access;
    ClientAcceptor& acceptor;
    ClientTurns& turns;
    Migrations& migrations;
    const Certificates& certificates;
  };
  explicit NetworkReport(Parts parts) : parts_(parts) {}

  void fill(InfoFacts& facts, unsigned wanted) const;
  void fill(NodeCondition& node) const;
  void sample(std::uint64_t total_calls, MonoTime now);
  void reset_statistics();

 private:
  void fill_listeners(InfoFacts& facts) const;
  void fill_traffic(InfoFacts& facts) const;

  Parts parts_;
  Rates rates_;
};

// Reports persistence and replication. INFO gets most of their fields directly, through Services.
class DurabilityReport {
 public:
  struct Parts {
    const Config& config;
    const Role& role;
    const NodeFacts& facts;
    Loading& loading;
    Snapshots& snapshots;
    Replication& replication;
    AppendOnly& append_only;
    const SyncCommit& sync_commit;
    const ReadLeaseGate& read_lease;
  };
  explicit DurabilityReport(Parts parts) : parts_(parts) {}

  void fill(InfoFacts& facts) const;
  void fill(NodeCondition& node) const;
  void reset_statistics();

 private:
  void fill_replication(NodeCondition& node) const;

  Parts parts_;
};

}  // namespace skein
