// Parses and generates the `sentinel ...` lines of the configuration file, which hold both the operator's
// settings and the state that must survive a restart. The format is that of redis-sentinel 7.0.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include <skein/base/result.h>

#include "members.h"
#include "state.h"

namespace skein::sentinel {

using Words = std::vector<std::string>;

class ConfigCodec {
 public:
  ConfigCodec(State& state, Members& members) : state_(state), members_(members) {}

  // Returns the pass in which to apply a line, lowest first, so that the file may have its lines in any
  // order.
  [[nodiscard]] static int load_pass(const Words& words);
  // Applies one configuration line. `can_run` returns whether a script path is executable.
  Result<void> read(const Words& words, const std::function<bool(const std::string&)>& can_run);
  [[nodiscard]] std::vector<Words> write() const;

 private:
  Result<void> read_global(const Words& words, bool& is_known);
  Result<void> read_of_shard(const Words& words, const std::function<bool(const std::string&)>& can_run);
  Result<void> read_monitor(const Words& words);
  Result<void> read_member(Shard& shard, const Words& words);
  void read_marker(const Words& words);
  void write_shard(const Shard& shard, std::vector<Words>& lines) const;

  State& state_;
  Members& members_;
};

}  // namespace skein::sentinel
