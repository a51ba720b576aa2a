// Checks whether the server could start with a configuration, without starting it. Both startup and the
// offline tools use these checks.
#pragma once

#include <memory>
#include <span>
#include <string>

#include <skein/base/result.h>
#include <skein/doctor/survival.h>

namespace skein {

class TlsContext;
struct CommandLine;
struct CommandSpec;
struct LoadedConfig;
struct Settings;
struct TlsTrust;

// Returns the commands that a process with this command line supports: a Sentinel's or a server's.
[[nodiscard]] std::span<const CommandSpec* const> commands_of(const CommandLine& command_line);

// Validates `rename-command` and the ACL users, both of which need the command table. Adds their warnings to
// `loaded`.
[[nodiscard]] Result<void> check_with_commands(LoadedConfig& loaded, const CommandLine& command_line);

// Runs the checks that a server started in `start_directory` would make before loading its data, and returns
// the first error. The real server may be running, so this function writes nothing, locks nothing, and
// accepts ports that are in use. It changes the working directory to the configured `dir`.
[[nodiscard]] Result<void> dry_start(const LoadedConfig& loaded, const CommandLine& command_line,
                                     const std::string& start_directory);
// Like dry_start, but the configured `dir` must already be the working directory. Any thread may call it.
[[nodiscard]] Result<void> dry_start_here(const LoadedConfig& loaded, const CommandLine& command_line,
                                          const std::string& start_directory);

// `is_in_group` is false for a server with a group-name that runs as a standalone server.
[[nodiscard]] Safeguards safeguards_of(const Settings& settings, bool is_in_group);

// Fails if `appendonly` is on and its directory neither exists nor can be created.
[[nodiscard]] Result<void> check_aof_directory(const Settings& settings);

// Loads the TLS files with which a tool connects. The caller must first change the working directory to the
// configured `dir`.
[[nodiscard]] Result<std::shared_ptr<const TlsContext>> read_client_certificates(const Settings& settings,
                                                                                 const TlsTrust& trust);

// Returns the warnings about settings that do not suit this machine's addresses or memory.
[[nodiscard]] std::vector<std::string> machine_warnings(const Settings& settings);

}  // namespace skein
