// Writes the dataset as commands, for an AOF base file with `aof-use-rdb-preamble no`. As in Redis, each key
// gets its own commands. The output includes checksum records (checksum_record.h). Like rdb_writer.h, it
// writes to a sink and does not handle files or threads.
#pragma once

#include <skein/base/result.h>
#include <skein/keyspace/keyspace.h>
#include <skein/persist/byte_sink.h>
#include <skein/persist/rdb_writer.h>

namespace skein::append_only {

struct BaseOptions {
  bool with_time = false;  // Start the file with a timestamp annotation (aof-timestamp-enabled).
  RdbAudience audience = {};
};

// Writes the keyspace to `sink`. Function libraries cannot be written as commands, so `facts` must have none.
[[nodiscard]] Result<void> write_base(const Keyspace& keyspace, const RdbFacts& facts,
                                      const BaseOptions& options, ByteSink& sink);

// Returns the format of a background snapshot that equals what write_base() would write now.
[[nodiscard]] SnapshotFormat make_base_format(const RdbFacts& facts, const BaseOptions& options);

// Returns the format of an atomic slot migration, which has neither SELECT nor checksum records.
[[nodiscard]] SnapshotFormat make_migration_format();

}  // namespace skein::append_only
