#include <skein/server/cluster/cluster_runner.h>

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>
#include <asio/ip/host_name.hpp>

#include <skein/base/clock.h>
#include <skein/cluster/bus/packet.h>
#include <skein/cluster/node/links/twin_probe.h>
#include <skein/cluster/node/types/names.h>
#include <skein/cluster/node/types/slot_changes.h>
#include <skein/config/shared_document.h>
#include <skein/net/bus_probe.h>
#include <skein/net/dialer.h>
#include <skein/net/loop_stream.h>
#include <skein/net/tick_deadline.h>
#include <skein/server/process/process.h>

#include "cluster_start.h"

namespace skein {

namespace {

// A full disk is tried again after this.
constexpr milliseconds kSaveRetry{500};

// Two bytes of every header, the first the higher one.
std::int64_t packet_type(std::string_view packet) {
  constexpr std::size_t kPlace = 12;
  if (packet.size() < kPlace + 2) return -1;
  return static_cast<unsigned char>(packet[kPlace]) * 256 + static_cast<unsigned char>(packet[kPlace + 1]);
}

bool changes_data_or_role(const Effect& effect) {
  return std::visit(
      []<typename Kind>(const Kind&) {
        return (std::is_same_v<Kind, SlotsLost> || std::is_same_v<Kind, ReplicateFrom> ||
                std::is_same_v<Kind, StopReplicating> || std::is_same_v<Kind, ClosePrimaryLink> ||
                std::is_same_v<Kind, EmptyDataset> || std::is_same_v<Kind, HandoverEnded>);
      },
      effect);
}

bool concerns_writers(const Effect& effect) {
  return std::holds_alternative<PauseWriters>(effect) || std::holds_alternative<ResumeWriters>(effect);
}

std::shared_ptr<const BusSecrets> make_bus_secrets(const Settings& settings,
                                                   std::span<const std::string> configured) {
  if (configured.empty() && !settings.effective_masterauth().empty())
    return std::make_shared<BusSecrets>(BusSecrets::from_password(settings.effective_masterauth()));
  return std::make_shared<BusSecrets>(configured,
                                      settings.cluster_secret_mode == ClusterSecretMode::kRequire);
}

LinkId link_of(BusKey key) { return (key & 1) != 0 ? LinkId::inbound(key >> 1) : LinkId::outbound(key >> 1); }

}  // namespace

struct ClusterRunner::Save {
  SaveTopology what;
  Epoch epoch;              // this node's own, in it
  std::uint64_t notes = 0;  // written before its state was taken
  std::shared_ptr<PendingSave> pending;
  bool has_failed = false;
  MonoTime retry_at{};
};

Result<std::unique_ptr<ClusterRunner>> ClusterRunner::start(asio::io_context& loop, const Config& config,
                                                            Keyspace& keyspace, JobThread& jobs,
                                                            ClusterOwner& owner) {
  if (auto usable = check_cluster_ports(config.settings()); !usable) return usable.error();
  auto secrets = read_bus_secrets(config.settings());
  if (!secrets) return secrets.error();
  auto loaded = NodesFile::load(config->cluster_config_file);
  if (!loaded) return loaded.error();
  if (loaded->saved) {
    if (auto fits = check_saved_role(*loaded->saved, config.settings()); !fits) return fits.error();
    const BusSettings bus =
        bus_settings(config.settings(), descriptor_limit(), make_bus_secrets(config.settings(), *secrets));
    if (auto alone = check_no_twin(loop, *loaded->saved, config.settings(), bus, loaded->file->path());
        !alone)
      return alone.error();
  }
  std::unique_ptr<ClusterRunner> runner(
      new ClusterRunner(loop, config, keyspace, jobs, owner, std::move(*loaded), std::move(*secrets)));
  if (auto listening = runner->bus_.listen(config->bind, runner->bus_port_); !listening) {
    return listening.error().within("cluster bus");
  }
  // The identity is on disk before anybody hears of it.
  runner->carry_out_effects(true);
  if (!runner->is_saved()) return Error("cannot save the cluster configuration in " + runner->file_->path());
  runner->tick_later();
  return runner;
}

ClusterRunner::ClusterRunner(asio::io_context& loop, const Config& config, Keyspace& keyspace,
                             JobThread& jobs, ClusterOwner& owner, NodesFile::Loaded loaded,
                             std::vector<std::string> secrets)
    : config_(config),
      keyspace_(keyspace),
      jobs_(jobs),
      owner_(owner),
      file_(std::move(loaded.file)),
      bus_port_(bus_port(config.settings())),
      bound_ips_(bound_ips(config->bind)),
      secrets_(std::move(secrets)),
      router_(keyspace, config.settings(),
              [this](Slot slot) { return node_->migrator().find_target_of_primary(slot); }),
      node_(std::make_unique<ClusterNode>(member_settings(), std::move(loaded.saved), Random::from_system(),
                                          static_cast<const SlotKeys&>(*this), read_clocks())),
      bus_(loop, *this, bus_settings(config.settings(), descriptor_limit(), current_secrets())),
      timer_(loop),
      wake_timer_(loop) {}

ClusterRunner::~ClusterRunner() { stop(); }

void ClusterRunner::stop() {
  if (!*alive_) return;
  *alive_ = false;
  timer_.cancel();
  wake_timer_.cancel();
  lookups_.clear();
  probes_.clear();
  bus_.stop();
  if (bus_.has_lagging_peer()) owner_.resume_publishers();
  if (save_ != nullptr) (void)save_at_once();
}

void ClusterRunner::apply_settings() {
  bus_.set(bus_settings(config_.settings(), descriptor_limit(), current_secrets()));
  node_->on_settings(member_settings(), read_clocks());
  carry_out_effects(false);
}

Result<void> ClusterRunner::read_secrets() {
  auto secrets = read_bus_secrets(config_.settings());
  if (!secrets) return secrets.error();
  if (*secrets != secrets_)
    owner_.log(EventLevel::kNotice,
               fmt::format("The cluster secrets have changed: {} now in use", secrets->size()));
  secrets_ = std::move(*secrets);
  return {};
}

std::shared_ptr<const BusSecrets> ClusterRunner::current_secrets() {
  const std::string& password = config_->effective_masterauth();
  if (derived_ != nullptr && secrets_.empty() && password == derived_from_) return derived_;
  auto secrets = make_bus_secrets(config_.settings(), secrets_);
  derived_ = secrets->is_derived() ? secrets : nullptr;
  derived_from_ = password;
  return secrets;
}

// A node in handshake is no peer yet, because its own links must be admitted until it has answered.
BusAdmission ClusterRunner::admission_of_unknown(bool is_protected) const {
  bool is_new = config_->cluster_seeds.empty() && total_keys() == 0 && !owner_.data_facts().is_loading;
  if (is_new) {
    node_->topology().for_each_node([&](NodeIndex index, const Node& node) {
      is_new = is_new && (index == kSelf || node.in_handshake());
    });
  }
  return decide_admission({.needs_login = owner_.needs_login(),
                           .is_protected = is_protected,
                           .is_accept_mode = config_->cluster_secret_mode == ClusterSecretMode::kAccept,
                           .has_secret = !bus_.secrets().empty(),
                           .is_new_node = is_new});
}

bool ClusterRunner::is_known_peer(const NodeId& id) const {
  const NodeIndex index = node_->topology().find(id);
  return !index.is_none() && index != kSelf;
}

BusAdmission ClusterRunner::check_admission(std::string_view remote_ip, std::string_view packet) const {
  if (is_known_peer(sender_of(packet))) return BusAdmission::kMember;
  const BusAdmission admission = admission_of_unknown(owner_.is_protected_from(remote_ip));
  if (!needs_signature(admission)) return admission;
  // A member uses a random ID to query its seeds, and while its restart guard keeps it silent. It gets the
  // treatment of its own ID, so that one that cannot sign still reaches the others.
  const NodeId asker = find_anonymous_sender(packet, remote_ip, node_->topology());
  const bool is_unsigned_member =
      !asker.is_none() && is_known_peer(asker) && bus_.signers().info_of(asker) == nullptr;
  return is_unsigned_member ? BusAdmission::kAnonymousMember : admission;
}

std::optional<NodeCondition::OpenBus> ClusterRunner::open_bus_condition() const {
  using Cause = NodeCondition::OpenBus::Cause;
  if (!secrets_.empty()) return std::nullopt;
  if (bus_.secrets().empty()) return NodeCondition::OpenBus{Cause::kNoMasterauth};
  const BusAdmission admission = admission_of_unknown(false);
  if (admission == BusAdmission::kAcceptMode) return NodeCondition::OpenBus{Cause::kAcceptMode};
  if (admission == BusAdmission::kNewNode) return NodeCondition::OpenBus{Cause::kNewNode};
  NodeCondition::OpenBus open{Cause::kUnsignedMembers};
  for (const NodeId& id : bus_.unsigned_peers()) {
    if (!id.is_none() && is_known_peer(id))
      open.members.push_back(name_node(node_->topology().node(node_->topology().find(id))));
  }
  if (open.members.empty()) return std::nullopt;
  return open;
}

std::optional<NodeCondition::BusSecret> ClusterRunner::secret_condition() const {
  if (secrets_.empty()) return std::nullopt;
  const SecretInfo& own = bus_.secrets().info();
  NodeCondition::BusSecret secret{.is_required = own.is_required, .has_second = own.numbers[1] != 0};
  const Topology& topology = node_->topology();
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf || node.in_handshake()) return;
    const SecretInfo* const theirs = bus_.signers().info_of(node.id);
    // A node that is replaced without its files leaves its old ID behind, which can never prove the secret.
    const bool is_leftover =
        (node.has_failed() || node.is_suspected()) && !node.is_voter() && node.primary.is_none();
    if (is_leftover && theirs == nullptr && own.is_required) return;
    secret.members.push_back({.name = name_node(node),
                              .has_first = theirs != nullptr && theirs->has(own.numbers[0]),
                              .has_second = theirs != nullptr && theirs->has(own.numbers[1]),
                              .signs_with_first = theirs != nullptr && theirs->numbers[0] == own.numbers[0],
                              .id = node.id,
                              .signs = theirs != nullptr});
  });
  return secret;
}

void ClusterRunner::note_links(NodeCondition& to) const {
  for (auto& [place, why] : bus_.refusals().repeated(read_boot_clock()))
    to.refused_links.push_back({std::move(place), std::move(why)});
  to.id = node_->id();
  std::vector<std::string> away;
  node_->topology().for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf || node.in_handshake()) return;
    ++to.other_members;
    if (!to.refused_links.empty()) {
      const auto refused =
          std::ranges::find(to.refused_links, LoopStream::End{node.address.ip, node.address.bus_port}.text(),
                            &NodeCondition::RefusedLink::address);
      if (refused != to.refused_links.end()) refused->node = node.id;
    }
    if (node.has_failed() || node.is_suspected()) away.push_back(name_node(node));
  });
  // Until the cluster has formed, a node knows its peers only as seeds, which can include itself.
  if (node_->topology().voter_count() == 0 && !config_->cluster_seeds.empty())
    to.other_members = std::max(to.other_members, config_->cluster_seeds.size() - 1);
  if (config_->tls_cluster && config_->tls_cluster_accept_plain)
    to.plain_bus = {bus_.plain_link_count(), std::move(away)};
}

Result<void> ClusterRunner::follow_directory() {
  // No older save may come behind this one.
  carry_out_effects(true);
  saved_state_.reset();
  return file_->move_to(config_->cluster_config_file, node_->unsaved_state(read_clocks()).text());
}

NodeSettings ClusterRunner::member_settings() const {
  NodeSettings settings = node_settings(config_.settings(), bus_port_);
  settings.bound_ips = bound_ips_;
  settings.checks_replicas = true;
  asio::error_code no_name;
  settings.machine_name = asio::ip::host_name(no_name);
  settings.machine_ips = listening_ips({"*", "::*"});
  return settings;
}

bool ClusterRunner::is_saved() const { return save_ == nullptr || !save_->has_failed; }

ClusterRunner::Figures ClusterRunner::figures() const {
  return {.connections = bus_.link_count(), .links_memory = bus_.memory()};
}

ClusterActions::LinkFigures ClusterRunner::link_figures(LinkId link) const {
  const Bus::LinkFigures figures = bus_.figures(link.value());
  return {figures.readable, figures.writable, figures.send_buffer_allocated, figures.send_buffer_used};
}

void ClusterRunner::tick_later() {
  timer_.expires_at(next_tick_deadline(kClusterTick));
  timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) tick();
  });
}

void ClusterRunner::tick() {
  tick_later();
  const Now now = read_clocks();
  if (save_ != nullptr && save_->has_failed && now.mono >= save_->retry_at) save_in_background();
  node_->on_data(owner_.data_facts(), now);
  node_->pubsub.set_hears_key_events(owner_.hears_key_events());
  node_->on_tick(now);
  carry_out_effects(false);
  bus_.tick(now.mono);
}

void ClusterRunner::tell_data() {
  node_->on_data(owner_.data_facts(), read_clocks());
  carry_out_effects(false);
}

void ClusterRunner::run_effects(bool for_operator, bool notifies_sync) {
  for_operator_ = for_operator;
  const bool is_held = keyspace_.context().rules.is_call_suspended;
  for (;;) {
    Effects effects = postponed_.empty() || is_held ? node_->take_effects() : std::exchange(postponed_, {});
    for (Effect& effect : effects) {
      // Writers stop and go on at once, so that a replica can take over from a node that a script keeps busy.
      // They do not go on before a change of role that came first.
      if (is_held && (changes_data_or_role(effect) || (!postponed_.empty() && concerns_writers(effect))))
          [[unlikely]] {
        postponed_.push_back(std::move(effect));
      } else {
        std::visit([this](auto& what) { carry_out(what); }, effect);
      }
    }
    if (!effects.empty()) continue;
    // The effects that waited for a save, and the next save, come out as effects again.
    if (for_operator && save_ != nullptr && save_at_once()) continue;
    break;
  }
  for_operator_ = false;
  if (!is_held && config_->has_group_name()) owner_.follow_group_state();
  if (notifies_sync) owner_.on_sync_input();
  // A script is routed to its end as it was at its beginning: half of its writes would stand otherwise.
  if (!is_held) publish_changes();
}

void ClusterRunner::carry_out_slot_move() {
  carry_out_effects(false);
  if (save_ == nullptr) return;
  // A new epoch is saved, and so told, before the answer: the operator goes on to other nodes, and our first
  // claim with it, made before what he does next and heard after it, would undo that there.
  const bool epoch_is_told = node_->topology().self().config_epoch == saved_epoch_;
  if (!epoch_is_told || !note_state()) carry_out_effects(true);
}

Result<void> ClusterRunner::note_state() {
  const UnsavedState state = node_->unsaved_state(read_clocks());
  const std::array<const UnsavedState*, 2> in_file{saved_state_.get(), save_->what.state.get()};
  if (auto changes = encode_slot_changes(state, in_file))
    return file_->note({NoteFile::Kind::kChanges, std::move(*changes)});
  return file_->note({NoteFile::Kind::kWhole, state.text()});
}

// Leaves at the end of the turn, with all others.
void ClusterRunner::publish(Session& publisher, std::string_view channel, std::string_view message,
                            bool to_shard) {
  if (bus_.has_lagging_peer()) owner_.pause_publisher(publisher);
  node_->pubsub.publish(channel, message, to_shard ? Audience::kShard : Audience::kEverybody);
}

void ClusterRunner::publish_changes() {
  const std::uint64_t revision = node_->topology().revision();
  const std::uint64_t renewals = node_->lease_renewals();
  if (!changed_ && revision == published_revision_ && renewals == published_renewals_) return;
  published_revision_ = revision;
  published_renewals_ = renewals;
  changed_ = false;
  if (config_->cluster_enabled) router_.update(node_->topology(), node_->state() == ClusterState::kOk);
  owner_.on_cluster_changed();
}

BusKey ClusterRunner::on_bus_accepted() { return LinkId::inbound(++inbound_links_).value(); }

void ClusterRunner::on_bus_up(BusKey link) {
  node_->on_link_up(link_of(link), read_clocks());
  carry_out_effects(false);
}

void ClusterRunner::on_bus_down(BusKey link) {
  node_->on_link_down(link_of(link), read_clocks());
  carry_out_effects(false);
}

void ClusterRunner::on_bus_packet(BusKey link, std::string_view remote_ip, std::string_view local_ip,
                                  std::string_view bytes) {
  if (ignored_type_ >= 0 && packet_type(bytes) == ignored_type_) return;
  const Now now = read_clocks();
  // The answer to the packet may carry this node's offset of this very moment.
  node_->on_data(owner_.data_facts(), now);
  const auto [is_signed, is_tls] = bus_.protection_of(link);
  // A derived secret gives no right to change the shared settings, because clients know the password too.
  node_->on_packet({link_of(link), remote_ip, local_ip, is_signed && !bus_.secrets().is_derived(), is_tls},
                   bytes, now);
  carry_out_effects(false);
}

void ClusterRunner::on_bus_messages(BusKey link, const NodeId& sender, std::string_view bytes) {
  auto batch = BatchReader::open(bytes);
  if (batch && static_cast<std::int64_t>(batch->type()) == ignored_type_) return;
  if (!batch) {
    return owner_.log_outsider("malformed Pub/Sub packets", EventLevel::kWarning,
                               fmt::format("Dropped a malformed packet with Pub/Sub messages from node {}",
                                           sender.view()));
  }
  if (!node_->pubsub.accept(link_of(link), sender, *batch, read_boot_clock())) return;
  while (const auto message = batch->next())
    owner_.on_published(message->channel, message->message, batch->type() == MessageType::kPublishShard);
}

void ClusterRunner::on_bus_handshake_failed(std::string_view peer, std::string_view why) {
  owner_.log_outsider("failed cluster bus TLS handshakes", EventLevel::kWarning,
                      fmt::format("No cluster bus link with {}: {}", peer, why));
}

void ClusterRunner::on_bus_accept_failed(std::string_view why) {
  owner_.log_outsider("cluster bus accept errors", EventLevel::kWarning,
                      fmt::format("Accepting cluster bus link: accept: {}", why));
}

// Anybody who finds the port can cause this, as often as he likes.
void ClusterRunner::on_bus_trouble(BusKey link, std::string_view peer, BusTrouble trouble) {
  const bool is_members = link_of(link).is_inbound() ? bus_.is_vouched_for(link) : true;
  const bool is_warning = is_refusal(trouble) || (trouble == BusTrouble::kOverLimit && is_members);
  if (is_refusal(trouble) && !is_new_refusal(peer, trouble)) return;
  const std::string_view why = describe(trouble);
  // The summary of suppressed lines has only the first sentence, without the remedy.
  owner_.log_outsider(fmt::format("closed cluster bus links ({})", why.substr(0, why.find(". "))),
                      is_warning ? EventLevel::kWarning : EventLevel::kVerbose,
                      fmt::format("Closing cluster bus link {} with {}: {}", link, peer, why));
}

bool ClusterRunner::is_new_refusal(std::string_view peer, BusTrouble trouble) {
  constexpr std::chrono::minutes kRepeatAfter{10};
  constexpr std::size_t kMaxLogged = 256;
  const MonoTime now = read_boot_clock();
  std::erase_if(logged_refusals_, [&](const auto& entry) { return now - entry.second >= kRepeatAfter; });
  return logged_refusals_.size() < kMaxLogged &&
         logged_refusals_.try_emplace({std::string(peer), trouble}, now).second;
}

void ClusterRunner::on_bus_name_unknown(std::string_view name, std::string_view why) {
  owner_.log(EventLevel::kWarning, fmt::format("Cannot resolve cluster node host name {}: {}", name, why));
}

std::uint64_t ClusterRunner::keys_in(Slot slot) const { return keyspace_.db(0).count_in_slot(slot); }
std::uint64_t ClusterRunner::total_keys() const { return keyspace_.total_keys(); }
bool ClusterRunner::is_ahead_of(const DataPosition& place) const { return owner_.continues_from(place); }

void ClusterRunner::carry_out(const OpenLink& effect) {
  bus_.open(effect.link.value(), effect.ip, effect.bus_port, effect.tls_name);
}

void ClusterRunner::carry_out(const ResolveName& effect) {
  const auto [lookup, is_new] = lookups_.try_emplace(effect.name, timer_.get_executor());
  if (!is_new) return;
  const auto on_done = [this, name = effect.name](const NameLookup::Places& endpoints,
                                                  const std::string& error) {
    lookups_.erase(name);
    ResolvedName result{name, {}, error};
    for (const auto& endpoint : endpoints) result.ips.push_back(endpoint.address().to_string());
    node_->on_resolved(std::move(result));
    carry_out_effects(false);
  };
  lookup->second.start(effect.name, 0, on_done);
}

struct ClusterRunner::Probe {
  Probe(const asio::any_io_executor& executor, DialWay way)
      : dialer(std::make_shared<Dialer>(executor, std::move(way))), timeout(executor) {}
  ~Probe() { dialer->cancel(); }

  std::shared_ptr<Dialer> dialer;
  asio::steady_timer timeout;
};

void ClusterRunner::carry_out(const ProbePort& effect) {
  const auto probe = probes_[effect.node] =
      std::make_shared<Probe>(timer_.get_executor(), DialWay{.source = config_->bind_source_addr});
  const auto finish = [this, running = std::weak_ptr(probe), node = effect.node,
                       request = effect.request](bool is_open) {
    const auto finished = running.lock();
    if (finished == nullptr) return;
    probes_.erase(node);
    node_->sync.on_probed({node, request, is_open}, read_clocks());
    carry_out_effects(false);
  };
  probe->timeout.expires_after(effect.limit);
  probe->timeout.async_wait([finish](const asio::error_code&) { finish(false); });
  probe->dialer->start(effect.ip, effect.port, [finish](DialEnd end, LoopStream, const std::string&) {
    finish(end == DialEnd::kConnected);
  });
}

void ClusterRunner::carry_out(const CloseLink& effect) { bus_.close(effect.link.value()); }
void ClusterRunner::carry_out(const TrustLink& effect) { bus_.vouch(effect.link.value()); }

void ClusterRunner::carry_out(const SendPacket& effect) {
  // A packet may say that an effect is carried out, as that this node is a replica now.
  if (!silent_ && postponed_.empty()) bus_.send(effect.link.value(), effect.bytes, effect.is_urgent());
}

void ClusterRunner::carry_out(const SlotsLost& effect) {
  if (!config_->cluster_enabled) return;  // The keys of a replica group are in no slot.
  // The load may bring more keys of these slots. When it ends, the slots are marked as importing.
  if (owner_.data_facts().is_loading) return;
  if (effect.was_serving) owner_.on_slots_taken(effect.slots);
  std::size_t keys = 0;
  for (const Slot slot : effect.slots) {
    owner_.on_slot_lost(slot);
    keys += keyspace_.db(0).erase_slot(slot);
  }
  if (keys == 0) return;
  owner_.log(EventLevel::kNotice, fmt::format("Deleted {} keys of {} slots that another node owns now", keys,
                                              effect.slots.size()));
  // A promoted node still replicates until nodes.conf is saved, and its deletions then enter no stream.
  const DataStatus before = owner_.data_facts();
  if (before.is_replicating) owner_.discard_history();
  SKEIN_ASSERT(!before.is_replicating || owner_.data_facts().replication_id != before.replication_id);
  node_->sync.on_keys_deleted(before.is_replicating, read_clocks());
}

void ClusterRunner::carry_out(const ReplicateFrom& effect) {
  source_ = ReplicationSource{effect.primary, effect.ip, effect.port, effect.token};
  follow_source();
}

void ClusterRunner::carry_out(const StopReplicating&) {
  source_.reset();
  follow_source();
}

void ClusterRunner::follow_source() {
  owner_.follow_group_state();
  owner_.on_source_changed();
  changed_ = true;
}

void ClusterRunner::carry_out(const ClosePrimaryLink&) { owner_.close_primary_link(); }

void ClusterRunner::carry_out(const EmptyDataset& effect) {
  effect.only_dump ? owner_.retire_dump() : owner_.discard_data();
}

void ClusterRunner::carry_out(const PauseWriters& effect) {
  owner_.pause_writers(effect.until);
  // The replica waits for the offset at which they stopped.
  node_->on_data(owner_.data_facts(), read_clocks());
}

void ClusterRunner::carry_out(const ResumeWriters&) { owner_.resume_writers(); }

void ClusterRunner::carry_out(const HandoverEnded& effect) { owner_.on_handover_ended(effect); }

void ClusterRunner::carry_out(const AskToTakeOver& effect) { owner_.ask_to_take_over(effect); }

void ClusterRunner::carry_out(const WakeAt& effect) {
  wake_timer_.expires_after(effect.at - read_clocks().mono);
  wake_timer_.async_wait([this](const asio::error_code& cancelled) {
    if (cancelled) return;
    node_->on_wake(read_clocks());
    carry_out_effects(false);
  });
}

void ClusterRunner::carry_out(const MessageHeard& effect) {
  owner_.on_published(effect.channel, effect.text, effect.to_shard);
}

void ClusterRunner::carry_out(const StateChanged&) { changed_ = true; }
void ClusterRunner::carry_out(const LogEvent& effect) {
  owner_.log(effect.level, adapt_to_shared_names(effect.text, shared_names()));
}

IsShared ClusterRunner::shared_names() const {
  if (config_->shared == nullptr) return {};
  return [this](std::string_view name) {
    const auto canonical = canonical_shared_name(name);
    return canonical && enforced_entry(config_.settings(), *canonical) != nullptr;
  };
}

void ClusterRunner::carry_out(SaveTopology& effect) {
  save_ = std::make_shared<Save>();
  save_->what = std::move(effect);
  save_->epoch = node_->topology().self().config_epoch;
  save_->notes = file_->notes();
  // For an operator it is done in a moment, on this thread.
  if (!for_operator_) save_in_background();
}

void ClusterRunner::save_in_background() {
  save_->has_failed = false;
  save_->pending = std::make_shared<PendingSave>(*file_, save_->what.state, save_->notes);
  jobs_.submit([pending = save_->pending, file = file_] { (void)pending->finish(); },
               [this, alive = alive_, save = save_] {
                 if (*alive) on_saved_in_background(save);
               });
}

void ClusterRunner::on_saved_in_background(const std::shared_ptr<Save>& save) {
  // An operator's command may have needed it sooner.
  if (save != save_ || save->has_failed) return;
  (void)conclude_save(save->pending->finish());
  carry_out_effects(false);
}

bool ClusterRunner::save_at_once() {
  if (save_->has_failed || save_->pending == nullptr) {
    save_->pending = std::make_shared<PendingSave>(*file_, save_->what.state, save_->notes);
  }
  return conclude_save(save_->pending->finish());
}

bool ClusterRunner::conclude_save(const Result<void>& outcome) {
  if (!outcome) {
    save_->has_failed = true;
    save_->retry_at = read_boot_clock() + kSaveRetry;
    if (std::exchange(save_error_, outcome.error().message()).empty()) {
      owner_.log(EventLevel::kWarning,
                 fmt::format("Cannot save the cluster configuration; retrying until it succeeds: {}",
                             outcome.error().message()));
    }
    return false;
  }
  if (!std::exchange(save_error_, {}).empty())
    owner_.log(EventLevel::kNotice, "Saving the cluster configuration works again");
  const auto saved = std::exchange(save_, nullptr);
  saved_epoch_ = saved->epoch;
  saved_state_ = saved->what.state;
  node_->on_saved(saved->what.ticket, read_clocks());
  return true;
}

}  // namespace skein
