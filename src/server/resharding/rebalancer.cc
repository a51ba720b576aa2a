#include "rebalancer.h"

#include <array>
#include <cmath>
#include <set>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/cluster/node/types/names.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>

#include "dry_runs.h"
#include "roles/role.h"

namespace skein {

namespace {

constexpr seconds kCommandTimeout{10};
constexpr seconds kPairingTimeout{30};
constexpr milliseconds kWatchInterval{10};
// The source node is polled for the state of its migration at this interval, and immediately when the slots
// have changed owner.
constexpr milliseconds kStatusInterval{250};

void split_into_jobs(const RebalancePlan::Move& move, std::deque<RebalancePlan::Move>& jobs) {
  std::size_t count = 0;
  move.slots.for_each([&](Slot slot) {
    if (count++ % kSlotsPerJob == 0) jobs.push_back({move.source, move.target, {}});
    jobs.back().slots.set(slot);
  });
}

bool is_unknown_node(const Reply& reply) { return reply.text.starts_with("ERR Unknown node"); }

Reply failure_reply(std::string text) {
  return {.kind = Reply::Kind::kError, .text = std::move(text), .parts = {}};
}

// Adds one warning for each node that gets data from a node with other users, libraries or safety settings.
void add_drift_warnings(const ClusterNode& node, RebalancePlan& plan) {
  std::set<NodeId> warned;
  const auto check = [&](const NodeId& target, const NodeId& source) {
    std::string warning = node.shared_settings.describe_drift(target, source);
    if (!warning.empty() && warned.insert(target).second) plan.warnings.push_back(std::move(warning));
  };
  for (const RebalancePlan::Move& move : plan.moves) {
    check(move.target, move.source);
    for (const auto& [replica, primary] : plan.pairings) {
      if (primary == move.target) check(replica, move.source);
    }
  }
}

}  // namespace

ClusterNode& Rebalancer::node() const { return parts_.role.cluster().node(); }

std::string Rebalancer::name_of(const NodeId& id) const {
  const NodeIndex index = node().topology().find(id);
  return index.is_none() ? id.str() : name_node(node().topology().node(index));
}

NodeId Rebalancer::owner_of(Slot slot) const {
  const Topology& topology = node().topology();
  return topology.owner(slot).is_none() ? NodeId{} : topology.node(topology.owner(slot)).id;
}

bool Rebalancer::has_moved(const RebalancePlan::Move& move) const {
  return owner_of(first_slot(move.slots)) == move.target;
}

Result<std::string> Rebalancer::start(const RebalanceRequest& request, Session& client) {
  if (is_active() && !request.is_dry_run)
    return Error("ERR This node is already rebalancing or draining. See CLUSTER REBALANCE STATUS");
  if (request.is_drain && !request.is_forced && node().views.may_owe_replica()) {
    return Error(
        "ERR Replicas are being exchanged, and another shard needs one of this shard's replicas. Retry when that has ended, or use FORCE");
  }
  const Topology& topology = node().topology();
  auto plan = request.is_drain
                  ? plan_drain(topology, request.is_forced, node().views.quorum_info().uses_nodes)
                  : plan_rebalance(topology, request.excluded,
                                   static_cast<std::size_t>(parts_.settings.cluster_replicas),
                                   node().views.locations());
  if (!plan) return plan.error();
  add_drift_warnings(node(), *plan);
  const std::string text = plan->describe(topology);
  if (plan->moves.empty() && !request.is_drain)
    return text + "The slots are balanced, so nothing was changed\n";
  if (request.is_dry_run) {
    if (auto started = parts_.dry_runs.check_plan(client, *plan, is_active()); !started)
      return started.error();
    return std::string();
  }

  is_drain_ = request.is_drain;
  pairings_.assign(plan->pairings.begin(), plan->pairings.end());
  first_replicas_.clear();
  for (const NodeIndex replica : topology.replicas_of(kSelf))
    first_replicas_.push_back(topology.node(replica).id);
  jobs_.clear();
  for (const RebalancePlan::Move& move : plan->moves) split_into_jobs(move, jobs_);
  expected_owners_.clear();
  for (std::uint16_t slot = 0; slot < kSlotCount; ++slot) expected_owners_.push_back(owner_of({slot}));
  slots_moved_ = 0;
  slots_total_ = plan->slot_count();
  state_ = State::kRunning;
  message_.clear();
  node().migrator().set_draining(is_drain_);
  parts_.log.notice(fmt::format("CLUSTER {} started, with {} slots to move",
                                is_drain_ ? "DRAIN" : "REBALANCE", slots_total_));
  for (const std::string& warning : plan->warnings) parts_.log.warning(warning);
  after({}, [this] { next_step(); });
  return text + "Started. Follow the progress with CLUSTER REBALANCE STATUS on this node\n";
}

Result<void> Rebalancer::stop() {
  if (!is_active()) return Error("ERR This node is not rebalancing or draining");
  state_ = State::kStopping;
  return {};
}

RebalanceStatus Rebalancer::status() const {
  static constexpr std::array<std::string_view, 6> kStates{"none", "running", "stopping",
                                                           "done", "stopped", "failed"};
  RebalanceStatus status;
  if (state_ == State::kNone) return status;
  status.operation = is_drain_ ? "drain" : "rebalance";
  status.state = kStates.at(static_cast<std::size_t>(state_));
  status.slots_moved = slots_moved_;
  status.slots_total = slots_total_;
  status.message = message_;
  if (!job_wait_.empty()) status.message += ". Waiting: " + job_wait_;
  if (state_ == State::kDone) status.time_left = seconds{0};
  if (slots_moved_ == 0) return status;
  const std::chrono::duration<double> elapsed =
      (is_active() ? read_boot_clock() : last_move_at_) - moves_began_at_;
  status.slots_per_second = static_cast<double>(slots_moved_) / elapsed.count();
  if (is_active())
    status.time_left = seconds{
        std::llround(std::ceil(static_cast<double>(slots_total_ - slots_moved_) / status.slots_per_second))};
  return status;
}

void Rebalancer::next_step() {
  if (state_ == State::kStopping) return finish(State::kStopped, "Stopped by CLUSTER REBALANCE STOP");
  if (!pairings_.empty()) return pair_next();
  if (!jobs_.empty()) return start_job();
  is_drain_ ? remove_shard() : finish(State::kDone, "The slots are balanced");
}

void Rebalancer::pair_next() {
  const auto [replica, primary] = pairings_.front();
  message_ = fmt::format("Making {} a replica of {}", name_of(replica), name_of(primary));
  const MonoTime deadline = read_boot_clock() + kPairingTimeout;
  if (replica == node().id()) {
    const auto done = node().commands.replicate(primary.view(), read_clocks());
    parts_.role.cluster().carry_out_command();
    return done ? await_pairing(deadline)
                : finish(State::kFailed, message_ + " failed: " + done.error().message());
  }
  ask(replica, {"CLUSTER", "REPLICATE", primary.str()}, [this, deadline](const Reply& reply) {
    if (reply.kind != Reply::Kind::kError) return await_pairing(deadline);
    // Retry after "Unknown node", because two nodes that have just joined may not know each other yet.
    if (is_unknown_node(reply) && pairing_retries_++ < kPairingTimeout / kStatusInterval)
      return after(kStatusInterval, [this] { next_step(); });
    finish(State::kFailed, message_ + " failed: " + explain_peer_error(reply.text));
  });
}

void Rebalancer::await_pairing(MonoTime deadline) {
  const Topology& topology = node().topology();
  const NodeIndex replica = topology.find(pairings_.front().replica);
  if (!replica.is_none() && topology.node(replica).is_replica()) {
    pairings_.pop_front();
    return next_step();
  }
  if (read_boot_clock() > deadline) return finish(State::kFailed, message_ + " timed out");
  after(kWatchInterval, [this, deadline] { await_pairing(deadline); });
}

void Rebalancer::start_job() {
  for (std::uint16_t slot = 0; slot < kSlotCount; ++slot) {
    if (owner_of({slot}) == expected_owners_[slot]) continue;
    return finish(State::kFailed,
                  fmt::format("Slot {} has changed its owner through a failover or another migration", slot));
  }
  const RebalancePlan::Move& job = jobs_.front();
  message_ = fmt::format("Moving slots {} from {} to {}", describe_slots(job.slots), name_of(job.source),
                         name_of(job.target));
  if (slots_moved_ == 0) moves_began_at_ = read_boot_clock();
  if (job.source == node().id()) {
    const MigrationRequest request{job.slots, job.target};
    const auto started = node().migrator().start_exports({&request, 1}, read_clocks());
    parts_.role.cluster().carry_out_effects(false);
    return started ? await_job({}) : on_job_state("failed", started.error().message());
  }
  std::vector<std::string> command{"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"};
  const SlotRuns runs(job.slots.wire());
  for (const auto& [first, last] : runs.ranges())
    command.insert(command.end(), {std::to_string(first.value), std::to_string(last.value)});
  command.insert(command.end(), {"NODE", job.target.str()});
  ask(job.source, command, [this](const Reply& reply) {
    if (reply.kind == Reply::Kind::kError) return on_job_state("failed", explain_peer_error(reply.text));
    await_job(read_boot_clock() + kStatusInterval);
  });
}

void Rebalancer::await_job(MonoTime ask_at) {
  after(kWatchInterval, [this, ask_at] {
    const RebalancePlan::Move& job = jobs_.front();
    if (job.source == node().id()) {
      for (const MigrationJob* const own : node().migrator().jobs()) {
        if (!own->is_export || own->slots != job.slots) continue;
        const bool is_current = own == node().migrator().current_job();
        return on_job_state(own->state_name(), is_current ? node().migrator().describe_wait() : own->message);
      }
      return on_job_state({}, {});
    }
    if (!has_moved(job) && read_boot_clock() < ask_at) return await_job(ask_at);
    ask(job.source, {"CLUSTER", "GETSLOTMIGRATIONS"}, [this](const Reply& reply) {
      if (reply.kind == Reply::Kind::kError) return on_job_state("failed", explain_peer_error(reply.text));
      const std::string ranges = format_slot_ranges(jobs_.front().slots, ' ');
      for (const Reply& entry : reply.parts) {
        if (entry.field("operation") == "EXPORT" && entry.field("slot_ranges") == ranges)
          return on_job_state(entry.field("state"), entry.field("message"));
      }
      on_job_state({}, {});
    });
  });
}

// Handles the state that the source node reports for the current migration. `state` is empty if the source no
// longer lists the migration.
void Rebalancer::on_job_state(std::string_view state, std::string_view message) {
  const RebalancePlan::Move& job = jobs_.front();
  const MonoTime now = read_boot_clock();
  job_wait_ = message;
  if (state == "failed" || state == "cancelled")
    return finish(State::kFailed, fmt::format("{} failed: {}", message_, message));
  if (!state.empty() && state != "success") {
    job_ended_at_ = {};
    const bool is_stuck = node().topology().census().failed_owners > 0;
    return is_stuck ? finish(State::kFailed, message_ + " was interrupted, because a primary has failed")
                    : await_job(now + kStatusInterval);
  }
  if (!has_moved(job)) {
    // Keep polling for up to kCommandTimeout, because the target's announcement that it owns the slots may
    // not have reached this node yet.
    if (job_ended_at_ == MonoTime{}) job_ended_at_ = now;
    return now - job_ended_at_ < kCommandTimeout
               ? await_job(now + kStatusInterval)
               : finish(State::kFailed, message_ + " ended, but the slots do not belong to the target");
  }
  job.slots.for_each([&](Slot slot) { expected_owners_[slot.value] = job.target; });
  slots_moved_ += job.slots.count();
  last_move_at_ = now;
  job_ended_at_ = {};
  jobs_.pop_front();
  next_step();
}

void Rebalancer::remove_shard() {
  const Topology& topology = node().topology();
  if (!topology.self().is_primary() || topology.self().slot_count > 0 ||
      node().migrator().current_job() != nullptr)
    return finish(State::kFailed,
                  "This node has been replaced or given new slots, so its shard was not removed");
  std::vector<NodeIndex> shard = topology.replicas_of(kSelf);
  shard.push_back(kSelf);
  removals_.clear();
  failed_removals_.clear();
  removed_names_.clear();
  for (const NodeIndex index : shard)
    removed_names_ += (removed_names_.empty() ? "" : ", ") + name_node(topology.node(index));
  topology.for_each_node([&](NodeIndex index, const Node& member) {
    if (member.in_handshake() || std::ranges::find(shard, index) != shard.end()) return;
    for (const NodeIndex removed : shard) removals_.emplace_back(member.id, topology.node(removed).id);
  });
  removed_names_ += describe_departed_replicas();
  message_ = "Removing this shard from the other nodes";
  forget_next();
}

// Returns a message about the replicas that moved to another shard during the drain. A replica that was out
// of sync does not learn of the last migration, and follows the slots' new owner as in Redis. Such a replica
// is not removed from the cluster, because its new shard may already depend on it.
std::string Rebalancer::describe_departed_replicas() const {
  const Topology& topology = node().topology();
  std::string text;
  for (const NodeId& id : first_replicas_) {
    const NodeIndex index = topology.find(id);
    if (index.is_none() || topology.node(index).primary == kSelf) continue;
    text += fmt::format(
        ". The replica {} has joined another shard and is still a member. Keep it, or remove it "
        "with redis-cli --cluster del-node, which deletes its copy of the data",
        name_of(id));
  }
  return text;
}

void Rebalancer::forget_next() {
  if (removals_.empty() && failed_removals_.empty())
    return finish(State::kDone, "These nodes have left the cluster and can be stopped: " + removed_names_);
  if (removals_.empty())
    return finish(State::kFailed,
                  "All slots have moved, but some nodes still list this shard:" + failed_removals_);
  const auto [member, removed] = removals_.front();
  removals_.pop_front();
  ask(member, {"CLUSTER", "FORGET", removed.str()}, [this, id = member](const Reply& reply) {
    if (reply.kind == Reply::Kind::kError && !is_unknown_node(reply)) {
      failed_removals_ += fmt::format(" {} ({})", name_of(id), explain_peer_error(reply.text));
      std::erase_if(removals_, [&](const auto& removal) { return removal.first == id; });
    }
    forget_next();
  });
}

void Rebalancer::ask(const NodeId& id, const std::vector<std::string>& command, OnReply on_reply) {
  on_reply_ = std::move(on_reply);
  const Topology& topology = node().topology();
  if (topology.find(id).is_none())
    return after({}, [this] { answer(failure_reply("the node has left the cluster")); });
  const auto on_failed = [this](const std::string& reason) {
    client_.reset();
    answer(failure_reply(reason));
  };
  if (client_ == nullptr || client_node_ != id) {
    client_node_ = id;
    client_ =
        std::make_unique<NodeClient>(parts_.loop, parts_.settings, node(), topology.node(topology.find(id)),
                                     NodeClient::Options{.on_reply =
                                                             [this](const Reply& reply) { answer(reply); },
                                                         .on_failed = on_failed,
                                                         .timeout = kCommandTimeout});
  }
  client_->send_command(command);
}

void Rebalancer::answer(const Reply& reply) {
  if (!on_reply_) return;
  ++timer_generation_;
  std::exchange(on_reply_, nullptr)(reply);
}

// Runs `action` after `delay`, replacing any pending action. The generation check is needed because
// cancelling a timer does not stop a handler that is already queued.
void Rebalancer::after(nanoseconds delay, std::function<void()> action) {
  timer_.expires_after(delay);
  timer_.async_wait([this, generation = ++timer_generation_,
                     action = std::move(action)](const asio::error_code& cancelled) {
    if (!cancelled && generation == timer_generation_) action();
  });
}

void Rebalancer::finish(State state, std::string message) {
  state_ = state;
  message_ = std::move(message);
  client_.reset();
  job_wait_.clear();
  pairing_retries_ = 0;
  job_ended_at_ = {};
  node().migrator().set_draining(false);
  const std::string_view command = is_drain_ ? "DRAIN" : "REBALANCE";
  if (state != State::kFailed)
    return parts_.log.notice(fmt::format("CLUSTER {} has ended. {}", command, message_));
  message_ += fmt::format(". Fix the cause, and run CLUSTER {} again", command);
  parts_.log.warning(fmt::format("CLUSTER {} has failed. {}", command, message_));
}

}  // namespace skein
