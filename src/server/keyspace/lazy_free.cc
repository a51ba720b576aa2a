#include "lazy_free.h"

#include <utility>

#include <skein/keyspace/keyspace.h>

namespace skein {

void LazyFree::free_tables(std::vector<DetachedTables> tables) {
  std::size_t keys = 0;
  for (const auto& table : tables) keys += table.keys();
  if (keys == 0) return;
  ++flushes_pending_;
  free_in_background(std::move(tables), keys, {}, [this] { --flushes_pending_; });
}

void LazyFree::free_discarded() {
  auto values = std::exchange(parts_.keyspace.context().owed.discarded, {});
  const std::size_t count = values.size();
  const std::size_t bytes = std::exchange(parts_.keyspace.context().owed.discarded_bytes, 0);
  *being_freed_ += bytes;
  free_in_background(
      std::move(values), count, [left = being_freed_, bytes] { *left -= bytes; }, [] {});
}

template <typename Object>
void LazyFree::free_in_background(std::vector<Object> objects, std::size_t count, JobThread::Job freed,
                                  JobThread::Job done) {
  pending_ += count;
  // A job must be copyable, so the objects are held by a shared_ptr. The background thread destroys them.
  auto box = std::make_shared<std::vector<Object>>(std::move(objects));
  parts_.jobs.submit(
      [box, freed = std::move(freed)] {
        box->clear();
        if (freed) freed();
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
