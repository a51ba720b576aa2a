// The messages that nodes exchange while forming a cluster, and the state that each node saves.
//
// All are encoded as space-separated names and values, like the last line of nodes.conf. Parsers ignore
// unknown names, so that later versions can add fields.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/paxos.h>
#include <skein/cluster/forming/plan.h>

namespace skein::forming {

using Ballot = paxos::Ballot<NodeId>;
using Vote = paxos::Vote<NodeId, Plan>;

enum class Stage : std::uint8_t {
  kNone,
  kPlanned,  // The seeds have agreed on a cluster layout, and this node is applying it.
  kJoining,  // This node is joining an existing cluster whose nodes do not know it yet.
  kSpare     // This node has no slots and will replicate a primary that needs a replica.
};

struct FormingState {
  Stage stage = Stage::kNone;
  // This node's Paxos state. In stage kPlanned, the ballots are empty and the value is the agreed cluster
  // layout.
  Vote vote;
  friend bool operator==(const FormingState&, const FormingState&) = default;

  [[nodiscard]] const Plan& plan() const { return vote.value; }
  // Returns whether this node has accepted an adoption, and does not know the outcome yet.
  [[nodiscard]] bool awaits_adoption() const { return stage == Stage::kNone && plan().is_adoption(); }
};

struct Question {
  NodeId asker;
  Ballot ballot;  // Empty if the sender only asks for status.
  Plan plan;      // Empty in a Paxos prepare request, set in an accept request.
  // The sender is applying an agreed cluster layout, so the receiver should query its seeds now to learn that
  // layout.
  bool has_agreed_plan = false;
  bool from_member = false;  // The sender is in a cluster and queries its seeds to find unreachable nodes.
  // The sender is a primary that is shutting down with the only copy of its data.
  bool needs_replica = false;
  friend bool operator==(const Question&, const Question&) = default;
};

inline constexpr std::size_t kMaxMachineIps = 32;

struct Answer {
  FormingState memory;
  std::uint64_t members = 1;  // The number of nodes that the sender knows, including itself.
  // Identifies the sender's cluster by the owner of its lowest assigned slot, on which members usually agree.
  NodeId cluster;
  bool has_keys = false;
  bool is_loading = false;
  bool knows_asker = false;
  bool would_plan = false;
  // The sender's configured cluster layout. All four fields are zero if it has no cluster-seeds.
  std::uint64_t seeds = 0;
  std::uint64_t seeds_digest = 0;
  std::uint64_t shards = 0;
  std::uint64_t replicas = 0;
  bool is_spare = false;  // The sender agrees to replicate the primary that set `needs_replica`.
  // The IP addresses of the sender's machine, sent while it is in no cluster. They keep the receiver from
  // mistaking the machine's other addresses for unresponsive nodes.
  std::vector<std::string> machine_ips{};
  // The slots of the keys that a new node has loaded at startup. The new cluster's layout must assign these
  // slots to that node.
  SlotBitmap key_slots{};
  std::uint64_t zone = 0;  // A nonzero hash of the sender's availability-zone, if it has one.
  std::uint64_t host = 0;  // The same for its cluster-host-name.
  bool is_witness = false;
  NodeId replaced{};  // The receiver's ID, if a new node has taken its hostname.
  // Only a node with a group-name sends the remaining fields.
  std::string group{};
  bool is_plain = false;         // The sender is in no group, and acts as a standalone server.
  bool is_replica = false;       // The sender replicates from another server.
  bool is_failing_over = false;  // The sender is running FAILOVER or shutting down.
  bool avoids_promotion = false;
  ReplicationId replication_id{};
  std::uint64_t offset = 0;
  friend bool operator==(const Answer&, const Answer&) = default;

  // Returns whether the node is in no cluster and may take part in forming one.
  [[nodiscard]] bool is_free() const {
    return members == 1 && ((cluster.is_none() && (!has_keys || !group.empty())) || !key_slots.empty()) &&
           !is_loading && memory.stage != Stage::kPlanned;
  }
};

// Returns a hash of the seed list that does not depend on its order.
[[nodiscard]] std::uint64_t digest_of(std::span<const ServerAddress> seeds);

// Each field is encoded as " name value". Zero and empty fields are omitted.
[[nodiscard]] std::string encode(const FormingState& memory);
[[nodiscard]] std::string encode(const Question& question);
[[nodiscard]] std::string encode(const Answer& answer);
// The parsers return nullopt if a known field has an invalid value.
[[nodiscard]] std::optional<FormingState> parse_forming_state(std::string_view text);
[[nodiscard]] std::optional<Question> parse_question(std::string_view text);
[[nodiscard]] std::optional<Answer> parse_answer(std::string_view text);

}  // namespace skein::forming
