// Routes calls in cluster mode: finds a call's keys, asks whether their slot is served here
// and words the answer for the client.
//
// The decision itself is cluster/router's, a function of the slot map; finding keys is
// command/table/key_finder.h's. This joins the two, asks the keyspace which keys are there while a
// slot moves, and keeps the table that spares most calls the question.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/base/ids.h>
#include <skein/cluster/router/route.h>
#include <skein/command/node_facts.h>
#include <skein/command/table/command.h>
#include <skein/config/settings.h>
#include <skein/keyspace/keyspace.h>
#include <skein/session/session.h>

namespace skein {

class ClusterRouter final : public Router {
 public:
  // See SlotMigrator::find_target_of_primary. The router asks at each read, so it has no copy to update.
  using FindTarget = std::function<std::optional<NodeId>(Slot)>;

  // The references must outlive the router; settings are read when a call is routed.
  ClusterRouter(Keyspace& keyspace, const Settings& settings, FindTarget find_target = {})
      : keyspace_(keyspace), settings_(settings), find_target_(std::move(find_target)) {}

  // The slot map or the cluster's state may have changed. Costs next to nothing when neither
  // has. Until the first call nothing is served.
  void update(const Topology& topology, bool cluster_ok);

  // Commands for the keys of these slots get errors::kSlotHandover, or errors::kHandoverStalled.
  void set_blocked(const SlotBitmap& slots, bool is_stalled);

  [[nodiscard]] std::optional<std::string> refuse(const Command& command,
                                                  std::span<const std::string_view> arguments,
                                                  const Session& session) override;
  [[nodiscard]] std::optional<std::string> refuse_transaction(const Transaction& transaction,
                                                              const Session& session) override;

  // Returns ASK with the target of a slot that this node is migrating, and otherwise MOVED with its owner.
  [[nodiscard]] std::string redirect_from_leaving_slot(Slot slot, const Session& session) const;

  // Whether an update would take a slot from this node.
  [[nodiscard]] bool would_lose_slots(const Topology& next) const;

  // Slots that were this node's and have become another's since this was last asked.
  [[nodiscard]] std::vector<Slot> take_left_slots() { return std::exchange(left_, {}); }

  // The same of slots that this shard served and another node serves now, be it another one of the shard's.
  [[nodiscard]] std::vector<Slot> take_moved_slots() { return std::exchange(moved_, {}); }

  // For NodeFacts: kSlotCount bytes at one address, 1 where every call is served at once.
  [[nodiscard]] const std::uint8_t* served_slots() const { return served_.data(); }
  [[nodiscard]] bool is_moving(Slot slot) const override;
  [[nodiscard]] std::optional<NodeId> migration_target(Slot slot) const override;
  [[nodiscard]] bool has_all_keys_of(Slot slot) const override;
  [[nodiscard]] bool is_tls_only(std::string_view host, std::uint64_t port) const override;

 private:
  // False when the keys of the call cannot be found.
  [[nodiscard]] bool gather(const Command& command, std::span<const std::string_view> arguments);
  void begin();
  void update_served(Slot slot);
  void note_left_slots(const Topology& next, std::span<const Slot> changed);
  void note_left_shard(const Topology& next);
  [[nodiscard]] std::optional<std::string> judge(const Session& session);
  [[nodiscard]] std::string redirect(std::string_view word, Slot slot, NodeIndex to,
                                     const Session& session) const;
  [[nodiscard]] KeyPresence count_keys() const;
  [[nodiscard]] NodeIndex target_of_primary(Slot slot) const;

  Keyspace& keyspace_;
  const Settings& settings_;
  FindTarget find_target_;
  std::optional<Topology> topology_;
  bool cluster_ok_ = false;
  std::array<std::uint8_t, kSlotCount> served_{};
  SlotBitmap blocked_;
  bool is_stalled_ = false;
  std::vector<Slot> left_;
  std::vector<Slot> moved_;

  // The query and keys of one call, or of all calls of a transaction; members, to reuse their memory.
  RouteQuery query_;
  bool has_slot_ = false;  // some key or channel was found
  std::vector<std::string_view> keys_;
  std::vector<FoundKey> found_;
  std::vector<std::string_view> views_;
};

}  // namespace skein
