#include "info_handler.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/base/wire_words.h>
#include <skein/sentinel/conflict.h>
#include <skein/sentinel/datasets.h>

namespace skein::sentinel {

using Kind = Instance::Kind;
using Reconfiguration = Instance::Reconfiguration;

namespace {

constexpr std::size_t kMaxInfoSize = 64UL * 1024;  // The maximum size of a cached INFO reply.
// For this long after its restart, a primary that has lost writes is replaced even if it has accepted new
// ones.
constexpr seconds kJustStarted{10};

// Returns whether a replica whose replication link is down lacks its primary's data.
bool lacks_data(const Instance& replica, const InfoReport& report) {
  const auto& histories = replica.shard.histories;
  // redis-server flushes its keys before it loads a full sync, and reports offset 1 until the load completes.
  if (!*report.has_keys) return report.offset == 1 || !replica.was_in_sync;
  // If the replica shares no history with any primary of this shard, the replica's keys came from
  // elsewhere. A replica with an AOF is exempt, because loading an AOF restores the keys but not the ID.
  return !replica.was_in_sync && !report.aof_enabled && report.history && !histories.empty() &&
         !shares_known_history(replica.shard, *report.history);
}

// Returns whether the replica is empty because it synced from another server than the primary. That happens
// when the replica misses a failover and the former primary restarts without its data.
bool was_emptied_by_another(const Shard& shard, const InfoReport& report) {
  if (!report.history || report.history->has_keys || !shard.primary->has_keys || shard.histories.empty())
    return false;
  // An earlier ID of the shard proves nothing, because promoting a replica of the empty server makes that
  // server's ID one of them.
  const std::string& current = shard.primary->last_primary_id;
  if (current.empty()) return !continues_known_history(shard, *report.history);
  return current != report.history->id && current != report.history->previous_id;
}

// Returns whether the replica has data that the primary lacks. `had_keys` says whether the primary may have
// had keys before it restarted.
bool has_more(const Instance& replica, const Instance& primary, bool had_keys, bool has_just_started) {
  if (replica.lacks_data) return false;
  const bool has_what_is_gone = had_keys && !primary.has_keys && replica.has_keys;
  return has_what_is_gone || has_lost_writes(replica, has_just_started);
}

// Returns whether an operator may have promoted this replica. An empty server never counts. A primary that a
// failover has replaced counts only if it has restarted and accepted writes since then.
bool may_be_promoted_manually(const Instance& replica) {
  if (replica.role != Role::kPrimary || replica.past.was_replaced) return false;
  if (!replica.history) return true;
  const History& history = *replica.history;
  if (history.is_blank()) return false;
  return replica.past.replaced_id.empty() || (!history.is_untouched && history.has_grown());
}

// Detects data loss in a primary restart that this Sentinel did not observe. Data was lost if all replicas
// were disconnected before the primary's process started, and one of the last to be disconnected has more
// data than the primary. Returns the time of the last disconnect in that case, and nullopt otherwise.
// Replicas that were disconnected much earlier are ignored, because they do not show what data the primary
// had when it stopped.
std::optional<MonoTime> find_unseen_loss(const Shard& shard, bool has_just_started) {
  constexpr seconds kRounding{1};  // INFO reports times in whole seconds.
  const Instance& primary = *shard.primary;
  const auto cut_off_at = [&](const Instance& replica) -> std::optional<MonoTime> {
    if (!replica.was_in_sync || !replica.follows(primary.address)) return std::nullopt;
    return *replica.info_at - replica.link_down;
  };
  std::optional<MonoTime> last;
  for (const auto& replica : shard.replicas) {
    // Leave a manually promoted replica to ConflictResolver, because a failover might select another one.
    // A replaced primary has to compete with the replicas, which may have the writes of its successor.
    if (may_be_promoted_manually(*replica) || replica->link_is_up) return std::nullopt;
    last = std::max(last, cut_off_at(*replica));
  }
  if (!primary.history || !last || *last > primary.started + kRounding) return std::nullopt;
  const bool is_lost = std::any_of(shard.replicas.begin(), shard.replicas.end(), [&](const auto& replica) {
    return cut_off_at(*replica) >= *last - 2 * kRounding && !replica->is_down &&
           has_more(*replica, primary, primary.history->is_blank(), has_just_started);
  });
  return is_lost ? last : std::nullopt;
}

}  // namespace

void InfoHandler::on_info(Instance& server, const std::string& text) {
  server.info = text.substr(0, kMaxInfoSize);
  const InfoReport report = read_info(text);
  server.info_at = state_.now.mono;
  const bool is_newcomer = std::exchange(server.is_newly_listed, false);
  if (aliases_.merge_by_run_id(server, report.run_id)) return;
  // A newly discovered replica may be a known server that restarted at a new address, so mark the addresses
  // that it may have left. Skip this step if the same process is already known under another address.
  const auto is_same_process = [&](const auto& alias) { return alias->run_id == report.run_id; };
  if (is_newcomer && std::ranges::none_of(server.shard.aliases, is_same_process))
    mark_vacated_addresses(server);
  if (server.kind == Kind::kReplica && !update_membership(server, report)) return;
  resolver_.note(server, report);
  note(server, report);
  if (report.role) note_role(server, *report.role);
  server.note_if_in_sync(state_.now.mono);
  update_lost_data(server.shard);
  note_unseen_restart(server.shard);
  if (state_.in_tilt() || !report.role) return;
  resolver_.on_info(server);
  if (server.kind != Kind::kReplica) return;
  if (server.role == Role::kPrimary) return on_primary_role(server);
  fix_wrong_primary(server);
  track_reconfiguration(server);
}

void InfoHandler::mark_vacated_addresses(const Instance& newcomer) {
  for (const auto& other : newcomer.shard.replicas) {
    if (other->last_listed < newcomer.last_listed && !std::exchange(other->membership.is_vacated, true))
      state_.save_soon();
  }
}

bool InfoHandler::update_membership(Instance& replica, const InfoReport& report) {
  Membership& member = replica.membership;
  const bool was_vacated = member.is_vacated;
  const MembershipVerdict before = std::exchange(member.verdict, check_membership(replica, report));
  if (member.verdict == MembershipVerdict::kConfirmed) {
    member.run_id = report.run_id;
    if (report.history) member.replication_id = report.history->id;
    member.was_replica = report.role == Role::kReplica;
    member.restart_loses_id = report.restart_loses_id;
    member.is_vacated = false;
  } else if (member.verdict == MembershipVerdict::kUnrelated && before != member.verdict) {
    member.is_vacated = true;
    state_.warn(fmt::format("{}: {}", describe_unrelated(replica), advice_for_unrelated(replica)));
  }
  if (member.is_vacated != was_vacated) state_.save_soon();
  if (!member.is_excluded()) return true;
  // The server at this address may belong to another deployment. Record it as a disconnected replica without
  // a replication history, so that no failover decision uses its data.
  if (note_run_id(replica, report.run_id)) replica.awaits_keyspace = true;
  replica.role = Role::kReplica;
  replica.link_is_up = false;
  replica.history.reset();
  replica.past.followed_until.reset();
  return false;
}

void InfoHandler::note(Instance& server, const InfoReport& report) {
  if (note_run_id(server, report.run_id)) {
    server.awaits_keyspace = true;
    if (server.kind == Kind::kPrimary) note_restart(server);
  }
  note_sync(server, report);
  note_data(server, report);
  if (server.kind == Kind::kPrimary) {
    for (const InfoReport::Listed& listed : report.replicas) {
      const auto address = members_.read_address(listed.host, listed.port);
      if (!address) continue;
      if (Instance* replica = members_.add_replica(server.shard, *address)) {
        replica->is_newly_listed = true;
        state_.emit(Level::kNotice, "+slave", *replica);
        state_.save();
      }
      if (const auto known = members_.find_replica(server.shard, *address)) {
        known->last_listed = state_.now.mono;
        known->obstacle = listed.obstacle;
      }
    }
  }
  server.link_down = report.link_down;
  server.was_linked = !report.was_never_linked;
  server.disk_fails = report.disk_fails;
  if ((report.primary_host && *report.primary_host != server.primary_host) ||
      (report.primary_port && *report.primary_port != server.primary_port))
    server.primary_since = state_.now.mono;
  server.primary_host = report.primary_host.value_or(server.primary_host);
  server.primary_port = report.primary_port.value_or(server.primary_port);
  server.link_is_up = report.link_is_up.value_or(server.link_is_up);
  server.priority = report.priority.value_or(server.priority);
  server.offset = report.offset.value_or(server.offset);
  server.is_announced = report.is_announced.value_or(server.is_announced);
}

bool InfoHandler::note_run_id(Instance& server, const std::string& run_id) {
  if (run_id.empty() || run_id == server.run_id) return false;
  const bool has_restarted = !server.run_id.empty();
  if (has_restarted) {
    state_.emit(Level::kNotice, "+reboot", server);
    server.is_first_seen = false;
    server.away_since.reset();
    if (server.kind == Kind::kPrimary && server.shard.settings.reboot_down_after.count() != 0)
      server.restarted = state_.now.mono;
  }
  server.run_id = run_id;
  return has_restarted;
}

void InfoHandler::note_restart(Instance& primary) {
  // If the previous process had lost data too, keep comparing with the one before it.
  if (!primary.restart || !primary.lost_data)
    primary.restart = {.id_before = primary.last_primary_id, .had_keys = primary.has_keys};
  primary.restart->serves_since = primary.started;
}

void InfoHandler::note_sync(Instance& server, const InfoReport& report) {
  server.is_loading = report.is_loading;
  // Skip the checks if INFO does not show whether the server has keys. The keyspace section may be missing in
  // other implementations, and is incomplete during loading.
  if (!report.has_keys) return;
  const bool is_primary = server.kind == Kind::kPrimary || server.is_promoted;
  if (report.history) note_history(server, is_primary && report.role == Role::kPrimary);
  if (server.kind == Kind::kPrimary) return;
  const bool lacked_data = server.lacks_data;
  if (report.role == Role::kPrimary) {
    // This may be a former primary that restarted empty and has not been converted to a replica yet.
    server.lacks_data = !*report.has_keys;
  } else if (report.link_is_up) {
    if (server.awaits_keyspace && !*report.has_keys) server.was_in_sync = false;
    if (*report.link_is_up || !report.was_never_linked) server.was_in_sync = true;
    server.lacks_data =
        (!*report.link_is_up && lacks_data(server, report)) || was_emptied_by_another(server.shard, report);
  }
  if (lacked_data && !server.lacks_data) server.got_data = state_.now.mono;
}

void InfoHandler::note_data(Instance& server, const InfoReport& report) {
  if (server.restart && server.awaits_keyspace) {
    server.restart->seen = state_.now.mono;
    if (report.is_loading) server.restart->serves_since = state_.now.mono;
  }
  if (!report.has_keys) return;
  server.awaits_keyspace = false;
  server.has_keys = *report.has_keys;
  server.end_of_data = report.end_of_data;
  server.aof_enabled = report.aof_enabled;
  // From now on, only a client can have emptied the server.
  if (server.restart && server.has_keys) server.restart->had_keys = false;
}

// Detects a primary that restarted with less data than its replicas. Such a primary counts as down until a
// replica is promoted, because the replicas would otherwise resync from it and lose data. The check is
// repeated on each INFO reply, because a replica's previous reply can be older than the lost writes.
void InfoHandler::update_lost_data(Shard& shard) {
  Instance& primary = *shard.primary;
  if (!primary.restart || primary.awaits_keyspace) return;
  const Instance::Restart& restart = *primary.restart;
  const bool has_just_started = state_.since(restart.serves_since) <= kJustStarted;
  const bool is_over = primary.lost_data ? state_.since(std::max(*primary.lost_data, restart.seen)) >=
                                               shard.settings.failover_timeout
                                         : state_.since(restart.seen) > kJustStarted;
  const bool has_lost = !is_over && std::ranges::any_of(shard.replicas, [&](const auto& replica) {
    // TILT mode does not clear the flag of a replica that answers again.
    const bool is_back = state_.in_tilt() && replica->info_at >= restart.seen;
    return (!replica->is_down || is_back) && has_more(*replica, primary, restart.had_keys, has_just_started);
  });
  if (!has_lost) primary.lost_data.reset();
  if (has_lost && primary.lost_data < restart.seen) note_loss(primary);
  if (is_over) primary.restart.reset();
}

// Detects a restart of the primary when this Sentinel never saw its previous run ID, for example because both
// started together. The evidence is that the replication links have been down for longer than the primary's
// uptime. The check is repeated on each INFO reply, because the replicas reply at different times.
void InfoHandler::note_unseen_restart(Shard& shard) {
  Instance& primary = *shard.primary;
  if (!primary.is_first_seen || primary.role != Role::kPrimary || shard.in_failover()) return;
  const bool has_just_started = state_.since(primary.started) <= kJustStarted;
  const auto away_since = find_unseen_loss(shard, has_just_started);
  if (!away_since) {
    primary.lost_data.reset();
    primary.away_since.reset();
  } else if (!primary.lost_data && has_just_started) {
    // If the primary is empty, set `away_since`, which makes replicas eligible although their links have been
    // down for long. A primary with data must not be replaced by such a replica.
    if (primary.history->is_blank()) primary.away_since = away_since;
    note_loss(primary);
  }
}

void InfoHandler::note_loss(Instance& primary) {
  primary.lost_data = state_.now.mono;
  state_.warn(fmt::format(
      "{} restarted with less data than its replicas have. Marking it as down so that a replica is promoted",
      state_.describe(primary)));
}

void InfoHandler::note_role(Instance& server, Role role) {
  if (role == server.role) return;
  server.role = role;
  server.role_since = state_.now.mono;
  if (role == Role::kReplica) server.primary_since = state_.now.mono;
  const bool is_as_it_should_be = (server.kind == Kind::kPrimary) == (role == Role::kPrimary);
  state_.emit(Level::kVerbose, is_as_it_should_be ? "+role-change" : "-role-change", server,
              fmt::format("new reported role is {}",
                          role == Role::kPrimary ? wire_words::kPrimary : wire_words::kReplica));
}

bool InfoHandler::is_sane(const Instance& primary) const {
  return primary.role == Role::kPrimary && !primary.is_down && !primary.shard.is_objectively_down &&
         !primary.is_loading && primary.has_info() &&
         state_.since(*primary.info_at) < 2 * state_.periods.info;
}

bool InfoHandler::was_up_for(const Instance& replica, milliseconds time) const {
  return replica.went_down == MonoTime{} || state_.since(replica.went_down) > time;
}

void InfoHandler::on_primary_role(Instance& replica) {
  Shard& shard = replica.shard;
  if (replica.is_promoted) {
    if (shard.step == FailoverStep::kWaitPromotion) failovers_.on_promoted(replica);
    return;
  }
  // Wait before demoting the server. Another Sentinel may have promoted it, and that Sentinel's hello message
  // may still be on the way.
  const milliseconds timeout = 4 * state_.periods.publish;
  if (replica.conflict != Conflict::kNone) return;
  if (!is_sane(*shard.primary) || !was_up_for(replica, timeout) ||
      state_.since(replica.role_since) <= timeout)
    return;
  failovers_.send_role(replica, &shard.primary->address);
  state_.emit(Level::kNotice, "+convert-to-slave", replica);
}

void InfoHandler::fix_wrong_primary(Instance& replica) {
  const Instance& primary = *replica.shard.primary;
  const milliseconds timeout = replica.shard.settings.failover_timeout;
  if (replica.follows(primary.address) || follows_promoted(replica) || !is_sane(primary) ||
      !was_up_for(replica, timeout) || state_.since(replica.primary_since) <= timeout)
    return;
  failovers_.send_role(replica, &primary.address);
  state_.emit(Level::kNotice, "+fix-slave-config", replica);
}

void InfoHandler::track_reconfiguration(Instance& replica) {
  const auto& promoted = replica.shard.promoted;
  if (replica.reconfiguration == Reconfiguration::kSent && promoted != nullptr &&
      replica.follows(promoted->address)) {
    replica.reconfiguration = Reconfiguration::kUnderWay;
    state_.emit(Level::kNotice, "+slave-reconf-inprog", replica);
  }
  if (replica.reconfiguration == Reconfiguration::kUnderWay && replica.link_is_up) {
    replica.reconfiguration = Reconfiguration::kDone;
    state_.emit(Level::kNotice, "+slave-reconf-done", replica);
  }
}

}  // namespace skein::sentinel
