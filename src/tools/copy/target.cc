#include "target.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/checksums.h>
#include <skein/base/clock.h>
#include <skein/server/restore_marker.h>
#include <skein/tools/manifest/manifest.h>

namespace skein::copy {

using backup::kCopyMarker;

Result<NodeStatus> Target::read(Node& node) {
  return read_status([&](const BlockingClient::Words& command) { return node.writer.link().call(command); },
                     context_.kinds, node.status);
}

std::uint64_t Target::count_other_writes(const Node& node, const NodeStatus& status) const {
  std::uint64_t writes = 0;
  for (const auto& [name, calls] : status.commands)
    writes += context_.kinds[name].is_write ? calls.total - calls.failed : 0;
  return writes - node.writer.link().successful_writes();
}

// After a rescan, the node may still be running commands from the previous connection.
Result<void> Target::take_baseline(Node& node) {
  constexpr int kMostReads = 20;
  for (int reads = 1; reads <= kMostReads; ++reads) {
    auto status = read(node);
    if (!status) return status.error();
    node.status = std::move(*status);
    const std::uint64_t before = std::exchange(node.other_writes, count_other_writes(node, node.status));
    if (before == node.other_writes) break;
    if (auto waited = context_.console.wait(milliseconds{20}); !waited) return waited;
  }
  return {};
}

Result<void> Target::open() {
  constexpr ShardLink::Use kUse{.activity = "copy", .timeout = seconds{15}};
  const auto shards = context_.target.find_shards();
  if (!shards) return shards.error();
  for (const LiveShard& shard : *shards) {
    ShardWriter& writer = writers_.emplace_back(context_.target.login(), shard, backup::every_slot(), kUse);
    Node& node = nodes_.emplace_back(Node{writer});
    if (auto begun = writer.begin(); !begun) return begun;
    if (auto taken = take_baseline(node); !taken) return taken;
    if (const auto& leader = node.status.primary) {
      // A standalone target that has been failed over is followed to its primary, which must have the marker.
      if (shard.node_id.empty()) context_.target.move_to(*leader);
      return Error(fmt::format("{} is a replica of {}", node.name(), name_of({.address = *leader})));
    }
    shard.slots.for_each(
        [&](Slot slot) { owners_[slot.value] = static_cast<std::uint16_t>(nodes_.size() - 1); });
  }
  return {};
}

Result<void> Target::refresh(Node& node, LayoutCheck check) {
  auto now = read(node);
  if (!now) return now.error();
  if (const std::string cause = find_discontinuity(node.status, *now); !cause.empty())
    return Error(cause).within(node.name());
  const std::uint64_t other_writes = count_other_writes(node, *now);
  // The layout is checked after the counters have been read, because a slot migration also moves them.
  const auto replicas =
      node.writer.link().recheck(other_writes != node.other_writes ? LayoutCheck::kMigrations : check);
  if (!replicas) return replicas.error();
  if (other_writes != node.other_writes)
    return context_.console.fail(fmt::format(
        "another client has written to the target {}. Stop that client, and check whether it has run copied jobs",
        node.name()));
  if (now->evicted_keys > node.status.evicted_keys) {
    // The marker may be among the evicted keys, and --resume needs it.
    marker_.clear();
    if (context_.has_begun) static_cast<void>(write_marker());
    return context_.console.fail(
        fmt::format("the target {} has evicted keys, because its maxmemory is too low", node.name()));
  }
  node.status = std::move(*now);
  node.replicas = std::max(*replicas, node.status.replicas.size());
  return {};
}

Result<void> Target::refresh(LayoutCheck check) {
  for (Node& node : nodes_) {
    if (auto refreshed = refresh(node, check); !refreshed) return refreshed;
  }
  return {};
}

Result<void> Target::test_writes() {
  for (ShardWriter& writer : writers_) {
    if (const auto written = writer.wait_for_replicas(0, milliseconds{1}); !written) return written.error();
  }
  return {};
}

Result<void> Target::flush() {
  for (ShardWriter& writer : writers_) {
    if (auto flushed = writer.link().flush(); !flushed) return flushed;
  }
  return {};
}

Result<std::string> Target::find_unconfirmed(milliseconds timeout) {
  for (Node& node : nodes_) {
    if (node.replicas == 0) continue;
    const auto confirmed = node.writer.wait_for_replicas(node.replicas, timeout);
    if (!confirmed) return confirmed.error();
    if (!*confirmed) return node.name();
  }
  return std::string();
}

Target::Node& Target::owner_of(std::string_view key) {
  return nodes_[nodes_.size() == 1 ? 0 : owners_[slot_of_key(key).value]];
}

Result<void> Target::write(int db, const Entry& entry) {
  Node& node = owner_of(entry.key());
  if (is_module_type(entry.type()) && !node.checked_modules.has(module_of(entry.type()))) {
    if (auto flushed = node.writer.link().flush(); !flushed) return flushed;
    auto able = node.writer.check_module(module_of(entry.type()), "source");
    if (!able && !mentions(able.error(), kBuiltinModules[module_of(entry.type())].values)) return able;
    if (!able) return context_.console.fail(able.error().within("key " + show_key(entry.key())).message());
    node.checked_modules.add(module_of(entry.type()));
  }
  return node.writer.replace(db, entry);
}

std::uint64_t Target::count_keys_without_expiry() const {
  std::uint64_t sum = 0;
  for (const Node& node : nodes_) {
    for (const auto& database : node.status.databases)
      sum += database.second.total - database.second.expiring;
  }
  return sum - 1;
}

Result<std::optional<std::string>> Target::read_marker() {
  ShardLink& link = owner_of(kCopyMarker).writer.link();
  if (auto selected = link.select(0); !selected) return selected.error();
  auto reply = link.call({"GET", kCopyMarker});
  if (!reply) return reply.error();
  return reply->kind == Reply::Kind::kText ? std::optional(std::move(reply->text)) : std::nullopt;
}

Result<void> Target::write_marker() {
  if (std::exchange(marker_, context_.marker.text()) == context_.marker.text()) return {};
  ShardLink& link = owner_of(kCopyMarker).writer.link();
  if (auto selected = link.select(0); !selected) return selected;
  link.add({"SET", kCopyMarker, marker_});
  return link.flush();
}

Result<void> Target::remove_marker() {
  context_.may_lack_marker = true;
  marker_.clear();
  ShardWriter& writer = owner_of(kCopyMarker).writer;
  if (auto removed = writer.remove(0, kCopyMarker); !removed) return removed;
  return writer.link().flush();
}

}  // namespace skein::copy
