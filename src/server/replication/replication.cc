#include <skein/server/replication/replication.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/base/memory.h>
#include <skein/config/directives.h>
#include <skein/disk/file_stamp.h>
#include <skein/disk/retired_file.h>
#include <skein/server/clients/turn.h>

namespace skein {

namespace {

// How long the log keeps more of the stream for replicas that are about to reconnect.
constexpr seconds kReserveTime{10};
constexpr std::size_t kReconnectBytes = std::size_t{64} << 20;

// Returns the metadata of a file or full sync whose data ends at `offset` of the stream `id`.
StoredPosition stored_position(const ReplicationId& id, ReplOffset offset, const RdbFacts& facts) {
  StoredPosition stored{.id = id,
                        .offset = offset,
                        .is_exact = facts.replication.has_value(),
                        .last_write = facts.last_write,
                        .ancestry = facts.ancestry};
  if (facts.replication && !facts.replication->former_id.is_none())
    stored.former = {facts.replication->former_id, facts.replication->former_until};
  return stored;
}

}  // namespace

Replication::Replication(Parts parts, ReplicationOwner& owner)
    : parts_(parts),
      owner_(owner),
      random_(Random::from_system()),
      history_(History::begin(random_)),
      log_(parts.config->repl_backlog_size),
      dataset_({.history = history_,
                .log = log_,
                .random = random_,
                .count_changes = [this] { return parts_.keyspace.context().unsaved.total(); },
                .has_diverged = [this] { return link_->has_diverged() && !link_->token().empty(); }}),
      feed_(log_),
      replicas_({.loop = parts.loop,
                 .config = parts.config,
                 .turns = parts.turns,
                 .waiting = parts.waiting,
                 .snapshots = parts.snapshots,
                 .log = log_,
                 .feed = feed_,
                 .history = history_,
                 .logger = parts.logger,
                 .node = owner,
                 .keyspace = parts.keyspace,
                 .facts = parts.facts},
                *this),
      link_(std::make_shared<PrimaryLink>(PrimaryLink::Parts{.loop = parts.loop,
                                                             .config = parts.config,
                                                             .keyspace = parts.keyspace,
                                                             .dispatcher = parts.dispatcher,
                                                             .log = log_,
                                                             .history = history_,
                                                             .snapshots = parts.snapshots,
                                                             .loading = parts.loading,
                                                             .logger = parts.logger,
                                                             .facts = parts.facts,
                                                             .turn = parts.turn,
                                                             .node = owner,
                                                             .sessions = parts.sessions},
                                          static_cast<PrimaryLink::Owner&>(*this))) {
  parts_.turns.tell_of_closing(*this);
  parts_.turns.outputs().flush_replicas_by([this](Session& session) { replicas_.on_writable(session); });
}

Replication::~Replication() = default;

void Replication::on_replicas_changed() {
  update_reserve();
  refresh_feed();
  owner_.on_replication_changed();
}

void Replication::on_continued(const link_effect::Continue& resync) {
  owner_.before_partial_resync();
  primary_commit_offset_.reset();
  const ReplicationId id = resync.id.value_or(history_.id);
  const bool is_renamed = id != history_.id;
  dataset_.on_continued(id, resync.begins_at, resync.previous_id);
  if (!is_renamed) return;
  // Only replicas that ask again learn the new name.
  replicas_.disconnect_all("the replication ID changed");
}

void Replication::start() {
  const PrimaryAddress& primary = parts_.config->replicaof;
  has_never_had_link_ = !primary.host.empty();
  if (!primary.host.empty()) (void)follow(primary.host, primary.port);
}

void Replication::on_recovered(const DataStamp& data, const RdbFacts& facts) {
  on_new_data(data.id, data.offset, facts);
  // A replica that is absent may have more of that stream, so new writes need a new ID. This must not count
  // as a promotion, or that replica would take its writes for a tail and might not keep them.
  history_.rename(make_unversioned_id(random_), data.offset);
  feed_.forget_database();
  refresh_feed();
  reserve_until_ = read_boot_clock() + kReserveTime;
  update_reserve();
}

void Replication::on_loaded(const RdbFacts& facts, bool as_replica) {
  const RdbFacts::Replication& end = *facts.position();
  log_.restart(end.offset);
  dataset_.on_loaded(stored_position(end.id, end.offset, facts), {as_replica, is_in_cluster()});
  if (facts.replication) log_.open();
  // A recovery can demote a group's primary, which then continues the stream without a SELECT.
  if (facts.replication && (as_replica || parts_.config->has_group_name())) {
    link_->select_db(end.selected_db);
    resumed_db_ = end.selected_db;
  }
  refresh_feed();
}

void Replication::follow_id_grant() {
  if (follows_primary() || parts_.turn.is_held() || !is_in_cluster()) return;
  const bool is_renamed = dataset_.ids().follow_grant(owner_.id_grant(), log_.end());
  const std::pair hold(dataset_.ids().is_holding(), dataset_.ids().may_expire_keys());
  if (std::exchange(applied_hold_, hold) == hold && !is_renamed) return;
  // No replica can continue from an earlier ID without a backlog.
  if (!log_.is_open()) history_.forget_former_ids();
  // A synchronous primary needs every write to advance its version, even before its first replica connects.
  const auto decoded = VersionedId::decode(history_.id);
  if (is_renamed && decoded && decoded->generation.is_synchronous()) log_.open();
  // The ID changes when synchronous replication is turned on or off. A replica that lags by more than the
  // backlog must not need a full sync for that.
  if (is_renamed && replicas_.count() > 0) {
    kept_ = KeptBacklog{log_.memory() + kReconnectBytes, read_boot_clock() + kReserveTime};
    log_.set_reserve(kept_->bytes);
  }
  if (is_renamed) replicas_.disconnect_all("the replication ID changed");
  on_replicas_changed();
}

void Replication::expect_reconnects() {
  if (replicas_.count() == 0) return;
  reserve_until_ = read_boot_clock() + kReserveTime;
  update_reserve();
}

void Replication::update_reserve() {
  const ShardPeers peers = shard_peers();
  // A primary notices a closed replication link before the cluster bus shows anything.
  const std::size_t unlinked = follows_primary() ? 0 : peers.count - std::min(peers.count, replicas_.count());
  std::size_t absent = std::max(peers.absent, unlinked);
  if (kept_) {
    const bool are_all_back = absent == 0 && (follows_primary() ? is_link_up() : replicas_.count() > 0);
    if (are_all_back || read_boot_clock() > kept_->until) kept_.reset();
  }
  if (absent > 0 && !parts_.config.is_default(directive("repl-backlog-size"))) absent = 0;
  const std::size_t used = absent > 0 ? allocated_bytes() : 0;
  const std::size_t bytes = reserve_.update(absent, log_.end(), used - std::min(used, log_.memory()));
  log_.set_reserve(std::max({bytes, reserve_until_ ? kReconnectBytes : 0, kept_ ? kept_->bytes : 0}));
}

void Replication::keep_uncommitted() {
  const std::optional<ReplOffset> committed = owner_.commit_offset();
  // A promoted replica needs its predecessor's commit offset until the other members have caught up.
  if (committed || (!follows_primary() && !owner_.commits_synchronously())) primary_commit_offset_.reset();
  if (committed && replicas_.count() > 0) return log_.keep_from(committed);
  const bool is_asynchronous = follows_primary() && owner_.source_token().empty();
  log_.keep_from(is_asynchronous ? std::nullopt : primary_commit_offset_);
}

void Replication::on_primary_commit_offset(std::optional<ReplOffset> offset) {
  primary_commit_offset_ = offset;
  keep_uncommitted();
}

void Replication::leave_cluster(const PrimaryAddress& primary) {
  if (primary.host.empty()) {
    stop_following();
  } else {
    (void)follow(primary.host, primary.port);
  }
  dataset_.ids().on_standalone(log_.end());
  applied_hold_ = {dataset_.ids().is_holding(), dataset_.ids().may_expire_keys()};
  on_replicas_changed();
}

bool Replication::tells_effects() const {
  return !follows_primary() &&
         (dataset_.ids().needs_offsets() || log_.is_open() || log_.readers() != 0 || feed_.has_tap());
}

// Effects are told only where somebody may read them.
void Replication::refresh_feed() {
  const bool tell = tells_effects();
  parts_.dispatcher.set_effects(tell ? &feed_ : nullptr);
  parts_.keyspace.context().owed.collects_removals = tell;
  if (!tell) parts_.keyspace.context().owed.removals.clear();
}

ReplicationLog::Reader Replication::read_stream(ReplicaOnlyRanges& asides) {
  log_.note_asides_in(&asides);
  auto reader = log_.read_from(log_.end());
  refresh_feed();
  return reader;
}

void Replication::set_tap(EffectTap* tap) {
  feed_.set_tap(tap);
  refresh_feed();
}

void Replication::send_migration_marks(std::string_view text) {
  if (tells_effects()) feed_.add_capability(wire_words::kMigrationMarksAre, text);
}

void Replication::on_stream_left() {
  log_.note_asides_in(nullptr);
  refresh_feed();
}

void Replication::on_history_lost() {
  replicas_.disconnect_all("the replication history was discarded");
  dataset_.on_history_lost();
  refresh_feed();
}

void Replication::discard_history() { follows_primary() ? link_->discard_history() : on_history_lost(); }

void Replication::on_stale_reload() {
  if (!is_synchronous()) return;
  discard_history();
  owner_.on_keys_replaced();
}

std::optional<SavedBacklog> Replication::backlog_to_save() {
  if (!is_synchronous() || dataset_.file_id(log_.end()) != history_.id) return std::nullopt;
  return copy_backlog(history_, log_);
}

bool Replication::restore(const SavedBacklog& saved) {
  // The shard's other nodes may still be booting or loading their files.
  constexpr std::chrono::minutes kLongestStart{10};
  if (!restore_backlog(saved, history_, log_)) return false;
  kept_ = KeptBacklog{saved.bytes.size(), read_boot_clock() + kLongestStart};
  return true;
}

void Replication::on_backlog_freed() { dataset_.ids().advance(log_.end()); }

void Replication::on_backlog_created() {
  if (is_in_cluster()) dataset_.ids().advance(log_.end());
}

void Replication::change_id() { dataset_.ids().randomize(log_.end()); }

bool Replication::follow(std::string_view host, std::uint16_t port) {
  discards_after_loading_ = false;
  if (follows_primary() && link_->host() == host && link_->port() == port &&
      link_->token() == owner_.source_token()) {
    link_->stay();
    return false;
  }
  const bool was_primary = !follows_primary();
  dataset_.ids().on_following(log_.end());
  // A replica keeps a backlog too: it may be promoted, and others may follow it.
  log_.open();
  if (was_primary) {
    replicas_.break_off_waits();
    // During FAILOVER the target is not a primary yet, and would redirect the clients back here.
    if (!handover_.is_under_way()) replicas_.redirect_blocked_clients(host, port);
    parts_.logger.notice(fmt::format(
        "Turning into a replica of {}:{}; trying a partial resync from offset {} of replication ID {}", host,
        port, log_.end().value, history_.id.view()));
  }
  parts_.logger.set_role('S');
  primary_oldest_peer_ = PeerAge::kCurrent;
  link_->follow(std::string(host), port);
  owner_.on_following({.host = std::string(host), .port = port});
  refresh_feed();
  owner_.on_replication_changed();
  return true;
}

void Replication::stop_following() {
  if (!follows_primary()) return;
  const std::string primary = fmt::format("{}:{}", link_->host(), link_->port());
  if (!link_->stop()) return;  // later
  has_never_had_link_ = false;
  replicas_.inherit_oldest_peer(std::exchange(primary_oldest_peer_, PeerAge::kCurrent), primary);
  owner_.on_following({});
  const ReplicationId previous = history_.id;
  if (is_in_cluster()) {
    (void)dataset_.ids().follow_grant(owner_.id_grant(), log_.end());
    applied_hold_ = {dataset_.ids().is_holding(), dataset_.ids().may_expire_keys()};
  } else {
    history_.branch(random_, log_.end());
  }
  parts_.logger.notice(
      previous == history_.id
          ? "This node is a master now"
          : fmt::format(
                "This node is a master now. Its previous replication ID {} ends at offset {}; the new ID is {}",
                previous.view(), log_.end().value, history_.id.view()));
  // A replica that follows from now on may have written the stream so far itself, and have selected no
  // database as its reader.
  feed_.forget_database();
  // Until this node writes, it can still lose the role to a member that has more of the same stream.
  if (parts_.config->has_group_name()) resumed_db_ = link_->selected_db();
  // The replicas come back and are told the new history's id.
  replicas_.disconnect_all("this node is a primary now");
  refresh_feed();
  if (discards_after_loading_) discard_data();
  owner_.on_replication_changed();
}

void Replication::on_new_data(const ReplicationId& id, ReplOffset offset, const RdbFacts& facts) {
  replicas_.disconnect_all("a full sync replaced this node's dataset");
  owner_.on_stream_restarts();
  dataset_.on_replaced(stored_position(id, offset, facts), is_in_cluster());
  primary_oldest_peer_ = PeerAge::kCurrent;
  primary_commit_offset_.reset();
  log_.restart(offset);
  log_.open();
  owner_.on_new_data(facts);
}

// Takes over the primary's list, because its replicas become this node's after a failover. So does the
// primary itself. A Redis primary outside a cluster is left out, because it is usually being replaced.
void Replication::on_primary_module_peers(std::string_view text) {
  if (!link_->is_up()) return;
  ModulePeers peers = ModulePeers::decode(text);
  const PrimaryModules& primary = link_->primary_modules();
  if (const NodeId id = owner_.source_id(); !id.is_none()) {
    peers.set(id.view(), primary.lacked);
  } else if (primary.is_valkey_or_older_skein) {
    peers.set(link_->remote_address(), primary.lacked);
  }
  replicas_.update_module_peers(std::move(peers));
}

void Replication::on_link_changed() {
  if (link_->is_up()) has_never_had_link_ = false;
  on_primary_module_peers({});
  if (handover_.state() == Handover::State::kInProgress && link_->is_up()) {
    replicas_.redirect_blocked_clients(link_->host(), link_->port());
    end_failover("");
  }
  owner_.on_replication_changed();
}

void Replication::serve_replica(Session& session, const SyncRequest& request) {
  replicas_.serve(session, request);
}

void Replication::on_acknowledged(Session& session, ReplOffset offset, std::optional<ReplOffset> aof) {
  replicas_.on_acknowledged(session, offset, aof, parts_.facts.now.mono);
  owner_.on_acknowledged();
  // Writers wait for it. Not from inside the replica's call, whose link a change of role may end.
  if (handover_.state() != Handover::State::kWaitingForSync) return;
  asio::post(parts_.loop, [this] {
    if (handover_.state() == Handover::State::kWaitingForSync) judge_failover(read_boot_clock());
  });
}

ReplOffset Replication::ask_for_last_acknowledgements() {
  if (follows_primary() || dataset_.ids().is_holding()) return log_.end();
  tell_owed_removals();
  const ReplOffset last = log_.end();
  feed_.ask_acknowledgements();
  replicas_.flush();
  return last;
}

void Replication::resume_primary_stream() { link_->resume(); }

void Replication::acknowledge_to_primary() { link_->acknowledge(); }

std::string_view Replication::listener_key() const { return link_->listener_key(); }

std::uint64_t Replication::acknowledged_by(const Session& session) {
  return replicas_.acknowledged_by(session.written);
}

Replication::Keepers Replication::kept_by(const Session& session) {
  return replicas_.kept_by(session.written);
}

void Replication::on_file_kept(std::optional<ReplOffset> until) {
  replicas_.on_file_kept(until);
  link_->on_file_kept(until);
}

void Replication::ask_for_offsets() { replicas_.ask_for_offsets(); }

bool Replication::stream_is_held() const { return handover_.is_under_way() || owner_.writers_wait(); }

void Replication::on_end_of_turn() {
  if (!parts_.keyspace.context().owed.removals.empty()) tell_owed_removals();
  if (replicas_.count() > 0) keep_uncommitted();
  replicas_.flush();
}

void Replication::on_cron(Now now) {
  if (reserve_until_ && now.mono >= *reserve_until_) reserve_until_.reset();
  update_reserve();
  keep_uncommitted();
  link_->on_cron(now);
  replicas_.on_cron(now);
  if (handover_.is_under_way()) judge_failover(now.mono);
  input_rate_.sample(link_->bytes_in(), now.mono);
  output_rate_.sample(replicas_.bytes_out(), now.mono);
}

void Replication::keep_alive(MonoTime now) {
  replicas_.keep_alive(now);
  link_->keep_alive(now);
}

void Replication::apply_settings() {
  log_.set_backlog(parts_.config->repl_backlog_size);
  link_->apply_settings();
  replicas_.apply_settings();
}

void Replication::tell_removal_of(Slot slot) {
  // If a crash brought these keys back, redis-cli --cluster fix would move them to the slot's new owner.
  if (!parts_.config->save.empty() && parts_.keyspace.db(0).count_in_slot(slot) > 0)
    parts_.snapshots.schedule_save();
  if (!tells_effects()) return;
  parts_.keyspace.db(0).walk_slot(slot, [&](const Entry& entry) {
    const std::string_view removal[] = {"DEL", entry.key()};
    feed_.add(0, removal);
  });
}

void Replication::discard_data() {
  discards_after_loading_ = follows_primary();
  flush_dataset();
  if (!discards_after_loading_) overwrite_own_dump();
}

void Replication::flush_dataset() {
  static constexpr std::string_view kFlushKeys[] = {"FLUSHALL"};
  static constexpr std::string_view kFlushFunctions[] = {"FUNCTION", "FLUSH"};
  owner_.free_later(parts_.keyspace.flush(-1));
  if (follows_primary()) return;
  parts_.dispatcher.tell(0, kFlushKeys, nullptr);
  if (!parts_.keyspace.libraries().all().empty()) {
    parts_.keyspace.libraries().clear();
    parts_.dispatcher.tell(0, kFlushFunctions, nullptr);
  }
}

// A full sync leaves an RDB file even without save points, and the next start would load it. A file that an
// operator has put there is left alone.
void Replication::overwrite_own_dump(bool keeps_old) {
  if (parts_.snapshots.is_saving()) parts_.snapshots.cancel();
  const std::string dump = parts_.snapshots.path();
  if (parts_.config->dbfilename.empty() || !FileStamp::of(dump) || parts_.snapshots.dumps().is_foreign(dump))
    return;
  if (keeps_old) {
    const auto retired = retire_file(dump);
    parts_.logger.notice(
        retired
            ? fmt::format(
                  "Renamed the RDB file from before CLUSTER RESET to {}. Delete it once the other nodes have saved its keys",
                  *retired)
            : "Overwriting the RDB file from before CLUSTER RESET: " + retired.error().message());
  }
  if (parts_.snapshots.save()) return;
  parts_.logger.warning(fmt::format(
      "Could not overwrite {} after CLUSTER RESET. A restart may load the old keys; fix the error and run SAVE.",
      dump));
}

void Replication::tell_owed_removals() { skein::tell_owed_removals(parts_.keyspace.context(), feed_); }

void Replication::stop() {
  link_->end();
  replicas_.end_waits();
  replicas_.disconnect_all("this node is shutting down");
}

bool Replication::has_enough_replicas(Now now) const {
  const Settings& settings = parts_.config.settings();
  if (settings.min_replicas_to_write == 0 || settings.min_replicas_max_lag.count() == 0 || follows_primary())
    return true;
  return replicas_.good_count(now) >= static_cast<std::uint64_t>(settings.min_replicas_to_write);
}

std::optional<std::size_t> Replication::replicas_in_sync(Now now) const {
  // With a limit of 0 nobody counts as heard lately.
  if (follows_primary() || parts_.config->min_replicas_max_lag.count() == 0) return std::nullopt;
  return replicas_.good_count(now);
}

void Replication::describe_snapshot(RdbFacts& facts) {
  StoredPosition stored = dataset_.describe_snapshot(follows_primary());
  // Without a backlog, the offset ignores writes. Only a cluster's replication IDs make up for that.
  if (!stored.is_exact && !is_in_cluster()) return;
  const History::Former former = stored.former.value_or(History::Former{});
  (stored.is_exact ? facts.replication : facts.unsealed_end) =
      RdbFacts::Replication{stored.id, stored.offset, std::max(selected_db(), 0), former.id, former.until};
  if (stored.is_exact) facts.last_write = stored.last_write;
  facts.ancestry = std::move(stored.ancestry);
}

ReplicationFacts Replication::replication_facts() {
  const Now now = parts_.facts.now;
  const DatasetHistory::Info info = dataset_.info();
  ReplicationFacts facts;
  facts.id = history_.id;
  if (history_.former) {
    facts.former_id = history_.former->id;
    facts.former_until = history_.former->until.value + 1;
  }
  facts.offset = log_.end();
  facts.last_write = info.last_write;
  if (info.origin) {
    facts.origin_id = info.origin->id;
    facts.origin_offset = info.origin->until;
  }
  facts.backlog_active = log_.is_open();
  facts.backlog_size = parts_.config->repl_backlog_size;
  facts.backlog_first_byte = log_.is_open() ? log_.backlog_start().value + 1 : 0;
  facts.backlog_length = log_.is_open() ? log_.backlog_length() : 0;
  facts.log_memory = log_.memory();
  facts.memory_beyond_backlog = log_.memory_beyond_backlog();
  facts.failover_state = name_of(handover_.state());
  if (follows_primary()) {
    ReplicationFacts::Primary primary;
    primary.host = link_->host();
    primary.port = link_->port();
    link_->fill(primary, now);
    facts.primary = std::move(primary);
  }
  replicas_.fill(facts, now);
  facts.net_input_bytes = link_->bytes_in();
  facts.input_kbps = input_rate_.per_second() / 1024;
  facts.output_kbps = output_rate_.per_second() / 1024;
  return facts;
}

Result<void> Replication::begin_failover(const FailoverRequest& request) {
  if (handover_.is_under_way()) return Error("ERR FAILOVER already in progress.");
  if (follows_primary()) return Error("ERR FAILOVER is not valid when server is a replica.");
  if (replicas_.count() == 0) return Error("ERR FAILOVER requires connected replicas.");
  if (request.force && (request.host.empty() || request.timeout.count() == 0)) {
    return Error("ERR FAILOVER with force option requires both a timeout and target HOST and IP.");
  }
  if (!request.host.empty()) {
    const ReplicationFacts facts = replication_facts();
    const auto found = std::find_if(facts.replicas.begin(), facts.replicas.end(), [&](const auto& replica) {
      return replica.ip == request.host && replica.port == request.port;
    });
    if (found == facts.replicas.end()) return Error("ERR FAILOVER target HOST and PORT is not a replica.");
    if (!found->is_online) return Error("ERR FAILOVER target replica is not online.");
  }
  parts_.logger.notice("FAILOVER requested: pausing writes until a replica has caught up");
  owner_.pause_writers(true);
  parts_.dispatcher.hold_redirects(true);
  feed_.ask_acknowledgements();
  handover_.begin(
      {.host = request.host, .port = request.port, .force = request.force, .timeout = request.timeout},
      parts_.facts.now.mono);
  return {};
}

Result<void> Replication::abort_failover() {
  if (!handover_.is_under_way()) return Error("ERR No failover in progress.");
  const bool demoted = handover_.state() == Handover::State::kInProgress;
  end_failover("Failover manually aborted");
  if (demoted) stop_following();
  return {};
}

void Replication::judge_failover(MonoTime now) {
  if (handover_.state() == Handover::State::kInProgress) {
    // The replica does not take over: it is gone, refuses, or wants a full sync.
    if (!link_->is_asking_to_take_over() && !link_->is_up()) {
      end_failover("Failover target rejected psync request");
      stop_following();
    }
    return;
  }
  ReplicationFacts facts;
  replicas_.fill(facts, {now, parts_.facts.now.wall});
  std::vector<HandoverCandidate> candidates;
  for (auto& replica : facts.replicas) {
    candidates.push_back({std::move(replica.ip), replica.port, replica.has_data_set, replica.offset});
  }
  switch (handover_.judge(candidates, log_.end(), now)) {
    case FailoverCommandVerdict::kWait: return;
    case FailoverCommandVerdict::kTimedOut: end_failover("Replica never caught up before timeout"); return;
    case FailoverCommandVerdict::kGo: break;
  }
  const HandoverCandidate& target = handover_.target();
  // By force, a replica that lags.
  if (!target.has_data_set) {
    parts_.logger.warning(fmt::format(
        "Failover to replica {}:{} time out exceeded, failing over. Writes that it has not received are lost.",
        target.host, target.port));
  }
  parts_.logger.notice(fmt::format("Failover target {}:{} is being promoted", target.host, target.port));
  (void)follow(target.host, target.port);
  link_->ask_to_take_over();
}

// Writers go on: as clients of a primary again, or refused by a replica.
void Replication::end_failover(std::string_view why) {
  if (!why.empty()) parts_.logger.notice(fmt::format("Failover aborted: {}", why));
  handover_.end();
  parts_.dispatcher.hold_redirects(false);
  owner_.pause_writers(false);
}

bool Replication::hand_over_to(const SyncRequest& request) {
  if (request.id != history_.id.view()) return false;
  parts_.logger.notice("MASTER MODE enabled (failover request from its primary)");
  stop_following();
  return !follows_primary();
}

}  // namespace skein
