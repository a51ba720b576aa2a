#include "sync/sickness_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include <skein/cluster/node/links/twin_probe.h>

namespace skein::member {

namespace {

constexpr std::uint64_t kTicksPerDiskCheck = 100;
constexpr std::uint64_t kTicksPerAnonymousReport = 3;
constexpr milliseconds kHungSave{10'000};
constexpr milliseconds kMinSickTime{1000};
// If no member has taken over this long after it could have, the primary goes on without them.
constexpr milliseconds kTimeToTakeOver{5000};

}  // namespace

milliseconds SicknessWatch::patience() const { return std::max(settings_.node_timeout, kMinSickTime); }

void SicknessWatch::on_tick(Now now) {
  const bool applies = uses_.records.is_synchronous() || uses_.quorum.record() != nullptr;
  if (applies) watch_disk();
  report(applies ? find_own_sickness() : insync::Sickness::kNone, now);
  if (applies && cannot_save() && outbox_.has_barrier() && shared_.ticks % kTicksPerAnonymousReport == 0)
    report_anonymously();
  watch_primary(now);
}

bool SicknessWatch::cannot_save() const { return data_.save_fails || saving_for_ > kHungSave; }

// The heartbeats that would carry this node's report are waiting for the save.
void SicknessWatch::report_anonymously() {
  const auto bytes = std::make_shared<const std::string>(encode_save_failure(random_, settings_, self().id));
  each_other([&](NodeIndex index) {
    if (links(index).out_is_up && std::as_const(uses_.reports).peer(topology_.node(index).id).status)
      outbox_.push_at_once(SendPacket{links(index).out, MessageType::kPong, bytes});
  });
}

bool SicknessWatch::on_heartbeat(const Arrival& arrival) {
  if (!arrival.sender.is_none() || !arrival.origin.link.is_inbound()) return true;
  const auto id = NodeId::parse(arrival.packet.fault);
  if (!id || topology_.find(*id).is_none()) return true;
  insync::Sickness& sickness = uses_.reports.peer(*id).health.sickness;
  sickness = std::max(sickness, insync::Sickness::kBlockedBySave);
  return false;
}

// A node may otherwise write nothing until its vote is needed, so it saves nodes.conf regularly.
void SicknessWatch::watch_disk() {
  if (shared_.ticks % kTicksPerDiskCheck == 0) save_lazily();
  const bool is_same_save = std::exchange(next_save_, outbox_.next_save()) == outbox_.next_save();
  saving_for_ = is_same_save && !outbox_.is_all_saved() ? saving_for_ + kClusterTick : milliseconds{0};
}

insync::Sickness SicknessWatch::find_own_sickness() const {
  using enum insync::Sickness;
  if (settings_.sync_script_timeout.count() > 0 && data_.script_time > settings_.sync_script_timeout)
    return kScript;
  if (data_.accept_fails) return kNoDescriptors;
  if (data_.disk_fails) return kDiskError;
  // Packet loss also makes some checks of the port fail.
  if (uses_.path_check.loses_packets()) return kPacketLoss;
  if (uses_.port_check.is_blocked()) return kClientPort;
  if (cannot_save()) return outbox_.has_barrier() ? kBlockedBySave : kCannotSave;
  if (data_.is_busy) return kBusy;
  if (self().primary.is_none()) return kNone;
  const auto& primary = uses_.reports.peer(topology_.node(self().primary).id).health;
  return primary.finds_slow ? kSlow : kNone;
}

void SicknessWatch::report(insync::Sickness sickness, Now now) {
  own_sick_for_ = stops_writes(sickness) ? own_sick_for_ + kClusterTick : milliseconds{0};
  if (std::exchange(uses_.reports.own().sickness, sickness) == sickness) return;
  log(EventLevel::kNotice,
      sickness == insync::Sickness::kNone
          ? "This node reports itself as healthy again"
          : fmt::format("This node reports itself as sick, because {}", describe(sickness).cause));
  // Proposals tells all nodes, but not during a save. Heartbeats to replicas do not wait for that.
  for (const NodeIndex replica : topology_.replicas_of(kSelf)) uses_.proposals.ping(replica, now);
}

bool SicknessWatch::could_replace_primary() const {
  const ShardRecords& records = uses_.records;
  if (!records.is_member() || records.leads() || settings_.replica_no_failover) return false;
  const insync::Record& record = *records.record();
  const insync::Sickness sickness = uses_.reports.sickness_of(record.primary().node);
  // A cause that this node shares would stop it too.
  if (!stops_writes(sickness) || uses_.reports.own().sickness > insync::Sickness::kSlow) return false;
  // So would a lack of replicas.
  const auto copies = std::ranges::count_if(record.members, [&](const insync::Member& member) {
    return !conditions_.is_unreachable(member.node) &&
           !stops_replication(uses_.reports.sickness_of(member.node));
  });
  return static_cast<std::size_t>(copies) > settings_.min_replicas_in_sync();
}

void SicknessWatch::watch_primary(Now now) {
  if (!could_replace_primary() ||
      std::exchange(watched_term_, uses_.records.record()->term) != uses_.records.record()->term) {
    primary_sick_for_ = {};
    disk_proof_.reset();
    return;
  }
  // The answers show at once if the primary recovers.
  uses_.proposals.ping_shard(now);
  primary_sick_for_ += kClusterTick;
  if (primary_sick_for_ < patience() || disk_proof_) return;
  save_lazily();
  disk_proof_ = outbox_.next_save();
  const NodeId& primary = uses_.records.record()->primary().node;
  uses_.decisions.decide(EventLevel::kWarning, "kSickPrimary",
                         fmt::format("The primary {} should be replaced, because {}", primary.view(),
                                     describe(uses_.reports.sickness_of(primary)).cause),
                         now);
}

bool SicknessWatch::should_replace_primary() const {
  return disk_proof_ && outbox_.is_saved(*disk_proof_) && could_replace_primary() &&
         watched_term_ == uses_.records.record()->term;
}

bool SicknessWatch::may_be_replaced_by(const NodeId& member) const {
  const bool is_sick = uses_.port_check.is_blocked() || stops_writes(uses_.reports.own().sickness);
  if (!uses_.port_check.is_undecided() && (!is_sick || own_sick_for_ > patience() + kTimeToTakeOver))
    return false;
  return uses_.reports.peer(member).status && uses_.reports.is_healthy(member) &&
         !conditions_.is_unreachable(member) &&
         !topology_.node(topology_.find(member)).flags.has(NodeFlag::kNoFailover);
}

}  // namespace skein::member
