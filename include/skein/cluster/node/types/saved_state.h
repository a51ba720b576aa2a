// The text of nodes.conf: what a member remembers over a restart.
//
// Reads every form redis-server and its successors have written and writes the one of
// redis 7.0, with variables for open votes and a cluster that forms, which others pass over. Reading files is
// the owner's; this sees text.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/base/data_version.h>
#include <skein/base/ids.h>
#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/cluster/forming/protocol.h>
#include <skein/cluster/node/rules/recovery_points.h>
#include <skein/cluster/node/shard_record/record.h>
#include <skein/cluster/node/types/group_state.h>
#include <skein/cluster/node/types/migration_marks.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

// A vote for `candidate` to replace `primary`, whose outcome this node has not heard.
struct OpenVote {
  NodeIndex primary;
  NodeIndex candidate;
  friend bool operator==(const OpenVote&, const OpenVote&) = default;
};

// This node's last vote to replace `primary`, which decides a tie between their epochs.
struct SavedVote {
  NodeId primary;
  NodeId candidate;
  Epoch epoch;
};

struct SavedState {
  Topology topology;  // with this node itself first
  Epoch current_epoch;
  Epoch last_vote_epoch;
  std::vector<OpenVote> open_votes{};
  // Of a primary that does not know whether a later epoch was won in its place.
  std::optional<Epoch> sure_epoch{};
  forming::FormingState forming{};
  // The node that holds the primary role which this one gave up at its shutdown, and may take back.
  NodeId handed_over_to{};
  insync::SavedRecords sync{};
  MigrationMarks migration{};
  bool is_migration_unclaimed = false;  // See MarkStore::set_unclaimed.
  NodeId shard_id{};                    // It is empty while the shard's ID is this node's ID.
  std::vector<SavedVote> last_votes{};
  Generation highest_generation{};
  bool was_replaced = false;  // `handed_over_to` took the role without a handover.
  RecoveryPoints recovery_points{};
  std::vector<std::pair<NodeId, NodeId>> peer_shards{};  // The other primaries, each with its shard ID.
  SavedGroup group{};
  bool has_settings_file = false;
  bool has_protected_peers = false;
  NodeId
      exchange_partner{};  // The replica that this primary has lent, or the primary that has lent this node.
};

// What a node's line shows that the topology does not hold.
struct LineFacts {
  UnixMillis ping_sent;  // 0: none waits
  UnixMillis pong_received;
  bool connected = false;
};

// What is to be written. A value that shares its topology with the member: the text grows with the nodes, so
// whoever writes it makes it, on another thread if he likes.
struct UnsavedState {
  SavedState state;
  std::vector<std::optional<LineFacts>> lines;  // by node index; a node without one is not written
  [[nodiscard]] std::string text() const;
};

// Refuses, naming the line and the reason, whatever it could not put back as it was: a
// line cut short, ids or slots given twice, none or two `myself`, flags and addresses
// nobody writes. An empty text is refused too: the owner starts a new identity only where
// there is no file (or one of no bytes).
[[nodiscard]] Result<SavedState> parse_nodes_conf(std::string_view text);

}  // namespace skein
