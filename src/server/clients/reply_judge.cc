#include <skein/server/clients/reply_judge.h>

#include <skein/dispatch/transactions.h>

namespace skein {

// The reply to EXEC needs the lease only if one of the queued commands does. redis-cli gives a node its first
// slot in a transaction, and the node cannot have a lease at the end of that.
void ReplyJudge::before_exec(Client& client, const Prepared& request) {
  if (may_write() && judged_by_calls(client.session, *request.command, gate::kLease) != 0)
    gate_.on_write(client);
  if (guard_ != nullptr) note_unsafe(client, request);
}

void ReplyJudge::note_unsafe(Client& client, const Prepared& request) const {
  client.turn.shows_unsafe = client.turn.shows_unsafe || guard_->shows_unsafe(client.session, &request);
}

// The change that has woken the call is mostly one of this very turn.
void ReplyJudge::after_wait(Client& client) {
  if (guard_ != nullptr && guard_->is_behind()) [[unlikely]]
    gate_.hold_for_file(client, guard_->end_of_stream(), facts_.now.mono);
}

void ReplyJudge::end_turn(std::span<ClientConnection* const> served, bool was_answered_late) {
  const bool has_written = gate_.take_wrote() || was_answered_late;
  const bool may_acknowledge = !has_written || turn_.may_acknowledge();
  for (ClientConnection* const connection : served) judge(Client::of(*connection), may_acknowledge);
}

std::vector<Client*> ReplyJudge::release_from_file(ReplOffset safe) {
  auto released = gate_.release_from_file(safe);
  if (released.empty()) return released;
  const bool may_acknowledge = turn_.may_acknowledge();
  for (Client* const client : released) {
    if (client->life == Client::Life::kClosed) continue;
    // The lease was fresh when they wrote. Where it is not any more they wait for the next one.
    if (!may_acknowledge) gate_.on_write(*client);
    client->turn = {};
    judge(*client, may_acknowledge);
  }
  return released;
}

void ReplyJudge::judge(Client& client, bool may_acknowledge) {
  if (client.life == Client::Life::kClosed) return;
  gate_.end_turn(client, may_acknowledge);
  if (guard_ != nullptr && (client.turn.shows_unsafe || guard_->shows_unsafe(client.session, nullptr)))
      [[unlikely]]
    gate_.hold_for_file(client, guard_->end_of_stream(), facts_.now.mono);
}

}  // namespace skein
