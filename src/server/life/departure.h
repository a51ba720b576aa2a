// How far the node is on its way to the end. Shutdown alone changes it; others read it.
#pragma once

#include <optional>

#include <skein/sentinel/address.h>

#include "ending.h"

namespace skein {

struct Departure {
  Ending ending;
  bool handed_over = false;                     // another node of the cluster owns its slots
  std::optional<sentinel::Address> named_heir;  // by a Sentinel
  bool is_final = false;                        // the data are saved, nothing can call it off
  std::optional<MonoTime> refused_at;           // the last shutdown: the data could not be saved

  [[nodiscard]] bool is_handing_over() const { return ending.stage() == Ending::Stage::kHandingOver; }
  [[nodiscard]] bool has_heir() const { return handed_over || named_heir.has_value(); }
};

}  // namespace skein
