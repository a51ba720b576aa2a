#include <gtest/gtest.h>

#include <skein/base/data_version.h>
#include <skein/cluster/node/rules/recovery_points.h>

#include "loopback.h"

namespace skein {
namespace {

// A full sync can finish before the first heartbeat that carries the new primary's shard ID.
TEST(DiscardedWrites, AreFoundBeforeThePrimaryAnnouncesItsShardId) {
  Loopback net(1);
  Random random(1);
  const std::uint32_t shard = hash_shard_id(net.node(0).shard_id()) ^ 1U;
  const Generation next = Generation{}.next_series(Epoch{2}, random);
  const ReplicationId before = VersionedId{shard, {}}.encode(random);
  SyncOrigin origin{VersionedId{shard, next}.encode(random), before, {}};
  origin.recoveries.add({before, ReplOffset{62}, next});

  EXPECT_TRUE(net.node(0).is_discarded_by({before, ReplOffset{109}, ReplOffset{95}}, origin));
  EXPECT_FALSE(net.node(0).is_discarded_by({before, ReplOffset{109}, ReplOffset{62}}, origin));
  const ReplicationId other_shard = VersionedId{shard ^ 2U, {}}.encode(random);
  EXPECT_FALSE(net.node(0).is_discarded_by({other_shard, ReplOffset{109}, ReplOffset{95}}, origin));
}

}  // namespace
}  // namespace skein
