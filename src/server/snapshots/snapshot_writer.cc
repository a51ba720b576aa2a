#include "snapshot_writer.h"

#include <atomic>
#include <condition_variable>
#include <filesystem>
#include <future>
#include <mutex>

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/function_ref.h>
#include <skein/base/quiet_thread.h>
#include <skein/base/system_filter.h>
#include <skein/disk/dump_origins.h>
#include <skein/disk/dump_target.h>
#include <skein/disk/new_file.h>
#include <skein/server/process/cpu_list.h>

namespace skein {

namespace {

// A cancelled thread lives until its system call returns. This limits their number if the disk hangs.
constexpr int kMaxFileWriters = 4;
std::atomic<int> file_writers = 0;
// It makes temporary names unique, because a cancelled thread may delete its file late.
std::atomic<std::uint64_t> started_files = 0;

// Measures the recent speed of the disk or peer.
class SinkSpeed {
 public:
  void note(std::size_t bytes, nanoseconds took) {
    constexpr std::uint64_t kRemembered = std::uint64_t{32} << 20;
    bytes_ += bytes;
    time_ += took;
    if (bytes_ < kRemembered) return;
    bytes_ /= 2;
    time_ /= 2;
  }
  // LZF takes about 4 ns for a byte and often halves the data, so it speeds up a slower sink.
  [[nodiscard]] bool exceeds_compression() const { return time_ < nanoseconds{8 * bytes_}; }

 private:
  std::uint64_t bytes_ = 0;
  nanoseconds time_{};
};

}  // namespace

struct SnapshotWriter::Shared {
  Shared(const SnapshotPlan& plan, std::unique_ptr<ChunkWriter> chunk_writer)
      : format(std::move(chunk_writer)), cpu_list(plan.cpu_list), sync_on_the_way(plan.sync_on_the_way) {
    if (plan.place == nullptr) return;
    origins = *plan.origins;
    place = *plan.place;
  }

  void run();
  Result<void> write_file();
  Result<void> write_chunks(FunctionRef<Result<void>(std::string_view)> write);
  // Returns nullopt at the end, and after cancel().
  std::optional<SnapshotChunk> next_chunk();

  // The main thread does not change these after the start.
  std::unique_ptr<ChunkWriter> format;
  std::string cpu_list;
  bool sync_on_the_way;
  Descriptor pipe;
  std::string temporary;  // Empty for a pipe.
  std::string path;
  DumpOrigins origins;
  std::optional<DumpTarget> place;

  std::atomic<bool> is_cancelled = false;
  std::atomic<bool> is_behind = false;
  std::atomic<std::size_t> queued_bytes = 0;
  std::atomic<std::size_t> kept_bytes = 0;  // The last result of format->memory().
  std::atomic<std::uint64_t> progress = 0;

  std::mutex queue_mutex;
  std::condition_variable wake;
  std::deque<SnapshotChunk> queue;
  bool is_finished = false;
  std::optional<Result<void>> outcome;

  // The thread holds these while it creates the file, and while it installs it.
  std::mutex create_mutex;
  std::mutex install_mutex;
  bool is_installed = false;
};

void SnapshotWriter::Shared::run() {
  pthread_setname_np(pthread_self(), "skein-snapshot");
  (void)set_affinity(cpu_list);
  // If there are too few cores, clients come first. On Linux, the nice value belongs to the thread.
  constexpr int kNiceness = 5;
  if (may_call(RiskyCall::kSetPriority))
    ::setpriority(PRIO_PROCESS, 0, ::getpriority(PRIO_PROCESS, 0) + kNiceness);
  const auto write_pipe = [this](std::string_view bytes) {
    return write_all(pipe.get(), bytes) ? Result<void>() : system_error("write");
  };
  Result<void> written = temporary.empty() ? write_chunks(write_pipe) : write_file();
  if (!temporary.empty()) --file_writers;
  format.reset();
  const Descriptor closed_last = std::move(pipe);
  const std::scoped_lock lock(queue_mutex);
  outcome = std::move(written);
}

Result<void> SnapshotWriter::Shared::write_file() {
  Descriptor replaced;
  std::unique_lock lock(create_mutex);
  if (is_cancelled) return Error("cancelled");
  auto file = NewFile::create(temporary, sync_on_the_way);
  lock.unlock();
  if (!file) return file.error();
  if (auto written = write_chunks([&](std::string_view bytes) { return file->write(bytes); }); !written)
    return written;
  if (auto synced = file->sync(); !synced) return synced;
  replaced = pin_if_large(path);
  const std::scoped_lock installing(install_mutex);
  if (is_cancelled) return Error("cancelled");
  auto installed = install_snapshot_file(*file, path, &origins, place ? &*place : nullptr);
  is_installed = installed.has_value();
  return installed;
}

Result<void> SnapshotWriter::Shared::write_chunks(FunctionRef<Result<void>(std::string_view)> write) {
  SinkSpeed speed;
  CallbackSink sink([&](std::string_view bytes) -> Result<void> {
    if (is_cancelled) return Error("cancelled");
    const MonoTime begun = read_boot_clock();
    auto written = write(bytes);
    speed.note(bytes.size(), read_boot_clock() - begun);
    ++progress;
    return written;
  });
  format->begin(sink);
  while (auto chunk = next_chunk()) {
    if (auto written = format->write(*chunk, !is_behind || !speed.exceeds_compression()); !written)
      return written;
    // The chunk is freed first, because it would otherwise count towards maxmemory for a moment.
    const std::size_t bytes = chunk->memory();
    kept_bytes = format->memory();
    chunk.reset();
    queued_bytes -= bytes;
    ++progress;
  }
  return is_cancelled ? Error("cancelled") : format->finish();
}

std::optional<SnapshotChunk> SnapshotWriter::Shared::next_chunk() {
  std::unique_lock lock(queue_mutex);
  wake.wait(lock, [this] { return is_finished || !queue.empty(); });
  if (queue.empty()) return std::nullopt;
  SnapshotChunk chunk = std::move(queue.front());
  queue.pop_front();
  return chunk;
}

bool SnapshotWriter::is_disk_hung() { return file_writers >= kMaxFileWriters; }

Result<SnapshotWriter> SnapshotWriter::to_file(const SnapshotPlan& plan, std::unique_ptr<ChunkWriter> format,
                                               const std::string& folder, const std::string& name) {
  if (is_disk_hung()) return Error("the disk does not respond: earlier snapshots are still waiting for it");
  auto shared = std::make_shared<Shared>(plan, std::move(format));
  const std::string unique = fmt::format("{}-{}.rdb", ::getpid(), ++started_files);
  // CONFIG SET dir changes the working directory.
  const std::string in = folder.starts_with('/') ? folder : [&] {
    std::error_code unknown;
    return (std::filesystem::current_path(unknown) / folder).string();
  }();
  shared->temporary = in + "temp-snapshot-" + unique;
  shared->path = in + (name.empty() ? "temp-sync-" + unique : name);
  ++file_writers;
  auto started = start(std::move(shared));
  if (!started) --file_writers;
  return started;
}

Result<SnapshotWriter> SnapshotWriter::to_pipe(const SnapshotPlan& plan, std::unique_ptr<ChunkWriter> format,
                                               Descriptor pipe) {
  auto shared = std::make_shared<Shared>(plan, std::move(format));
  shared->pipe = std::move(pipe);
  return start(std::move(shared));
}

Result<SnapshotWriter> SnapshotWriter::start(std::shared_ptr<Shared> shared) {
  auto thread = start_quiet_thread([shared] { shared->run(); });
  if (!thread) return thread.error();
  thread->detach();
  return SnapshotWriter(std::move(shared));
}

void SnapshotWriter::add(std::deque<SnapshotChunk> chunks) {
  if (chunks.empty()) return;
  std::size_t bytes = 0;
  for (const SnapshotChunk& chunk : chunks) bytes += chunk.memory();
  shared_->queued_bytes += bytes;
  {
    const std::scoped_lock lock(shared_->queue_mutex);
    for (SnapshotChunk& chunk : chunks) shared_->queue.push_back(std::move(chunk));
  }
  shared_->wake.notify_one();
}

void SnapshotWriter::set_behind(bool is_behind) {
  shared_->is_behind.store(is_behind, std::memory_order_relaxed);
}

void SnapshotWriter::finish() {
  {
    const std::scoped_lock lock(shared_->queue_mutex);
    shared_->is_finished = true;
  }
  shared_->wake.notify_one();
}

SnapshotWriter::Cancelled SnapshotWriter::cancel() {
  Cancelled cancelled;
  {
    const std::scoped_lock lock(shared_->install_mutex);
    shared_->is_cancelled = true;
    cancelled.was_installed = shared_->is_installed && shared_->place;
  }
  if (!shared_->temporary.empty() && !cancelled.was_installed) delete_file();
  {
    const std::scoped_lock lock(shared_->queue_mutex);
    cancelled.chunks = std::make_shared<std::deque<SnapshotChunk>>(std::exchange(shared_->queue, {}));
  }
  finish();
  return cancelled;
}

// The file should be gone when cancel() returns, because the process may exit next. The writer may be stuck
// in a long fsync, and a hung disk would block the main thread, so another thread deletes the file.
void SnapshotWriter::delete_file() {
  constexpr milliseconds kPatience{250};
  const auto deleted = std::make_shared<std::promise<void>>();
  const std::future<void> is_deleted = deleted->get_future();
  auto thread = start_quiet_thread([shared = shared_, deleted] {
    const std::scoped_lock lock(shared->create_mutex);
    ::unlink((shared->is_installed ? shared->path : shared->temporary).c_str());
    deleted->set_value();
  });
  if (!thread) return;
  thread->detach();
  (void)is_deleted.wait_for(kPatience);
}

const std::string& SnapshotWriter::path() const { return shared_->path; }
std::size_t SnapshotWriter::queued_bytes() const { return shared_->queued_bytes; }
std::size_t SnapshotWriter::memory() const { return shared_->queued_bytes + shared_->kept_bytes; }
std::uint64_t SnapshotWriter::progress() const { return shared_->progress; }

std::optional<Result<void>> SnapshotWriter::outcome() const {
  const std::scoped_lock lock(shared_->queue_mutex);
  return shared_->outcome;
}

}  // namespace skein
