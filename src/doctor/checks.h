// What the sources of the examination share: a check is a row with a function that looks at the facts.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <skein/doctor/condition.h>

namespace skein::doctor {

struct Complaint {
  std::string text;
  std::string cure;
};

struct Check {
  std::string_view name;  // a heading of docs/reference/doctor.md
  Severity severity;
  std::optional<Complaint> (*look)(const NodeCondition&);
};

// checks_storage.cc: files and memory.
[[nodiscard]] std::span<const Check> storage_checks();
// checks_clients.cc: what keeps clients waiting or away.
[[nodiscard]] std::span<const Check> client_checks();
// checks_replication.cc: a primary's replicas, a replica's primary.
[[nodiscard]] std::span<const Check> replication_checks();
// checks_encryption.cc: certificates, the secret of the bus.
[[nodiscard]] std::span<const Check> encryption_checks();

}  // namespace skein::doctor
