// Records the progress of a shutdown. Only Shutdown modifies it; other components read it.
#pragma once

#include <optional>

#include <skein/sentinel/address.h>

#include "ending.h"

namespace skein {

struct Departure {
  Ending ending;
  bool handed_over = false;                     // A replica has taken over this node's slots.
  std::optional<sentinel::Address> named_heir;  // A Sentinel reported this new primary.
  bool is_final = false;                        // The data is saved; the shutdown cannot be aborted.
  std::optional<MonoTime> refused_at;           // The last shutdown failed to save at this time.

  [[nodiscard]] bool is_handing_over() const { return ending.stage() == Ending::Stage::kHandingOver; }
  [[nodiscard]] bool has_heir() const { return handed_over || named_heir.has_value(); }
};

}  // namespace skein
