// The node as Replication sees it.
#pragma once

#include <skein/config/settings.h>
#include <skein/server/replication/replication_owner.h>

namespace skein {

class AppendOnly;
class Config;
class Gatekeeper;
class Keyspace;
class LazyFree;
class Role;
class Shutdown;
class WriterHolds;

class ShardOwner final : public ReplicationOwner {
 public:
  struct Parts {
    Config& config;
    Keyspace& keyspace;
    const Role& role;
    AppendOnly& append_only;
    LazyFree& lazy_free;
    Gatekeeper& gatekeeper;
    WriterHolds& writers;
    Shutdown& shutdown;
  };
  explicit ShardOwner(Parts parts) : parts_(parts) {}

  void on_replication_changed() override;
  void on_following(const PrimaryAddress& primary) override;
  void on_oldest_peer_found(PeerAge age) override;
  void on_acknowledged() override;
  void before_new_data(const DataReplacement& by) override;
  void on_stream_restarts() override;
  void on_new_data(const RdbFacts& facts) override;
  void free_later(std::vector<DetachedTables> tables) override;
  void pause_writers(bool on) override;
  [[nodiscard]] bool writers_wait() const override;
  [[nodiscard]] bool refuses_replicas() const override;
  [[nodiscard]] bool gives_data_alone() const override;
  [[nodiscard]] NodeId own_id() const override;
  [[nodiscard]] NodeId source_id() const override;

 private:
  Parts parts_;
};

}  // namespace skein
