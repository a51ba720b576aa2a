// Checks whether this node could take part in a slot migration, without changing anything. DryRuns
// (dry_runs.h) collects the reports of all nodes.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include <skein/base/builtin_modules.h>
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

// Holds the dry-run findings for one target node and for the nodes that would send it slots.
struct CheckReport {
  std::set<std::string> problems;  // Findings that would make the real migration fail.
  std::set<std::string> warnings;
  // Maps "library <name>" and "function <name>" to the checksums of the libraries that use this name.
  std::map<std::string, std::set<std::string>> names;
  // The size of the imported keys that the target's maxmemory-policy cannot evict.
  std::uint64_t needed_bytes = 0;
  // The target's memory available for `needed_bytes`, or nullopt if no limit applies.
  std::optional<std::uint64_t> available_bytes;
  bool source_has_aof = false;
  bool target_lacks_aof = false;
  ModuleSet source_modules;  // The built-in modules that have keys on a source, in any slot.
  ModuleSet target_modules;  // Those whose values the target accepts.

  // `write` encodes this report as a reply, and `merge` adds another node's reply to this report. The reply
  // is an array of alternating names and values. Names can repeat, and unknown names are ignored.
  void write(ReplyWriter& reply) const;
  void merge(const Reply& reply);
  // Adds the findings that need the merged reports of the target and its sources: conflicting libraries, too
  // little memory and a missing AOF.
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
  // Checks that this node can save nodes.conf. A migration needs that from every node, not only from its
  // source and target.
  void check_member(CheckReport& report) const;
  // Returns an error if nodes.conf cannot be saved now. The caller must not start a migration then: a node
  // with an unsaved change is silent on the cluster bus, and would be marked FAIL. The message starts with
  // "cannot save", so the caller must prefix the node's name.
  [[nodiscard]] Result<void> check_nodes_file() const;

 private:
  void check_either_end(bool is_export, const NodeId& other, const SlotBitmap& slots,
                        CheckReport& report) const;
  void check_replicas(bool is_export, CheckReport& report) const;
  void check_memory(const SlotSizes& sizes, CheckReport& report) const;
  void add_problem(std::string_view text, CheckReport& report) const;
  void add_warning(std::string_view text, CheckReport& report) const;

  Parts parts_;
};

}  // namespace skein
