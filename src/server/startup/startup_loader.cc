#include "startup_loader.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/clock.h>
#include <skein/command/node_facts.h>
#include <skein/config/config.h>
#include <skein/disk/dump_target.h>
#include <skein/disk/leftovers.h>
#include <skein/keyspace/keyspace.h>
#include <skein/persist/rdb_loader.h>
#include <skein/server/append_only/unloaded_data.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/replication.h>
#include <skein/server/sentinel/sentinel_handover.h>
#include <skein/server/snapshots/snapshots.h>

#include "backlog_file.h"
#include "loaded_files.h"
#include "resharding/loaded_keys.h"
#include "roles/role.h"
#include "slots_with_keys.h"
#include "sync_file.h"

namespace skein {

void StartupLoader::prepare() {
  const Settings& settings = parts_.config.settings();
  remove_unfinished_dumps(settings.dir, settings.dbfilename);
  if (const DumpTarget place(parts_.snapshots.path()); place.kind() == DumpTarget::Kind::kOwnLink)
    remove_unfinished_dumps(place.directory(), place.file().substr(place.directory().size()));
  if (parts_.role.is_sentinel()) return;
  parts_.snapshots.look_at_place();
  parts_.replication.replicas().load_oldest_peer();
}

void StartupLoader::remove_unfinished_dumps(const std::string& folder, std::string_view dump) {
  for (const Leftover& file : remove_leftovers(folder, dump)) {
    parts_.log.notice(fmt::format("Removed {}, {} bytes, an incomplete file left by a killed process",
                                  file.name, file.bytes));
  }
}

void StartupLoader::load(Done done) {
  done_ = std::move(done);
  if (parts_.role.is_sentinel()) return done_({});
  parts_.sentinels.write_fence().load();
  // This also repairs a bind-mounted RDB file whose save was interrupted by a crash.
  const std::string rdb = parts_.config->dbfilename.empty() ? "" : parts_.snapshots.find_dump();
  // A file that cannot be examined counts as present, so that loading reports the error.
  struct stat status {};
  const bool has_rdb = !rdb.empty() && (::stat(rdb.c_str(), &status) == 0 || errno != ENOENT);
  const MonoTime begun = read_boot_clock();
  parts_.append_only.load(has_rdb, [this, rdb, begun](const AppendOnly::Loaded& loaded) {
    switch (loaded.source) {
      case StartupSource::kNothing: return finish({});
      case StartupSource::kRdb:
        return parts_.sync_file.admit_at_startup(starts_as_replica()) ? load_rdb(rdb) : finish({});
      case StartupSource::kAof: return on_aof_loaded(loaded, begun);
    }
  });
}

// Gives the loaded data its rank. `file` needs only what is known from loading.
void StartupLoader::restore_position(RdbFacts facts, LoadedFile file) {
  if (facts.position()) file.position = facts.replication ? PositionUse::kResume : PositionUse::kRank;
  file.as_replica = starts_as_replica();
  const PositionUse use = decide_position_use(file);
  if (use == PositionUse::kRank && facts.replication)
    facts.unsealed_end = std::exchange(facts.replication, std::nullopt);
  if (use != PositionUse::kNone) parts_.replication.on_loaded(facts, file.as_replica);
}

void StartupLoader::on_aof_loaded(const AppendOnly::Loaded& loaded, MonoTime begun) {
  parts_.turn.begin();
  if (!loaded.outcome) {
    // Leave the AOF unchanged, so that the operator can decide how to repair it.
    done_(Error(fmt::format("Fatal error loading the append-only file: {}. Exiting.",
                            loaded.outcome.error().message())));
    return;
  }
  parts_.loaded_files.on_aof_loaded(loaded.was_edited);
  restore_position(parts_.loaded_files.with_recorded_ancestry(loaded.facts), {});
  parts_.log.notice(fmt::format("DB loaded from append only file: {:.3f} seconds",
                                std::chrono::duration<double>(read_boot_clock() - begun).count()));
  if (parts_.keyspace.total_keys() > 0) warn_unloaded_rdb();
  finish({});
}

// Completes loading and opens the AOF for new writes. `dump` is the RDB file that was loaded, or empty if
// none was.
void StartupLoader::finish(const std::string& dump, bool can_be_base) {
  if (parts_.keyspace.total_keys() == 0) {
    // SyncFile has already explained why an outdated file was not loaded.
    const std::string path = parts_.snapshots.path();
    warn_unloaded_data(parts_.snapshots.dumps().origin_of(path) == DumpOrigin::kOutdatedSync ? path : dump);
  }
  if (parts_.keyspace.total_keys() > 0 && parts_.config->cluster_witness) {
    return done_(Error(
        "cluster-witness is set, but the data files have keys. Start the witness in an empty directory. Exiting."));
  }
  parts_.backlog_file.load();
  Result<void> outcome =
      parts_.role.is_in_cluster()
          ? claim_slots_with_keys(parts_.role.cluster(), parts_.keyspace, parts_.facts.now, parts_.log)
          : Result<void>{};
  if (outcome && parts_.config->appendonly) {
    if (auto begun = parts_.append_only.begin(can_be_base ? dump : ""); !begun)
      outcome = Error(
          fmt::format("Fatal error opening the AOF for writing: {}. Exiting.", begun.error().message()));
  }
  if (outcome) parts_.loaded_files.on_loaded();
  if (outcome && parts_.role.is_in_cluster() && parts_.config->cluster_enabled)
    parts_.loaded_keys.on_loaded(dump);
  done_(outcome);
}

void StartupLoader::warn_unloaded_data(const std::string& dump) {
  const auto found = find_unloaded_data(parts_.config.settings(), dump);
  if (found.empty()) return;
  parts_.log.warning(fmt::format(
      "Starting with an empty dataset. Found data files that the configuration does not refer to; they were not loaded or modified: {}. Check "
      "'appendonly', 'dbfilename', 'appenddirname' and 'appendfilename'.",
      fmt::join(found, ", ")));
}

// Warns if the AOF was loaded and there is also an RDB file that is not known to be this server's. An
// operator may have copied that file into `dir`, expecting it to be restored.
void StartupLoader::warn_unloaded_rdb() {
  const std::string dump = parts_.snapshots.path();
  if (parts_.config->dbfilename.empty() || !parts_.snapshots.dumps().is_foreign(dump)) return;
  parts_.log.warning(fmt::format(
      "{} was not loaded. It was copied here, or saved by another server or with the AOF off, but with "
      "'appendonly yes' the data is loaded from '{}'. To load the RDB file instead, run "
      "SHUTDOWN NOSAVE, move that directory away, and restart. That discards the current data.",
      dump, parts_.config->appenddirname));
}

bool StartupLoader::starts_as_replica() const {
  return parts_.role.is_in_cluster() ? parts_.role.is_replica() : !parts_.config->replicaof.host.empty();
}

// A replica keeps expired keys. It resumes replication at the RDB file's offset, and its primary may have
// extended their TTL since then. So does a cluster primary with replicas, because recovery may demote it.
bool StartupLoader::keeps_expired_keys() const {
  return starts_as_replica() || parts_.config->follows_group ||
         (parts_.role.is_in_cluster() && !parts_.role.cluster().node().topology().replicas_of(kSelf).empty());
}

// Returns whether this primary has dropped all keys of the file as expired, or is going to.
bool StartupLoader::has_only_expired_keys(const Loading::Loaded& loaded) const {
  if (loaded.keys == 0) return loaded.expired > 0;
  if (starts_as_replica() || !keeps_expired_keys()) return false;
  std::uint64_t expired = 0;
  for (int i = 0; i < parts_.keyspace.count(); ++i) {
    const Database& db = parts_.keyspace.db(i);
    if (db.expiring() < db.size()) return false;
    db.for_each([&](const Entry& entry) { expired += entry.expired_at(parts_.facts.now.wall) ? 1 : 0; });
  }
  return expired == loaded.keys;
}

DataStamp StartupLoader::header_stamp() const {
  const RdbFacts* header = is_loading_rdb_ ? parts_.loading.file_facts() : nullptr;
  if (header == nullptr) return {};
  const auto& position = header->position();
  return position ? DataStamp{position->id, position->offset, position->offset} : DataStamp{};
}

void StartupLoader::load_rdb(const std::string& path) {
  const MonoTime begun = read_boot_clock();
  parts_.loaded_files.before_rdb_loads();
  is_loading_rdb_ = true;
  const bool drops_expired = parts_.keyspace.context().rules.delete_expired && !keeps_expired_keys();
  parts_.loading.load_file(path,
                           {.now = read_wall_clock(),
                            .drop_expired = drops_expired,
                            .owed_removals = drops_expired ? parts_.config->repl_backlog_size : 0,
                            .verify_checksum = parts_.config->rdbchecksum,
                            .allows_scraps = true,
                            .skips_unsupported = parts_.config->rdb_skip_unsupported},
                           [this, path, begun](const Loading::Loaded& loaded) {
                             on_loaded(path, loaded, begun);
                           });
}

void StartupLoader::on_loaded(const std::string& dump, const Loading::Loaded& loaded, MonoTime begun) {
  is_loading_rdb_ = false;
  parts_.turn.begin();
  if (!loaded.outcome) {
    // Leave the RDB file unchanged, so that the operator can decide how to repair it.
    done_(Error(fmt::format("Fatal error loading the DB: {}. Exiting.", loaded.outcome.error().message())));
    return;
  }
  const bool is_whole = loaded.skipped.empty();
  if (const auto kept = is_whole ? Result<void>() : parts_.snapshots.keep_original(dump); !kept) {
    done_(Error(
        fmt::format("Fatal error keeping a backup of {}, whose unsupported keys were skipped: {}. Exiting.",
                    dump, kept.error().message())));
    return;
  }
  if (!loaded.facts.writer.empty())
    parts_.log.notice(fmt::format("Loading RDB produced by version {}", loaded.facts.writer));
  if (loaded.facts.created.value > 0) {
    parts_.log.notice(
        fmt::format("RDB age {} seconds",
                    std::max<std::int64_t>(0,
                                           (parts_.facts.now.wall - loaded.facts.created).count() / 1000)));
  }
  if (loaded.facts.used_memory > 0) {
    parts_.log.notice(fmt::format("RDB memory usage when created {:.2f} Mb",
                                  static_cast<double>(loaded.facts.used_memory) / (1024 * 1024)));
  }
  parts_.log.notice(
      fmt::format("Done loading RDB, keys loaded: {}, keys expired: {}.", loaded.keys, loaded.expired));
  if (loaded.scraps > 0)
    parts_.log.warning(
        fmt::format("{} has {} bytes after the end of the RDB data. They were ignored", dump, loaded.scraps));
  // Mark the RDB file as safe to overwrite, unless all its keys had expired or it has a lot of trailing data.
  // In those cases the next save keeps a backup copy, which the operator can inspect.
  if (!has_only_expired_keys(loaded) && loaded.scraps <= RdbLoadOptions::kFewScraps)
    parts_.snapshots.dumps().claim(dump);
  auto& owed = parts_.keyspace.context().owed.removals;
  parts_.sync_file.watch();
  restore_position(loaded.facts, {.is_whole = is_whole, .has_unsent_expiry = owed.size() != loaded.expired});
  if (is_whole && !parts_.config->appendonly) parts_.append_only.on_rdb_loaded();
  starts_as_replica() ? owed.clear() : parts_.replication.tell_owed_removals();
  parts_.log.notice(fmt::format("DB loaded from disk: {:.3f} seconds",
                                std::chrono::duration<double>(read_boot_clock() - begun).count()));
  // An RDB file with trailing bytes cannot become the AOF base, because those bytes would be parsed as
  // commands.
  finish(dump, loaded.scraps == 0 && is_whole);
}

}  // namespace skein
