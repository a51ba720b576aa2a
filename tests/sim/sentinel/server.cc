#include "server.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/node/rules/replacement.h>

#include "world.h"

namespace skein::sim {

namespace {

constexpr std::uint16_t kPort = 6379;

Reply status(std::string text) {
  return {.kind = Reply::Kind::kStatus, .text = std::move(text), .number = 0, .parts = {}};
}

}  // namespace

Server::Server(SentinelWorld& world, std::size_t machine, const ReplicationSettings& settings)
    : ip(world.ip(machine)), announced(ip), world_(world), machine_(machine), settings_(settings) {}

MonoTime Server::now() const { return MonoTime{world_.now().time_since_epoch()}; }

ConnectionNumber Server::connect(const ReplicationNode::Source& source) {
  return world_.links().connect(machine_, source.ip);
}

void Server::close(ConnectionNumber connection) { world_.links().close(connection); }

void Server::send(ConnectionNumber connection, std::string_view bytes) {
  world_.links().send(connection, bytes);
}

bool Server::pauses_writes() const { return handover_ || world_.now() < paused_until_; }

std::string Server::primary_ip() const {
  if (!node_) return saved_primary_;
  return node_->source() ? node_->source()->ip : "";
}

Server::File Server::make_file() const {
  if (!node_) return at_exit_;
  return {data_.to_file(), std::max(data_.stamp().last_write, replica_start_),
          world_.now() - written_at_ > seconds{1}};
}

void Server::load(const File& file) {
  data_ = has_aof && is_redis ? file.data.without_position() : file.data;
  if (has_aof && !data_.history().is_none())
    data_.set_position({data_.history(), file.aof_end, data_.stamp().last_write}, data_.database());
}

void Server::start(Left left) {
  run_id = world_.random().hex(40);
  if (left != Left::kWhatWasSaved) saved_ = left == Left::kAll ? at_exit_ : File{};
  load(saved_);
  const ReplicationNode::Start start{.role = {.is_replica = !saved_primary_.empty()},
                                     .is_exact = !has_aof || saved_.is_sealed};
  node_.emplace(static_cast<Owner&>(*this), data_, world_.random(), settings_, ip, kPort, start);
  saved_primary_.empty() ? node_->promote() : node_->follow({saved_primary_, kPort});
  has_loaded_keys_ = !is_empty();
  is_untouched_ = true;
  replica_start_ = data_.offset();
  started_ = world_.now();
}

void Server::end() {
  at_exit_ = make_file();
  had_history_ = has_history();
  node_.reset();
  world_.links().on_killed(machine_);
  handover_.reset();
  linked_at_.reset();
  paused_until_ = {};
  transactions_.clear();
}

void Server::write() {
  if (!has_clients || is_loading() || pauses_writes()) return;
  const Change change{world_.losses().on_write(machine_), 0, {}};
  node_->write(change);
  on_applied({&change, 1});
}

void Server::on_applied(std::span<const Change> changes) {
  if (changes.empty()) return;
  written_at_ = world_.now();
  is_untouched_ = false;
}

void Server::before_flush(const SyncPayload& incoming) {
  const Dataset& next = incoming.data;
  const Replacement verdict = decide_replacement(node_->outgoing_data(), node_->incoming_data());
  world_.note(machine_, fmt::format("FULL SYNC FROM {} REPLACES WRITE {} WITH {}", primary_ip(), last_write(),
                                    next.value({}, 0)));
  world_.losses().on_flush(machine_, next.value({}, 0), verdict);
  if (!is_empty() && next.total_keys() == 0) ++losses;
  replica_start_ = next.offset();
  saved_ = {next.to_file(), next.offset()};
}

void Server::tick() {
  node_->tick();
  if (link_is_up()) linked_at_ = world_.now();
  if (is_loading()) loaded_at_ = world_.now();
  if (is_primary()) was_primary_at_ = world_.now();
  if (handover_) advance_handover();
}

void Server::promote() {
  node_->promote();
  world_.losses().on_became_primary(machine_);
}

void Server::advance_handover() {
  const std::size_t machine = world_.machine_at(handover_->target).value();
  Server& target = world_.server(machine);
  if (!is_primary() || world_.now() > handover_->deadline) return handover_.reset();
  if (!target.link_is_up() || world_.is_cut(machine_, machine) || !target.data_.is_at_position_of(data_))
    return;
  ++handovers;
  target.promote();
  node_->follow({handover_->target, kPort});
  handover_.reset();
}

std::vector<std::string> Server::listed_replicas() const {
  std::vector<std::string> listed;
  for (const auto& [connection, replica] : node_->replicas()) {
    if (replica.stage != ReplicationNode::Replica::Stage::kHandshake)
      listed.push_back(world_.server(world_.machine_at(replica.ip).value()).announced);
  }
  return listed;
}

std::string Server::dataset_info() const {
  const auto former = data_.ids().former.value_or(History::Former{{}, {-2}});
  std::string text = fmt::format(
      "master_replid:{}\r\nmaster_replid2:{}\r\nmaster_repl_offset:{}\r\nsecond_repl_offset:{}\r\nrepl_backlog_active:1\r\n",
      data_.history().view(), former.id.view(), data_.offset().value, former.until.value + 1);
  if (is_loading()) text += "loading:1\r\n";
  if (is_untouched_) text += "rdb_changes_since_last_save:0\r\nrdb_saves:0\r\n";
  if (has_aof) text += fmt::format("aof_enabled:1\r\nrdb_last_load_keys_loaded:{:d}\r\n", has_loaded_keys_);
  if (is_redis) return text;
  const auto [last_write, origin] = node_->dataset().info();
  text += fmt::format("keeps_copy_if_demoted:1\r\ndataset_last_write_offset:{}\r\n", last_write.value);
  if (origin)
    text += fmt::format("dataset_origin_replid:{}\r\ndataset_origin_offset:{}\r\n", origin->id.view(),
                        origin->until.value);
  return text;
}

std::string Server::describe() const {
  const auto origin = node_ ? node_->dataset().info().origin : std::nullopt;
  const auto former = data_.ids().former.value_or(origin.value_or(History::Former{}));
  return fmt::format("{}{}{} HAS WRITE {} AT {:.4}:{} AFTER {:.4}:{}, PRIORITY {}, PRIMARY '{}'",
                     runs() ? "" : "STOPPED ", is_redis ? "REDIS" : "SKEIN", has_aof ? " WITH AOF" : "",
                     last_write(), data_.history().view(), data_.offset().value, former.id.view(),
                     former.until.value, priority, primary_ip());
}

std::string Server::info() const {
  const auto seconds_since = [&](WorldTime then) { return (world_.now() - then) / seconds{1}; };
  std::string text =
      fmt::format("# Server\r\nrun_id:{}\r\nuptime_in_seconds:{}\r\n# Replication\r\nrole:{}\r\n", run_id,
                  seconds_since(started_), is_primary() ? "master" : "slave");
  if (!is_primary()) {
    text +=
        fmt::format("master_host:{}\r\nmaster_port:{}\r\nmaster_link_status:{}\r\nslave_repl_offset:{}\r\n",
                    primary_ip(), kPort, link_is_up() ? "up" : "down", data_.offset().value);
    if (!link_is_up())
      text +=
          fmt::format("master_link_down_since_seconds:{}\r\n", linked_at_ ? seconds_since(*linked_at_) : -1);
    text += fmt::format("slave_priority:{}\r\nreplica_announced:1\r\n", priority);
  }
  text += dataset_info();
  const auto replicas = listed_replicas();
  for (std::size_t i = 0; i < replicas.size(); ++i)
    text += fmt::format("slave{}:ip={},port={},state=online,offset=0,lag=0\r\n", i, replicas[i], kPort);
  text += "# Keyspace\r\n";
  if (!is_empty()) text += "db0:keys=1,expires=0,avg_ttl=0\r\n";
  return text;
}

Reply Server::answer(const Words& words, std::size_t client) {
  const auto open = std::find_if(transactions_.begin(), transactions_.end(),
                                 [&](const auto& one) { return one.first == client; });
  if (words[0] == "MULTI") {
    transactions_.emplace_back(client, std::vector<Words>{});
    return status("OK");
  }
  if (open == transactions_.end()) return execute(words);
  if (words[0] != "EXEC") {
    open->second.push_back(words);
    return status("QUEUED");
  }
  const auto calls = std::move(open->second);
  transactions_.erase(open);
  Reply all{.kind = Reply::Kind::kList, .text = {}, .number = 0, .parts = {}};
  for (const Words& call : calls) all.parts.push_back(execute(call));
  return all;
}

Reply Server::execute(const Words& words) {
  if (words[0] == "PING") return status("PONG");
  if (words[0] == "INFO") ++questions;
  if (words[0] == "INFO") return {.kind = Reply::Kind::kText, .text = info(), .number = 0, .parts = {}};
  if (words[0] == "PUBLISH") {
    on_published(words[2]);
    return {.kind = Reply::Kind::kNumber, .text = {}, .number = 1, .parts = {}};
  }
  if (words[0] == "SLAVEOF") {
    if (is_loading()) return {.kind = Reply::Kind::kError, .text = "LOADING", .number = 0, .parts = {}};
    if (words[1] != "NO") {
      on_told_to_follow(words[1]);
      node_->follow({words[1], kPort});
    } else if (!is_primary()) {
      ++promotions;
      promote();
    }
  }
  if (words[0] == "FAILOVER") {
    if (!is_primary() || std::ranges::count(listed_replicas(), words[2]) == 0)
      return {.kind = Reply::Kind::kError, .text = "ERR it is no replica", .number = 0, .parts = {}};
    handover_ = {words[2], world_.now() + milliseconds{std::stoi(words[5])}};
  }
  if (words[0] == "CONFIG") saved_primary_ = primary_ip();
  if (words[0] == "CLIENT" && words[1] == "PAUSE" && !may_be_paused)
    return {.kind = Reply::Kind::kError, .text = "NOPERM no permissions", .number = 0, .parts = {}};
  if (words[0] == "CLIENT" && words[1] == "PAUSE")
    paused_until_ = world_.now() + milliseconds{std::stoi(words[2])};
  if (words[0] == "CLIENT" && words[1] == "UNPAUSE") paused_until_ = {};
  return status("OK");
}

}  // namespace skein::sim
