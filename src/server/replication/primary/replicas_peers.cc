// Handles replicas that run Redis or Valkey: detects their versions, and refuses those that cannot load the
// dataset. It also maintains oldest-peer, the oldest Redis version that must be able to load this node's
// data.
#include "replicas_state.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/command/node_facts.h>
#include <skein/keyspace/keyspace.h>
#include <skein/replication/peer_verdict.h>
#include <skein/server/replication/effect_feed.h>
#include <skein/server/replication/replication_owner.h>

namespace skein {

namespace {

// Concurrent version probes are limited, because each uses a file descriptor that `maxclients` does not
// count.
constexpr std::ptrdiff_t kMaxProbes = 16;
// A refused replica stays in the status reports for this long. If it is still running, it retries every
// second and so remains listed.
constexpr seconds kRefusalLasts{10};
constexpr std::size_t kCheckedPieces = 64;

// Returns the address for the version probe. Only the connection's source IP is probed, never one that the
// replica announces. Returns nullopt if the replica announces a different IP, because its announced port is
// then valid only at that IP.
std::optional<asio::ip::tcp::endpoint> probe_address(const Session& session) {
  asio::error_code error;
  const auto address = asio::ip::make_address(real_ip_of(session), error);
  if (error || session.unix_socket || session.replica->listening_port == 0) return std::nullopt;
  const auto announced = asio::ip::make_address(session.replica->announced_ip, error);
  if (!error && announced != address) return std::nullopt;
  return asio::ip::tcp::endpoint(address, session.replica->listening_port);
}

std::string fix_for_refusal(const Follower& follower, const NewerData& data) {
  const PeerAge age = follower.audience.age;
  std::string cure =
      fmt::format("upgrade the replica; or CONFIG SET oldest-peer {} here, and {}", name_of(age),
                  data.expiring_hashes != 0 ? "remove the field TTLs (HPERSIST) or wait until they expire"
                                            : "FUNCTION FLUSH");
  if (follower.is_presumed)
    cure += ". If it is Redis 7.4 or later: open its port to this node, or CONFIG SET oldest-peer 7.4";
  return cure;
}

ReplicationFacts::Refusal refusal_for_modules(const Follower& follower, ModuleSet lacked) {
  const bool is_valkey = !follower.facts().is_skein && follower.facts().valkey_major;
  const std::string_view cause =
      is_valkey
          ? "it is Valkey, whose module commands have other effects than Redis's, so it cannot replicate"
      : follower.is_presumed ? "it cannot be probed, and may be unable to load"
                             : "it cannot load";
  return {.replica = name_of_replica(follower.session),
          .reason = fmt::format("{} the {} here", cause, lacked.values()),
          .cure = fmt::format(
              "run a current Skein or Redis 8 with its modules there, or delete those keys{}",
              follower.is_presumed
                  ? ". If it has the modules: open its port to this node, or CONFIG SET rdb-format redis-8.8"
                  : "")};
}

}  // namespace

NewerData Replicas::newer_data() const {
  return {.expiring_hashes = parts_.keyspace.expiring_hashes(),
          .libraries = parts_.keyspace.libraries().all().size()};
}

PeerAge Replicas::presumed_age() const {
  return presume_peer(parts_.config->oldest_peer_given, parts_.config->oldest_peer_found);
}

// Determines the replica's version and then calls admit(), either at once or when the version probe finishes.
void Replicas::identify(Follower& follower) {
  const ReplicaSession& replica = follower.facts();
  if (follower.is_tool()) {
    follower.audience = parts_.config->rdb_audience();
  } else if (replica.is_skein) {
    // Keep the default listpack format, with padded backlen fields, which every version of Skein can read.
    follower.audience = {.family = parts_.config->rdb_audience().family};
    follower.lacked_modules = ModuleSet::all() - replica.modules;
  } else if (replica.valkey_major) {
    follower.audience = audience_of_valkey(*replica.valkey_major, replica.valkey_minor);
    follower.lacked_modules = ModuleSet::all();
  } else {
    follower.is_presumed = true;
    follower.audience = {.age = presumed_age()};
    if (parts_.config->rdb_format == RdbFormat::kRedis88) follower.audience.backlen = BacklenForm::kMinimal;
    // During FAILOVER, this replica is the former primary and the source of all our data. If the data has
    // hash field TTLs, the replica must therefore support them, as Redis 7.4 does.
    if (follower.hands_over && newer_data().expiring_hashes != 0) follower.audience.age = PeerAge::kRedis74;
    if (parts_.config->rdb_format != RdbFormat::kRedis88)
      follower.lacked_modules = ModuleSet::all() - (follower.hands_over ? stored_modules() : ModuleSet{});
    if (ask_port(follower)) return;
  }
  admit(follower);
}

bool Replicas::ask_port(Follower& follower) {
  const auto place = probe_address(follower.session);
  const auto is_asked = [](const auto& other) { return other->question != nullptr; };
  if (!place || std::count_if(followers_.begin(), followers_.end(), is_asked) >= kMaxProbes) return false;
  const DialWay way{.source = parts_.config->bind_source_addr, .uses_tls = follower.session.uses_tls};
  const auto on_answer = [this, &follower](std::optional<RdbAudience> audience, ModuleSet modules) {
    follower.question.reset();
    if (audience) {
      follower.is_presumed = false;
      follower.audience = *audience;
      follower.lacked_modules = ModuleSet::all() - modules;
    }
    admit(follower);
    remove_doomed();
  };
  follower.question = std::make_unique<VersionProbe>(parts_.loop.get_executor(), *place, way, on_answer);
  return true;
}

// If the replica's version cannot load the dataset, refuses the sync and returns true. The error code is
// NOMASTERLINK, because after an ERR, Redis would fall back to SYNC without logging the reason.
bool Replicas::refuse_if_too_old(Follower& follower) {
  const NewerData data = newer_data();
  const std::string beyond = unsupported_data(follower.audience.age, data);
  const ModuleSet lacked = follower.lacked_modules & stored_modules();
  if (follower.is_tool() || (beyond.empty() && lacked.empty())) return false;
  const MonoTime now = read_boot_clock();
  refused_at_ = now;
  if (beyond.empty()) {
    refusal_ = refusal_for_modules(follower, lacked);
  } else {
    refusal_ = {.replica = name_of_replica(follower.session),
                .reason = fmt::format("it {} Redis {}, which cannot hold the {} here",
                                      follower.is_presumed ? "does not say what it is and counts as"
                                                           : "holds as much as",
                                      name_of(follower.audience.age), beyond),
                .cure = fix_for_refusal(follower, data)};
  }
  if (refusal_log_.next(now)) {
    parts_.logger.warning(fmt::format("Replica {} is refused: {}. Fix: {}", refusal_->replica,
                                      refusal_->reason, refusal_->cure));
  }
  turn_away(follower, fmt::format("NOMASTERLINK This replica is refused: {}", refusal_->reason));
  return true;
}

// Refuses the replicas that are waiting for a snapshot but could no longer load it. If this node is itself a
// replica, its primary may have written data during the wait that their versions do not support.
void Replicas::refuse_waiting_if_too_old() {
  for (const auto& follower : followers_) {
    if (!follower->doomed && follower->is_admitted && follower->snapshot == nullptr &&
        follower->phase() == ReplicaSession::Phase::kWaitingForSnapshot) {
      (void)refuse_if_too_old(*follower);
    }
  }
}

void Replicas::begin_check(Follower& follower, ReplOffset from) {
  if (follower.is_tool() || (follower.facts().is_skein && follower.lacked_modules.empty())) return;
  follower.check.emplace(follower.facts().is_skein ? std::nullopt : std::optional(follower.audience),
                         follower.lacked_modules);
  follower.checked.emplace(parts_.log.read_from(from));
}

std::string_view Replicas::unknown_in_stream(Follower& follower) {
  if (!follower.checked) return {};
  while (follower.checked->behind() > 0 && follower.check->unknown().empty()) {
    follower.checked->pieces(kCheckedPieces, pieces_);
    std::size_t size = 0;
    for (const std::string_view piece : pieces_) {
      follower.check->take(piece);
      size += piece.size();
    }
    follower.checked->advance(size);
  }
  return follower.check->unknown();
}

// Returns the oldest Redis version among this replica and its sub-replicas. Sub-replicas that cannot store
// the current data are ignored, because the Skein replica that serves them disconnects them.
PeerAge Replicas::oldest_at(const Follower& follower) const {
  if (follower.doomed || follower.is_tool() || !(follower.is_admitted || follower.hands_over))
    return PeerAge::kCurrent;
  const PeerAge own =
      follower.is_presumed ? std::min(follower.audience.age, presumed_age()) : follower.audience.age;
  const PeerAge behind = follower.facts().oldest_behind;
  return behind > own && unsupported_data(behind, newer_data()).empty() ? behind : own;
}

void Replicas::refresh_oldest() {
  PeerAge oldest = PeerAge::kCurrent;
  for (const auto& follower : followers_) {
    const PeerAge age = oldest_at(*follower);
    oldest = std::max(oldest, age);
    if (age > note_.age() && follower->facts().has_data_set()) lower(age, name_of_replica(follower->session));
  }
  parts_.facts.oldest_replica = oldest;
  refresh_module_peers();
  parts_.feed.suit(std::max(oldest, parts_.config->oldest_peer()));
}

// Lowers oldest-peer to the Redis version `age`, so that commands are refused if that version could not load
// their data. `by` names the server that needs this. Redis 7.4 can store all of Skein's data, so it never
// lowers the setting.
void Replicas::lower(PeerAge age, const std::string& by) {
  if (holds_field_expiries(age) || age <= note_.age()) return;
  const auto written = note_.write(age, by);
  parts_.node.on_oldest_peer_found(age);
  parts_.logger.notice(fmt::format(
      "oldest-peer is lowered to {0} for {1}: commands that create data which Redis {0} cannot load are now refused. "
      "When no replica is that old any more, run CONFIG SET oldest-peer none",
      name_of(age), by));
  if (!written) warn_of_note(written.error());
}

void Replicas::warn_of_note(const Error& error) {
  parts_.logger.warning(fmt::format(
      "Could not save oldest-peer: {}. Set it in the configuration file to keep it after a restart",
      error.message()));
}

void Replicas::load_oldest_peer() {
  note_.load();
  load_module_peers();
  parts_.node.on_oldest_peer_found(note_.age());
  refresh_oldest();
  if (note_.age() == PeerAge::kCurrent) return;
  parts_.logger.notice(fmt::format(
      "oldest-peer is {} because {} lowered it. When no replica is that old, run CONFIG SET oldest-peer none",
      name_of(parts_.config->oldest_peer()), note_.by()));
}

void Replicas::inherit_oldest_peer(PeerAge age, const std::string& primary) {
  if (unsupported_data(age, newer_data()).empty()) lower(age, primary);
  refresh_oldest();
}

Result<void> Replicas::judge_oldest_peer() const {
  for (const auto& follower : followers_) {
    const PeerAge age = oldest_at(*follower);
    if (holds_field_expiries(age) || age <= parts_.config->oldest_peer()) continue;
    return Error(fmt::format("replica {} needs {}: stop it first{}", name_of_replica(follower->session),
                             name_of(age),
                             follower->is_presumed ? ", or set 7.4 if it is Redis 7.4 or later" : ""));
  }
  return {};
}

// Applies a change of oldest-peer. CONFIG SET always clears the version that was detected from replicas. If
// the operator has set a newer version, the detected one is also deleted from disk. Otherwise it is restored.
void Replicas::apply_settings() {
  const Settings& settings = parts_.config.settings();
  apply_module_peer_settings();
  const bool is_raised = settings.oldest_peer() < note_.age();
  if (is_raised)
    parts_.logger.notice(fmt::format("oldest-peer is raised to {}", name_of(settings.oldest_peer())));
  if (const auto kept = is_raised ? note_.remove() : note_.follow_settings(); !kept)
    warn_of_note(kept.error());
  parts_.node.on_oldest_peer_found(note_.age());
  for (const auto& follower : followers_) {
    if (!follower->is_presumed || follower->audience.age <= presumed_age()) continue;
    follower->audience.age = presumed_age();
    // Restart the scan for unsupported commands with the new version. This is safe because the old scan
    // stopped at a command boundary.
    if (follower->check && follower->check->unknown().empty())
      follower->check.emplace(follower->audience, follower->lacked_modules);
  }
  refresh_oldest();
}

// Propagates oldest-peer to Skein replicas, so that a promoted replica already has the value before the older
// Redis replicas reconnect to it.
void Replicas::tell_oldest_peer() {
  tell_module_peers();
  const PeerAge age = parts_.config->oldest_peer();
  if (told_oldest_ == age || (!has_told_oldest_ && holds_field_expiries(age))) return;
  const auto listens = [](const auto& follower) { return follower->stream && follower->facts().is_skein; };
  if (owner_.follows_primary() || std::none_of(followers_.begin(), followers_.end(), listens)) return;
  parts_.feed.tell_oldest_peer(age);
  told_oldest_ = age;
  has_told_oldest_ = true;
}

void Replicas::fill_peers(ReplicationFacts& facts, MonoTime now) const {
  facts.oldest_peer_lowered_by = note_.by();
  facts.refusal = now - refused_at_ < kRefusalLasts ? refusal_ : std::nullopt;
}

}  // namespace skein
