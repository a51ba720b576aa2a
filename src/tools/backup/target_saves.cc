#include "target_saves.h"

#include <list>
#include <thread>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/text.h>

#include "node_replies.h"
#include "progress.h"

namespace skein {

namespace {

// Gets the data that one node has now onto its disk.
class NodeSave {
 public:
  using Send = std::function<Result<Reply>(const BlockingClient::Words&)>;

  // `primary` is null for a replica. The errors of `send` must name the node.
  NodeSave(std::string name, ShardWriter* primary, Send send)
      : name_(std::move(name)), primary_(primary), send_(std::move(send)) {}

  [[nodiscard]] bool is_primary() const { return primary_ != nullptr; }

  // Takes the next step, and returns true when there is none left.
  Result<bool> poll() {
    auto info = send_({"INFO"});
    if (!info) return info.error();
    info_ = std::move(info->text);
    if (number("aof_enabled") == 1) return poll_aof();
    return save_began_ ? poll_save() : begin_save();
  }

 private:
  [[nodiscard]] std::int64_t number(std::string_view field) const {
    return parse_int64(value_in_info(info_, field)).value_or(0);
  }
  [[nodiscard]] bool has_failed(std::string_view field) const { return value_in_info(info_, field) == "err"; }

  Result<bool> poll_aof() {
    // With appendfsync everysec, an fsync starts within a second of a write.
    constexpr seconds kFsyncDelay{2};
    constexpr seconds kFsyncTimeout{120};
    const bool awaits_rewrite = number("aof_rewrite_scheduled") == 1;
    if (has_failed("aof_last_write_status") || (awaits_rewrite && has_failed("aof_last_bgrewrite_status")))
      return Error(name_ + " cannot write its AOF. See that server's log");
    // A new AOF is incomplete until its first rewrite has ended, and a snapshot can suspend fsyncs.
    if (awaits_rewrite || number("aof_rewrite_in_progress") == 1 || number("rdb_bgsave_in_progress") == 1) {
      idle_since_.reset();
      return false;
    }
    if (!idle_since_) {
      idle_since_ = read_boot_clock();
      const auto policy = send_({"CONFIG", "GET", "appendfsync"});
      return policy && (policy->field("appendfsync") == "no" || (is_primary() && primary_->await_fsync()));
    }
    // WAITAOF is unavailable on a replica, in Redis 7.0, and without the permission.
    const auto waited = read_boot_clock() - *idle_since_;
    if (waited > kFsyncDelay && number("aof_pending_bio_fsync") == 0 && number("aof_buffer_length") == 0)
      return true;
    if (waited > kFsyncTimeout) return Error(name_ + " does not finish the fsync of its AOF");
    return false;
  }

  Result<bool> begin_save() {
    const auto points = send_({"CONFIG", "GET", "save"});
    if (!points) return points.error();
    if (points->field("save").empty()) return true;
    // A running save may lack the last keys.
    if (number("rdb_bgsave_in_progress") == 1) return false;
    const auto begun = send_({"BGSAVE"});
    if (begun) {
      save_began_ = number("server_time_usec") / 1'000'000;
      print_line(fmt::format("Waiting for {} to save", name_));
    } else if (!mentions(begun.error(), "in progress") && !mentions(begun.error(), "child process")) {
      return begun.error();
    }
    return false;
  }

  Result<bool> poll_save() {
    if (number("rdb_bgsave_in_progress") == 1) return false;
    if (has_failed("rdb_last_bgsave_status"))
      return Error(name_ + " cannot save its RDB file. See that server's log");
    if (number("rdb_last_save_time") >= *save_began_) return true;
    save_began_.reset();  // The save was cancelled.
    return false;
  }

  std::string name_;
  ShardWriter* primary_;
  Send send_;
  std::string info_;
  std::optional<MonoTime> idle_since_;
  std::optional<std::int64_t> save_began_;  // In Unix seconds, by the server's clock.
};

// Opens a connection for each command, so that a large cluster needs few descriptors.
Result<Reply> call_replica(const Login& login, const Routes& routes, std::string_view replication_id,
                           const BlockingClient::Words& command) {
  const auto replica =
      login.routes->try_each(routes, [&](const NodeRoute& route) -> Result<std::unique_ptr<BlockingClient>> {
        auto client = std::make_unique<BlockingClient>();
        if (auto connected = client->connect(login, route.address, route.alias); !connected)
          return connected.error();
        const auto info = client->call({"INFO", "replication"});
        if (!info) return info.error();
        // A host name that several nodes share may lead to the primary, which has the same replication ID.
        if (value_in_info(info->text, "master_replid") != replication_id ||
            value_in_info(info->text, "role") == "master")
          return Error("it has not synced, or another server answers at that address");
        return client;
      });
  return replica ? (*replica)->call(command) : replica.error();
}

Result<void> add_saves(const Login& login, ShardWriter& shard, std::list<NodeSave>& saves) {
  saves.emplace_back(name_of(shard.link().shard()), &shard,
                     [&shard](const BlockingClient::Words& command) { return shard.link().call(command); });
  const auto info = shard.link().call({"INFO", "replication"});
  if (!info) return info.error();
  const std::string id = value_in_info(info->text, "master_replid");
  for (const Routes& routes :
       routes_to_replicas(parse_replicas(info->text), shard.link().shard().announced_replicas)) {
    const std::string name = name_of(LiveShard{.address = routes.back().address});
    saves.emplace_back(name, nullptr,
                       [&login, routes, name, id](const BlockingClient::Words& command) -> Result<Reply> {
                         auto reply = call_replica(login, routes, id, command);
                         if (!reply) return reply.error().within(name);
                         return reply;
                       });
  }
  return {};
}

}  // namespace

Result<void> save_target(const Login& login, std::deque<ShardWriter>& shards,
                         const std::function<Result<void>(milliseconds)>& wait) {
  std::list<NodeSave> saves;
  for (ShardWriter& shard : shards) {
    if (auto added = add_saves(login, shard, saves); !added) return added;
  }
  Result<void> outcome;
  const auto advance = [&](NodeSave& save) {
    const auto done = save.poll();
    if (done) return *done;
    if (is_unavailable_command(done.error())) {
      print_warning(
          done.error().message() +
          ". The keys may not be on that node's disk yet. Run BGSAVE there, and allow +config|get +bgsave for the next time");
    } else if (save.is_primary() && outcome) {
      outcome = done.error();
    } else {
      print_warning("the keys may not be on every node's disk yet: " + done.error().message());
    }
    return true;
  };
  for (milliseconds pause{10};; pause = std::min(2 * pause, milliseconds{500})) {
    saves.remove_if(advance);
    if (saves.empty()) return outcome;
    if (!wait) {
      std::this_thread::sleep_for(pause);
    } else if (auto waited = wait(pause); !waited) {
      return waited;
    }
  }
}

}  // namespace skein
