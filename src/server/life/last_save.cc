#include "last_save.h"

#include <fmt/format.h>

#include <skein/config/config.h>
#include <skein/disk/file_stamp.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/log/log.h>
#include <skein/server/process/process.h>
#include <skein/server/replication/replication.h>
#include <skein/server/snapshots/dump_keeper.h>
#include <skein/server/snapshots/loading.h>
#include <skein/server/snapshots/snapshots.h>

#include "departure.h"
#include "node/role.h"
#include "process_facts.h"

namespace skein {

Result<void> LastSave::save(const ShutdownRequest& request) {
  auto saved = save_dump(request);
  return saved ? finish_append_only(request) : saved;
}

Result<void> LastSave::save_dump(const ShutdownRequest& request) {
  if (parts_.snapshots.has_child()) {
    parts_.log.warning("There is a child saving an .rdb. Killing it!");
    parts_.snapshots.kill_child();
  }
  const bool wanted = request.save || (!request.nosave && !parts_.config->save.empty());
  // Half a data set must not replace the file it is being read from.
  if (!wanted || parts_.loading.is_loading()) return {};
  parts_.log.notice("Saving the final RDB snapshot before exiting.");
  notify_supervisor(parts_.process.supervised, "STATUS=Saving the final RDB snapshot\n");
  const auto saved = parts_.snapshots.save_for_shutdown();
  if (saved) return {};
  if (may_end_unsaved(request, is_data_elsewhere() || is_data_in_dump())) {
    parts_.log.warning("Error trying to save the DB. Exit anyway.");
    return {};
  }
  parts_.log.warning("Error trying to save the DB, can't exit.");
  failure_ = Failure::kRdb;
  dump_at_failure_ = parts_.snapshots.dumps().last();
  return refuse_to_end(fmt::format("The last snapshot could not be saved ({})", saved.error().message()));
}

Result<void> LastSave::finish_append_only(const ShutdownRequest& request) {
  // Half a data set is no base, and nothing was written.
  if (!parts_.config->appendonly || parts_.loading.is_loading()) return {};
  parts_.log.notice("Calling fsync() on the AOF file.");
  const auto finished = parts_.append_only.finish(may_end_unsaved(request, false));
  if (finished) return {};
  const std::uint64_t unwritten = parts_.append_only.append_only_facts().unwritten_told;
  const std::string lacks = unwritten > 0 ? fmt::format("{} bytes that clients were told of", unwritten)
                                          : std::string("data that are only in memory");
  const bool ends = may_end_unsaved(request, is_data_elsewhere());
  parts_.log.warning(fmt::format("The append-only file could not be finished: {}. It lacks {}{}",
                                 finished.error().message(), lacks,
                                 ends ? ". Exit anyway." : ", can't exit."));
  if (ends) return {};
  failure_ = Failure::kAof;
  return refuse_to_end(fmt::format("The append-only file cannot be written ({}) and lacks {}",
                                   finished.error().message(), lacks));
}

bool LastSave::take_recovery() {
  if (failure_ == Failure::kNone || !has_recovered()) return false;
  failure_ = Failure::kNone;
  return true;
}

bool LastSave::has_recovered() {
  if (failure_ == Failure::kRdb)
    return parts_.config->save.empty() || parts_.snapshots.dumps().last() != dump_at_failure_;
  const AppendOnlyFacts aof = parts_.append_only.append_only_facts();
  return !parts_.config->appendonly ||
         (aof.trouble.empty() && aof.unwritten_told == 0 && aof.rewrites_failed_in_a_row == 0);
}

// Another node has all that this one has.
bool LastSave::is_data_elsewhere() const {
  return parts_.departure.has_heir() || (parts_.role.is_replica() && parts_.replication.is_link_up());
}

// Nothing has changed since it was loaded or saved: a node that cannot write there, as in a folder that is
// mounted read-only, loses nothing.
bool LastSave::is_data_in_dump() {
  return parts_.keyspace.context().unsaved.count() == 0 &&
         parts_.snapshots.dumps().last() == FileStamp::of(parts_.snapshots.path());
}

// The reply begins with redis's words, which clients look for.
Error LastSave::refuse_to_end(std::string_view why) {
  constexpr std::string_view kCure =
      "Make room if the disk is full, else mend what failed, or let a replica take over; SHUTDOWN NOSAVE ends "
      "without that";
  parts_.log.warning(fmt::format("Errors trying to shut down the server. {}. {}.", why, kCure));
  notify_supervisor(parts_.process.supervised, fmt::format("STATUS={}, can't exit.\n", why));
  return Error(fmt::format("{} {}. {}.", errors::kShutdownFailed, why, kCure));
}

}  // namespace skein
