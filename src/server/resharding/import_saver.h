// Puts the keys that this node has imported on disk: it fsyncs the AOF or, without one, saves the RDB file.
#pragma once

#include <functional>
#include <memory>

#include <asio/steady_timer.hpp>

#include <skein/base/ids.h>
#include <skein/base/result.h>
#include <skein/base/time.h>

namespace skein {

class AppendOnly;
class Keyspace;
class Loading;
class Log;
class Replication;
class Snapshots;
struct Settings;

class ImportSaver {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    Log& log;
    Keyspace& keyspace;
    const Loading& loading;
    Snapshots& snapshots;
    Replication& replication;
    AppendOnly& append_only;
  };
  using Done = std::function<void(const Result<void>&)>;

  explicit ImportSaver(Parts parts) : parts_(parts), timer_(parts.loop) {}

  // Calls `done` from the event loop when all writes so far are on disk, or the save has failed. Cancels the
  // previous request.
  void request(Done done);
  // Cancels the pending request, so that its callback is never called. A save that has already begun
  // continues.
  void cancel() { request_.reset(); }
  [[nodiscard]] bool is_pending() const { return request_ != nullptr; }
  // If the AOF is on and is not yet fsynced up to `offset`, starts an fsync and returns true. Otherwise
  // returns false.
  bool fsync_if_behind(ReplOffset offset);
  // Requests a save once a series of imports has ended. It must be called regularly.
  void save_after_imports(bool is_importing, bool is_primary);

 private:
  struct Request {
    ReplOffset offset;
    Done done;
  };

  void poll_later();
  void poll();
  void finish(const Result<void>& outcome);

  Parts parts_;
  asio::steady_timer timer_;
  // When an import was last seen running, or nullopt once `save_after_imports` has handled its end.
  std::optional<MonoTime> last_import_at_;
  // The pending request. Callbacks hold weak pointers to it, so that they do nothing after a cancellation.
  std::shared_ptr<Request> request_;
};

}  // namespace skein
