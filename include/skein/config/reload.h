// Plans CONFIG RELOAD by comparing three values of each directive: the one previously read from the file, the
// one in the file now, and the running value.
//
// This code changes no settings. The caller applies the plan in the same way as CONFIG SET.
#pragma once

#include <string>
#include <vector>

#include <skein/config/parse.h>

namespace skein {

// The outcome of CONFIG RELOAD. Each entry is a directive name or "user <name>". Values are omitted because
// some are secrets.
struct ReloadReport {
  std::vector<std::string> applied;
  std::vector<std::string> kept;  // Changed at runtime but not in the file, so the runtime value stays.
  std::vector<std::string> need_restart;
  std::vector<std::string> shared;  // The files differ from the shared value, which stays.
  // Each entry names an edited line and the later line that overrides it, as one from CONFIG REWRITE does.
  std::vector<std::string> overridden;
  std::string data_warning;  // Set if the next start would look for the data files in a different location.

  [[nodiscard]] std::string text() const;  // Formats the report as one log line.
};

// An edit that CONFIG RELOAD has reported as needing a restart.
struct PendingEdit {
  const Directive* row = nullptr;
  std::string value;
  std::string running_value;  // The value that was in effect at the time of the reload.
};

// The configuration as last read from disk. CONFIG RELOAD compares against it to detect edits.
struct ConfigAsRead {
  Config config;
  std::vector<RenamedCommand> renamed_commands;
  std::vector<FileRead> files;
  std::vector<SettingLine> lines = {};
  std::vector<PendingEdit> pending = {};
};

// Fails if a previously non-empty configuration file is now empty. That is more likely a failed write than a
// request to reset every setting, including the password.
[[nodiscard]] Result<void> refuse_emptied_files(const ConfigAsRead& last, const LoadedConfig& now);

struct ReloadPlan {
  ReloadReport report;
  std::vector<std::string> to_set;  // Alternating names and values, as for CONFIG SET.
  // The configuration that the next reload compares the file against. Directives that need a restart keep
  // their old values here, so that the next reload reports them again.
  Config next_as_read;
  std::vector<PendingEdit> pending;
  std::vector<SettingLine> next_lines =
      {};  // They lack the overridden edits, so those are reported again too.
  std::vector<std::string> overridden_passwords =
      {};  // These entries of `report.overridden` fail the reload.
};

// Decides which edits can be applied at runtime. Protected directives need a restart unless
// `may_set_protected` is true. Directives that name a file are set even if unchanged, so that the file is
// read again.
[[nodiscard]] ReloadPlan plan_reload(const ConfigAsRead& last, const LoadedConfig& now, const Config& running,
                                     bool may_set_protected);

struct RewritePlan {
  Config to_write;
  std::vector<PendingEdit> pending;
  std::vector<std::string_view> overwritten;  // Directives whose edits in the file will be discarded.
};

// Chooses the values that CONFIG REWRITE writes, which are normally the running values. An edit that is
// waiting for a restart stays in the file. However, if a command such as REPLICAOF has changed that directive
// since the reload, the running value wins. `on_disk` is null if the files cannot be loaded at present.
[[nodiscard]] RewritePlan plan_rewrite(const ConfigAsRead& last, const LoadedConfig* on_disk,
                                       const Config& running);

// Updates `last` after CONFIG REWRITE, so that the next reload compares the file against `rewritten`. That
// reload will still report the `pending` edits as needing a restart.
void record_rewrite(ConfigAsRead& last, LoadedConfig rewritten, std::vector<PendingEdit> pending);

// Returns a warning if the pending edits make the next start look for its data files elsewhere, or else "".
[[nodiscard]] std::string moved_data_warning(const std::vector<PendingEdit>& pending, const Config& running);

}  // namespace skein
