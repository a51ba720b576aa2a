#include <skein/dispatch/stream_calls.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/command/table/spec.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/resp/key_errors.h>

namespace skein {

namespace {

bool is_for_what_keys_hold(const FailedCall& failed) {
  const std::string_view error = failed.error;
  const auto is_among = [&](std::span<const std::string_view> known) {
    return std::ranges::any_of(known, [&](std::string_view text) { return error.starts_with(text); });
  };
  if (!error.starts_with("ERR")) return true;
  if (failed.command->traits.compiles) return !is_among(errors::kOfLibraryWords);
  // INCR and its relatives say this of a value; all other commands say it of an argument.
  if (error == errors::kNotInteger || error == errors::kNotFloat)
    return failed.command->spec->group == Group::kString;
  return is_among(errors::kOfKeys);
}

}  // namespace

bool is_passed_over(std::span<const std::string_view> words) {
  const auto is_at = [&](std::size_t at, std::initializer_list<std::string_view> known) {
    return at < words.size() && std::ranges::any_of(known, [&](std::string_view word) {
             return equals_ignore_case(words[at], word);
           });
  };
  if (!is_at(0, {"cluster"}) || !is_at(1, {"syncslots"})) return false;
  if (is_at(2, {"conf"})) return is_at(3, {"slot-info"});  // Redis
  return is_at(2, {"ack", "snapshot-eof", "paused", "failover-granted"});
}

bool names_producer(const Prepared& request) {
  const auto is_option = [](std::string_view word) {
    return equals_ignore_case(word, "idmp") || equals_ignore_case(word, "idmpauto");
  };
  // A producer, an id, a field and a value follow the option.
  const auto words = request.arguments;
  return request.command->spec->group == Group::kStream && words.size() > 6 &&
         std::any_of(words.begin() + 2, words.end() - 4, is_option);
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
  const Command& command = *failed.command;
  if (command.traits.runs_script)
    return failed.error.starts_with("NOSCRIPT") ? FailureVerdict::kDataDiffer : FailureVerdict::kHarmless;
  if (command.traits.is_for_replicas) return FailureVerdict::kHarmless;
  if (command.is(flag::kWrite))
    return is_for_what_keys_hold(failed) ? FailureVerdict::kDataDiffer : FailureVerdict::kNotUnderstood;
  // Behind a SELECT that has failed, writes would go to another database.
  return command.changes_connection ? FailureVerdict::kNotUnderstood : FailureVerdict::kHarmless;
}

std::string describe_failure(const FailedCall& failed) {
  // Errors put user data in single quotes. Double quotes around such an error let the log redact it.
  const std::string error(errors::shown(failed.error, 256));
  return fmt::format("'{}' fails here: {}", failed.command->name,
                     error.find(" '") == std::string::npos ? error : quote(error));
}

}  // namespace skein
