// Produces the findings of SENTINEL DOCTOR: problems with the monitored primaries, and how to fix them. The
// checks only read the Sentinel's state and send no requests. A healthy deployment has no findings.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <skein/base/time.h>
#include <skein/doctor/catalog.h>
#include <skein/sentinel/settings.h>
#include <skein/sentinel/shard.h>

namespace skein::sentinel {

struct Finding {
  FindingId id;
  // True if a failover would not work now. False if failover would stop working after one more failure.
  bool is_critical = false;
  std::string text;
  std::string fix;

  [[nodiscard]] std::string_view name() const { return finding_name(id); }
};

// A recent warning from the Sentinel's log.
struct Decision {
  UnixMillis at;
  std::string text;
};

// Problems of the Sentinel itself, rather than of the servers that it monitors.
struct LocalProblems {
  std::string storage;    // The error from the last write of the configuration file, if it failed.
  std::string kept_in;    // The fallback file that holds the state instead, if there is one.
  std::string duplicate;  // The address of another Sentinel with the same ID.
};
[[nodiscard]] std::vector<Finding> examine(const LocalProblems& own, bool in_tilt);
// Returns the findings for one monitored primary, critical ones first.
[[nodiscard]] std::vector<Finding> examine(const Shard& shard, const Periods& periods, MonoTime now);

}  // namespace skein::sentinel
