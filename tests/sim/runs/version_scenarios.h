// Scripted runs for the rules of src/replication/README.md#dataset-versions. Each must pass as it is, and
// fail if its rule is left out.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "planted_bugs.h"

namespace skein::sim {

struct VersionStage;

struct VersionScenario {
  const char* name;
  void (*script)(VersionStage& stage);
  bool PlantedBugs::* omission;
  const char* symptom;  // A part of the violation that the omission causes.

  // Returns the violation, if there is one.
  [[nodiscard]] std::optional<std::string> run() const;
};

[[nodiscard]] std::span<const VersionScenario> version_scenarios();

}  // namespace skein::sim
