#include <skein/server/clients/reply_gate.h>

#include <skein/dispatch/transactions.h>

namespace skein {

// The reply to EXEC needs the lease only if one of the queued commands does. redis-cli gives a node its first
// slot in a transaction, and the node cannot have a lease at the end of that.
void ReplyGate::before_exec(Client& client, const Prepared& request) {
  if (may_write() && judged_by_calls(client.session, *request.command, gate::kLease) != 0)
    client.holds.require_lease();
  after_request(client, request);
}

// If `request` is null, only the client's own writes are considered.
void ReplyGate::note_uncommitted(Client& client, const Prepared* request) {
  if (client.turn.shows_uncommitted) return;
  const auto [committed, end, is_failing] = source_->progress();
  // A change that was not propagated is never committed, so a reply must not wait for it.
  if (end <= committed) return;
  // The client's last write can lie after `end` if it was made under an earlier replication ID.
  const Session& session = client.session;
  client.turn.shows_uncommitted = (session.written > committed && session.written <= end) ||
                                  (request != nullptr && !is_failing && keys_.shown_by(session, *request));
}

// The keys are not checked, because the write that unblocked the command is usually from this iteration.
void ReplyGate::after_wait(Client& client) {
  if (source_ == nullptr) return;
  const auto [committed, end, is_failing] = source_->progress();
  if (!is_failing && end > committed) held_.hold(Commit::kDurable, &client, end, facts_.now.mono);
}

// `has_lease` caches the lease check, so that the clock is read at most once for a group of clients.
[[gnu::always_inline]] inline void ReplyGate::update_holds(Client& client, std::optional<bool>& has_lease) {
  if (client.life == Client::Life::kClosed) return;
  held_.check_lease(&client,
                    [&] { return has_lease ? *has_lease : has_lease.emplace(turn_.may_acknowledge()); });
  if (source_ == nullptr) return;
  note_uncommitted(client, nullptr);
  if (client.turn.shows_uncommitted)
    held_.hold(Commit::kDurable, &client, source_->progress().end, facts_.now.mono);
}

void ReplyGate::end_turn(std::span<ClientConnection* const> served) {
  std::optional<bool> has_lease;
  for (ClientConnection* const connection : served) update_holds(Client::of(*connection), has_lease);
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
  std::optional<bool> has_lease;
  for (const auto& hold : released) {
    hold.client->turn = {};
    update_holds(*hold.client, has_lease);
  }
  return released;
}

void ReplyGate::on_slots_lost(bool in_turn) {
  clients_.each([&](Client& client) {
    if (in_turn ? client.holds.is_blocked() : client.holds.is_held()) drop(client);
  });
}

void ReplyGate::drop(Client& client) {
  held_.forget(&client);
  client.session.output().clear();
  clients_.close(client, false);
}

}  // namespace skein
