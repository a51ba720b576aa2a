#include <skein/cluster/node/types/slot_changes.h>

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/cluster/node/types/saved_state.h>

namespace skein {

namespace {

// With more changed slots than this, the list is no shorter than the whole nodes.conf.
constexpr std::size_t kMostChanges = 128;

bool is_written(const UnsavedState& state, std::size_t index) {
  return index < state.lines.size() && state.lines[index].has_value();
}

bool have_same_members(const UnsavedState& one, const UnsavedState& other) {
  if (one.state.current_epoch != other.state.current_epoch || one.state.forming != other.state.forming ||
      one.state.migration != other.state.migration)
    return false;
  for (std::size_t i = 0; i < std::max(one.lines.size(), other.lines.size()); ++i) {
    if (is_written(one, i) != is_written(other, i)) return false;
    if (!is_written(one, i)) continue;
    const Node& a = one.state.topology.node({static_cast<std::uint16_t>(i)});
    const Node& b = other.state.topology.node({static_cast<std::uint16_t>(i)});
    if (a.id != b.id || a.is_primary() != b.is_primary() || a.primary != b.primary ||
        a.config_epoch != b.config_epoch)
      return false;
  }
  return true;
}

Result<void> apply_line(std::string_view line, Topology& topology) {
  const auto words = split_words(line);
  const auto number = words && words->size() == 4 ? parse_uint64((*words)[0]) : std::nullopt;
  if (!number || *number >= kSlotCount) return Error(fmt::format("malformed change {}", quote(line)));
  std::array<NodeIndex, 3> nodes{};
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const std::string& word = (*words)[i + 1];
    if (word == "-") continue;
    if (const auto id = NodeId::parse(word)) nodes[i] = topology.find(*id);
    if (nodes[i].is_none()) return Error(fmt::format("a change names the unknown node {}", quote(word)));
  }
  const Slot slot{static_cast<std::uint16_t>(*number)};
  topology.set_owner(slot, nodes[0]);
  topology.set_migrating(slot, nodes[1]);
  topology.set_importing(slot, nodes[2]);
  return {};
}

}  // namespace

std::optional<std::string> encode_slot_changes(const UnsavedState& state,
                                               std::span<const UnsavedState* const> saved) {
  const Topology& topology = state.state.topology;
  std::vector<Slot> slots;
  for (const UnsavedState* const one : saved) {
    if (one == nullptr || !have_same_members(state, *one)) return std::nullopt;
    const std::vector<Slot> more = topology.slots_unlike(one->state.topology);
    slots.insert(slots.end(), more.begin(), more.end());
  }
  std::sort(slots.begin(), slots.end());
  slots.erase(std::unique(slots.begin(), slots.end()), slots.end());
  if (slots.size() > kMostChanges) return std::nullopt;
  std::string text;
  for (const Slot slot : slots) {
    text += fmt::format_int(slot.value).c_str();
    for (const NodeIndex index :
         {topology.owner(slot), topology.migrating_to(slot), topology.importing_from(slot)}) {
      if (!index.is_none() && !is_written(state, index.value)) return std::nullopt;
      text.append(" ").append(index.is_none() ? "-" : topology.node(index).id.view());
    }
    text += '\n';
  }
  return text;
}

Result<std::string> apply_slot_changes(std::string_view nodes_conf, std::string_view changes) {
  auto saved = parse_nodes_conf(nodes_conf);
  if (!saved) return saved.error();
  while (!changes.empty()) {
    const std::string_view line = changes.substr(0, changes.find('\n'));
    changes.remove_prefix(std::min(line.size() + 1, changes.size()));
    if (line.empty()) continue;
    if (auto applied = apply_line(line, saved->topology); !applied) return applied.error();
  }
  const std::size_t nodes = saved->topology.index_limit();
  UnsavedState changed{std::move(*saved), std::vector<std::optional<LineFacts>>(nodes, LineFacts{})};
  changed.lines[kSelf.value]->connected = true;
  return changed.text();
}

}  // namespace skein
