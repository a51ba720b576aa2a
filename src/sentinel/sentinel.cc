#include <skein/sentinel/sentinel.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/host_text.h>
#include <skein/base/text.h>
#include <skein/base/wire_words.h>
#include <skein/sentinel/hello.h>
#include <skein/sentinel/promotion.h>

#include "parts/aliases.h"
#include "parts/config_codec.h"
#include "parts/conflict_resolver.h"
#include "parts/down_detector.h"
#include "parts/elections.h"
#include "parts/failovers.h"
#include "parts/hello_handler.h"
#include "parts/info_handler.h"
#include "parts/links.h"
#include "parts/members.h"
#include "parts/roles.h"
#include "state.h"

namespace skein::sentinel {

struct Sentinel::Parts {
  explicit Parts(State& state)
      : links(state),
        roles(state, links),
        members(state, links),
        aliases(state, links),
        elections(state),
        detector(state, links),
        failovers(state, links, roles, members, elections),
        resolver(state, links, failovers),
        reports(state, members, aliases, failovers, resolver),
        hellos(state, links, members, elections, failovers),
        config(state, members) {}

  Links links;
  Roles roles;
  Members members;
  Aliases aliases;
  Elections elections;
  DownDetector detector;
  Failovers failovers;
  ConflictResolver resolver;
  InfoHandler reports;
  HelloHandler hellos;
  ConfigCodec config;
};

Sentinel::Sentinel(Random random, Now now)
    : state_(std::make_unique<State>(random)), parts_(std::make_unique<Parts>(*state_)) {
  state_->now = now;
}
Sentinel::~Sentinel() = default;

const std::vector<std::unique_ptr<Shard>>& Sentinel::shards() const { return state_->shards; }
const std::string& Sentinel::run_id() const { return state_->run_id; }
Shard* Sentinel::find(std::string_view name) { return parts_->members.find(name); }
Settings& Sentinel::settings() { return state_->settings; }
Periods& Sentinel::periods() { return state_->periods; }

int Sentinel::load_pass(const std::vector<std::string>& statement) {
  return ConfigCodec::load_pass(statement);
}
Result<void> Sentinel::apply_line(const std::vector<std::string>& statement,
                                  const std::function<bool(const std::string&)>& can_run) {
  return parts_->config.read(statement, can_run);
}
std::vector<std::vector<std::string>> Sentinel::generate_lines() const { return parts_->config.write(); }

Effects Sentinel::take_effects() { return std::exchange(state_->effects, {}); }

Effects Sentinel::start(int port, Now now) {
  State& state = *state_;
  state.now = now;
  state.port = port;
  last_tick_ = now.mono;
  if (state.run_id.empty()) {
    state.run_id = state.random.hex(40);
    state.save();
  }
  state.warn("Sentinel ID is " + state.run_id);
  for (const auto& shard : state.shards)
    state.emit(Level::kWarning, "+monitor", *shard->primary,
               fmt::format("quorum {}", shard->settings.quorum));
  parts_->hellos.begin_waits();
  return take_effects();
}

// The interval is random, so that Sentinels that started together do not request votes at the same time.
milliseconds Sentinel::until_next_tick() { return milliseconds(50 + state_->random.below(50)); }

Effects Sentinel::tick(Now now) {
  State& state = *state_;
  state.now = now;
  if (now.mono - last_tick_ > state.periods.tilt_trigger) {
    state.tilt_since = now.mono;
    state.emit_text(Level::kWarning, "+tilt", nullptr, "#tilt mode entered");
    for (const auto& shard : state.shards) parts_->failovers.on_tilt(*shard);
  }
  last_tick_ = now.mono;
  // After a restart, the others may not know of this Sentinel's last failover, and the primary may be waiting
  // to hear from it.
  if (!std::exchange(has_ticked_, true)) {
    for (const auto& shard : state.shards) {
      if (!shard->sentinels.empty()) Links::schedule_hellos(*shard);
    }
  }
  parts_->hellos.end_overdue_waits();
  if (std::ranges::any_of(state.shards, &Shard::in_failover)) state.led_at = now.mono;
  for (const auto& shard : state.shards) watch(*shard);
  for (const auto& shard : state.shards) {
    if (shard->step == FailoverStep::kUpdateConfig) parts_->failovers.end(*shard);
  }
  if (std::exchange(state.is_save_due, false)) state.save();
  state.scripts.tick(state.periods, now.mono, state.effects);
  return take_effects();
}

void Sentinel::set_stopping(bool is_stopping, MonoTime now) {
  std::optional<MonoTime>& since = state_->stopping_since;
  since = is_stopping ? std::optional(since.value_or(now)) : std::nullopt;
}

bool Sentinel::leads_failover(MonoTime now) const {
  // The first limit exceeds that of the primary's FAILOVER command. The second lets the result spread.
  constexpr seconds kLongestStop{6};
  constexpr milliseconds kTimeToAnnounce{250};
  if (state_->in_tilt() || now - state_->stopping_since.value_or(now) > kLongestStop) return false;
  return std::ranges::any_of(state_->shards, &Shard::in_failover) || now - state_->led_at < kTimeToAnnounce;
}

bool Sentinel::update_tilt() {
  State& state = *state_;
  if (!state.in_tilt()) return true;
  if (state.since(*state.tilt_since) < state.periods.tilt) return false;
  state.tilt_since.reset();
  for (const auto& shard : state.shards) Failovers::on_tilt_end(*shard);
  state.emit_text(Level::kWarning, "-tilt", nullptr, "#tilt mode exited");
  return true;
}

void Sentinel::watch(Instance& instance) {
  parts_->links.maintain(instance);
  if (update_tilt()) parts_->detector.update(instance);
}

void Sentinel::watch(Shard& shard) {
  parts_->elections.expire_vote(shard);
  watch(*shard.primary);
  if (!state_->in_tilt()) {
    parts_->detector.update_odown(shard);
    parts_->resolver.update(shard);
    if (!state_->stopping_since && !parts_->detector.awaits_handover(shard) &&
        (parts_->failovers.begin_if_needed(shard) || parts_->resolver.begin_if_needed(shard)))
      parts_->detector.ask_others(shard, true);
    // A forced failover runs as many steps as possible in one tick, because writes may be paused on the
    // primary.
    for (FailoverStep step = FailoverStep::kNone; step != shard.step;) {
      step = shard.step;
      parts_->failovers.advance(shard);
      // Replica selection must wait for the INFO replies that were just requested.
      if (!shard.is_forced || shard.step == FailoverStep::kSelectReplica) break;
    }
    parts_->resolver.advance(shard);
    parts_->detector.ask_others(shard, false);
    parts_->detector.ask_for_leaders(shard);
  }
  for (const auto& replica : shard.replicas) watch(*replica);
  parts_->aliases.maintain(shard);
  for (const auto& sentinel : shard.sentinels) watch(*sentinel);
}

Effects Sentinel::on_closed(LinkId id, Channel channel, Now now) {
  state_->now = now;
  if (Link* const link = parts_->links.find(id); link != nullptr)
    (channel == Channel::kRequests ? link->requests : link->messages) = {};
  return take_effects();
}

Effects Sentinel::on_reply(LinkId id, Channel channel, const Reply& reply, Now now) {
  state_->now = now;
  Link* const link = parts_->links.find(id);
  if (link == nullptr) return {};
  if (channel == Channel::kMessages) {
    link->last_message = now.mono;
    const auto& parts = reply.parts;
    if (reply.kind == Reply::Kind::kList && parts.size() == 3 && parts[0].is_text("message") &&
        parts[2].kind == Reply::Kind::kText) {
      const std::string& text = parts[2].text;
      if (const auto leaving = read_goodbye(text); !leaving.empty()) parts_->detector.on_goodbye(leaving);
      if (const auto staying = read_stay(text); !staying.empty()) parts_->detector.on_stay(staying);
      if (parts_->links.relays_hellos(*link)) parts_->hellos.on_hello(text, HelloHandler::Route::kRelayed);
    } else if (auto& waiting = link->messages.pending; !waiting.empty()) {
      const PendingReply pending = std::move(waiting.front());
      waiting.pop_front();
      if (const auto instance = pending.asker.lock()) parts_->roles.note_refusal(*instance, pending, reply);
      // If SUBSCRIBE failed with NOAUTH, close the connection so that the instance gets the "disconnected"
      // flag. Monitoring tools rely on that flag to detect a wrong password.
      if (pending.command == "SUBSCRIBE" && reply.text.starts_with("NOAUTH"))
        parts_->links.close(*link, channel);
    }
    return take_effects();
  }
  auto& waiting = link->requests.pending;
  if (waiting.empty()) return {};
  const PendingReply pending = std::move(waiting.front());
  waiting.pop_front();
  // Hold a reference, because handling the reply may remove the instance.
  if (const auto instance = pending.asker.lock(); instance != nullptr) on_answer(pending, *instance, reply);
  return take_effects();
}

void Sentinel::on_answer(const PendingReply& pending, Instance& instance, const Reply& reply) {
  // A rejected FAILOVER command is not recorded as a problem, because the replica can be promoted directly.
  if (pending.use != ReplyUse::kHandover) parts_->roles.note_refusal(instance, pending, reply);
  switch (pending.use) {
    case ReplyUse::kNone: return;
    case ReplyUse::kRole: return parts_->roles.on_role(instance, reply);
    case ReplyUse::kExec: return parts_->roles.on_exec(instance, reply);
    case ReplyUse::kPing: return on_ping_answered(instance, reply);
    case ReplyUse::kInfo:
    case ReplyUse::kSelection:
      if (reply.kind == Reply::Kind::kText) parts_->reports.on_info(instance, reply.text);
      return;
    case ReplyUse::kHello:
      if (reply.kind != Reply::Kind::kError) instance.hello_sent = state_->now.mono;
      return;
    case ReplyUse::kIsDown: return parts_->detector.on_down_reply(instance, reply);
    case ReplyUse::kLeads: return parts_->detector.on_master_reply(instance, reply);
    case ReplyUse::kPause: return parts_->resolver.on_paused(instance, reply);
    case ReplyUse::kComparison:
      if (reply.kind != Reply::Kind::kText) return;
      parts_->reports.on_info(instance, reply.text);
      return parts_->resolver.on_compared(instance);
    case ReplyUse::kHandover:
      if (reply.kind == Reply::Kind::kError) parts_->failovers.on_not_handed_over(instance.shard, reply.text);
      return;
  }
}

void Sentinel::on_ping_answered(Instance& instance, const Reply& reply) {
  if (instance.link == nullptr) return;
  Link& link = *instance.link;
  link.last_answer = state_->now.mono;
  const std::string_view word = std::string_view(reply.text).substr(0, reply.text.find(' '));
  if (word == "PONG" || word == "LOADING" || word == "MASTERDOWN") {
    link.last_good = state_->now.mono;
    link.ping_since.reset();
    link.refusal.clear();
    parts_->detector.on_pong(instance);
    if (instance.has_info()) instance.note_if_in_sync(state_->now.mono);
    if (word == "PONG") instance.restarted.reset();
  } else if (word == "BUSY" && instance.is_down && !instance.membership.is_excluded() &&
             !std::exchange(instance.has_killed_script, true)) {
    parts_->links.ask(instance, ReplyUse::kNone, {"SCRIPT", "KILL"});
  } else if (word != "BUSY" && link.refusal != word) {
    constexpr std::size_t kLongest = 32;
    link.refusal = word.size() <= kLongest && is_host_text(word) ? word : "ERR";
    state_->warn(
        fmt::format("{} rejects this Sentinel's PING: {}", state_->describe(instance), link.refusal));
  }
}

Effects Sentinel::on_resolved(const std::string& host, const std::string& ip, Now now) {
  state_->now = now;
  parts_->members.on_resolved(host, ip);
  return take_effects();
}

Effects Sentinel::on_script_started(ScriptId script, long process, Now now) {
  state_->now = now;
  state_->scripts.on_started(script, process, state_->effects);
  return take_effects();
}

Effects Sentinel::on_script_failed(ScriptId script, Now now) {
  state_->now = now;
  state_->scripts.on_failed(script, state_->effects);
  return take_effects();
}

Effects Sentinel::on_script_ended(ScriptId script, int signal, int code, Now now) {
  state_->now = now;
  state_->scripts.on_ended(script, {signal, code}, state_->periods, now.mono, state_->effects);
  return take_effects();
}

Effects Sentinel::on_hello(std::string_view text, Now now, bool has_logged_in) {
  state_->now = now;
  // A withdrawal counts only here, because any client of a monitored server can publish there.
  if (const auto withdrawal = read_withdrawal(text)) {
    if (Shard* const shard = find(withdrawal->shard)) parts_->elections.on_withdrawal(*shard, *withdrawal);
  }
  parts_->hellos.on_hello(text,
                          has_logged_in ? HelloHandler::Route::kDirect : HelloHandler::Route::kAnonymous);
  return take_effects();
}

Sentinel::DownReply Sentinel::ask(const Address& primary, Epoch epoch, const std::string& candidate, Now now,
                                  Effects& effects) {
  State& state = *state_;
  state.now = now;
  DownReply word;
  for (const auto& shard : state.shards) {
    if (!shard->primary->address.is_same_endpoint(primary)) continue;
    word.is_down = !state.in_tilt() && shard->primary->is_down;
    if (candidate != "*") {
      const auto vote = parts_->elections.vote(*shard, epoch, candidate);
      word.leader = vote.leader;
      word.epoch = vote.epoch;
      // If the last save failed, retry it, because a vote must be on disk before it is sent.
      if (!state.own.storage.empty() && state.own.kept_in.empty()) state.save();
    }
    break;
  }
  effects = take_effects();
  return word;
}

Result<void> Sentinel::monitor(const std::string& name, const std::string& host, int port, unsigned quorum,
                               Now now, Effects& effects) {
  state_->now = now;
  const auto address = parts_->members.read_address(host, port);
  if (!address) return Error("Can't resolve instance hostname.");
  const auto shard = parts_->members.add_shard(name, *address, quorum);
  if (!shard) return shard.error();
  // Do not vote in the current epoch, because this Sentinel may already have done so before the primary was
  // removed and added again.
  (*shard)->vote_epoch = state_->current_epoch;
  state_->save();
  state_->emit(Level::kWarning, "+monitor", *(*shard)->primary, fmt::format("quorum {}", quorum));
  effects = take_effects();
  return {};
}

void Sentinel::remove(Shard& shard, Now now, Effects& effects) {
  state_->now = now;
  state_->emit(Level::kWarning, "-monitor", *shard.primary);
  parts_->members.remove(shard);
  state_->save();
  effects = take_effects();
}

std::size_t Sentinel::reset(std::string_view pattern, Now now, Effects& effects) {
  state_->now = now;
  std::size_t count = 0;
  for (const auto& shard : state_->shards) {
    if (!glob_match(pattern, shard->name)) continue;
    parts_->members.reset(*shard, true);
    state_->emit(Level::kWarning, "+reset-master", *shard->primary);
    ++count;
  }
  if (count != 0) state_->save();
  effects = take_effects();
  return count;
}

Result<void> Sentinel::fail_over(Shard& shard, Now now, Effects& effects) {
  state_->now = now;
  // SENTINEL FAILOVER may replace an attempt that is still waiting for votes, because those may never arrive.
  const bool waits_for_votes = shard.step == FailoverStep::kWaitStart && !shard.is_forced;
  if (shard.in_failover() && !waits_for_votes) return Error(std::string(wire_words::kFailoverInProgress));
  if (state_->stopping_since) return Error("ERR This Sentinel is shutting down");
  // Set `is_forced` before selecting a replica: a forced failover does not wait for the primary's data, and
  // accepts a manually promoted replica that has diverged.
  shard.is_forced = true;
  if (choose_replica(shard, state_->periods, now.mono) == nullptr) {
    shard.is_forced = false;
    const std::string reasons = describe_replicas(shard, state_->periods, now.mono);
    return Error(std::string(wire_words::kNoGoodReplica) + (reasons.empty() ? "" : ": " + reasons));
  }
  state_->warn(fmt::format("Executing user requested FAILOVER of '{}'", shard.name));
  parts_->failovers.begin(shard, true);
  parts_->detector.ask_others(shard, true);
  parts_->detector.ask_for_leaders(shard);
  effects = take_effects();
  return {};
}

void Sentinel::reconnect_servers(Shard& shard, Effects& effects) {
  parts_->links.close(*shard.primary->link);
  for (const auto& replica : shard.replicas) parts_->links.close(*replica->link);
  effects = take_effects();
}

void Sentinel::reconnect_sentinels(Effects& effects) {
  for (const auto& shard : state_->shards) {
    for (const auto& sentinel : shard->sentinels) parts_->links.close(*sentinel->link);
  }
  effects = take_effects();
}

void Sentinel::emit_set_event(const Shard& shard, std::string_view text, Now now, Effects& effects) {
  state_->now = now;
  state_->emit(Level::kWarning, "+set", *shard.primary, text);
  effects = take_effects();
}

void Sentinel::simulate_crash(bool when_elected, bool after_promotion) {
  state_->crashes_when_elected = when_elected;
  state_->crashes_after_promotion = after_promotion;
}

}  // namespace skein::sentinel
