// The data on disk: loading it at start, what a snapshot says beside its keys, the last save.
#include "daemon.h"

#include <sys/stat.h>

#include <cerrno>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/clock.h>
#include <skein/base/memory.h>
#include <skein/disk/leftovers.h>
#include <skein/server/append_only/unloaded_data.h>
#include <skein/server/process/process.h>

namespace skein {

void Daemon::remove_unfinished_dumps(const std::string& folder, std::string_view dump) {
  for (const Leftover& file : remove_leftovers(folder, dump)) {
    log_.notice(fmt::format("Removed {}, {} bytes, which a process that was killed had not finished",
                            file.name, file.bytes));
  }
}

void Daemon::load_data() {
  if (is_sentinel()) return become_ready();
  sentinel_handover_.resignation().load();
  if (!config_->appendonly) return load_dump();
  // A mounted dump that a kill has cut is mended, though nothing is loaded from it.
  if (!config_->dbfilename.empty()) (void)snapshots_.find_dump();
  const MonoTime begun = read_boot_clock();
  append_only_.load(
      [this, begun](const AppendOnly::Loaded& loaded) { on_append_only_loaded(loaded, begun); });
}

void Daemon::on_append_only_loaded(const AppendOnly::Loaded& loaded, MonoTime begun) {
  begin_turn();
  if (!loaded.outcome) {
    // The files stay as they are: whoever runs us decides what becomes of them.
    give_up(fmt::format("Fatal error loading the append-only file: {}. Exiting.",
                        loaded.outcome.error().message()));
    return;
  }
  // Whoever has just switched it on has his data in a dump.
  if (!loaded.found) return loaded.is_lost ? settle_data({}) : load_dump();
  functions_ = loaded.facts.functions;
  replication_.on_loaded(loaded.facts, starts_as_replica());
  log_.notice(fmt::format("DB loaded from append only file: {:.3f} seconds",
                          std::chrono::duration<double>(read_boot_clock() - begun).count()));
  if (keyspace_.total_keys() > 0) tell_unloaded_dump();
  settle_data({});
}

// The data are there, from `dump` if that is a file: what is written from now on is kept.
void Daemon::settle_data(const std::string& dump, bool can_be_base) {
  if (keyspace_.total_keys() == 0) tell_unloaded_data(dump);
  Result<void> settled = cluster_ != nullptr ? claim_held_slots() : Result<void>{};
  if (settled && config_->appendonly) {
    if (auto begun = append_only_.begin(can_be_base ? dump : ""); !begun)
      settled = Error(
          fmt::format("Fatal error beginning the append-only file: {}. Exiting.", begun.error().message()));
  }
  settled ? become_ready() : give_up(settled.error().message());
}

void Daemon::tell_unloaded_data(const std::string& dump) {
  const auto found = find_unloaded_data(config_.settings(), dump);
  if (found.empty()) return;
  log_.warning(fmt::format(
      "This server starts without data. There is some that its settings do not lead to, and it is left as it is: {}. See "
      "'appendonly', 'dbfilename', 'appenddirname' and 'appendfilename'.",
      fmt::join(found, ", ")));
}

// People who restore a backup put it there, and find the data of before.
void Daemon::tell_unloaded_dump() {
  const std::string dump = snapshots_.path();
  if (config_->dbfilename.empty() || snapshots_.dumps().judge(dump) != OldDump::kOfOthers) return;
  log_.warning(fmt::format(
      "{} was put there, or saved by another server or without the append-only file, and is not loaded: with "
      "'appendonly yes' the data come from '{}'. To have what the dump holds instead: "
      "SHUTDOWN NOSAVE, move that folder away, start again.",
      dump, config_->appenddirname));
}

bool Daemon::starts_as_replica() const {
  return cluster_ != nullptr ? cluster_->is_replica() : !config_->replicaof.host.empty();
}

void Daemon::load_dump() {
  if (config_->dbfilename.empty()) return settle_data({});
  const std::string path = snapshots_.find_dump();
  struct stat facts {};
  if (::stat(path.c_str(), &facts) != 0 && errno == ENOENT) return settle_data({});
  const MonoTime begun = read_boot_clock();
  loading_.load_file(path,
                     {.now = read_wall_clock(),
                      .drop_expired = keyspace_.context().delete_expired,
                      .owed_removals = keyspace_.context().delete_expired ? config_->repl_backlog_size : 0,
                      .verify_checksum = config_->rdbchecksum,
                      .allows_scraps = true},
                     [this, path, begun](const Loading::Loaded& loaded) { on_loaded(path, loaded, begun); });
}

void Daemon::on_loaded(const std::string& dump, const Loading::Loaded& loaded, MonoTime begun) {
  begin_turn();
  if (!loaded.outcome) {
    // The file stays as it is: whoever runs us decides what becomes of it.
    give_up(fmt::format("Fatal error loading the DB: {}. Exiting.", loaded.outcome.error().message()));
    return;
  }
  if (!loaded.facts.writer.empty())
    log_.notice(fmt::format("Loading RDB produced by version {}", loaded.facts.writer));
  if (loaded.facts.created.value > 0) {
    log_.notice(fmt::format("RDB age {} seconds",
                            std::max<std::int64_t>(0, (front_.facts.now.wall - loaded.facts.created).count() /
                                                          1000)));
  }
  if (loaded.facts.used_memory > 0) {
    log_.notice(fmt::format("RDB memory usage when created {:.2f} Mb",
                            static_cast<double>(loaded.facts.used_memory) / (1024 * 1024)));
  }
  log_.notice(
      fmt::format("Done loading RDB, keys loaded: {}, keys expired: {}.", loaded.keys, loaded.expired));
  if (loaded.scraps > 0)
    log_.warning(fmt::format("{} has {} bytes behind its end, which are passed over", dump, loaded.scraps));
  // A dump whose keys had all expired, or with much behind its end, may be what somebody wants to look into.
  if ((loaded.keys > 0 || loaded.expired == 0) && loaded.scraps <= RdbLoadOptions::kFewScraps)
    snapshots_.dumps().note(dump, loaded.keys);
  functions_ = loaded.facts.functions;
  auto& owed = keyspace_.context().owed_removals;
  const bool as_replica = starts_as_replica();
  // Replicas that go on where they were have to hear what has expired since. Where the backlog could not tell
  // them all of it they take everything anew.
  if (as_replica || owed.size() == loaded.expired) replication_.on_loaded(loaded.facts, as_replica);
  as_replica ? owed.clear() : replication_.tell_owed_removals();
  log_.notice(fmt::format("DB loaded from disk: {:.3f} seconds",
                          std::chrono::duration<double>(read_boot_clock() - begun).count()));
  // Bytes behind the end of a base would be read as commands.
  settle_data(dump, loaded.scraps == 0);
}

// A cluster's primary whose data are gone, or older than its replicas', must not make them copy that.
void Daemon::hold_back_without_newest_data() {
  if (cluster_ == nullptr) return;
  const auto& loaded = replication_.history().former;
  if (keyspace_.total_keys() == 0) {
    cluster_->node().hold_back_without_data(read_clocks());
  } else if (loaded) {
    cluster_->node().compare_data({loaded->id, loaded->until}, read_clocks());
  }
  cluster_->carry_out_effects(false);
}

void Daemon::offer_place(const AskToTakeOver& whom) {
  const std::string name = fmt::format("{}:{}", whom.ip, whom.port);
  log_.notice(fmt::format("Asking {} to take over, which has the data that this node has lost", name));
  place_offer_ = TakeoverRequest::send(loop_,
                                       {.host = whom.ip,
                                        .port = whom.port,
                                        .source = config_->bind_source_addr,
                                        .user = config_->masteruser,
                                        .password = config_->masterauth,
                                        .without_primary = true},
                                       [this, name](const std::string& why) {
                                         log_.warning(fmt::format("{} does not take over: {}", name, why));
                                       });
}

// Keys of slots that the cluster does not give us: what nobody owns becomes ours, what another
// primary owns is taken for the rest of a migration that was under way, as redis does.
Result<void> Daemon::claim_held_slots() {
  if (cluster_->is_replica()) return {};
  for (int i = 1; i < keyspace_.count(); ++i) {
    if (keyspace_.db(i).size() > 0) {
      return Error("You can't have keys in a DB different than DB 0 when in Cluster mode. Exiting.");
    }
  }
  ClusterNode& node = cluster_->node();
  bool claimed = false;
  for (std::size_t i = 0; i < kSlotCount; ++i) {
    const Slot slot{static_cast<std::uint16_t>(i)};
    const Topology& topology = node.topology();
    if (keyspace_.db(0).count_in_slot(slot) == 0 || topology.owner(slot) == kSelf) continue;
    if (!topology.importing_from(slot).is_none()) continue;
    const std::string number = std::to_string(i);
    const NodeIndex owner = topology.owner(slot);
    Result<void> done;
    if (owner.is_none()) {
      log_.warning(fmt::format("I have keys for unassigned slot {}. Taking responsibility for it.", i));
      const std::string_view slots[] = {number};
      done = node.add_slots(slots, front_.facts.now);
    } else {
      log_.warning(
          fmt::format("I have keys for slot {}, but the slot is assigned to another node. Setting it to "
                      "importing state.",
                      i));
      const std::string id(topology.node(owner).id.view());
      const std::string_view words[] = {number, "importing", id};
      done = node.set_slot(words, front_.facts.now);
    }
    if (!done) log_.warning(done.error().message());
    claimed = true;
  }
  if (claimed) cluster_->carry_out_effects(true);
  return {};
}

// What a snapshot says beside its keys.
RdbFacts Daemon::snapshot_facts() const {
  RdbFacts facts;
  facts.created = read_wall_clock();
  facts.used_memory = allocated_bytes();
  facts.functions = functions_;
  facts.replication = replication_.facts_for_snapshot();
  return facts;
}

// SHUTDOWN's save. The error is the reply to whoever asked.
Result<void> Daemon::save_before_the_end(const ShutdownRequest& request) {
  if (snapshots_.has_child()) {
    log_.warning("There is a child saving an .rdb. Killing it!");
    snapshots_.kill_child();
  }
  const bool wanted = request.save || (!request.nosave && !config_->save.empty());
  // Half a data set must not replace the file it is being read from.
  if (!wanted || loading_.is_loading()) return {};
  log_.notice("Saving the final RDB snapshot before exiting.");
  notify_supervisor(process_.supervised, "STATUS=Saving the final RDB snapshot\n");
  const auto saved = snapshots_.save_for_shutdown();
  if (saved) return {};
  if (may_end_unsaved(request, is_data_elsewhere() || is_data_in_dump())) {
    log_.warning("Error trying to save the DB. Exit anyway.");
    return {};
  }
  log_.warning("Error trying to save the DB, can't exit.");
  return refuse_to_end(fmt::format("The last snapshot could not be saved ({})", saved.error().message()));
}

Result<void> Daemon::finish_append_only(const ShutdownRequest& request) {
  // Half a data set is no base, and nothing was written.
  if (!config_->appendonly || loading_.is_loading()) return {};
  log_.notice("Calling fsync() on the AOF file.");
  const auto finished = append_only_.finish(may_end_unsaved(request, false));
  if (finished) return {};
  const std::uint64_t unwritten = append_only_.append_only_facts().unwritten_told;
  const std::string lacks = unwritten > 0 ? fmt::format("{} bytes that clients were told of", unwritten)
                                          : std::string("data that are only in memory");
  const bool ends = may_end_unsaved(request, is_data_elsewhere());
  log_.warning(fmt::format("The append-only file could not be finished: {}. It lacks {}{}",
                           finished.error().message(), lacks, ends ? ". Exit anyway." : ", can't exit."));
  if (ends) return {};
  return refuse_to_end(fmt::format("The append-only file cannot be written ({}) and lacks {}",
                                   finished.error().message(), lacks));
}

// Another node has all that this one has.
bool Daemon::is_data_elsewhere() const {
  return handed_over_ || named_heir_ || (is_replica() && replication_.is_link_up());
}

// Nothing has changed since it was loaded or saved: who cannot write there, as in a folder that is mounted
// read-only, loses nothing.
bool Daemon::is_data_in_dump() {
  return keyspace_.context().dirty == 0 && snapshots_.dumps().last() == FileStamp::of(snapshots_.path());
}

// The reply to whoever asked, for whom redis's words come first.
Error Daemon::refuse_to_end(std::string_view why) {
  constexpr std::string_view kCure =
      "Make room if the disk is full, else mend what failed, or let a replica take over; SHUTDOWN NOSAVE ends "
      "without that";
  log_.warning(fmt::format("Errors trying to shut down the server. {}. {}.", why, kCure));
  notify_supervisor(process_.supervised, fmt::format("STATUS={}, can't exit.\n", why));
  return Error(fmt::format("{} {}. {}.", errors::kShutdownFailed, why, kCure));
}

}  // namespace skein
