// A configuration as a start judges it, without starting.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <skein/config/command_line.h>
#include <skein/config/parse.h>

namespace skein {

struct CommandSpec;

// The commands of a process that was started by these words.
[[nodiscard]] std::span<const CommandSpec* const> commands_of(const CommandLine& command_line);

// `rename-command` and the users can be judged only beside the table of commands.
[[nodiscard]] Result<void> check_with_commands(const LoadedConfig& loaded, const CommandLine& command_line);

struct CheckedConfig {
  std::vector<std::string> faults;     // each would stop the start
  std::optional<LoadedConfig> loaded;  // without the lines that are wrong; none where that does not help
};
// A start ends at the first fault; this goes on behind each line of the file itself. `files` gives the disk
// as seen from where the start would be. `check_machine` runs on a configuration that is valid in itself.
[[nodiscard]] CheckedConfig check_config(
    const CommandLine& command_line, const std::optional<std::string>& standard_input,
    const std::function<std::unique_ptr<ConfigFiles>()>& files,
    const std::function<Result<void>(const LoadedConfig&)>& check_machine);

}  // namespace skein
