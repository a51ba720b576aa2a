#include "outages.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/node/diagnosis/doctor.h>

#include "diagnosis/doctor_parts.h"

namespace skein::member {

namespace {

// Six checks in a row span five seconds, which is longer than an election or a routine restart takes.
constexpr std::uint64_t kTicksPerOutageCheck = 10;
constexpr int kChecksBeforeOutage = 6;
// Limits the extra heartbeats of a node whose fault comes and goes, as full memory can.
constexpr int kFaultPingsPerTick = 5;

// Returns the finding's text and fix as two lines that fit in a heartbeat.
std::string encode_outage(std::string_view text, std::string_view fix) {
  constexpr std::size_t kMaxLine = kMaxOutageBytes / 2 - 1;
  return fmt::format("{}\n{}", text.substr(0, kMaxLine), fix.substr(0, kMaxLine));
}

std::string encode_outage(const Diagnosis& cause) {
  return encode_outage(fmt::format("{}: {}", cause.name(), cause.text), cause.cure);
}

// Another node wrote the text, so it must not send control characters to the operator's terminal.
std::string quote_outage_line(std::string_view line) {
  std::string text(line);
  std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');
  return fmt::format("\"{}\"", text);
}

}  // namespace

bool Outages::lacks_quorum(const NodeId& owner) const {
  const insync::Record* record = uses_.records.record_of(owner);
  if (record == nullptr) return !uses_.quorum.reaches_quorum();
  // A sole member is its own acceptor. If it is unreachable, the shard lacks its data rather than votes.
  if (record->acceptors.size() == 1) return false;
  return !record->is_quorum([&](const NodeId& id) { return !conditions_.is_unreachable(id); });
}

bool Outages::is_blocked(MonoTime now) const {
  return (self().is_voter() &&
          (shared_.state != ClusterState::kOk || data_.is_loading || lease_.end() <= now)) ||
         uses_.sync_report.own_outage(now).has_value();
}

// Returns the report for heartbeats. It is empty if this node refuses clients only because slots of other
// shards are not served.
std::string Outages::find_own_cause(const Examine& examine, MonoTime now) const {
  if (auto cause = uses_.sync_report.own_outage(now)) return encode_outage(*cause);
  if (data_.is_loading) {
    return encode_outage("This primary is loading its data",
                         "Wait for the load to finish. INFO persistence shows its progress");
  }
  const Census& all = topology_.census();
  const bool lacks_coverage =
      settings_.require_full_coverage && (all.assigned_slots < kSlotCount || all.failed_owners > 0);
  const std::vector<Diagnosis> found = examine();
  for (const FindingId id :
       {FindingId::kMinority, FindingId::kHoldingBack, FindingId::kNoWriteLease, FindingId::kStateFail}) {
    const auto cause = std::ranges::find(found, id, &Diagnosis::id);
    if (cause != found.end() && (id != FindingId::kStateFail || !lacks_coverage))
      return encode_outage(*cause);
  }
  return {};
}

void Outages::set_own_fault(const Diagnosis* fault) {
  std::string& own = own_announcement().fault;
  if (fault != nullptr ? !own.starts_with(fault->name()) : !own.empty()) {
    unaware_.clear();
    each_other([&](NodeIndex index) { unaware_.push_back(topology_.node(index).id); });
  }
  own = fault != nullptr ? encode_outage(*fault) : std::string{};
}

std::vector<Diagnosis> Outages::quote_faults() const {
  std::vector<Diagnosis> found;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const std::string_view report = announced(index).fault;
    const std::size_t line_end = report.find('\n');
    if (index == kSelf || line_end == std::string_view::npos || node.is_flagged() ||
        !links(index).can_send() || found.size() == doctor::kNamed)
      return;
    found.push_back(
        {FindingId::kOtherNodeFault,
         fmt::format("{} reports {}", name_node(node), quote_outage_line(report.substr(0, line_end))),
         fmt::format("on {}: {}", name_node(node), quote_outage_line(report.substr(line_end + 1))),
         {node.id}});
    found.back().quoted_name = report.substr(0, report.find(':'));
  });
  return found;
}

void Outages::on_tick(const Examine& examine, Now now) {
  for (int sent = 0; sent < kFaultPingsPerTick && !unaware_.empty(); ++sent) {
    if (const NodeIndex index = topology_.find(unaware_.back()); !index.is_none()) ping(index, now);
    unaware_.pop_back();
  }
  const bool is_due = shared_.ticks % kTicksPerOutageCheck == 0;
  if (is_due) check_owners(now);
  if (!is_due && blocked_streak_ < kChecksBeforeOutage) return;
  if (!is_blocked(now.mono)) {
    blocked_streak_ = 0;
    publish({}, now);
  } else if (is_due && ++blocked_streak_ >= kChecksBeforeOutage) {
    publish(find_own_cause(examine, now.mono), now);
  }
}

void Outages::check_owners(Now now) {
  std::map<NodeId, Streaks> before = std::exchange(streaks_, {});
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.is_voter()) return;
    if (conditions_.is_absent(index, uses_.quorum.reaches_quorum(), now.mono))
      streaks_[node.id].absent = before[node.id].absent + 1;
    const bool has_quorum = !lacks_quorum(node.id);
    if (!has_quorum) streaks_[node.id].without_quorum = before[node.id].without_quorum + 1;
    // In a large cluster, two nodes rarely exchange heartbeats, so the report or the record may be outdated.
    const NodeHealth& heard = health(index);
    if ((!has_quorum || !announced(index).outage.empty()) && !heard.ping_pending() &&
        conditions_.is_silent(index, seconds{kChecksBeforeOutage / 2}, now.mono))
      ping(index, now);
  });
}

// Pings all nodes when an outage begins or ends. They learn a changed text from later heartbeats.
void Outages::publish(const std::string& report, Now now) {
  const bool was_reported = !announced(kSelf).outage.empty();
  own_announcement().outage = report;
  if (was_reported == report.empty()) each_other([&](NodeIndex index) { ping(index, now); });
}

void Outages::ping(NodeIndex index, Now now) {
  if (index != kSelf && announced(index).is_skein() && links(index).can_send() &&
      !topology_.node(index).in_handshake())
    uses_.heartbeats.send_gossip(MessageType::kPing, index, {}, now);
}

ShardOutages Outages::shards(MonoTime now) const {
  ShardOutages found;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.is_voter()) return;
    const auto entry = streaks_.find(node.id);
    const Streaks streaks = entry == streaks_.end() ? Streaks{} : entry->second;
    if (!announced(index).outage.empty() ||
        (streaks.absent >= kChecksBeforeOutage &&
         conditions_.is_absent(index, uses_.quorum.reaches_quorum(), now)))
      found.down.push_back(node.id);
    if (streaks.without_quorum >= kChecksBeforeOutage && lacks_quorum(node.id))
      found.without_quorum.push_back(node.id);
  });
  return found;
}

Diagnosis Outages::describe_down(NodeIndex owner, MonoTime now) const {
  const std::string primary = name_node(topology_.node(owner));
  Diagnosis found{FindingId::kShardDown,
                  settings_.is_group() ? fmt::format("The group of {} is down", primary)
                                       : fmt::format("The shard of {} with slots {} is down", primary,
                                                     describe_slots(topology_.slots_of(owner))),
                  fmt::format("Start {} or fix the network. If it is gone for good, follow {}", primary,
                              topology_.node(owner).has_failed() ? finding_name(FindingId::kFailedPrimary)
                              : uses_.quorum.is_cut_off()        ? "kCutOff"
                                                                 : finding_name(FindingId::kMinority))};
  if (conditions_.is_absent(owner, uses_.quorum.reaches_quorum(), now))
    found.text += ": that primary is unreachable, and no replica has replaced it";
  std::vector<NodeIndex> nodes = topology_.replicas_of(owner);
  nodes.insert(nodes.begin(), owner);
  found.nodes = ids_of(topology_, nodes);
  // A replaced primary that has not returned may be the missing replica.
  const NodeId& shard = owner == kSelf ? shared_.shard_id : health_.at(owner).last_shard;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!shard.is_none() && health_.at(index).last_shard == shard) found.nodes.push_back(node.id);
  });
  const auto reporter = std::ranges::find_if(nodes, [&](NodeIndex node) {
    return !announced(node).outage.empty() &&
           !conditions_.is_absent(node, uses_.quorum.reaches_quorum(), now);
  });
  if (reporter == nodes.end()) return found;
  const std::string name = name_node(topology_.node(*reporter));
  const std::string_view report = announced(*reporter).outage;
  const std::size_t line_end = report.find('\n');
  found.text += fmt::format(". {} reports {}", name, quote_outage_line(report.substr(0, line_end)));
  if (line_end != std::string_view::npos)
    found.cure = fmt::format("{} suggests {}", name, quote_outage_line(report.substr(line_end + 1)));
  return found;
}

std::vector<Diagnosis> Outages::findings(MonoTime now) const {
  ShardOutages all = shards(now);
  // kMinority covers the asynchronous shards, and SyncReport a proposal of this node that has stalled.
  std::erase_if(all.without_quorum, [&](const NodeId& owner) {
    const insync::Record* record = uses_.records.record_of(owner);
    return record == nullptr || (record == uses_.records.record() && uses_.proposals.is_stalled(now));
  });
  std::vector<Diagnosis> found = quote_faults();
  const auto add = [&](const std::vector<NodeId>& owners, const auto& describe) {
    for (std::size_t i = 0; i < std::min(owners.size(), doctor::kNamed); ++i)
      found.push_back(describe(owners[i]));
    if (owners.size() > doctor::kNamed)
      found.back().text += fmt::format(". {} more shards are affected", owners.size() - doctor::kNamed);
  };
  add(all.down, [&](const NodeId& owner) { return describe_down(topology_.find(owner), now); });
  add(all.without_quorum, [&](const NodeId& owner) {
    return uses_.sync_report.describe_lost_quorum(*uses_.records.record_of(owner));
  });
  return found;
}

}  // namespace skein::member
