// Reports whether this node is a primary or a replica, in both cluster and standalone mode.
//
// Use this class instead of asking Replication: in a cluster, the replication link changes later than the
// role.
#pragma once

namespace skein {

class ClusterRunner;
class Replication;

class Role {
 public:
  Role(const Replication& replication, bool is_sentinel)
      : replication_(replication), is_sentinel_(is_sentinel) {}

  // Called when the cluster bus has started.
  void set_cluster(ClusterRunner& runner) { cluster_ = &runner; }
  void set_in_cluster(bool on) { is_in_cluster_ = on; }

  // In a cluster, returns true as soon as this node is demoted, even before nodes.conf is saved. From that
  // moment, the node must not accept writes or expire keys.
  [[nodiscard]] bool is_replica() const;
  // Returns true if the cluster has promoted this node but nodes.conf is not saved yet. The node still
  // replicates from its old primary and could not propagate writes, so writes are paused until the save
  // completes.
  [[nodiscard]] bool is_being_promoted() const;
  [[nodiscard]] bool is_sentinel() const { return is_sentinel_; }
  // Returns the role character that appears in log lines.
  [[nodiscard]] char letter() const { return is_sentinel_ ? 'X' : is_replica() ? 'S' : 'M'; }

  // Returns whether the cluster bus decides the role. It does not for a standalone server with a group-name.
  [[nodiscard]] bool is_in_cluster() const { return is_in_cluster_; }
  // Returns whether cluster() exists.
  [[nodiscard]] bool is_on_bus() const { return cluster_ != nullptr; }
  [[nodiscard]] ClusterRunner& cluster() const { return *cluster_; }

 private:
  const Replication& replication_;
  ClusterRunner* cluster_ = nullptr;
  bool is_in_cluster_ = false;
  bool is_sentinel_;
};

}  // namespace skein
