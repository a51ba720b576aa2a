// The CLUSTER subcommands of an operator. Arguments are those after the subcommand's name, and the caller
// checks their number. An error's message is the whole error reply without the `-`.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include <skein/base/ids.h>
#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/cluster/node/sync/commit.h>
#include <skein/cluster/node/types/bootstrap.h>
#include <skein/cluster/node/types/inputs.h>

namespace skein {

namespace member {
class Member;
}

class OperatorCommands {
 public:
  explicit OperatorCommands(member::Member& member) : member_(&member) {}

  using Args = std::span<const std::string_view>;

  // `port_kind` precedes "base port" or "bus port" in the error for a port that is not a number.
  Result<void> meet(Args ip_port_busport, Now now, std::string_view port_kind = {});
  Result<void> add_slots(Args slots, Now now);
  Result<void> add_slot_ranges(Args pairs, Now now);
  Result<void> del_slots(Args slots, Now now);
  Result<void> del_slot_ranges(Args pairs, Now now);
  Result<void> flush_slots(Now now);
  Result<void> set_slot(Args slot_action_node, Now now);
  // The primary of this replica has sent such a SETSLOT, or a step of a move. The bus tells who owns a slot;
  // the rest is noted for the day when this node takes over.
  void follow_set_slot(Args slot_action_node);
  void follow_move(const AtomicMove& move);
  // A full sync has passed over steps of moves.
  void forget_followed_moves();
  // Whether this primary's replicas are to be sent SETSLOT: Valkey learns of open slots in no other way, and
  // Redis takes the word for an error.
  [[nodiscard]] bool replicas_want_set_slot() const;
  Result<void> replicate(std::string_view id, Now now);
  Result<void> forget(std::string_view id, Now now);
  Result<void> reset(Args hard_or_soft, Now now);
  Result<void> set_config_epoch(std::string_view epoch, Now now);
  Result<std::string> bump_epoch(Now now);  // the status: "BUMPED 4" or "STILL 4"
  Result<void> failover(Args options, Now now);
  [[nodiscard]] BootstrapOutcome bootstrap(const BootstrapRequest& order, Now now);
  void save_config(Now now);
  [[nodiscard]] Result<std::int64_t> count_failure_reports(std::string_view id, Now now);
  // Whether what this node says of slots is its own to say. Not without the lease, and not while it
  // has just started, when it may have been replaced: others believe it, and a new epoch in its old
  // name would take back everything its successor has. Where the cluster is down otherwise it is the
  // operator's to repair. Nor while it yields, when a replica is being elected.
  [[nodiscard]] bool may_assign_slots(bool holds_lease, MonoTime now) const;
  // Returns whether a command that may raise the config epoch can run now. If not, the node pings the voters
  // by its next tick, and the command must be retried. The wait ends when they answer, or when the lease
  // expires.
  [[nodiscard]] bool prepare_epoch_bump();
  [[nodiscard]] ClaimStatus claim_status() const;

 private:
  member::Member* member_;
};

}  // namespace skein
