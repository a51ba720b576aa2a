// Checks the winner of each automatic election with asynchronous replication. It uses the ledger of writes
// and the injected faults, and not the nodes' reports or versions.
//
//  - Best candidate: the election passes over no replica that was running, reachable, allowed to take over
//  and
//    ahead of the winner throughout.
//  - A node that has restarted, was replaced, or has the data of an abandoned recovery wins only after a
//  sync,
//    or in place of an eligible replica that has no more than it.
#pragma once

#include <map>
#include <utility>

#include "machines/event_queue.h"
#include "machines/journal.h"
#include "machines/network.h"
#include "rules/write_ledger.h"

namespace skein::sim {

class DataWitness;
class Host;

class PromotionRules {
 public:
  PromotionRules(const DataWitness& cluster, const WriteLedger& ledger, const EventQueue& queue,
                 Journal& journal)
      : cluster_(cluster), ledger_(ledger), queue_(queue), journal_(journal) {}

  // Records the present faults. Called several times per simulated second.
  void observe(const Network& network);
  void on_started(const Host& host);
  void on_full_sync_served(const Host& host) { states_[&host].has_served_full_sync = true; }
  void on_synced(const Host& replica, const Host& source);
  void on_replaced(const Host& primary, const Host& successor, bool has_consented, bool is_recovery);

  // Returns whether the writes that `winner` lacks count as not replicated.
  [[nodiscard]] bool may_lack_writes(const Host& winner) const;
  void check_election(const Host& winner, const Host& failed);

 private:
  struct State {
    std::pair<const Host*, std::uint64_t> source{};  // The host and process that it last synced from.
    bool is_current = false;
    bool has_served_full_sync = false;  // Since its last start.
    WorldTime current_at{};
    WorldTime primary_up_at{};  // When it last did not regard its primary as failed.
    WorldTime unfit_at{};       // When it last could not have voted or run an election.
    WorldTime changed_at{};     // When its data or its primary last changed.
    std::pair<ReplOffset, NodeId> seen{};
  };

  // Returns whether `winner` may be elected without having synced.
  [[nodiscard]] bool needs_no_sync(const Host& winner) const;
  // Counts the acknowledged writes to the winner's slots that `holder` has and `other` lacks.
  [[nodiscard]] std::size_t count_extra_writes(const Host& holder, const Host& other, const Host& winner,
                                               bool includes_abandoned) const;
  [[nodiscard]] bool is_ahead(const Host& other, const Host& winner) const;
  [[nodiscard]] bool could_have_won(const Host& other, const Host& winner) const;

  const DataWitness& cluster_;
  const WriteLedger& ledger_;
  const EventQueue& queue_;
  Journal& journal_;
  std::map<const Host*, State> states_;
  std::map<std::pair<MachineId, MachineId>, WorldTime> network_faults_;
};

}  // namespace skein::sim
