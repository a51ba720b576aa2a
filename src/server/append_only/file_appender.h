// Carries the stream of effects into the append-only file, by `appendfsync`.
//
//   everysec, no  The node's own thread writes when a turn ends, before replies leave: handing every write
//                 over would nearly halve what one unpipelined client gets. Another thread syncs once a
//                 second. Meanwhile a write might have to wait, so that a third thread does it, and the
//                 replies of who wrote wait for that, unless the sync is slow (slow_sync.h).
//   always        Another thread writes and syncs what there is, while the next turns run; what came in
//                 between is next. Replies that tell of a change leave when the file has it.
//
// So the node never waits for the disk, and replies never tell of what the system has not got, but beside a
// slow sync and on a full disk (replies_ahead.h).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <asio/io_context.hpp>

#include <skein/config/settings.h>
#include <skein/keyspace/keyspace.h>
#include <skein/replication/history.h>
#include <skein/replication/log.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/log/log.h>
#include <skein/server/process/job_thread.h>
#include <skein/stats/latency_events.h>

#include "file_job.h"
#include "increment.h"
#include "replies_ahead.h"
#include "slow_sync.h"

namespace skein {

class FileAppender final : public CommitSource {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    Keyspace& keyspace;
    ClientTurns& turns;
    LatencyEvents& events;
    Log& logger;
  };
  class Owner {
   public:
    virtual ~Owner() = default;
    // There is trouble, or no longer: the gates are to be refreshed.
    virtual void on_trouble_changed() = 0;
    // The stream is on the disk up to there; nothing: there is no file.
    virtual void on_kept(std::optional<ReplOffset> until) = 0;
    // Nobody knows what of the file is on the disk: it is not written any more.
    virtual void on_sync_failed() = 0;
    // The stream is a primary's, and not made by this node's own clients.
    [[nodiscard]] virtual bool follows_primary() const = 0;
  };
  FileAppender(Parts parts, Owner& owner);
  ~FileAppender() override;

  struct Source {
    ReplicationLog::Reader stream;
    LogAsides& asides;
    const History& history;
  };
  // The stream of `from`, from its place on, goes into `file`. With `waits_for_base` the data before that
  // place is being written elsewhere: nothing is safe until `on_base_written`, and nobody waits for that.
  void begin(Source from, std::unique_ptr<Increment> file, bool waits_for_base);
  [[nodiscard]] bool is_on() const { return stream_.has_value(); }
  // All that has been written so far is in the file and sealed, and with `sync` on the disk. May wait for it.
  Result<void> write_out(bool sync);
  [[nodiscard]] bool is_at_work() const { return write_ != nullptr || sync_ != nullptr; }
  // For other threads, but not for ever: an error when the disk does not answer.
  [[nodiscard]] Result<void> wait_for_disk(seconds patience);
  // Whether a disk that does not answer keeps one of them: this object has to stay as long.
  [[nodiscard]] bool is_stuck() const;
  // Once no other thread is at work for the file, `act` is called, from inside if that is now: `settle` need
  // not wait then. One at a time; nothing after `end`.
  void when_quiet(std::function<void()> act);
  // The rest of the stream goes into another file, which `make` makes on another thread once all that was
  // settled is on the disk. Where it cannot, the old one is written on; `done` hears of it.
  void go_on_in(FileJob::MakeFile make, std::function<void(Result<void>)> done);
  // The old file is given up: all up to there is in a base that has been or is being written.
  void start_over_in(std::unique_ptr<Increment> file, ReplOffset from);
  void on_base_written();
  // Whether the file has what came up to there and more.
  [[nodiscard]] bool has_passed(ReplOffset place) const { return stream_->at() > place; }
  // Nothing more is written.
  void end();

  void on_end_of_turn();
  void on_cron(MonoTime now, bool may_sync);
  // After a change of `appendfsync`.
  void apply_settings();

  [[nodiscard]] Progress progress() const override;
  [[nodiscard]] ReplOffset end_of_stream() const;

  // With trouble under `always` nobody is shown what has changed since: reads of it are refused.
  [[nodiscard]] bool hides_changes() const;

  // Why nothing can be written at the moment; empty: it can.
  [[nodiscard]] const std::string& trouble() const { return trouble_; }
  [[nodiscard]] std::uint64_t size() const { return size_; }  // of the file
  // A start would find the file; else somebody has removed it, or put another one in its place.
  [[nodiscard]] bool has_name() const { return !file_ || file_->has_name(); }
  [[nodiscard]] std::size_t waiting() const;  // bytes of the stream
  // Of these, the ones that clients were told of and a kill would lose.
  [[nodiscard]] std::uint64_t unwritten_told() const;
  [[nodiscard]] bool is_syncing() const { return sync_ != nullptr; }
  [[nodiscard]] std::uint64_t delayed() const { return delayed_; }  // writes that came beside a sync
  [[nodiscard]] std::uint64_t slow_syncs() const { return slow_sync_.count(); }

 private:
  // With trouble: a replica that is told not to mind.
  [[nodiscard]] bool goes_on_anyway() const;
  // So much of the stream a replica holds for a file that takes none of it.
  static constexpr std::size_t kMostWaiting = 64UL * 1024 * 1024;

  [[nodiscard]] bool is_always() const { return parts_.settings.appendfsync == AppendFsync::kAlways; }
  [[nodiscard]] std::shared_ptr<FileJob> job_for_file() const;
  void gather();
  void write_now();
  void write_elsewhere(bool syncs);
  void seal_and_sync(bool syncs);
  void run(std::shared_ptr<FileJob>& place, std::unique_ptr<JobThread>& thread,
           const std::shared_ptr<FileJob>& job);
  void act_if_quiet();
  void drop_what_waits();
  void on_slow_sync();
  // False: the disk does not answer.
  bool wait_for(std::shared_ptr<FileJob>& place, nanoseconds patience);
  void take_outcome(FileJob& job);
  void take_made(FileJob& job);
  void note_written(ReplOffset end);
  void note_safe();
  void use_file(std::unique_ptr<Increment> file);
  void record_replica_start();
  void take_file(std::unique_ptr<Increment> file);
  void fail(const Error& error);
  void try_again(MonoTime now);
  void lose_file(const Error& error);
  void clear_trouble();
  [[nodiscard]] static Error does_not_answer(seconds patience);

  // file_guarding.cc: who waits.
  void judge_guard();
  [[nodiscard]] bool tells_unwritten() const;
  [[nodiscard]] ReplOffset last_told() const;
  [[nodiscard]] std::string describe_wait() const;
  void let_go_waiting(MonoTime now);

  Parts parts_;
  Owner& owner_;
  // Once there is something for them.
  std::unique_ptr<JobThread> write_thread_;
  std::unique_ptr<JobThread> sync_thread_;
  std::optional<ReplicationLog::Reader> stream_;
  LogAsides* asides_ = nullptr;
  const History* history_ = nullptr;
  std::shared_ptr<Increment> file_;
  // Under way: nothing else is written beside the one, and what is written beside the other counts as
  // unsynced.
  std::shared_ptr<FileJob> write_;
  std::shared_ptr<FileJob> sync_;
  std::vector<std::string_view> blocks_;
  std::vector<std::string_view> pieces_;  // of them, what goes into the file
  ReplOffset begins_at_;                  // this file
  ReplOffset written_;
  ReplOffset synced_;
  ReplOffset base_end_;  // A base is fsynced under every policy, so WAITAOF counts the writes up to here.
  std::optional<ReplOffset> told_kept_;
  ReplOffset safe_;  // as `appendfsync` means it
  bool waits_for_base_ = false;
  bool is_lost_ = false;  // a sync has failed: nothing goes into this file any more
  MonoTime last_sync_{};
  MonoTime last_try_{};
  MonoTime last_look_{};  // whether the file is still there
  std::string trouble_;
  ReplOffset last_write_;  // end of the stream when the trouble began
  std::uint64_t size_ = 0;
  std::uint64_t delayed_ = 0;
  SlowSync slow_sync_;
  RepliesAhead ahead_;
  bool guards_ = false;      // replies wait for the file
  bool was_always_ = false;  // when the policy was last looked at
  std::function<void()> when_quiet_;
  std::int64_t second_ = 0;  // of the last aof-timestamp
  std::string timestamp_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace skein
