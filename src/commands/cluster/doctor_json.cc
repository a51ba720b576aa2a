#include "doctor_json.h"

#include <nlohmann/json.hpp>

#include <skein/cluster/node/diagnosis/doctor_report.h>
#include <skein/cluster/node/sync/commit.h>
#include <skein/doctor/condition.h>

namespace skein {

namespace {

using Json = nlohmann::ordered_json;

Json list_findings(std::span<const Diagnosis> diagnoses) {
  Json findings = Json::array();
  for (const Diagnosis& finding : diagnoses) {
    findings.push_back({{"name", finding.name()},
                        {"severity", severity_name(finding.severity)},
                        {"text", finding.text},
                        {"cure", finding.cure},
                        {"title", finding.title},
                        {"key", finding.key},
                        {"caused_by", finding.caused_by ? Json(*finding.caused_by) : Json()}});
  }
  return findings;
}

// Names and addresses come from other nodes, so invalid UTF-8 is replaced instead of causing an error.
std::string dump_json(const Json& all) { return all.dump(-1, ' ', false, Json::error_handler_t::replace); }

}  // namespace

std::string to_json(const NodeCondition& node) {
  return dump_json({{"port", node.port},
                    {"role", node.is_replica ? "replica" : "primary"},
                    {"replicas", node.replicas},
                    {"findings", list_findings(examine(node))},
                    {"survival", describe_survival(node.safeguards)}});
}

std::string to_json(const DoctorReport& report) {
  Json decisions = Json::array();
  for (const auto& decision : report.decisions) {
    decisions.push_back(
        {{"unix_ms", decision.at.value}, {"verdict", decision.verdict}, {"text", decision.text}});
  }
  Json guarantees = Json::array();
  for (const ShardGuarantee& shard : report.guarantees) {
    guarantees.push_back({{"primary", shard.primary.view()},
                          {"state", name_of(shard.status.state)},
                          {"node", shard.status.node ? Json(shard.status.node->view()) : Json()},
                          {"reason", shard.reason}});
  }
  return dump_json({{"id", report.id.view()},
                    {"ip", report.ip},
                    {"port", report.port},
                    {"role", report.role_name()},
                    {"slots", report.slots},
                    {"state", report.state == ClusterState::kOk ? "ok" : "fail"},
                    {"known_nodes", report.nodes},
                    {"primaries_with_slots", report.primaries_with_slots},
                    {"current_epoch", report.current_epoch.value},
                    {"findings", list_findings(report.findings)},
                    {"survival", report.survival},
                    {"guarantees", std::move(guarantees)},
                    {"decisions", std::move(decisions)}});
}

}  // namespace skein
