// Scripted runs of synchronous replication, each aimed at the failure that one rule of the protocol prevents.
// The simulator's checks must accept each as it is, and must fail it when that rule is left out.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "runs/clients.h"
#include "runs/sync_run.h"

namespace skein::sim {

// A cluster whose shards are in sync. The named hosts are the original members of the first shard.
struct SyncStage {
  SyncStage(std::uint64_t seed, const ClusterShape& shape, Witness::Depth depth = Witness::Depth::kFull);

  [[nodiscard]] Host& host(std::uint32_t number) { return sim.host(HostId{number}); }
  // Sends a request for the first slot to the host, and returns the answer if it comes within `limit`.
  std::optional<WriteReply> request(Host& to, bool is_read, nanoseconds limit);
  bool write(Host& to, nanoseconds limit = milliseconds{100});
  // Retries a write until the host acknowledges one.
  bool await_write(Host& to, nanoseconds limit);
  void cut_replication(Host& a, Host& b);
  [[nodiscard]] std::size_t members_at(const Host& viewer) const {
    return viewer.node().sync.shard_record()->members.size();
  }
  // Ends all faults, and checks that the cluster recovers with every protected write.
  void finish();

  Sim sim;
  Cluster cluster;
  Host& primary;
  Host& replica;
};

struct SyncScenario {
  const char* name;
  ClusterShape shape;
  void (*script)(SyncStage& stage);
  Exemption loss{};  // The run must lose writes for this reason, and for no other.

  // Returns the violation, if there is one.
  [[nodiscard]] std::optional<std::string> run(std::uint64_t seed) const;
};

[[nodiscard]] std::span<const SyncScenario> sync_scenarios();

}  // namespace skein::sim
