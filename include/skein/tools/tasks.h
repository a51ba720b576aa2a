// Runs --check-config, --check-takeover, --backup, --restore, --copy and --resize. Each function prints its
// findings and returns the process exit code.
#pragma once

#include <optional>
#include <string>

namespace skein {

struct CommandLine;

[[nodiscard]] int run_config_check(const CommandLine& command_line,
                                   const std::optional<std::string>& standard_input);
[[nodiscard]] int run_takeover_check(const CommandLine& command_line,
                                     const std::optional<std::string>& standard_input);
// Runs --backup or --restore.
[[nodiscard]] int run_backup_task(const CommandLine& command_line,
                                  const std::optional<std::string>& standard_input);
[[nodiscard]] int run_copy_task(const CommandLine& command_line,
                                const std::optional<std::string>& standard_input);
[[nodiscard]] int run_resize_task(const CommandLine& command_line,
                                  const std::optional<std::string>& standard_input);

}  // namespace skein
