// Decides which replies wait for a commit, and when a synchronous primary sends or discards them. This code
// does no I/O and reads no clock, so the server (server/clients/gates) and the simulator both run it.
#pragma once

#include <skein/cluster/node/sync/commit.h>
#include <skein/replication/commit/uncommitted_keys.h>

namespace skein {

class ClusterNode;

struct CommitProgress {
  ReplOffset committed;       // Replies may show the writes up to this offset.
  ReplOffset end;             // No write that clients can have seen lies after this offset.
  bool is_failing = false;    // If set, writes and reads of uncommitted keys are refused before they run.
  bool refuses_keys = false;  // If set, all commands with keys are refused before they run.

  // `written` is the offset of a client's last write. It can lie after the end of the stream if the write was
  // made under an earlier replication ID.
  [[nodiscard]] bool is_uncommitted(ReplOffset written) const {
    return written > std::max(committed, ReplOffset{}) && written <= end;
  }
  // Returns whether a reply must wait for `end`. `shows_change()` says whether it shows an uncommitted
  // change. A change that was not propagated is never committed, so a reply must not wait for it.
  [[nodiscard]] bool must_hold(ReplOffset written, const auto& shows_change) const {
    return end > committed && (is_uncommitted(written) || shows_change());
  }
};

// Applies the cluster node's CommitState to the uncommitted keys and the held replies. A subclass owns the
// clients, and performs the actions on those that wait for Commit::kInSyncSet.
class CommitMachine {
 public:
  explicit CommitMachine(UncommittedKeys& keys) : keys_(keys) {}
  virtual ~CommitMachine() = default;

  // Applies the result of ClusterNode::commit. Returns true if the write lease may have begun or ended.
  bool apply(const CommitState& next, bool is_replicating, bool in_script);
  // Releases the committed replies and times out the others. It follows `apply` after an input to `node`.
  void settle(const ClusterNode& node, MonoTime now, bool allows_reads_when_down, bool in_script);

  [[nodiscard]] const CommitState& state() const { return state_; }
  // Returns whether this node is a primary whose replies wait for the in-sync set.
  [[nodiscard]] bool is_on() const { return state_.is_on; }
  [[nodiscard]] CommitProgress progress_at(ReplOffset end) const {
    return {state_.offset.value_or(kNothingCommitted), end, state_.lacks_replicas || has_no_data_,
            refuses_keys_};
  }
  // Returns whether reads of uncommitted keys get NOREPLICAS, because those keys cannot be committed now.
  [[nodiscard]] bool refuses_uncommitted_reads() const;

 private:
  static constexpr ReplOffset kNothingCommitted{-1};

  // Called when `is_on` or `lacks_replicas` has changed. The keys must be tracked exactly while is_on().
  virtual void on_mode_changed() = 0;
  virtual void release(ReplOffset committed) = 0;
  // Disconnects all clients that wait for a commit or are about to. state() still describes the old term.
  virtual void drop_all() = 0;
  // Disconnects the clients that started waiting at or before `since`.
  virtual void drop_overdue(MonoTime since) = 0;

  UncommittedKeys& keys_;
  CommitState state_;
  bool refuses_keys_ = false;  // Commands with keys get CLUSTERDOWN.
  bool has_no_data_ = false;   // This node refuses clients until the shard has a primary.
};

}  // namespace skein
