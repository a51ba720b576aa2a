#include "role.h"

#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/replication/replication.h>

namespace skein {

bool Role::is_replica() const {
  return is_in_cluster() ? cluster_->is_replica() : replication_.follows_primary();
}

bool Role::is_being_promoted() const { return !is_replica() && replication_.follows_primary(); }

}  // namespace skein
