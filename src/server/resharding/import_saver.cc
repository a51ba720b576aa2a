#include "import_saver.h"

#include <skein/server/append_only/append_only.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/replication.h>

namespace skein {

void ImportSaver::request(Done done) {
  request_ = std::make_shared<Request>(Request{parts_.replication.offset(), std::move(done)});
  poll_later();
}

// The timer also keeps the fork out of the command that made the request.
void ImportSaver::poll_later() {
  timer_.expires_after(milliseconds{2});
  timer_.async_wait([this, request = std::weak_ptr(request_)](const asio::error_code& cancelled) {
    if (!cancelled && !request.expired()) poll();
  });
}

void ImportSaver::poll() {
  // A full sync is replacing the dataset, and with it the keys that were to be saved.
  if (parts_.loading.is_loading()) return finish(Error("the dataset is being replaced"));
  if (const auto fsynced = parts_.replication.replicas().fsynced()) {
    if (*fsynced >= request_->offset) return finish({});
    parts_.append_only.start_fsync();
    return poll_later();
  }
  // A save that is already running does not count, because it lacks the latest keys.
  if (!parts_.snapshots.may_fork()) {
    parts_.snapshots.end_stalled_child();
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

}  // namespace skein
