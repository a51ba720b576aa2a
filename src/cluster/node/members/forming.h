// A node's way into a cluster that nobody creates by hand: it agrees with its seeds on a plan and takes its
// place in it, or joins the cluster that they are in and follows a primary that needs a replica.
//
// The decisions are those of cluster/forming; seeds.h does the asking.
#pragma once

#include <optional>
#include <string>

#include <skein/cluster/forming/agreement.h>
#include <skein/cluster/node/bootstrap.h>

#include "member_part.h"

namespace skein::member {

class Decisions;
class Epochs;
class Newcomers;
class Owners;
class Roles;
class Seeds;

class Forming final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    Epochs& epochs;
    Newcomers& newcomers;
    Owners& owners;
    Roles& roles;
    Seeds& seeds;
  };
  Forming(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void restore(const forming::Memory& memory, MonoTime now);
  [[nodiscard]] const forming::Memory& memory() const { return memory_; }

  // With each tick, and each answer of a seed.
  void advance(Now now);
  // The Answer for the PONG to this packet; empty where nothing was asked.
  [[nodiscard]] std::string answer_to(const Arrival& arrival);
  // Before CLUSTER RESET: a cluster that it takes this node out of must not be joined again by itself.
  void on_reset();
  // forming_orders.cc
  [[nodiscard]] BootstrapOutcome bootstrap(const BootstrapOrder& order, Now now);

  // Why the cluster is not formed yet; nothing where this node does not wait for that.
  [[nodiscard]] const std::optional<forming::SurveyFinding>& obstacle() const { return obstacle_; }

  // See ClusterNode::has_joined.
  [[nodiscard]] bool has_joined() const;

 private:
  struct Order {
    BootstrapOrder given;
    forming::Wish wish;
    MonoTime begun{};
    BootstrapOutcome outcome;
    MonoTime ended{};
  };

  [[nodiscard]] forming::Answer standing() const;
  [[nodiscard]] std::size_t count_members() const;
  [[nodiscard]] bool acts_by_itself() const;
  [[nodiscard]] bool is_ordered() const { return order_ && !order_->outcome; }
  [[nodiscard]] std::vector<ServerAddress> seeds_to_ask(MonoTime now) const;
  [[nodiscard]] NodeId own_primary() const;
  void remember(forming::Memory memory);
  void follow(NodeIndex primary, MonoTime now);

  void seek(Now now);
  bool learn_plan(Now now);
  void plan(const forming::Surveyor& us, Now now);
  void take_place(const forming::Plan& plan, Now now);
  [[nodiscard]] bool has_its_place(const forming::Heard& heard) const;
  [[nodiscard]] std::string name_lacking_primaries() const;
  void carry_out_plan(Now now);
  void join(const forming::SurveyFinding& finding, Now now);
  void finish_joining(Now now);
  void stand_by(Now now);
  [[nodiscard]] bool is_empty_primary() const;
  [[nodiscard]] bool knows_cluster() const;
  // Returns whether this node agrees to replicate the sender. It starts to once it has finished joining.
  bool on_replica_needed(const Arrival& arrival);
  // Meets the seeds that are `wanted`; true once they all know this node, and it knows them.
  template <typename Wanted>
  bool meet_seeds(Wanted&& wanted, MonoTime now);
  [[nodiscard]] std::optional<forming::SurveyFinding> find_own_obstacle(bool is_apart) const;
  void note_obstacle(std::optional<forming::SurveyFinding> finding, Now now);

  // forming_orders.cc
  [[nodiscard]] Result<forming::Wish> wish_of(const BootstrapOrder& order) const;
  // False while the order is not to be acted on.
  bool follow_order(const forming::SurveyFinding& finding, Now now);
  void end_order(Result<std::string> outcome, MonoTime now);

  const Uses uses_;
  forming::Memory memory_;
  forming::Planner planner_;
  std::optional<Order> order_;
  bool was_reset_ = false;
  MonoTime woken_{};        // by a question about a plan, last
  MonoTime rests_until_{};  // after it was outbid, or has looked for a primary
  MonoTime met_{};          // when it last sent MEET
  MonoTime sought_{};       // by `seeker_`, a member of a cluster that misses others
  std::string seeker_;
  NodeId chosen_;  // the primary that it has followed by itself
  MonoTime may_choose_until_{};
  std::size_t members_seen_ = 0;
  std::optional<forming::SurveyFinding> obstacle_;
  MonoTime obstacle_since_{};
  bool is_obstacle_told_ = false;
};

}  // namespace skein::member
