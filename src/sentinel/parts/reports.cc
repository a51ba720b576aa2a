#include "reports.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/base/wire_words.h>
#include <skein/sentinel/rivalry.h>

namespace skein::sentinel {

using Kind = Instance::Kind;
using Reconfiguration = Instance::Reconfiguration;

namespace {

constexpr std::size_t kMostInfo = 64UL * 1024;  // that is kept of each

// Of a replica without a link.
bool lacks_data(const Instance& replica, const InfoReport& report) {
  const auto& histories = replica.shard.histories;
  // redis-server drops what it has before it loads a new data set: its place in the history is 1 until that
  // is whole.
  if (!*report.has_keys) return report.offset == 1 || !replica.was_in_sync;
  // The replica's keys may be those of another primary. An append-only file does not bring back whose they
  // are.
  return !replica.was_in_sync && !report.logs_writes && report.history && !histories.empty() &&
         std::find(histories.begin(), histories.end(), report.history->id) == histories.end();
}

// Returns whether the replica is empty because it synced from another server than the primary. That happens
// when it misses a failover and the former primary restarts without its data.
bool was_emptied_by_another(const Shard& shard, const InfoReport& report) {
  if (!report.history || report.history->has_keys || !shard.primary->has_keys || shard.histories.empty())
    return false;
  return std::ranges::none_of(shard.histories, [&](const std::string& id) {
    return id == report.history->id || id == report.history->former_id;
  });
}

// `had_keys`: the primary may have had some before its start.
bool has_more(const Instance& replica, const Instance& primary, bool had_keys) {
  if (replica.is_down || replica.lacks_data) return false;
  const bool has_what_is_gone = had_keys && !primary.has_keys && replica.has_keys;
  return has_what_is_gone || (primary.end_of_data && *primary.end_of_data < replica.offset);
}

// When the primary had its last replica, if that was before its start and one of the last ones has more than
// it. A replica that was cut off long before the others says nothing of what the primary had at its end.
std::optional<MonoTime> find_unseen_loss(const Shard& shard) {
  constexpr seconds kRounding{1};  // INFO counts whole seconds
  const Instance& primary = *shard.primary;
  const auto cut_off_at = [&](const Instance& replica) -> std::optional<MonoTime> {
    if (!replica.was_in_sync || !replica.follows(primary.address)) return std::nullopt;
    return *replica.info_at - replica.link_down;
  };
  std::optional<MonoTime> last;
  for (const auto& replica : shard.replicas) {
    // A replica that a person has promoted is for Rivals to judge: a failover would pass it over.
    if (replica->role == Role::kPrimary || replica->link_is_up) return std::nullopt;
    last = std::max(last, cut_off_at(*replica));
  }
  if (!primary.history || !last || *last > primary.started + kRounding) return std::nullopt;
  const bool is_lost = std::any_of(shard.replicas.begin(), shard.replicas.end(), [&](const auto& replica) {
    return cut_off_at(*replica) >= *last - 2 * kRounding &&
           has_more(*replica, primary, primary.history->is_blank());
  });
  return is_lost ? last : std::nullopt;
}

}  // namespace

void Reports::on_info(Instance& server, const std::string& text) {
  server.info = text.substr(0, kMostInfo);
  const InfoReport report = read_info(text);
  server.info_at = state_.now.mono;
  const bool is_newcomer = std::exchange(server.is_newly_listed, false);
  if (aliases_.merge_by_run_id(server, report.run_id)) return;
  // A known replica that announces another address replaces no member.
  const auto is_same_process = [&](const auto& alias) { return alias->run_id == report.run_id; };
  if (is_newcomer && std::ranges::none_of(server.shard.aliases, is_same_process))
    mark_vacated_addresses(server);
  if (server.kind == Kind::kReplica && !update_membership(server, report)) return;
  rivals_.note(server, report);
  note(server, report);
  if (report.role) note_role(server, *report.role);
  note_unseen_restart(server.shard);
  if (state_.tilts() || !report.role) return;
  rivals_.on_info(server);
  if (server.kind != Kind::kReplica) return;
  if (server.role == Role::kPrimary) return on_false_primary(server);
  on_false_allegiance(server);
  follow_reconfiguration(server);
}

void Reports::mark_vacated_addresses(const Instance& newcomer) {
  for (const auto& other : newcomer.shard.replicas) {
    if (other->last_listed < newcomer.last_listed && !std::exchange(other->membership.is_vacated, true))
      state_.save_soon();
  }
}

bool Reports::update_membership(Instance& replica, const InfoReport& report) {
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
    state_.say(fmt::format("{}: {}", describe_unrelated(replica), advice_for_unrelated(replica)));
  }
  if (member.is_vacated != was_vacated) state_.save_soon();
  if (!member.is_excluded()) return true;
  // The address now looks like that of a replica that is down, so that no decision uses this server's data.
  if (note_run_id(replica, report.run_id)) replica.has_come_back = true;
  replica.role = Role::kReplica;
  replica.link_is_up = false;
  replica.history.reset();
  replica.past.followed_until.reset();
  return false;
}

void Reports::note(Instance& server, const InfoReport& report) {
  if (note_run_id(server, report.run_id)) server.has_come_back = true;
  note_sync(server, report);
  if (report.has_keys) note_data(server, report);
  if (server.kind == Kind::kPrimary) {
    for (const InfoReport::Listed& listed : report.replicas) {
      const auto address = members_.read_address(listed.host, listed.port);
      if (!address) continue;
      if (Instance* replica = members_.add_replica(server.shard, *address)) {
        replica->is_newly_listed = true;
        state_.tell(Level::kNotice, "+slave", *replica);
        state_.save();
      }
      if (const auto known = members_.find_replica(server.shard, *address))
        known->last_listed = state_.now.mono;
    }
  }
  server.link_down = report.link_down;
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

bool Reports::note_run_id(Instance& server, const std::string& run_id) {
  if (run_id.empty() || run_id == server.run_id) return false;
  const bool has_restarted = !server.run_id.empty();
  if (has_restarted) {
    state_.tell(Level::kNotice, "+reboot", server);
    server.is_first_seen = false;
    server.away_since.reset();
    if (server.kind == Kind::kPrimary && server.shard.settings.reboot_down_after.count() != 0)
      server.restarted = state_.now.mono;
  }
  server.run_id = run_id;
  return has_restarted;
}

void Reports::note_history(Shard& shard, const std::string& id) {
  constexpr std::size_t kKept = 16;
  auto& histories = shard.histories;
  if (id.empty() || std::find(histories.begin(), histories.end(), id) != histories.end()) return;
  if (histories.size() >= kKept) histories.erase(histories.begin());
  histories.push_back(id);
}

void Reports::note_sync(Instance& server, const InfoReport& report) {
  server.is_loading = report.is_loading;
  // Other programs may not tell, and one that loads cannot yet.
  if (!report.has_keys) return;
  if (server.kind == Kind::kPrimary) {
    if (report.role != Role::kPrimary) return;
    if (!report.history) return;
    note_history(server.shard, report.history->former_id);
    return note_history(server.shard, report.history->id);
  }
  const bool lacked_data = server.lacks_data;
  if (report.role == Role::kPrimary) {
    // A former primary that has come back empty, say, and is to be made a replica.
    server.lacks_data = !*report.has_keys;
  } else if (report.link_is_up) {
    if (server.has_come_back && !*report.has_keys) server.was_in_sync = false;
    if (*report.link_is_up || !report.was_never_linked) server.was_in_sync = true;
    server.lacks_data =
        (!*report.link_is_up && lacks_data(server, report)) || was_emptied_by_another(server.shard, report);
  }
  if (lacked_data && !server.lacks_data) server.got_data = state_.now.mono;
}

// Replicas would copy from it what is older than what they have, or the void: until one of them has taken
// over it counts as down.
void Reports::note_data(Instance& server, const InfoReport& report) {
  const bool has_restarted = std::exchange(server.has_come_back, false);
  const bool had_keys = std::exchange(server.has_keys, *report.has_keys);
  server.end_of_data = report.end_of_data;
  if (server.kind != Kind::kPrimary || server.is_first_seen) return;
  const auto& replicas = server.shard.replicas;
  const bool has_lost = std::any_of(replicas.begin(), replicas.end(), [&](const auto& replica) {
    return has_more(*replica, server, had_keys);
  });
  if (!has_lost) server.lost_data.reset();
  if (has_restarted && has_lost) note_loss(server);
}

// A Sentinel that has started with the primary, or just before its end, knows no former run id of it. The
// replicas show the restart: their links are down for longer than the primary runs. The restart is judged
// anew with each INFO, as they answer one after the other.
void Reports::note_unseen_restart(Shard& shard) {
  constexpr seconds kJustStarted{10};  // later on the primary has writes of its own to lose
  Instance& primary = *shard.primary;
  if (!primary.is_first_seen || primary.role != Role::kPrimary || shard.fails_over()) return;
  const auto away_since = find_unseen_loss(shard);
  if (!away_since) {
    primary.lost_data.reset();
    primary.away_since.reset();
  } else if (!primary.lost_data && state_.since(primary.started) <= kJustStarted) {
    // A primary with data of its own is not to be replaced by a replica that was cut off for long.
    if (primary.history->is_blank()) primary.away_since = away_since;
    note_loss(primary);
  }
}

void Reports::note_loss(Instance& primary) {
  primary.lost_data = state_.now.mono;
  state_.say(fmt::format(
      "{} has come back with less data than its replicas have: it counts as down until one of them has "
      "taken over",
      state_.describe(primary)));
}

void Reports::note_role(Instance& server, Role role) {
  if (role == server.role) return;
  server.role = role;
  server.role_since = state_.now.mono;
  if (role == Role::kReplica) server.primary_since = state_.now.mono;
  const bool is_as_it_should_be = (server.kind == Kind::kPrimary) == (role == Role::kPrimary);
  state_.tell(Level::kVerbose, is_as_it_should_be ? "+role-change" : "-role-change", server,
              fmt::format("new reported role is {}",
                          role == Role::kPrimary ? wire_words::kPrimary : wire_words::kReplica));
}

bool Reports::is_sane(const Instance& primary) const {
  return primary.role == Role::kPrimary && !primary.is_down && !primary.shard.is_objectively_down &&
         !primary.is_loading && primary.is_introduced() &&
         state_.since(*primary.info_at) < 2 * state_.periods.info;
}

bool Reports::was_up_for(const Instance& replica, milliseconds time) const {
  return replica.went_down == MonoTime{} || state_.since(replica.went_down) > time;
}

void Reports::on_false_primary(Instance& replica) {
  Shard& shard = replica.shard;
  if (replica.is_promoted) {
    if (shard.step == FailoverStep::kWaitPromotion) failovers_.on_promoted(replica);
    return;
  }
  // Another Sentinel may have promoted it: its hello comes first.
  const milliseconds patience = 4 * state_.periods.publish;
  if (replica.rivalry != Rivalry::kNone) return;
  if (!is_sane(*shard.primary) || !was_up_for(replica, patience) ||
      state_.since(replica.role_since) <= patience)
    return;
  failovers_.send_role(replica, &shard.primary->address);
  state_.tell(Level::kNotice, "+convert-to-slave", replica);
}

void Reports::on_false_allegiance(Instance& replica) {
  const Instance& primary = *replica.shard.primary;
  const milliseconds patience = replica.shard.settings.failover_timeout;
  if (replica.follows(primary.address) || follows_rival(replica) || !is_sane(primary) ||
      !was_up_for(replica, patience) || state_.since(replica.primary_since) <= patience)
    return;
  failovers_.send_role(replica, &primary.address);
  state_.tell(Level::kNotice, "+fix-slave-config", replica);
}

void Reports::follow_reconfiguration(Instance& replica) {
  const auto& promoted = replica.shard.promoted;
  if (replica.reconfiguration == Reconfiguration::kSent && promoted != nullptr &&
      replica.follows(promoted->address)) {
    replica.reconfiguration = Reconfiguration::kUnderWay;
    state_.tell(Level::kNotice, "+slave-reconf-inprog", replica);
  }
  if (replica.reconfiguration == Reconfiguration::kUnderWay && replica.link_is_up) {
    replica.reconfiguration = Reconfiguration::kDone;
    state_.tell(Level::kNotice, "+slave-reconf-done", replica);
  }
}

}  // namespace skein::sentinel
