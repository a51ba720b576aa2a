// Holds a client's replies until an offset of the replication stream is committed. This class does no I/O and
// reads no clock, so the server (ReplyGate) and the simulator run the same code.
//
// There is one rule for uncommitted data. Whatever reveals a change calls HoldState::on_seen with its offset,
// which blocks the client's output. `settle` then holds the new output until everything that the client has
// seen and written is committed. The state of the shard makes no difference, because a refused command has
// not run, and so has seen nothing.
//
// Replies must be sent in order, so a hold also applies to all later replies. The last step before
// a write is acknowledged is always `check_lease`, because the primary may have been replaced since the write
// was executed or while its reply was held.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <skein/replication/commit/held_parts.h>

namespace skein {

// Records what one client's replies are waiting for, so that the request path need not search the queues.
class HoldState {
 public:
  // Returns true if some of the client's output must not be sent now.
  [[nodiscard]] bool is_held() const { return (bits_ & ~bit(Commit::kWindow)) != 0; }
  // Returns true if the client must not execute further commands.
  [[nodiscard]] bool stops_commands() const {
    return (bits_ & (bit(Commit::kLease) | bit(Commit::kClaim) | bit(Commit::kFreed) | bit(Commit::kRelayed) |
                     bit(Commit::kWindow) | kFull)) != 0;
  }
  // Returns true if the client's output must be discarded when its wait is abandoned, because it could
  // acknowledge a write that is later lost.
  [[nodiscard]] bool is_unconfirmed() const {
    return (bits_ & (bit(Commit::kLease) | bit(Commit::kDurable) | bit(Commit::kInSyncSet) |
                     bit(Commit::kClaim) | bit(Commit::kFreed))) != 0;
  }
  // Returns true if the client is waiting for a commit, and not only for the next lease check.
  [[nodiscard]] bool is_waiting() const { return (bits_ & ~(kUnchecked | kUnsettled)) != 0; }
  // Records that the client's replies depend on the uncommitted change at `offset`, which may be pending. The
  // output is held until the next HeldReplies::settle. `commit` is kDurable or kInSyncSet.
  void on_seen(Commit commit, ReplOffset offset) {
    seen_[index_of(commit)] = std::max(seen(commit), offset);
    bits_ |= kUnsettled;
  }
  // Returns the highest offset that on_seen has recorded since the last HeldReplies::settle.
  [[nodiscard]] ReplOffset seen(Commit commit) const { return seen_[index_of(commit)]; }
  [[nodiscard]] bool is_unsettled() const { return (bits_ & kUnsettled) != 0; }
  // Holds the client's output until the next HeldReplies::check_lease.
  void require_lease() { bits_ |= kUnchecked; }

  // While is_held(), returns how many bytes at the start of the output can be sent nevertheless.
  [[nodiscard]] std::size_t sendable() const {
    const bool holds_all =
        (bits_ & ~(bit(Commit::kDurable) | bit(Commit::kInSyncSet) | bit(Commit::kWindow) | kFull)) != 0;
    return holds_all || parts_.empty() ? 0 : parts_.committed_size();
  }
  // Call it after each check_lease. Output that is not held may be sent without a call of on_sent.
  void on_checked(std::size_t size) { parts_.on_checked(is_held() ? size : 0); }
  void on_sent(std::size_t bytes) { parts_.on_sent(bytes); }

 private:
  template <typename>
  friend class HeldReplies;
  using Bits = std::uint16_t;
  static constexpr Bits kUnchecked = 1;
  static constexpr Bits kFull = 2;  // This caches parts_.is_full().
  static constexpr Bits kUnsettled = 4;
  static constexpr std::size_t index_of(Commit commit) { return commit == Commit::kDurable ? 0 : 1; }
  static constexpr Bits bit(Commit commit) { return static_cast<Bits>(8U << static_cast<unsigned>(commit)); }
  void set(Bits bits, bool on) { bits_ = static_cast<Bits>(on ? bits_ | bits : bits_ & ~bits); }

  Bits bits_ = 0;
  std::array<ReplOffset, 2> seen_{kBeforeAllOffsets, kBeforeAllOffsets};
  HeldParts parts_;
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

  // Holds all of the client's replies until `offset` is committed. A client that is already in this queue
  // keeps its earlier offset and start time.
  void hold(Commit commit, const Handle& client, ReplOffset offset, MonoTime now) {
    if (!contains(commit, client)) queue(commit).push_back({client, offset, now});
    client->holds.set(HoldState::bit(commit), true);
  }
  // Holds only the client's new replies (see HeldParts::add), and lets it execute further commands. All
  // holds of kDurable and kInSyncSet, and no others, must be added in this way.
  void hold_part(Commit commit, const Handle& client, ReplOffset offset, MonoTime now) {
    HoldState& holds = client->holds;
    holds.parts_.add(commit, offset, now);
    holds.set(HoldState::kFull, holds.parts_.is_full());
    hold(commit, client, offset, now);
  }
  // Holds the client's new replies until its last write, at `written`, and all that it has seen are
  // committed. Returns whether they have to wait. A change that is not in the stream yet counts as its end,
  // so nothing waits for a change that is never propagated.
  bool settle(Commit commit, const Handle& client, ReplOffset written, const CommitProgress& progress,
              MonoTime now) {
    const ReplOffset needed = progress.needed_for(client->holds.seen(commit), written);
    client->holds.seen_[HoldState::index_of(commit)] = kBeforeAllOffsets;
    client->holds.set(HoldState::kUnsettled, std::ranges::max(client->holds.seen_) != kBeforeAllOffsets);
    if (needed <= progress.committed) return false;
    hold_part(commit, client, needed, now);
    return true;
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
    client->holds.set(HoldState::kUnchecked, false);
    if (!has_lease()) hold(Commit::kLease, client, {}, {});
  }

  // Ends the holds up to offset `committed` and returns them, oldest first. The caller must pass each of
  // their clients to `check_lease` before sending its replies. A client with further parts stays queued.
  [[nodiscard]] Holds release(Commit commit, ReplOffset committed) {
    return take(commit, committed, [&](const Hold& one) { return one.offset <= committed; });
  }
  // Like `release`, but ends the holds that started at or before `since`. A hold that has no offset yet does
  // not time out. All parts of such a client end together.
  [[nodiscard]] Holds expire(Commit commit, MonoTime since) {
    return take(commit, kAllOffsets,
                [&](const Hold& one) { return one.offset != kPendingOffset && one.since <= since; });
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
      if (one.offset != kPendingOffset) now = std::min(now, one.since);
    }
    return now;
  }

 private:
  Holds& queue(Commit commit) { return queues_[static_cast<std::size_t>(commit)]; }
  Holds take(Commit commit, ReplOffset committed, const auto& has_ended) {
    Holds ended;
    Holds& holds = queue(commit);
    std::size_t kept = 0;
    for (Hold& one : holds) {
      if (has_ended(one)) {
        ended.push_back(one);
        if (!advance(commit, committed, one)) continue;
      }
      std::swap(holds[kept++], one);
    }
    holds.resize(kept);
    return ended;
  }
  // Moves an ended hold to its client's next part, and returns false if there is none.
  static bool advance(Commit commit, ReplOffset committed, Hold& hold) {
    HoldState& holds = hold.client->holds;
    holds.parts_.release(commit, committed);
    const HeldParts::Part* const next = holds.parts_.first(commit);
    holds.set(HoldState::kFull, holds.parts_.is_full());
    holds.set(HoldState::bit(commit), next != nullptr);
    holds.require_lease();
    if (next == nullptr) return false;
    hold.offset = next->offset;
    hold.since = next->since;
    return true;
  }

  std::array<Holds, kCommitKinds> queues_;  // There is one queue for each Commit value, in order of arrival.
};

}  // namespace skein
