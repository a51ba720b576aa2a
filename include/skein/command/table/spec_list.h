// Concatenates lists of command specs, for a command family that is split over several files.
#pragma once

#include <initializer_list>
#include <vector>

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] inline std::vector<const CommandSpec*> joined(std::initializer_list<SpecList> parts) {
  std::vector<const CommandSpec*> all;
  for (const SpecList part : parts) all.insert(all.end(), part.begin(), part.end());
  return all;
}

}  // namespace skein
