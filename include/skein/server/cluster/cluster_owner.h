// The interface through which ClusterRunner queries and notifies the rest of the server. All calls are made
// on the main thread.
#pragma once

#include <string_view>

#include <skein/cluster/node/types/inputs.h>

namespace skein {

class Session;

class ClusterOwner {
 public:
  virtual ~ClusterOwner() = default;

  virtual void log(EventLevel level, std::string_view text) = 0;
  // Logs an event that any peer on the bus port can trigger, limited to one line per second for each `cause`.
  virtual void log_outsider(std::string_view cause, EventLevel level, std::string_view text) = 0;

  // Called when the role, cluster state, slot map or write lease may have changed.
  virtual void on_cluster_changed() = 0;
  // Called when this node must replicate a different primary or stop replicating; see replication_source().
  // The call is made in order with the cluster state machine's other effects.
  virtual void on_source_changed() = 0;
  // Called when GroupControl::group_state() may have changed, but never during a script.
  virtual void follow_group_state() = 0;
  // If synchronous replication is in use, called after the cluster state machine has handled a packet, tick
  // or command. The call comes before the ClusterRouter is updated.
  virtual void on_sync_input() = 0;
  // Called after each input to the cluster state machine (a packet, tick or command), once the resulting
  // effects have been performed.
  virtual void after_input() = 0;

  // Returns whether a client must log in before it can run commands.
  [[nodiscard]] virtual bool needs_login() const = 0;
  // Returns whether protected mode refuses clients from this IP address.
  [[nodiscard]] virtual bool is_protected_from(std::string_view ip) const = 0;

  // Returns the replication offset and sync state to put in outgoing packets. Called for every tick and
  // packet.
  [[nodiscard]] virtual DataStatus data_facts() const = 0;
  // Returns whether this node's data continues the replication stream that ended at `place`.
  [[nodiscard]] virtual bool continues_from(const DataPosition& place) const = 0;
  // Called just before deleting the keys of a slot that this node no longer owns.
  virtual void on_slot_lost(Slot slot) = 0;
  // Called before on_slot_lost() if the new owner may lack the keys (SlotsLost::was_serving).
  virtual void on_slots_taken(const std::vector<Slot>& slots) = 0;
  // Deletes all keys and functions, in memory and on disk. Called when CLUSTER RESET makes this replica a
  // primary.
  virtual void discard_data() = 0;
  // Called instead when a primary without keys is reset.
  virtual void retire_dump() = 0;
  virtual void close_primary_link() = 0;
  // Makes this replica ask for a full sync, because its data no longer matches its replication ID and offset.
  virtual void discard_history() = 0;

  // Pauses writes for a manual failover, until `until` at the latest.
  virtual void pause_writers(MonoTime until) = 0;
  virtual void resume_writers() = 0;
  virtual void on_handover_ended(const HandoverEnded& outcome) = 0;
  virtual void ask_to_take_over(const AskToTakeOver& whom) = 0;

  // Delivers a Pub/Sub message that was published on another node.
  virtual void on_published(std::string_view channel, std::string_view text, bool to_shard) = 0;
  // Makes a client's further commands wait until resume_publishers().
  virtual void pause_publisher(Session& publisher) = 0;
  virtual void resume_publishers() = 0;
  // Returns whether any client is subscribed to keyspace notifications.
  [[nodiscard]] virtual bool hears_key_events() const = 0;
};

}  // namespace skein
