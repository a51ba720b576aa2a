#include "node_lines.h"

#include <fmt/format.h>

#include <skein/base/concat.h>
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
  for (const auto& [first, last, owner] : topology.owned_ranges())
    ranges[owner.value].emplace_back(first, last);
  return ranges;
}

std::string format_node_line(const Topology& topology, NodeIndex index, const SlotRanges& ranges,
                             const LineFacts& facts, std::optional<ClientLink> client) {
  const Node& node = topology.node(index);
  std::string line;
  line.reserve(kUsualLine);
  const NodeAddress address = client ? node.address_for(*client) : node.address;
  const std::uint16_t port = address.port_for(client ? port_kind(client->uses_tls) : PortKind::kBase);
  const std::string_view primary =
      node.is_replica() && !node.primary.is_none() ? topology.node(node.primary).id.view() : "-";
  append_all(line, {node.id.view(), " ", address.ip, ":", port, "@", node.address.bus_port});
  if (!node.hostname.empty()) append_all(line, {",", node.hostname});
  append_all(line, {" ", format_node_flags(node.flags), " ", primary, " ", facts.ping_sent.value, " ",
                    facts.pong_received.value, " ", shown_epoch(topology, node).value,
                    facts.connected ? " connected" : " disconnected"});
  for (const auto& [first, last] : ranges)
    first == last ? append_all(line, {" ", first.value})
                  : append_all(line, {" ", first.value, "-", last.value});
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
  if (!state.exchange_partner.is_none())
    text += fmt::format(" exchangePartner {}", state.exchange_partner.view());
  if (!state.shard_id.is_none()) text += fmt::format(" shardId {}", state.shard_id.view());
  if (!state.peer_shards.empty()) text += " peerShards ";
  for (const auto& [node, shard] : state.peer_shards)
    text += fmt::format("{},{},", node.view(), shard.view());
  if (state.highest_generation != Generation{}) text += " generation " + state.highest_generation.text();
  if (!state.recovery_points.empty()) text += " recoveries " + state.recovery_points.text();
  if (!state.sync.shards.empty()) text += " syncRecords " + encode(state.sync);
  if (!state.migration.shard.is_none()) text += " slotMigration " + encode(state.migration);
  if (state.is_migration_unclaimed) text += " slotMigrationUnclaimed 1";
  if (state.has_settings_file) text += " settingsFile 1";
  if (state.has_protected_peers) text += " protectedPeers 1";
  for (const OpenVote& vote : state.open_votes) {
    text += fmt::format(" openVote {},{}", state.topology.node(vote.primary).id.view(),
                        state.topology.node(vote.candidate).id.view());
  }
  for (const SavedVote& vote : state.last_votes)
    text += fmt::format(" lastVote {},{},{}", vote.primary.view(), vote.candidate.view(), vote.epoch.value);
  state.topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.is_witness && line_of(index)) text += fmt::format(" witness {}", node.id.view());
  });
  const SavedGroup& group = state.group;
  if (!group.name.empty()) text += " groupName " + group.name;
  if (!group.dissolved_by.is_none()) text += fmt::format(" groupDissolvedBy {}", group.dissolved_by.view());
  if (group.stays_plain) text += " groupLeft 1";
  if (const auto& primary = group.last_primary)
    text += " groupReplicaOf " + (primary->host.empty() ? "-" : primary->text());
  text += forming::encode(state.forming) + '\n';
  return text;
}

}  // namespace skein
