#include <skein/server/snapshots/snapshots.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <utility>

#include <unistd.h>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/base/memory.h>
#include <skein/config/config.h>
#include <skein/disk/directory_sync.h>
#include <skein/disk/dump_target.h>
#include <skein/disk/kept_copies.h>
#include <skein/disk/system_error.h>
#include <skein/disk/writable.h>
#include <skein/keyspace/keyspace.h>
#include <skein/persist/rdb_loader.h>
#include <skein/server/log/log.h>
#include <skein/server/process/process.h>
#include <skein/server/snapshots/loading.h>

#include "snapshot_runner.h"

namespace skein {

namespace {

// A failed save is not tried again at once: what made it fail will mostly last a while.
constexpr seconds kRetryDelay{5};
// Between two lines that say how far a snapshot is.
constexpr seconds kTellProgressEvery{5};

// The figure of use (idle time or frequency) for the eviction policy of the server that loads the file,
// chosen by our own policy.
RdbWriteOptions::Use use_of(MaxmemoryPolicy policy) {
  if (counts_frequency(policy)) return RdbWriteOptions::Use::kFrequency;
  const bool by_idle_time = policy == MaxmemoryPolicy::kVolatileLru || policy == MaxmemoryPolicy::kAllkeysLru;
  return by_idle_time ? RdbWriteOptions::Use::kIdle : RdbWriteOptions::Use::kNone;
}

std::uint64_t megabytes(std::uint64_t bytes) { return bytes / (1024 * 1024); }

}  // namespace

// The running background snapshot, and whom to tell of its end.
struct Snapshots::Job {
  std::string path;  // The file's final name. It is empty for a stream, and after a cancellation.
  bool to_disk = false;
  bool is_save = false;      // of everything, to dbfilename
  bool is_base = false;      // of the append-only file
  bool is_optional = false;  // A failure does not count for stop-writes-on-bgsave-error.
  bool lacks_memory = false;
  DumpOrigin origin = DumpOrigin::kOwn;
  MonoTime begun{};
  std::uint64_t dirty = 0;  // changes it includes
  std::uint64_t used_at_start = 0;
  std::uint64_t memory_peak = 0;
  MonoTime told{};  // how far it is

  [[nodiscard]] std::string_view name() const {
    return is_base ? "AOF rewrite" : to_disk ? "saving" : "RDB transfer";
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
      dump_(config, log),
      runner_(std::make_unique<SnapshotRunner>(
          loop, keyspace, owner,
          SnapshotRunner::Hooks{.on_round = [this] { check_memory(); },
                                .has_room =
                                    [this](std::size_t bytes) {
                                      return memory_guard_.has_room(bytes, config_->container_memory_limit);
                                    },
                                .on_out_of_memory =
                                    [this] { cancel_for_memory(SnapshotShortage::kCancelled); },
                                .on_end = [this](Result<void> outcome) { on_end(std::move(outcome)); }})) {
  last_save_ = read_clocks();
}

Snapshots::~Snapshots() = default;

Result<void> Snapshots::keep_original(const std::string& path) {
  if (auto kept = dump_.keep_original(path); !kept) return kept;
  // Where a file has no second names it was renamed, and the next start would find no dump.
  return ::access(path.c_str(), F_OK) == 0 ? Result<void>() : save_now();
}

SnapshotPlan Snapshots::plan_slots(std::span<const Slot> slots) {
  SnapshotPlan partial = plan(own_form());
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

bool Snapshots::may_start() const { return !job_ && !keyspace_.context().rules.is_call_suspended; }

Snapshots::Cancelled Snapshots::cancel_save() {
  if (!job_ || !job_->is_save)
    return std::exchange(scheduled_, false) ? Cancelled::kScheduled : Cancelled::kNothing;
  cancel();
  return Cancelled::kRunning;
}

Result<void> Snapshots::save() {
  ++saves_;
  return save_now();
}

Result<void> Snapshots::save_now() {
  if (config_->dbfilename.empty()) return refuse_without_name("Write error saving DB on disk");
  const MonoTime begun = read_boot_clock();
  SnapshotPlan what = plan(own_form());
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
  is_save_cancelled_ = false;
  retry_save_at_.reset();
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
  if (whole) retry_save_at_.reset();
  if (whole && config_->dbfilename.empty()) {
    if (!is_optional) set_outcome(Error("dbfilename is empty"));
    return refuse_without_name("Can't save in background");
  }
  SnapshotPlan planned = plan(what);
  const auto place = whole ? std::optional(dump_.place_of_next_dump()) : std::nullopt;
  if (place) {
    planned.origins = &dump_.origins();
    planned.place = &*place;
  }
  const std::string in = place ? place->directory() : dump_.folder();
  const MonoTime begun = read_boot_clock();
  auto path = runner_->start_file(planned, in, place ? place->file().substr(in.size()) : "");
  if (!path) {
    log_.warning(fmt::format("Can't save in background: {}", path.error().message()));
    // As long as the disk only hangs, no save has failed, so writes go on.
    if (whole && !is_optional && !SnapshotWriter::is_disk_hung()) set_outcome(path.error());
    return path.error();
  }
  begin(begun, std::move(*path));
  ++saves_;
  job_->to_disk = true;
  job_->is_save = whole;
  job_->is_optional = is_optional;
  job_->on_file = std::move(done);
  log_.notice("Background saving started");
  return {};
}

Result<void> Snapshots::rewrite_base(const std::string& folder, std::function<void(FileOutcome)> done) {
  SKEIN_ASSERT(!job_);
  const MonoTime begun = read_boot_clock();
  auto path = runner_->start_file(base_plan(), folder, {});
  if (!path) {
    log_.warning(fmt::format("Can't rewrite append only file in background: {}", path.error().message()));
    base_ok_ = false;
    return path.error();
  }
  begin(begun, std::move(*path), true);
  ++bases_;
  job_->to_disk = true;
  job_->on_file = std::move(done);
  log_.notice("Background append only file rewriting started");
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
  SnapshotPlan planned = plan(what);
  planned.slots = slots;
  const MonoTime begun = read_boot_clock();
  auto started = runner_->start_stream(planned, std::move(reader.on_bytes), std::move(reader.want_more));
  if (!started) {
    log_.warning(fmt::format("Can't begin the RDB transfer: {}", started.error().message()));
    return started;
  }
  begin(begun);
  job_->on_stream_end = std::move(reader.on_end);
  job_->drop_hung = std::move(reader.drop_hung);
  log_.notice("Background RDB transfer started");
  return {};
}

void Snapshots::end_stalled_snapshot() {
  // A copy, as the job may go while it runs.
  if (const auto drop_hung = job_ ? job_->drop_hung : nullptr) drop_hung();
}

void Snapshots::resume_stream() { runner_->resume_stream(); }

void Snapshots::cancel() {
  if (!job_) return;
  log_.notice(fmt::format("Cancelling the background {}", job_->name()));
  drop_job("cancelled");
}

void Snapshots::drop_job(std::string_view why) {
  Job job = take_job(false);
  if (runner_->cancel()) {
    note_installed(job);
  } else if (job.is_save) {
    dump_.repair_mounted_dump();
  }
  job.path.clear();
  // Not from inside the caller: who cancels it may be who is told of it.
  asio::post(loop_, [job = std::make_shared<Job>(std::move(job)), error = Error(std::string(why))] {
    tell(*job, error);
  });
}

std::size_t Snapshots::memory() const {
  // This covers the buffers of the encoder, the writer and the pipe.
  constexpr std::size_t kBuffers = std::size_t{1} << 20;
  return runner_->memory() + runner_->flushed_bytes() + (job_ ? kBuffers : 0);
}

std::uint64_t Snapshots::read_resident() { return read_resident_memory().anonymous; }

void Snapshots::purge() { give_back_unused_memory(); }

void Snapshots::check_memory() {
  using enum SnapshotMemoryGuard::Verdict;
  job_->memory_peak = std::max<std::uint64_t>(job_->memory_peak, runner_->memory());
  // Writes add nothing to a snapshot whose keys are all encoded.
  const std::uint64_t limit = runner_->is_encoding() ? config_->container_memory_limit : 0;
  if (limit == 0) return set_write_pause(false);
  const auto verdict = memory_guard_.check(
      {.now = read_boot_clock(), .limit = limit, .held = memory(), .progress = runner_->progress()});
  if (verdict == kCancel) return cancel_for_memory(SnapshotShortage::kCancelled);
  if (verdict == kCancelStalled) return cancel_for_memory(SnapshotShortage::kStalled);
  if (verdict == kPauseWrites &&
      std::exchange(shortage_, SnapshotShortage::kSlowsWrites) != SnapshotShortage::kSlowsWrites) {
    log_.warning(fmt::format(
        "Slowing down writes until the background {} has ended, because the container's memory limit of {} "
        "MiB leaves no room for the old values of changed keys. Raise that limit, or lower maxmemory",
        job_->name(), megabytes(limit)));
  }
  // A suspended script blocks all other writers, and its own keys must keep expiring as they did.
  if (!keyspace_.context().rules.is_call_suspended) set_write_pause(verdict == kPauseWrites);
}

void Snapshots::cancel_for_memory(SnapshotShortage shortage) {
  const bool has_stalled = shortage == SnapshotShortage::kStalled;
  const std::string why = fmt::format(
      "cancelled, because a longer queue would exceed the container's memory limit of {} MiB ({} MiB are resident)",
      megabytes(config_->container_memory_limit), megabytes(read_resident()));
  log_.warning(fmt::format("Background {} {}. {}", job_->name(), why,
                           has_stalled
                               ? fmt::format("The disk or peer took nothing for {} s while writes were "
                                             "paused, so check it. Writes resume",
                                             SnapshotMemoryGuard::kStall.count())
                               : "The retry will slow down writes if necessary. To avoid that, raise "
                                 "the limit or lower maxmemory"));
  job_->lacks_memory = true;
  if (job_->is_base) base_ok_ = false;
  if (job_->is_save) {
    // Only the first retry comes at once. A caller that waits for the file retries by itself.
    const bool waits = std::exchange(is_save_cancelled_, true) || has_stalled;
    if (!job_->on_file)
      retry_save_at_ = read_boot_clock() + (waits ? SnapshotMemoryGuard::kAfterStall : seconds{0});
  }
  drop_job(why);
  shortage_ = shortage;
  shortage_at_ = read_boot_clock();
}

void Snapshots::set_write_pause(bool on) {
  if (std::exchange(pauses_writes_, on) != on) owner_.pause_writes(on);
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
  if (job_) tell_progress(now);
  if (job_ && (scheduled_ || due_point(now) != nullptr)) end_stalled_snapshot();
  const SavePoint* const due = job_ || loading_.is_loading() ? nullptr : due_point(now);
  if (due == nullptr) turns_.reset();
  if (job_ || loading_.is_loading()) return;
  if ((!last_ok_ && now - last_try_ <= kRetryDelay) || SnapshotWriter::is_disk_hung()) return;
  if (now < retry_save_at_ && !scheduled_) return;
  if (due != nullptr && is_own_turn(*due, now)) {
    log_.notice(fmt::format("{} changes in {} seconds. Saving...", due->changes, due->within.count()));
    (void)save_in_background();
  } else if (scheduled_ || retry_save_at_) {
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
  if (job_ && job_->is_save) cancel();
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
    if (job_ && job_->is_save) cancel();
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
  facts.last_background_ok = last_ok_ && !is_save_cancelled_;
  facts.last_background_seconds = last_seconds_;
  facts.saves = saves_;
  facts.save_awaits_peer = turns_.awaits_peer();
  facts.last_save_memory = last_peak_;
  facts.last_start_micros = start_micros_;
  facts.started = started_;
  facts.large_snapshot = large_snapshot_;
  // Nothing retries a full sync whose replica has gone.
  if (job_ || is_save_cancelled_ || now - shortage_at_ < std::chrono::hours{1}) facts.shortage = shortage_;
  facts.last_rewrite_ok = base_ok_;
  facts.last_rewrite_seconds = last_base_seconds_;
  facts.rewrites = bases_;
  facts.last_rewrite_memory = last_base_peak_;
  facts.kept = dump_.kept_copies();
  if (!job_) return facts;
  (job_->is_base ? facts.rewriting : facts.saving) = true;
  (job_->is_base ? facts.rewriting_seconds : facts.saving_seconds) =
      std::chrono::duration_cast<seconds>(now - job_->begun).count();
  facts.memory_now = runner_->memory();
  facts.memory_peak = std::max(job_->memory_peak, facts.memory_now);
  facts.keys_processed = runner_->keys_done();
  facts.keys_total = runner_->keys_total();
  facts.percent_done = 100 * share_done();
  facts.seconds_left = seconds_left(now);
  return facts;
}

void Snapshots::reset_statistics() {
  saves_ = bases_ = started_ = 0;
  start_micros_ = 0;
}

RdbWriteOptions Snapshots::own_form() const { return {.audience = config_->rdb_audience()}; }

SnapshotPlan Snapshots::plan(const RdbWriteOptions& what) const {
  const Settings& settings = config_.settings();
  SnapshotPlan made{.keyspace = keyspace_, .facts = owner_.snapshot_facts(), .what = what};
  made.what.use = use_of(settings.maxmemory_policy);
  made.what.compress = what.compress && settings.rdbcompression;
  made.what.checksum = what.checksum && settings.rdbchecksum;
  made.key_delay = settings.rdb_key_save_delay;
  made.sync_on_the_way = settings.rdb_save_incremental_fsync;
  made.cpu_list = settings.bgsave_cpulist;
  return made;
}

SnapshotPlan Snapshots::base_plan() const {
  SnapshotPlan made = plan(own_form());
  made.cpu_list = config_->aof_rewrite_cpulist;
  made.facts.aof_base = true;
  made.sync_on_the_way = config_->aof_rewrite_incremental_fsync;
  made.as_commands = !base_is_snapshot();
  made.with_time = config_->aof_timestamp_enabled;
  return made;
}

double Snapshots::share_done() const {
  const auto total = static_cast<double>(runner_->keys_total());
  return total == 0 ? 0 : static_cast<double>(runner_->keys_done()) / total;
}

std::optional<std::int64_t> Snapshots::seconds_left(MonoTime now) const {
  if (share_done() == 0) return std::nullopt;
  return std::lround(std::chrono::duration<double>(now - job_->begun).count() * (1 / share_done() - 1));
}

void Snapshots::tell_progress(MonoTime now) {
  const auto left = seconds_left(now);
  if (!left || now - std::max(job_->told, job_->begun) < kTellProgressEvery) return;
  job_->told = now;
  log_.notice(fmt::format("{}{}: {:.0f}% of {} keys, about {} seconds left",
                          job_->is_base ? "" : "Background ", job_->name(), 100 * share_done(),
                          runner_->keys_total(), *left));
}

Error Snapshots::refuse_without_name(std::string_view what) {
  Error why("dbfilename is empty, so there is no file to save to");
  log_.warning(fmt::format("{}: {}", what, why.message()));
  return why;
}

void Snapshots::begin(MonoTime begun, std::string path, bool is_base) {
  job_ = std::make_unique<Job>();
  Job& job = *job_;
  job.is_base = is_base;
  job.path = std::move(path);
  job.begun = begun;
  job.dirty = keyspace_.context().unsaved.count();
  job.used_at_start = allocated_bytes();
  ++started_;
  start_micros_ = std::chrono::duration_cast<microseconds>(read_boot_clock() - begun).count();
}

Snapshots::Job Snapshots::take_job(bool is_complete) {
  Job job = std::move(*job_);
  job_.reset();
  (job.is_base ? last_base_seconds_ : last_seconds_) =
      std::chrono::duration_cast<seconds>(read_boot_clock() - job.begun).count();
  memory_guard_.on_ended(is_complete);
  if (is_complete || shortage_ == SnapshotShortage::kSlowsWrites) shortage_ = SnapshotShortage::kNone;
  set_write_pause(false);
  return job;
}

void Snapshots::on_end(Result<void> outcome) {
  // Smaller amounts do not matter, whatever the size of the dataset.
  constexpr std::uint64_t kLargeSnapshot = std::uint64_t{32} << 20;
  Job job = take_job(outcome.has_value());
  if (outcome) {
    (job.is_base ? last_base_peak_ : last_peak_) = job.memory_peak;
    large_snapshot_.reset();
    if (job.memory_peak > std::max(job.used_at_start / 10, kLargeSnapshot))
      large_snapshot_ = {.peak_bytes = job.memory_peak, .used_bytes = job.used_at_start};
    if (job.to_disk && !job.is_base) log_.notice("DB saved on disk");
    log_.notice(fmt::format("Snapshot memory for {}: peak {} MB", job.is_base ? "AOF" : "RDB",
                            megabytes(job.memory_peak)));
  }
  log_end(job, outcome);
  if (job.is_base) base_ok_ = outcome.has_value();
  if (job.is_save) {
    if (outcome) {
      note_installed(job);
    } else {
      dump_.repair_mounted_dump();
    }
    if (outcome || !job.is_optional) set_outcome(outcome);
  }
  tell(job, std::move(outcome));
}

void Snapshots::note_installed(const Job& job) {
  keyspace_.context().unsaved.on_saved(job.dirty);
  last_save_ = read_clocks();
  ++completed_saves_;
  is_save_cancelled_ = false;
  dump_.note_saved(job.path, job.origin);
  if (job.origin == DumpOrigin::kFullSync) owner_.on_sync_file_written();
}

void Snapshots::log_end(const Job& job, const Result<void>& outcome) {
  if (outcome) return log_.notice(fmt::format("Background {} terminated with success", job.name()));
  log_.warning(
      fmt::format("Background {} error: {}", job.to_disk ? job.name() : "transfer",
                  job.is_save ? dump_.explain_failed_save(outcome.error()) : outcome.error().message()));
}

void Snapshots::tell(Job& job, Result<void> outcome) {
  if (job.on_file)
    job.on_file({std::move(outcome), job.path, job.lacks_memory});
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
