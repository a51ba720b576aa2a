// DOCTOR checks for TLS certificates and for the rollout of the cluster secret.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "checks.h"

namespace skein::doctor {

namespace {

using Certificate = NodeCondition::Certificate;
using Member = NodeCondition::BusSecret::Member;

// Returns whether the certificate has less than 30 days and less than a sixth of its lifetime left. Tools
// usually renew a certificate with a third of its lifetime left, so renewal has then probably failed.
bool expires_soon(const Certificate& certificate) {
  constexpr std::chrono::days kTimeEnough{30};
  return certificate.ends_in <
         std::min<seconds>(kTimeEnough, (certificate.ends_in - certificate.begins_in) / 6);
}

constexpr const char* kRenew =
    "replace the files with a valid certificate and key; they are reloaded within tls-auto-reload-interval, "
    "or immediately after kill -HUP";

std::optional<Problem> certificate_invalid(const NodeCondition& node) {
  for (const Certificate& certificate : node.certificates) {
    if (certificate.ends_in.count() < 0) {
      return Problem{fmt::format("the certificate in {} has expired, and new connections fail",
                                 certificate.file),
                     kRenew};
    }
    if (certificate.begins_in.count() > 0) {
      return Problem{
          fmt::format("the certificate in {} is not valid yet, for {} s more by this machine's clock",
                      certificate.file, certificate.begins_in.count()),
          kRenew};
    }
  }
  return std::nullopt;
}

std::optional<Problem> certificate_ends(const NodeCondition& node) {
  for (const Certificate& certificate : node.certificates) {
    if (certificate.ends_in.count() < 0 || !expires_soon(certificate)) continue;
    return Problem{fmt::format("the certificate in {} expires in {} hours", certificate.file,
                               std::chrono::ceil<std::chrono::hours>(certificate.ends_in).count()),
                   kRenew};
  }
  return std::nullopt;
}

std::optional<Problem> certificate_cannot_call(const NodeCondition& node) {
  if (node.server_only_certificate.empty()) return std::nullopt;
  return Problem{
      fmt::format(
          "the certificate in {} is not valid for TLS clients, but this node uses it to connect to others",
          node.server_only_certificate),
      "CONFIG SET tls-client-cert-file and tls-client-key-file to one whose extended key usage has clientAuth"};
}

std::optional<Problem> certificates_not_taken(const NodeCondition& node) {
  if (node.tls_reload_error.empty()) return std::nullopt;
  return Problem{fmt::format("the TLS files on disk could not be reloaded, and a restart may fail: {}",
                             node.tls_reload_error),
                 "fix that file; the previous certificates stay in use until then"};
}

// Lists the first few names and counts the rest. Returns an empty string if there are none.
std::string list_some(std::span<const std::string> names) {
  constexpr std::size_t kNamed = 5;
  const std::string first = fmt::format("{}", fmt::join(names.first(std::min(names.size(), kNamed)), ", "));
  return names.size() > kNamed ? fmt::format("{} and {} more", first, names.size() - kNamed) : first;
}

std::optional<Problem> plain_bus_accepted(const NodeCondition& node) {
  if (!node.plain_bus) return std::nullopt;
  const auto& [links, away] = *node.plain_bus;
  return Problem{
      fmt::format("tls-cluster is yes, but the cluster bus still accepts links without TLS; it has {} now",
                  links),
      links != 0 ? "CONFIG SET tls-cluster yes on the other nodes, then tls-cluster-accept-plain no on all"
      : away.empty()
          ? "CONFIG SET tls-cluster-accept-plain no, which is safe now"
          : fmt::format(
                "CONFIG SET tls-cluster-accept-plain no, but not before tls-cluster is yes on {} (currently unreachable)",
                list_some(away))};
}

std::string name_refusals(const NodeCondition& node) {
  std::vector<std::string> each;
  each.reserve(node.refused_links.size());
  for (const auto& [address, why, id] : node.refused_links)
    each.push_back(fmt::format("{} ({})", address, why));
  return list_some(each);
}

// Either side of a rejected connection may be at fault.
Problem describe_refusals(const NodeCondition& node, const char* text, const char* cure) {
  Problem problem{text + name_refusals(node), cure, {node.id}};
  std::vector<std::string> expired;
  for (const auto& [address, why, id] : node.refused_links) {
    problem.nodes.push_back(id);
    if (is_expired_peer_error(why)) expired.push_back(address);
  }
  if (!expired.empty())
    problem.cure = "renew the certificate of each node with these bus ports: " + list_some(expired);
  return problem;
}

bool is_shut_out(const NodeCondition& node) { return 2 * node.refused_links.size() > node.other_members; }

std::optional<Problem> shut_out(const NodeCondition& node) {
  if (!is_shut_out(node)) return std::nullopt;
  return describe_refusals(
      node, "most nodes are reachable but reject this node's cluster bus connections: ",
      "give this node the same cluster-secret, password, tls-cluster and CA as the others. Do this before following "
      "any advice about unreachable nodes");
}

std::optional<Problem> call_refused(const NodeCondition& node) {
  if (node.refused_links.empty() || is_shut_out(node)) return std::nullopt;
  return describe_refusals(
      node, "these bus ports are reachable, but TLS or authentication fails: ",
      "give these nodes the same cluster-secret, password, tls-cluster and CA as the others");
}

std::string name_members(const NodeCondition::BusSecret& secret, bool (*is_meant)(const Member&)) {
  std::vector<std::string> names;
  for (const Member& member : secret.members) {
    if (is_meant(member)) names.push_back(member.name);
  }
  return list_some(names);
}

bool lacks_first(const Member& member) { return !member.has_first; }

std::optional<Problem> secret_not_shared(const NodeCondition& node) {
  if (!node.bus_secret) return std::nullopt;
  std::vector<std::string> names;
  std::vector<NodeId> ids;
  for (const Member& member : node.bus_secret->members) {
    // If the secret is required, a member that neither signs nor rejects connections is merely absent.
    const bool is_absent =
        node.bus_secret->is_required && !member.signs &&
        std::ranges::count(node.refused_links, member.id, &NodeCondition::RefusedLink::node) == 0;
    if (member.has_first || is_absent) continue;
    names.push_back(member.name);
    ids.push_back(member.id);
  }
  if (names.empty()) return std::nullopt;
  return Problem{
      fmt::format("the cluster secret is not known to be shared by {}{}", list_some(names),
                  node.bus_secret->is_required ? ", and unsigned packets are rejected" : ""),
      "set the same cluster-secret on each. A node that is down or does not run Skein cannot prove it",
      std::move(ids)};
}

std::optional<Problem> secret_not_required(const NodeCondition& node) {
  if (!node.bus_secret || node.bus_secret->is_required) return std::nullopt;
  const bool is_safe = name_members(*node.bus_secret, lacks_first).empty();
  return Problem{
      "cluster-secret-mode is accept: nodes without the secret can still join; only nodes that sign their "
      "packets are protected from impersonation",
      is_safe ? "CONFIG SET cluster-secret-mode require, which is safe now"
              : "CONFIG SET cluster-secret-mode require, but not before all members share the secret"};
}

// A node cannot know which of its two secrets is the new one, so the advice covers both cases.
std::optional<Problem> secret_in_rotation(const NodeCondition& node) {
  if (!node.bus_secret || !node.bus_secret->has_second) return std::nullopt;
  const auto verdict = [&](bool (*hinders)(const Member&), std::string_view until) {
    const std::string names = name_members(*node.bus_secret, hinders);
    return names.empty() ? "safe now" : fmt::format("not safe until {} {}", until, names);
  };
  return Problem{
      "two cluster secrets are configured, as during a rotation",
      fmt::format(
          "if the second is the new one, put it first, which is {}; if it is the old one, remove it, which is {}",
          verdict([](const Member& member) { return !member.has_second; }, "it is known to"),
          verdict([](const Member& member) { return !member.signs_with_first; }, "the first is used by"))};
}

std::optional<Problem> open_bus(const NodeCondition& node) {
  if (!node.open_bus) return std::nullopt;
  using enum NodeCondition::OpenBus::Cause;
  switch (node.open_bus->cause) {
    case kNoMasterauth: break;
    case kAcceptMode:
      return Problem{"cluster-secret-mode is accept, so nodes without the password can join",
                     "CONFIG SET cluster-secret-mode require once all nodes have joined"};
    case kNewNode:
      return Problem{
          "this node has no peers, keys or seeds, so any node that reaches its bus port can join it",
          "add it to its cluster, which closes the bus, or set cluster-secret"};
    case kUnsignedMembers:
      return Problem{
          fmt::format(
              "anyone who knows the node ID of {} can use it on the cluster bus, because no packets of that "
              "ID are signed with this node's password",
              list_some(node.open_bus->members)),
          "run this release of Skein with the same masterauth or requirepass on every node, or use tls-cluster"};
  }
  return Problem{
      "clients need a password, but the cluster bus has no authentication: anyone who reaches its port can join and displace a primary",
      "set the same masterauth on every node. Or, on every node, set cluster-secret-mode accept and the same cluster-secret; when all have it, set cluster-secret-mode require"};
}

std::optional<Problem> bound_to_loopback(const NodeCondition& node) {
  if (!node.is_bound_away_from_seeds) return std::nullopt;
  return Problem{
      "bind lists only loopback addresses, so the other nodes of cluster-seeds cannot reach this one",
      "add this host's address to bind, or remove that line, and restart"};
}

constexpr Check kEncryptionChecks[] = {
    {FindingId::kBoundToLoopback, bound_to_loopback},
    {FindingId::kCertificateInvalid, certificate_invalid},
    {FindingId::kCertificateEnds, certificate_ends},
    {FindingId::kCertificateCannotCall, certificate_cannot_call},
    {FindingId::kCertificatesNotTaken, certificates_not_taken},
    {FindingId::kShutOut, shut_out},
    {FindingId::kCallRefused, call_refused},
    {FindingId::kPlainBusAccepted, plain_bus_accepted},
    {FindingId::kSecretNotShared, secret_not_shared},
    {FindingId::kSecretNotRequired, secret_not_required},
    {FindingId::kSecretInRotation, secret_in_rotation},
    {FindingId::kOpenBus, open_bus},
};

}  // namespace

std::span<const Check> encryption_checks() { return kEncryptionChecks; }

}  // namespace skein::doctor
