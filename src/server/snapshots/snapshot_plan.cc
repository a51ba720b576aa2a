#include <skein/server/snapshots/snapshot_plan.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>

#include <skein/append_only/base_writer.h>
#include <skein/disk/dump_origins.h>
#include <skein/disk/dump_target.h>
#include <skein/disk/new_file.h>
#include <skein/server/process/stop_signals.h>

namespace skein {

namespace {

append_only::BaseOptions base_options_of(const SnapshotPlan& plan) {
  return {.with_time = plan.with_time, .audience = plan.what.audience};
}

Result<void> write_plan(const SnapshotPlan& plan, ByteSink& sink) {
  for (const std::string& chunk : plan.encoded) {
    if (auto written = sink.write(chunk); !written) return written;
  }
  if (!plan.encoded.empty()) return {};
  return plan.as_commands ? append_only::write_base(plan.keyspace, plan.facts, base_options_of(plan), sink)
                          : write_rdb(plan.keyspace, plan.facts, plan.what, sink);
}

}  // namespace

SnapshotFormat format_of(const SnapshotPlan& plan) {
  if (!plan.slots.empty()) return append_only::make_migration_format();
  return plan.as_commands ? append_only::make_base_format(plan.facts, base_options_of(plan))
                          : make_rdb_format(plan.keyspace, plan.facts, plan.what);
}

std::vector<std::string> encode_snapshot(const SnapshotPlan& plan) {
  std::vector<std::string> chunks;
  CallbackSink sink([&](std::string_view bytes) {
    chunks.emplace_back(bytes);
    return Result<void>();
  });
  (void)write_plan(plan, sink);  // Only a sink can fail, and this one does not.
  return chunks;
}

Result<void> write_snapshot_file(const SnapshotPlan& plan, const std::string& path) {
  const std::string temporary = fmt::format("{}temp-{}.rdb", path.substr(0, path.rfind('/') + 1), ::getpid());
  const HalfWritten given_up_on(temporary);
  auto file = NewFile::create(temporary, plan.sync_on_the_way);
  if (!file) return file.error();
  CallbackSink sink([&](std::string_view bytes) { return file->write(bytes); });
  if (auto written = write_plan(plan, sink); !written) return written;
  if (auto synced = file->sync(); !synced) return synced;
  return install_snapshot_file(*file, path, plan.origins, plan.place);
}

// Callers fsync before this function checks `path`, so that the check also preserves an RDB file that
// another process put there during a slow fsync.
Result<void> install_snapshot_file(NewFile& file, const std::string& path, const DumpOrigins* origins,
                                   const DumpTarget* place) {
  if (place == nullptr) return file.commit(path);
  if (auto ready = origins->make_room(path); !ready) return ready;
  return place->put(file);
}

Descriptor pin_if_large(const std::string& path) {
  constexpr off_t kLargeFile = 32L * 1024 * 1024;
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0 || file.st_size < kLargeFile) return {};
  return Descriptor(open_retrying(path, O_PATH));
}

}  // namespace skein
