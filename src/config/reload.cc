#include <skein/config/reload.h>

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace skein {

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
    const bool is_to_change = wanted != holds && wanted != before;
    const bool can_change = row.change == Change::kWhileRunning && (may_set_protected || !row.is(kProtected));
    if (is_to_change && can_change) {
      plan.report.applied.emplace_back(row.name);
      plan.to_set.insert(plan.to_set.end(), {std::string(row.name), wanted});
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
