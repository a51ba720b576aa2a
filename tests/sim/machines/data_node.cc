#include "data_node.h"

#include <skein/cluster/bus/packet.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "host.h"
#include "rules/data_witness.h"
#include "rules/last_copy_rule.h"
#include "rules/sync_rules.h"
#include "rules/write_rules.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

// How long a turn of the server's loop may be between a write and its reply.
constexpr nanoseconds kLongestTurn = 1ms;
constexpr milliseconds kMigrateTimeout{1500};
// MIGRATE's target answers once a replica has the key, or after this.
constexpr milliseconds kLandingLimit{500};

std::uint64_t hash_of_key(Slot slot, KeyNumber key) { return (std::uint64_t{slot.value} * 40503) + key; }

}  // namespace

DataNode::DataNode(Host& host, EventQueue& queue, Network& network, MachineId machine, DataWitness& witness,
                   std::uint64_t seed)
    : host_(host), queue_(queue), network_(network), machine_(machine), witness_(witness), random_(seed) {}

void DataNode::start(Dataset saved, const ReplicationSettings& settings) {
  data_ = std::move(saved);
  loaded_slots_.clear();
  for (const auto& [slot, keys] : data_.slots()) loaded_slots_.insert(slot);
  Owner& owner = *this;
  replication_.emplace(owner, data_, random_, settings, host_.ip(), host_.settings().port,
                       ReplicationNode::Start{.role = {.is_in_cluster = true}});
}

// A group does not count its keys by slot.
std::uint64_t DataNode::keys_in(Slot slot) const {
  return host_.settings().is_group() ? 0 : data_.keys(slot).size();
}

void DataNode::end() {
  replication_.reset();
  primary_link_ = {};
  writers_paused_until_ = {};
  waiting_.clear();
  forget_replies();
  flights_.clear();
  commit_.emplace(*this);
  uncommitted_ = {};
  takeover_link_ = {};
  migration_.reset();
}

// Clients.

bool DataNode::may_write() const {
  const MonoTime now = host_.now().mono;
  // As in the server, a promoted node takes no write until it has stopped replicating.
  return !is_replica() && !host_.is_loading() && !pauses_writes() && !migration_.pauses_writes() &&
         (now < host_.node().write_lease_end());
}

bool DataNode::is_in_flight(Slot slot, KeyNumber key) const {
  return std::any_of(flights_.begin(), flights_.end(),
                     [&](const Flight& flight) { return flight.slot == slot && flight.key == key; });
}

DataNode::Judgement DataNode::judge(const WriteRequest& request) const {
  const ClusterNode& node = host_.node();
  const Topology& topology = node.topology();
  if (host_.is_standalone())
    return {is_replica() || host_.settings().is_witness ? Verdict::kRefused : Verdict::kServe, {}};
  if (node.recovery.is_holding_back() || node.state() != ClusterState::kOk) return {Verdict::kRefused, {}};
  const NodeIndex owner = topology.owner(request.slot);
  if (owner.is_none() || host_.is_loading()) return {Verdict::kRefused, {}};
  if (const SlotAccess& access = node.migrator().slot_access(); access.blocked.has(request.slot))
    return {access.is_overdue ? Verdict::kRefused : Verdict::kWait, {}};
  const bool arrives = request.asking && !topology.importing_from(request.slot).is_none();
  if (owner != kSelf && !arrives) return {Verdict::kMoved, topology.node(owner).id};
  if (!topology.self().is_primary()) return {Verdict::kRefused, {}};
  const NodeIndex leaves_to = topology.migrating_to(request.slot);
  if (!leaves_to.is_none() && data_.value(request.slot, request.key) == 0) {
    return {Verdict::kAsk, topology.node(leaves_to).id};
  }
  if (request.is_read
          ? commit_->refuses_uncommitted_reads() && uncommitted_.has(hash_of_key(request.slot, request.key))
          : commit_->state().lacks_replicas)
    return {Verdict::kRefused, {}};
  const bool waits = is_in_flight(request.slot, request.key) || (!request.is_read && !may_write());
  return {waits ? Verdict::kWait : Verdict::kServe, {}};
}

void DataNode::write(WriteRequest request) {
  auto [verdict, target] = judge(request);
  if (verdict == Verdict::kRefused && request.is_read && commit_->refuses_uncommitted_reads())
    host_.on_read_refused();
  if (verdict == Verdict::kServe && host_.node().sync.read_lease().end != MonoTime::max()) {
    if (!request.arrived) request.arrived = host_.now().mono;
    if (const ReadVerdict lease = host_.admit_command(*request.arrived); lease != ReadVerdict::kRun)
      verdict = lease == ReadVerdict::kWait ? Verdict::kWait : Verdict::kRefused;
  }
  switch (verdict) {
    case Verdict::kServe: return execute(std::move(request));
    case Verdict::kWait: waiting_.push_back(std::move(request)); return;
    case Verdict::kMoved: return answer(request, {WriteAnswer::kMoved, target});
    case Verdict::kAsk: return answer(request, {WriteAnswer::kAsk, target});
    case Verdict::kRefused: return answer(request, {WriteAnswer::kRefused, {}});
  }
}

void DataNode::execute(WriteRequest request) {
  if (request.is_read) {
    request.value = data_.value(request.slot, request.key);
  } else {
    request.value = witness_.writes().on_write(host_, request.slot, request.key);
    change({request.value, request.key, request.slot});
  }
  auto reply = std::make_shared<Reply>(Reply{std::move(request), {}, {}});
  if (hold_uncommitted(reply)) return;
  if (reply->request.is_read) return acknowledge(reply);
  reply->holds.require_lease();
  // The reply is sent at the end of the event loop iteration. The node may have lost its lease by then.
  queue_.after(draw_between(random_, 0ns, kLongestTurn), [this, life = host_.starts(), reply] {
    if (life != host_.starts() || !host_.is_up()) return;
    host_.when_running([this, reply] { acknowledge(reply); });
  });
}

void DataNode::acknowledge(const std::shared_ptr<Reply>& reply) {
  const WriteRequest& request = reply->request;
  const Topology& topology = host_.node().topology();
  const bool is_ours = host_.is_standalone() || topology.owner(request.slot) == kSelf ||
                       (request.asking && topology.self().is_primary());
  if (!is_ours) return;  // whether the new owner has it is not known, so nothing is said
  held_.check_lease(reply, [&] { return host_.now().mono < host_.node().write_lease_end(); });
  if (reply->holds.is_held()) return;
  if (!reply->link.is_none()) return send_message(reply->link, MessageKind::kRestored);
  request.is_read ? witness_.on_read(host_, request)
                  : witness_.on_acknowledged(host_, request.slot, request.value);
  answer(request, {WriteAnswer::kAcknowledged, {}, request.value});
}

void DataNode::answer(const WriteRequest& request, WriteReply reply) {
  if (!request.reply) return;
  queue_.after(network_.draw_delay(machine_), [told = request.reply, reply] { told(reply); });
}

bool DataNode::hold_uncommitted(const std::shared_ptr<Reply>& reply) {
  if (!commit_->is_on()) return false;
  const WriteRequest& request = reply->request;
  if (const std::uint64_t key = hash_of_key(request.slot, request.key); uncommitted_.has(key))
    connection_->holds.on_seen(Commit::kInSyncSet, uncommitted_.last_change(key));
  if (!held_.settle(Commit::kInSyncSet, connection_, request.is_read ? ReplOffset{} : data_.offset(),
                    commit_->progress_at(data_.offset()), host_.now().mono))
    return false;
  pipelined_.push_back(reply);
  connection_->holds.on_checked(pipelined_.size());
  update_commit();
  return true;
}

void DataNode::release(Commit commit, ReplOffset committed) {
  const auto released = held_.release(commit, committed);
  if (commit != Commit::kInSyncSet) {
    for (const auto& hold : released) acknowledge(hold.client);
  } else if (!released.empty()) {
    // Each reply has its own lease check.
    held_.check_lease(connection_, [] { return true; });
    HoldState& holds = connection_->holds;
    holds.on_checked(pipelined_.size());
    const std::size_t count = holds.is_held() ? holds.sendable() : pipelined_.size();
    if (holds.is_held()) holds.on_sent(count);
    const std::vector sent(pipelined_.begin(), pipelined_.begin() + static_cast<std::ptrdiff_t>(count));
    pipelined_.erase(pipelined_.begin(), pipelined_.begin() + std::ssize(sent));
    for (const auto& reply : sent) {
      reply->holds.require_lease();
      acknowledge(reply);
    }
  }
}

void DataNode::forget_replies() {
  held_ = {};
  connection_->holds = {};
  pipelined_.clear();
}

void DataNode::update_commit() {
  if (!host_.node().sync.uses_sync_replication()) return;
  is_in_sync() && !replication_->source()->token.empty() ? replication_->acknowledge_progress()
                                                         : host_.seal().update();
  acks_.clear();
  for (const auto& [connection, replica] : replication_->replicas()) {
    if (!replica.token.empty() && replica.stage != ReplicationNode::Replica::Stage::kHandshake)
      acks_.push_back({replica.token, replica.safe, replica.heard, replica.acknowledged, replica.received});
  }
  // A server that loads its file has an empty stream.
  const auto end = is_replica() ? std::nullopt : std::optional(is_loading() ? ReplOffset{} : data_.offset());
  const CommitState next = host_.commit(acks_, end);
  if (next.offset && next.offset != commit_->state().offset)
    host_.seal().on_acknowledged(host_.node().sync.sync_identity().incarnation, *next.offset);
  commit_->apply(next, !end, false);
  commit_->settle(host_.node().settings().node_timeout, host_.now().mono);
}

void DataNode::look_again() {
  update_commit();
  if (flights_.empty() && held_.empty(Commit::kLease) && waiting_.empty()) return;
  land();
  release(Commit::kLease, kAllOffsets);
  for (auto requests = std::exchange(waiting_, {}); !requests.empty(); requests.pop_front()) {
    write(std::move(requests.front()));
  }
}

void DataNode::change(const Change& change) {
  // A replica's own changes are not part of the stream.
  if (is_replica()) return data_.put(change);
  replication_->write(change);
  witness_.versions().on_id_used(host_);
  migration_.on_change(change);
  if (commit_->is_on()) {
    uncommitted_.add(hash_of_key(change.slot, change.key));
    uncommitted_.assign_offset(data_.offset());
  }
}

void DataNode::erase(Slot slot, KeyNumber key) {
  witness_.last_copies().on_deleted(data_.value(slot, key));
  if (data_.value(slot, key) != 0) change({0, key, slot});
}

// What the member asks for.

void DataNode::lose_slots(const SlotsLost& lost) {
  if (host_.is_loading() || host_.settings().is_group()) return;
  const std::uint64_t keys_before = data_.total_keys();
  for (const Slot slot : lost.slots) {
    end_flights([&](const Flight& flight) { return flight.slot == slot; });
    const auto keys = data_.keys(slot);
    const bool was_loaded = loaded_slots_.erase(slot) > 0;
    const OutgoingData outgoing{.keys = keys.size(), .is_held_elsewhere = !lost.was_serving && !was_loaded};
    Dataset rest = data_;
    for (const auto& [key, value] : keys) rest.put({0, key, slot});
    witness_.last_copies().on_replacing(host_, rest, decide_replacement(outgoing, {}));
    for (const auto& [key, value] : keys) erase(slot, key);
  }
  if (data_.total_keys() == keys_before) return;
  if (is_replica()) replication_->discard_history();
  host_.on_keys_deleted(is_replica());
}

void DataNode::empty() {
  if (!replication_) data_ = {};
  for (const Change& key : data_.contents()) erase(key.slot, key.key);
}

void DataNode::tick() {
  const MonoTime now = host_.now().mono;
  migration_.tick();
  replication_->tick();
  end_flights([&](const Flight& flight) { return now > flight.give_up_at && !flight.is_answered; });
  release_restores();
}

void DataNode::request_failover(const std::string& ip, std::uint16_t port, bool is_forced) {
  failover_request_ = is_forced ? MessageKind::kForcedFailover : MessageKind::kFailover;
  if (!takeover_link_.is_none()) network_.close(machine_, takeover_link_);
  takeover_link_ = LinkId::outbound(++last_link_);
  network_.open(machine_, takeover_link_, ip, port);
}

void DataNode::link_up(LinkId link) {
  host_.when_running([this, link] {
    migration_.on_link_up(link);
    if (link == takeover_link_) return send_message(link, failover_request_);
    replication_->on_connected(link.value());
    for (const Flight& flight : flights_) {
      if (flight.link == link)
        send_message(link, flight.replaces ? MessageKind::kRestore : MessageKind::kRestoreIfAbsent,
                     {flight.value, flight.key, flight.slot});
    }
  });
}

void DataNode::link_down(LinkId link) {
  host_.when_running([this, link] {
    migration_.on_link_down(link);
    replication_->on_lost(link.value());
    end_flights([&](const Flight& flight) { return flight.link == link && !flight.is_answered; });
  });
}

void DataNode::send_message(LinkId link, MessageKind kind, const Change& key) {
  auto bytes = std::make_shared<std::string>(1, static_cast<char>(kind));
  const ChangeText text = encode_change(key);
  bytes->append(text.data(), text.size());
  network_.send(machine_, link, std::move(bytes));
}

void DataNode::packet(const Arrival& arrival) {
  if (host_.is_paused()) return host_.when_running([this, arrival] { packet(arrival); });
  const LinkId link = arrival.link;
  const std::string_view body = std::string_view(*arrival.bytes).substr(1);
  switch (static_cast<MessageKind>(arrival.bytes->front())) {
    case MessageKind::kReplication:
      if (link.is_inbound() || link == primary_link_) replication_->on_bytes(link.value(), body);
      return;
    case MessageKind::kMigration: return migration_.on_packet(link, *arrival.bytes);
    case MessageKind::kRestore: return on_restore(link, *decode_change(body), true);
    case MessageKind::kRestoreIfAbsent: return on_restore(link, *decode_change(body), false);
    case MessageKind::kFailover: static_cast<void>(host_.fail_over("")); return;
    case MessageKind::kForcedFailover: static_cast<void>(host_.fail_over("force")); return;
    case MessageKind::kRestored: return on_restored(link, true);
    case MessageKind::kNotRestored: return on_restored(link, false);
  }
}

// Keys on their way.

void DataNode::migrate(Slot slot, KeyNumber key, const NodeAddress& target, std::function<void(bool)> done,
                       bool replaces) {
  const Topology& topology = host_.node().topology();
  const KeyValue value = data_.value(slot, key);
  const bool may_leave =
      topology.self().is_primary() && !host_.node().recovery.is_holding_back() && may_write();
  if (value == 0 || !may_leave || is_in_flight(slot, key)) return done(false);
  const LinkId link = LinkId::outbound(++last_link_);
  flights_.push_back({slot, key, value, link, host_.now().mono + kMigrateTimeout, std::move(done), replaces});
  network_.open(machine_, link, target.ip, target.port);
}

void DataNode::end_flights(const std::function<bool(const Flight&)>& which) {
  for (auto flight = flights_.begin(); flight != flights_.end();) {
    if (!which(*flight)) {
      ++flight;
      continue;
    }
    const Flight ended = std::move(*flight);
    flight = flights_.erase(flight);
    network_.close(machine_, ended.link);
    queue_.after(1ms, [done = ended.done] { done(false); });
  }
}

bool DataNode::may_take_key(Slot slot) const {
  const ClusterNode& node = host_.node();
  const Topology& topology = node.topology();
  const bool expects_it = topology.owner(slot) == kSelf || !topology.importing_from(slot).is_none();
  return expects_it && topology.self().is_primary() && node.state() == ClusterState::kOk &&
         !node.recovery.is_holding_back() && may_write();
}

// A resharding uses REPLACE, because it sends a key again if the answer was lost.
void DataNode::on_restore(LinkId link, const Change& key, bool replaces) {
  if (!may_take_key(key.slot) || (!replaces && data_.value(key.slot, key.key) != 0))
    return send_message(link, MessageKind::kNotRestored);
  witness_.writes().on_serving(host_);
  witness_.last_copies().on_deleted(data_.value(key.slot, key.key));
  if (SyncRules* rules = witness_.sync_rules()) rules->on_restored(host_, key.value);
  change(key);
  const auto reply = std::make_shared<Reply>(Reply{{key.slot, key.key, true, {}}, link, {}});
  reply->holds.require_lease();
  if (hold_uncommitted(reply)) return;
  if (facts().replicas_in_sync == 0) return acknowledge(reply);
  held_.hold(Commit::kAnyReplica, reply, data_.offset(), host_.now().mono);
  replication_->request_acks();
}

void DataNode::release_restores() {
  if (held_.empty(Commit::kAnyReplica)) return;
  for (const auto& [connection, replica] : replication_->replicas())
    release(Commit::kAnyReplica, replica.acknowledged);
  for (const auto& hold : held_.expire(Commit::kAnyReplica, host_.now().mono - kLandingLimit))
    acknowledge(hold.client);
}

void DataNode::on_restored(LinkId link, bool is_done) {
  const auto found = std::find_if(flights_.begin(), flights_.end(),
                                  [&](const Flight& flight) { return flight.link == link; });
  if (found == flights_.end()) return;
  network_.close(machine_, link);
  found->is_answered = true;
  found->has_arrived = is_done;
  look_again();
}

// The key is removed as any write is made: not by a primary that may have been replaced.
void DataNode::land() {
  const auto may_land = [&](const Flight& flight) {
    return flight.is_answered && (!flight.has_arrived || may_write());
  };
  for (auto flight = std::find_if(flights_.begin(), flights_.end(), may_land); flight != flights_.end();
       flight = std::find_if(flights_.begin(), flights_.end(), may_land)) {
    const Flight landed = std::move(*flight);
    flights_.erase(flight);
    if (landed.has_arrived) {
      erase(landed.slot, landed.key);
      witness_.on_key_moved();
      if (SyncRules* rules = witness_.sync_rules()) rules->on_moved(landed.value);
    }
    landed.done(landed.has_arrived);
  }
}

}  // namespace skein::sim
