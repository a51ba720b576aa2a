#include <skein/cluster/topology/saved_slots.h>

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

namespace {
constexpr std::size_t kMaxSavedMembers = 64;
}

std::string SavedSlots::encode(const Topology& topology, UnixMillis now) {
  const NodeIndex primary = topology.self().is_replica() ? topology.self().primary : kSelf;
  if (!topology.contains(primary) || !topology.node(primary).is_primary()) return {};
  std::vector<std::string_view> ids;
  topology.for_each_node([&](NodeIndex, const Node& node) {
    if (!node.in_handshake()) ids.push_back(node.id.view().substr(0, 8));
  });
  std::ranges::sort(ids);
  ids.resize(std::min(ids.size(), kMaxSavedMembers));
  return fmt::format("{} {} {} {}", topology.node(primary).config_epoch.value, now.value, fmt::join(ids, ","),
                     format_slot_ranges(topology.slots_of(primary)));
}

std::optional<SavedSlots> SavedSlots::parse(std::string_view text) {
  const auto number = parse_uint64(take_until(' ', text));
  const auto millis = parse_int64(take_until(' ', text));
  std::string_view ids = take_until(' ', text);
  const auto ranges = parse_slot_ranges(take_until(' ', text));
  if (!number || !millis || ids.empty() || !ranges) return std::nullopt;
  SavedSlots saved{Epoch{*number}, UnixMillis{*millis}, {}, *ranges};
  while (!ids.empty() && saved.members.size() < kMaxSavedMembers)
    saved.members.emplace_back(take_until(',', ids));
  return saved;
}

bool SavedSlots::is_same_cluster(const SavedSlots& other) const {
  const auto common = std::ranges::count_if(members, [&](const std::string& id) {
    return std::ranges::count(other.members, id) > 0;
  });
  return 2 * common > std::min(std::ssize(members), std::ssize(other.members));
}

}  // namespace skein
