// Frees flushed databases and large values on the background thread, and counts the pending work.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include <skein/keyspace/database.h>
#include <skein/server/process/job_thread.h>

namespace skein {

class Keyspace;

class LazyFree {
 public:
  struct Parts {
    Keyspace& keyspace;
    JobThread& jobs;
  };
  explicit LazyFree(Parts parts) : parts_(parts) {}

  void free_tables(std::vector<DetachedTables> tables);
  // Frees `count` flushed keys or scripts, and then calls `done` on the event loop. `data` must be their only
  // owner. Their size is unknown, so maxmemory is not enforced meanwhile.
  void free_flushed(std::shared_ptr<void> data, std::size_t count, JobThread::Job done = {});
  // Frees, in the background, the values that the keyspace has discarded since the last call.
  void free_discarded();

  // Returns the number of keys and values that are waiting to be freed.
  [[nodiscard]] std::uint64_t pending() const { return pending_; }
  [[nodiscard]] std::uint64_t freed() const { return freed_; }
  [[nodiscard]] bool frees_tables() const { return flushes_pending_ > 0; }
  // Returns the size of the individually deleted values that have not been freed yet.
  [[nodiscard]] std::size_t bytes_pending() const;
  void reset_statistics() { freed_ = 0; }

 private:
  void free_in_background(std::shared_ptr<void> data, std::size_t count, std::size_t bytes,
                          JobThread::Job done);

  Parts parts_;
  std::uint64_t pending_ = 0;
  std::uint64_t freed_ = 0;
  std::uint64_t flushes_pending_ = 0;
  // The total size of the values queued for the background thread. That thread decreases the counter after
  // freeing them.
  std::shared_ptr<std::atomic<std::size_t>> being_freed_ = std::make_shared<std::atomic<std::size_t>>(0);
};

}  // namespace skein
