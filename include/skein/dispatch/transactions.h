// A transaction before it runs: calls are queued, and judged together at the gates.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include <skein/command/command.h>
#include <skein/command/session.h>

namespace skein {

// Keeps a call of a session in MULTI, and answers QUEUED.
void queue_in_transaction(Session& session, const Command& command,
                          std::span<const std::string_view> arguments);

// Of the gates in `shut`, those that stand in EXEC's way: some do only where a queued call has to pass them.
[[nodiscard]] std::uint32_t judged_by_calls(const Session& session, std::uint32_t shut);

// Whether `judge(command, arguments)` says yes to this call or, if it is EXEC, to one that it would run.
template <typename Judge>
[[nodiscard]] bool any_call(const Session& session, const Command& command,
                            std::span<const std::string_view> arguments, Judge&& judge) {
  if (!command.traits.executes) return judge(command, arguments);
  if (session.transaction == nullptr) return false;
  std::vector<std::string_view> words;
  const auto& calls = session.transaction->calls;
  return std::any_of(calls.begin(), calls.end(), [&](const OwnedCall& call) {
    words.assign(call.arguments.begin(), call.arguments.end());
    return judge(*call.command, std::span<const std::string_view>(words));
  });
}

}  // namespace skein
