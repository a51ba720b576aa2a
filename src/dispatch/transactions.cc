#include <skein/dispatch/transactions.h>

namespace skein {

void queue_in_transaction(Session& session, const Command& command,
                          std::span<const std::string_view> arguments) {
  Transaction& transaction = *session.transaction;
  // A transaction that cannot succeed any more need not keep its calls.
  if (!transaction.refused && !session.dirty_watch) {
    const std::size_t had_room = transaction.calls.capacity();
    OwnedCall& call = transaction.calls.emplace_back();
    call.command = &command;
    call.arguments.assign(arguments.begin(), arguments.end());
    transaction.memory += (transaction.calls.capacity() - had_room) * sizeof(OwnedCall) + call.memory();
    std::size_t bytes = 0;
    for (const auto& argument : call.arguments) bytes += argument.size();
    transaction.bytes += bytes;
    if ((command.gates & gate::kMemory) != 0) transaction.bytes_to_keep += bytes;
    transaction.gates |= command.gates;
  }
  session.writer().status("QUEUED");
}

std::uint32_t judged_by_calls(const Session& session, std::uint32_t shut) {
  const std::uint32_t calls = session.transaction != nullptr ? session.transaction->gates : 0;
  return shut & (calls | ~std::uint32_t{gate::kJudgedByCalls});
}

}  // namespace skein
