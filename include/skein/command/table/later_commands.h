// Lists commands that Skein does not implement. They come from later Redis versions, Valkey or modules.
#pragma once

#include <string>
#include <string_view>

namespace skein {

struct LaterCommand {
  // Space-separated command names. "container|sub" is a subcommand, and a name that ends with a dot, such as
  // "json.", matches every command with that prefix.
  std::string_view names;
  std::string_view provider;  // The version or module that provides the commands, such as "Redis 8.2".
  std::string_view instead = {};
  // True if applications work without the command, because they only probe for it or only servers send it.
  bool is_optional = false;
};

// Looks up an unsupported command by its INFO commandstats name, ignoring case. Returns null if not listed.
[[nodiscard]] const LaterCommand* find_later_command(std::string_view name);
// Returns whether `name`, without its '@', is an ACL category that contains only commands that Skein lacks.
[[nodiscard]] bool is_later_category(std::string_view name);
// Returns a message such as "a command of Redis 8.2 that Skein does not have; instead: XDEL".
[[nodiscard]] std::string describe(const LaterCommand& command);

}  // namespace skein
