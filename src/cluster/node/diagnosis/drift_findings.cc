// Reports the nodes whose users, libraries or safety settings differ from those of most nodes.
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "doctor_parts.h"
#include "node_findings.h"

namespace skein::member {

// Returns "A, compared with B, C", or an empty string if all nodes agree. The largest group is the reference.
// `nodes` is sorted by ID and ties go to the first group, so that all nodes report the same text.
std::string NodeFindings::name_outliers(
    std::span<const Sample> nodes, const std::function<Fingerprint::Hash(const Sample&)>& hash_of) const {
  std::map<Fingerprint::Hash, std::pair<int, int>> weights;  // The numbers of nodes and of slot owners.
  for (const Sample& node : nodes) {
    if (hash_of(node) == 0) continue;
    auto& [count, owners] = weights[hash_of(node)];
    ++count;
    owners += topology_.node(node.first).is_voter() ? 1 : 0;
  }
  if (weights.size() < 2) return {};
  const Fingerprint::Hash usual = hash_of(
      *std::ranges::max_element(nodes, {}, [&](const Sample& node) { return weights[hash_of(node)]; }));
  std::vector<std::string> outliers;
  std::vector<std::string> others;
  for (const Sample& node : nodes) {
    if (hash_of(node) != 0)
      (hash_of(node) == usual ? others : outliers).push_back(name_node(topology_.node(node.first)));
  }
  return fmt::format("{}, compared with {}{}", doctor::list(outliers, std::identity{}), others.front(),
                     others.size() > 1 ? fmt::format(" and {} more", others.size() - 1) : "");
}

std::vector<Diagnosis> NodeFindings::find_open_nodes(std::span<const Sample> nodes) const {
  std::vector<std::string> open;
  bool is_any_protected = false;
  for (const auto& [index, known] : nodes) {
    if (known->announced.administrators == Fingerprint::kOpen)
      open.push_back(name_node(topology_.node(index)));
    is_any_protected = is_any_protected || known->announced.is_protected();
  }
  if (!settings_.shares_settings || !is_any_protected || open.empty()) return {};
  return {
      {FindingId::kNodeWithoutPassword,
       "unlike the other nodes, these can be administered without a password, so they refuse CLUSTER APPLY from such clients: " +
           doctor::list(open, std::identity{}),
       "send CLUSTER APPLY ACL SETUSER default to a node that has the password, or add it to their configuration. Then check ACL LIST there"}};
}

std::optional<Diagnosis> NodeFindings::find_plaintext_nodes(std::span<const Sample> nodes) const {
  std::vector<std::string> plain;
  bool has_tls_only_node = false;
  for (const auto& [index, known] : nodes) {
    if (known->announced.client_ports == Fingerprint::kPlaintext)
      plain.push_back(name_node(topology_.node(index)));
    has_tls_only_node = has_tls_only_node || known->announced.client_ports == Fingerprint::kOnlyTls;
  }
  if (!has_tls_only_node || plain.empty()) return std::nullopt;
  return Diagnosis{
      FindingId::kPlaintextAccepted,
      "other nodes accept only TLS, but these accept plaintext clients: " +
          doctor::list(plain, std::identity{}),
      "run CONFIG SET port 0 and CONFIG REWRITE there, once they have a tls-port and all clients use it"};
}

std::vector<Diagnosis> NodeFindings::check_drift(MonoTime now) const {
  const std::vector<Sample> nodes = uses_.drift.samples(now);
  if (nodes.empty()) return {};
  std::vector<Diagnosis> found = find_open_nodes(nodes);
  if (auto plaintext = find_plaintext_nodes(nodes)) found.push_back(std::move(*plaintext));
  const auto check = [&](FindingId id, std::string_view subject, std::string_view show,
                         std::string_view change,
                         const std::function<Fingerprint::Hash(const Sample&)>& hash_of) {
    const std::string outliers = name_outliers(nodes, hash_of);
    if (outliers.empty()) return;
    found.push_back(
        {id, fmt::format("{} on {}", subject, outliers),
         fmt::format(
             "compare {} on these nodes. Unless the difference is intended, correct it {}", show,
             settings_.shares_settings
                 ? fmt::format("with CLUSTER APPLY {}, and check their cluster-settings-ignore", change)
                 : fmt::format(
                       "with {0}, or for all nodes with CLUSTER APPLY {0}, which needs cluster-settings yes",
                       change))});
  };
  check(FindingId::kUsersDiffer, "the ACL users differ", "ACL LIST", "ACL SETUSER",
        [](const Sample& node) { return node.second->announced.users; });
  check(FindingId::kUsersDiffer, "the passwords of ACL users differ", "ACL LIST", "ACL SETUSER",
        [&](const Sample& node) {
          return Drift::comparable_passwords(*node.second, uses_.drift.of(self().id).announced);
        });
  // Replicas and new primaries get their libraries with their data.
  check(FindingId::kFunctionsDiffer, "the function libraries differ", "FUNCTION LIST WITHCODE",
        "FUNCTION LOAD REPLACE", [&](const Sample& node) {
          return topology_.node(node.first).is_voter() ? node.second->announced.libraries : 0;
        });
  for (std::size_t i = 0; i < kSafetyDirectives.size(); ++i) {
    const std::string name(kSafetyDirectives[i].name);
    check(FindingId::kSettingsDiffer, "the setting " + name + " differs", "CONFIG GET " + name, "CONFIG SET",
          [i](const Sample& node) { return node.second->announced.directives[i]; });
  }
  return found;
}

}  // namespace skein::member
