// The things that outlive a process: the disk, the clock, and the promises made to clients.
//
// Every effect, and every step of a child or a thread, passes a point. There the rules are checked, and there
// faults strike: at a chosen point, or by chance.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/random.h>
#include <skein/base/time.h>

#include "model_disk.h"

namespace skein::rewrite_sim {

struct Fault {
  enum class Kind : std::uint8_t { kNone, kKill, kFullDisk, kByChance };
  Kind kind = Kind::kNone;
  std::size_t point = 0;
};

// Thrown through the process, which does nothing more.
struct Killed {};
// Thrown through the run.
struct Broken {
  std::string rule;
};

struct World {
  World(std::uint64_t seed, Fault planned) : random(seed), fault(planned) {}

  // `what` comes next, and is a text that lives as long as the program.
  void pass(std::string_view what);
  // Throws unless a start would find only files that are there, writes in their order, and all acknowledged.
  void check() const;
  // Another data set takes the place of `data`, and no promise holds any more.
  void replace_data(std::size_t writes);

  Random random;
  Fault fault;
  ModelDisk disk;
  MonoTime now{seconds{1000}};
  Writes data;
  int last_write = 0;
  std::size_t acknowledged = 0;  // of `data`, from its beginning
  bool files_are_stale = false;  // the data were replaced with the file off: no note says so
  std::vector<std::string_view> points;
};

}  // namespace skein::rewrite_sim
