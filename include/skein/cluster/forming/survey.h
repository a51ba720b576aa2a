// A survey is the latest reply from each seed. From it, a node that is in no cluster decides whether to plan
// a new cluster, join an existing one, or wait and report why.
#pragma once

#include <optional>
#include <span>
#include <string>

#include <skein/cluster/forming/protocol.h>

namespace skein::forming {

// The most recent reply from a seed node.
struct SeedReply {
  NodeId id;
  NodeAddress address;
  Epoch current_epoch;
  bool serves = false;           // The seed reports cluster_state:ok.
  std::optional<Answer> answer;  // Empty if the seed runs Redis or Valkey.
  std::string hostname{};
};

// One node that a cluster-seeds entry resolves to. A survey has at least one element for each entry.
struct SeedView {
  ServerAddress seed;
  std::optional<SeedReply> reply;  // Empty if the node does not answer.
  std::string ip{};                // The IP address at which the node is queried.
  std::string lookup_error{};      // Set instead of `ip` if the DNS lookup has not succeeded.
};

// How many seeds must answer before a cluster layout is proposed.
enum class Quorum : std::uint8_t { kAll, kMajority };

struct LocalNode {
  const NodeId& id;
  const ClusterSpec& wish;
  Quorum quorum = Quorum::kAll;
  // Set by CLUSTER BOOTSTRAP: this node proposes a cluster layout even if another seed has a lower ID or
  // different settings.
  bool is_manual = false;
  std::span<const std::string> own_names{};  // Host names known to refer only to this machine.
  // With `cluster-replace-by-hostname`, the hostname and port that no other node may have.
  std::string_view unique_name{};
  std::uint16_t port = 0;
};

enum class SurveyVerdict : std::uint8_t {
  kPlan,
  kJoin,
  // The following conditions normally clear without intervention.
  kAnotherPlans,
  kInProgress,
  kReplicaUnheard,
  kLoading,
  kSilent,
  kUnresolved,
  kNotASeed,
  // The following conditions require action by an operator.
  kHasData,
  kOtherCluster,
  kUnsupported,
  kSameNode,
  kSpecMismatch,
  kTooFew,
  kTooMany,
  kSizeUnknown,
};

struct SurveyFinding {
  SurveyVerdict verdict = SurveyVerdict::kSilent;
  std::string reason;  // A human-readable explanation that lists the affected seeds.
  std::string cure;
  std::size_t member = 0;  // For kJoin, the survey index of the seed to send MEET to.
};

// The advice to the operator when a node cannot join or form a cluster because it already has keys.
inline constexpr std::string_view kRestoreAdvice =
    "stop these nodes with SHUTDOWN SAVE, move their RDB files into one directory, restart them without data "
    "files and nodes.conf, and load the RDB files with "
    "skein-server --restore HOST:PORT DIRECTORY";

// Returns the reply of this node, if it has answered the query. Otherwise returns null.
[[nodiscard]] const SeedReply* find_reply(std::span<const SeedView> survey, const NodeId& node);

[[nodiscard]] SurveyFinding check_survey(std::span<const SeedView> survey, const LocalNode& us);

// Returns the cluster layout to propose for the seeds that answer. Requires that check_survey returned kPlan.
// If seeds have already accepted layouts, the one with the highest Paxos ballot is reused, because other
// nodes may be applying it.
[[nodiscard]] Plan plan_for(std::span<const SeedView> survey, const ClusterSpec& wish);

}  // namespace skein::forming
