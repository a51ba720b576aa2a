// Finds out whether this node could take its part in a slot migration. Nothing is changed. DryRuns
// (dry_runs.h) collects the reports of all nodes.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include <skein/base/ids.h>
#include <skein/base/result.h>

#include "slot_sizes.h"

namespace skein {

class AppendOnly;
class Functions;
class Keyspace;
class MemoryLimit;
class Replication;
class ReplyWriter;
class Role;
class Snapshots;
struct Reply;
struct Settings;

// Holds what one target and its sources have reported.
struct CheckReport {
  std::set<std::string> problems;  // Each of these would make the run fail.
  std::set<std::string> warnings;
  // Maps "library <name>" and "function <name>" to the checksums of the libraries that use this name.
  std::map<std::string, std::set<std::string>> names;
  std::uint64_t needed_bytes = 0;                // The imported keys that the target cannot evict.
  std::optional<std::uint64_t> available_bytes;  // It is unset if there is no limit on those keys.
  bool source_has_aof = false;
  bool target_lacks_aof = false;

  // The wire format is a list of names and values, in which a name can repeat. Unknown names are ignored.
  void write(ReplyWriter& reply) const;
  void merge(const Reply& reply);
  // Adds the problems and warnings that follow from all reports together.
  void conclude(const std::string& target_name);
};

class MigrationCheck {
 public:
  struct Parts {
    const Settings& settings;
    const Keyspace& keyspace;
    const Role& role;
    Functions& functions;
    Snapshots& snapshots;
    Replication& replication;
    const AppendOnly& append_only;
    const MemoryLimit& memory;
  };
  explicit MigrationCheck(Parts parts) : parts_(parts) {}

  [[nodiscard]] SlotSizes check_source(const NodeId& target, const SlotBitmap& slots,
                                       CheckReport& report) const;
  void check_target(const NodeId& source, const SlotBitmap& slots, const SlotSizes& sizes,
                    CheckReport& report) const;
  void check_new_replica(CheckReport& report) const;
  // Checks what a migration needs from every node of the cluster.
  void check_member(CheckReport& report) const;
  // Returns an error if nodes.conf could not be saved now. A job must not start then, because a node is
  // silent on the cluster bus until it has saved a change, and would be marked FAIL. The text has no subject.
  [[nodiscard]] Result<void> check_nodes_file() const;

 private:
  void check_either_end(bool is_export, const NodeId& other, const SlotBitmap& slots,
                        CheckReport& report) const;
  void check_replicas(CheckReport& report) const;
  void check_memory(const SlotSizes& sizes, CheckReport& report) const;
  void add_problem(std::string_view text, CheckReport& report) const;
  void add_warning(std::string_view text, CheckReport& report) const;

  Parts parts_;
};

}  // namespace skein
