// Takes this node out of its cluster, for CLUSTER RESET, the dissolution of a group or its own replacement.
#pragma once

#include "elections/roles.h"
#include "failover/sync_source.h"
#include "members/forgetting.h"
#include "members/forming.h"
#include "settings/drift.h"
#include "settings/settings_exchange.h"
#include "slots/owners.h"
#include "state/decisions.h"
#include "state/epochs.h"
#include "state/mark_store.h"
#include "state/member_part.h"
#include "state/node_editor.h"
#include "state/recovery_log.h"
#include "state/shard_records.h"
#include "state/versions.h"

namespace skein::member {

class Departure final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    Epochs& epochs;
    SyncSource& following;
    Forgetting& forgetting;
    Forming& forming;
    MarkStore& marks;
    Owners& owners;
    ShardRecords& records;
    RecoveryLog& recovery_log;
    Roles& roles;
    NodeEditor& rows;
    Versions& versions;
    Drift& drift;
    SettingsExchange& settings_exchange;
  };
  Departure(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  enum class Kind : std::uint8_t { kSoftReset, kHardReset, kDissolution, kReplacement };
  // Forgets all other nodes and slots, and decides what becomes of the node's other stored state.
  void leave_cluster(Kind kind);

 private:
  const Uses uses_;
};

}  // namespace skein::member
