#include <skein/doctor/condition.h>

#include <fmt/format.h>

#include "checks.h"

namespace skein {

std::vector<Diagnosis> examine(const NodeCondition& node) {
  std::vector<Diagnosis> found;
  for (const auto checks : {doctor::storage_checks(), doctor::client_checks(), doctor::replication_checks(),
                            doctor::encryption_checks()}) {
    for (const doctor::Check& check : checks) {
      if (auto complaint = check.run(node)) {
        found.push_back({check.id, std::move(complaint->text),
                         adapt_to_shared_names(std::move(complaint->cure), node.is_shared),
                         std::move(complaint->nodes)});
      }
    }
  }
  return order_by_cause(std::move(found));
}

std::string format_report(const NodeCondition& node) {
  return fmt::format("This server as it sees itself: port {}, {} with {} replicas, in no cluster\n{}\n{}\n",
                     node.port, node.is_replica ? "replica" : "primary", node.replicas,
                     format_findings(examine(node)), describe_survival(node.safeguards));
}

}  // namespace skein
