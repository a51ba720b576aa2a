// Holds what each peer last reported in the heartbeat extension of synchronous replication, and what this
// node reports there. SyncMessages reads and writes that extension.
#pragma once

#include <map>
#include <string>

#include <skein/cluster/node/shard_record/message.h>

#include "state/member_part.h"

namespace skein::member {

class PeerReports final : public Part {
 public:
  using Part::Part;

  // ShardRecords clears the request and the candidacy when this node's record changes.
  struct Own {
    std::optional<insync::Request> request;  // It is sent in every heartbeat to an acceptor.
    std::optional<insync::Candidacy> candidacy;
    insync::VersionReport version;
    insync::Sickness sickness = insync::Sickness::kNone;
    insync::GuaranteeStatus guarantee;
    // These describe the data of the candidacy. See AutoReport.
    bool is_placed = false;
    bool is_empty = false;
  };
  struct Peer {
    std::optional<insync::PeerStatus> status;
    std::optional<insync::Vote> vote;
    std::optional<insync::Seal> seal;
    insync::VersionReport version;
    insync::AutoReport automatic;
    MonoTime reported_at{};       // When `status` arrived.
    SyncMode told_mode{};         // The value of sync-replication that was last sent to the peer.
    ClusterQuorum told_quorum{};  // The same for cluster-quorum.
    insync::AutoReport told_automatic;
    // When this node sent the oldest message that the peer has not answered.
    std::optional<MonoTime> asked_at;
    MonoTime pinged_at{};
    insync::LeaseMessage lease;  // From the same message as `status`.
    insync::LeaseMessage lease_to_send;
    insync::HealthReport health;
    insync::HealthReport health_to_send;  // Only the fields that concern the peer.
    insync::LinkReport links_to_send;
    insync::HealthReport told_health;
    std::uint64_t started_probe = 0;
    MonoTime probed_at{};
    // What SyncPolicy has measured of the round trip to the peer at this IP address.
    struct Distance {
      std::string ip;
      bool is_near = false;
      int slow_answers = 0;
      std::optional<MonoTime> voter_since{};  // When its first answer as a voter arrived.
    } distance;
  };

  [[nodiscard]] Own& own() { return own_; }
  [[nodiscard]] const Own& own() const { return own_; }
  [[nodiscard]] Peer& peer(const NodeId& node) { return peers_[node]; }
  [[nodiscard]] const Peer& peer(const NodeId& node) const;
  // Returns whether the member hands over, or has handed over, in order to shut down.
  [[nodiscard]] bool is_leaving(const insync::Member& member) const;
  // Returns whether the node has reported that record, or a newer one of the same shard.
  [[nodiscard]] bool has_record(const NodeId& node, const insync::RecordId& record) const;
  // Returns a counter that increases when a peer restarts, learns of this shard or begins to shut down.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }

  // Returns what the node, which may be this one, last reported. Without a report, it is healthy.
  [[nodiscard]] insync::Sickness sickness_of(const NodeId& node) const;
  // Also returns false if another node on the same host reports packet loss, which only a primary finds.
  [[nodiscard]] bool is_healthy(const NodeId& node) const;
  [[nodiscard]] bool is_stopping(const NodeId& node) const;
  [[nodiscard]] const insync::LinkReport& links_of(const NodeId& node) const {
    return peer(node).health.links;
  }
  [[nodiscard]] insync::HealthReport health_for(const Peer& receiver) const;

  void store(const NodeId& node, const insync::Message& message, MonoTime now);
  void drop_unknown_nodes();
  void clear() { peers_.clear(); }

 private:
  Own own_;
  std::map<NodeId, Peer> peers_;
  std::uint64_t revision_ = 0;
};

}  // namespace skein::member
