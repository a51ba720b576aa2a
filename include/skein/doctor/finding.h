// A diagnosis as shown to operators: the problem, its severity and its fix. The node and its cluster are
// checked separately (skein/doctor/condition.h, skein/cluster/node/diagnosis/doctor.h). CLUSTER DOCTOR and
// INFO combine the results.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/doctor/catalog.h>

namespace skein {

[[nodiscard]] std::string_view severity_name(Severity severity);

struct Diagnosis {
  FindingId id;
  std::string text;
  std::string cure;  // The suggested fix, given as a command where possible.
  // The nodes that are at fault, or whose fault would explain this finding. If it is empty, the finding's row
  // selects them.
  std::vector<NodeId> nodes{};
  Severity severity = doctor::row_of(id).severity;
  std::string quoted_name{};  // For kOtherNodeFault, the name of the other node's finding.

  // order_by_cause() sets the remaining fields.
  std::string title{};
  std::string key{};                       // All nodes that report the same problem give it the same key.
  std::optional<std::size_t> caused_by{};  // The index of the root cause, which comes earlier in the list.

  [[nodiscard]] std::string_view name() const { return finding_name(id); }
};

// The reporting node, and the nodes on which its service depends. The default describes a standalone server.
struct Viewpoint {
  NodeId self{};
  std::vector<NodeId> shard{};
  std::vector<NodeId> voters{};  // The owners of slots, and this shard's acceptors.
};

// Lists each root cause followed by its consequences, starting with the cause that has the most severe
// results. One finding explains another if findings.inc allows it and both concern a common node.
[[nodiscard]] std::vector<Diagnosis> order_by_cause(std::vector<Diagnosis> findings,
                                                    const Viewpoint& from = {});

// Returns the first finding that other nodes cannot see for themselves, or null.
[[nodiscard]] const Diagnosis* find_announced(std::span<const Diagnosis> findings);

// Returns whether CLUSTER APPLY has shared a directive or "user:<name>". An empty function means that nothing
// is shared.
using IsShared = std::function<bool(std::string_view)>;
// Inserts CLUSTER APPLY before each CONFIG SET or ACL SETUSER in `advice` that would be refused without it.
[[nodiscard]] std::string adapt_to_shared_names(std::string advice, const IsShared& is_shared);

// Counts findings by severity. Those that are neither critical nor warnings are notices.
struct FindingCounts {
  std::size_t all = 0;
  std::size_t critical = 0;
  std::size_t warning = 0;

  void add(Severity severity);
};
[[nodiscard]] FindingCounts count_findings(std::span<const Diagnosis> findings);

// Formats each cause as a numbered paragraph with its fix and its consequences, or says that nothing is
// wrong.
[[nodiscard]] std::string format_findings(std::span<const Diagnosis> findings);

}  // namespace skein
