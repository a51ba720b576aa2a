// Declares the tables of DOCTOR checks. Each has a finding and a function that inspects the node's state.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <skein/doctor/condition.h>

namespace skein::doctor {

struct Problem {
  std::string text;
  std::string cure;
  std::vector<NodeId> nodes{};  // As in Diagnosis.
};

struct Check {
  FindingId id;
  std::optional<Problem> (*run)(const NodeCondition&);
};

// Returns the checks for persistence and memory.
[[nodiscard]] std::span<const Check> storage_checks();
// Returns the checks for conditions that block or reject clients.
[[nodiscard]] std::span<const Check> client_checks();
// Returns the checks for replication, on both primaries and replicas.
[[nodiscard]] std::span<const Check> replication_checks();
// Returns the checks for TLS certificates and the cluster secret.
[[nodiscard]] std::span<const Check> encryption_checks();

}  // namespace skein::doctor
