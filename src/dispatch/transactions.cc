#include <skein/dispatch/transactions.h>

#include <fmt/format.h>

#include <skein/command/node_facts.h>
#include <skein/session/watch.h>

namespace skein {

void queue_in_transaction(Session& session, const Command& command,
                          std::span<const std::string_view> arguments) {
  Transaction& transaction = *session.transaction;
  // Do not store the command if EXEC is already certain to fail.
  if (!transaction.refused && !session.dirty_watch) {
    const std::size_t old_capacity = transaction.calls.capacity();
    OwnedCall& call = transaction.calls.emplace_back();
    call.command = &command;
    call.arguments.assign(arguments.begin(), arguments.end());
    transaction.memory += (transaction.calls.capacity() - old_capacity) * sizeof(OwnedCall) + call.memory();
    std::size_t bytes = 0;
    for (const auto& argument : call.arguments) bytes += argument.size();
    transaction.bytes += bytes;
    if ((command.gates & gate::kMemory) != 0) transaction.bytes_to_keep += bytes;
    transaction.gates |= command.gates;
    if (command.traits.runs_script || command.traits.compiles) transaction.may_run_long = true;
  }
  session.writer().status("QUEUED");
}

std::uint32_t judged_by_calls(const Session& session, const Command& command, std::uint32_t shut) {
  if (!command.traits.executes) return shut;
  std::uint32_t calls = session.transaction != nullptr ? session.transaction->gates : 0;
  // EXEC also reads the watched keys.
  if (session.transaction != nullptr && !session.watched.empty())
    calls |= gate::kReadLease | gate::kUnwritten;
  return shut & (calls | ~std::uint32_t{gate::kJudgedByCalls});
}

std::optional<std::string> route_call(Router& router, const Session& session, const Command& command,
                                      std::span<const std::string_view> arguments) {
  if (!command.traits.executes) return router.refuse(command, arguments, session);
  if (session.transaction == nullptr) return std::nullopt;
  return router.refuse_transaction(*session.transaction, session);
}

void answer_refused(Session& session, const Command* command, std::string_view error) {
  if (command != nullptr && command->traits.executes) {
    discard_transaction(session);
    session.writer().error(fmt::format("EXECABORT Transaction discarded because of: {}", error));
    return;
  }
  if (session.transaction != nullptr) session.transaction->refused = true;
  session.writer().error(error);
}

void answer_redirected(Session& session, const Command& command, std::string_view error) {
  if (!command.traits.executes) return answer_refused(session, &command, error);
  discard_transaction(session);
  session.writer().error(error);
}

}  // namespace skein
