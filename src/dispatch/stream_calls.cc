#include <skein/dispatch/stream_calls.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/resp/reply_errors.h>

namespace skein {

bool is_passed_over(std::span<const std::string_view> words) {
  const auto is_at = [&](std::size_t at, std::initializer_list<std::string_view> known) {
    return at < words.size() && std::ranges::any_of(known, [&](std::string_view word) {
             return equals_ignore_case(words[at], word);
           });
  };
  if (!is_at(0, {"cluster"}) || !is_at(1, {"syncslots"})) return false;
  if (is_at(2, {"conf"})) return is_at(3, {"asm-task", "slot-info"});  // Redis
  return is_at(2, {"establish", "ack", "snapshot-eof", "paused", "failover-granted", "finish"});
}

std::string refuse_in_stream(const Prepared& request, std::string_view nobody) {
  const Command* command = request.command;
  if (command == nullptr) return fmt::format("unknown command {}", quote(request.arguments[0].substr(0, 64)));
  if (!command->takes(request.arguments.size()))
    return fmt::format("wrong number of arguments for '{}'", command->name);
  // A command that may not stand in a transaction turns the connection into something else, or ends the node.
  // An administrator's command (DEBUG, CONFIG, REPLICAOF) is never handed on, and the gates that guard it are
  // not asked here.
  const bool is_administrators =
      command->is(flag::kAdmin) && !command->is(flag::kWrite) && !command->traits.is_for_replicas;
  if (command->is(flag::kNoMulti) || is_administrators) return fmt::format("'{}', {}", command->name, nobody);
  return {};
}

FailureVerdict judge_failure(const FailedCall& failed) {
  // How handlers refuse words. XADD takes an option that it does not know for the id.
  static constexpr std::string_view kNotUnderstood[] = {errors::kSyntax,         errors::kBadPayload,
                                                        errors::kBadValue,       "ERR wrong number",
                                                        "ERR unknown",           "ERR Unknown",
                                                        "ERR Unrecognized",      "ERR Unsupported option",
                                                        "ERR Invalid stream ID", "ERR Invalid condition"};
  const Command& command = *failed.command;
  const auto begins_with = [&](std::string_view text) { return failed.error.starts_with(text); };
  if (command.traits.runs_script)
    return begins_with("NOSCRIPT") ? FailureVerdict::kDataDiffer : FailureVerdict::kHarmless;
  if (command.traits.is_for_replicas) return FailureVerdict::kHarmless;
  if (std::any_of(std::begin(kNotUnderstood), std::end(kNotUnderstood), begins_with))
    return FailureVerdict::kNotUnderstood;
  // Behind a SELECT that has failed, writes would go to another database.
  if (command.changes_connection && !command.is(flag::kWrite)) return FailureVerdict::kNotUnderstood;
  return command.is(flag::kWrite) ? FailureVerdict::kDataDiffer : FailureVerdict::kHarmless;
}

std::string describe_failure(const FailedCall& failed) {
  return fmt::format("'{}' fails here: {}", failed.command->name, errors::shown(failed.error, 256));
}

}  // namespace skein
