// The Sentinel state machine: monitors primaries and their replicas, agrees with other Sentinels that a
// primary is down, and promotes a replica. It does no I/O. Its inputs are timer ticks, replies and commands,
// and its output is an ordered list of effects. The server and the simulator run the same class. See
// src/sentinel/README.md.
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
#include <skein/sentinel/doctor.h>
#include <skein/sentinel/effects.h>
#include <skein/sentinel/listing.h>
#include <skein/sentinel/settings.h>
#include <skein/sentinel/shard.h>

namespace skein::sentinel {

struct State;

class Sentinel final : public Listing {
 public:
  Sentinel(Random random, Now now);
  ~Sentinel() override;
  Sentinel(const Sentinel&) = delete;
  Sentinel& operator=(const Sentinel&) = delete;

  // Returns the pass in which to apply a `sentinel ...` configuration line, given its arguments. The caller
  // applies the lines in ascending order of pass, so the file may list them in any order.
  [[nodiscard]] static int load_pass(const std::vector<std::string>& statement);
  // Applies one configuration line. `can_run` returns whether a script path is executable. The error message
  // is suitable for showing to the operator.
  Result<void> apply_line(const std::vector<std::string>& statement,
                          const std::function<bool(const std::string&)>& can_run);
  // Returns the configuration lines that a Save effect writes, including all state that must survive a
  // restart.
  [[nodiscard]] std::vector<std::vector<std::string>> generate_lines() const;

  // Starts monitoring. Call it after the configuration is loaded, with the port that this Sentinel listens
  // on.
  Effects start(int port, Now now);
  // Runs the periodic work. Call it again after until_next_tick(), a random delay of 50 to 100 ms.
  Effects tick(Now now);
  [[nodiscard]] milliseconds until_next_tick();

  // A stopping Sentinel starts no failover. It finishes one that it leads, or withdraws it if the promotion
  // has not been sent after a second. Its voters would otherwise wait twice failover-timeout for the result.
  void set_stopping(bool is_stopping, MonoTime now);
  // Returns whether a shutdown should still wait for that.
  [[nodiscard]] bool leads_failover(MonoTime now) const;

  Effects on_closed(LinkId link, Channel channel, Now now);
  // Handles a command reply or a Pub/Sub message.
  Effects on_reply(LinkId link, Channel channel, const Reply& reply, Now now);
  // Handles the result of a DNS lookup. `ip` is empty if the lookup failed.
  Effects on_resolved(const std::string& host, const std::string& ip, Now now);
  Effects on_script_started(ScriptId script, long process, Now now);
  Effects on_script_failed(ScriptId script, Now now);
  Effects on_script_ended(ScriptId script, int signal, int code, Now now);

  // Handles a hello message that another Sentinel sent directly with PUBLISH. `has_logged_in` says whether
  // the sender has shown a password or certificate.
  Effects on_hello(std::string_view text, Now now, bool has_logged_in = false);
  // The reply to SENTINEL IS-MASTER-DOWN-BY-ADDR. The caller must perform the effects, which save the vote,
  // before sending this reply.
  struct DownReply {
    bool is_down = false;
    // The run ID that this Sentinel voted for. Empty if no vote was requested or cast.
    std::string leader;
    Epoch epoch;
  };
  DownReply ask(const Address& primary, Epoch epoch, const std::string& candidate, Now now, Effects& effects);

  // These functions implement SENTINEL MONITOR, REMOVE, RESET and FAILOVER. Their errors are sent to the
  // client.
  Result<void> monitor(const std::string& name, const std::string& host, int port, unsigned quorum, Now now,
                       Effects& effects);
  void remove(Shard& shard, Now now, Effects& effects);
  std::size_t reset(std::string_view pattern, Now now, Effects& effects);
  Result<void> fail_over(Shard& shard, Now now, Effects& effects);
  // These functions close the connections to the servers or to the other Sentinels, so that they are reopened
  // with changed credentials.
  void reconnect_servers(Shard& shard, Effects& effects);
  void reconnect_sentinels(Effects& effects);
  void simulate_crash(bool when_elected, bool after_promotion);

  [[nodiscard]] const std::string& run_id() const override;
  [[nodiscard]] const std::vector<std::unique_ptr<Shard>>& shards() const override;
  [[nodiscard]] Shard* find(std::string_view name) override;
  [[nodiscard]] Settings& settings();
  [[nodiscard]] Periods& periods();
  [[nodiscard]] const std::string& shown(const Address& address) const override;
  // Returns when this Sentinel entered TILT mode, or nullopt if it is not in TILT.
  [[nodiscard]] std::optional<MonoTime> tilt_since() const;
  struct Script {
    std::vector<std::string> words;
    bool runs = false;
    long process = 0;
    int tries = 0;
    milliseconds time{};  // How long the script has been running, or the time until its next retry.
  };
  [[nodiscard]] std::vector<Script> scripts(MonoTime now) const;
  [[nodiscard]] std::vector<Finding> findings(MonoTime now) const;
  // Returns the SENTINEL DOCTOR report: problems, their fixes, and recent decisions.
  [[nodiscard]] std::string doctor_text(MonoTime now) const;
  // Records the error from the last write of the configuration file, and the fallback file that holds the
  // state instead. Either may be empty.
  void set_save_error(std::string error, std::string kept_in);
  // Returns the SIMULATE-FAILURE flags: 1 for crash-after-election, 2 for crash-after-promotion.
  [[nodiscard]] int simulated_crashes() const;
  // Emits the +set event after SENTINEL SET has changed a setting.
  void emit_set_event(const Shard& shard, std::string_view text, Now now, Effects& effects);

 private:
  struct Parts;

  Effects take_effects();
  void watch(Instance& instance);
  void watch(Shard& shard);
  // Leaves TILT mode if its period has passed. Returns false while TILT is still active.
  bool update_tilt();
  void on_ping_answered(Instance& instance, const Reply& reply);
  void on_answer(const PendingReply& pending, Instance& instance, const Reply& reply);

  std::unique_ptr<State> state_;
  std::unique_ptr<Parts> parts_;
  MonoTime last_tick_{};
  bool has_ticked_ = false;
};

}  // namespace skein::sentinel
