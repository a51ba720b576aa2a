// Our primary's stream of writes: its bytes become calls that are executed in batches, and
// then, unchanged, the tail of our own log.
//
// Batches are a client's pipeline's (request_batch.h). Bytes
// enter the log once the command they are has run, those of a transaction with its EXEC: the
// offset never stands inside a group.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <skein/config/settings.h>
#include <skein/dispatch/request_batch.h>
#include <skein/keyspace/keyspace.h>
#include <skein/replication/log.h>
#include <skein/replication/peer_verdict.h>
#include <skein/resp/request_parser.h>
#include <skein/server/log/log.h>
#include <skein/session/session.h>

namespace skein {

// Returns true if the configuration lets this replica diverge from its primary, by accepting writes or
// evicting keys.
[[nodiscard]] inline bool may_diverge(const Settings& settings) {
  return !settings.replica_read_only || (settings.has_memory_limit() && !settings.replica_ignore_maxmemory);
}

class PrimaryCalls final : public Peer {
 public:
  struct Parts {
    const Settings& settings;
    Keyspace& keyspace;
    Dispatcher& dispatcher;
    ReplicationLog& log;
    NodeFacts& facts;
    Log& logger;
    std::function<bool()>
        survives_disk_errors;  // Returns true if the replica must not exit for a disk error.
  };
  // `closed`: a command (CLIENT KILL) has closed the session outside its own turn.
  PrimaryCalls(Parts parts, std::function<void()> closed);
  ~PrimaryCalls() override;

  // Room for the next read, 64 KiB at least; told by `commit` how much of it was used.
  [[nodiscard]] std::span<char> room();
  void commit(std::size_t bytes) {
    end_ += bytes;
    has_work_ = true;
  }
  void append(std::string_view bytes);
  // There may be a whole command that has not been executed.
  [[nodiscard]] bool has_work() const { return has_work_; }

  enum class Outcome : std::uint8_t {
    kHungry,     // everything complete has been executed
    kMore,       // time is up
    kDamaged,    // what follows is no command: `damage` says why
    kFailed,     // a command has failed here, so that the copy would differ: `damage` says how
    kAbandoned,  // reset, or closed by a command, meanwhile
  };
  // Executes for about that long.
  Outcome run(microseconds budget);
  // Puts the executed commands into the log: before the offset of their end is told to anybody.
  void note_executed();
  // The link is gone: what was not executed is asked for again.
  void reset();

  [[nodiscard]] const std::string& damage() const { return damage_; }
  // Writes that have failed here and were gone on without, since the data set came.
  [[nodiscard]] std::uint64_t lacking_writes() const { return lacking_writes_; }
  void note_new_data() { lacking_writes_ = 0; }
  // The link is up: a client of its own, in the database where the last one stood.
  void begin_session(std::uint64_t id);
  void set_primary(const PrimaryModules& primary) { primary_ = primary; }
  [[nodiscard]] Session& session() { return *session_; }
  [[nodiscard]] const Session& session() const { return *session_; }
  // Received, whether executed or not, beyond the log's end.
  [[nodiscard]] std::size_t pending() const { return end_ - logged_; }
  // Drops the link as soon as the batch under way ends.
  [[nodiscard]] bool is_closed() const { return session_->closing; }

  void close(bool after_replies) override;
  [[nodiscard]] InputFigures input_figures() const override;
  void wake() override {}

 private:
  // False when the stream cannot be followed beyond what is in the batch.
  bool gather();
  // False when it has ended at a call whose failure ends the link.
  bool run_batch();
  void note_aside(std::size_t from, std::size_t to);
  void apply_for_redis_stack(const Prepared& request, std::size_t from, std::size_t to);
  [[nodiscard]] bool keep_emptied_root(std::string_view key);
  [[nodiscard]] bool goes_on_after_failures();
  // A write has failed for what its keys hold. False where a full sync is to mend that.
  [[nodiscard]] bool bears_difference();
  void tell_of_producers();
  void log_error(const FailedCall& failed);
  // The disk does not take what the batch writes: ends the process, or says so, as the settings want it.
  void judge_unkept();
  void make_room(std::size_t bytes);
  void forget();

  Parts parts_;
  std::function<void()> closed_;
  std::unique_ptr<Session> session_;
  RequestParser parser_;
  RequestBatch batch_;
  std::string damage_;
  // The buffer: in the log up to `logged_`, executed (but for an open transaction) up to
  // `executed_`, parsed up to `parsed_`.
  std::unique_ptr<char[]> bytes_;
  std::size_t capacity_ = 0;
  std::size_t logged_ = 0;
  std::size_t executed_ = 0;
  std::size_t parsed_ = 0;
  std::size_t end_ = 0;
  std::size_t batch_begins_at_ = 0;
  // A command that is not in the log yet, and that the AOF may not get as it is.
  struct Aside {
    ReplOffset from;
    ReplOffset to;
    // Null if the command is only for replicas. Otherwise it is a module's write, which the address of its
    // key identifies while it runs. The AOF gets that write unchanged, unless `instead` is set.
    const char* key = nullptr;
    std::string instead{};
  };
  std::deque<Aside> asides_;
  PrimaryModules primary_;
  bool has_work_ = false;
  bool running_ = false;
  bool abandoned_ = false;   // reset while running
  LogLimiter error_window_;  // It restarts `errors_logged_` once per second.
  int errors_logged_ = 0;
  LogLimiter disk_error_log_{seconds{10}};
  std::optional<MonoTime> differed_at_;  // when a write last failed for what its keys hold
  std::uint64_t lacking_writes_ = 0;
  bool told_of_producers_ = false;
};

}  // namespace skein
