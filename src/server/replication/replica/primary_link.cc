#include <skein/server/replication/primary_link.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/base/random.h>
#include <skein/base/secrets.h>
#include <skein/base/successor_check.h>
#include <skein/base/text.h>
#include <skein/base/wire_words.h>
#include <skein/config/config.h>
#include <skein/resp/request_text.h>
#include <skein/server/clients/turn.h>
#include <skein/server/snapshots/snapshots.h>
#include <skein/session/session_registry.h>

namespace skein {

namespace {

constexpr std::size_t kReadAtOnce = 64 * 1024;
// A turn executes this long before everybody else gets theirs.
constexpr microseconds kSlice{1000};
// A primary that does not read is told nothing more: acknowledgements replace each other.
constexpr std::size_t kMaxUnsent = 64 * 1024;
// The snapshot for a crashed primary waits while this much of it is unsent.
constexpr std::size_t kMaxUnsentDataset = std::size_t{1} << 20;
constexpr std::size_t kUsualAckBytes = 128;
constexpr std::size_t kMostAckWords = 13;

std::string name_of(const std::string& host, std::uint16_t port) { return fmt::format("{}:{}", host, port); }

}  // namespace

PrimaryLink::PrimaryLink(Parts parts, Owner& owner)
    : parts_(parts),
      owner_(owner),
      listener_key_(secret_hex(kListenerKeyDigits).value_or("")),
      link_(settings_of_link()),
      stream_({.settings = parts.config.settings(),
               .keyspace = parts.keyspace,
               .dispatcher = parts.dispatcher,
               .log = parts.log,
               .facts = parts.facts,
               .logger = parts.logger,
               // A synchronous replica keeps its vote, and stops acknowledging instead. If kept copies fill
               // the disk, Redis would have had the space.
               .survives_disk_errors = [this] { return !token().empty() || parts_.node.copies_fill_disk(); }},
              [this] { close_later(); }) {}

PrimaryLinkMachine::Settings PrimaryLink::settings_of_link() const {
  const Settings& settings = parts_.config.settings();
  return {.user = settings.masteruser,
          .password = settings.effective_masterauth(),
          .listening_port = settings.replica_announce_port != 0 ? settings.replica_announce_port
                                                                : settings.replication_port(),
          .announced_ip = settings.replica_announce_ip,
          .timeout = as_timeout(settings.repl_timeout),
          .may_be_promoted = settings.is_on_bus() || settings.replica_priority != 0,
          .is_password_implied = settings.masterauth_follows_requirepass(),
          .listener_key = listener_key_,
          .offers_recovery = !settings.bus_decides_role()};
}

// Outside a cluster the port is the operator's to name, so the link stays until he has.
void PrimaryLink::apply_settings() {
  was_writable_ = was_writable_ || (!host_.empty() && may_diverge(parts_.config.settings()));
  link_.set(settings_of_link());
  const Settings& settings = parts_.config.settings();
  if (!settings.bus_decides_role() || socket_ == nullptr) return;
  if (!socket_->stream().is_open() || socket_->stream().is_plain() != settings.tls_replication) return;
  asio::post(parts_.loop, [weak = weak_from_this(), socket = socket_] {
    const auto self = weak.lock();
    if (self == nullptr || self->socket_ != socket) return;
    self->handle(self->link_.on_lost("tls-replication has changed", read_boot_clock()));
  });
}

std::optional<PrimaryLinkMachine::Place> PrimaryLink::place() const {
  if (history_lost_ || parts_.history.id.is_none()) return std::nullopt;
  return PrimaryLinkMachine::Place{parts_.history.id, parts_.log.end(),
                                   has_diverged() ? std::nullopt : std::optional(parts_.log.last_write())};
}

void PrimaryLink::follow(std::string host, std::uint16_t port) {
  const bool later = leave_later(Leaving::kForAnother);
  if (!later) end();
  host_ = std::move(host);
  port_ = port;
  if (later) return;
  history_lost_ = false;
  has_had_data_ = false;
  link_.set(settings_of_link());
  link_.set_token(parts_.node.source_token());
  was_writable_ = was_writable_ || may_diverge(parts_.config.settings());
  handle(link_.follow(name_of(host_, port_), read_boot_clock()));
}

bool PrimaryLink::stop() {
  if (leave_later(Leaving::kForNobody)) return false;
  was_writable_ = false;
  end();
  return true;
}

void PrimaryLink::stay() {
  // Where it leads to now nobody remembers: anew.
  if (leaving_ != Leaving::kNot) leaving_ = Leaving::kForAnother;
}

bool PrimaryLink::leave_later(Leaving how) {
  if (sync_ == nullptr || !sync_->is_loading()) return false;
  if (leaving_ == Leaving::kNot) {
    parts_.logger.notice("This node will disconnect from its primary once the dataset has finished loading.");
  }
  leaving_ = how;
  return true;
}

void PrimaryLink::end() {
  leaving_ = Leaving::kNot;
  asking_to_take_over_ = false;
  handle(link_.stop());
  host_.clear();
  port_ = 0;
}

PrimaryLink::~PrimaryLink() {
  shut_ = true;
  end_session();
  if (socket_ != nullptr) socket_->close();
  socket_.reset();
  sync_.reset();
  jobs_.reset();
  stream_.reset();
}

void PrimaryLink::ask_to_take_over() {
  asking_to_take_over_ = true;
  link_.ask_to_take_over();
}

void PrimaryLink::select_db(int db) {
  if (db >= 0 && db < parts_.keyspace.count()) stream_.session().db = db;
}

// Returns the offset that may count for a synchronous commit. With `appendfsync always` that is what the AOF
// has synced, so that the write also survives a crash of every member.
std::optional<ReplOffset> PrimaryLink::safe_offset() const {
  if (token().empty() || has_diverged()) return std::nullopt;
  if ((parts_.facts.gates & gate::kDisk) != 0 && !parts_.config->replica_ignore_disk_write_errors &&
      !parts_.node.copies_fill_disk())
    return std::nullopt;
  const ReplOffset end = std::min(parts_.log.end(), parts_.node.seal_limit(token()));
  if (!parts_.config->appendonly || parts_.config->appendfsync != AppendFsync::kAlways) return end;
  return file_kept_ == kNothingKept ? std::nullopt : std::min(file_kept_, std::optional(end));
}

StreamProgress PrimaryLink::progress() const {
  const ReplOffset end = parts_.log.end();
  return {.received = end + static_cast<std::int64_t>(stream_.pending()),
          .applied = end,
          .safe = safe_offset()};
}

// The primary's clients are waiting, so a member does not wait to be asked.
void PrimaryLink::acknowledge_progress() {
  if (!token().empty() && link_.acknowledges() && ack_pacer_.is_due(progress(), read_boot_clock()))
    acknowledge();
}

void PrimaryLink::leave_in_sync_set() {
  if (!token().empty()) close_stream("this node is shutting down");
}

void PrimaryLink::close_stream(const char* reason) {
  if (link_.is_streaming()) handle(link_.on_lost(reason, read_boot_clock()));
}

void PrimaryLink::discard_history() {
  forget_history();
  if (!is_syncing()) handle(link_.on_lost("this node's data has changed", read_boot_clock()));
}

void PrimaryLink::acknowledge() {
  if (!link_.acknowledges() || socket_ == nullptr || socket_->unsent() > kMaxUnsent) return;
  stream_.note_executed();
  const ReplOffset end = parts_.log.end();
  const Digits offset(end.value);
  const Digits kept(file_kept_.value_or(kNothingKept).value);
  std::vector<std::string_view> words;
  words.reserve(kMostAckWords);
  words.assign({"REPLCONF", "ACK", offset});
  if (file_kept_) {
    words.insert(words.end(), {"FACK", kept});
    owes_kept_ = *file_kept_ < end ? std::optional(end) : std::nullopt;
  }
  const StreamProgress reported = progress();
  ack_pacer_.on_sent(reported, read_boot_clock());
  const Digits safe(reported.safe.value_or(end).value);
  const Digits received(reported.received.value);
  if (reported.safe) words.insert(words.end(), {"SACK", safe, "RECV", received});
  // A Skein as our primary writes nothing that our own replicas cannot hold. Others pass the words over.
  const PeerAge oldest = parts_.facts.oldest_replica;
  const std::string told = holds_field_expiries(oldest)
                               ? ""
                               : std::string(wire_words::kOldestPeerIs) + std::string(name_of(oldest));
  const ModuleSet lacked = parts_.facts.lacked_by_connected_replicas;
  const std::string lacked_word =
      lacked.empty() ? "" : std::string(wire_words::kReplicasLack) + lacked.names();
  if (!lacked.empty()) words.insert(words.end(), {"capa", lacked_word});
  if (!holds_field_expiries(oldest)) words.insert(words.end(), {"capa", told});
  std::string request;
  request.reserve(kUsualAckBytes);
  request_text::append(request, words);
  socket_->send_quietly(request);
}

void PrimaryLink::on_file_kept(std::optional<ReplOffset> until) {
  file_kept_ = until;
  if (owes_kept_ && until && *until >= *owes_kept_) acknowledge();
  acknowledge_progress();
}

// CLIENT PAUSE and a synchronous failover keep the primary's writes waiting. The cron finds that the pause
// has ended.
bool PrimaryLink::is_paused() const {
  return parts_.facts.pause_until != MonoTime{} || awaits_failover() || parts_.snapshots.pauses_writes();
}

bool PrimaryLink::awaits_failover() const { return !token().empty() && parts_.node.holds_stream(token()); }

void PrimaryLink::report_long_pause(MonoTime now) {
  constexpr seconds kUsualPause{2};
  const bool is_waiting = link_.is_streaming() && awaits_failover();
  awaits_failover_since_ = is_waiting ? std::optional(awaits_failover_since_.value_or(now)) : std::nullopt;
  const bool is_long = is_waiting && now - awaits_failover_since_.value_or(now) >= kUsualPause;
  if (!std::exchange(is_pause_long_, is_long) && is_long) {
    parts_.logger.warning(fmt::format(
        "Not applying the writes of {}, because that primary has been replaced. This replica is not connected "
        "to the new primary yet. Run CLUSTER DOCTOR for the cause",
        name_of(host_, port_)));
  }
}

void PrimaryLink::on_cron(Now now) {
  report_long_pause(now.mono);
  if (was_writable_ && !token().empty() && link_.is_streaming() && !may_diverge(parts_.config.settings()) &&
      !parts_.turn.is_held()) {
    parts_.logger.notice(
        "This replica was writable or evicted keys. Requesting a full sync, so that it can join the in-sync set.");
    forget_history();
    handle(link_.on_lost("", now.mono));
  }
  if (link_.is_streaming() && stream_.has_work())
    link_.note_heard(now.mono);  // its socket is not read meanwhile
  handle(link_.on_tick(now.mono));
}

void PrimaryLink::resume() {
  if (link_.is_streaming() && stream_.has_work() && !executing_later_) execute_later();
}

void PrimaryLink::keep_alive(MonoTime now) {
  if (!link_.is_streaming()) return;
  link_.note_heard(now);
  on_cron({.mono = now});
}

void PrimaryLink::on_socket_up() {
  socket_->stream().options().set_keep_alive(parts_.config->tcp_keepalive);
  connected_ = true;
  if (buffer_.empty()) buffer_.resize(kReadAtOnce);
  // The source may change while its address stays.
  link_.mean(parts_.node.source_id(), parts_.node.own_id());
  handle(link_.on_connected(read_boot_clock()));
}

void PrimaryLink::on_socket_read(std::string_view bytes) {
  // A read that was under way may bring a whole data set.
  if (parts_.turn.is_held() && !link_.is_streaming()) [[unlikely]] {
    return parts_.turn.postpone([weak = weak_from_this(), socket = std::weak_ptr(socket_), bytes] {
      const auto self = weak.lock();
      if (self != nullptr && self->socket_ != nullptr && self->socket_ == socket.lock())
        self->on_socket_read(bytes);
    });
  }
  reading_ = false;
  bytes_in_ += bytes.size();
  const MonoTime now = read_boot_clock();
  if (link_.is_streaming()) {
    stream_.commit(bytes.size());
    link_.note_heard(now);
    go_on();
    return;
  }
  handle(link_.on_bytes({buffer_.data(), bytes.size()}, place(), now));
}

void PrimaryLink::on_socket_down(const std::string& why) { handle(link_.on_lost(why, read_boot_clock())); }

void PrimaryLink::handle(const PrimaryLinkMachine::Effects& effects) {
  if (shut_) return;
  carry_out(effects);
  tell_changes();
  go_on();
}

void PrimaryLink::carry_out(const PrimaryLinkMachine::Effects& effects) {
  const std::uint64_t round = round_;
  for (const LinkEffect& effect : effects) {
    // An effect that was carried out has ended the round that the remaining effects are about.
    if (round != round_) return;
    std::visit([this](const auto& one) { carry_out(one); }, effect);
  }
}

void PrimaryLink::carry_out(const link_effect::Connect&) {
  socket_ = std::make_shared<RespClient>(parts_.loop.get_executor(), this);
  const Settings& settings = parts_.config.settings();
  socket_->connect(host_, port_, {.source = settings.bind_source_addr, .uses_tls = settings.tls_replication});
}

void PrimaryLink::carry_out(const link_effect::Close&) {
  if (std::exchange(is_sending_dataset_, false)) parts_.snapshots.cancel();
  if (socket_ != nullptr) socket_->close();
  socket_.reset();
  connected_ = reading_ = false;
  end_session();
  stream_.reset();
}

void PrimaryLink::carry_out(const link_effect::Send& effect) {
  if (socket_ != nullptr && socket_->unsent() <= kMaxUnsent) socket_->send(effect.bytes);
}

void PrimaryLink::carry_out(const link_effect::BeginFullSync& effect) {
  // A primary that knows SYNC alone has no histories: this state of its gets a name of ours.
  sync_id_ = effect.id ? *effect.id : History::begin(*std::make_unique<Random>(Random::from_system())).id;
  sync_offset_ = effect.offset;
  if (jobs_ == nullptr) jobs_ = std::make_unique<JobThread>(parts_.loop);
  sync_ = std::make_shared<FullSync>(FullSync::Parts{.config = parts_.config,
                                                     .keyspace = parts_.keyspace,
                                                     .snapshots = parts_.snapshots,
                                                     .loading = parts_.loading,
                                                     .logger = parts_.logger,
                                                     .jobs = *jobs_,
                                                     .node = parts_.node,
                                                     .turn = parts_.turn},
                                     FullSync::Source{.length = effect.length,
                                                      .id = sync_id_,
                                                      .offset = sync_offset_,
                                                      .is_same_history =
                                                          place() && parts_.history.id == sync_id_},
                                     read_wall_clock());
  if (const auto begun = sync_->begin(); !begun)
    fail_sync(SyncFailure::kInterrupted, begun.error().message());
}

void PrimaryLink::carry_out(const link_effect::Payload& effect) {
  if (sync_ == nullptr) return;
  if (const auto taken = sync_->take(effect.bytes); !taken)
    fail_sync(sync_->trouble(), taken.error().message());
}

void PrimaryLink::carry_out(const link_effect::PayloadComplete&) {
  if (sync_ == nullptr) return;
  payload_complete_ = read_boot_clock();
  const auto sync = sync_;  // it may be over when this returns
  sync->complete([this](FullSync::Installed installed) { on_installed(std::move(installed)); });
}

void PrimaryLink::carry_out(const link_effect::AbandonFullSync&) { sync_.reset(); }

void PrimaryLink::fail_sync(SyncFailure trouble, const std::string& why) {
  ++round_;
  carry_out(link_.on_sync_failed(trouble, why, read_boot_clock()));
}

// A copy: whose it is goes first.
// NOLINTNEXTLINE(performance-unnecessary-value-param)
void PrimaryLink::on_installed(FullSync::Installed installed) {
  // The full sync ends here, whatever became of it; this function is called from inside the FullSync.
  const auto sync = std::exchange(sync_, nullptr);
  if (installed.data_lost) {
    data_lost_ = true;
    forget_history();
  }
  if (leaving_ != Leaving::kNot) {
    if (installed.outcome) {
      new_data(installed.facts);
    } else {
      parts_.logger.warning(
          fmt::format("The data set could not be loaded: {}", installed.outcome.error().message()));
    }
    if (leaving_ == Leaving::kForNobody) {
      owner_.on_may_leave();
    } else {
      follow(std::string(host_), port_);
    }
    tell_changes();
    return;
  }
  if (!installed.outcome) {
    fail_sync(installed.trouble, installed.outcome.error().message());
    tell_changes();
    return;
  }
  new_data(installed.facts);
  handle(link_.on_installed(read_boot_clock()));
}

void PrimaryLink::new_data(const RdbFacts& facts) {
  history_lost_ = data_lost_ = false;
  was_writable_ = may_diverge(parts_.config.settings());
  // Should the connection have ended while the set was loaded, it is as old as its last byte.
  if (!has_had_data_) down_since_ = payload_complete_;
  has_had_data_ = true;
  stream_.note_new_data();
  stream_.session().db = 0;
  if (facts.replication) select_db(facts.replication->selected_db);
  owner_.on_new_data(sync_id_, sync_offset_, facts);
}

void PrimaryLink::forget_history() {
  history_lost_ = true;
  owner_.on_history_lost();
}

void PrimaryLink::carry_out(const link_effect::Continue& effect) {
  owner_.on_continued(effect);
  if (!effect.recovery_points.empty()) parts_.node.follow_recovery_points(effect.recovery_points);
}

void PrimaryLink::carry_out(const link_effect::Stream& effect) { stream_.append(effect.bytes); }
void PrimaryLink::carry_out(const link_effect::Acknowledge&) { acknowledge(); }

void PrimaryLink::carry_out(const link_effect::TakeOverAnswered& effect) {
  // Taken, the answer is complete when the link is up; a full sync may come before that.
  if (!effect.taken) asking_to_take_over_ = false;
}

// The link applies no stream meanwhile, so the snapshot has the position that was offered.
void PrimaryLink::carry_out(const link_effect::SendDataset&) {
  if (socket_ == nullptr) return;
  // The primary is down until it has the data, so a running save or rewrite must not delay this.
  parts_.snapshots.cancel();
  // Returns this link while the connection that has asked is still open.
  const auto link = [weak = weak_from_this(), socket = std::weak_ptr(socket_)] {
    auto self = weak.lock();
    if (self != nullptr && (self->socket_ == nullptr || self->socket_ != socket.lock())) self.reset();
    return self;
  };
  const auto on_bytes = [link](std::string_view bytes) {
    if (const auto self = link(); self != nullptr && !bytes.empty()) self->send_dataset_part(bytes);
  };
  const auto want_more = [link] {
    const auto self = link();
    return self == nullptr || self->socket_->unsent() < kMaxUnsentDataset;
  };
  const auto on_end = [link](const Result<void>& outcome) {
    const auto self = link();
    if (self == nullptr) return;
    self->is_sending_dataset_ = false;
    if (outcome) return self->send_dataset_part({});
    self->socket_->fail_later(RespClient::Failure::kWrite,
                              "the snapshot for the primary failed: " + outcome.error().message());
  };
  const auto begun =
      parts_.snapshots.snapshot_to_stream(parts_.snapshots.own_form(),
                                          {.on_bytes = on_bytes, .want_more = want_more, .on_end = on_end});
  is_sending_dataset_ = begun.has_value();
  if (!begun) on_end(begun);
}

void PrimaryLink::send_dataset_part(std::string_view bytes) {
  std::string request;
  request_text::append(request, {"REPLCONF", wire_words::kRecoveryData, bytes});
  socket_->send(request);
}

void PrimaryLink::on_socket_written() {
  if (!is_sending_dataset_) return;
  link_.note_heard(read_boot_clock());
  parts_.snapshots.resume_stream();
}

void PrimaryLink::carry_out(const link_effect::Say& effect) {
  if (effect.level == link_effect::Say::Level::kWarning) {
    parts_.logger.warning(effect.text);
  } else {
    parts_.logger.notice(effect.text);
  }
}

void PrimaryLink::go_on() {
  if (shut_ || !connected_ || reading_ || executing_later_ || link_.is_installing()) return;
  if (parts_.turn.is_held()) [[unlikely]]
    return execute_later();
  if (link_.is_streaming()) {
    if (stream_.has_work()) {
      if (!is_paused()) execute();
      return;
    }
    reading_ = true;
    socket_->read(stream_.room());
    return;
  }
  reading_ = true;
  socket_->read(buffer_);
}

void PrimaryLink::execute_later() {
  executing_later_ = true;
  const auto again = [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->executing_later_ = false;
    self->go_on();
  };
  parts_.turn.is_held() ? parts_.turn.postpone(again) : asio::post(parts_.loop, again);
}

void PrimaryLink::execute() {
  parts_.turn.begin();
  const auto outcome = stream_.run(kSlice);
  parts_.turn.end();
  if (shut_ || !link_.is_streaming()) return;
  acknowledge_progress();
  switch (outcome) {
    case PrimaryCalls::Outcome::kHungry: go_on(); return;
    case PrimaryCalls::Outcome::kMore: execute_later(); return;
    case PrimaryCalls::Outcome::kAbandoned:
      if (stream_.is_closed())
        handle(link_.on_lost("a replicated command closed the connection", read_boot_clock()));
      return;
    case PrimaryCalls::Outcome::kDamaged:
      parts_.logger.warning(fmt::format(
          "Protocol error in the stream of the primary ({}). Discarding the replication ID and requesting a full sync.",
          stream_.damage()));
      break;
    case PrimaryCalls::Outcome::kFailed:
      parts_.logger.warning(fmt::format(
          "A command from the primary cannot be applied ({}). Discarding the replication ID and requesting a full sync. "
          "If this happens again, stop the primary's clients from using that command.",
          stream_.damage()));
      break;
  }
  forget_history();
  handle(link_.on_stream_broken(stream_.damage(), read_boot_clock()));
}

void PrimaryLink::tell_changes() {
  if (was_up_ == is_up() && was_syncing_ == is_syncing()) return;
  if (was_up_ && !is_up()) down_since_ = std::exchange(killed_at_, std::nullopt).value_or(read_boot_clock());
  if (is_up() && !was_up_) {
    has_had_data_ = true;
    begin_session();
    if (!token().empty()) acknowledge();
  }
  was_up_ = is_up();
  was_syncing_ = is_syncing();
  if (was_up_) asking_to_take_over_ = false;
  owner_.on_link_changed();
}

// A client like others for who looks at them: CLIENT LIST shows it, CLIENT KILL ends it.
void PrimaryLink::begin_session() {
  end_session();
  stream_.begin_session(parts_.sessions.next_id());
  stream_.set_primary(link_.primary_modules());
  Session& session = stream_.session();
  session.address = socket_->stream().remote().text();
  session.local_address = socket_->stream().local().text();
  session.descriptor = socket_->stream().shown_number();
  session.created = session.last_active = read_boot_clock();
  parts_.sessions.add(session);
  registered_ = true;
}

void PrimaryLink::end_session() {
  if (std::exchange(registered_, false)) parts_.sessions.remove(stream_.session());
}

// The caller is walking the sessions: the link ends when that walk has finished.
void PrimaryLink::close_later() {
  if (is_up()) killed_at_ = read_boot_clock();
  asio::post(parts_.loop, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr || !self->stream_.is_closed()) return;
    self->handle(self->link_.on_lost("closed by a command", read_boot_clock()));
  });
}

// Names of keys may stand in it: nothing of them ends the field of INFO.
std::string PrimaryLink::one_line(std::string text) {
  for (char& c : text) {
    if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) c = '?';
  }
  return text;
}

std::string PrimaryLink::sync_trouble() const {
  return link_.patience().is_over(read_boot_clock()) ? std::string() : one_line(link_.patience().why());
}

milliseconds PrimaryLink::silence() const {
  // While one is left whose data set is being loaded, what was heard was heard of that one.
  if (!has_had_data_ || leaving_ == Leaving::kForAnother) return milliseconds::max();
  return std::chrono::duration_cast<milliseconds>(read_boot_clock() -
                                                  (is_up() ? link_.heard() : down_since_));
}

void PrimaryLink::fill(ReplicationFacts::Primary& facts, Now now) const {
  using Link = ReplicationFacts::Primary::Link;
  using Stage = PrimaryLinkMachine::Stage;
  const auto seconds_since = [&](MonoTime then) {
    return std::chrono::duration_cast<seconds>(now.mono - then).count();
  };
  switch (link_.stage()) {
    case Stage::kNone: facts.link = Link::kNone; break;
    case Stage::kWaiting: facts.link = Link::kConnect; break;
    case Stage::kConnecting: facts.link = Link::kConnecting; break;
    case Stage::kHandshake: facts.link = Link::kHandshake; break;
    case Stage::kSyncing: facts.link = Link::kSyncing; break;
    case Stage::kConnected: facts.link = Link::kConnected; break;
  }
  const std::int64_t silence = std::max<std::int64_t>(seconds_since(link_.heard()), 0);
  if (is_up()) facts.seconds_since_io = silence;
  facts.offset = parts_.log.end();
  facts.read_offset = parts_.log.end() + static_cast<std::int64_t>(stream_.pending());
  if (is_syncing()) {
    facts.sync_total = link_.payload_total();
    facts.sync_read = link_.payload_received();
    facts.seconds_since_sync_io = silence;
  }
  if (!is_up() && down_since_ != MonoTime{}) facts.link_down_seconds = seconds_since(down_since_);
  facts.lacking_writes = stream_.lacking_writes();
  if (is_pause_long_ && awaits_failover_since_)
    facts.paused_for = seconds{seconds_since(*awaits_failover_since_)};
  const SyncRetry& patience = link_.patience();
  if (patience.is_over(now.mono)) return;
  facts.sync_failures = patience.failures();
  facts.sync_failure = one_line(patience.why());
  if (const auto next = link_.next_attempt()) {
    facts.retry_seconds = std::max<std::int64_t>(std::chrono::ceil<seconds>(*next - now.mono).count(), 0);
  }
}

}  // namespace skein
