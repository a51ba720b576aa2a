#include <skein/dispatch/stream_calls.h>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/dispatch/dispatcher.h>

namespace skein {

bool is_passed_over(std::span<const std::string_view> words) {
  return words.size() >= 2 && equals_ignore_case(words[0], "cluster") &&
         equals_ignore_case(words[1], "setslot");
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
      command->is(flag::kAdmin) && !command->is(flag::kWrite) && !command->traits.said_by_replicas;
  if (command->is(flag::kNoMulti) || is_administrators) return fmt::format("'{}', {}", command->name, nobody);
  return {};
}

}  // namespace skein
