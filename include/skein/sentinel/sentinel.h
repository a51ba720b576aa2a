// One Sentinel: watches primaries with their replicas, agrees with others on who is down, and has a replica
// take over.
//
// Decides everything and touches nothing: it is told of ticks, answers and operators' wishes, and gives
// effects in order. The process and the simulator run the same object. docs/internals/sentinel.md has the
// steps drawn.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/base/random.h>
#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/resp/reply.h>
#include <skein/sentinel/effects.h>
#include <skein/sentinel/settings.h>
#include <skein/sentinel/shard.h>

namespace skein::sentinel {

struct State;

class Sentinel {
 public:
  Sentinel(Random random, Now now);
  ~Sentinel();
  Sentinel(const Sentinel&) = delete;
  Sentinel& operator=(const Sentinel&) = delete;

  // What stands behind `sentinel` in the configuration, as words. Lines may come in any order, and are read
  // by the number they get here.
  [[nodiscard]] static int turn_of(const std::vector<std::string>& statement);
  // `can_run` says whether a path is a program. The error is for the operator.
  Result<void> read_statement(const std::vector<std::string>& statement,
                              const std::function<bool(const std::string&)>& can_run);
  // The same with all that must be known after a restart: what Save writes.
  [[nodiscard]] std::vector<std::vector<std::string>> write_statements() const;

  // Once the configuration has been read. `port`: where it listens.
  Effects start(int port, Now now);
  // Every 50 to 100 ms, by chance: `until_next_tick`.
  Effects tick(Now now);
  [[nodiscard]] milliseconds until_next_tick();

  Effects on_closed(LinkId link, Channel channel, Now now);
  // Also each message on the channel that is listened to.
  Effects on_reply(LinkId link, Channel channel, const Reply& reply, Now now);
  // An empty `ip`: nobody knows the name.
  Effects on_resolved(const std::string& host, const std::string& ip, Now now);
  Effects on_script_started(ScriptId script, long process, Now now);
  Effects on_script_failed(ScriptId script, Now now);
  Effects on_script_ended(ScriptId script, int signal, int code, Now now);

  // A hello that another Sentinel sent directly, by PUBLISH.
  Effects on_hello(std::string_view text, Now now);
  // SENTINEL IS-MASTER-DOWN-BY-ADDR: the answer may leave when the effects have been carried out.
  struct Word {
    bool is_down = false;
    std::string leader;  // whom we vote for; empty: nobody, or it was not asked
    Epoch epoch;
  };
  Word ask(const Address& primary, Epoch epoch, const std::string& candidate, Now now, Effects& effects);

  // An operator's. The errors are for him.
  Result<void> monitor(const std::string& name, const std::string& host, int port, unsigned quorum, Now now,
                       Effects& effects);
  void remove(Shard& shard, Now now, Effects& effects);
  std::size_t reset(std::string_view pattern, Now now, Effects& effects);
  Result<void> fail_over(Shard& shard, Now now, Effects& effects);
  // One by which servers, or other Sentinels, know us has changed: they are called anew.
  void call_servers_anew(Shard& shard, Effects& effects);
  void call_sentinels_anew(Effects& effects);
  void simulate_crash(bool when_elected, bool after_promotion);

  [[nodiscard]] const std::string& run_id() const;
  [[nodiscard]] const std::vector<std::unique_ptr<Shard>>& shards() const;
  [[nodiscard]] Shard* find(std::string_view name);
  [[nodiscard]] Settings& settings();
  [[nodiscard]] Periods& periods();
  // As clients and others are told an address.
  [[nodiscard]] const std::string& shown(const Address& address) const;
  // Everything SENTINEL MASTERS and its relatives tell of one, by redis-sentinel's names and in its order.
  using Fields = std::vector<std::pair<std::string_view, std::string>>;
  [[nodiscard]] Fields fields_of(const Instance& instance, MonoTime now) const;
  // Since when nothing is judged, as the clock or the process stood still.
  [[nodiscard]] std::optional<MonoTime> tilts_since() const;
  struct Script {
    std::vector<std::string> words;
    bool runs = false;
    long process = 0;
    int tries = 0;
    milliseconds time{};  // that it has run, or until it is tried again
  };
  [[nodiscard]] std::vector<Script> scripts(MonoTime now) const;
  // For people: what is wrong and what cures it, and what was decided last.
  [[nodiscard]] std::string doctor_text(MonoTime now) const;
  // Why the configuration could not be written the last time, and where its content is instead. Both may be
  // empty.
  void note_storage(std::string trouble, std::string kept_in);
  [[nodiscard]] int simulated_crashes() const;  // bits: when elected, after a promotion
  // SENTINEL SET has changed something.
  void tell_of_setting(const Shard& shard, std::string_view text, Now now, Effects& effects);

 private:
  struct Parts;

  Effects take_effects();
  void watch(Instance& instance);
  void watch(Shard& shard);
  // False while nothing may be judged.
  bool judge_tilt();
  void on_ping_answered(Instance& instance, const Reply& reply);
  void on_answer(const Awaited& awaited, Instance& instance, const Reply& reply);

  std::unique_ptr<State> state_;
  std::unique_ptr<Parts> parts_;
  MonoTime last_tick_{};
};

}  // namespace skein::sentinel
