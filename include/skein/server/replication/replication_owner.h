// The node around Replication, as that asks and tells it.
#pragma once

#include <vector>

#include <skein/base/ids.h>
#include <skein/base/redis_version.h>
#include <skein/keyspace/database.h>

namespace skein {

struct PrimaryAddress;
struct RdbFacts;

// How a primary's data set takes the place of a node's.
struct DataReplacement {
  bool is_in_dump = false;  // `dbfilename` has it
  bool is_emptier = false;  // and it does not go on with the history of what it replaces
};

class ReplicationOwner {
 public:
  virtual ~ReplicationOwner() = default;

  // Role, link or number of replicas.
  virtual void on_replication_changed() = 0;
  // The primary that this node follows from now on, or none: for the configuration.
  virtual void on_following(const PrimaryAddress& primary) = 0;
  // What replicas have lowered oldest-peer to: for the configuration.
  virtual void on_oldest_peer_found(PeerAge age) = 0;
  // A replica has told how far it is.
  virtual void on_acknowledged() = 0;

  // A primary's data set takes the place of all there is, in these three steps. At the second the stream is
  // about to go on from another place, and nobody may read it; at the third `facts` are this node's.
  virtual void before_new_data(const DataReplacement& by) = 0;
  virtual void on_stream_restarts() = 0;
  virtual void on_new_data(const RdbFacts& facts) = 0;
  virtual void free_later(std::vector<DetachedTables> tables) = 0;

  // Writers wait while FAILOVER hands the node over.
  virtual void pause_writers(bool on) = 0;
  // A replica takes over or the node ends: nothing of ours may enter the stream.
  [[nodiscard]] virtual bool writers_wait() const = 0;
  // This node's data are not to be copied: a replica that asks is told to come later.
  [[nodiscard]] virtual bool refuses_replicas() const = 0;
  // This replica's data may be copied although it has no link to its primary.
  [[nodiscard]] virtual bool gives_data_alone() const = 0;
  // This node's id, and that of the member which it is to copy; none outside a cluster.
  [[nodiscard]] virtual NodeId own_id() const = 0;
  [[nodiscard]] virtual NodeId source_id() const = 0;
};

}  // namespace skein
