// The append-only file of this node: what is loaded from it, what goes into it, and its rewriting.
//
// The formats are skein/append_only's, and so is the RewriteMachine, whose effects are carried out here. The
// file gets what the replication stream carries, in both roles: the effects of the node's own writes, or its
// primary's. A base is written by a child, as a snapshot; meanwhile, and from then on, the stream goes into a
// new increment.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <asio/io_context.hpp>

#include <skein/dispatch/dispatcher.h>
#include <skein/server/replication/replication_owner.h>
#include <skein/server/snapshots/loading.h>
#include <skein/services/append_only_actions.h>

namespace skein {

class ClientTurns;
class CommandStats;
class Config;
class JobThread;
class Keyspace;
class Log;
class Replication;
class Snapshots;

class AppendOnly final : public AppendOnlyActions {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Keyspace& keyspace;
    Dispatcher& dispatcher;
    const NodeFacts& facts;
    ClientTurns& turns;
    CommandStats& stats;
    Snapshots& snapshots;
    Loading& loading;
    Replication& replication;
    JobThread& jobs;
    Log& logger;
  };
  // `changed`: writes are refused from now on, or no longer.
  AppendOnly(Parts parts, std::function<void()> changed);
  ~AppendOnly() override;

  struct Loaded {
    Result<void> outcome;
    bool found = false;    // a file is there, and the data are what it holds
    bool is_lost = false;  // the file's data had been replaced, and the new ones are in no file
    RdbFacts facts;
  };
  // At start, with `appendonly yes`. `done` comes once, from the event loop or from inside.
  void load(std::function<void(Loaded)> done);
  // The data are there: what is written from now on is kept. `dump`: the file they came from, if they did not
  // come from here; it becomes the first base.
  [[nodiscard]] Result<void> begin(const std::string& dump);
  // CONFIG SET appendonly, appendfsync.
  [[nodiscard]] Result<void> apply_settings();
  // The end: all data are on the disk when this returns. `may_lack`: the caller of SHUTDOWN does not mind
  // what the file lacks, and a disk that does not answer is hardly waited for.
  [[nodiscard]] Result<void> finish(bool may_lack);
  // A disk that does not answer keeps another thread, which works with what this object has.
  [[nodiscard]] bool is_stuck() const;

  // Right before a primary's data set takes the place of all there is. The new set has no file here until its
  // base is written: a start before that must not serve what these files hold. The files of a fuller set stay
  // under other names.
  void before_new_data(const DataReplacement& by);
  // The new data set is in its place.
  void on_stream_restarts();
  void on_new_data();

  void on_end_of_turn();
  void on_cron(MonoTime now);
  // Of the cron's work what does not look at the data: writes and syncs that are due.
  void keep_file(MonoTime now);
  // The reason why writes are refused; empty: they are not.
  [[nodiscard]] const std::string& trouble() const;
  // Reads of what has changed are refused, as the file lacks it; whether a call is one.
  [[nodiscard]] bool hides_changes() const;
  // A new file is to take the place of one that was lost, and nothing has failed of that yet.
  [[nodiscard]] bool is_being_replaced() const;

  [[nodiscard]] AppendOnlyFacts append_only_facts() override;
  Rewrite rewrite(bool later) override;
  Result<void> reload_append_only() override;

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace skein
