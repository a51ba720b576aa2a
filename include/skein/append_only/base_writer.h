// Writes the dataset as commands, for an AOF base file with `aof-use-rdb-preamble no`. As in Redis, each key
// gets its own commands. The output includes checksum records (checksum_record.h). Like rdb_writer.h, it
// writes to a sink and does not handle files or processes.
#pragma once

#include <cstdint>
#include <functional>
#include <span>

#include <skein/base/result.h>
#include <skein/keyspace/keyspace.h>
#include <skein/persist/byte_sink.h>
#include <skein/persist/rdb_writer.h>

namespace skein::append_only {

struct BaseOptions {
  bool with_time = false;  // Start the file with a timestamp annotation (aof-timestamp-enabled).
  RdbAudience audience = {};
  // Called about every thousand keys with the number of keys written so far.
  std::function<void(std::uint64_t keys)> progress;
};

// Writes the keyspace to `sink`. Function libraries cannot be written as commands, so `facts` must have none.
[[nodiscard]] Result<void> write_base(const Keyspace& keyspace, const RdbFacts& facts,
                                      const BaseOptions& options, ByteSink& sink);

// Writes only the keys of these slots, without checksum records, for an atomic slot migration.
[[nodiscard]] Result<void> write_slots(const Database& db, std::span<const Slot> slots,
                                       const BaseOptions& options, ByteSink& sink);

}  // namespace skein::append_only
