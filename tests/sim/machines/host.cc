#include "host.h"

#include <fmt/format.h>
#include <skein/cluster/bus/packet.h>

#include <algorithm>
#include <utility>

#include "rules/sync_rules.h"
#include "rules/witness.h"
#include "rules/write_rules.h"
#include "settings_store.h"

namespace skein::sim {

namespace {

constexpr std::string_view kConf = "nodes.conf";
constexpr std::string_view kTemporary = "nodes.conf.tmp";
// A full disk is tried again after this.
constexpr milliseconds kSaveRetry{100};
// Keys are synced to disk each second.
constexpr std::uint64_t kTicksPerSync = 10;
// The supervisor kills a process that has not exited by then.
constexpr milliseconds kStopLimit = CleanStop::kTimeout + milliseconds{800};
// CLUSTER FAILOVER FORCE can start elections for this long.
constexpr seconds kForcedFor{5};
constexpr seconds kSnapshotInterval{10};
// Where the world's calendar begins: some day in 2024.
constexpr UnixMillis kCalendarStart{1'717'200'000'000};

}  // namespace

Host::Host(World world, HostId id, std::string ip, NodeSettings settings, HostClocks clocks,
           std::uint64_t seed)
    : world_(world),
      id_(id),
      ip_(std::move(ip)),
      settings_(std::move(settings)),
      clocks_(clocks),
      random_(seed),
      machine_(world.network.add_machine(ip_, static_cast<std::uint16_t>(settings_.port + 10000))),
      data_(*this, world.queue, world.network, world.network.add_port(machine_, settings_.port),
            world.data_witness, seed + 2) {
  world_.witness.learn_address(ip_, settings_.port);
}

std::string Host::name() const { return fmt::format("node{}", id_.value); }

void Host::note(const std::string& line) { journal_().note(name() + " " + line); }

void Host::trace(const std::string& line) {
  if (journal_().is_tracing()) journal_().detail(name() + " says: " + line);
}

Now Host::now() const {
  const auto world = world_.queue.now().time_since_epoch();
  const auto up = nanoseconds{static_cast<std::int64_t>(static_cast<double>(world.count()) * clocks_.rate)};
  const auto wall = std::chrono::duration_cast<milliseconds>(world) + clocks_.wall_ahead;
  return {MonoTime{clocks_.up_before + up}, kCalendarStart + wall};
}

void Host::start() {
  if (is_up()) return;
  ++starts_;
  std::optional<SavedState> saved;
  if (const auto text = disk_.read(kConf)) {
    // What is read is acted on, so first it is made certain: the process that wrote it may
    // have been killed before it had synced.
    disk_.sync(kConf);
    disk_.sync_directory();
    durable_ = read_conf(*text);
    auto parsed = parse_nodes_conf(*text);
    if (!parsed) {
      journal_().violation(name() +
                           " cannot read the nodes.conf it wrote itself: " + parsed.error().message());
      return;
    }
    saved = std::move(*parsed);
  }
  auto [loaded, source] = files_.load();
  loads_snapshot_ = source == StartupSource::kRdb;
  note(saved ? fmt::format("starts again at offset {}, after stopping at {}", loaded.offset().value,
                           data_.data().offset().value)
             : "starts");
  started_at_ = world_.queue.now();
  world_.data_witness.writes().on_restart(*this, loaded);
  is_loading_ = loaded.total_keys() > 0 && load_time_ > nanoseconds{0};
  data_.start(loaded, replication_);
  if (const auto backlog = std::exchange(backlog_file_, std::nullopt)) data_.replication().restore(*backlog);
  data_.replication().set_loading(is_loading_);
  if (source == StartupSource::kAof) files_.save_snapshot(loaded);
  if (!is_loading_) files_.fsync(data_.data());
  snapshot_at_ = started_at_;
  node_ = std::make_unique<ClusterNode>(settings_, std::move(saved), Random(random_.next()), data_, now());
  node_id_ = node_->id();
  seal_.on_start();
  if (settings_store_) settings_store_->on_start();
  journal_().detail(fmt::format("{} has the ID {}", name(), node_id_.view()));
  if (is_loading_) {
    world_.queue.after(load_time_, [this, life = starts_] {
      if (life == starts_ && is_up()) when_running([this] { finish_loading(); });
    });
  } else {
    report_loaded_data();
  }
  world_.network.process_starts(machine_, *this);
  world_.network.process_starts(data_.machine(), data_);
  world_.witness.on_started(*this);
  followed_ = {};
  group_state_ = GroupState::kWaiting;
  bus_source_.reset();
  replicaof_ = replicaof_line_;
  world_.data_witness.on_started(*this);
  settle();
  tick_later();
}

void Host::finish_loading() {
  note("has loaded its file");
  is_loading_ = false;
  files_.fsync(data_.data());
  data_.replication().set_loading(false);
  report_loaded_data();
  settle();
}

// The server makes the same calls in RoleChanges::guard_against_data_loss.
void Host::report_loaded_data() {
  give_data_facts();
  const DataStamp loaded = data_.stamp();
  if (data_.total_keys() == 0 && !VersionedId::decode(loaded.id)) {
    node_->recovery.hold_back_without_data(now());
  } else if (node_->topology().self().is_primary()) {
    node_->recovery.compare_data({loaded.id, loaded.offset}, now());
  }
}

void Host::forget_process() {
  if (!is_loading()) stopped_at_ = world_.queue.now();
  is_loading_ = false;
  node_.reset();
  is_paused_ = false;
  when_resumed_.clear();
  targets_.clear();
  save_.reset();
  after_vote_ = nullptr;
  force_expires_ = {};
  last_forced_epoch_ = {};
  stop_.reset();
  data_.end();
}

void Host::kill() {
  if (!is_up()) return;
  note("is killed");
  files_.on_killed(data_.data());
  world_.network.process_ends(machine_);
  forget_process();
}

void Host::lose_power() {
  if (!is_up()) return;
  note("loses power");
  // The fsyncs of `appendfsync always` are simulated only while there is a seal. Otherwise they take no time.
  if (seal_.is_fsync_always() && !node_->sync.seal().may_be_on_disk()) files_.on_killed(data_.data());
  world_.network.power_fails(machine_);
  disk_.lose_power(random_);
  forget_process();
}

void Host::shut_down() {
  if (!is_running() || stop_) return;
  if (is_loading()) return kill();
  note("is told to end");
  stop_.emplace(*this).begin();
  world_.queue.after(kStopLimit, [this, life = starts_] {
    if (life == starts_) kill();
  });
}

void Host::carry_out(const HandoverEnded& effect) {
  if (stop_) stop_->on_handover_ended(effect);
}

void Host::stop_cleanly() {
  if (is_up() && !is_loading()) {
    files_.fsync(data_.data());
    if (files_.persistence() == Persistence::kSnapshots) save_snapshot();
    seal_.on_clean_stop();
    if (const insync::Record* record = node_->sync.shard_record(); record != nullptr && record->is_on)
      backlog_file_ = data_.replication().backlog_to_save();
  }
  kill();
}

void Host::set_persistence(Persistence persistence) {
  files_.set_persistence(persistence);
  seal_.set_fsync_always(persistence == Persistence::kAofAlways);
}

void Host::lose_data() {
  if (is_up()) return;
  note("has lost its keys");
  files_.replace_all(std::nullopt);
}

void Host::place_file(const Dataset& file) {
  restore_backup(file);
  placed_file_ = {starts_ + 1, file.offset()};
}

void Host::set_redis(bool runs_redis) {
  note(runs_redis ? "runs Redis from now on" : "runs Skein from now on");
  settings_.mark_packets = !runs_redis;
  settings_.sync_replication = runs_redis ? SyncMode::kNo : SyncMode::kAuto;
  // Redis ignores the shard records in nodes.conf, and omits them when it saves the file.
  std::string text = disk_.read(kConf).value_or("");
  constexpr std::string_view kVariable = " syncRecords ";
  if (const std::size_t at = text.find(kVariable); runs_redis && at != std::string::npos)
    install_conf(text.erase(at, text.find_first_of(" \n", at + kVariable.size()) - at));
}

void Host::revert_to_snapshot() {
  if (!is_up()) files_.remove_aof();
}

void Host::save_snapshot() {
  files_.save_snapshot(data_.data());
  snapshot_at_ = world_.queue.now();
}

void Host::set_clock_rate(double rate) {
  const MonoTime before = now().mono;
  clocks_.rate = rate;
  clocks_.up_before += before - now().mono;
}

ReadVerdict Host::admit_command(MonoTime arrived) {
  const ReadVerdict verdict = node_->sync.admit_command(arrived, now());
  // Only a command that waits has effects, such as the pings that ask for a lease.
  if (verdict != ReadVerdict::kRun) {
    for (const auto& effect : node_->take_effects())
      std::visit([this](const auto& what) { carry_out(what); }, effect);
  }
  return verdict;
}

void Host::take_request(WriteRequest request) {
  request.sent = world_.queue.now();
  world_.queue.after(world_.network.draw_delay(data_.machine()), [this,
                                                                  request = std::move(request)]() mutable {
    if (faults_.drops_clients) return;
    const bool is_refused = faults_.script_since || (faults_.refuses_writes && !request.is_read);
    if (is_up() && !is_refused)
      return when_running([this, request = std::move(request)] { data_.write(request); });
    if (request.reply) request.reply({WriteAnswer::kRefused, {}});
  });
}

void Host::give_data_facts() {
  DataStatus facts = data_.facts();
  facts.disk_fails = faults_.refuses_writes;
  facts.save_fails = save_ && has_save_failed_;
  facts.accept_fails = faults_.lacks_descriptors;
  facts.may_diverge = is_writable_;
  facts.is_placed_file = placed_file_ == std::pair(starts_, data_.data().offset());
  facts.is_busy = faults_.script_since.has_value();
  if (facts.is_busy)
    facts.script_time = std::chrono::duration_cast<milliseconds>(world_.queue.now() - *faults_.script_since);
  node_->on_data(std::move(facts), now());
}

void Host::on_sync_request(const DataPosition& position) {
  give_data_facts();
  node_->recovery.on_sync_request(position, now());
  settle();
}

bool Host::has_migration() const { return world_.data_witness.migrations().is_in_use(); }

void Host::settle_migration() {
  if (has_migration()) settle();
}

void Host::fsync_data() {
  files_.fsync(data_.data());
  settle();
}

void Host::data_has_come() {
  if (!node_->wants_data()) return;
  give_data_facts();
  settle();
}

template <typename Command>
bool Host::assign_slots(bool bumps_epoch, Command&& command) {
  if (!is_running()) return false;
  const bool holds_lease = now().mono < node_->write_lease_end();
  if (!node_->commands.may_assign_slots(holds_lease, now().mono)) return false;
  if (bumps_epoch && !node_->commands.prepare_epoch_bump()) return false;
  return operate(std::forward<Command>(command));
}

bool Host::set_slot(Slot slot, std::string_view action, const NodeId& other) {
  const auto number = std::to_string(slot.value);
  std::vector<std::string_view> args{number, action};
  if (!other.is_none()) args.push_back(other.view());
  const bool takes_slot = action == "node" && other == node_id();
  if (!assign_slots(takes_slot,
                    [&](ClusterNode& node, Now now) { return node.commands.set_slot(args, now); }))
    return false;
  world_.data_witness.on_operated(slot);
  world_.data_witness.writes().on_set_slot(*this, slot, action);
  return true;
}

bool Host::bump_epoch() {
  return assign_slots(true, [](ClusterNode& node, Now now) { return node.commands.bump_epoch(now); });
}

bool Host::fail_over(std::string_view option) {
  const std::string_view args[] = {option};
  is_in_takeover_ = option == "takeover";
  const bool is_accepted = operate([&](ClusterNode& node, Now now) {
    if (is_in_takeover_) world_.data_witness.on_ordered(*this);
    auto result =
        node.commands.failover(option.empty() ? OperatorCommands::Args{} : OperatorCommands::Args{args}, now);
    if (SyncRules* rules = world_.data_witness.sync_rules(); result && is_in_takeover_ && rules != nullptr)
      rules->on_takeover(*this);
    if (result) force_expires_ = option == "force" ? now.mono + kForcedFor : MonoTime{};
    return result;
  });
  is_in_takeover_ = false;
  return is_accepted;
}

PromotionKind Host::promotion_kind() const {
  if (is_in_takeover_) return PromotionKind::kTakenOver;
  if (!is_manual_election_) return PromotionKind::kElected;
  return node_->topology().self().config_epoch <= last_forced_epoch_ ? PromotionKind::kForced
                                                                     : PromotionKind::kCoordinated;
}

void Host::note_promotion(PromotionKind kind) const {
  const auto event = kind == PromotionKind::kTakenOver ? EventKind::kTakenOver
                     : kind == PromotionKind::kForced  ? EventKind::kForcedWon
                                                       : EventKind::kElectionWon;
  journal_().count(event);
  if (SyncRules* rules = world_.data_witness.sync_rules(); kind == PromotionKind::kForced && rules != nullptr)
    rules->on_forced_promotion(*this);
  journal_().note(
      fmt::format("{} is promoted with epoch {}", name(), node_->topology().self().config_epoch.value));
}

void Host::configure(const std::function<void(NodeSettings&)>& change) {
  change(settings_);
  if (!is_up()) return;
  when_running([this] {
    node_->on_settings(settings_, now());
    settle();
  });
}

void Host::share_settings(SettingsRules& rules) {
  settings_store_ = std::make_shared<SettingsStore>(*this, rules);
  configure([](NodeSettings& settings) { settings.shares_settings = true; });
}

void Host::pause() {
  if (!is_running()) return;
  note("is paused");
  is_paused_ = true;
}

void Host::resume() {
  if (!is_paused_) return;
  note("is resumed");
  is_paused_ = false;
  auto waiting = std::exchange(when_resumed_, {});
  const auto life = starts_;
  for (auto& action : waiting) {
    if (life != starts_ || !is_up()) return;
    when_running(std::move(action));
  }
}

void Host::move(std::string ip, std::uint16_t port) {
  if (is_up()) return;
  ip_ = std::move(ip);
  settings_.port = port;
  world_.network.move_machine(machine_, ip_, static_cast<std::uint16_t>(port + 10000));
  world_.network.move_machine(data_.machine(), ip_, port);
  world_.witness.learn_address(ip_, port);
  note(fmt::format("moves to {}:{}", ip_, port));
}

void Host::slow_disk(nanoseconds least, nanoseconds most) {
  least_disk_wait_ = least;
  most_disk_wait_ = most;
}

void Host::install_conf(const std::string& text) {
  disk_.write(kTemporary, Content(text));
  disk_.sync(kTemporary);
  disk_.rename(kTemporary, kConf);
  disk_.sync_directory();
}

void Host::revert_conf(const std::string& text) {
  install_conf(text);
  world_.witness.on_reverted(*this);
}

void Host::when_running(std::function<void()> action) {
  if (is_paused_) {
    when_resumed_.push_back(std::move(action));
  } else {
    action();
  }
}

void Host::tick_later() {
  // A loop that serves clients is late now and then.
  const auto late = random_.one_in(100) ? draw_between(random_, nanoseconds{0}, milliseconds{60})
                                        : draw_between(random_, nanoseconds{0}, milliseconds{2});
  world_.queue.after(kClusterTick + late, [this, life = starts_] {
    if (life == starts_ && is_up()) when_running([this] { tick(); });
  });
}

void Host::tick() {
  journal_().count(EventKind::kTick);
  if (++ticks_ % kTicksPerSync == 0 && !is_loading()) files_.fsync(data_.data());
  if (world_.queue.now() - snapshot_at_ >= kSnapshotInterval) save_snapshot();
  data_.tick();
  give_data_facts();
  const std::uint64_t takeovers = node_->views.replacement_takeovers();
  node_->on_tick(now());
  is_in_takeover_ = node_->views.replacement_takeovers() != takeovers;
  if (is_in_takeover_) world_.data_witness.sync_rules()->on_takeover(*this);
  settle();
  is_in_takeover_ = false;
  if (stop_) stop_->update();
  if (is_up()) tick_later();
}

void Host::link_up(LinkId link) {
  when_running([this, link] {
    if (!targets_.contains(link)) return;
    node_->on_link_up(link, now());
    settle();
  });
}

void Host::link_down(LinkId link) {
  when_running([this, link] {
    targets_.erase(link);
    node_->on_link_down(link, now());
    settle();
  });
}

void Host::packet(const Arrival& arrival) {
  if (!is_paused_) return receive(arrival);
  when_running([this, arrival] { receive(arrival); });
}

void Host::receive(const Arrival& arrival) {
  // It was in the kernel's hands when the member closed the link.
  if (!arrival.link.is_inbound() && !targets_.contains(arrival.link)) return;
  // A batch of Pub/Sub messages has no effect on the protocols.
  if (is_message_batch(*arrival.bytes)) return;
  world_.witness.before_packet(*this, arrival);
  give_data_facts();
  const bool is_signed = settings_store_ && settings_store_->is_bus_signed;
  node_->on_packet({arrival.link, arrival.remote_ip, arrival.local_ip, is_signed}, *arrival.bytes, now());
  note_new_id();
  world_.witness.after_packet(*this, arrival);
  settle();
}

void Host::settle() {
  const auto life = starts_;
  const auto carry_out_effects = [&] {
    note_new_id();
    for (Effects effects = node_->take_effects(); !effects.empty(); effects = node_->take_effects()) {
      for (const auto& effect : effects) {
        std::visit([this](const auto& what) { carry_out(what); }, effect);
        if (life != starts_ || !is_up()) return false;
      }
    }
    follow_group_state();
    data_.follow_id_grant();
    world_.witness.after_step(*this);
    return true;
  };
  if (!carry_out_effects()) return;
  while (settings_store_ && settings_store_->advance()) {
    if (!carry_out_effects()) return;
  }
  if (has_migration()) {
    data_.migration().advance();
    if (!carry_out_effects()) return;
  }
  if (SyncRules* rules = world_.data_witness.sync_rules()) rules->after_step(*this);
  const Topology& topology = node_->topology();
  if (topology.self().is_primary()) force_expires_ = {};
  if (now().mono < force_expires_) last_forced_epoch_ = node_->current_epoch();
  followed_ = topology.self().primary.is_none() ? NodeId{} : topology.node(topology.self().primary).id;
  data_.look_again();
}

void Host::carry_out(const OpenLink& effect) {
  targets_[effect.link] = effect.node;
  world_.network.open(machine_, effect.link, effect.ip, effect.bus_port);
}

void Host::carry_out(const ResolveName& effect) {
  world_.queue.after(world_.network.draw_delay(machine_), [this, life = starts_, name = effect.name] {
    if (life != starts_ || !is_up()) return;
    when_running([this, name] {
      node_->on_resolved({name, dns_[name]});
      settle();
    });
  });
}

void Host::carry_out(const ProbePort& effect) {
  const nanoseconds round_trip = 2 * world_.network.draw_delay(machine_);
  const bool is_open =
      round_trip < effect.limit && world_.network.can_connect(data_.machine(), effect.ip, effect.port);
  world_.queue.after(is_open ? round_trip : effect.limit,
                     [this, life = starts_, result = ProbedPort{effect.node, effect.request, is_open}] {
                       if (life != starts_ || !is_up()) return;
                       when_running([this, result] {
                         node_->sync.on_probed(result, now());
                         settle();
                       });
                     });
}

void Host::carry_out(const CloseLink& effect) {
  targets_.erase(effect.link);
  world_.network.close(machine_, effect.link);
}

void Host::carry_out(const WakeAt& effect) {
  const auto left = std::max(effect.at - now().mono, nanoseconds{0});
  const auto wait =
      nanoseconds{static_cast<std::int64_t>(static_cast<double>(left.count()) / clocks_.rate) + 1};
  world_.queue.after(wait, [this, life = starts_, wake = ++wakes_] {
    if (life != starts_ || wake != wakes_ || !is_up()) return;
    when_running([this] {
      node_->on_wake(now());
      settle();
    });
  });
}

void Host::skip_one_answer_per_link(nanoseconds span) {
  links_with_skipped_answer_.emplace();
  world_.queue.after(span, [this] { links_with_skipped_answer_.reset(); });
}

void Host::carry_out(const SendPacket& effect) {
  if (effect.type == MessageType::kPong && links_with_skipped_answer_ &&
      links_with_skipped_answer_->insert(effect.link.value()).second)
    return;
  world_.witness.on_sent(*this, effect);
  if (effect.type == MessageType::kModule) settings_store_->on_sent(*effect.bytes);
  world_.network.send(machine_, effect.link, effect.bytes);
  if (effect.type == MessageType::kAuthRequest) is_manual_election_ = PacketView{*effect.bytes}.is_forced();
  if (effect.type != MessageType::kAuthAck) return;
  journal_().count(EventKind::kVote);
  note(fmt::format("votes in epoch {}", PacketView{*effect.bytes}.current_epoch().value));
  // Not from in here: the process may not end under its own feet.
  if (after_vote_) world_.queue.after(microseconds{300}, std::exchange(after_vote_, nullptr));
}

void Host::carry_out(const MessageHeard& effect) { note(fmt::format("hears {}", effect.text)); }

void Host::carry_out(const StateChanged& effect) {
  note(effect.state == ClusterState::kOk ? "serves" : "stops serving");
}

void Host::carry_out(const LogEvent& effect) {
  effect.level < EventLevel::kNotice ? trace(effect.text) : note("says: " + effect.text);
}

void Host::carry_out(const SaveTopology& effect) {
  journal_().count(EventKind::kSave);
  if (save_) journal_().violation(name() + " asks for a save while another is under way");
  Content content([state = effect.state] { return state->text(); });
  auto facts = world_.witness.on_save(*this, *effect.state, content);
  save_ = Save{effect.ticket, std::move(content), std::move(facts)};
  disk_step(&Host::write_temporary);
}

void Host::disk_step(void (Host::*next)()) {
  if (faults_.is_disk_hung) {
    return world_.queue.after(kSaveRetry, [this, next, life = starts_] {
      if (life == starts_ && is_up()) disk_step(next);
    });
  }
  world_.queue.after(draw_between(random_, least_disk_wait_, most_disk_wait_), [this, next, life = starts_] {
    if (life == starts_ && is_up()) when_running([this, next] { (this->*next)(); });
  });
}

void Host::write_temporary() {
  has_save_failed_ = is_disk_full_;
  if (is_disk_full_) {
    world_.queue.after(kSaveRetry, [this, life = starts_] {
      if (life == starts_ && is_up()) when_running([this] { write_temporary(); });
    });
    return;
  }
  disk_.write(kTemporary, save_->content);
  disk_step(&Host::sync_temporary);
}

void Host::sync_temporary() {
  disk_.sync(kTemporary);
  disk_step(&Host::rename_temporary);
}

void Host::rename_temporary() {
  disk_.rename(kTemporary, kConf);
  disk_step(&Host::sync_directory);
}

void Host::sync_directory() {
  disk_.sync_directory();
  durable_ = save_->facts;
  world_.witness.on_durable(*this);
  disk_step(&Host::finish_save);
}

void Host::finish_save() {
  const auto ticket = save_->ticket;
  save_.reset();
  node_->on_saved(ticket, now());
  settle();
}

}  // namespace skein::sim
