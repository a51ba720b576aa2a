// Records the progress of a shutdown. Only Shutdown and its handover modify it; other components read it.
#pragma once

#include <optional>

#include <skein/replication/ending.h>
#include <skein/sentinel/address.h>

namespace skein {

struct ShutdownState {
  Ending ending;
  bool handed_over = false;                      // A replica has taken over this node's slots.
  std::optional<sentinel::Address> new_primary;  // A Sentinel reported this new primary.
  bool is_final = false;                         // The data is saved; the shutdown cannot be aborted.
  std::optional<MonoTime> refused_at;            // The last shutdown was refused at this time.
  bool was_unsafe = false;  // The SAFE option caused that refusal, rather than a failed save.

  [[nodiscard]] bool is_handing_over() const { return ending.stage() == Ending::Stage::kHandingOver; }
  [[nodiscard]] bool has_new_primary() const { return handed_over || new_primary.has_value(); }
};

}  // namespace skein
