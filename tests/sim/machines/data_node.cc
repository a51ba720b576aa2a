#include "data_node.h"

#include <fmt/format.h>
#include <skein/cluster/bus/packet.h>

#include <algorithm>
#include <cstring>
#include <memory>
#include <utility>

#include "host.h"
#include "rules/data_witness.h"
#include "rules/write_rules.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

// How long a turn of the server's loop may be between a write and its reply.
constexpr nanoseconds kLongestTurn = 1ms;
constexpr milliseconds kReconnect{300};
constexpr milliseconds kStreamPing{1000};
constexpr milliseconds kStreamSilence{6000};
constexpr milliseconds kMigrateTimeout{1500};
// MIGRATE's target answers once a replica has the key, or after this.
constexpr milliseconds kLandingLimit{500};

std::uint64_t hash_of_key(Slot slot, KeyNumber key) { return (std::uint64_t{slot.value} * 40503) + key; }

}  // namespace

enum class DataNode::MessageKind : std::uint8_t {
  kSync,      // a replica: what it has
  kContinue,  // its primary: what it misses follows
  kFullCopy,  // or all of it
  kStream,    // one change
  kPing,
  kAck,      // a replica: how far it is
  kRestore,  // MIGRATE's key
  kRestored,
  kNotRestored,
  kTakeOver,  // CLUSTER FAILOVER FORCE, as a client sends it
  kMigration = MigrationLink::kPacketKind
};

struct DataNode::Message {
  MessageKind kind{};
  ReplicationId history;
  std::int64_t offset = 0;
  NodeId source;  // of kSync: whom the replica means
  SyncToken token;
  KeyValue marks = 0;  // of kFullCopy
};

DataNode::DataNode(Host& host, EventQueue& queue, Network& network, MachineId machine, DataWitness& witness,
                   std::uint64_t seed)
    : host_(host), queue_(queue), network_(network), machine_(machine), witness_(witness), random_(seed) {}

void DataNode::start(Dataset saved) {
  data_ = std::move(saved);
  has_client_writes_ = false;
  ids_.emplace(data_.ids(), random_);
  const ReplicationId id = data_.history().is_none() ? make_unversioned_id(random_) : data_.history();
  ids_->on_loaded(id, data_.offset(), true);
}

// A group does not count its keys by slot.
std::uint64_t DataNode::keys_in(Slot slot) const {
  return host_.settings().is_group() ? 0 : data_.keys(slot).size();
}

void DataNode::run_standalone(bool as_primary) {
  if (as_primary && source_) {
    stop_replicating();
    data_.ids().branch(random_, data_.offset());
  }
  ids_->on_standalone(data_.offset());
}

void DataNode::follow_id_grant() {
  if (host_.is_standalone()) return;
  if (!source_ && !host_.is_loading() && ids_->follow_grant(host_.node().id_grant(), data_.offset()))
    drop_replicas();
}

DataPosition DataNode::position_of(const Dataset& file) { return {file.history(), file.offset()}; }

bool DataNode::is_ahead_of(const DataPosition& place) const {
  return !host_.is_loading() && data_.offset() > place.offset && data_.includes(place.history, place.offset);
}

void DataNode::end() {
  source_.reset();
  link_ = {};
  link_is_up_ = is_in_sync_ = has_had_data_ = false;
  replicas_.clear();
  writers_paused_until_ = {};
  waiting_.clear();
  held_ = {};
  flights_.clear();
  acks_.clear();
  commit_.emplace(*this);
  uncommitted_ = {};
  takeover_link_ = {};
  migration_.reset();
}

DataStatus DataNode::facts() const {
  DataStatus facts;
  if (!host_.is_loading() || host_.loads_snapshot()) facts.stamp = stamp();
  facts.is_replicating = source_.has_value();
  facts.is_stopping = host_.is_shutting_down();
  facts.uses_granted_id = ids_->uses_granted_id();
  facts.has_client_writes = has_client_writes_;
  if (host_.is_loading()) {
    facts.is_loading = true;
    facts.is_whole = facts.primary_link_up = false;
    if (source_) facts.offset = DataStatus::kUnknownOffset;
    return facts;
  }
  facts.offset = data_.offset();
  facts.replication_id = data_.history();
  facts.former_replication_id = data_.former_history();
  if (!source_) return facts;
  facts.primary_link_up = is_in_sync_;
  if (has_had_data_) {
    facts.primary_silence = std::chrono::duration_cast<milliseconds>(host_.now().mono - last_heard_);
  }
  return facts;
}

// Clients.

bool DataNode::may_write() const {
  const MonoTime now = host_.now().mono;
  // As in the server, a promoted node takes no write until it has stopped replicating.
  return !source_ && !host_.is_loading() && now >= writers_paused_until_ && !migration_.pauses_writes() &&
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
    return {source_ || host_.settings().is_witness ? Verdict::kRefused : Verdict::kServe, {}};
  if (node.is_holding_back() || node.state() != ClusterState::kOk) return {Verdict::kRefused, {}};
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
  if (verdict == Verdict::kServe && host_.node().read_lease().end != MonoTime::max()) {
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
  if (!reply->link.is_none()) return send(reply->link, {MessageKind::kRestored, {}, 0});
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
  const CommitProgress progress = commit_->progress_at(data_.offset());
  // Like the server, this relies on the reads that `progress` reports as refused not getting here.
  const auto shows_change = [&] {
    return !progress.is_failing && !progress.refuses_keys &&
           uncommitted_.has(hash_of_key(request.slot, request.key));
  };
  if (!progress.must_hold(request.is_read ? ReplOffset{} : data_.offset(), shows_change)) return false;
  held_.hold(Commit::kInSyncSet, reply, progress.end, host_.now().mono);
  update_commit();
  return true;
}

void DataNode::release(Commit commit, ReplOffset committed) {
  for (const auto& hold : held_.release(commit, committed)) acknowledge(hold.client);
}

void DataNode::update_commit() {
  if (!host_.node().uses_sync_replication()) return;
  is_in_sync() && !source_->token.empty() ? send_ack() : host_.seal().update();
  std::vector<ReplicaAck> links;
  std::erase_if(acks_, [&](const auto& entry) { return !replicas_.contains(entry.first); });
  for (const auto& [link, ack] : acks_) links.push_back(ack);
  auto end = source_ ? std::nullopt : std::optional(data_.offset());
  // A server that loads has an empty stream, and does not replicate yet.
  if (host_.is_loading()) end = ReplOffset{};
  const CommitState next = host_.commit(links, end);
  if (next.offset && next.offset != commit_->state().offset)
    host_.seal().on_acknowledged(host_.node().sync_identity().incarnation, *next.offset);
  commit_->apply(next, !end, false);
  commit_->settle(host_.node(), host_.now().mono, false, false);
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
  has_client_writes_ = has_client_writes_ || change.slot != kMarksSlot;
  data_.apply(change);
  ids_->update(data_.offset());
  if (!source_) witness_.versions().on_id_used(host_);
  migration_.on_change(change);
  if (commit_->is_on()) {
    uncommitted_.add(hash_of_key(change.slot, change.key));
    uncommitted_.assign_offset(data_.offset());
  }
  for (const auto& [link, acknowledged] : replicas_) {
    send(link, {MessageKind::kStream, data_.history(), data_.offset().value}, {change});
  }
}

void DataNode::erase(Slot slot, KeyNumber key) {
  if (data_.value(slot, key) != 0) change({0, key, slot});
}

// What the member asks for.

void DataNode::replicate_from(const ReplicateFrom& source) {
  // Another primary's data is not this one's until it has been copied.
  if (!source_ || source_->primary != source.primary) has_had_data_ = false;
  drop_source_link();
  drop_replicas();
  held_ = {};
  end_flights([](const Flight&) { return true; });
  source_ = source;
  ids_->on_following(data_.offset());
  connect();
}

void DataNode::stop_replicating() {
  drop_source_link();
  source_.reset();
  has_had_data_ = false;
  follow_id_grant();
}

void DataNode::lose_slots(const std::vector<Slot>& slots) {
  if (host_.is_loading() || host_.settings().is_group()) return;
  for (const Slot slot : slots) {
    end_flights([&](const Flight& flight) { return flight.slot == slot; });
    const auto keys = data_.keys(slot);
    for (const auto& [key, value] : keys) change({0, key, slot});
  }
}

void DataNode::empty() {
  witness_.on_emptied(host_);
  data_.clear();
  ids_->randomize();
}

// Replication.

void DataNode::connect() {
  if (host_.is_loading()) return;
  link_ = LinkId::outbound(++last_link_);
  link_is_up_ = is_in_sync_ = false;
  link_opened_ = host_.now().mono;
  sent_ack_.reset();
  network_.open(machine_, link_, source_->ip, source_->port);
}

void DataNode::send_ack() {
  ReplOffset offset = data_.offset();
  if (const SyncToken& token = source_->token; !token.empty()) {
    host_.seal().update();
    offset = std::min(offset, host_.node().seal().limit(token.replica, stamp().id));
    if (std::exchange(sent_ack_, offset) == offset) return;
    host_.seal().on_acknowledged(token.replica, offset);
  }
  send(link_, {MessageKind::kAck, {}, offset.value});
}

void DataNode::drop_source_link() {
  if (!link_.is_none()) network_.close(machine_, link_);
  link_ = {};
  link_is_up_ = is_in_sync_ = false;
}

void DataNode::drop_replicas() {
  for (const auto& [link, acknowledged] : replicas_) network_.close(machine_, link);
  replicas_.clear();
}

void DataNode::note_own_data() {
  const ClusterNode& node = host_.node();
  if (!source_ && node.topology().self().is_voter() && !node.is_holding_back() && may_write()) {
    witness_.on_holds_own(host_);
  }
}

void DataNode::tick() {
  const MonoTime now = host_.now().mono;
  note_own_data();
  migration_.tick();
  if (source_) {
    const MonoTime last = std::max(link_opened_, is_in_sync_ ? last_heard_ : MonoTime{});
    if (link_.is_none()) {
      if (now - link_opened_ > kReconnect) connect();
    } else if (now - last > kStreamSilence) {
      drop_source_link();
    }
  }
  if (!replicas_.empty() && now - last_ping_ > kStreamPing) {
    last_ping_ = now;
    for (const auto& [link, acknowledged] : replicas_) {
      send(link, {MessageKind::kPing, data_.history(), data_.offset().value});
    }
  }
  end_flights([&](const Flight& flight) { return now > flight.give_up_at && !flight.is_answered; });
  release_restores();
}

void DataNode::ask_to_take_over(const std::string& ip, std::uint16_t port) {
  if (!takeover_link_.is_none()) network_.close(machine_, takeover_link_);
  takeover_link_ = LinkId::outbound(++last_link_);
  network_.open(machine_, takeover_link_, ip, port);
}

void DataNode::link_up(LinkId link) {
  host_.when_running([this, link] {
    migration_.on_link_up(link);
    if (link == takeover_link_) return send(link, {MessageKind::kTakeOver, {}, 0});
    if (link == link_ && source_) {
      link_is_up_ = true;
      if (host_.is_standalone()) source_->primary = host_.node().adopted_primary();
      send(link,
           {MessageKind::kSync, data_.history(), data_.offset().value, source_->primary, source_->token});
      return;
    }
    for (const Flight& flight : flights_) {
      if (flight.link == link)
        send(link, {MessageKind::kRestore, {}, 0}, {{flight.value, flight.key, flight.slot}});
    }
  });
}

void DataNode::link_down(LinkId link) {
  host_.when_running([this, link] {
    migration_.on_link_down(link);
    replicas_.erase(link);
    if (link == link_) {
      link_ = {};
      link_is_up_ = is_in_sync_ = false;
    }
    end_flights([&](const Flight& flight) { return flight.link == link && !flight.is_answered; });
  });
}

void DataNode::send(LinkId link, const Message& message, const std::vector<Change>& changes) {
  auto bytes = std::make_shared<std::string>(sizeof(Message) + changes.size() * sizeof(Change), '\0');
  std::memcpy(bytes->data(), &message, sizeof(Message));
  if (!changes.empty()) {
    std::memcpy(bytes->data() + sizeof(Message), changes.data(), changes.size() * sizeof(Change));
  }
  network_.send(machine_, link, std::move(bytes));
}

void DataNode::packet(const Arrival& arrival) {
  host_.when_running([this, arrival] {
    if (static_cast<MessageKind>(arrival.bytes->front()) == MessageKind::kMigration)
      return migration_.on_packet(arrival.link, *arrival.bytes);
    Message message;
    std::memcpy(&message, arrival.bytes->data(), sizeof(Message));
    std::vector<Change> changes((arrival.bytes->size() - sizeof(Message)) / sizeof(Change));
    if (!changes.empty()) {
      std::memcpy(changes.data(), arrival.bytes->data() + sizeof(Message), changes.size() * sizeof(Change));
    }
    const bool is_from_source = source_ && arrival.link == link_;
    switch (message.kind) {
      case MessageKind::kSync: return on_sync(arrival.link, message);
      case MessageKind::kAck:
        if (const auto replica = replicas_.find(arrival.link); replica != replicas_.end()) {
          replica->second = ReplOffset{message.offset};
          if (const auto ack = acks_.find(arrival.link); ack != acks_.end()) {
            ack->second.offset = replica->second;
            update_commit();
            host_.settle_migration();
          }
          release_restores();
        }
        return;
      case MessageKind::kRestore: return on_restore(arrival.link, message, changes.front());
      case MessageKind::kTakeOver: static_cast<void>(host_.fail_over("force")); return;
      case MessageKind::kRestored:
      case MessageKind::kNotRestored:
        return on_restored(arrival.link, message.kind == MessageKind::kRestored);
      default: break;
    }
    if (!is_from_source) return;
    last_heard_ = host_.now().mono;
    if (message.kind == MessageKind::kFullCopy) return on_full_copy(message, changes);
    if (message.kind == MessageKind::kContinue) {
      ids_->on_continued(message.history, {}, data_.offset());
      is_in_sync_ = has_had_data_ = true;
      witness_.on_holds_that_of(host_, source_->primary);
    }
    for (const Change& change : changes) {
      data_.apply(change);
      if (change.slot == kMarksSlot) migration_.follow_marks(change.value);
    }
    if (message.kind == MessageKind::kPing) return;
    send_ack();
    host_.data_has_come();
  });
}

void DataNode::on_sync(LinkId replica, const Message& message) {
  const ClusterNode& node = host_.node();
  if (message.source == node.id() && !host_.is_loading())
    host_.on_sync_request({message.history, ReplOffset{message.offset}});
  const bool gives_alone = source_ && node.gives_data_to_primary();
  const bool is_meant = message.source.is_none() || (message.source == node.id() && !host_.is_standalone());
  const bool is_outside_group =
      host_.settings().is_group() && !host_.is_standalone() && !source_ && !node.topology().self().is_voter();
  // -NOMASTERLINK or -LOADING: asked again later.
  if (host_.is_loading() || !is_meant || is_outside_group || (source_ && !gives_alone) ||
      (message.token.empty() ? node.refuses_replicas() : !node.accepts_replica(message.token))) {
    network_.close(machine_, replica);
    return;
  }
  if (!source_) witness_.writes().on_serving(host_);
  ids_->release();
  if (!source_) witness_.versions().on_sync_served(host_, message.history);
  if (auto missing = data_.changes_since(message.history, ReplOffset{message.offset})) {
    send(replica, {MessageKind::kContinue, data_.history(), data_.offset().value}, *missing);
  } else {
    send(replica,
         {MessageKind::kFullCopy, data_.history(), data_.offset().value, {}, {}, migration_.own_marks()},
         data_.contents());
    witness_.on_full_copy_served(host_);
  }
  replicas_[replica] = ReplOffset{message.offset};
  if (!message.token.empty()) acks_[replica] = {message.token, std::nullopt};
}

void DataNode::on_full_copy(const Message& message, const std::vector<Change>& contents) {
  host_.note(
      fmt::format("loads a full sync: its offset goes from {} to {}", data_.offset().value, message.offset));
  witness_.on_full_copy(host_, source_->primary, data_, contents);
  data_.replace(message.history, ReplOffset{message.offset}, contents);
  ids_->on_replaced(message.history);
  host_.full_copy_is_saved();
  migration_.follow_marks(message.marks);
  is_in_sync_ = has_had_data_ = true;
  witness_.on_holds_that_of(host_, source_->primary);
  send_ack();
  host_.data_has_come();
}

// Keys on their way.

void DataNode::migrate(Slot slot, KeyNumber key, const NodeAddress& target, std::function<void(bool)> done) {
  const Topology& topology = host_.node().topology();
  const KeyValue value = data_.value(slot, key);
  const bool may_leave = topology.self().is_primary() && !host_.node().is_holding_back() && may_write();
  if (value == 0 || !may_leave || is_in_flight(slot, key)) return done(false);
  const LinkId link = LinkId::outbound(++last_link_);
  flights_.push_back({slot, key, value, link, host_.now().mono + kMigrateTimeout, std::move(done)});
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
         !node.is_holding_back() && may_write();
}

// REPLACE: a key that was sent before, and whose answer was lost, is sent again.
void DataNode::on_restore(LinkId link, const Message&, const Change& key) {
  if (!may_take_key(key.slot)) return send(link, {MessageKind::kNotRestored, {}, 0});
  witness_.writes().on_serving(host_);
  change(key);
  const auto reply = std::make_shared<Reply>(Reply{{key.slot, key.key, true, {}}, link, {}});
  reply->holds.require_lease();
  if (hold_uncommitted(reply)) return;
  if (replicas_.empty()) return acknowledge(reply);
  held_.hold(Commit::kAnyReplica, reply, data_.offset(), host_.now().mono);
  release_restores();
}

void DataNode::release_restores() {
  for (const auto& [link, offset] : replicas_) release(Commit::kAnyReplica, offset);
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
    }
    landed.done(landed.has_arrived);
  }
}

}  // namespace skein::sim
