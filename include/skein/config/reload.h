// The plan of CONFIG RELOAD for a configuration that is read again: three values of each directive are
// compared, the one that was read last, the one that is read now, and the one in force.
//
// Applies nothing: `to_set` goes the way of CONFIG SET.
#pragma once

#include <string>
#include <vector>

#include <skein/config/parse.h>

namespace skein {

// Names of directives, and "user <name>". No values: some are secrets.
struct ReloadReport {
  std::vector<std::string> applied;
  std::vector<std::string> kept;  // their lines are as they were, and commands have changed them since
  std::vector<std::string> need_restart;

  [[nodiscard]] std::string text() const;  // one line for the log
};

// The configuration as its files last had it.
struct ConfigAsRead {
  Config config;
  std::vector<RenamedCommand> renamed_commands;
  std::vector<FileRead> files;
};

// A file that had lines and has none is rather one whose writing has failed than an order to drop the
// password and all else.
[[nodiscard]] Result<void> refuse_emptied_files(const ConfigAsRead& last, const LoadedConfig& now);

struct ReloadPlan {
  ReloadReport report;
  std::vector<std::string> to_set;  // names and values in turn
  Config next_as_read;              // what needs a restart is left as it was, and so is named again
};

// Protected directives need a restart unless `may_set_protected`. Those that name files are set to the value
// they have, so that the files are read again.
[[nodiscard]] ReloadPlan plan_reload(const ConfigAsRead& last, const LoadedConfig& now,
                                     const Config& in_force, bool may_set_protected);

}  // namespace skein
