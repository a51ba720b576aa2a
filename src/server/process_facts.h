// The process around a node: what it knows that the configuration does not, and what it wants to be told.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <skein/base/time.h>
#include <skein/config/command_line.h>

#include "build_info.h"

namespace skein {

struct Settings;

struct ProcessFacts {
  BuildInfo build;
  std::string program;      // as it was started
  std::string executable;   // its path
  std::string config_file;  // absolute; empty: none
  CommandLine command_line;
  std::optional<std::string> standard_input;  // the configuration that came that way
  std::string start_directory;
  std::string run_id;
  std::string supervised = "no";
  std::uint64_t startup_memory = 0;
};

class ProcessEvents {
 public:
  virtual ~ProcessEvents() = default;
  // CONFIG SET may have changed what the title shows.
  virtual void on_settings_changed(const Settings& settings) = 0;
  // The data are there, clients are served.
  virtual void on_ready() = 0;
  // There will be nothing to serve.
  virtual void on_given_up(std::string_view why) = 0;
};

}  // namespace skein
