// The statements behind the word `sentinel` in a configuration file: what the operator wants, and what a
// Sentinel must know after a restart. These are the lines that redis-sentinel 7.0 reads and writes.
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

class Statements {
 public:
  Statements(State& state, Members& members) : state_(state), members_(members) {}

  // Lines may come in any order: those with a lower number are to be read first.
  [[nodiscard]] static int turn_of(const Words& words);
  // `can_run` says whether a path is a program.
  Result<void> read(const Words& words, const std::function<bool(const std::string&)>& can_run);
  [[nodiscard]] std::vector<Words> write() const;

 private:
  Result<void> read_global(const Words& words, bool& is_known);
  Result<void> read_of_shard(const Words& words, const std::function<bool(const std::string&)>& can_run);
  Result<void> read_monitor(const Words& words);
  Result<void> read_member(Shard& shard, const Words& words);
  void read_remark(const Words& words);
  void write_shard(const Shard& shard, std::vector<Words>& lines) const;

  State& state_;
  Members& members_;
};

}  // namespace skein::sentinel
