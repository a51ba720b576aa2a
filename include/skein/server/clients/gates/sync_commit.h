// The server's side of synchronous replication. It passes the replicas' acknowledgements to the cluster node,
// and applies the resulting commit offset to the held replies and the gates.
#pragma once

#include <skein/cluster/node/sync/commit.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/clients/gates/gate_mask.h>
#include <skein/services/info_facts.h>

namespace skein {

class ClusterNode;
class Config;
class LeaseWatch;
class Log;
class ReplicationLog;

class SyncCommit final : private CommitSource {
 public:
  struct Parts {
    const Config& config;
    Log& log;
    Keyspace& keyspace;
    const NodeFacts& facts;
    GateMask& gates;
    CallListeners& listeners;
    ClientTurns& turns;
    const ReplicationLog& stream;
    LeaseWatch& lease;
    // Appends the replicas' acknowledgements, and returns whether this node replicates from another one.
    std::function<bool(std::vector<ReplicaAck>&)> read_links;
  };
  explicit SyncCommit(Parts parts)
      : parts_(std::move(parts)), gate_(parts_.turns.gate()), keys_(gate_.keys(Commit::kInSyncSet)) {}
  void set_cluster(ClusterNode& node) { node_ = &node; }

  // Returns whether this node is a primary whose replies wait for the in-sync set.
  [[nodiscard]] bool is_on() const { return state_.is_on; }
  // Called after each input to the cluster node, possibly from within a command.
  void on_cluster_input();
  // Called while is_on(), when the writes of an event loop iteration are in the replication stream.
  void on_end_of_turn();
  // Returns whether a read must get NOREPLICAS, because it would show data that cannot be committed now.
  [[nodiscard]] bool refuses_read(int db, const Command& command,
                                  std::span<const std::string_view> arguments);
  [[nodiscard]] std::optional<CommitFigures> figures() const;

 private:
  [[nodiscard]] Progress progress() const override;
  void update(MonoTime now);
  void report_dropped(std::size_t clients, std::string_view why);

  Parts parts_;
  ClusterNode* node_ = nullptr;
  ReplyGate& gate_;
  UncommittedReads& keys_;
  CommitState state_;
  std::vector<ReplicaAck> links_;
  bool refuses_keys_ = false;  // Commands with keys get CLUSTERDOWN.
  bool has_no_data_ = false;   // This node refuses clients until the shard has a primary.
  std::uint64_t dropped_clients_ = 0;
};

}  // namespace skein
