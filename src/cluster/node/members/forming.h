// Forms or joins a cluster automatically. The node either agrees with its seeds on a cluster layout (a plan)
// and takes its assigned role, or joins the seeds' existing cluster and replicates a primary that needs a
// replica. The decision logic is in cluster/forming, and seeds.h sends the queries.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <skein/cluster/forming/agreement.h>
#include <skein/cluster/node/types/bootstrap.h>
#include <skein/cluster/node/types/names.h>

#include "state/member_part.h"
#include "state/node_quorum.h"

namespace skein::member {

class Decisions;
class Epochs;
class Discovery;
class Heartbeats;
class Links;
class NodeEditor;
class Owners;
class RemovalCheck;
class RestartGuard;
class RoleChecker;
class Roles;
class Seeds;
class Versions;

class Forming final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    Epochs& epochs;
    Discovery& discovery;
    Owners& owners;
    Roles& roles;
    Seeds& seeds;
    const RemovalCheck& removal_check;
    Links& bus_links;
    NodeEditor& rows;
    RestartGuard& guard;
    Versions& versions;
    const NodeQuorum& quorum;
    RoleChecker& role_checker;
    Heartbeats& heartbeats;
  };
  Forming(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void restore(const forming::FormingState& memory, MonoTime now);
  [[nodiscard]] const forming::FormingState& memory() const { return state_; }

  // Advances cluster forming. Called on every tick and after every reply from a seed.
  void advance(Now now);
  // Handles a peer's cluster forming query, which asks for this node's status and may carry a Paxos request.
  // Returns the encoded Answer to attach to the PONG, or an empty string if the packet has no valid query.
  [[nodiscard]] std::string answer_to(const Arrival& arrival);
  // Called before CLUSTER RESET, so that the node does not automatically rejoin the cluster that it leaves.
  void on_reset();
  // Lets a node that was reset form or join a cluster automatically again.
  void allow_joining();
  // Follows this primary as a spare does, and so moves on if another one needs a replica more.
  void follow_as_spare(NodeIndex primary, MonoTime now);
  void drop_plan() { save_state({}); }
  // While this is on, a member queries all its seeds, as a new node does.
  void keep_querying(bool is_on) { keeps_querying_ = is_on; }
  // Starts or polls a CLUSTER BOOTSTRAP request. Returns nullopt while it is in progress.
  [[nodiscard]] BootstrapOutcome bootstrap(const BootstrapRequest& order, Now now);

  // Returns what this node is waiting for before it can form a cluster or take a role in one, if anything.
  [[nodiscard]] const std::optional<forming::SurveyFinding>& obstacle() const { return obstacle_; }
  // Returns whether the obstacle only keeps this node from choosing a primary in a cluster that has formed.
  [[nodiscard]] bool is_waiting_spare() const {
    return obstacle_ && obstacle_->verdict == forming::SurveyVerdict::kReplicaUnheard;
  }
  // Returns whether the same obstacle has lasted for some seconds.
  [[nodiscard]] bool has_lasting_obstacle(MonoTime now) const;

  // Returns whether this node has finished joining its cluster. See ClusterNode::has_joined.
  [[nodiscard]] bool has_joined() const;
  [[nodiscard]] bool is_introducing_itself() const {
    return state_.stage == forming::Stage::kPlanned || state_.stage == forming::Stage::kJoining;
  }
  [[nodiscard]] std::size_t count_members() const;
  // Returns whether this node has restarted after it accepted an adoption, and does not know the outcome.
  [[nodiscard]] bool is_adoption_interrupted() const { return state_.awaits_adoption() && !accepted_at_; }
  // Queries these nodes for their status instead of the seeds, until it is called with an empty list.
  void watch(std::vector<ServerAddress> nodes) { watched_ = std::move(nodes); }
  // Returns whether this node has joined through its seeds, and has no data, slots or replicas.
  [[nodiscard]] bool is_unused_spare() const {
    return state_.stage == forming::Stage::kSpare && is_empty_primary() && !settings_.is_witness &&
           topology_.replicas_of(kSelf).empty();
  }

 private:
  struct Request {
    BootstrapRequest given;
    forming::ClusterSpec wish;
    MonoTime begun{};
    BootstrapOutcome outcome;
    MonoTime ended{};
  };

  [[nodiscard]] forming::Answer own_status() const;
  [[nodiscard]] bool is_automatic() const;
  [[nodiscard]] bool has_only_dump() const;
  [[nodiscard]] bool keeps_own_keys(const forming::Plan& plan) const;
  [[nodiscard]] bool is_manual() const { return request_ && !request_->outcome; }
  [[nodiscard]] std::vector<ServerAddress> seeds_to_ask(MonoTime now) const;
  [[nodiscard]] NodeId own_primary() const;
  void save_state(forming::FormingState memory);
  // Applies a Paxos request as an acceptor.
  void vote(const forming::Question& question, MonoTime now);
  [[nodiscard]] NodeIndex choose_primary() const;
  void follow(NodeIndex primary, MonoTime now);

  void seek(Now now);
  bool learn_plan(Now now);
  void plan(const forming::LocalNode& us, Now now);
  void adopt_plan(const forming::Plan& plan, Now now);
  [[nodiscard]] bool has_adopted_plan(const forming::SeedReply& reply) const;
  [[nodiscard]] std::string list_missing_primaries() const;
  void apply_plan(Now now);
  void join(const forming::SurveyFinding& finding, Now now);
  void finish_joining(Now now);
  void run_as_spare(Now now);
  // Returns whether this replica has just heard from its primary. If not, it pings the primary.
  [[nodiscard]] bool confirm_primary(Now now);
  [[nodiscard]] bool is_empty_primary() const;
  [[nodiscard]] bool knows_cluster() const;
  [[nodiscard]] NodeIndex find_awaited_replica(MonoTime now) const;
  // Handles the request of a primary that is shutting down and needs a replica. Returns whether this node
  // agrees to replicate it. Replication starts once this node has finished joining the cluster.
  bool on_replica_needed(const Arrival& arrival);
  // Sends MEET to the seeds that match `wanted`. Returns true once they all know this node and it knows them.
  template <typename Wanted>
  bool meet_seeds(Wanted&& wanted, MonoTime now);
  [[nodiscard]] std::optional<forming::SurveyFinding> find_own_obstacle(bool is_alone, MonoTime now) const;
  // Returns why this node's own keys or slots keep it from forming or joining a cluster, if they do.
  [[nodiscard]] std::optional<forming::SurveyFinding> find_data_obstacle() const;
  void note_obstacle(std::optional<forming::SurveyFinding> finding, Now now);

  // These are for replica groups, and are in forming_group.cc.
  void describe_own_data(forming::Answer& answer) const;
  [[nodiscard]] bool would_lose_data_by_joining() const;
  void await_adoption(Now now);
  void enter_planned_group(bool was_interrupted, Now now);
  void finish_group_plan(Now now);

  // Combines the arguments of CLUSTER BOOTSTRAP with the configured defaults.
  [[nodiscard]] Result<forming::ClusterSpec> spec_of(const BootstrapRequest& order) const;
  // Returns true if the pending CLUSTER BOOTSTRAP should now form or join a cluster. Completes dry runs and
  // failed requests.
  bool check_request(const forming::SurveyFinding& finding, Now now);
  void complete(Result<std::string> outcome, MonoTime now);

  const Uses uses_;
  forming::FormingState state_;
  forming::Planner planner_;
  std::optional<Request> request_;
  bool was_reset_ = false;
  bool keeps_querying_ = false;
  std::optional<MonoTime> accepted_at_;  // When this process accepted the pending adoption.
  std::vector<ServerAddress> watched_;
  MonoTime plan_seen_{};  // When a peer last proposed or announced a cluster layout.
  MonoTime retry_at_{};   // The end of the backoff after losing a ballot or looking for a primary.
  MonoTime met_{};        // When this node last sent MEET.
  // The time of the last query from a member of an existing cluster, and that member's "ip:port". A recent
  // query stops this node from forming a new cluster automatically, because the existing one may have the
  // data.
  MonoTime sought_{};
  std::string seeker_;
  NodeId chosen_;  // The primary that this node chose automatically.
  MonoTime may_choose_until_{};
  std::size_t members_seen_ = 0;
  std::optional<forming::SurveyFinding> obstacle_;
  MonoTime obstacle_since_{};
};

}  // namespace skein::member
