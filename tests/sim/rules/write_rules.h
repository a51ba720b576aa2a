// Checks acknowledged writes with asynchronous replication. After several faults, both checks are best
// effort:
//
//  - After a replica is elected, no primary with an older config epoch acknowledges writes to its slots.
//  - At the end of a run, the owner of each slot has every acknowledged write.
//
// When a documented exception occurs, only the writes that it endangers at that moment are exempted.
#pragma once

#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "machines/host.h"
#include "write_ledger.h"

namespace skein::sim {

class WriteRules {
 public:
  WriteRules(const DataWitness& cluster, const EventQueue& queue, Journal& journal)
      : cluster_(cluster), queue_(queue), journal_(journal) {}

  // Makes a second writer a violation. The one-fault tests call this, because promise 2 includes that check.
  void require_single_writer() { requires_single_writer_ = true; }
  // Checks only for a second writer, which is a violation unless src/cluster/README.md can explain it.
  void check_automatic_shards() { is_automatic_ = true; }

  // Returns the value to store.
  KeyValue on_write(const Host& host, Slot slot, KeyNumber key);
  void on_acknowledged(const Host& host, KeyValue value);

  // Called while the host still has the dataset that it stopped with.
  void on_restart(const Host& host, const Dataset& loaded);
  void on_pong(const Host& host, const NodeId& sender);
  // A primary uses its dataset for a client or a replica.
  void on_serving(const Host& host) { review_restart(host, host); }
  void on_synced(const Host& host);

  // Remembers the promotion for the check for a second writer.
  void note_promotion(const Host& host, PromotionKind kind);
  void on_promoted(const Host& host, PromotionKind kind, bool may_lack_writes);
  // Records which primaries have paused for a manual failover. Called several times per simulated second.
  void observe_manual_failovers();
  void on_durable(const Host& host);
  // A primary with the config epoch `own` asks the voters to confirm it in the epoch `round`.
  void on_confirmation_request(const Host& primary, Epoch own, Epoch round);

  // The host has accepted CLUSTER SETSLOT with this action.
  void on_set_slot(const Host& host, Slot slot, std::string_view action);
  // Ends the exemptions of migrations that are complete. Called several times per simulated second.
  void review_migrations();
  // The host's shard has changed its primary or lost writes.
  void interrupt_migrations(const Host& host);

  [[nodiscard]] const WriteLedger& ledger() const { return ledger_; }
  [[nodiscard]] bool may_be_lost(KeyValue value) const { return !ledger_.at(value).exemption.empty(); }
  // Returns the acknowledged writes that the current slot owners lack.
  [[nodiscard]] std::vector<KeyValue> lost_writes() const;
  // Counts the lost writes by cause, and reports a miss if one has none.
  void check_lost_writes();

 private:
  struct Promotion {
    const Host* winner = nullptr;
    NodeId replaced;
    NodeId shard;
    Epoch epoch;
    SlotBitmap slots;
    WorldTime at;
    bool is_saved = false;  // A restart undoes a promotion that is not saved.
    bool has_acknowledged = false;
  };
  // Lasts from a restart that dropped writes until the node serves, hands over or syncs as a replica.
  struct Restart {
    std::set<KeyValue> dropped;
    std::set<KeyValue> unreplicated;  // The dropped writes that no other node had received at the restart.
    bool is_empty = false;
    bool is_unversioned = false;
    std::optional<DataVersion> version;     // The version of the loaded data.
    std::set<NodeId> were_loading;          // The replicas that answered while they were loading.
    std::map<NodeId, WorldTime> last_pong;  // of its replicas
  };
  struct Migration {
    std::set<NodeId> shards;
    bool is_interrupted = false;
  };

  void check_single_writer(const Host& host, KeyValue value);
  // Returns the exemption under which `host` may still acknowledge writes to `slot`, or an empty one.
  [[nodiscard]] Exemption explain_second_writer(const Host& host, Slot slot, const Promotion& later) const;
  [[nodiscard]] bool may_be_documented_case(const Host& host, const Promotion& later) const;
  [[nodiscard]] Epoch epoch_before_confirmation(const Host& primary, Epoch epoch) const;

  void exempt_missing_writes(const Host& host);
  void review_restart(const Host& restarted, const Host& successor);

  void exempt_if_duplicated(const Host& host, KeyValue value);
  [[nodiscard]] bool is_migration_complete(Slot slot) const;
  [[nodiscard]] NodeId shard_of(const Host& host) const;

  const DataWitness& cluster_;
  const EventQueue& queue_;
  Journal& journal_;
  bool requires_single_writer_ = false;
  bool is_automatic_ = false;
  std::map<const Host*, WorldTime> yielded_at_;
  WriteLedger ledger_;
  std::vector<Promotion> promotions_;
  std::map<std::pair<const Host*, Epoch>, Epoch> confirmations_;  // maps a round to the epoch before it
  std::map<const Host*, Restart> restarts_;
  std::map<Slot, Migration> migrations_;
};

}  // namespace skein::sim
