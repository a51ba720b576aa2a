// Holds a client's replies until an offset of the replication stream is committed. This class does no I/O and
// reads no clock, so the server (ReplyGate) and the simulator run the same code.
//
// Replies must be sent in order, so a hold applies to all of a client's pending output. The last step before
// a write is acknowledged is always `check_lease`, because the primary may have been replaced since the write
// was executed or while its reply was held.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/time.h>

namespace skein {

// The conditions under which an offset counts as committed. Each has its own queue of waiting clients.
enum class Commit : std::uint8_t {
  kLease,       // The primary has renewed its write lease, which commits every offset at once.
  kAnyReplica,  // At least one replica has acknowledged the offset.
  kDurable,     // The AOF has the offset, as `appendfsync` requires.
  kInSyncSet,   // Every member of the in-sync set has acknowledged the offset (sync-replication).
  kClaim,       // The shard record holds this node's slots and config epoch (cluster-quorum nodes).
  kFreed,       // The memory of a flush has been freed. The offset is the number of that flush.
};

// Stands for an offset that is not known yet, because the write has not been added to the stream.
inline constexpr ReplOffset kPendingOffset{INT64_MAX};
// Committing this offset releases every hold, including those with a pending offset.
inline constexpr ReplOffset kAllOffsets = kPendingOffset;

// Records what one client's replies are waiting for, so that the request path need not search the queues.
class HoldState {
 public:
  // Returns true if the client's output must not be sent now.
  [[nodiscard]] bool is_held() const { return bits_ != 0; }
  // Returns true if the client must not execute further commands. If such a wait is abandoned, the client's
  // output must be discarded, because it could acknowledge a write that is later lost.
  [[nodiscard]] bool is_blocked() const {
    return (bits_ & (bit(Commit::kLease) | bit(Commit::kDurable) | bit(Commit::kInSyncSet) |
                     bit(Commit::kClaim) | bit(Commit::kFreed))) != 0;
  }
  // Returns true if the client is waiting for a commit, and not only for the next lease check.
  [[nodiscard]] bool is_waiting() const { return (bits_ & ~kUnchecked) != 0; }
  // Holds the client's output until the next HeldReplies::check_lease.
  void require_lease() { bits_ |= kUnchecked; }

 private:
  template <typename>
  friend class HeldReplies;
  static constexpr std::uint8_t kUnchecked = 1;
  static constexpr std::uint8_t bit(Commit commit) { return 2U << static_cast<unsigned>(commit); }

  std::uint8_t bits_ = 0;
};

// `Handle` is a pointer or smart pointer to an object that has a HoldState member named `holds`.
template <typename Handle>
class HeldReplies {
 public:
  struct Hold {
    Handle client;
    ReplOffset offset;
    MonoTime since;
  };
  using Holds = std::vector<Hold>;

  // Holds the client's replies until `offset` is committed. A client that is already in this queue keeps its
  // earlier offset and start time.
  void hold(Commit commit, const Handle& client, ReplOffset offset, MonoTime now) {
    if (!contains(commit, client)) queue(commit).push_back({client, offset, now});
    client->holds.bits_ |= HoldState::bit(commit);
  }
  // Like `hold`, but moves an existing hold to `offset`. Its timeout does not restart.
  void extend(Commit commit, const Handle& client, ReplOffset offset, MonoTime now) {
    if (!contains(commit, client)) return hold(commit, client, offset, now);
    std::ranges::find(queue(commit), client, &Hold::client)->offset = offset;
  }
  // Holds the client's replies for a write whose offset the next `assign_offset` supplies. This extends an
  // existing hold to the new offset, but does not restart its timeout.
  void hold_pending(Commit commit, const Handle& client) {
    extend(commit, client, kPendingOffset, MonoTime::max());
  }
  void assign_offset(Commit commit, ReplOffset end, MonoTime now) {
    for (Hold& one : queue(commit)) {
      if (one.offset == kPendingOffset) one = {one.client, end, std::min(one.since, now)};
    }
  }
  // If the client needs a lease check, calls `has_lease()` and holds the replies unless it returns true.
  void check_lease(const Handle& client, const auto& has_lease) {
    if ((client->holds.bits_ & HoldState::kUnchecked) == 0) return;
    client->holds.bits_ &= ~HoldState::kUnchecked;
    if (!has_lease()) hold(Commit::kLease, client, {}, {});
  }

  // Ends the holds up to offset `committed` and returns them, oldest first. The caller must pass each of
  // their clients to `check_lease` before sending its replies.
  [[nodiscard]] Holds release(Commit commit, ReplOffset committed) {
    return take(commit, [&](const Hold& one) { return one.offset <= committed; });
  }
  // Like `release`, but ends the holds that started at or before `since`. A hold that has no offset yet does
  // not time out.
  [[nodiscard]] Holds expire(Commit commit, MonoTime since) {
    return take(commit, [&](const Hold& one) { return one.offset != kPendingOffset && one.since <= since; });
  }
  // Removes all holds of the client. The caller must do this before it destroys the client.
  void forget(const Handle& client) {
    for (Holds& holds : queues_) std::erase_if(holds, [&](const Hold& one) { return one.client == client; });
    client->holds = {};
  }

  [[nodiscard]] const Holds& all(Commit commit) const { return queues_[static_cast<std::size_t>(commit)]; }
  [[nodiscard]] bool empty(Commit commit) const { return all(commit).empty(); }
  [[nodiscard]] static bool contains(Commit commit, const Handle& client) {
    return (client->holds.bits_ & HoldState::bit(commit)) != 0;
  }
  // Returns the start time of the oldest hold that can time out, or `now` if there is none.
  [[nodiscard]] MonoTime oldest(Commit commit, MonoTime now) const {
    for (const Hold& one : all(commit)) {
      if (one.offset != kPendingOffset) return one.since;
    }
    return now;
  }

 private:
  Holds& queue(Commit commit) { return queues_[static_cast<std::size_t>(commit)]; }
  Holds take(Commit commit, const auto& has_ended) {
    Holds ended;
    std::erase_if(queue(commit), [&](const Hold& one) {
      if (!has_ended(one)) return false;
      one.client->holds.bits_ &= ~HoldState::bit(commit);
      one.client->holds.require_lease();
      ended.push_back(one);
      return true;
    });
    return ended;
  }

  std::array<Holds, 6> queues_;  // There is one queue for each Commit value, in order of arrival.
};

}  // namespace skein
