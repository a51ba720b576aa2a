// Answers "may this reply leave?" for each client of a turn, by the lease to write and by the append-only
// file. The replies that may not are kept by ReplyGate.
#pragma once

#include <span>
#include <vector>

#include <skein/dispatch/dispatcher.h>
#include <skein/server/clients/file_guard.h>
#include <skein/server/clients/reply_gate.h>
#include <skein/server/clients/turn.h>

namespace skein {

class ReplyJudge {
 public:
  ReplyJudge(ReplyGate& gate, const NodeFacts& facts, const Turn& turn)
      : gate_(gate), facts_(facts), turn_(turn) {}

  // Null: no reply waits for a file.
  void guard_file(const FileGuard* guard) { guard_ = guard; }

  // Whether a write that runs now would need the lease to be acknowledged: in a cluster, while that is held.
  [[nodiscard]] bool may_write() const {
    return facts_.served_slots != nullptr && (facts_.gates & gate::kLease) == 0;
  }
  // A call was executed or refused while `may_write`. A call that only reads is never kept from its reply.
  void note_write(Client& client, const Command* command) {
    if (command != nullptr && (command->gates & gate::kLease) != 0) gate_.on_write(client);
  }
  // Like note_write, for a request that has passed before_request, which has dealt with EXEC.
  void note_batched_write(Client& client, const Command* command) {
    if (command != nullptr && !command->traits.executes) note_write(client, command);
  }
  // Around each request. EXEC is looked at before it runs, as its calls are gone afterwards.
  void before_request(Client& client, const Prepared& request) {
    if (request.command != nullptr && request.command->traits.executes) [[unlikely]]
      before_exec(client, request);
  }
  void after_request(Client& client, const Prepared& request) const {
    if (guard_ != nullptr) [[unlikely]]
      note_unsafe(client, request);
  }
  // A call that waited has been answered.
  void after_wait(Client& client);

  // `was_answered_late`: one of them has a write from before this turn, which the lease is asked for, too.
  void end_turn(std::span<ClientConnection* const> served, bool was_answered_late);
  // The file has all up to `safe`: the clients that have waited for that, judged again.
  [[nodiscard]] std::vector<Client*> release_from_file(ReplOffset safe);

 private:
  void before_exec(Client& client, const Prepared& request);
  void note_unsafe(Client& client, const Prepared& request) const;
  void judge(Client& client, bool may_acknowledge);

  ReplyGate& gate_;
  const NodeFacts& facts_;
  const Turn& turn_;
  const FileGuard* guard_ = nullptr;
};

}  // namespace skein
