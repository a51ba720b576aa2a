#include <skein/server/snapshots/loading.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <thread>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/disk/descriptor.h>
#include <skein/keyspace/keyspace.h>
#include <skein/persist/rdb_loader.h>
#include <skein/server/log/log.h>
#include <skein/services/snapshot_actions.h>

namespace skein {

namespace {

// A slice ends when it has taken this long. Other events wait so long at most, but for a
// single value that takes longer.
constexpr std::chrono::milliseconds kSlice{2};
// Between two lines that say how far it is.
constexpr std::chrono::seconds kTellEvery{5};
// Between two looks at the clock; a millisecond or so, as much as the loader takes together.
constexpr std::size_t kReadAtOnce = 256UL * 1024;
// Each element of a large collection misses the CPU cache, so the same number of bytes takes ten times as
// long.
constexpr std::size_t kReadWithinValue = 32UL * 1024;

// A file read from its beginning to its end, in pieces.
class InputFile {
 public:
  static Result<InputFile> open(const std::string& path) {
    const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) return system_error("open");
    InputFile file(descriptor);
    struct stat facts{};
    if (::fstat(descriptor, &facts) != 0) return system_error("stat");
    if (S_ISDIR(facts.st_mode)) return Error(std::strerror(EISDIR)).within("open");
    file.size_ = static_cast<std::uint64_t>(facts.st_size);
    ::posix_fadvise(descriptor, 0, 0, POSIX_FADV_SEQUENTIAL);
    return file;
  }

  // The next piece, good until the next call; empty at the end.
  Result<std::string_view> next(std::size_t size = kReadAtOnce) {
    for (;;) {
      const ssize_t got = ::read(descriptor_.get(), buffer_->data(), size);
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return system_error("read");
      return std::string_view(buffer_->data(), static_cast<std::size_t>(got));
    }
  }
  [[nodiscard]] std::uint64_t size() const { return size_; }

 private:
  explicit InputFile(int descriptor) : descriptor_(descriptor) {}

  Descriptor descriptor_;
  std::uint64_t size_ = 0;
  std::unique_ptr<std::array<char, kReadAtOnce>> buffer_ = std::make_unique<std::array<char, kReadAtOnce>>();
};

}  // namespace

struct Loading::Job {
  Job(std::string where, Keyspace* into, const RdbLoadOptions& options)
      : path(std::move(where)), loader(into, options), file(InputFile::open(path)) {}
  std::string path;
  RdbLoader loader;
  Result<InputFile> file;
  Result<void> outcome;
  bool is_within_value = false;  // No key has ended in the last piece.
};

Loading::Loading(asio::io_context& loop, const Settings& settings, Keyspace& keyspace, Log& log,
                 std::function<void()> changed)
    : settings_(settings),
      loop_(loop),
      keyspace_(keyspace),
      log_(log),
      changed_(std::move(changed)),
      delay_(loop) {}

Loading::~Loading() = default;

void Loading::load_file(const std::string& path, const RdbLoadOptions& options,
                        std::function<void(Loaded)> done) {
  SKEIN_ASSERT(!job_ && !loading_);
  begin(path, &keyspace_, options);
  done_ = std::move(done);
  go_on_later();
}

Loading::Loaded Loading::load_file_now(const std::string& path, const RdbLoadOptions& options) {
  return load_now(path, &keyspace_, options);
}

Loading::Loaded Loading::load_now(const std::string& path, Keyspace* into, const RdbLoadOptions& options) {
  SKEIN_ASSERT(!job_ && !loading_);
  begin(path, into, options);
  while (!step()) std::this_thread::sleep_for(owed_delay());
  return end();
}

Loading::Loaded Loading::merge_file_now(const std::string& path, const RdbLoadOptions& options) {
  // Keys keep their hashes when they move from one to the other.
  Keyspace beside(keyspace_.count(), keyspace_.context().rules.cluster_mode,
                  keyspace_.context().rules.hash_seed);
  beside.context().now = keyspace_.context().now;
  beside.context().rules.delete_expired = false;
  Loaded loaded = load_now(path, &beside, options);
  if (!loaded.outcome) return loaded;
  keyspace_.libraries().add_texts(loaded.facts.functions);
  const auto uncounted = keyspace_.context().unsaved.uncounted();
  for (int i = 0; i < beside.count(); ++i) {
    Database& from = beside.db(i);
    Database& to = keyspace_.db(i);
    std::vector<std::string> keys;
    from.for_each([&](const Entry& entry) { keys.emplace_back(entry.key()); });
    for (const auto& key : keys) {
      const KeyRef ref = to.ref(key);
      if (to.peek(ref) != nullptr) to.erase(ref);
      // A key that has expired before its turn to move may be gone.
      if (from.find(ref, Use::kCheck) != nullptr) to.move_from(from, ref);
    }
  }
  return loaded;
}

// The slice that is already under way to the loop ends it.
void Loading::abandon() {
  if (job_) job_->outcome = Error("abandoned");
}

void Loading::begin_foreign(bool beside, std::uint64_t total_bytes) {
  loading_ = true;
  beside_ = beside;
  total_bytes_ = total_bytes;
  loaded_bytes_ = 0;
  used_memory_ = 0;
  since_ = read_wall_clock();
  changed_();
}

void Loading::end_foreign(std::uint64_t keys, std::uint64_t expired) {
  last_loaded_ = keys;
  last_expired_ = expired;
  loading_ = beside_ = false;
  changed_();
}

void Loading::hold(Hold what) {
  if (hold_ == what) return;
  if (hold_ == Hold::kNothing && !loading_) {
    total_bytes_ = loaded_bytes_ = 0;
    since_ = read_wall_clock();
  }
  hold_ = what;
  changed_();
}

void Loading::tell_remarks(std::string_view source, const RdbLoader& loader) {
  for (const std::string& remark : loader.remarks()) log_.warning(fmt::format("{}: {}", source, remark));
}

const RdbFacts* Loading::file_facts() const { return job_ ? &job_->loader.facts() : nullptr; }

void Loading::fill(PersistenceFacts& facts) const {
  facts.loading = shuts_gate();
  facts.loading_beside = loading_ && beside_;
  facts.loading_since = since_.value / 1000;
  facts.loading_total_bytes = total_bytes_;
  facts.loading_loaded_bytes = loaded_bytes_;
  facts.loading_rdb_used_memory = used_memory_;
  facts.last_load_loaded = last_loaded_;
  facts.last_load_expired = last_expired_;
}

void Loading::begin(const std::string& path, Keyspace* into, const RdbLoadOptions& options) {
  job_ = std::make_unique<Job>(path, into, options);
  delayed_ = 0;
  begun_ = told_ = read_boot_clock();
  begin_foreign(beside_, job_->file ? job_->file->size() : 0);
}

void Loading::tell_progress(MonoTime now) {
  if (now - told_ < kTellEvery || loaded_bytes_ == 0) return;
  told_ = now;
  const double done = static_cast<double>(loaded_bytes_) / static_cast<double>(total_bytes_);
  const double left = std::chrono::duration<double>(now - begun_).count() * (1 / done - 1);
  log_.notice(fmt::format("Loading RDB: {:.0f}% of {:.1f} MB, {} keys, about {:.0f} seconds left", 100 * done,
                          static_cast<double>(total_bytes_) / 1e6, job_->loader.loaded(), left));
}

// One piece more; true at the end, good or bad.
bool Loading::step() {
  Job& job = *job_;
  if (!job.outcome) return true;
  if (!job.file) {
    job.outcome = job.file.error();
    return true;
  }
  const auto piece = job.file->next(job.is_within_value ? kReadWithinValue : kReadAtOnce);
  if (!piece) {
    job.outcome = piece.error();
  } else if (piece->empty()) {
    job.outcome = job.loader.finish();
    return true;
  } else {
    // The keys that a load puts in are in the file already: they are no change to be saved.
    const auto uncounted = keyspace_.context().unsaved.uncounted();
    const std::uint64_t keys = job.loader.loaded() + job.loader.expired();
    job.outcome = job.loader.feed(*piece);
    job.is_within_value = job.loader.loaded() + job.loader.expired() == keys;
  }
  loaded_bytes_ = job.loader.offset();
  used_memory_ = job.loader.facts().used_memory;
  return !job.outcome;
}

Loading::Loaded Loading::end() {
  Loaded loaded;
  loaded.outcome = job_->outcome ? job_->outcome : Result<void>(job_->outcome.error().within(job_->path));
  loaded.facts = job_->loader.facts();
  loaded.keys = last_loaded_ = job_->loader.loaded();
  loaded.expired = last_expired_ = job_->loader.expired();
  loaded.scraps = job_->loader.scraps();
  loaded.end = job_->loader.offset() - loaded.scraps;
  if (job_->loader.could_skip()) {
    loaded.outcome = Error(fmt::format(
        "{}. Start with 'rdb-skip-unsupported yes' to load the rest and keep the original file under another name",
        loaded.outcome.error().message()));
  }
  if (loaded.outcome) {
    loaded.skipped = job_->loader.skipped();
    if (!loaded.skipped.empty())
      log_.warning(fmt::format("{}: skipped unsupported data ('rdb-skip-unsupported'): {}", job_->path,
                               loaded.skipped));
    tell_remarks(job_->path, job_->loader);
  }
  job_.reset();
  loading_ = false;
  changed_();
  return loaded;
}

void Loading::go_on_later() {
  asio::post(loop_, [this, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) go_on();
  });
}

void Loading::go_on() {
  const MonoTime until = read_boot_clock() + kSlice;
  const std::uint64_t enough =
      loaded_bytes_ + static_cast<std::uint64_t>(settings_.loading_process_events_interval_bytes);
  do {
    if (!step()) continue;
    const auto done = std::exchange(done_, {});
    done(end());
    return;
  } while (read_boot_clock() < until && loaded_bytes_ < enough && settings_.key_load_delay == 0);
  tell_progress(read_boot_clock());
  const microseconds delay = owed_delay();
  if (delay.count() == 0) return go_on_later();
  delay_.expires_after(delay);
  delay_.async_wait([this](const asio::error_code& error) {
    if (!error) go_on();
  });
}

// key-load-delay, for tests that want a load to take its time: microseconds for each key since this was
// last asked, or below zero one for so many keys.
microseconds Loading::owed_delay() {
  const auto delay = settings_.key_load_delay;
  if (delay == 0) return {};
  const auto keys =
      static_cast<std::int64_t>(job_->loader.loaded() - std::exchange(delayed_, job_->loader.loaded()));
  return microseconds{delay > 0 ? keys * delay : keys / -delay};
}

Result<void> Loading::check_file(const std::string& path, const RdbLoadOptions& options) {
  auto file = InputFile::open(path);
  if (!file) return file.error().within(path);
  RdbLoader loader(nullptr, options);
  for (;;) {
    const auto piece = file->next();
    if (!piece) return piece.error().within(path);
    const Result<void> taken = piece->empty() ? loader.finish() : loader.feed(*piece);
    if (!taken) return taken.error().within(path);
    if (piece->empty()) return {};
  }
}

}  // namespace skein
