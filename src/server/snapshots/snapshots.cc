#include <skein/server/snapshots/snapshots.h>

#include <algorithm>
#include <cmath>
#include <csignal>
#include <cstdio>
#include <utility>

#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/config/config.h>
#include <skein/disk/directory_sync.h>
#include <skein/disk/dump_target.h>
#include <skein/disk/kept_copies.h>
#include <skein/disk/system_error.h>
#include <skein/disk/writable.h>
#include <skein/keyspace/keyspace.h>
#include <skein/persist/rdb_loader.h>
#include <skein/server/log/log.h>
#include <skein/server/snapshots/loading.h>

namespace skein {

namespace {

// A failed save is not tried again at once: what made it fail will mostly last a while.
constexpr seconds kRetryDelay{5};
// Between two lines that say how far a child is.
constexpr seconds kTellChildEvery{5};

// The figure of use (idle time or frequency) for the eviction policy of the server that loads the file,
// chosen by our own policy.
RdbWriteOptions::Use use_of(MaxmemoryPolicy policy) {
  if (counts_frequency(policy)) return RdbWriteOptions::Use::kFrequency;
  const bool by_idle_time = policy == MaxmemoryPolicy::kVolatileLru || policy == MaxmemoryPolicy::kAllkeysLru;
  return by_idle_time ? RdbWriteOptions::Use::kIdle : RdbWriteOptions::Use::kNone;
}

std::uint64_t megabytes(std::uint64_t bytes) { return bytes / (1024 * 1024); }

// The kernel frees a deleted file's pages and blocks in the call that drops the last reference, which is slow
// for a large file. Returns such a reference, for another thread to close.
Descriptor pin_if_large(const std::string& path) {
  constexpr off_t kLargeFile = 32L * 1024 * 1024;
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0 || file.st_size < kLargeFile) return {};
  return Descriptor(open_retrying(path, O_PATH));
}

}  // namespace

// A child at work, and whom to tell.
struct Snapshots::Job {
  std::unique_ptr<SnapshotChild> child;
  bool to_disk = false;
  bool is_save = false;      // of everything, to dbfilename
  bool is_base = false;      // of the append-only file
  bool is_optional = false;  // A failure does not count for stop-writes-on-bgsave-error.
  DumpOrigin origin = DumpOrigin::kOwn;
  MonoTime begun{};
  std::uint64_t keys = 0;
  std::uint64_t dirty = 0;  // changes it includes
  std::uint64_t cow_peak = 0;
  MonoTime heard{};
  MonoTime told{};  // how far it is

  [[nodiscard]] double share() const {
    return keys == 0 ? 0
                     : std::min(1.0, static_cast<double>(child->child().progress().done) /
                                         static_cast<double>(keys));
  }
  [[nodiscard]] std::optional<std::int64_t> seconds_left(MonoTime now) const {
    if (share() == 0) return std::nullopt;
    return std::lround(std::chrono::duration<double>(now - begun).count() * (1 / share() - 1));
  }
  std::function<void(Snapshots::FileOutcome)> on_file;
  std::function<void(Result<void>)> on_stream_end;
  std::function<void()> drop_hung;
};

Snapshots::Snapshots(asio::io_context& loop, const Config& config, Keyspace& keyspace, Loading& loading,
                     Log& log, Owner& owner)
    : loop_(loop),
      config_(config),
      keyspace_(keyspace),
      loading_(loading),
      log_(log),
      owner_(owner),
      dump_(config, log) {
  last_save_ = read_clocks();
}

Snapshots::~Snapshots() = default;

Result<void> Snapshots::keep_original(const std::string& path) {
  if (auto kept = dump_.keep_original(path); !kept) return kept;
  // Where a file has no second names it was renamed, and the next start would find no dump.
  return ::access(path.c_str(), F_OK) == 0 ? Result<void>() : save_now();
}

SnapshotPlan Snapshots::plan_slots(std::span<const Slot> slots) {
  SnapshotPlan partial = plan(own_form(), "");
  partial.what.slots = slots;
  partial.facts.replication = partial.facts.unsealed_end = std::nullopt;
  return partial;
}

DumpTarget Snapshots::target_of_copies() const {
  return DumpTarget(config_->dbfilename.empty() ? dump_.folder() + "dump.rdb" : dump_.path());
}

Result<std::string> Snapshots::keep_dump(CopyKind kind) {
  if (config_->dbfilename.empty()) return std::string();
  const auto linked = keep_copy(target_of_copies().file(), read_wall_clock(), kind);
  if (!linked) return linked.error();
  std::string copy = linked->value_or("");
  if (!copy.empty()) dump_.note_copy(copy);
  return copy;
}

Result<std::string> Snapshots::keep_file(const std::string& path, CopyKind kind) {
  const DumpTarget place = target_of_copies();
  const std::string copy = place.directory() + new_copy_name(place.file(), read_wall_clock(), kind);
  if (std::rename(path.c_str(), copy.c_str()) != 0) return system_error(copy);
  if (auto synced = sync_folder_of(copy); !synced) return synced.error();
  limit_copies(place.file(), kind);
  dump_.note_copy(copy);
  return copy;
}

Result<std::string> Snapshots::keep_slots(std::span<const Slot> slots, bool is_in_rdb,
                                          std::span<const std::string> encoded, CopyKind kind) {
  const DumpTarget place = target_of_copies();
  // Making the link may need a save, which requires a complete dataset.
  if (is_in_rdb &&
      (encoded.empty() || !(loading_.is_loading() || keyspace_.context().rules.is_call_suspended))) {
    auto linked = keep_dump(kind);
    if (!linked) return linked;
    if (!linked->empty()) {
      // On a file system without hard links, the RDB file has been renamed. A failed save is logged.
      if (::access(place.file().c_str(), F_OK) != 0) (void)save_now();
      return linked;
    }
  }
  const std::string copy = place.directory() + new_copy_name(place.file(), read_wall_clock(), kind);
  // A retry must not fill the disk, which the AOF and nodes.conf also need.
  std::uint64_t bytes = 0;
  for (const std::string& chunk : encoded) bytes += chunk.size();
  if (lacks_disk_space(place.directory(), bytes)) return Error("the disk is full");
  SnapshotPlan partial = plan_slots(slots);
  partial.encoded = encoded;
  if (auto written = write_snapshot_file(partial, copy); !written) return written.error();
  // Copies of different slots must not displace each other.
  if (slots.empty() || kept_slots_.none() ||
      std::ranges::any_of(slots, [&](Slot slot) { return kept_slots_.test(slot.value); })) {
    limit_copies(place.file(), kind);
    kept_slots_.reset();
  }
  for (const Slot slot : slots) kept_slots_.set(slot.value);
  dump_.note_copy(copy);
  return copy;
}

bool Snapshots::is_rewriting() const { return job_ != nullptr && job_->is_base; }

bool Snapshots::is_saving() const { return job_ && job_->to_disk && !job_->is_base; }

bool Snapshots::may_fork() const { return !job_ && !keyspace_.context().rules.is_call_suspended; }

Snapshots::Cancelled Snapshots::cancel_save() {
  if (!job_ || !job_->is_save)
    return std::exchange(scheduled_, false) ? Cancelled::kScheduled : Cancelled::kNothing;
  kill_child();
  return Cancelled::kRunning;
}

bool Snapshots::is_child(pid_t process) const { return job_ && job_->child->child().pid() == process; }

Result<void> Snapshots::save() {
  ++saves_;
  return save_now();
}

Result<void> Snapshots::save_now() {
  if (config_->dbfilename.empty()) return refuse_without_name("Write error saving DB on disk");
  const MonoTime begun = read_boot_clock();
  SnapshotPlan what = plan(own_form(), "");
  const DumpTarget place = dump_.place_of_next_dump();
  what.origins = &dump_.origins();
  what.place = &place;
  Descriptor replaced = pin_if_large(place.file());
  auto written = write_snapshot_file(what, place.file());
  owner_.close_later(std::move(replaced));
  if (!written) {
    log_.warning(
        fmt::format("Write error saving DB on disk: {}", dump_.explain_failed_save(written.error())));
    dump_.repair_mounted_dump();
    return written;
  }
  log_.notice(fmt::format("DB saved on disk: {:.3f} seconds",
                          std::chrono::duration<double>(read_boot_clock() - begun).count()));
  keyspace_.context().unsaved.on_all_saved();
  last_save_ = read_clocks();
  ++completed_saves_;
  dump_.note_saved(place.file());
  set_outcome({});
  return {};
}

Result<void> Snapshots::save_in_background() { return snapshot_to_file(own_form(), false, {}); }

Result<void> Snapshots::try_save(std::function<void(FileOutcome)> done) {
  return snapshot_to_file(own_form(), false, std::move(done), true);
}

Result<void> Snapshots::snapshot_for_sync(const RdbWriteOptions& what, bool temporary,
                                          std::function<void(FileOutcome)> done) {
  auto started = snapshot_to_file(what, temporary, std::move(done));
  if (started) job_->origin = DumpOrigin::kFullSync;
  return started;
}

// A file that has only a part of the data, or is not for keeping, leaves dbfilename and its figures alone.
Result<void> Snapshots::snapshot_to_file(const RdbWriteOptions& what, bool temporary,
                                         std::function<void(FileOutcome)> done, bool is_optional) {
  SKEIN_ASSERT(!job_);
  const bool whole = !temporary && what.with_keys && what.with_functions;
  if (whole) last_try_ = read_boot_clock();
  if (whole && config_->dbfilename.empty()) {
    if (!is_optional) set_outcome(Error("dbfilename is empty"));
    return refuse_without_name("Can't save in background");
  }
  SnapshotPlan planned = plan(what, "redis-rdb-bgsave");
  const auto place = whole ? std::optional(dump_.place_of_next_dump()) : std::nullopt;
  if (place) {
    planned.origins = &dump_.origins();
    planned.place = &*place;
  }
  const std::string in = place ? place->directory() : dump_.folder();
  auto child = SnapshotChild::write_file(loop_, planned, in, place ? place->file().substr(in.size()) : "",
                                         child_hooks());
  if (!child) {
    log_.warning(fmt::format("Can't save in background: {}", child.error().message()));
    if (whole && !is_optional) set_outcome(child.error());
    return child.error();
  }
  begin(std::move(*child));
  ++saves_;
  job_->to_disk = true;
  job_->is_save = whole;
  job_->is_optional = is_optional;
  job_->on_file = std::move(done);
  log_.notice(fmt::format("Background saving started by pid {}", job_->child->child().pid()));
  return {};
}

Result<void> Snapshots::rewrite_base(const std::string& folder, std::function<void(FileOutcome)> done) {
  SKEIN_ASSERT(!job_);
  auto child = SnapshotChild::write_file(loop_, base_plan(), folder, {}, child_hooks());
  if (!child) {
    log_.warning(fmt::format("Can't rewrite append only file in background: {}", child.error().message()));
    base_ok_ = false;
    return child.error();
  }
  begin(std::move(*child), true);
  ++bases_;
  job_->to_disk = true;
  job_->on_file = std::move(done);
  log_.notice(
      fmt::format("Background append only file rewriting started by pid {}", job_->child->child().pid()));
  return {};
}

Result<void> Snapshots::write_base(const std::string& path) {
  if (keyspace_.context().rules.has_partial_writes)
    return Error("the AOF needs a new base file, which cannot be written while a script is still writing");
  return write_snapshot_file(base_plan(), path);
}

// A base of commands has keys alone.
bool Snapshots::base_is_snapshot() const {
  return config_->aof_use_rdb_preamble || !keyspace_.libraries().all().empty();
}

Result<void> Snapshots::snapshot_to_stream(const RdbWriteOptions& what, StreamReader reader,
                                           std::span<const Slot> slots) {
  SKEIN_ASSERT(!job_);
  SnapshotPlan planned = plan(what, slots.empty() ? "redis-rdb-to-slaves" : "skein-slot-migration");
  planned.slots = slots;
  auto child = SnapshotChild::write_stream(loop_, planned,
                                           {.on_bytes = std::move(reader.on_bytes),
                                            .want_more = std::move(reader.want_more)},
                                           child_hooks());
  if (!child) {
    log_.warning(fmt::format("Can't begin the RDB transfer: {}", child.error().message()));
    return child.error();
  }
  begin(std::move(*child));
  job_->on_stream_end = std::move(reader.on_end);
  job_->drop_hung = std::move(reader.drop_hung);
  log_.notice(fmt::format("Background RDB transfer started by pid {}", job_->child->child().pid()));
  return {};
}

void Snapshots::end_stalled_child() {
  // A copy, as the job may go while it runs.
  if (const auto drop_hung = job_ ? job_->drop_hung : nullptr) drop_hung();
}

void Snapshots::resume_stream() {
  if (job_) job_->child->resume();
}

void Snapshots::kill_child() {
  if (!job_) return;
  log_.notice(fmt::format("Killing {} {}", job_->is_base ? "AOF child" : "the child process",
                          job_->child->child().pid()));
  Job job = take_job();
  Descriptor unfinished = pin_if_large(job.child->temporary_path());
  job.child.reset();
  owner_.close_later(std::move(unfinished));
  if (job.is_save) dump_.repair_mounted_dump();
  // Not from inside the caller: who kills it may be who is told of it.
  asio::post(loop_, [job = std::make_shared<Job>(std::move(job))] { tell(*job, Error("killed")); });
}

// Without an AOF, a later save would lose more writes in a crash. After a failed save, writes may be refused.
bool Snapshots::is_own_turn(const SavePoint& due, MonoTime now) {
  if (!config_->appendonly || !last_ok_) return true;
  const seconds max_wait = std::min<seconds>(due.within, append_only::RewriteTurns::kLongestWait);
  const bool was_waiting = turns_.awaits_peer();
  if (turns_.may_start(owner_.shard_peers(), 0, now, max_wait)) return true;
  if (!was_waiting && turns_.awaits_peer()) {
    log_.notice(
        fmt::format("Delaying the automatic save for at most {} s, because another node of this shard is "
                    "rewriting or saving. BGSAVE starts it at once",
                    max_wait.count()));
  }
  return false;
}

void Snapshots::on_cron(MonoTime now) {
  if (job_ && (scheduled_ || due_point(now) != nullptr)) end_stalled_child();
  const SavePoint* const due = job_ || loading_.is_loading() ? nullptr : due_point(now);
  if (due == nullptr) turns_.reset();
  if (job_ || loading_.is_loading()) return;
  if (!last_ok_ && now - last_try_ <= kRetryDelay) return;
  if (due != nullptr && is_own_turn(*due, now)) {
    log_.notice(fmt::format("{} changes in {} seconds. Saving...", due->changes, due->within.count()));
    (void)save_in_background();
  } else if (scheduled_) {
    scheduled_ = !save_in_background();
  } else if (!last_ok_ && config_->may_replicate_synchronously() && config_->stop_writes_on_bgsave_error &&
             !config_->save.empty()) {
    // The node stays out of the in-sync set until a save succeeds, and the next save point may be an hour
    // away.
    log_.notice("Retrying the failed save, because synchronous replication is waiting for it");
    (void)save_in_background();
  }
}

// Not at once: the call that flushed is still to be counted and handed to replicas by its change.
void Snapshots::on_flushed_all() {
  if (job_ && job_->is_save) kill_child();
  if (config_->save.empty()) return;
  asio::post(loop_, [this, alive = std::weak_ptr(alive_)] {
    if (alive.expired() || loading_.is_loading()) return;
    if (keyspace_.context().rules.is_call_suspended) return schedule_save();
    (void)save_now();
  });
}

Result<void> Snapshots::reload(const Reload& how) {
  if (loading_.is_loading()) return Error("ERR A dataset is already being loaded");
  if (how.save) {
    // A background save would put the data it began with over the file that is saved now.
    if (job_ && job_->is_save) kill_child();
    if (auto saved = save_now(); !saved) return Error("ERR");
  }
  const RdbLoadOptions options = dump_.load_options(keyspace_.context().rules.delete_expired);
  // The file is checked first, so that one which cannot be loaded costs no key that is there.
  Result<void> loaded = Loading::check_file(dump_.path(), options);
  if (loaded) {
    if (how.flush) {
      (void)keyspace_.flush(-1);
      keyspace_.libraries().clear();
    }
    const std::vector<std::string> had = keyspace_.libraries().texts();
    const auto read = how.merge ? loading_.merge_file_now(dump_.path(), options)
                                : loading_.load_file_now(dump_.path(), options);
    loaded = read.outcome;
    if (loaded && !how.merge && std::ranges::find_first_of(had, read.facts.functions) != had.end())
      loaded = Error("a function library in the RDB file already exists");
    if (loaded) dump_.origins().claim(dump_.path());
    if (how.flush) keyspace_.context().unsaved.on_all_saved();
  }
  if (!loaded) {
    log_.warning(loaded.error().message());
    return Error("ERR Error trying to load the RDB dump, check server logs.");
  }
  log_.warning("DB reloaded by DEBUG RELOAD");
  return {};
}

bool Snapshots::refuses_writes() const {
  return !last_ok_ && config_->stop_writes_on_bgsave_error && !config_->save.empty();
}

PersistenceFacts Snapshots::persistence_facts() {
  PersistenceFacts facts;
  loading_.fill(facts);
  const MonoTime now = read_boot_clock();
  facts.last_save_unix = last_save_.wall.value / 1000;
  facts.last_background_ok = last_ok_;
  facts.last_background_seconds = last_seconds_;
  facts.saves = saves_;
  facts.save_awaits_peer = turns_.awaits_peer();
  facts.last_cow = last_cow_;
  facts.last_fork_micros = fork_micros_;
  facts.forks = forks_;
  facts.last_rewrite_ok = base_ok_;
  facts.last_rewrite_seconds = last_base_seconds_;
  facts.rewrites = bases_;
  facts.last_rewrite_cow = last_base_cow_;
  facts.kept = dump_.kept_copies();
  if (!job_) return facts;
  const ChildProgress& progress = job_->child->child().progress();
  (job_->is_base ? facts.rewriting : facts.saving) = true;
  (job_->is_base ? facts.rewriting_seconds : facts.saving_seconds) =
      std::chrono::duration_cast<seconds>(now - job_->begun).count();
  facts.cow_peak = job_->cow_peak;
  facts.cow_now = progress.private_bytes;
  if (job_->heard != MonoTime{})
    facts.cow_age_seconds = std::chrono::duration_cast<seconds>(now - job_->heard).count();
  facts.keys_processed = progress.done;
  facts.keys_total = job_->keys;
  facts.fork_percent = 100 * job_->share();
  facts.fork_seconds_left = job_->seconds_left(now);
  return facts;
}

void Snapshots::reset_statistics() {
  saves_ = bases_ = forks_ = 0;
  fork_micros_ = 0;
}

RdbWriteOptions Snapshots::own_form() const { return {.audience = config_->rdb_audience(), .progress = {}}; }

SnapshotPlan Snapshots::plan(const RdbWriteOptions& what, std::string_view title) const {
  const Settings& settings = config_.settings();
  SnapshotPlan made{.keyspace = keyspace_, .facts = owner_.snapshot_facts(), .what = what};
  made.what.use = use_of(settings.maxmemory_policy);
  made.what.compress = what.compress && settings.rdbcompression;
  made.what.checksum = what.checksum && settings.rdbchecksum;
  made.key_delay = settings.rdb_key_save_delay;
  made.sync_on_the_way = settings.rdb_save_incremental_fsync;
  if (settings.set_proc_title && !title.empty()) {
    made.title = fmt::format("{} {}:{}{}", title, settings.bind.empty() ? "*" : settings.bind.front(),
                             settings.main_port(), settings.cluster_enabled ? " [cluster]" : "");
  }
  return made;
}

SnapshotPlan Snapshots::base_plan() const {
  SnapshotPlan made = plan(own_form(), "redis-aof-rewrite");
  made.facts.aof_base = true;
  made.sync_on_the_way = config_->aof_rewrite_incremental_fsync;
  made.as_commands = !base_is_snapshot();
  made.with_time = config_->aof_timestamp_enabled;
  return made;
}

SnapshotChild::Hooks Snapshots::child_hooks() {
  return {.on_progress =
              [this](const ChildProgress& progress) {
                if (!job_) return;
                job_->cow_peak = std::max(job_->cow_peak, progress.private_bytes);
                job_->heard = read_boot_clock();
                tell_progress(*job_);
              },
          .on_end = [this](Child::Ending ending) { on_end(std::move(ending)); }};
}

void Snapshots::tell_progress(Job& job) {
  const auto left = job.seconds_left(job.heard);
  if (!left || job.heard - std::max(job.told, job.begun) < kTellChildEvery) return;
  job.told = job.heard;
  log_.notice(fmt::format("{}: {:.0f}% of {} keys, about {} seconds left",
                          job.is_base   ? "AOF rewrite"
                          : job.to_disk ? "Background saving"
                                        : "Background RDB transfer",
                          100 * job.share(), job.keys, *left));
}

Error Snapshots::refuse_without_name(std::string_view what) {
  Error why("dbfilename is empty, so there is no file to save to");
  log_.warning(fmt::format("{}: {}", what, why.message()));
  return why;
}

void Snapshots::begin(std::unique_ptr<SnapshotChild> child, bool is_base) {
  job_ = std::make_unique<Job>();
  Job& job = *job_;
  job.is_base = is_base;
  job.child = std::move(child);
  job.begun = read_boot_clock();
  job.keys = keyspace_.total_keys();
  job.dirty = keyspace_.context().unsaved.count();
  keyspace_.context().has_child = true;
  ++forks_;
  fork_micros_ = job.child->child().fork_time().count();
  owner_.on_forked(job.child->child().pid(), job.child->child().fork_time());
}

Snapshots::Job Snapshots::take_job() {
  Job job = std::move(*job_);
  job_.reset();
  keyspace_.context().has_child = false;
  (job.is_base ? last_base_seconds_ : last_seconds_) =
      std::chrono::duration_cast<seconds>(read_boot_clock() - job.begun).count();
  return job;
}

void Snapshots::on_end(Child::Ending ending) {
  Job job = take_job();
  const std::uint64_t cow = job.child->child().progress().private_bytes;
  if (ending.outcome) {
    (job.is_base ? last_base_cow_ : last_cow_) = cow;
    if (job.to_disk && !job.is_base) log_.notice("DB saved on disk");
    log_.notice(fmt::format("Fork CoW for {}: current {} MB, peak {} MB", job.is_base ? "AOF" : "RDB",
                            megabytes(cow), megabytes(job.cow_peak)));
  }
  log_end(job, ending);
  if (job.is_base) base_ok_ = static_cast<bool>(ending.outcome);
  if (job.is_save) {
    if (ending.outcome) {
      keyspace_.context().unsaved.on_saved(job.dirty);
      last_save_ = read_clocks();
      ++completed_saves_;
      dump_.note_saved(job.child->path(), job.origin);
      if (job.origin == DumpOrigin::kFullSync) owner_.on_sync_file_written();
    } else {
      dump_.repair_mounted_dump();
    }
    if (ending.outcome || !job.is_optional) set_outcome(ending.outcome);
  }
  tell(job, std::move(ending.outcome));
}

void Snapshots::log_end(const Job& job, const Child::Ending& ending) {
  const std::string_view what = job.is_base ? "AOF rewrite" : job.to_disk ? "saving" : "RDB transfer";
  if (ending.outcome) {
    log_.notice(fmt::format("Background {} terminated with success", what));
  } else if (ending.signal != 0) {
    log_.warning(fmt::format("Background {} terminated by signal {}", what, ending.signal));
  } else {
    const Error& error = ending.outcome.error();
    log_.warning(fmt::format("Background {} error: {}",
                             job.is_base   ? "AOF rewrite"
                             : job.to_disk ? "saving"
                                           : "transfer",
                             job.is_save ? dump_.explain_failed_save(error) : error.message()));
  }
}

void Snapshots::tell(Job& job, Result<void> outcome) {
  // The file's name, for it is known only as long as the child is.
  if (job.on_file)
    job.on_file({std::move(outcome), job.child != nullptr ? job.child->path() : std::string()});
  else if (job.on_stream_end)
    job.on_stream_end(std::move(outcome));
}

const SavePoint* Snapshots::due_point(MonoTime now) const {
  if (now < save_points_deferred_until_) return nullptr;
  const std::uint64_t dirty = keyspace_.context().unsaved.count();
  for (const SavePoint& point : config_->save) {
    if (dirty >= static_cast<std::uint64_t>(point.changes) && now - last_save_.mono > point.within)
      return &point;
  }
  return nullptr;
}

void Snapshots::set_outcome(const Result<void>& outcome) {
  const bool ok = static_cast<bool>(outcome);
  last_error_ = ok ? "" : outcome.error().message();
  if (std::exchange(last_ok_, ok) != ok) owner_.on_save_status_changed();
}

std::vector<std::string> Snapshots::encode_slots(std::span<const Slot> slots) {
  return encode_snapshot(plan_slots(slots));
}

}  // namespace skein
