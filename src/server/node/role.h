// The one answer to "is this node a primary?", in a cluster and outside.
//
// Replication knows only whether it follows somebody, which in a cluster comes later than the role.
#pragma once

#include <memory>

namespace skein {

class ClusterRunner;
class Replication;

class Role {
 public:
  // `cluster` is null outside cluster mode, and until the member has started.
  Role(const Replication& replication, const std::unique_ptr<ClusterRunner>& cluster, bool is_sentinel)
      : replication_(replication), cluster_(cluster), is_sentinel_(is_sentinel) {}

  // A replica that waits for its role to be saved is one already: it must neither take writes nor decide what
  // has expired.
  [[nodiscard]] bool is_replica() const;
  // The cluster has made this node a primary, and that is not on disk yet: until it is, the stream of its
  // former primary is not left, and writes would not be told to replicas. Writes wait for that moment.
  [[nodiscard]] bool is_being_promoted() const;
  [[nodiscard]] bool is_sentinel() const { return is_sentinel_; }
  // As log lines show it.
  [[nodiscard]] char letter() const { return is_sentinel_ ? 'X' : is_replica() ? 'S' : 'M'; }

  [[nodiscard]] bool is_in_cluster() const { return cluster_ != nullptr; }
  [[nodiscard]] ClusterRunner& cluster() const { return *cluster_; }

 private:
  const Replication& replication_;
  const std::unique_ptr<ClusterRunner>& cluster_;
  bool is_sentinel_;
};

}  // namespace skein
