// Checks when a shard with `sync-replication auto` gives up its guarantee, and tells SyncRules which writes
// that endangers:
//
//  - A primary turns its shard off only if a node of the cluster has been unsuitable (rule A2).
//  - A node ends a series only if its shard is not strict, and its record has one member, Redis has
//    replaced a node, or it is a fenced owner that has missed most acceptors for T (rule A3).
//  - A recovery gives up a member only if the shard is not strict, and its winner has reached most primaries
//    for 2 T + 10 s (rule A4).
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include <skein/cluster/node/shard_record/record.h>

#include "machines/journal.h"
#include "machines/network.h"

namespace skein::sim {

class DataWitness;
class Host;

class AutoRules {
 public:
  AutoRules(const DataWitness& cluster, Journal& journal) : cluster_(cluster), journal_(journal) {}

  void after_step(const Host& host);
  // Called several times per simulated second.
  void observe(const Host& host, bool has_slow_path);

  // The acceptors have chosen a record that turns the shard off.
  void check_turned_off(const insync::Record& record);
  // The host has replaced `ended` with the record `id`, which is marked off, without consensus.
  // `is_left_alone` says that rule A4 allows this.
  void check_ended_series(const Host& host, const insync::Record& ended, const insync::RecordId& id,
                          bool is_left_alone);

  // Returns the records by which rule A3 has ended a series.
  [[nodiscard]] const std::vector<insync::RecordId>& exits() const { return exits_; }
  // Returns how long rule A4 makes the host wait for a member, by its own clock.
  [[nodiscard]] static milliseconds long_wait(const Host& host);
  // Returns whether rule A4 lets this process of `winner` give up the members that were silent that long.
  [[nodiscard]] bool may_give_up(const Host& winner, const insync::Record& record) const;

 private:
  using Process = std::pair<const Host*, std::uint64_t>;

  [[nodiscard]] bool is_strict(const Host& host, const insync::Record& record) const;

  const DataWitness& cluster_;
  Journal& journal_;
  bool has_had_redis_ = false;
  bool has_had_unsuitable_node_ = false;
  std::set<const Host*> not_always_strict_;
  std::map<Process, MonoTime> majority_since_;
  std::set<Process> had_long_majority_;
  std::vector<insync::RecordId> exits_;
};

}  // namespace skein::sim
