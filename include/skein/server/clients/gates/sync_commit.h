// The server's side of synchronous replication. It passes the replicas' acknowledgements to the cluster node,
// and performs CommitMachine's actions on the clients and the gates.
#pragma once

#include <skein/server/clients/client_turns.h>
#include <skein/server/clients/gates/gate_mask.h>
#include <skein/services/info_facts.h>

namespace skein {

class Config;
class LeaseWatch;
class Log;
class ReplicationLog;

class SyncCommit final : private CommitSource, public CommitMachine {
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
      : CommitMachine(parts.turns.gate().keys(Commit::kInSyncSet)), parts_(std::move(parts)) {}
  void set_cluster(ClusterNode& node) { node_ = &node; }

  // Called after each input to the cluster node, possibly from within a command.
  void on_cluster_input();
  // Called while is_on(), when the writes of an event loop iteration are in the replication stream.
  void on_end_of_turn();
  // Returns whether a read must get NOREPLICAS, because it would show data that cannot be committed now.
  [[nodiscard]] bool refuses_read(int db, const Command& command,
                                  std::span<const std::string_view> arguments);
  [[nodiscard]] std::optional<CommitFigures> figures() const;

 private:
  [[nodiscard]] CommitProgress progress() const override;
  void on_mode_changed() override;
  void release(ReplOffset committed) override { gate_.release(Commit::kInSyncSet, committed); }
  void drop_all() override;
  void drop_overdue(MonoTime since) override;
  [[nodiscard]] bool in_script() const { return parts_.keyspace.context().rules.is_call_suspended; }
  void update(MonoTime now);
  void report_dropped(std::size_t clients, std::string_view why);

  Parts parts_;
  ClusterNode* node_ = nullptr;
  ReplyGate& gate_ = parts_.turns.gate();
  UncommittedReads& reads_ = gate_.keys(Commit::kInSyncSet);
  std::vector<ReplicaAck> links_;
  std::uint64_t dropped_clients_ = 0;
};

}  // namespace skein
