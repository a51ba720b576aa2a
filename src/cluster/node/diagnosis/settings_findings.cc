// The findings about the settings record.
#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>

#include "diagnosis/doctor_parts.h"
#include "node_findings.h"

namespace skein::member {

namespace {

// The nodes that each finding names.
struct SettingsCensus {
  std::vector<std::string> turned_off, foreign, behind, failing, ignoring;

  void add(const std::string& name, const std::optional<settings_record::Status>& status,
           const settings_record::RecordId& newest) {
    if (!status) return behind.push_back(name + " has not reported a version");
    if (!status->takes_part) return turned_off.push_back(name);
    if (status->saved.is_foreign_to(newest)) return foreign.push_back(name);
    if (newest.has_newer_document_than(status->applied))
      behind.push_back(fmt::format("{} has version {}", name, status->applied.version));
    if (!status->failed.empty()) failing.push_back(name + ": " + doctor::list(status->failed, quote));
    if (!status->ignored.empty()) ignoring.push_back(name + ": " + doctor::list(status->ignored, quote));
  }
};

}  // namespace

std::vector<Diagnosis> NodeFindings::check_settings(MonoTime now) const {
  const settings_record::Store& store = uses_.settings_exchange.machine().store();
  const settings_record::Peers& peers = uses_.settings_exchange.machine().peers();
  settings_record::RecordId newest = id_of(store.state().record);
  bool is_used_elsewhere = false;
  for (const auto& [id, peer] : peers.all()) {
    if (peer.saved().replaces(newest)) newest = peer.saved();
    is_used_elsewhere = is_used_elsewhere || !peer.saved().is_none();
  }
  if (!settings_.shares_settings && !is_used_elsewhere) return {};

  // A node that has just started needs a moment to hear from the others.
  const bool has_heard_all = now - shared_.started >= settings_record::kSpreadTimeout;
  SettingsCensus census;
  std::vector<NodeId> behind;
  if (!newest.is_none()) census.add(name_node(self()), store.status(), newest);
  for (const auto& [id, peer] : peers.all()) {
    const std::size_t counted = census.behind.size();
    if (!newest.is_none() && settings_.shares_settings && (peer.status || has_heard_all))
      census.add(name_or_id(topology_, id), peer.status, newest);
    if (census.behind.size() > counted) behind.push_back(id);
  }
  std::vector<Diagnosis> found;
  const auto add = [&](FindingId id, std::string_view text, const std::vector<std::string>& nodes,
                       const char* cure, const std::vector<NodeId>& ids = {}) {
    if (!nodes.empty())
      found.push_back(
          {id, fmt::format("{}: {}", text, doctor::list(nodes, std::identity{}, "; ")), cure, ids});
  };
  add(FindingId::kSettingsNotApplied,
      "these nodes do not take part in the cluster-wide settings, so revoked passwords may work there",
      census.turned_off,
      "run CONFIG SET cluster-settings yes there and add it to the configuration file. Upgrade nodes that lack the directive");
  add(FindingId::kSettingsNotApplied,
      "these nodes have the cluster-wide settings of another cluster than this node", census.foreign,
      "remove the nodes that came from another cluster, run CLUSTER RESET HARD on them, restart them and add them again. Move their slots away first, or those keys are lost");
  add(FindingId::kSettingsNotApplied, "some shared names could not be applied", census.failing,
      "that node's log has the reason. Fix it there, share another value, or list the name in its cluster-settings-ignore");
  add(FindingId::kSettingsBehind,
      fmt::format(
          "version {} of the cluster-wide settings has not reached all nodes, so revoked passwords may work there",
          newest.version),
      census.behind,
      settings_.has_tls() && !settings_.tls_cluster
          ? "set tls-cluster yes on all nodes. A node that uses TLS sends the settings only over TLS"
          : "start or reconnect those nodes, or CLUSTER FORGET those whose data is lost for good. For a running node, check its log for disk errors, and "
            "that all nodes have tls-cluster yes if any uses TLS",
      behind);

  const auto electorate = settings_record::Electorate::of(store, peers);
  if (settings_.shares_settings && has_heard_all && (store.state().record || store.state().vote.value) &&
      !electorate.has_quorum(peers)) {
    std::vector<std::string> absent;
    for (const NodeId& id : electorate.nodes) {
      if (!peers.can_vote(id)) absent.push_back(name_or_id(topology_, id));
    }
    add(FindingId::kSettingsNoQuorum,
        fmt::format("CLUSTER APPLY needs {} of {} acceptors, and these cannot vote", electorate.needed,
                    electorate.nodes.size()),
        absent,
        settings_.has_tls() && !settings_.tls_cluster ? "set tls-cluster yes on all nodes"
        : store.state().record
            ? "start or reconnect them. Only if they or their files are lost for good: CLUSTER SETTINGS TAKEOVER on one "
              "node, which loses the changes that the remaining nodes lack, including revocations"
            : "start or reconnect them with cluster-settings yes, or CLUSTER FORGET those whose data is lost for good",
        {electorate.nodes.begin(), electorate.nodes.end()});
  }
  add(FindingId::kSettingsIgnored, "some nodes keep their own values for shared names", census.ignoring,
      "if that is not intended any more, remove the names from cluster-settings-ignore there");
  return found;
}

// A finding is logged once it has been seen twice in a row, because every change causes a brief one.
void NodeFindings::log_settings(MonoTime now) {
  std::map<std::string, std::uint64_t> sightings;
  for (const Diagnosis& finding : check_settings(now)) {
    if ((sightings[finding.text] = settings_sightings_[finding.text] + 1) == 2 &&
        finding.severity != Severity::kNotice)
      log(EventLevel::kWarning, fmt::format("{}: {}. Fix: {}", finding.name(), finding.text, finding.cure));
  }
  settings_sightings_ = std::move(sightings);
}

}  // namespace skein::member
