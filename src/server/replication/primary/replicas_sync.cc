// Full syncs: the snapshots replicas wait for, and who is sent which.
#include "replicas_state.h"

#include <algorithm>

#include <unistd.h>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/disk/dump_target.h>
#include <skein/server/replication/effect_feed.h>

namespace skein {

using Phase = ReplicaSession::Phase;
using Kind = FullSyncPlan::Kind;
using Arrival = FullSyncPlan::Arrival;

namespace {

// The bytes of a streamed snapshot that may wait here for the slowest replica before its writer has to wait.
constexpr std::size_t kStreamAhead = 2 * 1024 * 1024;

// From 7.0 on the data decides on the version, so that replicas of one family can share a snapshot.
SnapshotWish wish_of(const Follower& follower) {
  const ReplicaSession& replica = follower.facts();
  RdbAudience audience = follower.audience;
  if (audience.age != PeerAge::kRedis62) audience.age = PeerAge::kCurrent;
  return {.keys = replica.wants_keys, .functions = replica.wants_functions, .audience = audience};
}

}  // namespace

void Replicas::begin_full_sync(Follower& follower) {
  ++full_syncs_;
  if (!hold_back(follower)) plan_for(follower);
}

// A replica that is held back is kept waiting like any that waits for a snapshot: with a line end each
// second.
bool Replicas::hold_back(Follower& follower) {
  const std::string name = name_of_replica(follower.session);
  follower.held_until = backoff_.may_begin_at(origin_of_replica(follower.session));
  const MonoTime now = read_boot_clock();
  if (follower.held_until <= now) return false;
  const OutputLimit& limit = parts_.config->client_output_buffer_limit[kReplicaClients];
  warning(fmt::format(
      "Replica {} waits {} seconds for its full sync, because it could not keep up with writes during "
      "the last one. Raise client-output-buffer-limit for replicas (now {} {} {}), reduce writes "
      "or use a faster replica",
      name, std::chrono::ceil<seconds>(follower.held_until - now).count(), limit.hard, limit.soft,
      limit.soft_for.count()));
  return true;
}

void Replicas::plan_for_held(MonoTime now) {
  for (const auto& follower : followers_) {
    if (follower->doomed || follower->held_until == MonoTime{}) continue;
    if (now < follower->held_until && !is_hurried_) continue;
    follower->held_until = {};
    if (follower->phase() == Phase::kWaitingForSnapshot) plan_for(*follower);
  }
}

void Replicas::plan_for(Follower& follower) {
  follower.held_until = {};
  const Session& session = follower.session;
  const ReplicaSession& replica = follower.facts();
  const bool log_holds_start = current_ != nullptr && current_->joinable && parts_.log.holds(current_->at) &&
                               (follower.is_tool() || reads_version(follower.audience, current_->version));
  const Arrival arrival = plan_.on_arrival({.number = session.id(),
                                            .takes_stream = replica.capable_of_eof,
                                            .wish = wish_of(follower),
                                            .since = read_boot_clock()},
                                           parts_.snapshots.is_running(), log_holds_start);
  switch (arrival) {
    case Arrival::kJoins:
      notice("Waiting for end of BGSAVE for SYNC");
      attach(follower, current_);
      return;
    case Arrival::kWaitsBehindStream:
      notice("Current BGSAVE has socket target. Waiting for next BGSAVE for SYNC");
      return;
    case Arrival::kWaitsBehindForeign:
    case Arrival::kWaitsBehindOther:
    case Arrival::kWaitsBehindLog:
      notice("Can't attach the replica to the current BGSAVE. Waiting for next BGSAVE for SYNC");
      return;
    case Arrival::kWaits:
      if (parts_.config->repl_diskless_sync && replica.capable_of_eof && diskless_delay().count() > 0) {
        notice("Delay next BGSAVE for diskless SYNC");
      }
      start_later();
      return;
  }
}

// Nothing is written any more that could make a full sync too slow, and no others are waited for.
void Replicas::hurry_full_syncs(bool on) {
  is_hurried_ = on;
  if (!on) return;
  plan_for_held(read_boot_clock());
  start_later();
}

// Not from inside the call or the callback that made it possible.
void Replicas::start_later() {
  if (start_posted_) return;
  start_posted_ = true;
  asio::post(parts_.loop, [this, alive = std::weak_ptr(alive_)] {
    if (alive.expired()) return;
    start_posted_ = false;
    start_due();
    remove_doomed();
  });
}

// The delay lets further replicas share a snapshot, which is not worth refusing writes for.
seconds Replicas::diskless_delay() const {
  return is_hurried_ || parts_.node.lacks_sync_replicas() ? seconds{0}
                                                          : parts_.config->repl_diskless_sync_delay;
}

void Replicas::start_due() {
  if (plan_.waiting() == 0) return;
  refuse_waiting_if_too_old();
  const Settings& settings = parts_.config.settings();
  const FullSyncPolicy policy{.diskless = settings.repl_diskless_sync || !can_write_directory(settings.dir),
                              .delay = diskless_delay(),
                              .max_replicas =
                                  static_cast<std::size_t>(settings.repl_diskless_sync_max_replicas)};
  while (plan_.waiting() > 0) {
    const MonoTime now = read_boot_clock();
    const auto start = plan_.next_start(now, policy, !parts_.snapshots.may_start());
    // Replicas that have to wait are looked at again by the cron.
    if (!start || !pace_.may_start(now)) return;
    pace_.on_started(now);
    if (begin(*start)) return;
  }
}

// With persistence switched off nobody wants the file that a full sync leaves behind, if the
// user says so.
bool Replicas::removes_sync_files() const {
  const Settings& settings = parts_.config.settings();
  if (settings.dbfilename.empty()) return true;  // there is no name under which it could stay
  // The next save would write into it while it is sent.
  if (DumpTarget(parts_.snapshots.path()).kind() == DumpTarget::Kind::kMounted) return true;
  return settings.rdb_del_sync_files && settings.save.empty() && !settings.appendonly;
}

bool Replicas::begin(const FullSyncPlan::Start& start) {
  notice(fmt::format("Starting BGSAVE for SYNC with target: {}",
                     start.kind == Kind::kFile ? "disk" : "replicas sockets"));
  // From here on every write must be in the log: the snapshot ends at this offset.
  if (!parts_.log.is_open()) {
    parts_.log.open();
    owner_.on_backlog_created();
    notice(fmt::format("Replication backlog created, my replication IDs are '{}' and '{}'",
                       parts_.history.id.view(),
                       parts_.history.former ? parts_.history.former->id.view() : ReplicationId{}.view()));
    owner_.on_replicas_changed();
  }
  if (!owner_.follows_primary()) parts_.feed.forget_database();
  auto snapshot = std::make_shared<SyncSnapshot>(start.kind, parts_.log.end());
  snapshot->version = rdb_version_for(parts_.keyspace, start.wish.audience);
  if (start.kind == Kind::kStream) snapshot->mark = random_.hex(40);
  const auto begun = begin_snapshot(start, snapshot);
  if (begun) {
    plan_.on_started(start, snapshot->at);
    current_ = snapshot;
  } else {
    warning(fmt::format("BGSAVE for replication failed: {}", begun.error().message()));
    plan_.on_failed(start);
  }
  for (const auto& follower : followers_) {
    const auto& who = start.who;
    if (follower->doomed || std::find(who.begin(), who.end(), follower->session.id()) == who.end()) continue;
    if (begun) {
      attach(*follower, snapshot);
    } else {
      turn_away(*follower, "ERR BGSAVE failed, replication can't continue");
    }
  }
  return begun.has_value();
}

Result<void> Replicas::begin_snapshot(const FullSyncPlan::Start& start,
                                      const std::shared_ptr<SyncSnapshot>& snapshot) {
  const RdbWriteOptions options{.compress = parts_.config->rdbcompression,
                                .checksum = parts_.config->rdbchecksum,
                                .with_keys = start.wish.keys,
                                .with_functions = start.wish.functions,
                                .audience = start.wish.audience};
  const std::weak_ptr alive(alive_);
  if (start.kind == Kind::kFile) {
    // The dump stays in the form that the settings say.
    snapshot->is_temporary =
        removes_sync_files() || start.wish.audience.backlen != parts_.config->rdb_audience().backlen ||
        snapshot->version != rdb_version_for(parts_.keyspace, parts_.config->rdb_audience());
    return parts_.snapshots.snapshot_for_sync(options, snapshot->is_temporary,
                                              [=, this](const Snapshots::FileOutcome& outcome) {
                                                if (!alive.expired()) on_file_written(snapshot, outcome);
                                              });
  }
  return parts_.snapshots.snapshot_to_stream(
      options, {.on_bytes =
                    [=, this](std::string_view bytes) {
                      if (!alive.expired()) on_stream_bytes(*snapshot, bytes);
                    },
                .want_more = [=, this] { return alive.expired() || wants_more(*snapshot); },
                .on_end =
                    [=, this](const Result<void>& outcome) {
                      if (!alive.expired()) on_stream_ended(snapshot, outcome);
                    },
                .drop_hung =
                    [=, this] {
                      if (alive.expired()) return;
                      cut_hung(read_boot_clock());
                      remove_doomed();
                    }});
}

void Replicas::attach(Follower& follower, const std::shared_ptr<SyncSnapshot>& snapshot) {
  follower.snapshot = snapshot;
  follower.snapshot_at = snapshot->at;
  if (!follower.old_protocol) {
    follower.head += fmt::format("+FULLRESYNC {} {}\r\n", parts_.history.id.view(), snapshot->at.value);
  }
  if (!follower.facts().rdb_only) follower.stream.emplace(parts_.log.read_from(snapshot->at));
  begin_check(follower, snapshot->at);
  if (follower.facts().is_skein) told_oldest_.reset();
  has_new_replica_ = true;
  if (!follower.facts().modules.empty()) has_told_module_peers_ = false;
  if (snapshot->kind == Kind::kStream) {
    follower.facts().phase = Phase::kReceivingSnapshot;
    follower.head += fmt::format("$EOF:{}\r\n", snapshot->mark);
    follower.payload.emplace(snapshot->payload.read_from(snapshot->payload.end()));
  }
  follower.progress_at = read_boot_clock();
  push(follower);
}

void Replicas::on_file_written(const std::shared_ptr<SyncSnapshot>& snapshot,
                               const Snapshots::FileOutcome& outcome) {
  if (current_ == snapshot) current_.reset();
  plan_.on_ended();
  if (outcome.written) {
    if (auto file = FileReader::open(outcome.path)) {
      snapshot->file.emplace(std::move(*file));
      snapshot->complete = true;
    } else {
      warning(fmt::format("SYNC failed. Can't open/stat DB after BGSAVE: {}", file.error().message()));
    }
    if (snapshot->is_temporary) (void)::unlink(outcome.path.c_str());
  }
  for (const auto& follower : followers_) {
    if (follower->doomed || follower->snapshot != snapshot) continue;
    if (!snapshot->complete) {
      if (!outcome.written) warning("SYNC failed. BGSAVE returned an error");
      doom(*follower);
      continue;
    }
    follower->facts().phase = Phase::kReceivingSnapshot;
    follower->progress_at = read_boot_clock();
    follower->head += fmt::format("${}\r\n", snapshot->file->size());
    push(*follower);
  }
  remove_doomed();
  start_later();
}

void Replicas::on_stream_bytes(SyncSnapshot& snapshot, std::string_view bytes) {
  snapshot.payload.append(bytes);
  for (const auto& follower : followers_) {
    if (!follower->doomed && follower->snapshot.get() == &snapshot) push(*follower);
  }
  remove_doomed();
}

bool Replicas::wants_more(const SyncSnapshot& snapshot) const {
  std::size_t farthest = 0;
  for (const auto& follower : followers_) {
    if (follower->snapshot.get() == &snapshot && follower->payload)
      farthest = std::max(farthest, follower->payload->behind());
  }
  return farthest < kStreamAhead;
}

void Replicas::resume_stream_later() {
  if (resume_posted_ || current_ == nullptr || current_->kind != Kind::kStream || !wants_more(*current_))
    return;
  resume_posted_ = true;
  asio::post(parts_.loop, [this, alive = std::weak_ptr(alive_)] {
    if (alive.expired()) return;
    resume_posted_ = false;
    if (current_ != nullptr && current_->kind == Kind::kStream) parts_.snapshots.resume_stream();
  });
}

void Replicas::on_stream_ended(const std::shared_ptr<SyncSnapshot>& snapshot, const Result<void>& outcome) {
  if (current_ == snapshot) current_.reset();
  plan_.on_ended();
  if (outcome) {
    snapshot->payload.append(snapshot->mark);
    snapshot->complete = true;
  }
  std::size_t still_up = 0;
  for (const auto& follower : followers_) {
    if (follower->doomed || follower->snapshot != snapshot) continue;
    if (!outcome) {
      warning(fmt::format("Diskless rdb transfer to replica {} failed: {}",
                          name_of_replica(follower->session), outcome.error().message()));
      doom(*follower);
      continue;
    }
    ++still_up;
    push(*follower);
  }
  if (outcome)
    notice(fmt::format("Diskless rdb transfer, done reading from pipe, {} replicas still up.", still_up));
  remove_doomed();
  start_later();
}

// All of it has left for this replica.
void Replicas::finish_snapshot(Follower& follower) {
  const bool streamed = follower.snapshot->kind == Kind::kStream;
  const std::string name = name_of_replica(follower.session);
  follower.payload.reset();
  follower.snapshot.reset();
  follower.progress_at = read_boot_clock();
  if (follower.facts().rdb_only) {
    follower.facts().phase = Phase::kSnapshotSent;
    notice(fmt::format("RDB transfer completed, rdb only replica ({}) should be disconnected asap", name));
  } else if (streamed) {
    follower.awaits_acknowledgement = true;
    notice(fmt::format(
        "Streamed RDB transfer with replica {} succeeded (socket). Waiting for REPLCONF ACK from slave to "
        "enable streaming",
        name));
  } else {
    go_online(follower);
    synchronized(fmt::format("Synchronization with replica {} succeeded", name));
  }
}

// Ends the snapshot if no replica waits for it any more. A file may be wanted by the user's save
// points.
void Replicas::abandon_unneeded_snapshot() {
  if (current_ == nullptr) return;
  for (const auto& follower : followers_) {
    if (follower->snapshot == current_) return;
  }
  if (current_->kind == Kind::kFile && !parts_.config->save.empty()) return;
  if (current_->kind == Kind::kStream)
    warning("Diskless rdb transfer, last replica dropped, killing fork child.");
  current_.reset();
  parts_.snapshots.cancel();
}

}  // namespace skein
