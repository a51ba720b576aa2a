#include <skein/cluster/topology/topology.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

#include <skein/base/assert.h>

namespace skein {

namespace {

// What an edit may write to: the object itself while nobody else holds it, else a copy.
template <typename T>
T& writable_copy(std::shared_ptr<T>& shared) {
  if (shared.use_count() != 1) shared = std::make_shared<T>(*shared);
  return *shared;
}

std::vector<OpenSlot>::const_iterator find_open(const std::vector<OpenSlot>& open, Slot slot) {
  return std::lower_bound(open.begin(), open.end(), slot,
                          [](const OpenSlot& a, Slot b) { return a.slot < b; });
}

NodeIndex other_side(const std::vector<OpenSlot>& open, Slot slot) {
  const auto at = find_open(open, slot);
  return at != open.end() && at->slot == slot ? at->other : kNoNode;
}

void set_open(std::shared_ptr<std::vector<OpenSlot>>& shared, Slot slot, NodeIndex other) {
  if (other_side(*shared, slot) == other) return;
  auto& open = writable_copy(shared);
  const auto at = open.begin() + (find_open(open, slot) - open.begin());
  const bool found = at != open.end() && at->slot == slot;
  if (other.is_none()) {
    open.erase(at);
  } else if (found) {
    at->other = other;
  } else {
    open.insert(at, OpenSlot{slot, other});
  }
}

Census census_of(const Node& node) {
  const bool reachable = !node.has_failed() && !node.is_suspected();
  return {.voters = node.is_voter() ? 1u : 0u,
          .reachable_voters = node.is_voter() && reachable ? 1u : 0u,
          .suspected = node.is_suspected() ? 1u : 0u,
          .failed_owners = node.has_failed() && node.slot_count > 0 ? 1u : 0u,
          .assigned_slots = node.slot_count};
}

}  // namespace

Topology::Topology(Node self)
    : nodes_(std::make_shared<NodeTable>()),
      migrating_(std::make_shared<std::vector<OpenSlot>>()),
      importing_(std::make_shared<std::vector<OpenSlot>>()) {
  // One empty page stands for all of them until slots are given out.
  const auto empty = std::make_shared<SlotPage>();
  slot_pages_.fill(empty);
  const auto index = add(std::move(self));
  SKEIN_ASSERT(index == kSelf);
}

NodeIndex Topology::find(const NodeId& id) const {
  const auto& table = *nodes_;
  const std::size_t mask = table.by_id.size() - 1;
  for (std::size_t at = std::hash<NodeId>{}(id)&mask;; at = (at + 1) & mask) {
    const NodeIndex index = table.by_id[at];
    if (index.is_none()) return kNoNode;
    if (table.entries[index.value]->id == id) return index;
  }
}

std::vector<NodeIndex> Topology::replicas_of(NodeIndex primary) const {
  std::vector<NodeIndex> replicas;
  for_each_node([&](NodeIndex index, const Node& node) {
    if (node.is_replica() && node.primary == primary) replicas.push_back(index);
  });
  return replicas;
}

std::vector<std::vector<NodeIndex>> Topology::replicas_of_each() const {
  std::vector<std::vector<NodeIndex>> replicas(index_limit());
  for_each_node([&](NodeIndex index, const Node& node) {
    if (node.is_replica() && !node.primary.is_none()) replicas[node.primary.value].push_back(index);
  });
  return replicas;
}

SlotBitmap Topology::slots_of(NodeIndex index) const {
  std::array<char, SlotBitmap::kBytes> bytes{};
  std::size_t left = node(index).slot_count;
  for (std::size_t p = 0; left > 0 && p < slot_pages_.size(); ++p) {
    const auto& owners = slot_pages_[p]->owners;
    char* const page = bytes.data() + (p * kPageSlots / 8);
    if (slot_pages_[p]->has_one_owner()) {
      if (owners.front() != index) continue;
      std::memset(page, 0xff, kPageSlots / 8);
      left -= kPageSlots;
      continue;
    }
    for (std::size_t i = 0; i < kPageSlots; ++i) {
      if (owners[i] != index) continue;
      page[i / 8] = static_cast<char>(page[i / 8] | (1 << (i % 8)));
      --left;
    }
  }
  return SlotBitmap::from_wire({bytes.data(), bytes.size()});
}

std::vector<OwnedRange> Topology::owned_ranges() const {
  std::vector<OwnedRange> ranges;
  ranges.reserve(node_count());
  NodeIndex current = kNoNode;
  const auto begin_range = [&](std::size_t slot, NodeIndex next) {
    if (!current.is_none()) ranges.back().last = {static_cast<std::uint16_t>(slot - 1)};
    if (!next.is_none()) ranges.push_back({{static_cast<std::uint16_t>(slot)}, {kSlotCount - 1}, next});
    current = next;
  };
  for (std::size_t p = 0; p < slot_pages_.size(); ++p) {
    const SlotPage& page = *slot_pages_[p];
    if (page.owners.front() != current) begin_range(p * kPageSlots, page.owners.front());
    if (page.has_one_owner()) continue;
    for (std::size_t word = 0; word < page.changes.size(); ++word) {
      for (std::uint64_t bits = page.changes[word]; bits != 0; bits &= bits - 1) {
        const std::size_t i = word * 64 + static_cast<std::size_t>(std::countr_zero(bits));
        begin_range(p * kPageSlots + i, page.owners[i]);
      }
    }
  }
  return ranges;
}

std::vector<std::pair<Slot, Slot>> Topology::slot_ranges_of(NodeIndex index) const {
  if (node(index).slot_count == 0) return {};
  return SlotRuns(slots_of(index).wire()).ranges();
}

NodeIndex Topology::migrating_to(Slot slot) const { return other_side(*migrating_, slot); }
NodeIndex Topology::importing_from(Slot slot) const { return other_side(*importing_, slot); }

std::vector<Slot> Topology::slots_unlike(const Topology& other) const {
  std::vector<Slot> slots;
  for (std::size_t p = 0; p < slot_pages_.size(); ++p) {
    if (slot_pages_[p] == other.slot_pages_[p]) continue;
    for (std::size_t i = 0; i < kPageSlots; ++i) {
      if (slot_pages_[p]->owners[i] != other.slot_pages_[p]->owners[i])
        slots.push_back({static_cast<std::uint16_t>(p * kPageSlots + i)});
    }
  }
  const auto add_open = [&](const std::vector<OpenSlot>& ours, const std::vector<OpenSlot>& theirs) {
    for (const OpenSlot& open : ours) {
      if (other_side(theirs, open.slot) != open.other) slots.push_back(open.slot);
    }
  };
  for (const auto list : {&Topology::migrating_, &Topology::importing_}) {
    if (this->*list == other.*list) continue;
    add_open(*(this->*list), *(other.*list));
    add_open(*(other.*list), *(this->*list));
  }
  std::sort(slots.begin(), slots.end());
  slots.erase(std::unique(slots.begin(), slots.end()), slots.end());
  return slots;
}

std::optional<NodeIndex> Topology::add(Node node) {
  SKEIN_ASSERT(nodes_->by_id.empty() || find(node.id).is_none());
  if (nodes_->count >= kMaxNodes) return std::nullopt;
  node.slot_count = 0;
  auto& table = writable_table();
  const auto free = table.count == table.entries.size()
                        ? table.entries.end()
                        : std::find(table.entries.begin(), table.entries.end(), std::nullopt);
  const NodeIndex index{static_cast<std::uint16_t>(free - table.entries.begin())};
  if (free == table.entries.end()) {
    table.entries.emplace_back(std::move(node));
  } else {
    *free = std::move(node);
  }
  ++table.count;
  count_in(*table.entries[index.value], false);
  if (table.by_id.size() < table.count * 2) {
    index_table(table);
  } else {
    enter_by_id(table, index);
  }
  return index;
}

void Topology::remove(NodeIndex index) {
  SKEIN_ASSERT(index != kSelf);
  SKEIN_ASSERT(contains(index));
  if (node(index).slot_count > 0) slots_of(index).for_each([&](Slot slot) { set_owner(slot, kNoNode); });
  for (auto* open : {&migrating_, &importing_}) {
    const auto concerns = [&](const OpenSlot& entry) { return entry.other == index; };
    if (std::none_of((*open)->begin(), (*open)->end(), concerns)) continue;
    std::erase_if(writable_copy(*open), concerns);
    ++slots_revision_;
  }
  auto& table = writable_table();
  for (auto& entry : table.entries) {
    if (entry && entry->primary == index) entry->primary = kNoNode;
  }
  count_out(*table.entries[index.value]);
  table.entries[index.value].reset();
  --table.count;
  index_table(table);
}

void Topology::rename(NodeIndex index, const NodeId& id) {
  if (node(index).id == id) return;
  SKEIN_ASSERT(find(id).is_none());
  auto& table = writable_table();
  table.entries[index.value]->id = id;
  index_table(table);
}

void Topology::set_owner(Slot slot, NodeIndex index) {
  const NodeIndex before = owner(slot);
  if (before == index) return;
  const auto add_slots = [this](NodeIndex at, int change) {
    if (at.is_none()) return;
    Node& changed = writable(at);
    // Only a node's first or last slot affects the rest of the census.
    if (changed.slot_count <= 1) return edit(at, [&](Node& node) { node.slot_count += change; });
    changed.slot_count += change;
    census_.assigned_slots += change;
  };
  add_slots(before, -1);
  add_slots(index, 1);
  SlotPage& page = writable_page(slot);
  const std::size_t position = slot.value % kPageSlots;
  page.owners[position] = index;
  for (std::size_t i = std::max<std::size_t>(position, 1); i < std::min(position + 2, kPageSlots); ++i) {
    const std::uint64_t bit = std::uint64_t{1} << (i % 64);
    std::uint64_t& word = page.changes[i / 64];
    word = page.owners[i].value != page.owners[i - 1].value ? word | bit : word & ~bit;
  }
  ++slots_revision_;
}

void Topology::set_migrating(Slot slot, NodeIndex to) {
  set_open(migrating_, slot, to);
  ++revision_;
  ++slots_revision_;
}

void Topology::set_importing(Slot slot, NodeIndex from) {
  set_open(importing_, slot, from);
  ++revision_;
  ++slots_revision_;
}

Node& Topology::writable(NodeIndex index) {
  SKEIN_ASSERT(contains(index));
  return *writable_table().entries[index.value];
}

bool Topology::count_out(const Node& node) {
  const Census one = census_of(node);
  census_.voters -= one.voters;
  census_.reachable_voters -= one.reachable_voters;
  census_.suspected -= one.suspected;
  census_.failed_owners -= one.failed_owners;
  census_.assigned_slots -= one.assigned_slots;
  return one.voters != 0;
}

void Topology::count_in(const Node& node, bool voted) {
  const Census one = census_of(node);
  census_.voters += one.voters;
  census_.reachable_voters += one.reachable_voters;
  census_.suspected += one.suspected;
  census_.failed_owners += one.failed_owners;
  census_.assigned_slots += one.assigned_slots;
  if (voted != node.is_voter()) ++voters_revision_;
}

Topology::NodeTable& Topology::writable_table() {
  ++revision_;
  return writable_copy(nodes_);
}

Topology::SlotPage& Topology::writable_page(Slot slot) {
  return writable_copy(slot_pages_[slot.value / kPageSlots]);
}

void Topology::index_table(NodeTable& table) {
  std::size_t size = 8;
  while (size < table.count * 2) size *= 2;
  table.by_id.assign(size, kNoNode);
  for (std::size_t i = 0; i < table.entries.size(); ++i) {
    if (table.entries[i]) enter_by_id(table, NodeIndex{static_cast<std::uint16_t>(i)});
  }
}

void Topology::enter_by_id(NodeTable& table, NodeIndex index) {
  const std::size_t mask = table.by_id.size() - 1;
  std::size_t at = std::hash<NodeId>{}(table.entries[index.value]->id) & mask;
  while (!table.by_id[at].is_none()) at = (at + 1) & mask;
  table.by_id[at] = index;
}

NodeAddress Node::address_for(ClientLink client) const {
  NodeAddress shown = address;
  if (const std::string& ip = client.uses_ipv6 ? identity.ipv6 : identity.ipv4; !ip.empty()) shown.ip = ip;
  if (identity.port != 0) (shown.port_is_tls ? shown.other_port : shown.port) = identity.port;
  if (identity.tls_port != 0) (shown.port_is_tls ? shown.port : shown.other_port) = identity.tls_port;
  return shown;
}

std::string Node::label() const {
  return std::string(id.view()) + (identity.name.empty() ? "" : " (" + identity.name + ")");
}

std::string preferred_endpoint(const Node& node, EndpointType type, ClientLink client) {
  switch (type) {
    case EndpointType::kIp: return node.address_for(client).ip;
    case EndpointType::kHostname: return node.hostname.empty() ? "?" : node.hostname;
    case EndpointType::kUnknownEndpoint: return "";
  }
  return "";
}

}  // namespace skein
