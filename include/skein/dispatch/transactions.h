// Queues commands after MULTI, and checks and routes them as a group before EXEC runs them.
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

// Adds a command to the client's open transaction and replies QUEUED.
void queue_in_transaction(Session& session, const Command& command,
                          std::span<const std::string_view> arguments);

// Returns which of the checks in `shut` apply to the command. `shut` is a mask of the checks (gate:: bits)
// that can currently reject commands. For EXEC, a check such as OOM is kept only if it applies to a queued
// command. For other commands, returns `shut` unchanged.
[[nodiscard]] std::uint32_t judged_by_calls(const Session& session, const Command& command,
                                            std::uint32_t shut);

// Returns the cluster redirection or error for a command, or nullopt if this node can serve it. EXEC is
// routed by the keys of all its queued commands.
[[nodiscard]] std::optional<std::string> route_call(Router& router, const Session& session,
                                                    const Command& command,
                                                    std::span<const std::string_view> arguments);

// Replies to a rejected command and marks any open transaction as failed. A rejected EXEC discards the
// transaction with EXECABORT. `command` is null for an unknown command.
void answer_refused(Session& session, const Command* command, std::string_view error);
// Replies with a cluster redirection. A redirected EXEC discards its transaction, but gets the redirection
// instead of EXECABORT.
void answer_redirected(Session& session, const Command& command, std::string_view error);

// Returns whether `predicate(command, arguments)` is true for this command or, for EXEC, for any queued
// command.
template <typename Predicate>
[[nodiscard]] bool any_call(const Session& session, const Command& command,
                            std::span<const std::string_view> arguments, Predicate&& predicate) {
  if (!command.traits.executes) return predicate(command, arguments);
  if (session.transaction == nullptr) return false;
  std::vector<std::string_view> words;
  const auto& calls = session.transaction->calls;
  return std::any_of(calls.begin(), calls.end(), [&](const OwnedCall& call) {
    words.assign(call.arguments.begin(), call.arguments.end());
    return predicate(*call.command, std::span<const std::string_view>(words));
  });
}

}  // namespace skein
