#include <skein/server/replication/full_sync.h>

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <utility>

#include <fmt/format.h>

#include <skein/base/memory.h>
#include <skein/config/config.h>
#include <skein/disk/directory_sync.h>
#include <skein/disk/file_mode.h>
#include <skein/disk/leftovers.h>
#include <skein/disk/write_out.h>
#include <skein/server/clients/turn.h>
#include <skein/server/log/log.h>
#include <skein/server/process/job_thread.h>
#include <skein/server/snapshots/snapshots.h>

namespace skein {

namespace {

// Writing out is begun this often, so that the last fsync finds little left. As redis.
constexpr std::uint64_t kFlushEvery = 8ULL * 1024 * 1024;

FullSync::Way way_without_file(const Keyspace& keyspace) {
  return keyspace.total_keys() == 0 ? FullSync::Way::kEmpty : FullSync::Way::kBeside;
}

FullSync::Way choose_way(DisklessLoad load, const Keyspace& keyspace) {
  switch (load) {
    case DisklessLoad::kSwapdb: return FullSync::Way::kBeside;
    case DisklessLoad::kOnEmptyDb:
      return keyspace.total_keys() == 0 ? FullSync::Way::kEmpty : FullSync::Way::kFile;
    case DisklessLoad::kDisabled: break;
  }
  return FullSync::Way::kFile;
}

// Why no received file can become the dump; empty: one can. A full disk is no such reason: it may have room
// again soon, and memory may have none for two data sets.
std::string refuse_file(const DumpTarget& place) {
  if (place.kind() == DumpTarget::Kind::kMounted)
    return fmt::format("{} is mounted as a single file", place.file());
  if (can_write_directory(place.directory())) return {};
  return fmt::format("{} cannot be written", place.directory());
}

}  // namespace

FullSync::FullSync(Parts parts, const Source& source, UnixMillis now)
    : parts_(parts),
      source_(source),
      now_(now),
      place_(parts_.snapshots.path()),
      way_(source.prefers_file ? Way::kFile
                               : choose_way(parts_.config->repl_diskless_load, parts_.keyspace)) {}

FullSync::~FullSync() {
  if (stage_ == Stage::kLoading) parts_.loading.abandon();
  if (stage_ != Stage::kOver && began_foreign_) {
    if (way_ == Way::kEmpty) parts_.node.free_later(empty_keyspace());
    parts_.loading.end_foreign(0, 0);
  }
  loader_.reset();
  if (beside_ != nullptr) parts_.node.free_later(beside_->flush(-1));
  file_ = {};
  remove_file();
  if (!old_data_.empty()) ::unlink(old_data_.c_str());
}

Result<void> FullSync::begin() {
  if (const std::string why = way_ == Way::kFile ? refuse_file(place_) : ""; !why.empty()) {
    way_ = way_without_file(parts_.keyspace);
    parts_.logger.warning(
        fmt::format("{}: loading the RDB directly from the socket, as with 'repl-diskless-load {}'", why,
                    way_ == Way::kEmpty ? "on-empty-db" : "swapdb"));
  }
  parts_.logger.notice(
      source_.length ? fmt::format("MASTER <-> REPLICA sync: receiving {} bytes from master {}",
                                   *source_.length, way_ == Way::kFile ? "to disk" : "to parser")
                     : fmt::format("MASTER <-> REPLICA sync: receiving streamed RDB from master with EOF {}",
                                   way_ == Way::kFile ? "to disk" : "to parser"));
  // A replica leaves removing what has expired to its primary; a sum is always checked.
  const KeyspaceContext& context = parts_.keyspace.context();
  const RdbLoadOptions options{.now = now_,
                               .drop_expired = false,
                               .verify_checksum = true,
                               .databases = context.rules.cluster_mode ? 1 : parts_.keyspace.count()};
  Keyspace* into = nullptr;
  if (way_ == Way::kFile) {
    if (auto opened = open_file(); !opened) return opened;
  } else if (way_ == Way::kBeside) {
    beside_ = std::make_unique<Keyspace>(parts_.keyspace.count(), context.rules.cluster_mode,
                                         context.rules.hash_seed);
    beside_->context().rules.access = context.rules.access;
    beside_->context().rules.values = context.rules.values;
    beside_->context().now = now_;
    beside_->context().rules.delete_expired = false;
    into = beside_.get();
  } else {
    end_snapshot();
    into = &parts_.keyspace;
  }
  loader_ = std::make_unique<RdbLoader>(into, options);
  if (way_ != Way::kFile) {
    parts_.logger.notice("MASTER <-> REPLICA sync: Loading DB in memory");
    began_foreign_ = true;
    parts_.loading.begin_foreign(way_ == Way::kBeside && source_.is_same_history, source_.length.value_or(0));
  }
  return {};
}

Result<void> FullSync::take(std::string_view bytes) {
  if (way_ == Way::kFile) {
    if (auto written = write(bytes); !written) return written;
  }
  const auto uncounted = parts_.keyspace.context().unsaved.uncounted();
  auto taken = loader_->feed(bytes);
  if (began_foreign_) parts_.loading.note_foreign(loader_->offset());
  if (!taken) return refuse(taken.error());
  return {};
}

Error FullSync::refuse(const Error& error) {
  const bool cannot_hold = loader_->cannot_hold();
  trouble_ = cannot_hold ? SyncFailure::kCannotHold : SyncFailure::kDamaged;
  return error.within(cannot_hold ? "the data set cannot be held here" : "the data set is damaged");
}

void FullSync::complete(std::function<void(Installed)> done) {
  done_ = std::move(done);
  if (const auto finished = loader_->finish(); !finished) {
    const Error why = refuse(finished.error());
    end({.outcome = why, .facts = {}, .trouble = trouble_});
    return;
  }
  if (!parts_.node.plan_replacement(
          {source_.id, source_.offset, loader_->loaded(), loader_->facts(), way_ == Way::kEmpty}))
    return install();
  parts_.logger.notice("Saving a copy of this node's data before the full sync replaces it.");
  end_snapshot();
  const auto on_saved = [self = weak_from_this()](const Snapshots::FileOutcome& saved) {
    if (const auto sync = self.lock()) {
      // A shutdown cancels the snapshot. The old data must then stay, and any other cause leads to a retry.
      if (saved.path.empty())
        return sync->end({.outcome = Error("the copy of the old data was interrupted")});
      if (saved.written) sync->old_data_ = saved.path;
      sync->on_old_data_saved();
    } else if (saved.written) {
      ::unlink(saved.path.c_str());
    }
  };
  if (!parts_.snapshots.snapshot_to_file(parts_.snapshots.own_form(), true, on_saved)) install();
}

// A script that has started meanwhile must finish before the data is replaced.
void FullSync::on_old_data_saved() {
  if (!parts_.turn.is_held()) return install();
  parts_.turn.postpone([self = weak_from_this()] {
    if (const auto sync = self.lock()) sync->on_old_data_saved();
  });
}

void FullSync::install() {
  if (way_ == Way::kFile) return sync_file();
  // A dump that is newer than the append-only folder's note counts as one of the new data.
  end_snapshot();
  // Saved over later, the old dump would be known as this server's own.
  if (auto kept = keep_old_files(DumpTarget(parts_.snapshots.path()).file()); !kept)
    parts_.logger.warning(kept.error().message());
  parts_.node.before_new_data({.is_in_dump = false});
  if (way_ == Way::kBeside) swap_in();
  // Nothing on disk knows of these keys yet.
  parts_.keyspace.context().unsaved.on_received(loader_->loaded());
  parts_.loading.tell_remarks("The primary's data set", *loader_);
  Installed installed{.outcome = {}, .facts = loader_->facts()};
  stage_ = Stage::kOver;
  parts_.loading.end_foreign(loader_->loaded(), loader_->expired());
  end(std::move(installed));
}

// The second keyspace has the same seed, so entries keep their places.
void FullSync::swap_in() {
  parts_.logger.notice("MASTER <-> REPLICA sync: Swapping active DB with loaded DB");
  const auto uncounted = parts_.keyspace.context().unsaved.uncounted();
  parts_.node.free_later(parts_.keyspace.flush(-1));
  for (int i = 0; i < parts_.keyspace.count(); ++i) parts_.keyspace.db(i).swap_content(beside_->db(i));
  parts_.logger.notice("MASTER <-> REPLICA sync: Discarding old DB in background");
}

// A snapshot would bring the old data back to disk, or cost twice the memory, for nothing.
void FullSync::end_snapshot() {
  if (!parts_.snapshots.is_running()) return;
  parts_.logger.notice("Replica is about to load its primary's dataset: stopping the running snapshot.");
  parts_.snapshots.cancel();
}

Result<void> FullSync::open_file() {
  // Whole paths: `dir` may change meanwhile.
  directory_ = place_.directory();
  dump_ = place_.file();
  const std::int64_t unix_seconds = now_.value / 1000;
  for (int attempt = 0; attempt < 5; ++attempt) {
    temporary_ = fmt::format("{}temp-{}.{}.rdb", directory_, unix_seconds + attempt, ::getpid());
    file_ = Descriptor(
        ::open(temporary_.c_str(), O_CREAT | O_WRONLY | O_EXCL | O_CLOEXEC, successor_mode(dump_)));
    if (file_.is_open()) {
      hold_unfinished(file_.get());
      // Without a name of its own it is loaded from where it is, and goes with this object.
      if (parts_.config->dbfilename.empty()) dump_ = temporary_;
      return {};
    }
    if (errno != EEXIST) break;
  }
  const Error error = system_error(
      fmt::format("Opening the temp file {} needed for MASTER <-> REPLICA synchronization", temporary_));
  temporary_.clear();
  return error;
}

Result<void> FullSync::write(std::string_view bytes) {
  if (!write_all(file_.get(), bytes)) {
    return system_error(
        "Write error or short write writing to the DB dump file needed for MASTER <-> REPLICA synchronization");
  }
  written_ += bytes.size();
  if (written_ - flushed_ >= kFlushEvery) {
    if (auto begun = write_out(file_.get(), flushed_, written_, WriteOut::kBegin); !begun) return begun;
    flushed_ = written_;
  }
  return {};
}

// Waiting for the disk is another thread's. The file stays ours until it is renamed.
void FullSync::sync_file() {
  stage_ = Stage::kSyncing;
  // The thread has a descriptor of its own, as this sync may be given up meanwhile.
  const int descriptor = ::fcntl(file_.get(), F_DUPFD_CLOEXEC, 0);
  auto result = std::make_shared<Result<void>>();
  parts_.jobs.submit(
      [descriptor, result] {
        if (descriptor < 0 || ::fsync(descriptor) != 0) *result = system_error("fsync");
        if (descriptor >= 0) ::close(descriptor);
      },
      [self = weak_from_this(), result] {
        if (const auto sync = self.lock()) sync->on_synced(*result);
      });
}

void FullSync::on_synced(const Result<void>& synced) {
  if (stage_ != Stage::kSyncing) return;
  file_ = {};
  auto ready = synced;
  if (ready) {
    end_snapshot();
    ready = keep_old_files(dump_);
  }
  if (ready) ready = rename_file();
  if (!ready) {
    end({.outcome = ready.error()});
    return;
  }
  replace_data();
}

Result<void> FullSync::keep_old_files(const std::string& dump) {
  if (auto kept = parts_.node.keep_old_data(old_data_); !kept) return kept;
  return parts_.config->dbfilename.empty() ? Result<void>() : parts_.snapshots.make_room(dump);
}

Result<void> FullSync::rename_file() {
  if (dump_ == temporary_) return {};
  // While it is open its blocks are not freed: that can take long, and waits for the thread.
  const int old = ::open(dump_.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  place_.mark_as_own(temporary_);
  const bool renamed = ::rename(temporary_.c_str(), dump_.c_str()) == 0;
  const Error error = system_error(
      fmt::format("Failed trying to rename the temp DB into {} in MASTER <-> REPLICA synchronization",
                  dump_));
  parts_.jobs.submit([old] {
    if (old >= 0) ::close(old);
  });
  if (!renamed) return error;
  parts_.snapshots.dumps().record(place_.name(), DumpOrigin::kFullSync);
  temporary_.clear();
  sync_name();
  return {};
}

void FullSync::sync_name() {
  auto synced = std::make_shared<Result<void>>();
  const auto sync = [synced, directory = directory_] { *synced = sync_directory(directory); };
  const auto tell = [synced, &logger = parts_.logger] {
    if (*synced) return;
    logger.warning(fmt::format(
        "Could not fsync the directory, so a power failure may restore the RDB from before this full sync: {}",
        synced->error().message()));
  };
  if (!parts_.config->appendonly) return parts_.jobs.submit(sync, tell);
  // The append-only folder is going to say that the dump has the data.
  sync();
  tell();
}

// The old tables are freed on the helper thread in any case. Unless replica-lazy-flush says
// that there is memory for both, or the new data is small, loading waits for that; nobody sees the empty
// keyspace.
void FullSync::replace_data() {
  parts_.node.before_new_data({.is_in_dump = dump_ != temporary_});
  // The loader that checked the file holds a hash of every key.
  parts_.jobs.submit([checker = std::shared_ptr(std::move(loader_))]() mutable { checker.reset(); });
  parts_.logger.notice("MASTER <-> REPLICA sync: Flushing old data");
  auto old = empty_keyspace();
  if (parts_.config->replica_lazy_flush || old.empty() || is_small()) {
    parts_.node.free_later(std::move(old));
    load_file();
    return;
  }
  stage_ = Stage::kEmptying;
  began_foreign_ = true;
  parts_.loading.begin_foreign(false, written_);
  // A job must be copyable.
  auto box = std::make_shared<std::vector<DetachedTables>>(std::move(old));
  const auto free_old_data = [box] {
    box->clear();
    // The new data would not reuse all of these pages, and the allocator would keep them for several seconds.
    give_back_unused_memory();
  };
  parts_.jobs.submit(free_old_data, [self = weak_from_this()] {
    const auto sync = self.lock();
    if (sync == nullptr || sync->stage_ != Stage::kEmptying) return;
    sync->began_foreign_ = false;
    sync->parts_.loading.end_foreign(0, 0);
    sync->load_file();
  });
}

// There before anybody could hear that it is being loaded; and there is memory for so little.
bool FullSync::is_small() const {
  constexpr std::uint64_t kAtOnce = 256UL * 1024;
  return written_ <= kAtOnce && parts_.config->key_load_delay == 0;
}

void FullSync::load_file() {
  stage_ = Stage::kLoading;
  parts_.logger.notice("MASTER <-> REPLICA sync: Loading DB in memory");
  const RdbLoadOptions options{.now = now_, .drop_expired = false, .verify_checksum = true};
  if (is_small()) return on_loaded(parts_.loading.load_file_now(dump_, options));
  parts_.loading.load_file(dump_, options, [self = weak_from_this()](Loading::Loaded loaded) {
    if (const auto sync = self.lock()) sync->on_loaded(std::move(loaded));
  });
}

void FullSync::on_loaded(Loading::Loaded loaded) {
  if (stage_ != Stage::kLoading) return;
  stage_ = Stage::kOver;
  if (!loaded.outcome) {
    // Half of a data set is none.
    parts_.node.free_later(empty_keyspace());
    end({.outcome = loaded.outcome, .facts = {}, .trouble = SyncFailure::kDamaged, .data_lost = true});
    return;
  }
  parts_.logger.notice(
      fmt::format("Done loading RDB, keys loaded: {}, keys expired: {}.", loaded.keys, loaded.expired));
  const Settings& settings = parts_.config.settings();
  if (settings.rdb_del_sync_files && settings.save.empty() && !settings.appendonly) {
    parts_.logger.notice(
        "Removing the RDB file obtained from the master. This replica has persistence disabled");
    const int old = ::open(dump_.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    ::unlink(dump_.c_str());
    parts_.jobs.submit([old] {
      if (old >= 0) ::close(old);
    });
  }
  end({.outcome = {}, .facts = std::move(loaded.facts)});
}

std::vector<DetachedTables> FullSync::empty_keyspace() {
  const auto uncounted = parts_.keyspace.context().unsaved.uncounted();
  return parts_.keyspace.flush(-1);
}

void FullSync::remove_file() {
  if (!temporary_.empty()) ::unlink(std::exchange(temporary_, {}).c_str());
}

void FullSync::end(Installed installed) {
  const auto done = std::exchange(done_, {});
  if (done) done(std::move(installed));
}

}  // namespace skein
