#include "layout.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>

namespace skein {

namespace {

struct NodesLine {
  LiveShard shard;
  std::string flags;
  std::string primary;
  bool has_open_slots = false;
};

Result<std::vector<NodesLine>> parse_cluster_nodes(std::string_view text) {
  std::vector<NodesLine> lines;
  while (!text.empty()) {
    std::string_view line = take_until('\n', text);
    NodesLine& node = lines.emplace_back();
    node.shard.node_id = take_until(' ', line);
    std::string_view address = take_until(' ', line);
    address = take_until('@', address);
    const std::size_t colon = address.rfind(':');
    const auto port =
        colon == std::string_view::npos ? std::nullopt : parse_uint64(address.substr(colon + 1));
    if (!port || *port > UINT16_MAX) return Error("the reply to CLUSTER NODES is invalid");
    node.shard.address = {std::string(address.substr(0, colon)), static_cast<std::uint16_t>(*port)};
    node.flags = take_until(' ', line);
    node.primary = take_until(' ', line);
    take_until(' ', line);  // The ping time.
    take_until(' ', line);  // The pong time.
    node.shard.config_epoch = take_until(' ', line);
    take_until(' ', line);  // The link state.
    node.has_open_slots = line.find('[') != std::string_view::npos;
    const auto slots = parse_slot_ranges(take_until('[', line), ' ');
    if (!slots) return Error("the reply to CLUSTER NODES is invalid");
    node.shard.slots = *slots;
  }
  return lines;
}

bool has_running_migration(BlockingClient& client) {
  // Redis has no such command.
  const auto jobs = client.call({"CLUSTER", "GETSLOTMIGRATIONS"});
  return jobs && std::ranges::any_of(jobs->parts, [](const Reply& job) {
           const std::string_view state = job.field("state");
           return state != "success" && state != "failed" && state != "cancelled";
         });
}

Result<LiveShard> read_own_slots(const Login& login, const LiveShard& expected) {
  BlockingClient client;
  if (auto connected = client.connect(login, expected.address); !connected) return connected.error();
  const auto reply = client.call({"CLUSTER", "NODES"});
  if (!reply) return reply.error();
  const auto lines = parse_cluster_nodes(reply->text);
  if (!lines) return lines.error();
  const auto own =
      std::ranges::find_if(*lines, [](const NodesLine& line) { return line.flags.starts_with("myself"); });
  if (own == lines->end() || own->shard.node_id != expected.node_id || own->shard.slots.empty())
    return Error("it is no longer a primary with slots. Try again when the cluster has settled");
  if (own->has_open_slots || has_running_migration(client))
    return Error("it is migrating slots. Wait for the resharding to finish");
  LiveShard shard = own->shard;
  shard.address = expected.address;
  shard.replicas = static_cast<std::size_t>(std::ranges::count_if(*lines, [&](const NodesLine& line) {
    return line.primary == shard.node_id && line.flags.find("fail") == std::string::npos;
  }));
  return shard;
}

}  // namespace

std::string name_of(const LiveShard& shard) {
  return fmt::format("{}:{}", shard.address.host, shard.address.port);
}

Result<std::vector<LiveShard>> read_layout(const Login& login) {
  LiveShard first{.address = login.address};
  BlockingClient client;
  if (auto connected = client.connect(login, login.address); !connected)
    return connected.error().within(name_of(first));
  const auto reply = client.call({"CLUSTER", "NODES"});
  if (!reply && reply.error().message().find("cluster support disabled") != std::string::npos) {
    for (Slot slot{0}; slot.value < kSlotCount; ++slot.value) first.slots.set(slot);
    return std::vector{first};
  }
  auto lines = reply ? parse_cluster_nodes(reply->text) : reply.error();
  if (!lines) return lines.error().within(name_of(first));

  std::vector<LiveShard> shards;
  SlotBitmap covered;
  for (NodesLine& line : *lines) {
    if (line.shard.slots.empty()) continue;
    if (line.flags.starts_with("myself")) line.shard.address = login.address;
    const auto shard = read_own_slots(login, line.shard);
    if (!shard) return shard.error().within(name_of(line.shard));
    if (const SlotBitmap twice = covered & shard->slots; !twice.empty())
      return Error(fmt::format("two primaries claim slot {}. See CLUSTER DOCTOR", first_slot(twice).value));
    covered = covered | shard->slots;
    shards.push_back(*shard);
  }
  if (covered.count() != kSlotCount)
    return Error(fmt::format("{} slots have no owner. See CLUSTER DOCTOR", kSlotCount - covered.count()));
  std::ranges::sort(shards, {}, [](const LiveShard& shard) { return first_slot(shard.slots); });
  return shards;
}

bool is_same_layout(const std::vector<LiveShard>& a, const std::vector<LiveShard>& b) {
  return std::ranges::equal(a, b, [](const LiveShard& one, const LiveShard& other) {
    return one.node_id == other.node_id && one.config_epoch == other.config_epoch && one.slots == other.slots;
  });
}

}  // namespace skein
