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
  std::string data_warning;  // see moved_data_warning()

  [[nodiscard]] std::string text() const;  // one line for the log
};

// An edit that CONFIG RELOAD has reported as needing a restart.
struct PendingEdit {
  const Directive* row = nullptr;
  std::string value;
  std::string running_value;  // at the time of the reload
};

// The configuration as its files last had it.
struct ConfigAsRead {
  Config config;
  std::vector<RenamedCommand> renamed_commands;
  std::vector<FileRead> files;
  std::vector<PendingEdit> pending = {};
};

// A file that had lines and has none is rather one whose writing has failed than an order to drop the
// password and all else.
[[nodiscard]] Result<void> refuse_emptied_files(const ConfigAsRead& last, const LoadedConfig& now);

struct ReloadPlan {
  ReloadReport report;
  std::vector<std::string> to_set;  // names and values in turn
  Config next_as_read;              // what needs a restart is left as it was, and so is named again
  std::vector<PendingEdit> pending;
};

// Protected directives need a restart unless `may_set_protected`. Those that name files are set to the value
// they have, so that the files are read again.
[[nodiscard]] ReloadPlan plan_reload(const ConfigAsRead& last, const LoadedConfig& now,
                                     const Config& in_force, bool may_set_protected);

struct RewritePlan {
  Config to_write;
  std::vector<PendingEdit> pending;
  std::vector<std::string_view> overwritten;  // directives whose edits in the file are discarded
};

// Chooses the values for CONFIG REWRITE: the running ones, except that a pending edit stays in the file
// unless a command, such as a Sentinel's REPLICAOF, has changed that directive since the reload. `on_disk` is
// null if the files cannot be loaded at present.
[[nodiscard]] RewritePlan plan_rewrite(const ConfigAsRead& last, const LoadedConfig* on_disk,
                                       const Config& in_force);

// Makes `rewritten` the baseline of the next reload, which will report `pending` again.
void record_rewrite(ConfigAsRead& last, LoadedConfig rewritten, std::vector<PendingEdit> pending);

// Returns a warning if the pending edits make the next start look for its data files elsewhere, or else "".
[[nodiscard]] std::string moved_data_warning(const std::vector<PendingEdit>& pending, const Config& in_force);

}  // namespace skein
