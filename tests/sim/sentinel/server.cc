#include "server.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace skein::sim {

namespace {

constexpr int kPort = 6379;

Reply status(std::string text) {
  return {.kind = Reply::Kind::kStatus, .text = std::move(text), .number = 0, .parts = {}};
}

}  // namespace

void Server::start(Left left) {
  runs = true;
  run_id = random_.hex(40);
  heir.clear();
  if (left == Left::kNothing) data_ = DataSet(random_.hex(40));
  if (left == Left::kWhatWasSaved) data_ = saved_data_;
  primary_ip = saved_primary_;
  if (is_primary() && left != Left::kNothing) data_.branch_off(random_.hex(40));
  if (has_aof) data_.copy(DataSet(data_));
  has_loaded_keys_ = !data_.is_empty();
  paused_until_ = {};
  started_ = now_;
  link_is_up = was_linked_ = false;
  lost_at_ = now_;
  transactions_.clear();
}

void Server::take_over_from(const Server& primary) {
  data_.copy(primary.data_);
  data_.branch_off(random_.hex(40));
  primary_ip.clear();
}

void Server::write() {
  if (has_clients && !is_loading && now_ >= paused_until_) data_.write();
}

std::string Server::info() const {
  std::string text =
      fmt::format("# Server\r\nrun_id:{}\r\nuptime_in_seconds:{}\r\n# Replication\r\nrole:{}\r\n", run_id,
                  std::chrono::duration_cast<seconds>(now_ - started_).count(),
                  is_primary() ? "master" : "slave");
  if (!is_primary()) {
    text +=
        fmt::format("master_host:{}\r\nmaster_port:{}\r\nmaster_link_status:{}\r\nslave_repl_offset:{}\r\n",
                    primary_ip, kPort, link_is_up ? "up" : "down", data_.end());
    if (!link_is_up) {
      text += fmt::format("master_link_down_since_seconds:{}\r\n",
                          was_linked_ ? std::chrono::duration_cast<seconds>(now_ - lost_at_).count() : -1);
    }
    text += fmt::format("slave_priority:{}\r\nreplica_announced:1\r\n", priority);
  }
  if (keeps_copies) text += "keeps_copy_if_demoted:1\r\n";
  if (is_loading) text += "loading:1\r\n";
  if (has_aof) text += fmt::format("aof_enabled:1\r\nrdb_last_load_keys_loaded:{:d}\r\n", has_loaded_keys_);
  text += data_.info();
  for (std::size_t i = 0; i < replicas.size(); ++i)
    text += fmt::format("slave{}:ip={},port={},state=online,offset=0,lag=0\r\n", i, replicas[i], kPort);
  text += "# Keyspace\r\n";
  if (!data_.is_empty()) text += "db0:keys=1,expires=0,avg_ttl=0\r\n";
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
    const std::string to = words[1] == "NO" ? "" : words[1];
    if (to.empty() && !primary_ip.empty()) {
      ++promotions;
      data_.branch_off(random_.hex(40));
    }
    if (!to.empty() && on_told_to_follow) on_told_to_follow(to);
    if (to != primary_ip) {
      // A link that is down already stays so since then, whoever is to be at its other end.
      if (link_is_up || is_primary()) lost_at_ = now_;
      link_is_up = false;
    }
    primary_ip = to;
  }
  if (words[0] == "FAILOVER") {
    if (!is_primary() || std::find(replicas.begin(), replicas.end(), words[2]) == replicas.end())
      return {.kind = Reply::Kind::kError, .text = "ERR it is no replica", .number = 0, .parts = {}};
    heir = words[2];
  }
  if (words[0] == "CONFIG") saved_primary_ = primary_ip;
  if (words[0] == "CLIENT" && words[1] == "PAUSE" && !may_be_paused)
    return {.kind = Reply::Kind::kError, .text = "NOPERM no permissions", .number = 0, .parts = {}};
  if (words[0] == "CLIENT" && words[1] == "PAUSE") paused_until_ = now_ + milliseconds{std::stoi(words[2])};
  if (words[0] == "CLIENT" && words[1] == "UNPAUSE") paused_until_ = {};
  return status("OK");
}

void Server::copy_from(const Server* primary, WorldTime now) {
  now_ = now;
  if (!runs || is_primary()) return;
  bool copies = primary != nullptr && primary->runs && !primary->is_loading &&
                (primary->is_primary() || primary->link_is_up);
  // A full copy begins when a few seconds have shown who wants one.
  if (copies && !data_.can_go_on(primary->data_)) {
    if (!copying_since_) copying_since_ = now;
    copies = now - *copying_since_ > seconds{5};
  }
  if (copies || primary == nullptr || !primary->runs) copying_since_.reset();
  if (link_is_up && !copies) lost_at_ = now;
  link_is_up = copies;
  if (!copies) return;
  was_linked_ = true;
  if (!data_.is_empty() && primary->data_.is_empty()) ++losses;
  data_.can_go_on(primary->data_) ? data_.go_on(primary->data_) : data_.copy(primary->data_);
}

}  // namespace skein::sim
