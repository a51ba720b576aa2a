#include "worker_signs.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/text.h>

#include "console.h"

namespace skein::copy {

std::vector<ClientConnection> parse_client_list(std::string_view text) {
  std::vector<ClientConnection> connections;
  while (!text.empty()) {
    ClientConnection connection;
    std::string_view flags;
    for (std::string_view line = take_until('\n', text); !line.empty();) {
      std::string_view value = take_until(' ', line);
      const std::string_view field = take_until('=', value);
      if (field == "addr") connection.address = value;
      if (field == "name") connection.name = value;
      if (field == "cmd") connection.last_command = to_lower(value);
      if (field == "db") connection.db = static_cast<int>(parse_uint64(value).value_or(0));
      if (field == "flags") flags = value;
    }
    connection.is_blocked = flags.contains('b');
    // Redis 6.2 does not show subcommands, and BullMQ's connections may have run CLIENT SETNAME last.
    const bool has_asked = connection.name.empty() &&
                           (connection.last_command == "client|list" || connection.last_command == "client");
    if (!connection.address.empty() && flags.find_first_of("SMP") == std::string_view::npos && !has_asked)
      connections.push_back(std::move(connection));
  }
  return connections;
}

bool is_pop(const std::string& command) {
  constexpr std::string_view kPops[] = {"blpop",    "brpop",     "blmove",    "brpoplpush", "blmpop",
                                        "bzpopmin", "bzpopmax",  "bzmpop",    "lpop",       "rpop",
                                        "lmove",    "rpoplpush", "lmpop",     "zpopmin",    "zpopmax",
                                        "zmpop",    "spop",      "xreadgroup"};
  return std::ranges::contains(kPops, command);
}

std::string describe_worker(const ClientConnection& connection) {
  if (!is_pop(connection.last_command) && !(connection.is_blocked && connection.last_command == "xread") &&
      !connection.name.starts_with("bull:"))
    return {};
  return fmt::format("{} ({}last command {})", connection.address,
                     connection.name.empty() ? "" : fmt::format("name {}, ", show_key(connection.name)),
                     to_upper(connection.last_command));
}

void WorkerSigns::observe(Observation observation, MonoTime now) {
  last_ = std::move(observation);
  pops_.observe(last_.pops, now);
  blocked_.observe(0, last_.has_blocked_clients, now);
  connections_.observe(0, !last_.connections.empty(), now);
}

bool WorkerSigns::have_stopped() const {
  return connections_.has_lasted(kQuietTime) && last_.heartbeats.empty() &&
         (last_.ignores_totals || (blocked_.has_lasted(kQuietTime) && pops_.list_recent(kQuietTime).empty()));
}

std::string WorkerSigns::describe() const {
  std::vector<std::string> sentences;
  if (!last_.connections.empty())
    sentences.push_back("These connections look like workers: " + list_some(last_.connections));
  if (!last_.heartbeats.empty())
    sentences.push_back("These Sidekiq processes are alive: " + list_some(last_.heartbeats));
  if (const auto pops = pops_.list_recent(kQuietTime); !pops.empty() && !last_.ignores_totals)
    sentences.push_back("These commands may have taken jobs: " + list_some(pops));
  if (last_.has_blocked_clients && last_.connections.empty() && !last_.ignores_totals)
    sentences.emplace_back("A client is blocked");
  return fmt::format("{}", fmt::join(sentences, ". "));
}

}  // namespace skein::copy
