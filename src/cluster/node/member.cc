// A member's identity, its state, and what ends every input: judging the state, the
// replication target and whether to save.
#include <fmt/format.h>

#include <algorithm>

#include <skein/base/assert.h>
#include <skein/cluster/gossip/judgement.h>

#include "member.h"
#include "parts/addresses.h"
#include "parts/caution.h"
#include "parts/claims.h"
#include "parts/commands.h"
#include "parts/confirmations.h"
#include "parts/decisions.h"
#include "parts/elections.h"
#include "parts/examination.h"
#include "parts/forgetting.h"
#include "parts/heartbeats.h"
#include "parts/inquiries.h"
#include "parts/links.h"
#include "parts/messages.h"
#include "parts/name_search.h"
#include "parts/newcomers.h"
#include "parts/open_slots.h"
#include "parts/open_votes.h"
#include "parts/packets.h"
#include "parts/replica_migration.h"
#include "parts/slot_moves.h"
#include "parts/takeovers.h"
#include "parts/urgent_news.h"
#include "parts/views.h"
#include "parts/votes.h"
#include "parts/watch.h"
#include "parts/write_lease.h"

namespace skein::member {

namespace {

Node fresh_self(Random& random) {
  Node node;
  node.id = *NodeId::parse(random.hex(NodeId::kSize));
  node.flags = NodeFlag::kMyself | NodeFlag::kPrimary;
  return node;
}

Knowledge begin(NodeSettings settings, const std::optional<SavedState>& saved, Random random,
                const SlotKeys& keys) {
  Topology topology = saved ? saved->topology : Topology(fresh_self(random));
  return {std::move(settings), random, keys, std::move(topology)};
}

// A primary that starts waits this long before it serves, so that news of a failover while
// it was away reach it first.
constexpr milliseconds kStartDelay{2000};

}  // namespace

Member::Member(NodeSettings settings, std::optional<SavedState> saved, Random random, const SlotKeys& keys,
               Now now)
    : KnowledgeOwner{begin(std::move(settings), saved, random, keys)},
      Part(*this, owned),
      addresses(std::make_unique<Addresses>(*this, owned)),
      caution(std::make_unique<Caution>(*this, owned)),
      claims(std::make_unique<Claims>(*this, owned)),
      commands(std::make_unique<Commands>(*this, owned)),
      confirmations(std::make_unique<Confirmations>(*this, owned)),
      decisions(std::make_unique<Decisions>(*this, owned)),
      elections(std::make_unique<Elections>(*this, owned)),
      examination(std::make_unique<Examination>(*this, owned)),
      forgetting(std::make_unique<Forgetting>(*this, owned)),
      heartbeats(std::make_unique<Heartbeats>(*this, owned)),
      inquiries(std::make_unique<Inquiries>(*this, owned)),
      bus_links(std::make_unique<Links>(*this, owned)),
      messages(std::make_unique<Messages>(*this, owned)),
      name_search(std::make_unique<NameSearch>(*this, owned)),
      newcomers(std::make_unique<Newcomers>(*this, owned)),
      open_slots(std::make_unique<OpenSlots>(*this, owned)),
      open_votes(std::make_unique<OpenVotes>(*this, owned)),
      packets(std::make_unique<Packets>(*this, owned)),
      migration(std::make_unique<ReplicaMigration>(*this, owned)),
      moves(std::make_unique<SlotMoves>(*this, owned)),
      takeovers(std::make_unique<Takeovers>(*this, owned)),
      news(std::make_unique<UrgentNews>(*this, owned)),
      views(std::make_unique<Views>(*this, owned)),
      votes(std::make_unique<Votes>(*this, owned)),
      watch(std::make_unique<Watch>(*this, owned)),
      lease(std::make_unique<WriteLease>(*this, owned)) {
  shared_.started = now.mono;
  if (!saved) {
    log(EventLevel::kNotice, fmt::format("No cluster configuration found, I'm {}", self().id.view()));
    save_first();
  }
  start_identity(std::move(saved), now);
  settle(now);
}

Member::~Member() = default;

void Member::start_identity(std::optional<SavedState> saved, Now now) {
  topology_.for_each_node([&](NodeIndex index, const Node&) { health_.on_added(index, now.mono); });
  shared_.links.resize(topology_.index_limit());
  if (saved) {
    shared_.restarted = now.mono;
    voter_.current_epoch = saved->current_epoch;
    voter_.last_vote_epoch = saved->last_vote_epoch;
    for (const OpenVote& vote : saved->open_votes) open_votes->open(vote, now.mono);
    if (saved->sure_epoch) lease_.on_start_in_doubt(*saved->sure_epoch);
    log(EventLevel::kNotice, fmt::format("Node configuration loaded, I'm {}", self().id.view()));
    each_other([&](NodeIndex index) {
      if (topology_.node(index).has_failed()) health(index).failed_at = now.mono;
    });
    // The newest epoch, and no vote was spent for it: whether anybody heard of it is not known any more.
    const Epoch own = self().config_epoch;
    const bool was_voted_for = voter_.last_vote_epoch >= own;
    if (self().is_primary() && own == voter_.current_epoch && own.value > 0 && !was_voted_for)
      lease->note_own_epoch();
    topology_.edit(kSelf, [](Node& node) {
      node.flags.clear(NodeFlag::kPfail | NodeFlag::kFail | NodeFlag::kNoAddress);
    });
  }
  inquiries->remember_electorate();
  announce_self();
  addresses->doubt_own_ip();
}

void Member::announce_self() {
  Node next = self();
  const std::string ip(addresses->announced_host().empty() ? std::string_view(next.address.ip)
                                                           : addresses->announced_host());
  next.address = settings_.announced_ports();
  next.address.ip = ip;
  next.hostname = settings_.announce_hostname;
  settings_.replica_no_failover ? next.flags.set(NodeFlag::kNoFailover)
                                : next.flags.clear(NodeFlag::kNoFailover);
  if (next.address == self().address && next.hostname == self().hostname && next.flags == self().flags)
    return;
  topology_.edit(kSelf, [&](Node& node) { node = next; });
  save_lazily();
}

void Member::on_settings(NodeSettings settings, Now now) {
  const bool announces_other = settings.announce_ip != settings_.announce_ip;
  const bool announced = !addresses->announced_host().empty();
  settings_ = std::move(settings);
  if (announced && addresses->announced_host().empty())
    topology_.edit(kSelf, [](Node& node) { node.address.ip.clear(); });
  announce_self();
  if (announces_other) addresses->doubt_own_ip();
  shared_.state_revision = 0;
  settle(now);
}

void Member::on_tick(Now now) {
  ++shared_.ticks;
  watch->forgive_own_standstill(now.mono);
  news->repeat_suspicions();
  watch->ping_members(now);
  name_search->on_tick(now.mono);
  lease->keep_lease(now);
  takeovers->run_takeover(now);
  elections->run_election(now);
  migration->follow_orphan(now);
  caution->watch_caution(now);
  examination->watch_ports(now);
  messages->on_tick(now);
  // While it is down the state also depends on the time that passes.
  if (shared_.state == ClusterState::kFail) shared_.state_revision = 0;
  settle(now);
}

void Member::on_data(DataFacts facts, Now now) {
  const bool wanted = takeovers->wants_data();
  const bool has_got_copy = data_.is_awaiting_copy && facts.primary_link_up && self().is_replica();
  data_ = std::move(facts);
  note_data(now.mono);
  // Else the others take it for empty, or far behind, until its next heartbeat.
  if (has_got_copy && !data_.is_awaiting_copy) heartbeats->broadcast_pong(now);
  if (!wanted) return;
  takeovers->on_data(now);
  settle(now);
}

void Member::note_data(MonoTime now) {
  if (const NodeIndex primary = self().primary; !primary.is_none()) {
    note_progress(health(kSelf), data_.offset, views->shown_offset(primary), now);
  }
  if (!data_.is_whole) {
    data_age_.on_lost();
  } else if (self().is_replica()) {
    // What comes from whom it followed before says nothing of whom it follows now.
    if (!source_is_untold_) data_age_.on_silence(data_.primary_silence, now);
  } else if (self().slot_count > 0 && !caution->is_holding_back() && lease->write_lease_end() > now) {
    data_age_.on_serving(now);
  }
}

Effects Member::take_effects() {
  Effects effects = outbox_.take();
  messages->on_taken();
  if (source_is_untold_) {
    source_is_untold_ = std::none_of(effects.begin(), effects.end(), [](const Effect& effect) {
      return std::holds_alternative<ReplicateFrom>(effect);
    });
  }
  return effects;
}

void Member::on_saved(SaveTicket ticket, Now now) {
  if (outbox_.on_saved(ticket, now.mono)) open_slots->on_claims_saved(now);
  settle(now);
}

void Member::settle(Now now) {
  news->tell_suspicions(now);
  news->tell_new_primary(now);
  open_votes->close_decided();
  lease->judge_lease(now);
  open_votes->tell_wait(now);
  refresh_state(now.mono);
  refresh_replication();
  open_slots->show_open_slots(now);
  decisions->tell_decisions(now);
  outbox_.begin_save(now.mono, [&] {
    open_slots->on_save_begins();
    return unsaved_state(now);
  });
}

bool Member::is_starting(MonoTime now) const {
  return now - shared_.started < kStartDelay && !shared_.was_elected &&
         shared_.unchallenged_at < shared_.started;
}

bool Member::is_rejoining(MonoTime now) const {
  return self().is_primary() && shared_.minority_at != MonoTime{} &&
         now - shared_.minority_at < rejoin_delay(settings_.node_timeout) &&
         shared_.unchallenged_at < shared_.minority_at;
}

// In a new cluster there are none, and its links need the time.
bool Member::waits_for_news(MonoTime now) const {
  const Census& all = topology_.census();
  const bool is_new = shared_.restarted == MonoTime{} && !shared_.has_served;
  return shared_.state == ClusterState::kFail && self().is_voter() && !is_new &&
         all.reachable_voters >= all.voters / 2 + 1 && (is_starting(now) || is_rejoining(now));
}

void Member::refresh_state(MonoTime now) {
  if (shared_.state_revision == topology_.revision()) return;
  shared_.state_revision = topology_.revision();
  const ClusterState next = judge_state(now);
  if (next == shared_.state) return;
  shared_.state = next;
  shared_.has_served = shared_.has_served || next == ClusterState::kOk;
  log(EventLevel::kWarning,
      fmt::format("Cluster state changed: {}", next == ClusterState::kOk ? "ok" : "fail"));
  outbox_.push(StateChanged{next});
}

ClusterState Member::judge_state(MonoTime now) {
  if (caution->is_holding_back() || caution->is_comparing(now)) return ClusterState::kFail;
  if (self().is_primary() && shared_.state == ClusterState::kFail && is_starting(now)) return shared_.state;

  const Census& all = topology_.census();
  const bool covered = all.assigned_slots == kSlotCount && all.failed_owners == 0;
  const bool minority = all.reachable_voters < all.voters / 2 + 1;
  if (minority) shared_.minority_at = now;
  if (minority || (settings_.require_full_coverage && !covered)) return ClusterState::kFail;

  return is_rejoining(now) ? shared_.state : ClusterState::kOk;
}

void Member::refresh_replication() {
  if (!takeovers->gone_to().is_none()) return;
  const NodeIndex source = self().is_primary() ? caution->copies_from() : self().primary;
  if (self().is_primary() && source.is_none()) {
    if (!replicating_) return;
    replicating_.reset();
    outbox_.push(StopReplicating{});
    return;
  }
  if (source.is_none()) return;
  const Node& primary = topology_.node(source);
  // A primary without an address is followed once it has one.
  if (primary.flags.has(NodeFlag::kNoAddress) || primary.address.ip.empty()) return;
  if (replicating_ && replicating_->primary == primary.id && replicating_->ip == primary.address.ip &&
      replicating_->port == primary.address.port) {
    return;
  }
  replicating_ = ReplicateFrom{primary.id, primary.address.ip, primary.address.port};
  source_is_untold_ = true;
  data_age_.on_new_link();
  outbox_.push(*replicating_);
}

UnsavedState Member::unsaved_state(Now now) const {
  UnsavedState unsaved{{topology_, voter_.current_epoch, voter_.last_vote_epoch, open_votes->all(),
                        lease->sure_epoch()},
                       {}};
  unsaved.lines.resize(topology_.index_limit());
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.in_handshake() && !newcomers->is_only_said(index))
      unsaved.lines[index.value] = views->line_facts(index, now);
  });
  // What is not written must not be named either.
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.primary.is_none() || unsaved.lines[node.primary.value]) return;
    unsaved.state.topology.edit(index, [](Node& edited) { edited.primary = kNoNode; });
  });
  // After a handover this node still shows a primary, but comes back as the replica it has become.
  const NodeId& gone_to = takeovers->gone_to();
  if (const NodeIndex primary = gone_to.is_none() ? kNoNode : topology_.find(gone_to); !primary.is_none()) {
    unsaved.state.topology.edit(kSelf, [&](Node& node) {
      node.flags.clear(NodeFlag::kPrimary | NodeFlag::kMigrateTo).set(NodeFlag::kReplica);
      node.primary = primary;
    });
  }
  return unsaved;
}

std::optional<NodeIndex> Member::add_node(Node node, MonoTime now) {
  const auto index = topology_.add(std::move(node));
  if (!index) {
    if (no_room_pace_.next(now))
      log(EventLevel::kWarning, fmt::format("No room for another node: {} are known", kMaxNodes));
    return std::nullopt;
  }
  health_.on_added(*index, now);
  if (shared_.links.size() <= index->value) shared_.links.resize(std::size_t{index->value} + 1);
  shared_.links[index->value] = {};
  return index;
}

void Member::remove_node(NodeIndex index) {
  newcomers->forget(index);
  if (topology_.node(index).slot_count > 0) save_first();
  if (!topology_.node(index).in_handshake() && !health(index).hearsay) save_lazily();
  decisions->note_removal(index);
  inquiries->forget(index);
  bus_links->close_links(index);
  topology_.remove(index);
  health_.on_removed(index);
  shared_.links[index.value] = {};
  voter_.forget(index);
  open_votes->forget(index);
  lease_.forget(index);
  claims->forget(index);
  messages->forget(index);
}

void Member::set_config_epoch_of(NodeIndex index, Epoch epoch) {
  if (topology_.node(index).config_epoch == epoch) return;
  topology_.edit(index, [&](Node& node) { node.config_epoch = epoch; });
  ++shared_.epoch_changes;
}

}  // namespace skein::member
