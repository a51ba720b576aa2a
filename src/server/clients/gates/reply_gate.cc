#include <skein/server/clients/gates/reply_gate.h>

#include <skein/dispatch/transactions.h>

namespace skein {

namespace {

// A command that the gates have refused shows nothing. They do not know about the function libraries.
bool shows_change(UncommittedReads& keys, const CommitProgress& progress, const Session& session,
                  const Prepared& request) {
  if (request.command == nullptr || (progress.refuses_keys && request.hinted)) return false;
  if (!progress.is_failing) return keys.shown_by(session, request);
  return progress.committed >= ReplOffset{} && !request.command->is(flag::kWrite) &&
         keys.shows_libraries(*request.command);
}

// PING, INFO and a replica's handshake can be blocked too, by a pause or a script. They must not wait for the
// replicas afterwards.
bool may_show_data(const Command* command) {
  return command != nullptr &&
         (command->is(flag::kReadOnly | flag::kWrite) || command->traits.executes ||
          command->traits.reads_by_pattern || (command->categories & category::kScripting) != 0);
}

}  // namespace

// The reply to EXEC needs the lease only if one of the queued commands does. redis-cli gives a node its first
// slot in a transaction, and the node cannot have a lease at the end of that.
void ReplyGate::before_exec(Client& client, const Prepared& request) {
  if (may_write() && judged_by_calls(client.session, *request.command, gate::kLease) != 0)
    client.holds.require_lease();
  after_request(client, request);
}

void ReplyGate::set_source(Commit commit, const CommitSource* source) {
  track_of(commit).source = source;
  has_source_ = std::ranges::any_of(tracks_, [](const Track& track) { return track.source != nullptr; });
}

// If `request` is null, only the client's own writes are considered.
void ReplyGate::note_uncommitted(Client& client, const Prepared* request) {
  for (Track& track : tracks_) {
    if (track.source == nullptr || (client.turn.shows_uncommitted & track.bit) != 0) continue;
    const CommitProgress progress = track.source->progress();
    const auto shows = [&] {
      return request != nullptr && shows_change(track.keys, progress, client.session, *request) &&
             (facts_.gates & request->command->gates & gate::kGroup) == 0;
    };
    // A read that follows a held write waits for that write, and not for the later writes of other clients.
    const ReplOffset written = client.session.written;
    if (progress.must_hold(client.holds.covers(track.commit, written) ? ReplOffset{} : written, shows))
      client.turn.shows_uncommitted |= track.bit;
  }
}

// The keys are not checked, because the write that unblocked the command is usually from this iteration.
void ReplyGate::after_wait(Client& client) {
  for (const Track& track : tracks_) {
    if (track.source == nullptr) continue;
    const CommitProgress progress = track.source->progress();
    const bool has_changes = track.commit == Commit::kDurable ||
                             (!track.keys.empty() && may_show_data(client.session.last_command));
    if (has_changes && !progress.is_failing && !progress.refuses_keys && progress.end > progress.committed)
      held_.hold_part(track.commit, &client, progress.end, facts_.now.mono);
  }
}

void ReplyGate::after_delayed_request(Client& client, const Prepared& request) {
  if (client.life == Client::Life::kClosed) return;
  note_uncommitted(client, &request);
  const std::uint8_t shown = std::exchange(client.turn.shows_uncommitted, 0);
  for (const Track& track : tracks_) {
    if (track.source != nullptr && (shown & track.bit) != 0)
      held_.hold_part(track.commit, &client, track.source->progress().end, facts_.now.mono);
  }
}

void ReplyGate::hold_uncommitted(Client& client) {
  note_uncommitted(client, nullptr);
  const std::uint8_t shown = std::exchange(client.turn.shows_uncommitted, 0);
  for (const Track& track : tracks_) {
    if (track.source == nullptr || (shown & track.bit) == 0) continue;
    const CommitProgress progress = track.source->progress();
    if (progress.end > progress.committed)
      held_.hold_part(track.commit, &client, progress.end, facts_.now.mono);
  }
}

std::size_t ReplyGate::abandon(Commit commit) {
  const Track& track = track_of(commit);
  std::size_t dropped = 0;
  clients_.each([&](Client& client) {
    if (client.life == Client::Life::kClosed || track.source == nullptr) return;
    if (Held::contains(commit, &client) || (client.turn.shows_uncommitted & track.bit) != 0 ||
        track.source->progress().is_uncommitted(client.session.written)) {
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
  if (has_source_) hold_uncommitted(client);
  client.holds.on_checked(client.session.output().size());
}

bool ReplyGate::is_released(Client& client) {
  held_.check_lease(&client, [&] { return turn_.may_acknowledge(); });
  if (has_source_) hold_uncommitted(client);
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
