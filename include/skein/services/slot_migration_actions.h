// The server interface that the slot migration commands, CLUSTER REBALANCE and CLUSTER DRAIN call.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/cluster/topology/slot_bitmap.h>

namespace skein {

class ReplyWriter;
class Session;

struct RebalanceRequest {
  bool is_drain = false;
  bool is_dry_run = false;
  bool is_forced = false;
  std::vector<NodeId> excluded{};
};

struct RebalanceStatus {
  std::string_view operation = "none";
  std::string_view state = "none";
  std::size_t slots_moved = 0;
  std::size_t slots_total = 0;
  double slots_per_second = 0;
  std::optional<seconds> time_left;
  std::string message;
};

// The estimated memory of the keys in a set of slots, in bytes.
struct SlotSizes {
  std::uint64_t total = 0;
  std::uint64_t without_ttl = 0;
  std::uint64_t largest_job = 0;  // The most that one job of CLUSTER REBALANCE would move.
};

class SlotMigrationActions {
 public:
  virtual ~SlotMigrationActions() = default;

  // Performs the actions that the SlotMigrator state machine has queued. Call it after each input to
  // SlotMigrator.
  virtual void advance() = 0;
  // Turns `session` into the connection for the slot import that has just started. The import code then
  // replies to CLUSTER SYNCSLOTS ESTABLISH.
  virtual void accept_link(Session& session) = 0;
  // Applies the slot migration state that this replica has received from its primary.
  virtual void follow_marks(std::string_view text) = 0;

  // Statistics of the connection used by the current slot migration.
  struct LinkFigures {
    UnixMillis last_ack{};
    std::uint64_t cow_bytes = 0;
    std::uint64_t queued_bytes = 0;
  };
  [[nodiscard]] virtual LinkFigures link_figures() const = 0;

  // Returns the first slot at or after `from` that this shard owns, but whose keys may have partly migrated.
  [[nodiscard]] virtual std::optional<Slot> find_leaving_slot(Slot from) const = 0;
  // Returns the redirection for a partly migrated slot: ASK on a primary, and MOVED to the primary on a
  // replica.
  [[nodiscard]] virtual std::string redirect_from_leaving_slot(Slot slot, const Session& client) const = 0;

  // Handles MIGRATESLOTS CHECK. After a success, the caller must suspend the client, which is answered later.
  virtual Result<void> check_step(Session& client, const NodeId& target, const SlotBitmap& slots) = 0;
  // Handles SYNCSLOTS CHECK, which asks whether this node is ready for a slot migration. `slots` is empty if
  // this node is neither the source nor the target.
  virtual void check_import(const NodeId& source, const SlotBitmap& slots, const SlotSizes& sizes,
                            ReplyWriter& reply) = 0;

  // Starts CLUSTER REBALANCE or CLUSTER DRAIN, and returns the plan as text. If the text is empty, a dry run
  // is in progress: the caller must suspend the client, which gets its reply when the dry run ends. On
  // failure, the error message can be sent to the client as it is.
  virtual Result<std::string> start_rebalance(const RebalanceRequest& request, Session& client) = 0;
  virtual Result<void> stop_rebalance() = 0;
  [[nodiscard]] virtual RebalanceStatus rebalance_status() const = 0;
};

}  // namespace skein
