#include <skein/config/reload.h>

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/text.h>
#include <skein/config/command_line.h>
#include <skein/config/shared_document.h>

#include "group_rules.h"

namespace skein {

namespace {

// Merges an edit of client-output-buffer-limit into the running value. Only the client classes that were
// edited in the file change.
std::string merge_output_limits(const std::string& before, const std::string& wanted,
                                const std::string& current) {
  constexpr std::size_t kWordsOfClass = 4;
  const auto words_of = [](const std::string& text) {
    return split_words(text).value_or(std::vector<std::string>{});
  };
  const std::vector<std::string> old_words = words_of(before);
  const std::vector<std::string> new_words = words_of(wanted);
  std::vector<std::string> merged = words_of(current);
  for (std::size_t i = 0; i < merged.size(); i += kWordsOfClass) {
    const auto line = std::span(new_words).subspan(i, kWordsOfClass);
    if (!std::ranges::equal(line, std::span(old_words).subspan(i, kWordsOfClass)))
      std::ranges::copy(line, &merged[i]);
  }
  return fmt::format("{}", fmt::join(merged, " "));
}

// Returns the running configuration without the values that the server sets automatically: `oldest-peer` as
// lowered for an old replica, and `replicaof` in cluster mode, where nodes.conf records the primary.
Config configured_values(Config config) {
  config.found_oldest_peer(PeerAge::kCurrent);
  if (config->bus_decides_role()) config.found_primary({});
  return config;
}

// Sets a directive to a value previously returned by Config::text(), which is known to be valid.
void restore_value(Config& config, const Directive& row, const std::string& text) {
  (void)config.set(row, row.name == "replicaof" && text.empty() ? "no one" : text);
}

bool is_part_of_aof_path(const Directive& row) {
  return row.name == "dir" || row.name == "appenddirname" || row.name == "appendfilename";
}

// The defaults of a TLS-only node are chosen at startup. A reload changes these directives only through a
// line.
bool keeps_tls_default(const Directive& row, const LoadedConfig& now, const Config& running) {
  if (row.name != "tls-cluster" && row.name != "tls-cluster-accept-plain") return false;
  const auto has_line = [&](const Directive& one) {
    return std::ranges::count(now.lines, &one, &SettingLine::row) != 0;
  };
  return (now.config->is_tls_cluster_implied || running->is_tls_cluster_implied) && !has_line(row) &&
         !has_line(directive("tls-cluster"));
}

void find_overridden_edits(const ConfigAsRead& last, const LoadedConfig& now, ReloadPlan& plan) {
  for (const SettingLine& line : now.lines) {
    const SettingLine& final_line =
        *std::ranges::find(now.lines.rbegin(), now.lines.rend(), line.row, &SettingLine::row);
    const bool is_known = std::ranges::any_of(last.lines, [&](const SettingLine& old) {
      return old.row == line.row && old.value == line.value;
    });
    // The command line has no line numbers, and always overrides the files.
    if (is_known || line.value == final_line.value || final_line.origin.line == 0) {
      plan.next_lines.push_back(line);
      continue;
    }
    plan.report.overridden.push_back(fmt::format("{} in {} is overridden by {}", line.row->name,
                                                 line.origin.str(), final_line.origin.str()));
    if (std::ranges::contains(kPasswordDirectives, line.row->name))
      plan.overridden_passwords.push_back(plan.report.overridden.back());
  }
}

}  // namespace

Result<void> refuse_emptied_files(const ConfigAsRead& last, const LoadedConfig& now) {
  for (const FileRead& file : now.files) {
    if (file.is_blank && std::ranges::find(last.files, FileRead{file.path, false}) != last.files.end())
      return Error("the file is empty. If that is intended, add a comment line to it").within(file.path);
  }
  return {};
}

std::string ReloadReport::text() const {
  std::string text =
      applied.empty() ? "no changes to apply" : fmt::format("applied: {}", fmt::join(applied, ", "));
  if (!kept.empty()) text += fmt::format("; kept the values set at runtime: {}", fmt::join(kept, ", "));
  if (!shared.empty()) text += "; kept the shared values: " + list_shared_names(shared);
  if (!need_restart.empty()) text += fmt::format("; needs a restart: {}", fmt::join(need_restart, ", "));
  if (!overridden.empty()) text += fmt::format("; not applied: {}", fmt::join(overridden, ", "));
  if (!data_warning.empty()) text += ". " + data_warning;
  return text;
}

ReloadPlan plan_reload(const ConfigAsRead& last, const LoadedConfig& now, const Config& running,
                       bool may_set_protected) {
  ReloadPlan plan{.next_as_read = now.config};
  const Config given = configured_values(running);
  const auto is_edited = [&](const Directive& row) {
    const std::string wanted = now.config.text(row);
    return wanted != given.text(row) && wanted != last.config.text(row);
  };
  // One reload can both ignore a shared name and change it.
  Config sharing = running;
  for (const Directive* row : {&directive("cluster-settings"), &directive("cluster-settings-ignore")}) {
    if (is_edited(*row)) restore_value(sharing, *row, now.config.text(*row));
  }
  // Adding or removing `group-name` needs a restart, and so do the settings that depend on it.
  const bool changes_mode = now.config->has_group_name() != running->has_group_name();
  const auto is_settable = [&](const Directive& row) {
    if (changes_mode && (value_implied_by_group(row) || row.name.starts_with("group-"))) return false;
    return row.change == Change::kWhileRunning && (may_set_protected || !row.is(kProtected));
  };
  // If the edits enable the AOF and also change its path at the next restart, enable the AOF only at that
  // restart. An AOF started now would have the old path, so the restarted server would not load it. An edit
  // that disables RDB snapshots is deferred too, because the restarted server needs a snapshot to load.
  const bool defers_aof = now.config->appendonly && is_edited(directive("appendonly")) &&
                          std::ranges::any_of(all_directives(), [&](const Directive& row) {
                            return is_part_of_aof_path(row) && is_edited(row) && !is_settable(row);
                          });
  for (const Directive& row : all_directives()) {
    if (!row.has_value()) continue;
    const std::string wanted = now.config.text(row);
    const std::string before = last.config.text(row);
    const std::string current = given.text(row);
    if (keeps_tls_default(row, now, running)) {
      restore_value(plan.next_as_read, row, before);
      continue;
    }
    if (enforced_entry(sharing.settings(), row.name) != nullptr) {
      if (wanted != current) plan.report.shared.emplace_back(row.name);
      // The edit stays pending, so that a reload applies it once the name is ignored or released.
      restore_value(plan.next_as_read, row, before);
      continue;
    }
    const std::string next =
        row.name == "client-output-buffer-limit" ? merge_output_limits(before, wanted, current) : wanted;
    const bool ends_default = row.name == "tls-cluster" && running->is_tls_cluster_implied;
    const bool is_to_change = ends_default || (next != current && wanted != before);
    const bool is_deferred =
        defers_aof && (row.name == "appendonly" || (row.name == "save" && wanted.empty()));
    if (is_to_change && is_settable(row) && !is_deferred) {
      plan.report.applied.emplace_back(row.name);
      plan.to_set.insert(plan.to_set.end(), {std::string(row.name), next});
      if (next != wanted) plan.report.kept.emplace_back(row.name);
      continue;
    }
    if (is_to_change) {
      plan.report.need_restart.emplace_back(row.name);
      plan.pending.push_back({&row, wanted, current});
      restore_value(plan.next_as_read, row, before);
    } else if (wanted != current) {
      plan.report.kept.emplace_back(row.name);
    }
    if (row.is(kNamesFile) && !current.empty())
      plan.to_set.insert(plan.to_set.end(), {std::string(row.name), current});
  }
  const auto is_same = [](const RenamedCommand& a, const RenamedCommand& b) {
    return a.from == b.from && a.to == b.to;
  };
  if (!std::ranges::equal(last.renamed_commands, now.renamed_commands, is_same))
    plan.report.need_restart.emplace_back("rename-command");
  find_overridden_edits(last, now, plan);
  plan.report.data_warning = moved_data_warning(plan.pending, running);
  return plan;
}

RewritePlan plan_rewrite(const ConfigAsRead& last, const LoadedConfig* on_disk, const Config& running) {
  if (on_disk != nullptr && !refuse_emptied_files(last, *on_disk)) on_disk = nullptr;
  RewritePlan plan{.to_write = configured_values(running)};
  for (PendingEdit edit : last.pending) {
    // The operator may have corrected or reverted the edit since the reload.
    if (on_disk != nullptr) edit.value = on_disk->config.text(*edit.row);
    if (plan.to_write.text(*edit.row) != edit.running_value || edit.value == edit.running_value) continue;
    restore_value(plan.to_write, *edit.row, edit.value);
    plan.pending.push_back(std::move(edit));
  }
  if (on_disk == nullptr) return plan;
  for (const Directive& row : all_directives()) {
    if (!row.has_value()) continue;
    const std::string value = on_disk->config.text(row);
    if (value != last.config.text(row) && value != plan.to_write.text(row))
      plan.overwritten.push_back(row.name);
  }
  return plan;
}

void record_rewrite(ConfigAsRead& last, LoadedConfig rewritten, std::vector<PendingEdit> pending) {
  last.config = std::move(rewritten.config);
  last.files = std::move(rewritten.files);
  last.lines = std::move(rewritten.lines);
  last.pending = std::move(pending);
  for (const PendingEdit& edit : last.pending) restore_value(last.config, *edit.row, edit.running_value);
}

std::string moved_data_warning(const std::vector<PendingEdit>& pending, const Config& running) {
  std::vector<std::string_view> names;
  for (const PendingEdit& edit : pending) {
    const std::string_view name = edit.row->name;
    if (name == "dir" || name == "dbfilename" || (running->appendonly && is_part_of_aof_path(*edit.row)) ||
        (running->is_on_bus() && name == "cluster-config-file"))
      names.push_back(name);
  }
  if (names.empty()) return {};
  return fmt::format(
      "The next start looks for its data under the new {}: move the files while the server is stopped, or it "
      "will start without them",
      fmt::join(names, " and "));
}

}  // namespace skein
