// Predicts what the loss of one host or zone would do to the cluster, given its current roles, records and
// failures.
#pragma once

#include <skein/doctor/survival.h>

#include "state/shard_records.h"

namespace skein::member {

class SyncReport;

[[nodiscard]] LossPrediction predict_loss(const Knowledge& facts, const PeerTables& tables,
                                          const ShardRecords& records, const SyncReport& report,
                                          bool of_zone);

}  // namespace skein::member
