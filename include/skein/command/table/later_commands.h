// Commands of later versions of Redis, of Valkey and of their modules that Skein does not have.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace skein {

struct LaterCommand {
  std::string_view
      names;  // with blanks between; "container|sub" for a subcommand, "json." for all that begin so
  std::string_view whose;  // "Redis 8.2"
  std::string_view instead = {};
  // Clients do not depend on it: they only probe for it, or only servers send it.
  bool is_optional = false;
};

[[nodiscard]] std::span<const LaterCommand> later_commands();
// By the name that INFO commandstats has for it, in any case; null when it is none of them.
[[nodiscard]] const LaterCommand* find_later_command(std::string_view name);
// Returns whether `name`, without its '@', is an ACL category that contains only such commands.
[[nodiscard]] bool is_later_category(std::string_view name);
// "a command of Redis 8.2 that Skein does not have; instead: XDEL"
[[nodiscard]] std::string describe(const LaterCommand& command);

}  // namespace skein
