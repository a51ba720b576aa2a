// Decides from which copy of its data a shard continues after a restart, and how long it waits for the other
// copies. Does no I/O. RestartGuard (asynchronous replication) and Succession (synchronous replication)
// describe the copies and move the primary role. See src/replication/README.md#restart-recovery.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <skein/base/data_version.h>
#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/node/rules/dataset_rank.h>

namespace skein {

// The last known state of one node's copy of the shard's data.
struct ShardCopy {
  enum class State : std::uint8_t {
    kSilent,
    kUnreported,  // The node answers pings, but has not described its present data.
    kLoading,
    kLoaded,
  };

  NodeId node{};
  State state = State::kSilent;
  bool is_owner = false;   // The node is the shard's primary on the cluster bus.
  bool is_member = false;  // The shard record lists the node in the in-sync set.
  bool is_failed = false;  // The node is marked FAIL.
  bool is_synced = false;  // This asynchronous replica has synced since its start.
  // This synced replica has waited long enough for its loading primary, and is eligible for a failover.
  bool is_overdue = false;
  bool is_flawed = false;  // See is_flaw(). It is set only for asynchronous replicas.
  bool can_be_elected = true;
  int failed_handovers = 0;

  std::uint64_t incarnation = 0;  // In a synchronous shard, this identifies the process that has reported.
  bool has_reported = false;  // The node has described its loaded data, even if it has fallen silent since.
  bool has_data = false;
  std::optional<DataVersion> version{};  // While the node is loading, this comes from its RDB file's header.
  ReplOffset last_write{};
  std::optional<DataVersion> sealed{};  // The version in the seal of the incarnation that the record lists.
  DatasetRank::Fallback fallback{};
  bool is_fallback_pending = false;  // `fallback` may still rise when the node hears from the members.
  bool is_placed = false;  // An operator has put this node's file in place. A strict shard ignores that.

  [[nodiscard]] DatasetRank rank() const;
};

// If there are several reasons to wait, the last one in this list is reported.
enum class RecoveryWait : std::uint8_t { kNone, kSilentNode, kSyncRequester, kReport, kLoad, kMember };

struct RecoveryDecision {
  NodeId winner{};  // The node with the best copy so far. It is final if `wait` is kNone.
  RecoveryWait wait = RecoveryWait::kNone;
  NodeId awaited{};
  std::optional<milliseconds> limit{};  // The length of the wait, if it has a limit.
  NodeId skipped{};                     // A node that may have newer data, but is not waited for any more.
  bool expects_newer = false;           // A PSYNC has shown a higher version than any report.
  bool has_proof = false;               // A seal shows that the winner has every acknowledged write (R6).
  bool owner_is_slow = false;           // A replica replaces the owner, whose load takes too long.
  bool drops_members = false;           // The wait for a member has timed out.

  // Returns the value of the INFO field recovery_state.
  [[nodiscard]] std::string_view state_name() const;
};

class Recovery {
 public:
  // A running node connects to the cluster bus within this time.
  static constexpr milliseconds kShortWait{2000};
  // This is long enough for a node to be marked FAIL, and for the election that follows.
  [[nodiscard]] static milliseconds long_wait(milliseconds node_timeout) {
    return 2 * node_timeout + seconds{10};
  }

  struct Situation {
    MonoTime now{};
    milliseconds node_timeout{0};
    bool is_synchronous = false;
    bool has_majority = true;        // This node can reach most voters.
    milliseconds member_timeout{0};  // sync-recovery-timeout
    bool is_owner_loading = false;   // An asynchronous primary is still loading its files.
    bool is_automatic = false;       // The shard follows the rules of `sync-replication auto`.
    bool allows_any_age = false;     // cluster-replica-validity-factor is 0.
  };

  explicit Recovery(MonoTime now)
      : begun_(now), held_at_(now), outdated_since_(now), majority_since_(now), updated_at_(now) {}

  // Records the version in a PSYNC, which can arrive before its sender's report on the bus.
  void on_sync_request(const DataVersion& version, MonoTime now);
  // Shortens an asynchronous owner's wait for silent nodes by the time that it has already waited for them.
  void count_earlier_wait(milliseconds waited) { held_at_ -= waited; }
  // Call this at each tick and whenever a copy changes. `copies` must include this node's own.
  const RecoveryDecision& update(const Situation& situation, std::span<const ShardCopy> copies);
  [[nodiscard]] const RecoveryDecision& decision() const { return decision_; }

 private:
  struct Survey;
  struct SyncRequest {
    DataVersion version;
    MonoTime first_at;
  };
  struct Presence {
    MonoTime until;
    std::uint64_t incarnation = 0;
    bool was_interrupted = false;
  };

  void exclude_stall(MonoTime now);
  void note_presence(const ShardCopy& copy);
  [[nodiscard]] MonoTime last_present(const ShardCopy& copy) const;
  // Each of these returns whether recovery still waits for the copy.
  bool await(RecoveryWait reason, const ShardCopy& copy, MonoTime since, std::optional<milliseconds> limit);
  bool await_copy(const Survey& survey, const ShardCopy& copy);
  bool await_unproven_member(const Survey& survey, const ShardCopy& copy);
  bool await_silent_node(const Survey& survey, const ShardCopy& copy);

  MonoTime begun_;
  // When something other than a silent non-member last kept the shard from serving.
  MonoTime held_at_;
  MonoTime outdated_since_;  // Since when an asynchronous owner has reached a majority and a better replica.
  MonoTime majority_since_;
  MonoTime data_seen_at_{};
  MonoTime updated_at_;
  MonoTime stall_ends_{};
  std::optional<MonoTime> unreported_since_;
  std::optional<SyncRequest> request_;
  std::map<NodeId, Presence> presence_;  // The members that have appeared during this recovery.
  RecoveryDecision decision_;
};

}  // namespace skein
