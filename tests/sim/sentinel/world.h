// Sentinels over servers on a seeded clock and network: the very objects of the product, and what may befall
// them. After each event the rules are checked that must never be broken.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <skein/base/random.h>
#include <skein/sentinel/doctor.h>
#include <skein/sentinel/sentinel.h>

#include "machines/event_queue.h"
#include "server.h"

namespace skein::sim {

class SentinelWorld {
 public:
  struct Size {
    std::size_t servers = 3;
    std::size_t sentinels = 3;
    unsigned quorum = 2;
    milliseconds failover_timeout{10'000};
  };
  SentinelWorld(std::uint64_t seed, Size size);

  void run_for(nanoseconds span);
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
  // Elections that were won while another Sentinel, which was cut off, say, was about to promote somebody.
  [[nodiscard]] std::uint64_t led_at_once() const { return led_at_once_; }
  // Replicas that a Sentinel has promoted without data while another that it reached had some.
  [[nodiscard]] std::uint64_t empty_heirs() const { return empty_heirs_; }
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
  struct Connection {
    std::size_t from = 0;  // a Sentinel
    std::size_t to = 0;
    sentinel::LinkId link;
    sentinel::Channel channel{};
    std::uint64_t life_of_from = 0;
    std::uint64_t life_of_to = 0;
    bool is_closed = false;
    WorldTime last_arrival[2]{};
  };
  // A Sentinel's process, its disk and its clock.
  struct Watcher {
    std::unique_ptr<sentinel::Sentinel> process;
    std::vector<Words> disk;
    nanoseconds clock_ahead{0};
    nanoseconds wall_ahead{0};
    std::map<std::pair<sentinel::LinkId, sentinel::Channel>, std::shared_ptr<Connection>> connections;
  };

  [[nodiscard]] Now now_of(const Watcher& watcher) const;
  [[nodiscard]] std::string ip(std::size_t machine) const;
  [[nodiscard]] std::string other_ip(std::size_t machine) const;
  [[nodiscard]] std::optional<std::size_t> machine_at(const std::string& address) const;
  [[nodiscard]] Watcher& watcher(std::size_t machine) { return watchers_[machine - servers_.size()]; }
  [[nodiscard]] bool is_server(std::size_t machine) const { return machine < servers_.size(); }
  [[nodiscard]] bool is_cut(std::size_t a, std::size_t b) const;

  void begin(std::size_t machine);
  void tick(std::size_t machine, std::uint64_t life);
  void carry_out(std::size_t machine, sentinel::Effects effects);
  void open(std::size_t machine, const sentinel::Open& open);
  void send(std::size_t machine, const sentinel::Send& send);
  void arrive(const std::shared_ptr<Connection>& connection, const Words& words);
  void reply(const std::shared_ptr<Connection>& connection, Reply reply);
  // Nothing when it ends before it has answered.
  std::optional<Reply> answer_as_sentinel(std::size_t machine, const Words& words);
  [[nodiscard]] Reply facts(const Watcher& one) const;
  void publish(std::size_t server, const std::string& text);
  // In order, late, and held back by a cut path. `side`: 0 to the other end, 1 back.
  void travel(const std::shared_ptr<Connection>& connection, int side, std::function<void()> arrive);
  void break_connection(const std::shared_ptr<Connection>& connection);
  [[nodiscard]] bool has_clients(std::size_t server) const;
  void copy_data();
  void hand_over(Server& primary);
  void check_heir(std::size_t sentinel, std::size_t server);
  void note(std::size_t machine, const std::string& line);
  void check_order(std::size_t server, const std::string& primary);
  void check_event(std::size_t machine, const sentinel::Event& event);
  [[nodiscard]] std::optional<std::string> disagreement() const;

  EventQueue queue_;
  Random random_;
  std::vector<std::unique_ptr<Server>> servers_;
  std::vector<Watcher> watchers_;
  std::vector<std::uint64_t> lives_;
  std::vector<WorldTime> paused_until_;
  std::vector<WorldTime> back_since_;  // from its last end, or from behind a cut
  std::set<std::pair<std::size_t, std::size_t>> cuts_;
  std::vector<std::shared_ptr<Connection>> connections_;
  std::map<std::string, std::string> votes_;    // "run id epoch" -> whom it wants
  std::map<std::string, std::size_t> leaders_;  // epoch -> the machine
  std::set<std::size_t> by_hand_;               // servers, until it is decided who has their place
  std::uint64_t failovers_ = 0;
  std::uint64_t led_at_once_ = 0;
  std::uint64_t empty_heirs_ = 0;
  std::uint64_t crash_one_in_ = 0;
  std::deque<std::string> lines_;
  std::string broken_;
};

}  // namespace skein::sim
