// Writes a data set as the commands that make it: the base of an append-only file where
// aof-use-rdb-preamble is off. Each key in its own commands, as redis writes them; sealed (seal.h).
//
// Knows no files and no processes, as rdb_writer.h, whose place it takes.
#pragma once

#include <cstdint>
#include <functional>

#include <skein/base/result.h>
#include <skein/keyspace/keyspace.h>
#include <skein/persist/byte_sink.h>
#include <skein/persist/rdb_writer.h>

namespace skein::append_only {

struct BaseOptions {
  bool with_time = false;  // aof-timestamp-enabled: begins with when it was written
  RdbAudience audience = {};
  // Called after every thousand keys or so with how many are written.
  std::function<void(std::uint64_t keys)> progress;
};

// Functions have no commands yet: there are none in `facts`.
[[nodiscard]] Result<void> write_base(const Keyspace& keyspace, const RdbFacts& facts,
                                      const BaseOptions& options, ByteSink& sink);

}  // namespace skein::append_only
