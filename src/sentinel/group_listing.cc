#include <skein/sentinel/group_listing.h>

#include <algorithm>

#include <skein/base/concat.h>

namespace skein::sentinel {

namespace {

std::shared_ptr<Instance> list_group_node(Shard& shard, Instance::Kind kind, const GroupView::Node& node) {
  const bool is_sentinel = kind == Instance::Kind::kSentinel;
  const bool is_ipv6 = node.host.find(':') != std::string::npos;
  std::string name = kind == Instance::Kind::kPrimary ? shard.name
                     : is_sentinel                    ? std::string(node.id.view())
                                   : concat({is_ipv6 ? "[" : "", node.host, is_ipv6 ? "]:" : ":", node.port});
  auto instance =
      std::make_shared<Instance>(shard, kind, std::move(name),
                                 Address{node.host, {}, is_sentinel ? node.discovery_port : node.port});
  instance->run_id = node.id.view();
  instance->is_down = node.is_down;
  instance->link = std::make_shared<Link>();
  // Without the flag "disconnected", node-redis keeps connecting to a dead primary, and misses the failover.
  instance->link->requests.is_active = node.is_connected && !node.is_down;
  instance->link->last_good = instance->link->last_answer = node.heard_at;
  instance->info_at = instance->went_down = instance->role_since = instance->hello_heard = node.heard_at;
  if (kind != Instance::Kind::kReplica) return instance;
  // A node that does not replicate yet refuses reads, so clients must skip it.
  instance->is_down = node.is_down || node.role != ServingRole::kReplica;
  instance->role = Role::kReplica;
  instance->primary_host = shard.primary->address.host;
  instance->primary_port = shard.primary->address.port;
  instance->link_is_up = node.is_in_sync && !instance->is_down && !shard.primary->is_down;
  if (!node.may_be_promoted) instance->priority = 0;
  instance->offset = static_cast<std::uint64_t>(std::max<std::int64_t>(node.offset.value, 0));
  instance->is_announced = node.is_announced;
  return instance;
}

const Instance* find_listed_node(const Shard::Members& members, const Instance& wanted) {
  const auto found = std::ranges::find_if(members, [&](const auto& member) {
    return member->run_id == wanted.run_id && member->address.is_same_endpoint(wanted.address);
  });
  return found == members.end() ? nullptr : found->get();
}

}  // namespace

GroupListing::GroupListing(std::string_view name, const GroupView& view) : own_id_(view.own_id.view()) {
  Shard& shard = *shards_.emplace_back(std::make_unique<Shard>());
  const GroupView::Node& primary = view.nodes.front();
  shard.name = name;
  shard.settings.quorum = static_cast<unsigned>(view.voters / 2 + 1);
  shard.settings.down_after = view.node_timeout;
  shard.settings.failover_timeout = view.failover_timeout;
  shard.config_epoch = view.config_epoch;
  shard.is_objectively_down = primary.has_failed;
  shard.objectively_down_since = primary.heard_at;
  shard.primary = list_group_node(shard, Instance::Kind::kPrimary, primary);
  for (const GroupView::Node& node : view.nodes) {
    if (node.id != primary.id && node.role != ServingRole::kWitness)
      shard.replicas.push_back(list_group_node(shard, Instance::Kind::kReplica, node));
    if (node.id != view.own_id && node.discovery_port != 0)
      shard.sentinels.push_back(list_group_node(shard, Instance::Kind::kSentinel, node));
  }
}

Shard* GroupListing::find(std::string_view name) {
  return shards_.front()->name == name ? shards_.front().get() : nullptr;
}

std::vector<Event> GroupListing::events_since(const GroupListing& before) const {
  const Shard& shard = *shards_.front();
  const Shard& old = *before.shards_.front();
  const Address& from = old.primary->address;
  const Address& to = shard.primary->address;
  std::vector<Event> events;
  const auto emit = [&](const char* type, const Instance& instance) {
    events.push_back({.type = type, .text = describe_instance(instance, instance.address.host, to.host)});
  };
  const auto compare = [&](const Instance& instance, const Instance* earlier) {
    if (instance.is_down != (earlier != nullptr && earlier->is_down))
      emit(instance.is_down ? "+sdown" : "-sdown", instance);
  };
  const bool has_switched = !from.is_same_endpoint(to);
  if (has_switched) {
    events.push_back(
        {.type = "+switch-master",
         .text = concat({shard.name, " ", from.host, " ", from.port, " ", to.host, " ", to.port})});
  }
  // All replicas are announced again after a switch, as by Sentinel. node-redis notices a switch only by
  // that.
  for (const auto& replica : shard.replicas) {
    if (has_switched || find_listed_node(old.replicas, *replica) == nullptr) emit("+slave", *replica);
  }
  compare(*shard.primary, has_switched ? nullptr : old.primary.get());
  for (const auto& replica : shard.replicas) compare(*replica, find_listed_node(old.replicas, *replica));
  for (const auto& other : shard.sentinels) {
    const Instance* const earlier = find_listed_node(old.sentinels, *other);
    if (earlier == nullptr) emit("+sentinel", *other);
    compare(*other, earlier);
  }
  return events;
}

}  // namespace skein::sentinel
