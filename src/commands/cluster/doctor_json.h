// Builds the reply to CLUSTER DOCTOR JSON. It is a separate file because the JSON library takes longer to
// compile than all other cluster commands.
#pragma once

#include <string>

namespace skein {

struct DoctorReport;
struct NodeCondition;

[[nodiscard]] std::string to_json(const DoctorReport& report);
// Returns the report of a server that is not in cluster mode.
[[nodiscard]] std::string to_json(const NodeCondition& node);

}  // namespace skein
