// The replica's side of replication: the connection to our primary, the data set it sends, and
// its stream of writes.
//
// A state machine, replication/primary_link_machine.h, decides what to say next and what an answer means.
// PrimaryLink has the socket, the files and the loading. Until a new data set is complete and has been
// checked to the last byte, the old one stays.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <asio/io_context.hpp>

#include <skein/base/sync_token.h>
#include <skein/command/node_facts.h>
#include <skein/services/replication_actions.h>

namespace skein {

class Config;
class Dispatcher;
class Keyspace;
class Loading;
class Log;
class ReplicationLog;
class ReplicationOwner;
class SessionRegistry;
class Snapshots;
class Turn;
struct History;
struct RdbFacts;

class PrimaryLink {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Keyspace& keyspace;
    Dispatcher& dispatcher;
    ReplicationLog& log;  // gets the primary's bytes unchanged
    const History& history;
    Snapshots& snapshots;  // a child of ours has no business beside a full sync
    Loading& loading;
    Log& logger;
    NodeFacts& facts;
    Turn& turn;
    ReplicationOwner& node;
    SessionRegistry* sessions = nullptr;  // where the link is shown as a client
  };
  class Owner {
   public:
    virtual ~Owner() = default;
    // A new data set is in place: it stands at `offset` of the history `id`. Our own replicas
    // must ask again, the log is restarted there.
    virtual void on_new_data(const ReplicationId& id, ReplOffset offset, const RdbFacts& facts) = 0;
    // The primary continues our stream under another name of the history.
    virtual void on_renamed(const ReplicationId& id) = 0;
    // The stream was damaged: our data can no longer be continued.
    virtual void on_history_lost() = 0;
    // The link is up or down, syncing began or ended.
    virtual void on_link_changed() = 0;
    // The load that kept the link from being left is over: `stop` ends it now.
    virtual void on_may_leave() = 0;
  };
  PrimaryLink(Parts parts, Owner& owner);
  ~PrimaryLink();
  PrimaryLink(const PrimaryLink&) = delete;
  PrimaryLink& operator=(const PrimaryLink&) = delete;

  // Connects, now and again until told otherwise.
  void follow(std::string host, std::uint16_t port);
  // False: not now. The old data is gone and the new set, which is complete and has been checked, is still
  // being loaded; half of it must not become a primary's data. `may_leave` tells when.
  bool stop();
  // The node is to follow its present primary after all.
  void stay();
  // Does not wait any longer after full syncs in vain.
  void hurry();
  // The node ends: what is being loaded is on disk as a whole, and left at that.
  void end();
  [[nodiscard]] bool is_following() const;  // has been told whom
  [[nodiscard]] bool is_up() const;         // the stream flows
  [[nodiscard]] bool is_syncing() const;
  [[nodiscard]] bool is_primary_down() const;
  [[nodiscard]] bool is_awaiting_data() const;  // asked for, or under way
  [[nodiscard]] const std::string& host() const;
  [[nodiscard]] std::uint16_t port() const;
  // FAILOVER: the next PSYNC to this primary carries the word. Whether it then continues or
  // sends a full sync, it has become a primary.
  void ask_to_take_over();
  // Asked, and neither refused nor up yet. Once it is false and the link is not up, the primary will not.
  [[nodiscard]] bool is_asking_to_take_over() const;
  [[nodiscard]] std::uint64_t bytes_in() const;  // since the start

  // Tells the primary how far we are: every second, after GETACK, at the end of a full sync.
  void acknowledge();
  // This node's append-only file is on the disk up to there, or there is none: the primary is told, too.
  void on_file_kept(std::optional<ReplOffset> until);
  void on_cron(Now now);
  // In its place while the stream is not read: the primary hears from this node, and its silence does not
  // count.
  void keep_alive(MonoTime now);
  // masterauth, masteruser, repl-timeout and the like have changed.
  void apply_settings();

  // For how long nothing has come from this primary: while the link is down, since it went down. max(): its
  // data never has.
  [[nodiscard]] milliseconds silence() const;
  // The old data went for a new set that could not be loaded.
  [[nodiscard]] bool is_data_lost() const;
  // Returns whether writes of the primary have failed here and were skipped.
  [[nodiscard]] bool lacks_writes() const;
  // Returns whether this replica's data may differ from its primary's stream. It is then never in sync.
  [[nodiscard]] bool has_diverged() const;
  [[nodiscard]] const SyncToken& token() const;
  // Closes a synchronous link, so that the primary's writers do not wait for a long final save.
  void leave_in_sync_set();
  void fill(ReplicationFacts::Primary& facts, Now now) const;
  // Why full syncs were in vain lately; empty: they were not.
  [[nodiscard]] std::string sync_trouble() const;
  // SelectDB of the stream, for snapshots: aux repl-stream-db.
  [[nodiscard]] int selected_db() const;
  // The data that was loaded at start says in which database the stream goes on.
  void select_db(int db);

 private:
  class State;
  std::shared_ptr<State> state_;  // shared with operations under way
};

}  // namespace skein
