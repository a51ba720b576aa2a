// Connects synchronous replication to the server. It passes the replicas' acknowledgements to the cluster
// state machine, and releases replies, disconnects clients or refuses commands as CommitMachine decides.
#pragma once

#include <skein/replication/commit/write_window.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/clients/gates/gate_mask.h>
#include <skein/services/info_facts.h>

namespace skein {

class ClusterNode;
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
    ClientTurns& turns;
    const ReplicationLog& stream;
    LeaseWatch& lease;
    // Appends each replica's acknowledged offset to the vector. Returns true if this node is itself a
    // replica.
    std::function<bool(std::vector<ReplicaAck>&)> read_links;
  };
  explicit SyncCommit(Parts parts)
      : CommitMachine(parts.turns.gate().keys(Commit::kInSyncSet)), parts_(std::move(parts)) {}
  void set_cluster(ClusterNode& node) { node_ = &node; }

  // Updates the commit state after the cluster state machine has handled an event. It may be called from
  // within a command.
  void on_cluster_input();
  // Releases the replies whose writes the replicas have acknowledged. While is_on(), call it at the end of
  // each event loop iteration, after the iteration's writes have been added to the replication stream.
  void on_end_of_turn();
  // Returns whether a read must fail with NOREPLICAS. It must if it would show an unacknowledged write, and
  // too few replicas are available to acknowledge that write.
  [[nodiscard]] bool refuses_read(int db, const Command& command,
                                  std::span<const std::string_view> arguments);
  // Returns the size of the uncommitted part of the stream, if the write window limits it. Otherwise it is 0.
  [[nodiscard]] std::size_t bytes_in_window() const;
  [[nodiscard]] std::optional<CommitFigures> figures() const;
  // Returns how far the members were behind when that last stopped a writer, if it was within a second.
  [[nodiscard]] std::optional<milliseconds> throttling_lag() const;

 private:
  [[nodiscard]] CommitProgress progress() const override;
  void on_mode_changed() override;
  void release(ReplOffset committed) override { gate_.release(Commit::kInSyncSet, committed); }
  void drop_all() override;
  void drop_overdue(MonoTime since) override;
  [[nodiscard]] bool in_script() const { return parts_.keyspace.context().rules.is_call_suspended; }
  void update(MonoTime now, nanoseconds executed = {});
  [[nodiscard]] nanoseconds take_execution_time(MonoTime now);
  // While writes are refused, nothing may commit for a long time, and only Pub/Sub messages would wait.
  [[nodiscard]] bool has_window() const { return is_on() && !state().lacks_replicas; }
  void update_window(MonoTime now);
  void report_slow_commits(MonoTime now);
  void settle_claim_holds(MonoTime now);
  void report_dropped(std::size_t clients, std::string_view why);

  Parts parts_;
  ClusterNode* node_ = nullptr;
  ReplyGate& gate_ = parts_.turns.gate();
  UncommittedReads& reads_ = gate_.keys(Commit::kInSyncSet);
  std::vector<ReplicaAck> links_;
  // When the last event loop iteration ended, the length of the iterations since the last one outside a
  // script, and the end of the stream after that one.
  MonoTime turn_ended_{};
  nanoseconds busy_for_{0};
  ReplOffset timed_until_;
  WriteWindow window_;
  MonoTime next_slow_report_{};
  MonoTime throttled_at_{};
  milliseconds throttling_lag_{0};
  std::uint64_t dropped_clients_ = 0;
};

}  // namespace skein
