// Runs the steps of a start that can fail, without their effects, for --check-config and --check-takeover.
#pragma once

#include <memory>
#include <string>

#include <skein/base/result.h>

namespace skein {

class TlsContext;
struct CommandLine;
struct LoadedConfig;
struct Settings;

// Returns the first error that a start from `start_directory` would meet before it loads data. Writes and
// locks nothing and accepts ports that are in use, because the server may be running. Changes the working
// directory to `dir`.
[[nodiscard]] Result<void> dry_start(const LoadedConfig& loaded, const CommandLine& command_line,
                                     const std::string& start_directory);

// Loads the configured TLS files. The working directory must already be `dir`.
[[nodiscard]] Result<std::shared_ptr<const TlsContext>> read_certificates(const Settings& settings);

}  // namespace skein
