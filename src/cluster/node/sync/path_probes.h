// Compares this node's network paths to two nodes on other hosts, at the request of one of them (rule H8 in
// src/cluster/node/sync/README.md#sick-hosts). PathCheck is the side that asks.
//
// TCP hides a lost packet behind a delay of at least 200 ms. This node therefore pings each of the two nodes
// again as soon as it has answered, and takes a late answer for a lost packet.
#pragma once

#include <cstdint>
#include <map>

#include "state/member_part.h"
#include "state/peer_reports.h"
#include "sync/proposals.h"

namespace skein::member {

class PathProbes final : public Part {
 public:
  struct Uses {
    Proposals& proposals;
    PeerReports& reports;
  };
  PathProbes(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Starts a probe if the heartbeat has a new request. It replaces the sender's previous one.
  void on_heartbeat(const Arrival& arrival);
  void on_answer(const Arrival& arrival);
  // Answers the requests whose verdict is known. Called after each input.
  void update(Now now);

 private:
  struct Path {
    NodeId node;
    MonoTime pinged_at;
    bool accepts_any_answer = false;  // After a lost ping, each answer seems to belong to an older one.
    int prompt_answers = 0;           // Since the last late one.
    bool was_late = false;

    [[nodiscard]] bool is_proven() const;
    [[nodiscard]] bool is_reliable(MonoTime now) const;
  };
  struct Probe {
    std::uint64_t request = 0;
    MonoTime started_at;
    Path asker;
    Path other;
  };

  [[nodiscard]] milliseconds duration() const;
  [[nodiscard]] insync::PathVerdict decide(const Probe& probe, MonoTime now) const;

  const Uses uses_;
  std::map<NodeId, Probe> probes_;  // By the asking node.
};

}  // namespace skein::member
