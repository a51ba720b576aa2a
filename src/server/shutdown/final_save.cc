#include "final_save.h"

#include <fmt/format.h>

#include <skein/config/config.h>
#include <skein/disk/file_stamp.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/log/log.h>
#include <skein/server/process/process.h>
#include <skein/server/replication/replication.h>
#include <skein/server/snapshots/loading.h>
#include <skein/server/snapshots/snapshots.h>

#include "process_info.h"
#include "resharding/loaded_keys.h"
#include "roles/role.h"
#include "shutdown_state.h"

namespace skein {

Result<void> FinalSave::save(const ShutdownRequest& request, bool is_elsewhere) {
  parts_.loaded_keys.write_buffered();
  if (auto saved = save_rdb(request, is_elsewhere); !saved) return saved;
  const bool persists = wants_rdb(request) || parts_.config->appendonly;
  if (!persists || !parts_.loaded_keys.has_only_copy() || may_end_unsaved(request, false))
    return flush_aof(request, is_elsewhere);
  failure_ = Failure::kKeptCopy;
  return refuse_exit(
      fmt::format("The kept copy of discarded keys could not be written ({})", parts_.loaded_keys.error()));
}

bool FinalSave::wants_rdb(const ShutdownRequest& request) const {
  return request.save || (!request.nosave && !parts_.config->save.empty());
}

bool FinalSave::relies_on_rdb(const ShutdownRequest& request) const {
  return wants_rdb(request) && !parts_.config->appendonly;
}

bool FinalSave::keeps_data(const ShutdownRequest& request) const {
  const Settings& settings = parts_.config.settings();
  if (settings.appendonly) return parts_.append_only.write_error().empty();
  return wants_rdb(request) && parts_.snapshots.last_error().empty() && can_write_directory(settings.dir);
}

void FinalSave::save_in_advance() {
  if (!is_rdb_current()) parts_.snapshots.schedule_save();
}

Result<void> FinalSave::save_rdb(const ShutdownRequest& request, bool is_elsewhere) {
  if (parts_.snapshots.is_running()) {
    parts_.log.warning("A background snapshot is running. Cancelling it.");
    parts_.snapshots.cancel();
  }
  // A partly loaded dataset must not overwrite the RDB file that is being loaded.
  if (!wants_rdb(request) || parts_.loading.is_loading()) return {};
  parts_.log.notice("Saving the final RDB snapshot before exiting.");
  notify_supervisor(parts_.process.supervised, "STATUS=Saving the final RDB snapshot\n");
  const auto saved = parts_.snapshots.save_now();
  if (saved) return {};
  if (may_end_unsaved(request, is_elsewhere || is_rdb_current())) {
    parts_.log.warning("Error trying to save the DB. Exit anyway.");
    return {};
  }
  parts_.log.warning("Error trying to save the DB, can't exit.");
  failure_ = Failure::kRdb;
  dump_at_failure_ = parts_.snapshots.dumps().last();
  return refuse_exit(fmt::format("The final RDB snapshot could not be saved ({})", saved.error().message()));
}

Result<void> FinalSave::flush_aof(const ShutdownRequest& request, bool is_elsewhere) {
  // During loading there are no new writes to fsync, and a partial dataset must not become the AOF base.
  if (parts_.loading.is_loading()) return {};
  if (parts_.config->appendonly) parts_.log.notice("Calling fsync() on the AOF file.");
  const auto finished = parts_.append_only.finish(may_end_unsaved(request, false));
  if (finished) return {};
  const std::uint64_t unwritten = parts_.append_only.aof_status().unwritten_acked;
  const std::string lacks = unwritten > 0 ? fmt::format("{} bytes of acknowledged writes", unwritten)
                                          : std::string("data that is only in memory");
  const bool ends = may_end_unsaved(request, is_elsewhere);
  parts_.log.warning(fmt::format("Could not flush the AOF at shutdown: {}. It lacks {}{}",
                                 finished.error().message(), lacks,
                                 ends ? ". Exit anyway." : ", can't exit."));
  if (ends) return {};
  failure_ = Failure::kAof;
  return refuse_exit(fmt::format("The append-only file cannot be written ({}) and lacks {}",
                                 finished.error().message(), lacks));
}

bool FinalSave::take_recovery() {
  if (failure_ == Failure::kNone || !has_recovered()) return false;
  failure_ = Failure::kNone;
  return true;
}

bool FinalSave::has_recovered() {
  if (failure_ == Failure::kKeptCopy) return !parts_.loaded_keys.has_only_copy();
  if (failure_ == Failure::kRdb)
    return parts_.config->save.empty() || parts_.snapshots.dumps().last() != dump_at_failure_;
  const AofStatus aof = parts_.append_only.aof_status();
  return !parts_.config->appendonly ||
         (aof.trouble.empty() && aof.unwritten_acked == 0 && aof.rewrites_failed_in_a_row == 0);
}

bool FinalSave::is_data_elsewhere() const {
  return parts_.stopping.has_new_primary() || (parts_.role.is_replica() && parts_.replication.is_link_up());
}

// Returns true if neither the dataset nor the RDB file has changed since the last load or save. A failed
// save, for example in a read-only directory, then loses nothing.
bool FinalSave::is_rdb_current() {
  return parts_.keyspace.context().unsaved.count() == 0 &&
         parts_.snapshots.dumps().last() == FileStamp::of(parts_.snapshots.path());
}

// Logs why the server cannot exit, reports it to systemd, and returns the error reply for SHUTDOWN. The reply
// starts with Redis's error text, because clients match on that text.
Error FinalSave::refuse_exit(std::string_view why) {
  constexpr std::string_view kAdvice =
      "Free disk space or fix the error and retry, or fail over to a replica. SHUTDOWN NOSAVE exits "
      "and discards the unsaved data";
  parts_.log.warning(fmt::format("Errors trying to shut down the server. {}. {}.", why, kAdvice));
  notify_supervisor(parts_.process.supervised, fmt::format("STATUS={}, can't exit.\n", why));
  return Error(fmt::format("{} {}. {}.", errors::kShutdownFailed, why, kAdvice));
}

}  // namespace skein
