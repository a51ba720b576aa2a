#include <skein/config/reload.h>

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/text.h>

namespace skein {

namespace {

// Each class of client-output-buffer-limit has a line of its own, of which only the changed ones act.
std::string merge_output_limits(const std::string& before, const std::string& wanted,
                                const std::string& holds) {
  constexpr std::size_t kWordsOfClass = 4;
  const auto words_of = [](const std::string& text) {
    return split_words(text).value_or(std::vector<std::string>{});
  };
  const std::vector<std::string> old_words = words_of(before);
  const std::vector<std::string> new_words = words_of(wanted);
  std::vector<std::string> merged = words_of(holds);
  for (std::size_t i = 0; i < merged.size(); i += kWordsOfClass) {
    const auto line = std::span(new_words).subspan(i, kWordsOfClass);
    if (!std::ranges::equal(line, std::span(old_words).subspan(i, kWordsOfClass)))
      std::ranges::copy(line, &merged[i]);
  }
  return fmt::format("{}", fmt::join(merged, " "));
}

}  // namespace

Result<void> refuse_emptied_files(const ConfigAsRead& last, const LoadedConfig& now) {
  for (const FileRead& file : now.files) {
    if (file.is_blank && std::ranges::find(last.files, FileRead{file.path, false}) != last.files.end())
      return Error("it is empty now. If that is meant, leave a comment or one line in it").within(file.path);
  }
  return {};
}

std::string ReloadReport::text() const {
  std::string text = applied.empty() ? "no line has changed that can be applied"
                                     : fmt::format("applied: {}", fmt::join(applied, ", "));
  if (!kept.empty()) text += fmt::format("; kept as set while running: {}", fmt::join(kept, ", "));
  if (!need_restart.empty()) text += fmt::format("; needs a restart: {}", fmt::join(need_restart, ", "));
  return text;
}

ReloadPlan plan_reload(const ConfigAsRead& last, const LoadedConfig& now, const Config& in_force,
                       bool may_set_protected) {
  ReloadPlan plan{.next_as_read = now.config};
  // Replicas lower `oldest-peer`, and in a cluster nodes.conf names the primary: neither is an operator's
  // word.
  Config given = in_force;
  given.found_oldest_peer(PeerAge::kCurrent);
  if (given->cluster_enabled) given.found_primary({});
  for (const Directive& row : all_directives()) {
    if (!row.has_value()) continue;
    const std::string wanted = now.config.text(row);
    const std::string before = last.config.text(row);
    const std::string holds = given.text(row);
    const std::string next =
        row.name == "client-output-buffer-limit" ? merge_output_limits(before, wanted, holds) : wanted;
    const bool is_to_change = next != holds && wanted != before;
    const bool can_change = row.change == Change::kWhileRunning && (may_set_protected || !row.is(kProtected));
    if (is_to_change && can_change) {
      plan.report.applied.emplace_back(row.name);
      plan.to_set.insert(plan.to_set.end(), {std::string(row.name), next});
      if (next != wanted) plan.report.kept.emplace_back(row.name);
      continue;
    }
    if (is_to_change) {
      plan.report.need_restart.emplace_back(row.name);
      const bool has_no_primary = row.name == "replicaof" && before.empty();
      (void)plan.next_as_read.set(row, has_no_primary ? "no one" : before);
    } else if (wanted != holds) {
      plan.report.kept.emplace_back(row.name);
    }
    if (row.is(kNamesFile) && !holds.empty())
      plan.to_set.insert(plan.to_set.end(), {std::string(row.name), holds});
  }
  const auto is_same = [](const RenamedCommand& a, const RenamedCommand& b) {
    return a.from == b.from && a.to == b.to;
  };
  if (!std::ranges::equal(last.renamed_commands, now.renamed_commands, is_same))
    plan.report.need_restart.emplace_back("rename-command");
  return plan;
}

}  // namespace skein
