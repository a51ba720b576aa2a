// What handlers ask of the process: its end, its log, its helper thread, its figures.
//
// What is done at once returns a Result; what takes longer suspends the call (Call::suspend) and answers when
// it is finished.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include <skein/base/result.h>
#include <skein/base/shutdown_request.h>
#include <skein/base/time.h>
#include <skein/doctor/condition.h>
#include <skein/keyspace/database.h>
#include <skein/services/info_facts.h>

namespace skein {

class Session;

class ProcessActions {
 public:
  virtual ~ProcessActions() = default;

  // Begins the end. An error when it cannot be done (errors::kShutdownFailed).
  // On success nothing more is answered, unless the end is called off.
  virtual Result<void> shut_down(const ShutdownRequest& request) = 0;
  // The end waits for others: the call is to be suspended (SuspendReason::kHandover), and is
  // answered with an error should the end be called off.
  [[nodiscard]] virtual bool waits_to_shut_down() const { return false; }
  // SHUTDOWN ABORT; false when none was under way.
  virtual bool abort_shutdown() = 0;

  // A Sentinel that watches this server can be asked for a failover when it ends.
  virtual void on_sentinel_hello(std::string_view /*text*/) {}

  // Called after REPLICAOF NO ONE, also on a primary, and when a forced CLUSTER FAILOVER is accepted.
  virtual void on_told_to_be_primary(bool /*by_sentinel*/) {}
  // Returns whether this primary has crashed, and is waiting for its replicas or copying the data of one.
  [[nodiscard]] virtual bool is_recovering() const { return false; }
  // Takes an encoded RecoveryOffer, and returns true if the replica must send its dataset. The caller must
  // have checked that the client may replicate.
  [[nodiscard]] virtual bool on_recovery_offer(const Session& /*replica*/, std::string_view /*offer*/) {
    return false;
  }
  // Takes the next part of that dataset, or its end if `bytes` is empty. Returns false if it is not wanted.
  [[nodiscard]] virtual bool on_recovery_data(const Session& /*replica*/, std::string_view /*bytes*/) {
    return false;
  }

  // Frees `count` flushed keys or scripts on another thread. `data` must be their only owner. If `waiter` is
  // a client, its replies and further commands wait until the memory is free.
  virtual void free_later(std::shared_ptr<void> data, std::size_t count, Session* waiter) = 0;

  // Figures for INFO, read now.
  [[nodiscard]] InfoFacts info_facts() { return collect_info(info_part::kAll); }
  // The same, but only for `wanted`, which is a set of info_part bits.
  [[nodiscard]] virtual InfoFacts collect_info(unsigned wanted) = 0;
  virtual void reset_statistics() = 0;
  // What CLUSTER DOCTOR examines of the node itself.
  [[nodiscard]] virtual NodeCondition condition() { return {}; }
  [[nodiscard]] virtual SuccessorReport successor_report() { return {}; }
  // Returns the reply to CLUSTER SUMMARY.
  [[nodiscard]] virtual std::string node_summary() { return "{}"; }
  // Asks the other nodes for the hashes that drift detection lacks. If this returns true, a command can wait
  // for them with SuspendReason::kSeeds.
  virtual bool fetch_password_hashes() { return false; }
  // Returns one hash of all passwords, or nullopt if `client` may not see password hashes.
  [[nodiscard]] virtual std::optional<std::uint32_t> password_hash_for(const Session& /*client*/) {
    return std::nullopt;
  }
  // The wall clock to the microsecond, read now and not once a turn: TIME.
  [[nodiscard]] virtual std::int64_t wall_micros() = 0;

  virtual void log_notice(std::string_view line) = 0;
  virtual void log_warning(std::string_view line) = 0;
  // redis.log: `level` is 0 (debug) to 3 (warning).
  virtual void log_of_script(int level, std::string_view line) = 0;
  // A warning that whoever reaches the port can bring about: told once a second for
  // each cause. `cause` in a few words.
  virtual void log_outsider(std::string_view cause, std::string_view line) = 0;

  // DEBUG: blocks the node thread, kills the process.
  virtual void sleep(microseconds time) = 0;
  [[noreturn]] virtual void crash(bool by_assert) = 0;
  // Whether expired keys are also looked for when nobody asks for them: DEBUG SET-ACTIVE-EXPIRE.
  virtual void set_active_expire(bool on) = 0;
  // What the node does ten times a second is left out: DEBUG PAUSE-CRON.
  virtual void pause_cron(bool on) = 0;
  // RESTORE takes payloads whose sum is wrong, so that tests reach what lies behind it: DEBUG
  // SET-SKIP-CHECKSUM-VALIDATION.
  bool skips_payload_sums = false;
};

}  // namespace skein
