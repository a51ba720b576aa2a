#include <skein/server/clients/gates/reply_gate.h>

#include <skein/dispatch/transactions.h>

namespace skein {

// The reply to EXEC needs the lease only if one of the queued commands does. redis-cli gives a node its first
// slot in a transaction, and the node cannot have a lease at the end of that.
void ReplyGate::before_exec(Client& client, const Command& exec) {
  if (may_write() && judged_by_calls(client.session, exec, gate::kLease) != 0) client.holds.require_lease();
}

UncommittedReads& ReplyGate::keys(Commit commit) { return track_of(commit).keys; }

void ReplyGate::set_source(Commit commit, const CommitSource* source) {
  track_of(commit).source = source;
  has_source_ = std::ranges::any_of(tracks_, [](const Track& track) { return track.source != nullptr; });
}

bool ReplyGate::stop_writer(Client& client) {
  const CommitProgress progress = track_of(Commit::kInSyncSet).source->progress();
  ReplOffset added;
  for (const ReplOffset offset : {client.session.written, client.session.published}) {
    if (progress.is_uncommitted(offset)) added = std::max(added, offset);
  }
  if (added <= write_limit_) return false;
  held_.hold(Commit::kWindow, &client, added, facts_.now.mono);
  return true;
}

void ReplyGate::set_write_limit(ReplOffset limit) {
  write_limit_ = limit;
  if (!held_.empty(Commit::kWindow)) release(Commit::kWindow, limit);
}

bool ReplyGate::is_window_full() const {
  return write_limit_ != kAllOffsets && track_of(Commit::kInSyncSet).source->progress().end > write_limit_;
}

void ReplyGate::hold_uncommitted(Client& client) {
  for (const Track& track : tracks_) {
    if (track.source == nullptr && client.holds.seen(track.commit) == kBeforeAllOffsets) continue;
    const CommitProgress progress =
        track.source != nullptr ? track.source->progress() : CommitProgress{kAllOffsets, {}};
    held_.settle(track.commit, &client, client.session.written, progress, facts_.now.mono);
  }
}

std::size_t ReplyGate::abandon(Commit commit) {
  const CommitSource* const source = track_of(commit).source;
  if (source == nullptr) return 0;
  const CommitProgress progress = source->progress();
  std::size_t dropped = 0;
  clients_.each([&](Client& client) {
    if (client.life == Client::Life::kClosed) return;
    if (Held::contains(commit, &client) ||
        progress.needed_for(client.holds.seen(commit), client.session.written) > progress.committed) {
      drop(client);
      ++dropped;
    }
  });
  return dropped;
}

// `has_lease` caches the lease check, so that the clock is read at most once for a group of clients.
[[gnu::always_inline]] inline void ReplyGate::update_holds(Client& client, std::optional<bool>& has_lease) {
  if (client.life == Client::Life::kClosed) return;
  held_.check_lease(&client,
                    [&] { return has_lease ? *has_lease : has_lease.emplace(turn_.may_acknowledge()); });
  settle(client);
  client.holds.on_checked(client.session.output().size());
}

bool ReplyGate::is_released(Client& client) {
  held_.check_lease(&client, [&] { return turn_.may_acknowledge(); });
  settle(client);
  return !client.holds.is_held();
}

void ReplyGate::end_turn(std::span<ClientConnection* const> served) {
  std::optional<bool> has_lease;
  for (ClientConnection* const connection : served) {
    Client& client = Client::of(*connection);
    client.turn.is_open = false;
    update_holds(client, has_lease);
  }
}

bool ReplyGate::hold_for_replica(Client& client, bool may_start) {
  if (!may_start && !Held::contains(Commit::kAnyReplica, &client)) return false;
  held_.hold_pending(Commit::kAnyReplica, &client);
  return true;
}

void ReplyGate::release(Commit commit, ReplOffset committed) {
  for (const auto& hold : held_.release(commit, committed)) hold.client->wake();
}

ReplyGate::Held::Holds ReplyGate::release_now(Commit commit, ReplOffset committed) {
  auto released = held_.release(commit, committed);
  // These clients may be in the middle of a command. They are checked and flushed when their turn ends.
  std::erase_if(released, [](const Held::Hold& hold) { return hold.client->turn.is_open; });
  std::optional<bool> has_lease;
  for (const auto& hold : released) update_holds(*hold.client, has_lease);
  return released;
}

void ReplyGate::on_slots_lost(bool in_turn) {
  clients_.each([&](Client& client) {
    if (in_turn ? client.holds.is_unconfirmed() : client.holds.is_held()) drop(client);
  });
}

void ReplyGate::drop(Client& client) {
  held_.forget(&client);
  client.session.output().clear();
  clients_.close(client, false);
}

}  // namespace skein
