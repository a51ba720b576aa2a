// Checks the guarantee of synchronous replication, in place of write_rules.h:
//
//  - No two different records have the same ID.
//  - Every running member of a shard's newest record has every protected write. A write is protected once a
//    client has seen it acknowledged or has read it, while the shard reported that the guarantee holds.
//  - A read returns every write to its key that was protected before the read was sent (real-time order).
//  - After a failover, a member needs no full sync unless it was ahead of the successor when it learned of
//  it.
//  - At the end of a run, the owner of each slot has every protected write.
//
// A run with `sync-replication auto` also has the checks and the exits of auto_rules.h.
//
// tests/sim/README.md gives the exact conditions of the exemptions.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

#include <skein/base/data_version.h>
#include <skein/cluster/bus/packet.h>
#include <skein/cluster/node/shard_record/record.h>
#include <skein/cluster/topology/slot_bitmap.h>

#include "machines/journal.h"
#include "machines/network.h"
#include "rules/auto_rules.h"
#include "rules/claim_rules.h"
#include "rules/write_ledger.h"

namespace skein::sim {

class DataWitness;
struct WriteRequest;

class SyncRules {
 public:
  SyncRules(const DataWitness& cluster, const WriteLedger& ledger, Journal& journal, bool is_automatic)
      : cluster_(cluster), ledger_(ledger), journal_(journal) {
    if (is_automatic) automatic_.emplace(cluster, journal);
  }

  // The host has acknowledged the write that stored this value, or has returned the value to a reader.
  void on_shown(const Host& host, KeyValue value, WorldTime now);
  void check_real_time_order(const Host& host, const WriteRequest& read);
  // The target of a key-by-key migration has stored this value.
  void on_restored(const Host& target, KeyValue value);
  // The source of that migration has deleted it.
  void on_moved(KeyValue value);
  void on_takeover(const Host& host);
  void on_forced_promotion(const Host& host);
  void check_full_sync(const Host& replica, const Host& source);
  // Only nodes that a cache has replaced have this write.
  void on_copies_replaced(KeyValue value);
  // A replaced pod that keeps running does not get the writes of its successors.
  void on_replaced(const Host& host) { replaced_.insert(&host); }
  void after_step(const Host& host);
  void check_lost_writes();
  // Returns whether an automatic shard has given up its guarantee for this write.
  [[nodiscard]] bool was_given_up(KeyValue value);
  // Records which machines and paths have a fault. Called several times per simulated second.
  void observe_faults(const std::vector<std::unique_ptr<Host>>& hosts, const Network& network);

 private:
  struct Outcome {
    bool is_shown = false;
    bool is_protected = false;
    bool is_ended = false;  // The node that used rule A3 lacked it, or it was shown afterwards.
    bool has_asynchronous_target = false;
    const Host* last_target = nullptr;  // The last node to which MIGRATE sent a key with this write.
    const Host* moved_to = nullptr;     // The same, once the source has deleted its copy.
    // The primary that showed the write without a member on another host, until such a member has it.
    const Host* sole_holder = nullptr;
    Exemption exemption;
  };
  // A node's position when it learned of the term.
  struct TermStart {
    insync::Term term = 0;
    std::optional<insync::Member> member;  // It is set only for a replica in the in-sync set.
    DataPosition position;
  };
  struct Shard {
    insync::Record newest;
    SlotBitmap slots;
  };

  [[nodiscard]] Outcome& outcome(KeyValue value);
  [[nodiscard]] bool must_survive(KeyValue value);
  [[nodiscard]] bool has_moved(KeyValue value) const;
  // Returns the member's host if that incarnation is still running, or null.
  [[nodiscard]] const Host* find_running(const insync::Member& member) const;
  // Returns the writes to these slots that the host lacks.
  [[nodiscard]] std::vector<KeyValue> missing_on(const Host& host, const SlotBitmap& slots) const;
  [[nodiscard]] bool is_complete(const Host& host, const SlotBitmap& slots);
  void exempt_missing(const Host& host, const SlotBitmap& slots, Exemption reason);
  void end_protection(const SlotBitmap& slots);
  void end_protection_of_unprotected_slots(const Host& host);
  [[nodiscard]] bool has_ended(const insync::Record& record) const;
  // `known` identifies the record that the host had before.
  void on_new_record(const Host& host, const insync::Record& record, const insync::RecordId& known);
  void on_off_record(const Host& host, const insync::Record& record, const insync::RecordId& known);
  void check_winner(const Host& winner, const insync::Record& before);
  void note_timeouts(const Host& winner, const insync::Record& before);
  // Returns whether a timeout has let this process of `winner` recover without the member.
  [[nodiscard]] bool has_given_up(const Host& winner, const Host& member) const;
  [[nodiscard]] bool spans_hosts(const insync::Record& record) const;
  [[nodiscard]] bool was_only_faulty_host(const insync::Record& record);
  void exempt_lost_copies(const std::vector<KeyValue>& values, const insync::Record& before);
  void review_recovery(const Shard& shard, const insync::Record& before);
  [[nodiscard]] bool has_kept_data(const insync::Member& member, const insync::Record& record);
  [[nodiscard]] bool is_left_alone(const Host& host, const insync::Record& record);
  void exempt_recovery_losses(const Host& winner, const SlotBitmap& slots, const insync::Record& before);
  void exempt_moved_writes(const Host& winner, const insync::Record& before);
  [[nodiscard]] bool is_contested(const Host& host, Slot slot);

  const DataWitness& cluster_;
  const WriteLedger& ledger_;
  Journal& journal_;
  ClaimRules claims_{journal_};
  std::optional<AutoRules> automatic_;
  // The start count and the revision of the slot map with which each primary was last seen unprotected.
  std::map<const Host*, std::pair<std::uint64_t, std::uint64_t>> unprotected_;
  std::vector<Outcome> outcomes_;  // Indexed by value.
  // The values of each key, with the times at which they became protected, oldest first.
  std::map<std::pair<Slot, KeyNumber>, std::vector<std::pair<WorldTime, KeyValue>>> protected_;
  std::map<insync::RecordId, insync::Record> records_;
  std::map<insync::ShardId, Shard> shards_;
  std::map<const Host*, insync::RecordId> seen_;
  std::map<const Host*, insync::Member> identities_;  // The last incarnation of each host that has run.
  std::map<const Host*, TermStart> term_starts_;
  std::map<const Host*, std::optional<DataVersion>> versions_;  // Each host's version in its last recovery.
  // The winner of a recovery, its start count, and a member for which its wait has timed out.
  std::set<std::tuple<const Host*, std::uint64_t, NodeId>> given_up_;
  std::set<const Host*> replaced_;
  std::set<std::pair<MachineId, MachineId>> faults_;  // A faulty machine is paired with itself.
  SlotBitmap contested_;                              // Slots that may have two primaries after a TAKEOVER.
};

}  // namespace skein::sim
