// Passes every acknowledged write, promotion and full sync to the rules about data, and checks the state at
// the end of a run: replicas equal their primaries, no key is on two primaries, and the old keys still exist.
#pragma once

#include <skein/cluster/node/node.h>

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "machines/dataset.h"
#include "machines/event_queue.h"
#include "machines/journal.h"
#include "machines/network.h"
#include "migration_rules.h"
#include "rules/recovery_rules.h"
#include "version_rules.h"

namespace skein::sim {

class Host;
class LastCopyRule;
struct WriteRequest;
class PromotionRules;
class SyncRules;
class WriteRules;

enum class PromotionKind {
  kElected,      // automatic failover
  kCoordinated,  // with the primary's consent: CLUSTER FAILOVER, a handover or a failback
  kForced,       // CLUSTER FAILOVER FORCE
  kTakenOver     // CLUSTER FAILOVER TAKEOVER
};

class DataWitness {
 public:
  DataWitness(const EventQueue& queue, Journal& journal);
  ~DataWitness();

  [[nodiscard]] WriteRules& writes() { return *writes_; }
  // Checks writes against the guarantee of synchronous replication (sync_rules.h) instead of write_rules.h.
  // With `is_automatic`, shards may also be asynchronous, so the check for a second writer stays on.
  void use_sync_rules(bool is_automatic = false);
  // Turns that check off, for a run in which an operator bypasses elections.
  void allow_second_writers() { checks_writers_ = false; }
  [[nodiscard]] PromotionRules& promotions() const { return *promotions_; }
  [[nodiscard]] RecoveryRules& recoveries() { return recoveries_; }
  [[nodiscard]] const RecoveryRules& recoveries() const { return recoveries_; }
  [[nodiscard]] SyncRules* sync_rules() { return sync_.get(); }
  void on_read(const Host& host, const WriteRequest& read);

  void on_started(const Host& host);
  // The host is about to be told TAKEOVER.
  void on_ordered(const Host& host) { got_takeover_.insert(&host); }
  void on_promoted(const Host& host, PromotionKind kind);
  void on_holds_that_of(const Host& host, const NodeId& primary);
  // A primary that holds back has asked that replica to take its place.
  void on_offered(const Host& primary, MachineId replica);
  void on_acknowledged(const Host& host, Slot slot, KeyValue value);
  void on_full_copy_served(const Host& host);
  void on_full_copy(const Host& replica, const NodeId& primary);
  void on_key_moved() { journal_.count(EventKind::kKeyMoved); }
  [[nodiscard]] MigrationRules& migrations() { return migrations_; }
  [[nodiscard]] const MigrationRules& migrations() const { return migrations_; }
  [[nodiscard]] VersionRules& versions() { return versions_; }
  [[nodiscard]] LastCopyRule& last_copies() { return *last_copies_; }
  void on_operated(Slot slot) { operated_.insert(slot); }
  [[nodiscard]] const std::set<Slot>& operated() const { return operated_; }

  // This key is not written any more and must not get lost.
  void put_to_rest(Slot slot, KeyNumber key, KeyValue value) { resting_[{slot, key}] = value; }
  // Accepts the loss of such a key if it has a documented cause. Random faults can destroy every copy.
  void allow_documented_key_loss() { allows_key_loss_ = true; }

  [[nodiscard]] std::optional<WorldTime> last_acknowledgement(const Host& host) const;
  // Who last acknowledged a write to the slot; null when nobody did.
  [[nodiscard]] const Host* last_writer(Slot slot) const;
  [[nodiscard]] std::uint64_t acknowledged() const { return acknowledged_; }
  [[nodiscard]] const std::map<NodeId, const Host*>& hosts() const { return hosts_; }

  // What is not as it has to be once all is calm and clients are silent, in words.
  [[nodiscard]] std::optional<std::string> find_wrong_data(
      const std::vector<std::unique_ptr<Host>>& hosts) const;
  // How many acknowledged writes the slot owners lack, whatever the cause.
  [[nodiscard]] std::uint64_t count_lost_writes() const;
  // Checks that each lost write has a documented cause. Call it once find_wrong_data finds nothing.
  void check_final_data();

  // A place is a primary's, and goes to whom takes over from it.
  [[nodiscard]] NodeId place_of(const NodeId& node) const;
  // Returns the running node with the newest claim to the slot, or null.
  [[nodiscard]] const Host* find_owner(Slot slot) const;

 private:
  struct SlotKey {
    Slot slot;
    KeyNumber key = 0;
    friend auto operator<=>(const SlotKey&, const SlotKey&) = default;
  };

  [[nodiscard]] bool took_over_no_slots(const Host& host) const;
  void broken(const Host& host, const std::string& what);

  const EventQueue& queue_;
  Journal& journal_;
  std::unique_ptr<WriteRules> writes_;
  std::unique_ptr<PromotionRules> promotions_;
  std::unique_ptr<SyncRules> sync_;
  VersionRules versions_{journal_};
  RecoveryRules recoveries_{queue_, journal_, versions_};
  std::map<NodeId, const Host*> hosts_;
  std::map<NodeId, NodeId> places_;  // by node, named after the first that had it
  std::unique_ptr<LastCopyRule> last_copies_;
  std::set<Slot> operated_;
  MigrationRules migrations_;
  std::map<SlotKey, KeyValue> resting_;
  bool allows_key_loss_ = false;
  bool checks_writers_ = true;
  std::map<const Host*, WorldTime> last_acknowledgement_;
  std::map<std::pair<NodeId, MachineId>, WorldTime> offers_;  // by the primary, the last one
  std::set<const Host*> got_takeover_;
  std::map<Slot, const Host*> last_writer_;
  std::uint64_t acknowledged_ = 0;
};

}  // namespace skein::sim
