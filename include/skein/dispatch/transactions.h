// A transaction before it runs: calls are queued, and judged together at the gates.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/command/table/command.h>
#include <skein/session/session.h>

namespace skein {

class Router;

// Keeps a call of a session in MULTI, and answers QUEUED.
void queue_in_transaction(Session& session, const Command& command,
                          std::span<const std::string_view> arguments);

// Of the gates in `shut`, those that stand in the command's way: in EXEC's some do only where a queued call
// has to pass them.
[[nodiscard]] std::uint32_t judged_by_calls(const Session& session, const Command& command,
                                            std::uint32_t shut);

// The router's answer to this call or, if it is EXEC, to all that it would run.
[[nodiscard]] std::optional<std::string> route_call(Router& router, const Session& session,
                                                    const Command& command,
                                                    std::span<const std::string_view> arguments);

// A transaction that is being collected will not run after a refusal; a refused EXEC ends it. `command` is
// null where it is unknown.
void answer_refused(Session& session, const Command* command, std::string_view error);
// A redirected EXEC ends its transaction too, but the redirection itself is the reply.
void answer_redirected(Session& session, const Command& command, std::string_view error);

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
