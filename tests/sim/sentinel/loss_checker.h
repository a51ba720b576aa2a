// Checks what happens to acknowledged writes. What a server holds is taken from the write tree, and never
// from its replication offset.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <skein/cluster/node/rules/replacement.h>
#include <skein/sentinel/effects.h>

#include "machines/event_queue.h"
#include "write_tree.h"

namespace skein::sim {

class SentinelWorld;

// Sentinels and servers are identified by machine number. Findings go to SentinelWorld::fail() and miss().
class LossChecker {
 public:
  using Write = WriteTree::Write;

  explicit LossChecker(SentinelWorld& world) : world_(world) {}

  // Returns the number of a write that `server` is acknowledging.
  Write on_write(std::size_t server);
  void on_event(std::size_t machine, const sentinel::Event& event);
  // A Sentinel has written its configuration file.
  void on_saved(std::size_t machine);
  void on_became_primary(std::size_t server);
  void on_killed(std::size_t server);
  void on_started(std::size_t server);
  // A Sentinel is sending REPLICAOF with an address to `server`.
  void on_demotion(std::size_t machine, std::size_t server);
  // An operator has chosen the server whose data the shard continues from.
  void on_decision(std::size_t server);
  // A full sync is about to replace the server's data.
  void on_flush(std::size_t server, Write incoming, Replacement verdict);
  // All Sentinels and servers agree on one primary.
  void on_agreed();

  // Returns whether `data` is ahead of the data of `chosen` in the newest history, when that server replaces
  // the primary `failed`.
  [[nodiscard]] bool is_ahead(Write data, std::size_t chosen, std::size_t failed);
  [[nodiscard]] bool has_all_writes(std::size_t server, std::size_t other) const;
  [[nodiscard]] const WriteTree& tree() const { return tree_; }
  // Returns when a full sync from `source` last replaced the data of `server`.
  [[nodiscard]] WorldTime flushed_at(std::size_t server, std::size_t source) {
    return flushes_[{server, source}];
  }

 private:
  // A server's latest period as a primary.
  struct Term {
    WorldTime promoted_at;
    Write last_write = 0;
    std::vector<Write> lost_in_restarts{};  // The last writes of its processes whose successors loaded less.
    std::set<std::size_t> observers{};      // The Sentinels that monitored it when it was last killed.
    WorldTime killed_at{};
    std::string killed_id{};
    WorldTime last_loss{};
  };

  void check_last_copy(std::size_t server, Write incoming, Replacement verdict);
  void check_resync(std::size_t replica, Write incoming);

  SentinelWorld& world_;
  WriteTree tree_;
  std::map<std::size_t, Term> terms_;
  std::map<std::pair<std::size_t, std::size_t>, WorldTime> flushes_;
  std::set<Write> promoted_with_;
  std::set<Write> kept_;  // Datasets that a server has kept a copy of, or reported as a tail.
  // The primary of the highest confirmed config epoch, or the one that an operator has chosen since.
  std::size_t current_ = 0;
  std::uint64_t epoch_ = 0;
  // The config epoch of the last Sentinel that told each server to replicate.
  std::map<std::size_t, std::uint64_t> demoted_in_;
  std::map<std::size_t, WorldTime> switched_at_;  // by Sentinel
};

}  // namespace skein::sim
