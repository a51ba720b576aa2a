#include "source.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/text.h>
#include <skein/resp/reply_errors.h>

namespace skein::copy {

Result<Reply> SourceNode::call(const BlockingClient::Words& command) {
  auto reply = primary_.client->call(command);
  if (!reply) return reply.error().within(name());
  return reply;
}

Result<Reply> SourceNode::call(int db, const BlockingClient::Words& command) {
  auto replies = ask(db, {command});
  if (!replies) return replies.error();
  return std::move(replies->front());
}

Result<std::vector<Reply>> SourceNode::ask(int db, const std::vector<BlockingClient::Words>& commands) {
  return abilities_.has_expiry_times ? ask_as_is(db, commands)
                                     : ask_without_expiry_times(*this, db, commands);
}

Result<std::vector<Reply>> SourceNode::ask_unchecked(int db,
                                                     const std::vector<BlockingClient::Words>& commands) {
  if (commands.empty()) return std::vector<Reply>();
  if (db != db_) {
    if (auto selected = call({"SELECT", Digits(db)}); !selected) return selected.error();
    db_ = db;
  }
  auto replies = primary_.client->ask(commands);
  if (!replies) return replies.error().within(name());
  if (replies->size() != commands.size()) return Error(name() + " has sent an unexpected reply");
  return replies;
}

Result<std::vector<Reply>> SourceNode::ask_as_is(int db, const std::vector<BlockingClient::Words>& commands) {
  auto replies = ask_unchecked(db, commands);
  if (!replies) return replies;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    if (const Reply& reply = (*replies)[i]; reply.kind == Reply::Kind::kError)
      return Error(
          fmt::format("{}: {} failed with {}", name(), commands[i][0], errors::shown(reply.text, 512)));
  }
  return replies;
}

// The user may not be allowed to read its own ACL rules, so this tries every one-character name. A server
// checks permissions before it redirects.
Result<void> SourceNode::check_sees_all_keys() {
  std::string names;
  for (char c = '!'; c <= '~'; ++c) names += c;
  std::vector<BlockingClient::Words> probes;
  probes.reserve(names.size());
  for (const char& c : names) probes.push_back({"GETRANGE", std::string_view(&c, 1), "0", "0"});
  const auto replies = primary_.client->ask(probes);
  if (!replies) return replies.error().within(name());
  for (const Reply& reply : *replies) {
    if (reply.kind == Reply::Kind::kError && reply.text.starts_with("NOPERM"))
      return Error(fmt::format("{}: the user may not read all keys ({}). Give it %R~*", name(),
                               errors::shown(reply.text, 512)));
  }
  return {};
}

Result<std::string> SourceNode::describe_collision(std::string_view key, int db, int other_db) {
  for (const int each : {db, other_db, db, other_db}) {
    const auto type = call(each, {"TYPE", key});
    if (!type) return type.error();
    if (type->text == "none") return std::string();
  }
  return fmt::format(
      "the key {} is in the databases {} and {}, which cannot be merged. Delete or rename one of the two, or leave both behind with --exclude",
      show_key(key), db, other_db);
}

Result<void> SourceNode::open(CommandKinds& kinds) {
  if (auto read = refresh(kinds, LayoutCheck::kSlots); !read) return read;
  const auto abilities = find_abilities(*this);
  if (!abilities) return abilities.error();
  abilities_ = *abilities;
  return {};
}

Result<void> SourceNode::refresh(CommandKinds& kinds, LayoutCheck check) {
  auto now = read_status([&](const BlockingClient::Words& command) { return primary_.client->call(command); },
                         kinds, status_);
  if (!now) return now.error().within(name());
  if (!status_.run_id.empty()) {
    std::string cause = find_discontinuity(status_, *now);
    if (cause.empty()) cause = find_bulk_change(status_, *now);
    if (!cause.empty()) return Error(cause).within(name());
  }
  status_ = std::move(*now);
  const auto rechecked = recheck_shard(*primary_.client, shard(), check);
  if (!rechecked) return rechecked.error();
  return {};
}

Result<void> Source::subscribe(ChangeFeed& feed, const LiveShard& shard) {
  auto primary = connect_to_primary(context_.source.login(), shard);
  if (!primary) return primary.error().within(name_of(shard));
  auto subscribed = feed.subscribe(std::move(*primary));
  if (subscribed || !is_permanent(subscribed.error())) return subscribed;
  // Before the first write, the plan reports the refusal.
  if (context_.has_begun && !context_.options.cuts_over_at_once) return subscribed;
  tracking_refusal_ = subscribed.error().message();
  return {};
}

Result<void> Source::open(ChangeFeed& feed) {
  const auto shards = context_.source.find_shards();
  if (!shards) return shards.error();
  databases_ = context_.options.source_dbs;
  if (databases_.empty()) databases_ = {0};
  for (const LiveShard& shard : *shards) {
    // This connection is opened first. If the node restarts before the subscription, it therefore fails.
    auto primary = connect_to_primary(context_.source.login(), shard);
    if (!primary) return primary.error().within(name_of(shard));
    primary->shard = shard;
    SourceNode& node = nodes_.emplace_back(std::move(*primary));
    if (auto subscribed = subscribe(feed, shard); !subscribed) return subscribed;
    if (auto read = node.open(context_.kinds); !read) return read;
    if (const auto& leader = node.status().primary) {
      const std::string cause = fmt::format("{} is a replica", node.name());
      if (!shard.node_id.empty()) return Error(cause);
      return context_.console.fail(
          fmt::format("{}. Name its primary {} as the source", cause, name_of({.address = *leader})));
    }
    // The copy then does not change which keys the source evicts. Redis 7.0 lacks this command.
    static_cast<void>(node.call({"CLIENT", "NO-TOUCH", "ON"}));
    shard.slots.for_each(
        [&](Slot slot) { owners_[slot.value] = static_cast<std::uint16_t>(nodes_.size() - 1); });
    for (const auto& database : node.status().databases) {
      if (context_.selection.has_database(database.first)) databases_.insert(database.first);
    }
  }
  context_.leaves_keys = context_.leaves_keys || !list_other_databases().empty();
  return {};
}

Result<void> Source::refresh(LayoutCheck check) {
  for (SourceNode& node : nodes_) {
    if (auto read = node.refresh(context_.kinds, check); !read) return read;
    for (const auto& database : node.status().databases) {
      if (context_.selection.has_database(database.first) && !databases_.contains(database.first))
        return Error(fmt::format("{}: it has begun to use database {}", node.name(), database.first));
    }
  }
  context_.leaves_keys = context_.leaves_keys || !list_other_databases().empty();
  return {};
}

std::size_t Source::owner_of(std::string_view key) const {
  return nodes_.size() == 1 ? 0 : owners_[slot_of_key(key).value];
}

std::size_t Source::batch_size(bool limits_rate) const {
  constexpr std::size_t kBytesPerKey = 128;
  constexpr std::size_t kBatchesPerSecond = 10;
  std::size_t keys = 1024;
  for (const SourceNode& node : nodes_) keys = std::min(keys, node.limits().batch_bytes / kBytesPerKey);
  const auto& rate = context_.options.keys_per_second;
  return limits_rate && rate ? std::clamp<std::size_t>(*rate / kBatchesPerSecond, 1, keys) : keys;
}

std::uint64_t Source::count_calls(const std::function<bool(const std::string&)>& selects) const {
  std::uint64_t sum = 0;
  for (const SourceNode& node : nodes_) sum += node.status().count_calls(selects);
  return sum;
}

CallCounts Source::list_calls(const std::function<bool(const std::string&)>& selects) const {
  CallCounts counts;
  for (const SourceNode& node : nodes_) {
    for (const auto& [name, calls] : node.status().commands) {
      if (calls.total > 0 && selects(name)) counts[name] += calls.total;
    }
  }
  return counts;
}

std::set<int> Source::list_other_databases() const {
  std::set<int> others;
  for (const SourceNode& node : nodes_) {
    for (const auto& database : node.status().databases) {
      if (!context_.selection.has_database(database.first)) others.insert(database.first);
    }
  }
  return others;
}

bool Source::has_expiring_fields() const {
  for (const SourceNode& node : nodes_) {
    for (const auto& [db, keys] : node.status().databases) {
      if (context_.selection.has_database(db) && keys.with_expiring_fields > 0) return true;
    }
  }
  return false;
}

bool Source::has_blocked_clients() const {
  return std::ranges::any_of(nodes_,
                             [](const SourceNode& node) { return node.status().has_blocked_clients; });
}

std::uint64_t Source::count_evictions() const {
  std::uint64_t sum = 0;
  for (const SourceNode& node : nodes_) sum += node.status().evicted_keys;
  return sum;
}

std::uint64_t Source::count_keys_without_expiry() const {
  std::uint64_t sum = 0;
  for (const SourceNode& node : nodes_) {
    for (const auto& [db, keys] : node.status().databases)
      sum += context_.selection.has_database(db) ? keys.total - keys.expiring : 0;
  }
  return sum;
}

std::vector<Marker::SourceShard> Source::describe_shards() const {
  std::vector<Marker::SourceShard> shards;
  for (const SourceNode& node : nodes_) {
    std::uint64_t sum = 0;
    for (const auto& [db, keys] : node.status().databases)
      sum += context_.selection.has_database(db) ? keys.total : 0;
    shards.push_back({node.status().run_id, sum, node.shard().slots});
  }
  return shards;
}

}  // namespace skein::copy
