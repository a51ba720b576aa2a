// Checks rules 13 to 16 of `cluster-quorum nodes`:
//
//  - Config epochs never fall along a series of records, and rise with each term.
//  - A new term has no slot that the previous record lacked.
//  - A primary takes only the epoch and the slots of a record that names it.
#pragma once

#include <map>

#include <skein/cluster/node/shard_record/record.h>

#include "machines/journal.h"

namespace skein::sim {

class Host;

class ClaimRules {
 public:
  explicit ClaimRules(Journal& journal) : journal_(journal) {}

  void on_new_record(const insync::Record& before, const insync::Record& record);
  void after_step(const Host& host);

 private:
  struct Seen {
    std::uint64_t starts = 0;
    std::uint64_t revision = 0;
    insync::ShardClaim claim;
  };

  Journal& journal_;
  std::map<const Host*, Seen> seen_;
};

}  // namespace skein::sim
