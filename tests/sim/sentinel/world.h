// Sentinels over servers on a seeded clock and network: the very objects of the product, and what may befall
// them. After each event the rules are checked that must never be broken.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <skein/base/random.h>
#include <skein/sentinel/doctor.h>
#include <skein/sentinel/sentinel.h>

#include "failover_checker.h"
#include "loss_checker.h"
#include "machines/event_queue.h"
#include "machines/journal.h"
#include "replication_links.h"
#include "server.h"

namespace skein::sim {

class SentinelWorld {
 public:
  struct Size {
    std::size_t servers = 3;
    std::size_t sentinels = 3;
    unsigned quorum = 2;
    milliseconds failover_timeout{10'000};
    // Hello messages advance a real server's offset about as often as these pings do.
    ReplicationSettings replication{.ping_period = seconds{1},
                                    .timeout = seconds{15},
                                    .full_sync = {.diskless = true, .delay = seconds{5}}};
  };
  SentinelWorld(std::uint64_t seed, Size size);

  void run_for(nanoseconds span);
  // Stops right after the event that makes `condition` true. Returns false if none does within `most`.
  bool run_until(const std::function<bool()>& condition, nanoseconds most);
  // Runs until a Sentinel is at `step`, and returns its machine.
  std::optional<std::size_t> run_until_step(sentinel::FailoverStep step, nanoseconds most);
  // Records a violation and stops the simulation. Only the first one is kept.
  void fail(std::string violation);
  // A best-effort check has failed. That is a violation, unless a random test has called set_on_miss().
  void miss(std::string what);
  void set_on_miss(OnMiss action) { on_miss_ = action; }
  [[nodiscard]] const std::optional<std::string>& first_miss() const { return first_miss_; }
  // Until all who run agree on one primary that all servers copy from. Why not, when the time is over.
  [[nodiscard]] std::optional<std::string> run_until_agreed(nanoseconds most);

  // Machines are numbered, servers first. A process ends and starts; one that is paused stands still.
  void kill(std::size_t machine);
  void start(std::size_t machine, Server::Left left = Server::Left::kAll);
  // A person's REPLICAOF, to a replica whose primary is gone, and to one of two primaries.
  void promote_by_hand(std::size_t server);
  void decide(std::size_t loser, std::size_t winner);
  // Whether a Sentinel's doctor has asked for it. All Sentinels run.
  bool decide_what_is_left();
  // SENTINEL FAILOVER, to one of them.
  [[nodiscard]] bool fail_over(std::size_t sentinel);
  // A hello comes to one of them, from whoever it says.
  void greet(std::size_t sentinel, const std::string& hello);
  // Raises a Sentinel's current epoch, as the failover of another monitored primary would.
  void raise_epoch(std::size_t machine, std::uint64_t epoch);
  void pause(std::size_t machine, nanoseconds span);
  void cut(std::size_t a, std::size_t b, bool is_cut);
  void mend_all();
  // Each server answers at two addresses, and calls itself a replica by one of them.
  void announce(std::size_t server, bool other);
  // The wall clock of a Sentinel's machine is set: nothing may follow from it.
  void set_clock(std::size_t sentinel, nanoseconds ahead) { watchers_[sentinel].wall_ahead = ahead; }
  // Of so many things that a Sentinel does one is its last: the process ends before the next, and what it was
  // about to save is not on the disk. 0: never.
  void let_crash(std::uint64_t one_in) { crash_one_in_ = one_in; }
  [[nodiscard]] bool runs(std::size_t machine) const;
  [[nodiscard]] std::size_t servers() const { return servers_.size(); }
  [[nodiscard]] std::size_t machines() const { return servers_.size() + watchers_.size(); }
  [[nodiscard]] std::size_t primary() const;  // by what most Sentinels show
  [[nodiscard]] std::string primary_shown() const;
  [[nodiscard]] Random& random() { return random_; }
  [[nodiscard]] const std::string& broken() const { return broken_; }
  [[nodiscard]] std::uint64_t failovers() const { return failovers_; }
  [[nodiscard]] FailoverChecker& checker() { return checker_; }
  [[nodiscard]] LossChecker& losses() { return losses_; }
  [[nodiscard]] ReplicationLinks& links() { return links_; }
  [[nodiscard]] WorldTime now() const { return queue_.now(); }
  [[nodiscard]] WorldTime started_at(std::size_t machine) const { return started_at_[machine]; }
  [[nodiscard]] WorldTime paused_until(std::size_t machine) const { return paused_until_[machine]; }
  // Returns when `to` was last stopped, paused or partitioned from `from`; now() if it still is.
  [[nodiscard]] WorldTime reachable_since(std::size_t from, std::size_t to) const;
  // Like reachable_since(), but the Sentinel must have been running too, and the server must have loaded its
  // data.
  [[nodiscard]] WorldTime visible_since(std::size_t sentinel, std::size_t server) const;
  [[nodiscard]] std::optional<std::size_t> machine_at(const std::string& address) const;
  [[nodiscard]] bool is_cut(std::size_t a, std::size_t b) const;
  void note(std::size_t machine, const std::string& line);
  [[nodiscard]] const std::string& ip(std::size_t machine) const { return ips_[machine]; }
  [[nodiscard]] std::size_t machine_of(const sentinel::Instance& instance) const {
    return machine_at(instance.address.ip).value();
  }
  // These two require a running Sentinel on `machine`.
  [[nodiscard]] const sentinel::Sentinel& process(std::size_t machine) const {
    return *watchers_[machine - servers_.size()].process;
  }
  [[nodiscard]] const sentinel::Shard& shard(std::size_t machine) const {
    return *process(machine).shards()[0];
  }
  [[nodiscard]] std::string last_lines() const;
  // What a Sentinel's doctor finds, by their names.
  [[nodiscard]] std::vector<std::string> findings(std::size_t sentinel);
  [[nodiscard]] std::size_t replicas_known(std::size_t sentinel) const {
    return watchers_[sentinel].process->shards()[0]->replicas.size();
  }
  [[nodiscard]] const Server& server(std::size_t machine) const { return *servers_[machine]; }
  [[nodiscard]] Server& server(std::size_t machine) { return *servers_[machine]; }

 private:
  using Words = std::vector<std::string>;
  struct Connection;
  // One direction of a connection. Messages arrive in order, and only the first has an event in the queue.
  struct Pipe {
    struct Message {
      Words request{};
      std::shared_ptr<const Reply> reply{};  // A message with neither refuses the connection.
      WorldTime due{};
    };
    Connection* connection = nullptr;
    std::vector<Message> messages{};
    std::size_t delivered = 0;
  };
  struct Connection {
    std::size_t from = 0;  // a Sentinel
    std::size_t to = 0;
    sentinel::LinkId link;
    sentinel::Channel channel{};
    std::uint64_t life_of_from = 0;
    std::uint64_t life_of_to = 0;
    bool is_closed = false;
    Pipe requests{this};
    Pipe replies{this};
  };
  // A Sentinel's process, its disk and its clock.
  struct Watcher {
    std::unique_ptr<sentinel::Sentinel> process;
    std::vector<Words> disk;
    nanoseconds clock_ahead{0};
    nanoseconds wall_ahead{0};
    std::map<std::pair<sentinel::LinkId, sentinel::Channel>, Connection*> connections;
  };

  [[nodiscard]] Now now_of(const Watcher& watcher) const;
  [[nodiscard]] Watcher& watcher(std::size_t machine) { return watchers_[machine - servers_.size()]; }
  [[nodiscard]] bool is_server(std::size_t machine) const { return machine < servers_.size(); }

  void begin(std::size_t machine);
  void schedule_tick(std::size_t machine, WorldTime when);
  void tick(std::size_t machine, std::uint64_t life);
  void carry_out(std::size_t machine, sentinel::Effects effects);
  void open(std::size_t machine, const sentinel::Open& open);
  void send(std::size_t machine, sentinel::Send send);
  void arrive(Connection* connection, Words words);
  void reply(Connection* connection, Reply reply);
  // Nothing when it ends before it has answered.
  std::optional<Reply> answer_as_sentinel(std::size_t machine, const Words& words);
  [[nodiscard]] Reply facts(const Watcher& one) const;
  void publish(std::size_t server, const std::string& text);
  // Delivers `message` after a random delay. A partition or a paused receiver delays it further.
  void travel(Pipe& pipe, Pipe::Message message);
  void deliver(Pipe& pipe);
  void break_connection(Connection* connection);
  [[nodiscard]] bool has_clients(std::size_t server) const;
  void tick_servers();
  void check_order(std::size_t server, const std::string& primary);
  void check_event(std::size_t machine, const sentinel::Event& event);
  [[nodiscard]] std::optional<std::string> disagreement() const;

  EventQueue queue_;
  Random random_;
  std::vector<std::unique_ptr<Server>> servers_;
  std::vector<Watcher> watchers_;
  std::vector<std::uint64_t> lives_;
  std::vector<WorldTime> paused_until_;
  std::vector<WorldTime> started_at_;
  std::vector<WorldTime> cut_until_;  // by pair of machines; the maximum while they are partitioned
  std::vector<std::string> ips_;
  std::vector<std::string> other_ips_;
  std::deque<Connection> connections_;  // Closed ones stay, because queued events point to them.
  std::vector<std::vector<Connection*>> subscribers_;  // by server
  std::map<std::string, std::string> votes_;           // "run id epoch" -> whom it wants
  std::set<std::size_t> by_hand_;                      // servers, until it is decided who has their place
  std::uint64_t failovers_ = 0;
  FailoverChecker checker_{*this};
  LossChecker losses_{*this};
  ReplicationLinks links_{*this, queue_};
  std::uint64_t crash_one_in_ = 0;
  std::deque<std::string> lines_;
  std::string broken_;
  OnMiss on_miss_ = OnMiss::kFail;
  std::optional<std::string> first_miss_;
};

}  // namespace skein::sim
