#include "lazy_free.h"

#include <utility>

#include <skein/keyspace/keyspace.h>

namespace skein {

void LazyFree::free_tables(std::vector<DetachedTables> tables) {
  std::size_t keys = 0;
  for (const auto& table : tables) keys += table.keys();
  if (keys > 0) free_flushed(std::make_shared<decltype(tables)>(std::move(tables)), keys);
}

void LazyFree::free_flushed(std::shared_ptr<void> data, std::size_t count, JobThread::Job done) {
  ++flushes_pending_;
  free_in_background(std::move(data), count, 0, [this, done = std::move(done)] {
    --flushes_pending_;
    if (done) done();
  });
}

void LazyFree::free_discarded() {
  auto values = std::exchange(parts_.keyspace.context().owed.discarded, {});
  const std::size_t count = values.size();
  const std::size_t bytes = std::exchange(parts_.keyspace.context().owed.discarded_bytes, 0);
  free_in_background(std::make_shared<decltype(values)>(std::move(values)), count, bytes, [] {});
}

void LazyFree::free_in_background(std::shared_ptr<void> data, std::size_t count, std::size_t bytes,
                                  JobThread::Job done) {
  pending_ += count;
  *being_freed_ += bytes;
  parts_.jobs.submit(
      [data = std::move(data), left = being_freed_, bytes]() mutable {
        data.reset();
        *left -= bytes;
      },
      [this, count, done = std::move(done)] {
        pending_ -= count;
        freed_ += count;
        done();
      });
}

std::size_t LazyFree::bytes_pending() const {
  return parts_.keyspace.context().owed.discarded_bytes + being_freed_->load();
}

}  // namespace skein
