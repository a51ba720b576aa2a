// The description of a node's dataset that its heartbeats carry to the other nodes of its shard.
#pragma once

#include <skein/base/data_version.h>
#include <skein/base/ids.h>

namespace skein {

struct DatasetReport {
  // The ID is none if the sender has no complete dataset of this shard. In a failover offer from a primary
  // that has lost data, this is the position that the receiver must have.
  DataStamp stamp{};
  ReplicationId former_id{};
  bool is_from_primary = false;  // The shard's present primary has written or served this data.
  bool is_candidate = false;     // The sender can run an election if its primary fails.
  // The sender's data is recent enough for an election, and so is any newer data of another replica.
  bool qualifies_newer = false;

  friend bool operator==(const DatasetReport&, const DatasetReport&) = default;
};

}  // namespace skein
