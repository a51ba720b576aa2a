// Puts the keys that this node has imported on disk: it fsyncs the AOF or, without one, saves the RDB file.
#pragma once

#include <functional>
#include <memory>

#include <asio/steady_timer.hpp>

#include <skein/base/ids.h>
#include <skein/base/result.h>

namespace skein {

class AppendOnly;
class Loading;
class Log;
class Replication;
class Snapshots;

class ImportSaver {
 public:
  struct Parts {
    asio::io_context& loop;
    Log& log;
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
  // A save that has begun continues, but `done` is not called.
  void cancel() { request_.reset(); }
  [[nodiscard]] bool is_pending() const { return request_ != nullptr; }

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
  std::shared_ptr<Request> request_;  // Callbacks hold weak pointers, which expire when it is cancelled.
};

}  // namespace skein
