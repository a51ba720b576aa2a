// Validates a configuration as startup would, without starting the server.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <skein/config/command_line.h>
#include <skein/config/parse.h>

namespace skein {

struct CheckedConfig {
  std::vector<std::string> faults;  // Each of these errors would prevent startup.
  // The configuration without its invalid lines. Unset if it cannot be loaded even without them.
  std::optional<LoadedConfig> loaded;
};
// Validates the configuration. Unlike startup, it continues after an invalid line in the main file, to report
// all errors. `files` provides file access relative to the server's working directory. `check_machine` runs
// only on a configuration that is otherwise valid.
[[nodiscard]] CheckedConfig check_config(
    const CommandLine& command_line, const std::optional<std::string>& standard_input,
    const std::function<std::unique_ptr<ConfigFiles>()>& files,
    const std::function<Result<void>(const LoadedConfig&)>& check_machine);

}  // namespace skein
