// Finds the root cause of each finding, and sorts the findings by it.
#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include <skein/doctor/finding.h>

namespace skein {

namespace doctor {

namespace {

struct Ranked {
  Diagnosis* finding;
  const FindingRow* kind;
  std::set<NodeId> nodes;
  std::size_t root = 0;  // The index of the root cause, which is this entry's own if nothing explains it.
  Severity worst =
      Severity::kNotice;  // For a root cause, the highest severity among it and its consequences.
  bool explains_others = false;
};

// Another node's fault has the consequences that the same fault would have here.
const FindingRow& effective_kind(const Diagnosis& finding) {
  const auto quoted = find_finding(finding.quoted_name);
  return row_of(quoted && row_of(*quoted).trait == Trait::kAnnounced ? *quoted : finding.id);
}

std::set<NodeId> concerned_nodes(const Diagnosis& finding, Scope scope, const Viewpoint& from) {
  if (!finding.nodes.empty()) return {finding.nodes.begin(), finding.nodes.end()};
  std::set<NodeId> nodes{from.self};
  if (scope != Scope::kNode) nodes.insert(from.shard.begin(), from.shard.end());
  if (scope == Scope::kVoters) nodes.insert(from.voters.begin(), from.voters.end());
  return nodes;
}

// Returns the first of `earlier` that explains `effect`, or null. Unreachable nodes must all be explained,
// because the fix for one of them would otherwise hide that another is down.
const Ranked* find_cause(std::span<const Ranked> earlier, const Ranked& effect) {
  const Ranked* first = nullptr;
  std::set<NodeId> unexplained = effect.nodes;
  for (const Ranked& cause : earlier) {
    if (cause.kind == effect.kind) break;
    if ((cause.kind->causes & effect.kind->is) == 0 ||
        std::erase_if(unexplained, [&](const NodeId& id) { return cause.nodes.contains(id); }) == 0)
      continue;
    if (first == nullptr) first = &cause;
    if (unexplained.empty() || effect.kind->trait != Trait::kUnreachable) return first;
  }
  return nullptr;
}

// Sets the root of each entry. `all` must be in the order of the catalog.
void link_causes(std::span<Ranked> all) {
  for (std::size_t i = 0; i < all.size(); ++i) {
    const Ranked* const cause = find_cause(all.first(i), all[i]);
    all[i].root = cause != nullptr ? cause->root : i;
    Ranked& root = all[all[i].root];
    root.worst = std::min(root.worst, all[i].finding->severity);
    root.explains_others = cause != nullptr;
  }
}

}  // namespace

}  // namespace doctor

std::vector<Diagnosis> order_by_cause(std::vector<Diagnosis> findings, const Viewpoint& from) {
  using namespace doctor;
  std::vector<Ranked> all;
  for (Diagnosis& finding : findings) {
    const FindingRow& kind = effective_kind(finding);
    all.push_back({&finding, &kind, concerned_nodes(finding, kind.scope, from)});
    finding.key = kind.name;
    finding.title = kind.title;
    if (kind.trait == Trait::kAnnounced && !from.self.is_none())
      finding.key += ":" + all.back().nodes.begin()->str();
  }
  std::ranges::stable_sort(all, {}, &Ranked::kind);
  link_causes(all);

  std::set<std::tuple<Severity, std::size_t, bool, Severity, std::size_t>> order;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const Ranked& entry = all[i];
    if (entry.root == i && entry.kind->trait != Trait::kPlain) {
      if (entry.kind->trait == Trait::kUnreachable && !entry.explains_others) continue;
      entry.finding->severity = entry.worst;
    }
    order.emplace(all[entry.root].worst, entry.root, entry.root != i, entry.finding->severity, i);
  }
  std::vector<Diagnosis> ordered;
  std::size_t cause = 0;
  for (const auto& [worst, root, is_consequence, severity, index] : order) {
    if (!is_consequence) cause = ordered.size();
    ordered.push_back(std::move(*all[index].finding));
    ordered.back().caused_by = is_consequence ? std::optional(cause) : std::nullopt;
  }
  return ordered;
}

}  // namespace skein
