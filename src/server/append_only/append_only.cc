#include <skein/server/append_only/append_only.h>

#include <array>
#include <filesystem>
#include <future>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include <skein/append_only/rewrite_pace.h>
#include <skein/base/clock.h>
#include <skein/command/replica_session.h>
#include <skein/disk/folder_sync.h>
#include <skein/disk/leftovers.h>
#include <skein/server/process/process.h>

#include "folder_keeper.h"
#include "folder_loading.h"
#include "stream_to_file.h"

namespace skein {

namespace {

namespace fs = std::filesystem;
using append_only::ListedFile;
using append_only::Manifest;
using std::chrono::minutes;

Result<std::unique_ptr<Increment>> make_increment(const std::string& path, int db) {
  // A file of that name which is kept under another one, too, stays as it is.
  std::error_code unknown;
  const auto names = fs::hard_link_count(path, unknown);
  if (!unknown && names > 1) fs::remove(path, unknown);
  auto file = AppendFile::create(path);
  if (!file) return file.error();
  return std::make_unique<Increment>(std::move(*file), append_only::Seal::make_secret(), db);
}

// With a first base that could not be written.
constexpr seconds kTryEvery{5};

// The file itself under another name: it is never written again, only replaced.
Result<void> share_file(const std::string& from, const std::string& to) {
  std::error_code failed;
  fs::remove(to, failed);
  // A link would lead to whatever is saved there later.
  const fs::path file = fs::canonical(from, failed);
  if (!failed) fs::create_hard_link(file, to, failed);
  if (failed) fs::copy_file(from, to, failed);
  if (failed) return Error(failed.message()).within(to);
  // The person who put the dump there may not have waited for the disk.
  return sync_content(to);
}

}  // namespace

class AppendOnly::State {
 public:
  State(const Parts& parts, std::function<void()> changed)
      : parts_(parts),
        changed_(std::move(changed)),
        keeper_(parts.snapshots, parts.logger),
        loading_(
            {.loop = parts.loop,
             .settings = parts.config.settings(),
             .replay = {.keyspace = parts.keyspace, .dispatcher = parts.dispatcher, .facts = parts.facts},
             .loading = parts.loading,
             .jobs = parts.jobs,
             .logger = parts.logger}),
        stream_({.loop = parts.loop,
                 .settings = parts.config.settings(),
                 .keyspace = parts.keyspace,
                 .turns = parts.turns,
                 .events = parts.stats.events,
                 .logger = parts.logger},
                {.changed = changed_,
                 .kept = [this](std::optional<ReplOffset> until) { parts_.replication.on_file_kept(until); },
                 .sync_failed = [this] { begin_anew_later(); },
                 .is_replica = [this] { return parts_.replication.is_replica(); },
                 .goes_on_anyway =
                     [this] {
                       return parts_.replication.is_replica() &&
                              parts_.config->replica_ignore_disk_write_errors;
                     }}) {}

  void load(std::function<void(Loaded)> done) {
    if (auto taken = take_folder(); !taken)
      return done({.outcome = taken.error(), .found = true, .facts = {}});
    (void)remove_leftovers(folder_->path(), "");
    auto manifest = folder_->read();
    if (!manifest) return done({.outcome = manifest.error(), .found = true, .facts = {}});
    keeper_.know_dump();
    if (!*manifest) return done({});
    if (keeper_.is_replaced(**manifest)) return done(begin_without(std::move(**manifest)));
    manifest_ = std::move(**manifest);
    loading_.begin_at_start(
        *folder_, *manifest_, [this, done = std::move(done)](FolderLoading::Loaded loaded) {
          secret_ = loaded.secret;
          edit_line_ = loaded.edit_line;
          // Nobody called these commands.
          parts_.stats.reset();
          done({.outcome = std::move(loaded.outcome), .found = true, .facts = std::move(loaded.facts)});
        });
  }

  Result<void> begin(const std::string& dump) {
    auto begun = manifest_ ? go_on() : begin_first(dump);
    if (!begun) return begun;
    phase_ = Phase::kOn;
    has_had_base_ = true;
    note_sizes();
    return {};
  }

  Result<void> apply_settings() {
    const Settings& settings = parts_.config.settings();
    const AppendFolder wanted(settings);
    const bool moves = folder_ && phase_ != Phase::kOff && wanted.path() != folder_->path();
    if (moves) {
      // Whose data that is nobody has said: it is not replaced.
      auto found = wanted.read();
      if (!found) return found.error();
      if (*found) return Error(fmt::format("{} has an append-only file already", wanted.path()));
    }
    if (phase_ != Phase::kOff && (!settings.appendonly || moves)) {
      if (auto waited = stream_.wait_for_disk(FileJob::kLongest); !waited) return told(waited);
      turn_off();
    }
    if (settings.appendonly && phase_ == Phase::kOff) return turn_on();
    stream_.apply_settings();
    const bool has_history = phase_ == Phase::kOn && !is_busy() && !manifest_->history().empty();
    return has_history && !settings.aof_disable_auto_gc ? forget_history() : Result<void>();
  }

  Result<void> finish(bool may_lack) {
    if (phase_ == Phase::kOff) return {};
    keeper_.note_dump();
    // Neither the old data nor the new is here.
    if (awaits_data_) return {};
    const seconds patience = may_lack ? FileJob::kLongest : FileJob::kLongestAtEnd;
    if (auto waited = stream_.wait_for_disk(patience); !waited) return waited;
    if (phase_ != Phase::kOn) return finish_with_base();
    auto settled = stream_.settle(true);
    // A new base has room where the file is as large as it may be.
    if (!settled && finish_with_base()) return {};
    if (settled && (put_there() || !stream_.has_name())) return finish_with_base();
    // Writes that nobody was told of may be missing.
    if (!settled && (phase_ != Phase::kOn || stream_.unwritten_told() > 0)) return settled;
    wait_for_jobs();
    // A rewrite has just ended, and nobody will hear of it any more: what the disk has is newer.
    if (persists_) {
      auto found = folder_->read();
      if (!found) return found.error();
      if (*found) manifest_ = std::move(*found);
    }
    // Who finds the file shorter one day knows that something is missing.
    manifest_->set_closed_size(stream_.size());
    (void)folder_->write(*manifest_);
    return {};
  }

  void before_new_data(const DataReplacement& by) {
    if (phase_ == Phase::kOff) return;
    on_stream_restarts();
    // The base of the data set before this one may just be put in its place.
    if (persists_) wait_for_jobs();
    phase_ = Phase::kBeginning;
    is_due_ = false;
    awaits_data_ = true;
    const auto found = folder_->read();
    if (!found) return void(told(found.error()));
    if (!*found) return;
    if (by.is_emptier) keeper_.keep_once(**found);
    keeper_.note_replaced(**found, by.is_in_dump);
  }

  void on_stream_restarts() {
    if (!stream_.is_on()) return;
    (void)stream_.settle(true);
    stream_.end();
    // A rewrite that waited for it: the base that comes has everything.
    awaits_quiet_ = false;
    parts_.replication.on_stream_left();
  }

  void begin_anew_later() {
    if (phase_ == Phase::kOff) return;
    phase_ = Phase::kBeginning;
    is_due_ = true;
    awaits_data_ = false;
    retry_at_ = failed_at_ = {};
    changed_();
  }

  void on_end_of_turn() { stream_.on_end_of_turn(); }

  void on_cron(MonoTime now) {
    const Settings& settings = parts_.config.settings();
    if (phase_ != Phase::kOff)
      stream_.on_cron(now, !settings.no_appendfsync_on_rewrite || !parts_.snapshots.has_child());
    if (phase_ != Phase::kOff && !awaits_data_) keeper_.note_dump();
    if (is_due_ || scheduled_ || has_grown()) parts_.snapshots.end_stalled_child();
    if (is_busy() || awaits_quiet_) return;
    // The new data set could not be loaded, and nobody waits for another one.
    if (awaits_data_ && !parts_.replication.is_replica()) begin_anew_later();
    if (awaits_data_) return;
    if (is_due_) {
      if (now >= retry_at_) begin_again(now);
    } else if (std::exchange(scheduled_, false)) {
      (void)rewrite_when_quiet();
    } else if (has_grown()) {
      rewrite_grown(now);
    }
  }

  Rewrite rewrite(bool later) {
    if (parts_.snapshots.persistence_facts().rewriting || switches_ || persists_) return Rewrite::kUnderWay;
    if (later || is_busy() || phase_ == Phase::kBeginning) {
      scheduled_ = true;
      retry_at_ = failed_at_ = {};  // whoever asks knows why
      return Rewrite::kScheduled;
    }
    return rewrite_when_quiet();
  }

  Result<void> reload() {
    if (stream_.is_on()) {
      if (auto settled = stream_.settle(false); !settled) return settled;
    }
    const AppendFolder folder(parts_.config.settings());
    const auto manifest = folder.read();
    if (!manifest) return manifest.error();
    if (!*manifest) return Error("there is no append-only file");
    (void)parts_.keyspace.flush(-1);
    const std::uint64_t dirty = parts_.keyspace.context().dirty;
    auto outcome = loading_.load_now(folder, **manifest).outcome;
    parts_.keyspace.context().dirty = dirty;
    return outcome;
  }

  [[nodiscard]] const std::string& trouble() const {
    return stream_.trouble().empty() ? cannot_begin_ : stream_.trouble();
  }

  [[nodiscard]] const StreamToFile& stream() const { return stream_; }

  [[nodiscard]] bool is_being_replaced() const {
    return phase_ == Phase::kBeginning && cannot_begin_.empty() && (tries_ == 0 || (tries_ == 1 && !is_due_));
  }

  [[nodiscard]] AppendOnlyFacts facts() const {
    return {.on = phase_ != Phase::kOff,
            .rewrite_scheduled = scheduled_ || is_due_ || awaits_quiet_,
            .is_ending_rewrite = switches_ || persists_,
            .rewrites_failed_in_a_row = pace_.failures(),
            .trouble = trouble(),
            .size = size(),
            .base_size = base_size_,
            .waiting = stream_.waiting(),
            .unwritten_told = stream_.unwritten_told(),
            .syncing = stream_.is_syncing(),
            .delayed = stream_.delayed(),
            .slow_syncs = stream_.slow_syncs(),
            .kept = keeper_.kept()};
  }

 private:
  // kBeginning: the first base is being written, or will be. Until then what there is on disk is older.
  enum class Phase : std::uint8_t { kOff, kBeginning, kOn };
  // A rewrite's.
  struct EndedBase {
    Snapshots::FileOutcome file;
    bool is_snapshot = true;
    std::size_t increments_before = 0;  // that it takes the place of
  };

  [[nodiscard]] bool has_grown() const {
    const Settings& settings = parts_.config.settings();
    return phase_ == Phase::kOn &&
           append_only::RewritePace::has_grown({.percentage = settings.auto_aof_rewrite_percentage,
                                                .least = settings.auto_aof_rewrite_min_size},
                                               size(), base_size_);
  }

  void rewrite_grown(MonoTime now) {
    const auto wait = std::chrono::ceil<std::chrono::minutes>(pace_.delay(now)).count();
    if (wait == 0) {
      parts_.logger.notice(fmt::format("Starting automatic rewriting of AOF on {}% growth",
                                       100 * size() / std::max<std::uint64_t>(base_size_, 1) - 100));
      (void)rewrite_when_quiet();
    } else if (std::exchange(told_failures_, pace_.failures()) != pace_.failures()) {
      parts_.logger.warning(fmt::format(
          "Background AOF rewrite has repeatedly failed and triggered the limit, will retry in {} minutes",
          wait));
    }
  }

  // Everything there is becomes the base, behind which nothing comes any more. What was begun of another one
  // has ended before: both would take the same name.
  Result<void> finish_with_base() {
    wait_for_jobs();
    keep_put_there();
    auto found = folder_->read();
    if (!found && !manifest_) return found.error();
    Manifest last = found ? found->value_or(folder_->empty_manifest()) : *manifest_;
    const std::string path = folder_->path_of(last.replace_base(parts_.snapshots.base_is_snapshot(), 0));
    if (auto written = parts_.snapshots.write_base(path); !written) return written;
    keeper_.settle_copy(last);
    auto named = folder_->write(last);
    if (!named) remove_unnamed(*folder_, *last.base());
    return named;
  }

  void wait_for_jobs() {
    std::promise<void> idle;
    parts_.jobs.submit([&idle] { idle.set_value(); });
    idle.get_future().wait();
  }

  Result<void> take_folder() {
    folder_.emplace(parts_.config.settings());
    return keeper_.take(*folder_);
  }

  // The files hold what a primary's data set had replaced.
  Loaded begin_without(Manifest manifest) {
    const bool is_in_dump = keeper_.dump_has_data();
    parts_.logger.warning(fmt::format(
        "A primary's data set had taken the place of what {} holds, and the server ended before it was written there. {}",
        folder_->path(),
        is_in_dump ? "It is loaded from the dump."
                   : "The server starts without data: a replica gets it from its primary again."));
    if (!is_in_dump) keeper_.keep_once(manifest);
    replaced_ = std::move(manifest);
    return {.outcome = {}, .found = false, .is_lost = !is_in_dump, .facts = {}};
  }

  Result<void> told(Result<void> outcome) {
    if (!outcome) parts_.logger.warning(fmt::format("Can't write the AOF: {}", outcome.error().message()));
    return outcome;
  }

  // What no manifest needs any more. The files go once it says so.
  Result<void> forget_history() {
    const auto history = manifest_->history();
    manifest_->forget_history();
    if (auto written = folder_->write(*manifest_); !written) return written;
    parts_.jobs.submit([folder = *folder_, history] { folder.remove(history); });
    return {};
  }

  [[nodiscard]] bool is_busy() const {
    return parts_.snapshots.has_child() || parts_.loading.is_loading() || switches_ || persists_;
  }
  [[nodiscard]] std::uint64_t size() const { return closed_size_ + stream_.size(); }

  // Behind a change of files. What is being written counts by itself.
  void note_closed_size() {
    closed_size_ = manifest_->base() ? folder_->size_of(*manifest_->base()) : 0;
    for (std::size_t i = 0; i + 1 < manifest_->increments().size(); ++i)
      closed_size_ += folder_->size_of(manifest_->increments()[i]);
  }
  void note_sizes() {
    note_closed_size();
    base_size_ = size();
  }

  void write_stream(std::unique_ptr<Increment> file, bool waits_for_base) {
    asides_.clear();
    stream_.begin({.stream = parts_.replication.read_stream(asides_),
                   .asides = asides_,
                   .history = parts_.replication.history()},
                  std::move(file), waits_for_base);
  }

  // Where the last process has stopped.
  Result<void> go_on() {
    Manifest next = *manifest_;
    // The folder's lock is ours, so somebody has removed that of a machine that is off; its lock on the last
    // file has stayed. A process of this machine that holds one is alive.
    const bool is_new_boot = next.boot() != boot_id();
    const bool is_left_locked = is_new_boot && !next.increments().empty() &&
                                AppendFile::is_held(folder_->path_of(next.increments().back()));
    if (is_left_locked) {
      parts_.logger.warning(
          fmt::format("{} is locked by another machine, which is taken to be off: a new file is begun",
                      folder_->path_of(next.increments().back())));
    }
    const bool is_new = next.increments().empty() || is_left_locked;
    if (is_new) {
      (void)next.add_increment();
      next.set_closed_size(0);
    }
    const std::string path = folder_->path_of(next.increments().back());
    auto file = is_new ? AppendFile::create(path) : AppendFile::open(path);
    if (!file) return file.error();
    // Before the manifest says that all is well: what stood there belongs to no history any more.
    const bool was_edited = !edit_line_.empty() && file->append(std::array{std::string_view(edit_line_)});
    if (was_edited) next.set_closed_size(0);
    // One secret a file: who looks for seals in it knows the first.
    if (is_new || secret_.empty()) secret_ = append_only::Seal::make_secret();
    auto increment = std::make_unique<Increment>(std::move(*file), secret_, parts_.replication.selected_db());
    const bool has_history = !next.history().empty() && !parts_.config->aof_disable_auto_gc;
    if (has_history) {
      folder_->remove(next.history());
      next.forget_history();
    }
    if (is_new || has_history || is_new_boot || was_edited) {
      // A full disk is no reason not to start with what there is.
      if (auto written = folder_->write(next); !written && is_new) return written;
    }
    manifest_ = std::move(next);
    write_stream(std::move(increment), false);
    return {};
  }

  Result<void> begin_first(const std::string& dump) {
    // Numbers go on behind those of files whose data had been replaced.
    Manifest next = replaced_.value_or(folder_->empty_manifest());
    if (!replaced_) {
      if (auto written = folder_->write(next); !written) return written;
    }
    const bool is_snapshot = parts_.snapshots.base_is_snapshot();
    const std::string base = folder_->path_of(next.replace_base(is_snapshot, 0));
    if (auto made = dump.empty() || !is_snapshot ? parts_.snapshots.write_base(base) : share_file(dump, base);
        !made)
      return made;
    auto increment = make_increment(folder_->path_of(next.add_increment()), parts_.replication.selected_db());
    if (!increment) return increment.error();
    keeper_.settle_copy(next);
    if (auto written = folder_->write(next); !written) return written;
    manifest_ = std::move(next);
    write_stream(std::move(*increment), false);
    if (!std::exchange(replaced_, std::nullopt)) return {};
    keeper_.forget_replaced();
    return parts_.config->aof_disable_auto_gc ? Result<void>() : forget_history();
  }

  Result<void> turn_on() {
    if (auto taken = take_folder(); !taken) return told(taken);
    const auto found = folder_->read();
    if (!found) return told(found.error());
    keep_strange(*found);
    phase_ = Phase::kBeginning;
    // What a transaction under way has done is not in the stream yet.
    if (is_busy() || parts_.dispatcher.runs_transaction()) {
      is_due_ = true;
      parts_.replication.on_file_kept(kNothingKept);
      parts_.logger.notice("AOF is on; an AOF background was scheduled to write its first base.");
      return {};
    }
    if (auto begun = begin_anew(); !begun) {
      turn_off();
      return begun;
    }
    return {};
  }

  // Data that this process has neither loaded nor written, and is about to replace.
  void keep_strange(const std::optional<Manifest>& found) {
    if (found && left_ != folder_->fingerprint(*found)) keeper_.keep_once(*found);
  }

  // A backup, or an edited file, that somebody has put in the place of the files while they are written.
  [[nodiscard]] std::optional<Manifest> put_there() const {
    if (!stream_.is_on() || !manifest_ || switches_ || persists_) return std::nullopt;
    auto found = folder_->read();
    if (!found || !*found) return std::nullopt;
    const bool is_ours = stream_.has_name() && (*found)->base() == manifest_->base() &&
                         (*found)->increments() == manifest_->increments();
    return is_ours ? std::nullopt : std::move(*found);
  }
  // It is about to be replaced.
  void keep_put_there() {
    if (const auto found = put_there()) keeper_.keep_once(*found);
  }

  void turn_off() {
    if (parts_.snapshots.persistence_facts().rewriting) parts_.snapshots.kill_child();
    if (stream_.is_on()) {
      if (phase_ == Phase::kOn) (void)stream_.settle(true);
      stream_.end();
      parts_.replication.on_stream_left();
    }
    parts_.replication.on_file_kept(std::nullopt);
    phase_ = Phase::kOff;
    left_ = manifest_ && has_had_base_ && !keeper_.owes_copy() ? folder_->fingerprint(*manifest_) : 0;
    keeper_.release();
    is_due_ = scheduled_ = awaits_quiet_ = awaits_data_ = false;
    manifest_.reset();
    ++round_;
    has_had_base_ = false;
    tried_.reset();
    note_trouble({});
  }

  void on_base_failed(std::string why) {
    is_due_ = true;
    failed_at_ = read_boot_clock();
    room_ = room();
    note_trouble(std::move(why));
  }

  // Each try forks. What has failed several times is tried again once there is more room than then, or a
  // minute later.
  void begin_again(MonoTime now) {
    constexpr std::uint64_t kFewFailures = 3;
    constexpr std::uint64_t kMore = 1024 * 1024;
    if (pace_.failures() < kFewFailures || now - failed_at_ >= minutes{1} ||
        room() >= room_ + std::max(room_ / 8, kMore)) {
      (void)begin_anew();
    } else {
      retry_at_ = now + kTryEvery;
    }
  }
  [[nodiscard]] std::uint64_t room() const {
    std::error_code unknown;
    const fs::space_info space = fs::space(folder_->path(), unknown);
    return unknown ? 0 : space.available;
  }

  // Everything there is becomes a base, and the stream goes on from there. What the manifest names stays as
  // it is until that is done.
  Result<void> begin_anew() {
    auto begun = try_anew();
    is_due_ = !begun;
    retry_at_ = read_boot_clock() + kTryEvery;
    if (!begun) {
      parts_.logger.warning(fmt::format("Can't begin the AOF: {}", begun.error().message()));
      note_trouble(begun.error().message());
    }
    return begun;
  }

  // Until the first base is there nobody has been promised anything.
  void note_trouble(std::string trouble) {
    if (cannot_begin_ == trouble || (!has_had_base_ && !trouble.empty())) return;
    cannot_begin_ = std::move(trouble);
    changed_();
  }

  Result<void> try_anew() {
    // Somebody may have removed it, and the lock with it.
    if (std::error_code unknown; !fs::exists(folder_->path(), unknown)) {
      if (auto taken = take_folder(); !taken) return taken;
    }
    // No name is given twice, whatever became of what was begun before.
    if (!stream_.is_on()) {
      auto found = folder_->read();
      if (!found) return found.error();
      manifest_ = std::move(*found);
    }
    keep_put_there();
    Manifest next = manifest_.value_or(folder_->empty_manifest());
    if (!manifest_) {
      if (auto written = folder_->write(next); !written) return written;
    }
    // Those of earlier tries may still be open.
    for (std::uint64_t i = 0; i < tries_; ++i) (void)next.add_increment();
    ++tries_;
    const ListedFile file = next.add_increment();
    auto increment = make_increment(folder_->path_of(file), parts_.replication.selected_db());
    if (!increment) return increment.error();
    (void)next.replace_base(parts_.snapshots.base_is_snapshot(), 1);
    // The old files are gone. Others of their names may be a backup that somebody is just copying there.
    if (!stream_.has_name() && !put_there()) next.forget_history();
    if (stream_.is_on()) {
      stream_.start_over_in(std::move(*increment), stream_.end_of_stream());
    } else {
      write_stream(std::move(*increment), true);
    }
    if (tried_ && tried_->name != file.name) remove_unnamed(*folder_, *tried_);
    tried_ = file;
    return parts_.snapshots.rewrite_base(folder_->path(), [this, next, round = ++round_](
                                                              const Snapshots::FileOutcome& outcome) {
      if (round != round_) return drop(outcome);
      // Killed, for a reason that has nothing to do with the disk.
      if (outcome.path.empty()) return void(is_due_ = true);
      pace_.on_ended(outcome.written.has_value(), read_boot_clock());
      if (!outcome.written) return on_base_failed(outcome.written.error().message());
      // The increment that was to follow it has been lost meanwhile.
      if (is_due_) return drop(outcome);
      take_first_base(next, outcome.path);
    });
  }

  void take_first_base(Manifest next, const std::string& base) {
    keeper_.settle_copy(next);
    persist(next, base, [this] {
      if (is_due_ || awaits_data_) return;  // of data that have been replaced meanwhile
      keeper_.forget_replaced();
      phase_ = Phase::kOn;
      has_had_base_ = true;
      tries_ = 0;
      tried_.reset();
      stream_.on_base_written();
      note_trouble({});
    });
  }

  // The file takes no more, and what it lacks is among the data. A new base may have room where it ends: then
  // the stream goes on behind that. If not, or if the file can be written again before, it stays.
  bool rewrite_in_trouble() {
    const ReplOffset from = stream_.end_of_stream();
    const int db = parts_.replication.selected_db();
    const bool is_snapshot = parts_.snapshots.base_is_snapshot();
    return parts_.snapshots
        .rewrite_base(folder_->path(),
                      [this, from, db, is_snapshot, round = ++round_](const Snapshots::FileOutcome& outcome) {
                        if (round != round_) return drop(outcome);
                        pace_.on_ended(outcome.written.has_value(), read_boot_clock());
                        if (!outcome.written) return;
                        if (phase_ != Phase::kOn) return drop(outcome);
                        // It could be written again, if only for a while.
                        scheduled_ = stream_.settle(false).has_value() || stream_.has_passed(from);
                        if (scheduled_ || phase_ != Phase::kOn) return drop(outcome);
                        Manifest next = *manifest_;
                        const ListedFile file = next.add_increment();
                        auto increment = make_increment(folder_->path_of(file), db);
                        if (!told(increment ? Result<void>() : increment.error())) return drop(outcome);
                        tried_ = file;
                        (void)next.replace_base(is_snapshot, 1);
                        phase_ = Phase::kBeginning;
                        ++tries_;
                        stream_.start_over_in(std::move(*increment), from);
                        take_first_base(next, outcome.path);
                      })
        .has_value();
  }

  // What is on its way to the disk is not waited for: the node would answer nobody meanwhile.
  Rewrite rewrite_when_quiet() {
    if (!stream_.is_at_work()) return start_rewrite() ? Rewrite::kStarted : Rewrite::kFailed;
    awaits_quiet_ = true;
    stream_.when_quiet([this] {
      awaits_quiet_ = false;
      is_busy() ? void(scheduled_ = true) : void(start_rewrite());
    });
    return Rewrite::kScheduled;
  }

  bool start_rewrite() {
    if (phase_ == Phase::kBeginning) return false;  // a base comes anyway
    if (phase_ == Phase::kOff) {
      const bool started = rewrite_alone();
      if (!started) keeper_.release();
      return started;
    }
    keep_put_there();
    if (!stream_.trouble().empty()) return rewrite_in_trouble();
    if (!told(stream_.settle(false))) return false;
    Manifest next = *manifest_;
    const EndedBase base{.file = {},
                         .is_snapshot = parts_.snapshots.base_is_snapshot(),
                         .increments_before = next.increments().size()};
    auto child =
        parts_.snapshots.rewrite_base(folder_->path(),
                                      [this, base, round = ++round_](const Snapshots::FileOutcome& outcome) {
                                        if (round != round_) return drop(outcome);
                                        base_ended_ = base;
                                        base_ended_->file = outcome;
                                        take_base();
                                      });
    if (!child) return false;
    const std::string path = folder_->path_of(next.add_increment());
    switches_ = true;
    stream_.go_on_in(
        [folder = *folder_, next, path,
         db = parts_.replication.selected_db()]() -> Result<std::unique_ptr<Increment>> {
          auto made = make_increment(path, db);
          if (!made) return made;
          if (auto written = folder.write(next); !written) return written.error();
          return made;
        },
        [this, next, round = round_](const Result<void>& switched) {
          switches_ = false;
          if (round != round_) return;
          if (switched) {
            manifest_ = next;
            note_closed_size();
          } else {
            (void)told(switched);
            pace_.on_ended(false, read_boot_clock());
            ++round_;
            base_ended_.reset();
            parts_.snapshots.kill_child();
          }
          take_base();
        });
    return true;
  }

  // The child has ended, and what came meanwhile goes into a new increment: whichever comes last.
  void take_base() {
    if (switches_ || !base_ended_) return;
    const EndedBase base = *std::exchange(base_ended_, std::nullopt);
    pace_.on_ended(base.file.written.has_value(), read_boot_clock());
    if (!base.file.written) return;
    Manifest next = *manifest_;
    (void)next.replace_base(base.is_snapshot, next.increments().size() - base.increments_before);
    keeper_.settle_copy(next);
    persist(next, base.file.path, [] {});
  }

  // What was begun and came to nothing takes no room, unless the manifest on the disk has it after all.
  static void remove_unnamed(const AppendFolder& folder, const ListedFile& file) {
    const auto manifest = folder.read();
    if (!manifest || (*manifest && (*manifest)->names(file.name))) return;
    std::error_code ignored;
    fs::remove(folder.path_of(file), ignored);
  }

  // Nobody wants it any more.
  static void drop(const Snapshots::FileOutcome& outcome) {
    std::error_code ignored;
    if (outcome.written) fs::remove(outcome.path, ignored);
  }

  // With the file switched off: for whoever will start with it.
  bool rewrite_alone() {
    if (!told(take_folder())) return false;
    auto found = folder_->read();
    if (!found) return told(found.error()).has_value();
    keep_strange(*found);
    Manifest next = found->value_or(folder_->empty_manifest());
    if (!*found && !folder_->write(next)) return false;
    (void)next.replace_base(parts_.snapshots.base_is_snapshot(), 0);
    return parts_.snapshots
        .rewrite_base(folder_->path(),
                      [this, next, round = ++round_](const Snapshots::FileOutcome& outcome) mutable {
                        if (round != round_) return drop(outcome);
                        pace_.on_ended(outcome.written.has_value(), read_boot_clock());
                        if (outcome.written) keeper_.settle_copy(next);
                        if (outcome.written) persist(next, outcome.path, [] {});
                        if (!outcome.written && phase_ == Phase::kOff) keeper_.release();
                      })
        .has_value();
  }

  // What it says holds once it is on the disk, with the base that was written to `base`; then what it no
  // longer needs goes.
  void persist(const Manifest& next, const std::string& base, std::function<void()> done) {
    struct Work {
      Manifest manifest;
      Result<void> outcome;
    };
    persists_ = true;
    auto work = std::make_shared<Work>(Work{next, {}});
    parts_.jobs.submit(
        [folder = *folder_, work, base, keeps_history = parts_.config->aof_disable_auto_gc] {
          std::error_code failed;
          fs::rename(base, folder.path_of(*work->manifest.base()), failed);
          work->outcome = failed ? Error(failed.message()).within(base) : folder.write(work->manifest);
          if (!work->outcome) remove_unnamed(folder, *work->manifest.base());
          if (!work->outcome || keeps_history || work->manifest.history().empty()) return;
          folder.remove(work->manifest.history());
          work->manifest.forget_history();
          (void)folder.write(work->manifest);
        },
        [this, work, round = round_, done = std::move(done)] {
          persists_ = false;
          if (round != round_) return;
          if (phase_ == Phase::kOff) keeper_.release();
          if (!work->outcome) {
            parts_.logger.warning(fmt::format("Can't rewrite the AOF: {}", work->outcome.error().message()));
            pace_.on_ended(false, read_boot_clock());
            if (phase_ == Phase::kBeginning) on_base_failed(work->outcome.error().message());
            return;
          }
          if (phase_ != Phase::kOff) {
            manifest_ = work->manifest;
            note_sizes();
          } else {
            left_ = folder_->fingerprint(work->manifest);
          }
          parts_.logger.notice("Background AOF rewrite finished successfully");
          done();
        });
  }

  Parts parts_;
  std::function<void()> changed_;
  std::optional<AppendFolder> folder_;
  FolderKeeper keeper_;  // has it as long as it is ours
  std::optional<Manifest> manifest_;
  std::optional<Manifest> replaced_;  // of the start: its data is not the node's any more
  std::uint64_t left_ = 0;            // the files, when they were written last and the file was switched off
  std::string secret_;                // of the file that was loaded last
  std::string edit_line_;
  FolderLoading loading_;
  StreamAsides asides_;
  StreamToFile stream_;
  append_only::RewritePace pace_;
  std::uint64_t told_failures_ = 0;
  Phase phase_ = Phase::kOff;
  std::uint64_t round_ = 0;  // what was begun before the last one is nobody's any more
  std::uint64_t tries_ = 0;
  std::optional<ListedFile> tried_;  // the increment of the last one, which no manifest has yet
  MonoTime failed_at_{};
  std::uint64_t room_ = 0;     // on the disk then
  bool has_had_base_ = false;  // since it was switched on
  bool is_due_ = false;        // the first base is still to be begun
  std::string cannot_begin_;   // why not; empty: it can, or need not
  bool scheduled_ = false;
  bool awaits_data_ = false;   // a primary's: the old is gone, the new not there yet
  bool awaits_quiet_ = false;  // a rewrite, for what is on its way to the disk
  bool switches_ = false;      // to another increment
  bool persists_ = false;      // a manifest
  std::optional<EndedBase> base_ended_;
  MonoTime retry_at_{};
  std::uint64_t closed_size_ = 0;
  std::uint64_t base_size_ = 0;
};

AppendOnly::AppendOnly(Parts parts, std::function<void()> changed)
    : state_(std::make_unique<State>(parts, std::move(changed))) {}
AppendOnly::~AppendOnly() = default;

void AppendOnly::load(std::function<void(Loaded)> done) { state_->load(std::move(done)); }
Result<void> AppendOnly::begin(const std::string& dump) { return state_->begin(dump); }
Result<void> AppendOnly::apply_settings() { return state_->apply_settings(); }
Result<void> AppendOnly::finish(bool may_lack) { return state_->finish(may_lack); }
bool AppendOnly::is_stuck() const { return state_->stream().is_stuck(); }
void AppendOnly::before_new_data(const DataReplacement& by) { state_->before_new_data(by); }
void AppendOnly::on_stream_restarts() { state_->on_stream_restarts(); }
void AppendOnly::on_new_data() { state_->begin_anew_later(); }
void AppendOnly::on_end_of_turn() { state_->on_end_of_turn(); }
void AppendOnly::on_cron(MonoTime now) { state_->on_cron(now); }
const std::string& AppendOnly::trouble() const { return state_->trouble(); }
bool AppendOnly::hides_changes() const { return state_->stream().hides_changes(); }
bool AppendOnly::shows_change(int db, const Command& command,
                              std::span<const std::string_view> arguments) const {
  return state_->stream().shows_change(db, command, arguments);
}
bool AppendOnly::is_being_replaced() const { return state_->is_being_replaced(); }
AppendOnlyFacts AppendOnly::append_only_facts() { return state_->facts(); }
AppendOnly::Rewrite AppendOnly::rewrite(bool later) { return state_->rewrite(later); }
Result<void> AppendOnly::reload_append_only() { return state_->reload(); }

}  // namespace skein
