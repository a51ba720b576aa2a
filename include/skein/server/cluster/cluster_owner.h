// The node around a cluster member, as ClusterRunner asks and tells it. All on the node's thread.
#pragma once

#include <string_view>

#include <skein/cluster/node/inputs.h>

namespace skein {

class ClusterOwner {
 public:
  virtual ~ClusterOwner() = default;

  virtual void log(EventLevel level, std::string_view text) = 0;
  // An event that anybody who reaches the bus port can bring about: a line a second for each cause.
  virtual void log_outsider(std::string_view cause, EventLevel level, std::string_view text) = 0;

  // Role, state, slot map or lease may have changed.
  virtual void on_cluster_changed() = 0;
  // The data are to be copied from elsewhere from now on, or from nobody: replication_source() says from
  // whom. Called in its place among the member's effects.
  virtual void on_source_changed() = 0;

  // How far this node's data are, for the packets it sends. Asked at each tick and packet.
  [[nodiscard]] virtual DataFacts data_facts() const = 0;
  // Whether they continue data that ended at `place`.
  [[nodiscard]] virtual bool goes_on_after(const DataPlace& place) const = 0;
  // The keys of a slot that was lost are about to be deleted.
  virtual void on_losing(Slot slot) = 0;
  // CLUSTER RESET has made this replica a primary. Deletes its keys and functions, in memory and on disk.
  virtual void discard_data() = 0;

  // A replica takes over on request: writes wait, until then at most.
  virtual void pause_writers(MonoTime until) = 0;
  virtual void resume_writers() = 0;
  virtual void on_handover_ended(const HandoverEnded& outcome) = 0;
  virtual void ask_to_take_over(const AskToTakeOver& whom) = 0;

  // A client of another member has published.
  virtual void on_heard(const MessageHeard& message) = 0;
  // Whether a client listens to what happens to keys.
  [[nodiscard]] virtual bool hears_key_events() const = 0;
};

}  // namespace skein
