#include <skein/dispatch/stream_calls.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/command/table/spec.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/resp/key_errors.h>

namespace skein {

namespace {

bool is_caused_by_data(const FailedCall& failed) {
  const std::string_view error = failed.error;
  const auto is_among = [&](std::span<const std::string_view> known) {
    return std::ranges::any_of(known, [&](std::string_view text) { return error.starts_with(text); });
  };
  if (!error.starts_with("ERR")) return true;
  if (failed.command->traits.compiles) return !is_among(errors::kBadFunctionArguments);
  // For string commands such as INCR, "not an integer" and "not a valid float" refer to the stored value. For
  // other commands, they refer to an argument.
  if (error == errors::kNotInteger || error == errors::kNotFloat)
    return failed.command->spec->group == Group::kString;
  return is_among(errors::kDataDependent);
}

}  // namespace

bool is_ignored_in_stream(std::span<const std::string_view> words) {
  const auto is_at = [&](std::size_t at, std::initializer_list<std::string_view> known) {
    return at < words.size() && std::ranges::any_of(known, [&](std::string_view word) {
             return equals_ignore_case(words[at], word);
           });
  };
  if (!is_at(0, {"cluster"}) || !is_at(1, {"syncslots"})) return false;
  if (is_at(2, {"conf"})) return is_at(3, {"slot-info"});  // This form is sent by Redis.
  return is_at(2, {"ack", "snapshot-eof", "paused", "failover-granted"});
}

bool names_producer(const Prepared& request) {
  const auto is_option = [](std::string_view word) {
    return equals_ignore_case(word, "idmp") || equals_ignore_case(word, "idmpauto");
  };
  // At least four arguments follow the option: a producer, an ID, a field and a value.
  const auto words = request.arguments;
  return request.command->spec->group == Group::kStream && words.size() > 6 &&
         std::any_of(words.begin() + 2, words.end() - 4, is_option);
}

std::string refuse_in_stream(const Prepared& request, std::string_view error_suffix) {
  const Command* command = request.command;
  if (command == nullptr) return fmt::format("unknown command {}", quote(request.arguments[0].substr(0, 64)));
  if (!command->takes(request.arguments.size()))
    return fmt::format("wrong number of arguments for '{}'", command->name);
  // Reject two kinds of commands. Those that are forbidden in MULTI would change the connection's mode or
  // stop the server. Admin commands (DEBUG, CONFIG, REPLICAOF) are never propagated, and would bypass their
  // access checks here.
  const bool is_administrators =
      command->is(flag::kAdmin) && !command->is(flag::kWrite) && !command->traits.is_for_replicas;
  if (command->is(flag::kNoMulti) || is_administrators)
    return fmt::format("'{}', {}", command->name, error_suffix);
  return {};
}

FailureVerdict classify_failure(const FailedCall& failed) {
  const Command& command = *failed.command;
  if (command.traits.runs_script)
    return failed.error.starts_with("NOSCRIPT") ? FailureVerdict::kDataDiffer : FailureVerdict::kHarmless;
  if (command.traits.is_for_replicas) return FailureVerdict::kHarmless;
  if (command.is(flag::kWrite))
    return is_caused_by_data(failed) ? FailureVerdict::kDataDiffer : FailureVerdict::kNotUnderstood;
  // A failed SELECT is not harmless, because the following writes would go to the wrong database.
  return command.changes_connection ? FailureVerdict::kNotUnderstood : FailureVerdict::kHarmless;
}

std::string describe_failure(const FailedCall& failed) {
  // Error messages put user data in single quotes. If this error has such data, wrap the whole error in
  // double quotes, so that the log can redact it.
  const std::string error(errors::shown(failed.error, 256));
  return fmt::format("'{}' fails here: {}", failed.command->name,
                     error.find(" '") == std::string::npos ? error : quote(error));
}

}  // namespace skein
