// The primary's side of replication: who follows us, how far each is, and what it is sent.
//
// A replica is a client whose session has become one by PSYNC. It is sent a snapshot unless it
// can go on from where it is, and then the replication log. Decisions that need no socket
// (who may continue, when the next snapshot starts and who shares it) are replication's.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include <asio/io_context.hpp>

#include <skein/services/replication_actions.h>
#include <skein/session/session.h>

namespace skein {

class ClientTurns;
class Config;
class EffectFeed;
class Keyspace;
class Log;
class ReplicationLog;
class ReplicationOwner;
class SessionRegistry;
class Snapshots;
struct History;
struct NodeFacts;

class Replicas {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    SessionRegistry& sessions;
    ClientTurns& turns;
    WaitingRoom& waiting;
    Snapshots& snapshots;
    ReplicationLog& log;
    EffectFeed& feed;        // where PING and GETACK enter the stream
    const History& history;  // stays at its address
    Log& logger;
    ReplicationOwner& node;
    const Keyspace& keyspace;
    NodeFacts& facts;
  };
  class Owner {
   public:
    virtual ~Owner() = default;
    // The first replica has come, or one has gone: gates (min-replicas), the feed.
    virtual void on_replicas_changed() = 0;
    // PSYNC ... FAILOVER came from a replica we are handing over to; false: we are not.
    virtual bool hand_over_to(const SyncRequest& request) = 0;
    [[nodiscard]] virtual bool follows_primary() const = 0;
    // Asked where we follow one. Without whole data replicas are told to come later.
    [[nodiscard]] virtual bool has_data() const = 0;
    // No replica has followed for repl-backlog-ttl and the log was closed: a new history begins.
    virtual void on_backlog_freed() = 0;
    // While the node is handed over nothing of ours may enter the stream.
    [[nodiscard]] virtual bool stream_is_held() const = 0;
  };
  Replicas(Parts parts, Owner& owner);
  ~Replicas();
  Replicas(const Replicas&) = delete;
  Replicas& operator=(const Replicas&) = delete;

  void serve(Session& session, const SyncRequest& request);
  void on_acknowledged(Session& session, ReplOffset offset, std::optional<ReplOffset> kept, MonoTime now);
  // A session is about to go. For every session; cheap for those that are no replicas.
  void on_closed(Session& session);
  // Sends what is new to those who are online, as far as their sockets take it. At the end of each turn.
  void flush();
  // A replica's socket takes more.
  void on_writable(Session& session);
  // Keep-alives, silent replicas, the diskless delay, the backlog's time to live.
  void on_cron(Now now);
  // Of the cron's work only the pings.
  void keep_alive(MonoTime now);
  // The history they follow is no more, or has another name: they come back and ask again.
  void disconnect_all(std::string_view why);

  // oldest-peer. At the start: what replicas have lowered it to.
  void load_oldest_peer();
  // This node is promoted, and its former primary's replicas will come.
  void inherit_oldest_peer(PeerAge age, const std::string& primary);
  // An error where an operator has just raised it above a replica that is connected.
  [[nodiscard]] Result<void> judge_oldest_peer() const;
  void apply_settings();

  [[nodiscard]] std::uint64_t acknowledged_by(ReplOffset written) const;
  void ask_for_offsets();  // at the end of this turn
  [[nodiscard]] ReplicationActions::Keepers kept_by(ReplOffset written) const;
  // As Replication's.
  void on_file_kept(std::optional<ReplOffset> until);
  // Returns the value of the last on_file_kept.
  [[nodiscard]] std::optional<ReplOffset> fsynced() const;
  // Replies from here on wait until a replica in sync has what this turn writes, or for half a second.
  void hold_replies(Session& session);
  // A replica that waits for a full sync gets it at once, without repl-diskless-sync-delay: this node is
  // about to end.
  void hurry_full_syncs(bool on);
  // Waiting calls end with what they have: this node stops.
  void end_waits();
  // This node is no primary any more, so the event that a call waits for cannot come. The call ends with an
  // error, and its connection ends, too. Clients that `redirect_blocked_clients` handles stay blocked.
  void break_off_waits();
  // Sends -REDIRECT to the clients with CLIENT CAPA redirect that are blocked on keys.
  void redirect_blocked_clients(std::string_view host, std::uint16_t port);

  [[nodiscard]] std::size_t count() const;
  [[nodiscard]] std::size_t copying_count() const;
  // Visits the replicas that have completed their sync.
  void for_each_session(const std::function<void(const ReplicaSession&)>& visit)
      const;                                      // of them, who has no whole data set yet
  [[nodiscard]] std::uint64_t bytes_out() const;  // since the start, or the last reset
  // With a whole data set, and heard within min-replicas-max-lag.
  [[nodiscard]] std::uint64_t good_count(Now now) const;
  // Replicas, log_memory, replicas_memory, and the counters of syncs and of bytes sent.
  void fill(ReplicationFacts& facts, Now now) const;
  void reset_statistics();

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace skein
