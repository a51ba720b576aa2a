#include "node_lines.h"

#include <fmt/format.h>

#include <skein/cluster/node/shard_record/message.h>
#include <iterator>

namespace skein {

namespace {

constexpr std::size_t kUsualLine = 160;

// A replica has the epoch of its primary.
Epoch shown_epoch(const Topology& topology, const Node& node) {
  return node.is_replica() && !node.primary.is_none() ? topology.node(node.primary).config_epoch
                                                      : node.config_epoch;
}

}  // namespace

std::vector<SlotRanges> all_slot_ranges(const Topology& topology) {
  std::vector<SlotRanges> ranges(topology.index_limit());
  for (std::uint16_t next = 0; next < kSlotCount;) {
    const Slot first{next};
    const NodeIndex owner = topology.owner(first);
    while (next < kSlotCount && topology.owner({next}) == owner) ++next;
    if (!owner.is_none()) ranges[owner.value].emplace_back(first, Slot{static_cast<std::uint16_t>(next - 1)});
  }
  return ranges;
}

std::string format_node_line(const Topology& topology, NodeIndex index, const SlotRanges& ranges,
                             const LineFacts& facts, std::optional<ClientLink> client) {
  const Node& node = topology.node(index);
  std::string line;
  line.reserve(kUsualLine);
  // By hand: a thousand lines are written whenever one member of a thousand changes.
  const auto number = [&](auto value) {
    const fmt::format_int digits(value);
    line.append(digits.data(), digits.size());
  };
  const NodeAddress address = client ? node.address_for(*client) : node.address;
  line.append(node.id.view()).append(" ").append(address.ip).append(":");
  number(address.port_for(client ? port_kind(client->uses_tls) : PortKind::kBase));
  line += '@';
  number(node.address.bus_port);
  if (!node.hostname.empty()) line.append(",").append(node.hostname);
  line.append(" ").append(format_node_flags(node.flags)).append(" ");
  line.append(node.is_replica() && !node.primary.is_none() ? topology.node(node.primary).id.view() : "-");
  for (const auto value : {facts.ping_sent.value, facts.pong_received.value}) {
    line += ' ';
    number(value);
  }
  line += ' ';
  number(shown_epoch(topology, node).value);
  line += facts.connected ? " connected" : " disconnected";
  for (const auto& [first, last] : ranges) {
    line += ' ';
    number(first.value);
    if (first == last) continue;
    line += '-';
    number(last.value);
  }
  if (index != kSelf) return line;
  const auto out = std::back_inserter(line);
  // In the order of slots, as redis lists them.
  auto leaving = topology.migrating().begin();
  auto arriving = topology.importing().begin();
  while (leaving != topology.migrating().end() || arriving != topology.importing().end()) {
    const bool leaves = arriving == topology.importing().end() ||
                        (leaving != topology.migrating().end() && leaving->slot <= arriving->slot);
    const OpenSlot& open = leaves ? *leaving++ : *arriving++;
    fmt::format_to(out, " [{}{}{}]", open.slot.value, leaves ? "->-" : "-<-",
                   topology.node(open.other).id.view());
  }
  return line;
}

std::string format_node_lines(const Topology& topology,
                              const std::function<std::optional<LineFacts>(NodeIndex)>& facts,
                              std::optional<ClientLink> client) {
  const auto ranges = all_slot_ranges(topology);
  std::string text;
  text.reserve(topology.node_count() * kUsualLine);
  topology.for_each_node([&](NodeIndex index, const Node&) {
    const auto shown = facts(index);
    if (!shown) return;
    text += format_node_line(topology, index, ranges[index.value], *shown, client);
    text += '\n';
  });
  return text;
}

std::string UnsavedState::text() const {
  const auto line_of = [this](NodeIndex index) { return lines[index.value]; };
  std::string text = format_node_lines(state.topology, line_of, std::nullopt);
  text += fmt::format("vars currentEpoch {} lastVoteEpoch {}", state.current_epoch.value,
                      state.last_vote_epoch.value);
  if (state.sure_epoch) text += fmt::format(" sureEpoch {}", state.sure_epoch->value);
  if (!state.handed_over_to.is_none())
    text += fmt::format(" {} {}", state.was_replaced ? "replacedBy" : "handedOverTo",
                        state.handed_over_to.view());
  if (!state.shard_id.is_none()) text += fmt::format(" shardId {}", state.shard_id.view());
  if (state.highest_generation != Generation{}) text += " generation " + state.highest_generation.text();
  if (!state.recovery_points.empty()) text += " recoveries " + state.recovery_points.text();
  if (!state.sync.shards.empty()) text += " syncRecords " + encode(state.sync);
  if (!state.migration.shard.is_none()) text += " slotMigration " + encode(state.migration);
  if (state.is_migration_unclaimed) text += " slotMigrationUnclaimed 1";
  for (const OpenVote& vote : state.open_votes) {
    text += fmt::format(" openVote {},{}", state.topology.node(vote.primary).id.view(),
                        state.topology.node(vote.candidate).id.view());
  }
  for (const SavedVote& vote : state.last_votes)
    text += fmt::format(" lastVote {},{},{}", vote.primary.view(), vote.candidate.view(), vote.epoch.value);
  text += forming::encode(state.forming) + '\n';
  return text;
}

}  // namespace skein
