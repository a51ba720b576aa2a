#include <skein/commands/renaming.h>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/command/table/command.h>
#include <skein/command/table/overlaps.h>
#include <skein/command/table/spec.h>
#include <skein/commands/table.h>

namespace skein {

namespace {

bool has_original_name(const CommandTable& commands, std::string_view name) {
  const Command* const command = commands.find(name);
  return command != nullptr && equals_ignore_case(command->name, name);
}

std::vector<ConfigNotice> apply_overlaps(CommandTable& commands, std::span<const RenamedCommand> renamed) {
  const auto line_of = [&](std::string_view name) {
    return std::ranges::find_if(renamed,
                                [&](const auto& line) { return equals_ignore_case(line.from, name); });
  };
  std::vector<ConfigNotice> warnings;
  for (const CommandOverlap& overlap : kCommandOverlaps) {
    const std::string older = to_upper(top_level_name(overlap.older));
    const std::string newer = to_upper(top_level_name(overlap.newer));
    const auto line = line_of(older);
    if (line == renamed.end() || has_original_name(commands, older)) continue;
    if (line_of(newer) != renamed.end() || !has_original_name(commands, newer)) continue;
    if (overlap.inherits) (void)commands.rename(newer, "");
    warnings.push_back(
        {line->origin,
         overlap.inherits
             ? fmt::format(
                   "{0} is renamed or disabled, so {1} is disabled. Add 'rename-command {1} {1}' to keep it",
                   older, newer)
             : fmt::format(
                   "{0} is renamed or disabled, but {1} gives similar access. Add 'rename-command {1} \"\"' "
                   "to disable it, or 'rename-command {1} {1}' to keep it",
                   older, newer)});
  }
  return warnings;
}

}  // namespace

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
  if (is_overlapping_command(to_lower(to)) || module_of_command(to)) {
    if (equals_ignore_case(from, to)) return {};
    // The name was free in earlier releases, so a configuration may have given it to another command.
    if (has_original_name(commands_, to)) (void)commands_.rename(to, "");
  }
  const bool taken = commands_.find(to) != nullptr || without_command_.contains(to_lower(to));
  if (!to.empty() && taken) return Error(fmt::format("Target command name already exists: '{}'", to));
  if (absent == without_command_.end()) return commands_.rename(from, to);
  without_command_.erase(absent);
  if (!to.empty()) without_command_.insert(to_lower(to));
  return {};
}

Result<std::vector<ConfigNotice>> rename_commands(CommandTable& commands,
                                                  std::span<const RenamedCommand> renamed) {
  Renaming renaming(commands);
  for (const auto& line : renamed) {
    if (auto done = renaming.rename(line.from, line.to); !done) {
      return config_error(line.origin, "rename-command", done.error().message());
    }
  }
  return apply_overlaps(commands, renamed);
}

}  // namespace skein
