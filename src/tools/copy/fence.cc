#include "fence.h"

#include <algorithm>
#include <future>
#include <mutex>

#include <fmt/format.h>

#include <skein/base/text.h>

#include "node_replies.h"

namespace skein::copy {

namespace {

constexpr std::string_view kReplicas = "min-replicas-to-write";
constexpr std::string_view kMaxLag = "min-replicas-max-lag";
constexpr std::string_view kImpossibleReplicas = "1000";
constexpr std::string_view kDefaultMaxLag = "10";

Result<Marker::WriteRule> read_write_rule(const Call& call) {
  // Redis 6.2 accepts only one name.
  const auto replicas = call({"CONFIG", "GET", kReplicas});
  const auto max_lag = replicas ? call({"CONFIG", "GET", kMaxLag}) : replicas;
  if (!max_lag) return max_lag.error();
  Marker::WriteRule rule{std::string(replicas->field(kReplicas)), std::string(max_lag->field(kMaxLag))};
  if (rule.replicas.empty() || rule.max_lag.empty())
    return Error(fmt::format("CONFIG GET does not show {}", kReplicas));
  return rule;
}

// Returns whether only CLUSTER APPLY can change the directive on this node.
bool is_shared(BlockingClient& client, std::string_view directive) {
  constexpr std::string_view kIgnore = "cluster-settings-ignore";
  const auto config = client.call({"CONFIG", "GET", "cluster-settings", kIgnore});
  if (!config || config->field("cluster-settings") != "yes") return false;
  for (std::string_view ignored = config->field(kIgnore); !ignored.empty();) {
    if (const std::string_view name = take_until(' ', ignored); name == "*" || name == directive)
      return false;
  }
  const auto list = client.call({"CLUSTER", "SETTINGS", "LIST"});
  for (std::size_t i = 0; list && i + 1 < list->parts.size(); i += 2) {
    if (list->parts[i].is_text("names"))
      return std::ranges::count(list->parts[i + 1].parts, directive, &Reply::text) > 0;
  }
  return false;
}

}  // namespace

BlockingClient::Words Fence::Setting::command(std::string_view value) const {
  if (is_shared) return {"CLUSTER", "APPLY", "CONFIG", "SET", directive, value};
  return {"CONFIG", "SET", directive, value};
}

Result<void> Fence::prepare(const NodeRoute& route, const NodeStatus& primary, bool is_primary) {
  const auto& [address, alias] = route;
  auto client = std::make_unique<BlockingClient>();
  if (auto connected = client->connect(context_.source.login(), address, alias); !connected) return connected;
  const auto info = client->call({"INFO"});
  if (!info) return info.error();
  const std::string run_id = value_in_info(info->text, "run_id");
  if (is_primary
          ? run_id != primary.run_id
          : run_id == primary.run_id || value_in_info(info->text, "master_replid") != primary.replication_id)
    return Error("it has not synced, or another server answers at that address");
  auto rule = read_write_rule([&](const BlockingClient::Words& command) { return client->call(command); });
  if (!rule) return rule.error();
  const std::string name = name_of({.address = address});
  const auto& unfenced = context_.marker.unfenced;
  auto recorded = unfenced.find(run_id);
  // A shared setting survives a restart, which changes the run ID.
  if (recorded == unfenced.end() && is_shared(*client, kReplicas)) recorded = unfenced.begin();
  const bool is_fenced = rule->replicas == kImpossibleReplicas && recorded != unfenced.end();
  if (is_fenced) *rule = recorded->second;
  if (rule->replicas == kImpossibleReplicas)
    context_.console.warn_once(
        fmt::format("{} is already fenced, and stays so until you lower its {}", name, kReplicas));
  Node& node = nodes_[name] =
      Node{address, std::move(client),      is_primary, true, is_fenced, {}, run_id, *rule,
           alias,   primary.is_before(7, 0)};
  node.settings.push_back({kReplicas, rule->replicas, kImpossibleReplicas});
  // The server ignores min-replicas-to-write while min-replicas-max-lag is 0.
  if (rule->max_lag == "0") node.settings.push_back({kMaxLag, rule->max_lag, kDefaultMaxLag});
  for (Setting& setting : node.settings) setting.is_shared = is_shared(*node.client, setting.directive);
  return {};
}

Result<void> Fence::prepare(Source& source) {
  for (auto& node : nodes_) node.second.is_current = false;
  for (const SourceNode& primary : source.nodes()) {
    const LiveShard& shard = primary.shard();
    const Login& login = context_.source.login();
    auto prepared = login.routes->try_each(routes_to_primary(login, shard), [&](const NodeRoute& route) {
      return prepare(route, primary.status(), true);
    });
    if (!prepared) return prepared.error().within(primary.name());
    for (const Routes& routes : routes_to_replicas(primary.status().replicas, shard.announced_replicas)) {
      prepared = login.routes->try_each(routes, [&](const NodeRoute& route) {
        return prepare(route, primary.status(), false);
      });
      if (!prepared)
        context_.console.warn_once(
            fmt::format("the replica {} cannot be fenced, and would accept writes after a failover: {}",
                        name_of({.address = routes.back().address}), prepared.error().message()));
    }
  }
  return {};
}

Result<void> Fence::rehearse() {
  for (auto& [name, node] : nodes_) {
    if (!node.is_current) continue;
    for (const Setting& setting : node.settings) {
      if (setting.is_shared && !node.is_primary) continue;
      // CLUSTER APPLY records even an unchanged value, so it gets an invalid one.
      const std::string_view value = node.is_fenced ? setting.fenced : setting.original;
      const auto done = run(node, setting.command(setting.is_shared ? "invalid" : value));
      if (!done && (!setting.is_shared || is_unavailable_command(done.error())))
        return done.error().within(name);
    }
  }
  return {};
}

Result<Reply> Fence::run(Node& node, const BlockingClient::Words& command) const {
  auto reply = node.client->has_failed() ? Error("") : node.client->call(command);
  if (!reply && node.client->has_failed()) {
    node.client = std::make_unique<BlockingClient>();
    const auto connected = node.client->connect(context_.source.login(), node.address, node.alias);
    reply = connected ? node.client->call(command) : connected.error();
  }
  return reply;
}

Result<void> Fence::apply(bool is_raising) {
  // A shared setting is changed through the first node on which that succeeds.
  std::mutex shared_mutex;
  std::set<std::string_view> applied;
  const auto change = [&](Node& node) -> Result<void> {
    for (const Setting& setting : node.settings) {
      std::unique_lock lock(shared_mutex, std::defer_lock);
      if (setting.is_shared) lock.lock();
      if (setting.is_shared && applied.contains(setting.directive)) continue;
      if (auto done = run(node, setting.command(is_raising ? setting.fenced : setting.original)); !done)
        return done.error();
      if (setting.is_shared) applied.insert(setting.directive);
    }
    node.is_fenced = is_raising;
    return {};
  };
  std::vector<std::pair<std::string, std::future<Result<void>>>> changes;
  for (auto& [name, node] : nodes_) {
    if (is_raising ? !node.is_current : !node.is_fenced) continue;
    node.is_fenced = true;
    changes.emplace_back(name, std::async(std::launch::async, change, std::ref(node)));
  }
  Result<void> outcome;
  for (auto& [name, future] : changes) {
    if (const auto changed = future.get(); !changed && outcome) outcome = changed.error().within(name);
  }
  return outcome;
}

void Fence::record() {
  for (const auto& [name, node] : nodes_) {
    if (node.is_current && node.original.replicas != kImpossibleReplicas)
      context_.marker.unfenced[node.run_id] = node.original;
  }
}

Result<void> Fence::raise() { return apply(true); }

Result<void> Fence::lift() {
  auto lifted = apply(false);
  // A later --resume must not lift the fence of another copy.
  if (lifted) context_.marker.unfenced.clear();
  return lifted;
}

Result<void> Fence::verify() {
  for (auto& [name, node] : nodes_) {
    if (!node.is_current) continue;
    const auto rule = read_write_rule(
        [&, &node = node](const BlockingClient::Words& command) { return run(node, command); });
    if (!rule) return rule.error().within(name);
    if (rule->replicas != kImpossibleReplicas || rule->max_lag == "0")
      return Error(name + ": the fence has been lifted");
    const auto info = node.client->call({"INFO", "replication"});
    if (!info) return info.error().within(name);
    if ((value_in_info(info->text, "role") == "master") != node.is_primary)
      return Error(name + ": its role has changed");
  }
  return {};
}

Result<void> Fence::check_scripts() {
  for (auto& [name, node] : nodes_) {
    if (!node.is_current || !node.is_primary || !node.lets_scripts_write) continue;
    const auto info = run(node, {"INFO", "everything"});
    const auto status = info ? parse_node_status(info->text) : info.error();
    if (!status || status->run_id != node.run_id)
      return Error(
          fmt::format("the source {} cannot be checked for scripts, which its fence does not stop: {}", name,
                      status ? "it has restarted" : status.error().message()));
    if (status->has_unfenced_scripts())
      return Error(
          fmt::format("the source {} has run a script since the cutover, and its fence does not stop scripts",
                      name));
  }
  return {};
}

bool Fence::is_raised() const {
  return std::ranges::any_of(nodes_, [](const auto& node) { return node.second.is_fenced; });
}

std::string Fence::describe_undo(bool only_fenced) const {
  const Login& login = context_.source.login();
  std::string text;
  std::set<std::string_view> shared;
  for (const auto& [name, node] : nodes_) {
    if (!node.is_fenced && (only_fenced || !node.is_current)) continue;
    for (const Setting& setting : node.settings) {
      if (setting.original == setting.fenced) continue;
      if (setting.is_shared && !shared.insert(setting.directive).second) continue;
      text += fmt::format("\n  redis-cli -e -h {} -p {}{}{}", shell_quote(node.address.host),
                          node.address.port, login.tls != nullptr ? " --tls" : "",
                          login.user.empty() ? "" : " --user " + shell_quote(login.user));
      for (const std::string_view word : setting.command(setting.original)) text += " " + shell_quote(word);
    }
  }
  if (text.empty()) return text;
  return fmt::format(". These commands lift the fence{}{}:{}",
                     login.password.empty() ? "" : ", with the source's password in REDISCLI_AUTH",
                     login.tls != nullptr ? " (add --cacert, --cert and --key)" : "", text);
}

}  // namespace skein::copy
