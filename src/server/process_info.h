// Declares information about the process that is not part of the configuration, and the events that a node
// reports to main().
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <skein/base/time.h>
#include <skein/config/command_line.h>

#include <skein/server/build_info.h>
#include "io_thread_plan.h"

namespace skein {

struct Settings;

struct ProcessInfo {
  BuildInfo build;
  std::string program;      // This is argv[0].
  std::string executable;   // This is the resolved path of the binary.
  std::string config_file;  // The path is absolute. It is empty if there is no config file.
  CommandLine command_line;
  std::optional<std::string> standard_input;  // Holds the configuration if it was read from stdin.
  std::string start_directory;
  std::string run_id;
  std::string supervised = "no";
  std::uint64_t startup_memory = 0;
  IoThreadPlan io_threads;
};

class ProcessEvents {
 public:
  virtual ~ProcessEvents() = default;
  // Is called after the settings have changed, so that the process title can be updated.
  virtual void on_settings_changed(const Settings& settings) = 0;
  // Is called when the dataset has been loaded and the server serves clients.
  virtual void on_ready() = 0;
  // Is called when startup has failed and the process is about to exit.
  virtual void on_startup_failed(std::string_view why) = 0;
};

}  // namespace skein
