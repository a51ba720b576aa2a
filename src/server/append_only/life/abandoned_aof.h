// Records in the AOF's lock file which RDB file continues the data of an AOF that is no longer written. A
// later start with `appendonly yes` then loads that RDB file.
//
// A newer RDB file is not enough. A server that is started without `appendonly yes` by mistake saves one too,
// and the AOF may then have the only copy of the data.
#pragma once

#include <cstdint>
#include <optional>

#include <skein/server/append_only/append_only.h>

#include "aof_lock.h"

namespace skein {

class AbandonedAof {
 public:
  AbandonedAof(const AppendOnly::Parts& parts, AofLock& lock) : parts_(parts), lock_(lock) {}

  // Call this when the server keeps running but has stopped writing these files.
  void begin(const AofDirectory& folder, const append_only::Manifest& manifest);
  // Call this when the server has loaded its whole RDB file at startup with the AOF off.
  void resume();
  // Call this when the AOF has the current data again.
  void end() { aof_.reset(); }
  // Records the RDB file if it has been replaced since the last call.
  void update();
  // Call this when the AOF has been closed for a shutdown, because the next start may have it turned off.
  void on_shutdown(const AofDirectory& folder);

 private:
  struct Aof {
    AofDirectory folder;
    std::uint64_t stamp = 0;
    std::optional<FileStamp> last_rdb;
    bool has_earlier_save = false;  // The running background save may lack the AOF's last writes.
  };
  [[nodiscard]] bool is_all_saved() const;

  AppendOnly::Parts parts_;
  AofLock& lock_;
  std::optional<Aof> aof_;
};

}  // namespace skein
