#include "import_saver.h"

#include <skein/base/clock.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/replication/replication.h>

namespace skein {

void ImportSaver::request(Done done) {
  request_ = std::make_shared<Request>(Request{parts_.replication.offset(), std::move(done)});
  poll_later();
}

// Schedules `poll` on a timer. Even the first poll is deferred, so that no snapshot starts in the
// middle of the command that requested the save.
void ImportSaver::poll_later() {
  timer_.expires_after(milliseconds{2});
  timer_.async_wait([this, request = std::weak_ptr(request_)](const asio::error_code& cancelled) {
    if (!cancelled && !request.expired()) poll();
  });
}

void ImportSaver::poll() {
  // Fail the request if a full sync is replacing the dataset, including the keys that were to be saved.
  if (parts_.loading.is_loading()) return finish(Error("the dataset is being replaced"));
  if (fsync_if_behind(request_->offset)) return poll_later();
  if (parts_.replication.replicas().fsynced()) return finish({});
  // Wait until a new save can start. A save that is already running lacks the latest keys.
  if (!parts_.snapshots.may_start()) {
    parts_.snapshots.end_stalled_snapshot();
    return poll_later();
  }
  parts_.log.notice("Saving the RDB file, so that the keys of the imported slots survive a restart");
  const auto started = parts_.snapshots.try_save(
      [this, request = std::weak_ptr(request_)](const Snapshots::FileOutcome& outcome) {
        if (!request.expired()) finish(outcome.written);
      });
  if (!started) finish(started);
}

void ImportSaver::finish(const Result<void>& outcome) { std::exchange(request_, nullptr)->done(outcome); }

bool ImportSaver::fsync_if_behind(ReplOffset offset) {
  const auto fsynced = parts_.replication.replicas().fsynced();
  if (!fsynced || *fsynced >= offset) return false;
  parts_.append_only.start_fsync();
  return true;
}

// Saves the dataset after imports have ended, because some imported keys were not saved before their slots
// were handed over. These are keys moved with MIGRATE, keys from a source with an older version, and keys
// written during this node's previous save.
void ImportSaver::save_after_imports(bool is_importing, bool is_primary) {
  // Save only when no import has run for this long, so that a series of imports causes a single save.
  constexpr seconds kImportPause{1};
  if (is_importing) {
    last_import_at_ = read_boot_clock();
  } else if (last_import_at_ && read_boot_clock() - *last_import_at_ > kImportPause) {
    last_import_at_.reset();
    if (is_primary && !parts_.settings.save.empty() && parts_.keyspace.context().unsaved.count() > 0)
      request([](const Result<void>& /*logged*/) {});
  }
}

}  // namespace skein
