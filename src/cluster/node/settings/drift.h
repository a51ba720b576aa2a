// Exchanges fingerprints with the other nodes, to find those whose users, libraries or safety settings
// differ.
#pragma once

#include <map>

#include <skein/cluster/node/types/fingerprint.h>

#include "state/member_part.h"

namespace skein::member {

class Heartbeats;

class Drift final : public Part {
 public:
  struct Uses {
    Heartbeats& heartbeats;
  };
  Drift(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void set_own(const Fingerprint& fingerprint, MonoTime now);
  void set_plain_passwords(const NodeId& id, Fingerprint::Hash hash);
  [[nodiscard]] const KnownFingerprint& of(const NodeId& id) const { return entry(id); }
  void on_heartbeat(const Arrival& arrival);
  void on_tick(Now now);

  [[nodiscard]] PeerLogins compare_logins(const Fingerprint& own) const;
  using Sample = std::pair<NodeIndex, const KnownFingerprint*>;
  // Returns the reachable nodes whose fingerprints have not just changed, or nothing if all nodes agree.
  [[nodiscard]] std::vector<Sample> samples(MonoTime now) const;
  // Returns a hash of the passwords of `node` that is comparable with that of `reference`, or 0.
  [[nodiscard]] static Fingerprint::Hash comparable_passwords(const KnownFingerprint& node,
                                                              const Fingerprint& reference);
  // Returns a warning if `target`, which is to get the data of `source`, differs from it.
  [[nodiscard]] std::string describe(const NodeId& target, const NodeId& source) const;
  void on_left_cluster() { edit<DriftFacts>({}).has_protected_peers = false; }

 private:
  struct Entry : KnownFingerprint {
    MonoTime changed_at{};
    std::uint64_t told_revision = 0;  // The last of this node's fingerprints that was announced to it.

    bool update(const Fingerprint& fingerprint, MonoTime now);
  };
  [[nodiscard]] const Entry& entry(const NodeId& id) const;
  void track_protected_peers();

  const Uses uses_;
  Entry own_;
  std::map<NodeId, Entry> peers_;
  std::uint64_t revision_ = 0;
  bool has_untold_peers_ = false;
};

}  // namespace skein::member
