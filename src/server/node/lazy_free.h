// Has the helper thread free flushed tables and large values, and counts what is on its way there.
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
  // The values that the keyspace has discarded since the last call.
  void free_discarded();

  // Keys and values.
  [[nodiscard]] std::uint64_t pending() const { return pending_; }
  [[nodiscard]] std::uint64_t freed() const { return freed_; }
  [[nodiscard]] bool frees_tables() const { return flushes_pending_ > 0; }
  // Of single values that are gone from the keyspace and still allocated.
  [[nodiscard]] std::size_t bytes_pending() const;
  void reset_statistics() { freed_ = 0; }

 private:
  template <typename Thing>
  void free_elsewhere(std::vector<Thing> things, std::size_t count, JobThread::Job freed,
                      JobThread::Job done);

  Parts parts_;
  std::uint64_t pending_ = 0;
  std::uint64_t freed_ = 0;
  std::uint64_t flushes_pending_ = 0;
  // Bytes of single values; the helper thread subtracts them.
  std::shared_ptr<std::atomic<std::size_t>> being_freed_ = std::make_shared<std::atomic<std::size_t>>(0);
};

}  // namespace skein
