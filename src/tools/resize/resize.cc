#include "resize.h"

#include <algorithm>
#include <cstdio>
#include <map>
#include <set>
#include <thread>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/text.h>
#include <skein/config/command_line.h>

#include "next_step.h"

namespace skein::resize {

namespace {

constexpr milliseconds kPollInterval{250};
// The time before a step is repeated, and for which a kSendIfStable step must be chosen.
constexpr seconds kSettleTime{3};
// A dry run can take this long if nodes are unreachable.
constexpr seconds kCommandTimeout{30};

struct Target {
  ServerAddress address;
  bool stays = true;
  std::unique_ptr<BlockingClient> client{};
  MonoTime retry_at{};
};

// Returns whether waiting cannot fix this error.
bool is_permanent(const Error& error) {
  return std::ranges::any_of(std::initializer_list<std::string_view>{"NOAUTH", "WRONGPASS", "NOPERM",
                                                                     "cluster support disabled",
                                                                     "unknown subcommand"},
                             [&](std::string_view text) {
                               return error.message().find(text) != std::string::npos;
                             });
}

// Turns the configured host names and zones into locations. As in gossip/hosts.h, zones count only if all
// nodes have one and they differ.
void complete_locations(std::span<ListedNode> nodes) {
  std::set<std::string> zones;
  for (const ListedNode& node : nodes) {
    if (node.stays) zones.insert(node.location.zone);
  }
  for (ListedNode& node : nodes) {
    auto& [host, zone] = node.location;
    if (zones.size() < 2 || zones.contains("")) zone.clear();
    // Nodes in different zones are on different hosts, even if they announce the same address.
    if (host.empty()) host = fmt::format("{}/{}", zone, node.self.shard.address.host);
  }
}

class Resizer {
 public:
  Resizer(Login login, std::size_t shards) : login_(std::move(login)), shards_(shards) {}

  Result<void> add_targets(std::string_view list, bool stays) {
    while (!list.empty()) {
      const auto address = parse_target(take_until(',', list));
      if (!address) return address.error();
      if (!targets_.emplace(address->text(), Target{*address, stays}).second)
        return Error(address->text() + " is listed twice");
    }
    if (stays && targets_.size() % shards_ != 0)
      return Error(fmt::format("{} nodes cannot form {} shards of equal size", targets_.size(), shards_));
    return {};
  }

  // A step counts as progress only the first time, so that a run also ends if the cluster keeps undoing its
  // steps.
  Result<void> run(seconds stall_timeout) {
    for (MonoTime progress_at = read_boot_clock();; std::this_thread::sleep_for(kPollInterval)) {
      const auto step = observe();
      if (!step) return step.error();
      if (print_once(step->text)) progress_at = read_boot_clock();
      if (step->kind == Step::Kind::kDone) return {};
      if (read_boot_clock() - progress_at > stall_timeout)
        return Error(
            fmt::format("no progress for {} seconds. Fix the cause and run it again. The last step was: {}",
                        stall_timeout.count(), step->text));
      if (!is_due(*step)) continue;
      if (const auto sent = send(*step); !sent) {
        if (is_permanent(sent.error())) return sent.error();
        print_once(sent.error().message());
      }
    }
  }

 private:
  // All nodes are reached in the same way as the first.
  Result<ServerAddress> parse_target(std::string_view text) const {
    const auto url = parse_server_url(text);
    if (!url) return url.error();
    const bool uses_tls = url->scheme == ServerUrl::Scheme::kRediss;
    if ((url->scheme != ServerUrl::Scheme::kNone &&
         (uses_tls ? login_.scheme != url->scheme : login_.tls != nullptr)) ||
        (!url->user.empty() && url->user != login_.user) ||
        (!url->password.empty() && url->password != login_.password) || url->database.value_or(0) != 0)
      return Error("the scheme, user, password and database of a node differ from those of the first");
    return url->address;
  }

  bool print_once(const std::string& line) {
    if (!printed_.insert(line).second) return false;
    fmt::print("{}\n", line);
    std::fflush(stdout);
    return true;
  }

  Result<Reply> call(const std::string& name, const BlockingClient::Words& command) {
    Target& target = targets_.at(name);
    if (target.client == nullptr) {
      auto client = std::make_unique<BlockingClient>(kCommandTimeout);
      if (auto connected = client->connect(login_, target.address); !connected)
        return connected.error().within(name);
      target.client = std::move(client);
    }
    auto reply = target.client->call(command);
    if (reply) return reply;
    target.client.reset();
    return reply.error().within(name);
  }

  // Fills in `node`, and returns its CLUSTER REBALANCE STATUS.
  Result<Reply> read_node(ListedNode& node) {
    auto status = call(node.name, {"CLUSTER", "REBALANCE", "STATUS"});
    if (!status) return status;
    auto table = call(node.name, {"CLUSTER", "NODES"});
    if (!table) return table;
    auto info = call(node.name, {"INFO", "server", "cluster"});
    if (!info) return info;
    auto config = call(node.name, {"CONFIG", "GET", "cluster-host-name", "cluster-replicas"});
    if (!config) return config;
    auto view = parse_cluster_nodes(table->text);
    if (!view || std::ranges::none_of(*view, is_myself))
      return Error(node.name + ": the reply to CLUSTER NODES is invalid");
    node.self = *std::ranges::find_if(*view, is_myself);
    node.view = std::move(*view);
    std::erase_if(node.view,
                  [](const NodesLine& line) { return line.flags.find("handshake") != std::string::npos; });
    // A node without peers does not know its IP address.
    if (node.self.shard.address.host.empty())
      node.self.shard.address.host = targets_.at(node.name).address.host;
    node.configured_replicas = parse_uint64(config->field("cluster-replicas")).value_or(0);
    node.location = {std::string(config->field("cluster-host-name")),
                     value_in_info(info->text, "availability_zone")};
    if (value_in_info(info->text, "ready") != "1")
      node.not_ready_reason = value_in_info(info->text, "not_ready_reason");
    node.is_exchanging = value_in_info(info->text, "cluster_replica_exchange_state") == "in-progress";
    node.reaches_acceptors =
        value_in_info(info->text, "sync_acceptors") == value_in_info(info->text, "sync_acceptors_reachable");
    return status;
  }

  // The step points into `nodes_`, and is valid until the next call.
  Result<Step> observe() {
    nodes_.clear();
    for (auto& [name, target] : targets_) {
      const MonoTime began = read_boot_clock();
      if (began < target.retry_at) continue;
      ListedNode node{name, target.stays};
      const auto status = read_node(node);
      if (!status) {
        if (is_permanent(status.error())) return status.error();
        if (target.stays) return Step{Step::Kind::kWait, "Waiting for " + status.error().message()};
        // A node that leaves may be gone already, so its timeouts must not delay every step.
        print_once("Could not reach " + status.error().message());
        target.retry_at = began + 6 * (read_boot_clock() - began);
        continue;
      }
      nodes_.push_back(std::move(node));
      if (auto step = follow_move(nodes_.back(), *status)) return *step;
    }
    complete_locations(nodes_);
    return choose_step(nodes_, shards_);
  }

  // A drain or rebalance that an earlier run has started is stopped, because it may have the opposite goal.
  std::optional<Step> follow_move(const ListedNode& node, const Reply& status) {
    const std::string_view state = status.field("state");
    const std::string message(status.field("message"));
    if (state == "failed" && node.name == mover_) print_once(message);
    if (state == "running" && node.name != mover_)
      return Step{Step::Kind::kSend,
                  fmt::format("Stopping the {} that runs on {}", status.field("operation"), node.name),
                  {{&node, {"CLUSTER", "REBALANCE", "STOP"}}}};
    if (state == "running" || state == "stopping") return Step{Step::Kind::kWait, message};
    return std::nullopt;
  }

  bool is_due(const Step& step) {
    const MonoTime now = read_boot_clock();
    MonoTime& due_at = due_at_[step.text];
    if (std::exchange(last_step_, step.text) != step.text && step.kind == Step::Kind::kSendIfStable)
      due_at = now + kSettleTime;
    if (now < due_at) return false;
    due_at = now + kSettleTime;
    return true;
  }

  Result<void> send(const Step& step) {
    for (const auto& [node, command] : step.requests) {
      const BlockingClient::Words words(command.begin(), command.end());
      if (step.kind == Step::Kind::kMoveSlots) {
        if (auto checked = dry_run(node->name, words); !checked) return checked;
        mover_ = node->name;
      }
      if (auto reply = call(node->name, words); !reply) return reply.error();
    }
    return {};
  }

  // Without this check, a drain would fill the other shards up to maxmemory before it fails.
  Result<void> dry_run(const std::string& name, BlockingClient::Words command) {
    command.emplace_back("DRYRUN");
    const auto reply = call(name, command);
    if (!reply) return reply.error();
    for (std::string_view rest = reply->text; !rest.empty();) {
      const std::string line(take_until('\n', rest));
      if (line.starts_with("Warning:")) print_once(line);
      if (line.starts_with("Problem:")) return Error(line);
    }
    return {};
  }

  Login login_;
  std::size_t shards_;
  std::map<std::string, Target> targets_;
  std::vector<ListedNode> nodes_;
  std::string mover_;  // The node on which this run last started a drain or rebalance.
  std::string last_step_;
  std::map<std::string, MonoTime> due_at_;
  std::set<std::string> printed_;
};

}  // namespace

}  // namespace skein::resize

namespace skein {

Result<void> resize_cluster(const CommandLine& command_line, const LoadedConfig& loaded) {
  // The pieces of a password that has been split at a comma must not appear in messages as addresses.
  for (std::string_view list :
       {std::string_view(command_line.checked_server), std::string_view(command_line.removed_nodes)}) {
    for (const bool has_url = list.contains("://"); has_url && !list.empty();) {
      const std::string_view address = take_until(',', list);
      if (!address.contains("://") && without_credentials(address) != address)
        return Error("only a URL can repeat the user. In a password, write a comma as %2C");
    }
  }
  std::string_view others = command_line.checked_server;
  const auto login = parse_login(take_until(',', others), loaded, command_line.verify);
  if (!login) return login.error();
  resize::Resizer resizer(*login, command_line.shards);
  if (auto added = resizer.add_targets(fmt::format("{},{}", login->address.text(), others), true); !added)
    return added;
  if (auto added = resizer.add_targets(command_line.removed_nodes, false); !added) return added;
  return resizer.run(seconds(command_line.stall_seconds));
}

}  // namespace skein
