// A host's changes between a standalone server and a node of a replica group, which RoleChanges makes in the
// server.
#include <utility>

#include "host.h"
#include "rules/last_copy_rule.h"
#include "rules/witness.h"

namespace skein::sim {

void Host::follow_source(const std::optional<ReplicateFrom>& source) {
  bus_source_ = source;
  if (stop_ && stop_->ignores_role_changes()) return;
  if (!is_standalone() && !skein::is_standalone(node_->group.group_state()))
    source ? data_.replicate_from(*source) : data_.stop_replicating();
}

void Host::follow_group_state() {
  const bool was_standalone = is_standalone();
  const GroupState before = std::exchange(group_state_, node_->group.group_state());
  if (was_standalone == is_standalone()) return;
  note(is_standalone() ? "is a standalone server" : "follows its group");
  if (!is_standalone()) return follow_source(bus_source_);
  const auto& last = node_->group.last_group_primary();
  take_standalone_role(last ? last->host : before == GroupState::kMember ? "" : replicaof_);
}

void Host::take_standalone_role(const std::string& primary_ip) {
  replicaof_ = primary_ip;
  if (!primary_ip.empty()) data_.replicate_from({{}, primary_ip, settings_.port});
  data_.run_standalone(primary_ip.empty());
}

bool Host::replica_of(const std::string& ip) {
  if (!is_running() || node_->group.group_state() != GroupState::kPlain) return false;
  note("gets REPLICAOF " + (ip.empty() ? "NO ONE" : ip));
  if (ip.empty() && !replicaof_.empty()) world_.data_witness.last_copies().on_promoted(*this);
  if (ip != replicaof_) take_standalone_role(ip);
  rewrite_config();
  return true;
}

void Host::rewrite_config() {
  replicaof_line_ = is_standalone() ? replicaof_ : "";
  node_->group.forget_last_group_primary();
}

// A node takes a new ID when its group is dissolved.
void Host::note_new_id() {
  if (node_->id() == node_id_) return;
  world_.witness.on_new_id(*this, std::exchange(node_id_, node_->id()));
  world_.data_witness.on_started(*this);
}

}  // namespace skein::sim
