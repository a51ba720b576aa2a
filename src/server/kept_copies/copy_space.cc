#include "copy_space.h"

#include <fmt/format.h>

#include <skein/config/settings.h>
#include <skein/disk/kept_copies.h>
#include <skein/disk/writable.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/log/log.h>
#include <skein/server/snapshots/snapshots.h>

namespace skein {

bool CopySpace::is_disk_full() const {
  return mentions_full_disk(parts_.snapshots.last_error()) ||
         mentions_full_disk(parts_.append_only.write_error());
}

bool CopySpace::has_space_for_tail() const {
  const std::uint64_t rdb = FileStamp::of(parts_.snapshots.path()).value_or(FileStamp{}).size;
  const std::uint64_t needed = 2 * (rdb + parts_.append_only.aof_status().size);
  // Either file can be on a volume of its own.
  return !is_disk_full() && !lacks_disk_space(parts_.snapshots.path(), needed) &&
         !lacks_disk_space(parts_.settings.dir + "/" + parts_.settings.appenddirname, needed);
}

void CopySpace::update() {
  has_copies_ = fills_disk();
  for (const auto& copies :
       {parts_.snapshots.persistence_facts().kept, parts_.append_only.aof_status().kept}) {
    for (const std::string& copy : copies) {
      has_copies_ = true;
      if (kind_of_copy(copy) != CopyKind::kTail || has_space_for_tail()) continue;
      delete_copy(copy);
      if (FileStamp::of(copy) || FileStamp::of(copy + ".manifest")) continue;
      parts_.log.notice(fmt::format(
          "Deleted {}, the copy of writes that were lost in a failover, because disk space is short", copy));
    }
  }
}

}  // namespace skein
