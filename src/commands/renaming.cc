#include <skein/commands/renaming.h>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/command/table/command.h>
#include <skein/command/table/spec.h>
#include <skein/commands/table.h>

namespace skein {

Renaming::Renaming(CommandTable& commands) : commands_(commands) {
  for (const CommandSpec* spec : all_command_specs()) {
    if (commands.find(spec->name) == nullptr) without_command_.insert(to_lower(spec->name));
  }
}

Result<void> Renaming::rename(std::string_view from, std::string_view to) {
  const auto absent = without_command_.find(to_lower(from));
  if (absent == without_command_.end() && commands_.find(from) == nullptr) {
    return Error(fmt::format("No such command in rename-command: '{}'", from));
  }
  const bool taken = commands_.find(to) != nullptr || without_command_.contains(to_lower(to));
  if (!to.empty() && taken) return Error(fmt::format("Target command name already exists: '{}'", to));
  if (absent == without_command_.end()) return commands_.rename(from, to);
  without_command_.erase(absent);
  if (!to.empty()) without_command_.insert(to_lower(to));
  return {};
}

Result<void> rename_commands(CommandTable& commands, std::span<const RenamedCommand> renamed) {
  Renaming renaming(commands);
  for (const auto& line : renamed) {
    if (auto done = renaming.rename(line.from, line.to); !done) {
      return config_error(line.origin, "rename-command", done.error().message());
    }
  }
  return {};
}

}  // namespace skein
