#include "dry_runs.h"

#include <fmt/format.h>

#include <skein/cluster/node/types/names.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/server/clients/turn.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/session/waiting_room.h>

#include "roles/role.h"

namespace skein {

namespace {

// Concurrent dry runs are limited, because each can hold a connection to every node.
constexpr std::size_t kMaxDryRuns = 8;
// How long a node that checks one step of a plan waits for the target's replies. The node that checks the
// whole plan waits twice as long, because each node that it contacts may spend this timeout on its own step.
constexpr seconds kStepCheckTimeout{5};

// Returns whether another node's error reply only objects to the arguments. Such an error shows that the node
// knows the command and permits it.
bool rejects_arguments(const Reply& error) {
  return error.text.starts_with("ERR ") && !error.text.starts_with("ERR unknown ") &&
         !error.text.starts_with("ERR max number");
}

}  // namespace

const ClusterNode& DryRuns::node() const { return parts_.role.cluster().node(); }

std::string DryRuns::name_of(const NodeId& id) const {
  const NodeIndex index = node().topology().find(id);
  return index.is_none() ? id.str() : name_node(node().topology().node(index));
}

Result<DryRuns::Run*> DryRuns::start(Session& client) {
  if (runs_.size() == kMaxDryRuns) return Error("TRYAGAIN Too many dry runs are in progress on this node");
  if (runs_.empty()) poll_later();
  runs_.emplace_back().client = &client;
  return &runs_.back();
}

void DryRuns::on_closed(const Session& client) {
  runs_.remove_if([&](const Run& run) { return run.client == &client; });
}

Result<void> DryRuns::check_plan(Session& client, const RebalancePlan& plan, bool is_other_run_active) {
  const auto started = start(client);
  if (!started) return started.error();
  Run& run = **started;
  const Topology& topology = node().topology();
  const NodeId& self = topology.self().id;
  run.plan = plan.describe(topology);
  if (is_other_run_active)
    run.reports[self].problems.insert(name_of(self) + ": This node is already rebalancing or draining");
  for (const auto& [replica, primary] : plan.pairings) {
    if (replica != self) probe_permission(run, replica, {"CLUSTER", "REPLICATE", "dryrun"});
    delegate_step(run, replica, primary, {});
  }
  for (const RebalancePlan::Move& move : plan.moves) {
    if (move.source != self) probe_permission(run, move.source, {"CLUSTER", "GETSLOTMIGRATIONS"});
    delegate_step(run, move.source, move.target, move.slots);
  }
  // Check that every node can write nodes.conf, where it must save the new slot owners. Error replies to this
  // check are ignored, because the real run does not send this request.
  parts_.check.check_member(run.reports[self]);
  topology.for_each_node([&](NodeIndex index, const Node& member) {
    if (index == kSelf || member.in_handshake() || member.has_failed()) return;
    ask(run, member.id, {"CLUSTER", "SYNCSLOTS", "CHECK", self.str(), "", "0", "0", "0"},
        [&run, id = member.id](const Reply& reply) { run.reports[id].merge(reply); });
  });
  if (plan.drained.is_none()) return {};
  topology.for_each_node([&](NodeIndex index, const Node& member) {
    if (index != kSelf && member.primary != kSelf && !member.in_handshake())
      probe_permission(run, member.id, {"CLUSTER", "FORGET", "dryrun"});
  });
  return {};
}

Result<void> DryRuns::check_step(Session& client, const NodeId& target, const SlotBitmap& slots) {
  const auto started = start(client);
  if (!started) return started.error();
  check_own_step(**started, target, slots);
  return {};
}

void DryRuns::delegate_step(Run& run, const NodeId& actor, const NodeId& target, const SlotBitmap& slots) {
  if (actor == node().id()) return check_own_step(run, target, slots);
  ask(run, actor, {"CLUSTER", "MIGRATESLOTS", "CHECK", target.str(), format_slot_ranges(slots)},
      [this, &run, actor, target, slots](const Reply& reply) {
        if (reply.kind != Reply::Kind::kError) return run.reports[target].merge(reply);
        // Two errors are only warnings. One is that `actor` is too old to support CHECK. The other is NOPERM
        // from a node that is to become a replica, because the real run never sends MIGRATESLOTS to that
        // node.
        const bool is_harmless =
            rejects_arguments(reply) || (slots.empty() && reply.text.starts_with("NOPERM"));
        is_harmless ? report_unchecked(run, actor) : report_error(run, actor, reply);
        // `actor` could not check the target, so check it from this node. The result is normally the same,
        // because nodes share their masteruser.
        probe_target(run, actor, target, slots, {});
      });
}

void DryRuns::check_own_step(Run& run, const NodeId& target, const SlotBitmap& slots) {
  CheckReport& report = run.reports[target];
  SlotSizes sizes;
  if (slots.empty()) {
    parts_.check.check_new_replica(report);
    // An unknown target is not a problem, because the real run waits for newly joined nodes to discover each
    // other.
    if (node().topology().find(target).is_none()) return;
  } else {
    sizes = parts_.check.check_source(target, slots, report);
  }
  probe_target(run, node().id(), target, slots, sizes);
}

void DryRuns::probe_target(Run& run, const NodeId& actor, const NodeId& target, const SlotBitmap& slots,
                           const SlotSizes& sizes) {
  if (slots.empty()) {
    probe_permission(run, target, {"PING"});
    probe_permission(run, target, {"REPLCONF", "dryrun"});
    return probe_permission(run, target, {"PSYNC", "?", "dryrun"});
  }
  ask(run, target,
      {"CLUSTER", "SYNCSLOTS", "CHECK", actor.str(), format_slot_ranges(slots), std::to_string(sizes.total),
       std::to_string(sizes.without_ttl), std::to_string(sizes.largest_job)},
      [this, &run, target](const Reply& reply) {
        if (reply.kind != Reply::Kind::kError) return run.reports[target].merge(reply);
        rejects_arguments(reply) ? report_unchecked(run, target) : report_error(run, target, reply);
      });
}

// Tests whether the node `id` permits `command` by sending it. If the command would change anything, the
// caller must give it an invalid argument. ACL DRYRUN is not used, because it would need an extra permission.
void DryRuns::probe_permission(Run& run, const NodeId& id, const std::vector<std::string>& command) {
  ask(run, id, command, [this, &run, id](const Reply& reply) {
    if (reply.kind == Reply::Kind::kError && !rejects_arguments(reply)) report_error(run, id, reply);
  });
}

void DryRuns::report_error(Run& run, const NodeId& id, const Reply& error) const {
  run.reports[id].problems.insert(fmt::format("{}: A request to {} failed: {}", name_of(node().id()),
                                              name_of(id), explain_peer_error(error.text)));
}

void DryRuns::report_unchecked(Run& run, const NodeId& id) const {
  run.reports[id].warnings.insert(
      name_of(id) +
      ": Only permissions were checked, because this node is too old for the other checks or denies them");
}

void DryRuns::ask(Run& run, const NodeId& id, const std::vector<std::string>& command, OnReply on_reply) {
  Connection& connection = run.connections[id];
  connection.pending.push_back(std::move(on_reply));
  const NodeIndex index = node().topology().find(id);
  if (index.is_none() || !node().topology().node(index).address.is_known())
    connection.failure = "its address is unknown";
  if (!connection.failure.empty()) return;
  if (connection.client == nullptr) {
    const auto on_next = [&connection](const Reply& reply) {
      if (connection.pending.empty()) return;
      const OnReply next = std::move(connection.pending.front());
      connection.pending.pop_front();
      next(reply);
    };
    const auto on_failed = [&connection](const std::string& reason) { connection.failure = reason; };
    const seconds timeout = run.plan.empty() ? kStepCheckTimeout : 2 * kStepCheckTimeout;
    connection.client = std::make_unique<NodeClient>(
        parts_.loop, parts_.settings, node(), node().topology().node(index),
        NodeClient::Options{.on_reply = on_next, .on_failed = on_failed, .timeout = timeout});
  }
  connection.client->send_command(command);
}

void DryRuns::poll_later() {
  timer_.expires_after(milliseconds{5});
  timer_.async_wait([this](const asio::error_code& cancelled) {
    if (cancelled) return;
    // Move a finished run out of `runs_` before replying, because the reply can disconnect a client and so
    // modify `runs_`.
    std::list<Run> finished;
    const auto found = parts_.turn.is_held() ? runs_.end() : std::ranges::find_if(runs_, settle);
    if (found != runs_.end()) finished.splice(finished.end(), runs_, found);
    if (!runs_.empty()) poll_later();
    if (!finished.empty()) answer(finished.front());
  });
}

bool DryRuns::settle(Run& run) {
  for (auto& [id, connection] : run.connections) {
    if (connection.failure.empty()) continue;
    connection.client.reset();
    for (const OnReply& on_reply : std::exchange(connection.pending, {}))
      on_reply({.kind = Reply::Kind::kError, .text = connection.failure, .parts = {}});
  }
  return std::ranges::all_of(run.connections, [](const auto& entry) { return entry.second.pending.empty(); });
}

void DryRuns::answer(Run& run) const {
  SuspendedCall* const call = run.client->suspended.get();
  if (call == nullptr) return;
  if (run.plan.empty())
    return WaitingRoom::answer(*call, [&](ReplyWriter& reply) { run.reports.begin()->second.write(reply); });
  CheckReport all;
  for (auto& [id, report] : run.reports) {
    report.conclude(name_of(id));
    all.problems.merge(report.problems);
    all.warnings.merge(report.warnings);
  }
  std::string text = run.plan;
  for (const std::string& warning : all.warnings) text += fmt::format("Warning: {}\n", warning);
  for (const std::string& problem : all.problems) text += fmt::format("Problem: {}\n", problem);
  text += all.problems.empty() ? "No problems were found\n" : "The real run would fail\n";
  text += "This was a dry run, so nothing was changed\n";
  WaitingRoom::answer(*call, [&](ReplyWriter& reply) { reply.verbatim("txt", text); });
}

}  // namespace skein
