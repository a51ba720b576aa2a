#include "world.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace skein::sim {

using sentinel::Channel;
using namespace std::string_view_literals;

namespace {

constexpr int kServerPort = 6379;
constexpr int kSentinelPort = 26379;
constexpr std::size_t kLinesKept = 1000;
constexpr milliseconds kHeldBack{200};
constexpr std::size_t kPerson = 0;  // as a client of servers

bool can_run(const std::string&) { return true; }

}  // namespace

SentinelWorld::SentinelWorld(std::uint64_t seed, Size size)
    : random_(seed),
      lives_(size.servers + size.sentinels),
      paused_until_(size.servers + size.sentinels),
      started_at_(size.servers + size.sentinels),
      cut_until_(lives_.size() * lives_.size()),
      subscribers_(size.servers) {
  for (std::size_t i = 0; i < lives_.size(); ++i) {
    ips_.push_back(i < size.servers ? fmt::format("10.0.0.{}", i + 1)
                                    : fmt::format("10.0.1.{}", i - size.servers + 1));
    other_ips_.push_back(fmt::format("10.0.2.{}", i + 1));
  }
  queue_.advance_to(WorldTime{seconds{1000}});
  for (std::size_t i = 0; i < size.servers; ++i) {
    auto& server = *servers_.emplace_back(std::make_unique<Server>(*this, i, size.replication));
    server.start(Server::Left::kNothing);
    server.on_published = [this, i](const std::string& text) { publish(i, text); };
    server.on_told_to_follow = [this, i](const std::string& primary) { check_order(i, primary); };
    if (i > 0) {
      server.answer({"SLAVEOF", servers_[0]->ip, "6379"}, 0);
      server.answer({"CONFIG", "REWRITE"}, 0);
    }
  }
  watchers_.resize(size.sentinels);
  for (std::size_t i = 0; i < size.sentinels; ++i) {
    watchers_[i].clock_ahead = seconds{static_cast<std::int64_t>(random_.below(100'000))};
    watchers_[i].disk = {{"monitor", "mymaster", servers_[0]->ip, "6379", fmt::format("{}", size.quorum)},
                         {"down-after-milliseconds", "mymaster", "2000"},
                         {"failover-timeout", "mymaster", fmt::format("{}", size.failover_timeout.count())}};
    begin(size.servers + i);
  }
  tick_servers();
}

Now SentinelWorld::now_of(const Watcher& watcher) const {
  const nanoseconds since = queue_.now().time_since_epoch() + watcher.clock_ahead;
  return {MonoTime{since}, {std::chrono::duration_cast<milliseconds>(since + watcher.wall_ahead).count()}};
}

void SentinelWorld::announce(std::size_t server, bool other) {
  servers_[server]->announced = other ? other_ips_[server] : ip(server);
}

std::optional<std::size_t> SentinelWorld::machine_at(const std::string& address) const {
  for (std::size_t i = 0; i < machines(); ++i) {
    if (ip(i) == address || other_ips_[i] == address) return i;
  }
  return std::nullopt;
}

bool SentinelWorld::is_cut(std::size_t a, std::size_t b) const {
  return cut_until_[a * machines() + b] == WorldTime::max();
}

void SentinelWorld::cut(std::size_t a, std::size_t b, bool is_cut) {
  if (is_cut == this->is_cut(a, b)) return;
  note(a, (is_cut ? "PARTITIONED FROM " : "RECONNECTED TO ") + ip(b));
  cut_until_[a * machines() + b] = cut_until_[b * machines() + a] = is_cut ? WorldTime::max() : now();
}

void SentinelWorld::mend_all() {
  for (std::size_t a = 0; a < machines(); ++a) {
    for (std::size_t b = a; b < machines(); ++b) cut(a, b, false);
  }
}

WorldTime SentinelWorld::reachable_since(std::size_t from, std::size_t to) const {
  if (!runs(to)) return now();
  return std::min(now(), std::max({started_at_[to], paused_until_[to], cut_until_[from * machines() + to]}));
}

WorldTime SentinelWorld::visible_since(std::size_t sentinel, std::size_t server) const {
  return std::max(
      {reachable_since(sentinel, server), reachable_since(server, sentinel), servers_[server]->loaded_at()});
}

void SentinelWorld::fail(std::string violation) {
  if (!broken_.empty()) return;
  for (std::size_t i = 0; i < servers(); ++i) note(i, servers_[i]->describe());
  broken_ = std::move(violation);
}

void SentinelWorld::miss(std::string what) {
  if (on_miss_ == OnMiss::kFail) return fail(std::move(what));
  if (on_miss_ == OnMiss::kIgnore || first_miss_) return;
  note(0, "MISS: " + what);
  first_miss_ = std::move(what);
}

bool SentinelWorld::runs(std::size_t machine) const {
  return is_server(machine) ? servers_[machine]->runs()
                            : watchers_[machine - servers_.size()].process != nullptr;
}

void SentinelWorld::begin(std::size_t machine) {
  Watcher& one = watcher(machine);
  one.process = std::make_unique<sentinel::Sentinel>(Random(random_.next()), now_of(one));
  auto statements = one.disk;
  std::stable_sort(statements.begin(), statements.end(), [](const Words& a, const Words& b) {
    return sentinel::Sentinel::load_pass(a) < sentinel::Sentinel::load_pass(b);
  });
  for (const Words& words : statements) {
    if (auto read = one.process->apply_line(words, can_run); !read)
      broken_ =
          fmt::format("{} cannot read {}: {}", ip(machine), fmt::join(words, " "), read.error().message());
  }
  carry_out(machine, one.process->start(kSentinelPort, now_of(one)));
  if (one.process == nullptr) return;
  schedule_tick(machine, now() + milliseconds{1});
}

void SentinelWorld::schedule_tick(std::size_t machine, WorldTime when) {
  // std::function stores a closure of 16 bytes without allocating.
  queue_.at(when, [this, index = static_cast<std::uint32_t>(machine),
                   life = static_cast<std::uint32_t>(lives_[machine])] { tick(index, life); });
}

void SentinelWorld::tick(std::size_t machine, std::uint64_t life) {
  if (lives_[machine] != life) return;
  if (paused_until_[machine] > now()) return schedule_tick(machine, paused_until_[machine]);
  Watcher& one = watcher(machine);
  carry_out(machine, one.process->tick(now_of(one)));
  if (lives_[machine] != life) return;
  schedule_tick(machine, now() + one.process->until_next_tick());
}

void SentinelWorld::kill(std::size_t machine) {
  if (!runs(machine)) return;
  ++lives_[machine];
  for (Connection& connection : connections_) {
    if (connection.from == machine || connection.to == machine) break_connection(&connection);
  }
  if (is_server(machine)) {
    losses_.on_killed(machine);
    servers_[machine]->end();
  } else {
    watcher(machine).connections.clear();
    watcher(machine).process.reset();
  }
  note(machine, "KILLED");
}

void SentinelWorld::start(std::size_t machine, Server::Left left) {
  note(machine, left == Server::Left::kNothing ? "STARTED EMPTY" : "STARTED");
  started_at_[machine] = queue_.now();
  if (is_server(machine)) {
    servers_[machine]->start(left);
    losses_.on_started(machine);
    note(machine, servers_[machine]->describe());
  } else {
    begin(machine);
  }
}

void SentinelWorld::pause(std::size_t machine, nanoseconds span) {
  note(machine, fmt::format("PAUSED FOR {} ms", span / milliseconds{1}));
  paused_until_[machine] = queue_.now() + span;
}

void SentinelWorld::carry_out(std::size_t machine, sentinel::Effects effects) {
  Watcher& one = watcher(machine);
  for (sentinel::Effect& effect : effects) {
    if (crash_one_in_ != 0 && random_.one_in(crash_one_in_)) return kill(machine);
    if (const auto* open = std::get_if<sentinel::Open>(&effect)) {
      this->open(machine, *open);
    } else if (const auto* close = std::get_if<sentinel::Close>(&effect)) {
      const auto found = one.connections.find({close->link, close->channel});
      if (found == one.connections.end()) continue;
      found->second->is_closed = true;
      one.connections.erase(found);
    } else if (auto* send = std::get_if<sentinel::Send>(&effect)) {
      this->send(machine, std::move(*send));
    } else if (std::holds_alternative<sentinel::Save>(effect)) {
      one.disk = one.process->generate_lines();
      losses_.on_saved(machine);
    } else if (const auto* event = std::get_if<sentinel::Event>(&effect)) {
      check_event(machine, *event);
    } else if (const auto* say = std::get_if<sentinel::Say>(&effect)) {
      note(machine, say->text);
    }
  }
}

void SentinelWorld::open(std::size_t machine, const sentinel::Open& open) {
  Connection* const connection = &connections_.emplace_back();
  connection->from = machine;
  connection->link = open.link;
  connection->channel = open.channel;
  connection->life_of_from = lives_[machine];
  const auto to = machine_at(open.to.ip);
  connection->to = to.value_or(machine);
  connection->life_of_to = lives_[connection->to];
  watcher(machine).connections[{open.link, open.channel}] = connection;
  if (open.channel == Channel::kMessages && is_server(connection->to))
    subscribers_[connection->to].push_back(connection);
  const bool is_right = to && open.to.port == (is_server(*to) ? kServerPort : kSentinelPort);
  // Refused: the other machine says that nobody listens.
  if (!is_right || !runs(*to)) travel(connection->replies, {});
}

void SentinelWorld::break_connection(Connection* connection) {
  if (connection->is_closed) return;
  connection->is_closed = true;
  queue_.after(milliseconds{1}, [this, connection] {
    if (lives_[connection->from] != connection->life_of_from) return;
    Watcher& one = watcher(connection->from);
    const auto found = one.connections.find({connection->link, connection->channel});
    if (found == one.connections.end() || found->second != connection) return;
    one.connections.erase(found);
    carry_out(connection->from, one.process->on_closed(connection->link, connection->channel, now_of(one)));
  });
}

void SentinelWorld::travel(Pipe& pipe, Pipe::Message message) {
  message.due = now() + draw_between(random_, microseconds{100}, milliseconds{3});
  if (message.reply != nullptr && is_server(pipe.connection->to))
    message.due += servers_[pipe.connection->to]->latency;
  if (pipe.messages.empty()) queue_.at(message.due, [this, &pipe] { deliver(pipe); });
  pipe.messages.push_back(std::move(message));
}

void SentinelWorld::deliver(Pipe& pipe) {
  Connection& connection = *pipe.connection;
  const WorldTime awake = paused_until_[&pipe == &connection.requests ? connection.to : connection.from];
  const bool is_blocked = awake > now() || is_cut(connection.from, connection.to);
  while (!connection.is_closed && pipe.delivered < pipe.messages.size()) {
    const WorldTime due = is_blocked ? std::max(awake, now() + kHeldBack) : pipe.messages[pipe.delivered].due;
    if (due > now()) return queue_.at(due, [this, &pipe] { deliver(pipe); });
    Pipe::Message message = std::move(pipe.messages[pipe.delivered++]);
    if (message.reply != nullptr) {
      Watcher& one = watcher(connection.from);
      if (message.reply->kind == Reply::Kind::kText)
        checker_.on_info(connection.from, connection.to, message.reply->text);
      carry_out(connection.from,
                one.process->on_reply(connection.link, connection.channel, *message.reply, now_of(one)));
    } else if (!message.request.empty()) {
      arrive(&connection, std::move(message.request));
    } else {
      break_connection(&connection);
    }
  }
  pipe.messages.clear();
  pipe.delivered = 0;
}

void SentinelWorld::send(std::size_t machine, sentinel::Send send) {
  const auto found = watcher(machine).connections.find({send.link, send.channel});
  if (found == watcher(machine).connections.end() || found->second->is_closed) return;
  if (send.words[0] == "SLAVEOF"sv && send.words[1] == "NO")
    checker_.on_promotion(machine, found->second->to);
  if (send.words[0] == "SLAVEOF"sv && send.words[1] != "NO") losses_.on_demotion(machine, found->second->to);
  travel(found->second->requests, {.request = std::move(send.words)});
}

void SentinelWorld::arrive(Connection* connection, Words words) {
  const std::size_t to = connection->to;
  if (lives_[to] != connection->life_of_to || !runs(to)) return break_connection(connection);
  for (std::string& word : words) {
    if (const std::size_t at = word.find(sentinel::kOwnIp); at != std::string::npos)
      word.replace(at, std::string_view(sentinel::kOwnIp).size(), ip(connection->from));
  }
  if (connection->channel == Channel::kMessages) return;  // it only listens
  if (is_server(to) && words[0] == "SLAVEOF" && machine_at(words[1]) == to)
    broken_ = fmt::format("{} is told to follow itself at {}", ip(to), words[1]);
  if (is_server(to))
    return reply(connection, servers_[to]->answer(words, std::hash<Connection*>{}(connection)));
  if (auto answer = answer_as_sentinel(to, words)) reply(connection, std::move(*answer));
}

void SentinelWorld::reply(Connection* connection, Reply reply) {
  travel(connection->replies, {.reply = std::make_shared<const Reply>(std::move(reply))});
}

std::optional<Reply> SentinelWorld::answer_as_sentinel(std::size_t machine, const Words& words) {
  Watcher& one = watcher(machine);
  if (words[0] == "PUBLISH") {
    carry_out(machine, one.process->on_hello(words[2], now_of(one)));
    return Reply{.kind = Reply::Kind::kNumber, .text = {}, .number = 1, .parts = {}};
  }
  if (words[0] == "SENTINEL" && words[1] == "master") return facts(one);
  if (words[0] != "SENTINEL")
    return Reply{.kind = Reply::Kind::kStatus, .text = "PONG", .number = 0, .parts = {}};
  sentinel::Effects effects;
  const auto word = one.process->ask({words[2], words[2], std::stoi(words[3])}, {std::stoull(words[4])},
                                     words[5], now_of(one), effects);
  carry_out(machine, std::move(effects));
  if (one.process == nullptr) return std::nullopt;
  if (!word.leader.empty()) {
    std::string& vote = votes_[fmt::format("{} {}", one.process->run_id(), word.epoch.value)];
    if (!vote.empty() && vote != word.leader)
      broken_ = fmt::format("{} votes twice in epoch {}", ip(machine), word.epoch.value);
    vote = word.leader;
  }
  Reply reply{.kind = Reply::Kind::kList, .text = {}, .number = 0, .parts = {}};
  reply.parts.push_back(
      {.kind = Reply::Kind::kNumber, .text = {}, .number = word.is_down ? 1 : 0, .parts = {}});
  reply.parts.push_back({.kind = Reply::Kind::kText,
                         .text = word.leader.empty() ? "*" : word.leader,
                         .number = 0,
                         .parts = {}});
  reply.parts.push_back({.kind = Reply::Kind::kNumber,
                         .text = {},
                         .number = static_cast<std::int64_t>(word.epoch.value),
                         .parts = {}});
  return reply;
}

Reply SentinelWorld::facts(const Watcher& one) const {
  Reply reply{.kind = Reply::Kind::kList, .text = {}, .number = 0, .parts = {}};
  const auto add = [&](std::string text) {
    reply.parts.push_back({.kind = Reply::Kind::kText, .text = std::move(text), .number = 0, .parts = {}});
  };
  for (const auto& [name, value] :
       one.process->fields_of(*one.process->shards()[0]->primary, now_of(one).mono)) {
    add(std::string(name));
    add(value);
  }
  return reply;
}

void SentinelWorld::publish(std::size_t server, const std::string& text) {
  const auto part = [](std::string word) {
    return Reply{.kind = Reply::Kind::kText, .text = std::move(word), .number = 0, .parts = {}};
  };
  const auto message = std::make_shared<Reply>();
  message->kind = Reply::Kind::kList;
  message->parts.reserve(3);
  for (const std::string_view word : {"message"sv, "__sentinel__:hello"sv, std::string_view(text)})
    message->parts.push_back(part(std::string(word)));
  std::erase_if(subscribers_[server], [](const Connection* connection) { return connection->is_closed; });
  for (Connection* connection : subscribers_[server]) travel(connection->replies, {.reply = message});
}

void SentinelWorld::raise_epoch(std::size_t machine, std::uint64_t epoch) {
  const sentinel::Instance& peer = *shard(machine).sentinels.front();
  greet(machine - servers(), fmt::format("{},{},{},{},mymaster,{},{},0", peer.address.ip, kSentinelPort,
                                         peer.run_id, epoch, ip(0), kServerPort));
}

bool SentinelWorld::fail_over(std::size_t sentinel) {
  Watcher& one = watchers_[sentinel];
  sentinel::Effects effects;
  const auto begun = one.process->fail_over(*one.process->shards()[0], now_of(one), effects);
  carry_out(servers_.size() + sentinel, std::move(effects));
  return begun.has_value();
}

void SentinelWorld::greet(std::size_t sentinel, const std::string& hello) {
  Watcher& one = watchers_[sentinel];
  carry_out(servers_.size() + sentinel, one.process->on_hello(hello, now_of(one)));
}

std::vector<std::string> SentinelWorld::findings(std::size_t sentinel) {
  Watcher& one = watchers_[sentinel];
  std::vector<std::string> names;
  for (const auto& finding :
       sentinel::examine(*one.process->shards()[0], one.process->periods(), now_of(one).mono))
    names.emplace_back(finding.name());
  return names;
}

void SentinelWorld::tick_servers() {
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    Server& server = *servers_[i];
    if (!server.runs() || paused_until_[i] > now()) continue;
    server.tick();
    if (server.is_primary() && has_clients(i)) server.write();
  }
  queue_.after(milliseconds{100}, [this] { tick_servers(); });
}

void SentinelWorld::note(std::size_t machine, const std::string& line) {
  if (!broken_.empty()) return;
  static const bool kIsTracing = std::getenv("SKEIN_SIM_TRACE") != nullptr;
  lines_.push_back(fmt::format("{:10.3f} {} {}",
                               std::chrono::duration<double>(queue_.now().time_since_epoch()).count(),
                               ip(machine), line));
  if (kIsTracing) fmt::print("{}\n", lines_.back());
  if (lines_.size() > kLinesKept) lines_.pop_front();
}

std::string SentinelWorld::last_lines() const { return fmt::format("{}\n", fmt::join(lines_, "\n")); }

void SentinelWorld::check_event(std::size_t machine, const sentinel::Event& event) {
  note(machine, event.type + " " + event.text);
  checker_.on_event(machine, event);
  losses_.on_event(machine, event);
  if (event.type != "+promoted-slave") return;
  ++failovers_;
  std::erase_if(by_hand_, [&](std::size_t server) {
    return event.text.starts_with(fmt::format("slave {}:", ip(server)));
  });
}

void SentinelWorld::promote_by_hand(std::size_t server) {
  note(server, "PROMOTED BY HAND");
  by_hand_.insert(server);
  servers_[server]->answer({"SLAVEOF", "NO", "ONE"}, kPerson);
}

// They are where a Sentinel sends them, or a person.
bool SentinelWorld::has_clients(std::size_t server) const {
  return by_hand_.contains(server) ||
         std::any_of(watchers_.begin(), watchers_.end(), [&](const Watcher& one) {
           return one.process != nullptr &&
                  machine_at(one.process->shards()[0]->current_address().ip) == server;
         });
}

bool SentinelWorld::decide_what_is_left() {
  bool is_undecided = false;
  for (std::size_t i = 0; i < watchers_.size(); ++i) {
    const auto names = findings(i);
    is_undecided |= std::find(names.begin(), names.end(), "kTwoPrimaries") != names.end();
  }
  if (!is_undecided) return false;
  std::vector<std::size_t> primaries;
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    if (servers_[i]->is_primary()) primaries.push_back(i);
  }
  // SENTINEL FAILOVER is a decision for the promoted one.
  if (primaries.size() == 2 && random_.one_in(3)) {
    by_hand_.clear();
    if (!fail_over(random_.below(watchers_.size()))) broken_ = "SENTINEL FAILOVER is refused";
    return true;
  }
  const std::size_t winner = primaries[random_.below(primaries.size())];
  for (const std::size_t one : primaries) {
    if (one != winner) decide(one, winner);
  }
  return true;
}

void SentinelWorld::decide(std::size_t loser, std::size_t winner) {
  note(loser, "MADE A REPLICA BY HAND");
  by_hand_.clear();
  losses_.on_decision(winner);
  servers_[loser]->answer({"SLAVEOF", ip(winner), "6379"}, kPerson);
}

// What clients have written where a person sent them, and what the other one has got since, is nobody's to
// throw away but that person's.
void SentinelWorld::check_order(std::size_t server, const std::string& primary) {
  const auto heir = machine_at(primary);
  if (!heir || !servers_[server]->is_primary()) return;
  if (!by_hand_.contains(server) && !by_hand_.contains(*heir)) return;
  if (!losses_.has_all_writes(*heir, server))
    miss(fmt::format("{} is to follow {}, which lacks some of its writes", ip(server), primary));
}

void SentinelWorld::run_for(nanoseconds span) {
  run_until([] { return false; }, span);
}

bool SentinelWorld::run_until(const std::function<bool()>& condition, nanoseconds most) {
  const WorldTime end = now() + most;
  while (queue_.next_at() <= end && broken_.empty()) {
    queue_.step();
    if (condition()) return true;
  }
  queue_.advance_to(end);
  return false;
}

std::optional<std::size_t> SentinelWorld::run_until_step(sentinel::FailoverStep step, nanoseconds most) {
  std::optional<std::size_t> found;
  const auto is_reached = [&] {
    for (std::size_t i = servers(); i < machines() && !found; ++i) {
      if (runs(i) && shard(i).step == step) found = i;
    }
    return found.has_value();
  };
  run_until(is_reached, most);
  return found;
}

std::string SentinelWorld::primary_shown() const {
  std::map<std::string, std::size_t> shown;
  for (const Watcher& one : watchers_) {
    if (one.process != nullptr) ++shown[one.process->shards()[0]->current_address().ip];
  }
  const auto most = std::max_element(shown.begin(), shown.end(),
                                     [](const auto& a, const auto& b) { return a.second < b.second; });
  return most == shown.end() ? ip(0) : most->first;
}

std::size_t SentinelWorld::primary() const { return machine_at(primary_shown()).value_or(0); }

std::optional<std::string> SentinelWorld::disagreement() const {
  const std::string primary = primary_shown();
  for (const Watcher& one : watchers_) {
    if (one.process == nullptr) continue;
    const auto& shard = *one.process->shards()[0];
    if (shard.in_failover()) return "a failover is under way";
    if (shard.primary->address.ip != primary)
      return fmt::format("one Sentinel has {}, others {}", shard.primary->address.ip, primary);
    if (shard.primary->is_down) return fmt::format("{} is down to a Sentinel", primary);
  }
  for (const auto& server : servers_) {
    if (!server->runs()) continue;
    const bool follows = machine_at(server->primary_ip()) == machine_at(primary);
    if (machine_at(server->ip) == machine_at(primary) ? !server->is_primary()
                                                      : !follows || !server->link_is_up())
      return fmt::format("{} copies from '{}' and not from {}", server->ip, server->primary_ip(), primary);
  }
  return std::nullopt;
}

std::optional<std::string> SentinelWorld::run_until_agreed(nanoseconds most) {
  const WorldTime end = queue_.now() + most;
  std::optional<std::string> why;
  while (queue_.now() < end) {
    run_for(seconds{1});
    if (!broken_.empty()) return broken_;
    why = disagreement();
    if (why) continue;
    losses_.on_agreed();
    return broken_.empty() ? std::nullopt : std::optional(broken_);
  }
  if (why) {
    for (std::size_t i = 0; i < servers(); ++i) note(i, servers_[i]->describe());
  }
  return why;
}

}  // namespace skein::sim
