// Predicts what the loss of one host would do to the cluster, given its current roles, records and failures.
#pragma once

#include <skein/doctor/survival.h>

#include "state/shard_records.h"

namespace skein::member {

[[nodiscard]] HostLoss predict_host_loss(const Knowledge& known, const ShardRecords& records);

}  // namespace skein::member
