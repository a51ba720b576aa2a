// Gives the primary role to a replica before a shutdown. A cluster node does that with a manual failover, and
// a standalone primary asks a Sentinel.
#pragma once

#include <functional>
#include <memory>

#include <asio/io_context.hpp>

#include <skein/cluster/node/types/effects.h>

#include "replica_wait.h"

namespace skein {

class Channels;
class Config;
class ReplicaChecks;
class RoleChanges;
class SentinelHandover;
class TakeoverRequest;
struct ProcessInfo;

class ShutdownHandover {
 public:
  virtual ~ShutdownHandover() = default;

  // Sets the fields of `facts` that say whether a handover is possible.
  virtual void fill(EndingFacts& facts, const ShutdownRequest& request) const = 0;
  virtual void begin() = 0;
  // Stops the current attempt, if there is one. The shutdown continues.
  virtual void abandon() = 0;
  // Resumes service after a cancelled shutdown, as a primary or as a replica of the node that has taken over.
  virtual void cancel() = 0;
  [[nodiscard]] virtual bool may_abort() const = 0;
  [[nodiscard]] virtual bool owns_slots() const { return false; }
  virtual void after_final_save() {}

  // Receives the outcome of each attempt that was not abandoned.
  std::function<void(const Result<void>&)> on_done;
};

class HandoverInCluster final : public ShutdownHandover {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Log& log;
    const Role& role;
    Gatekeeper& gatekeeper;
    RoleChanges& role_changes;
    ReplicaWait& wait;
    ShutdownState& stopping;
    ReplicaChecks& checks;
  };
  explicit HandoverInCluster(Parts parts) : parts_(parts) {}

  void fill(EndingFacts& facts, const ShutdownRequest& request) const override;
  void begin() override;
  void abandon() override;
  void cancel() override;
  [[nodiscard]] bool may_abort() const override { return !parts_.stopping.handed_over; }
  [[nodiscard]] bool owns_slots() const override;
  void on_handover_ended(const HandoverEnded& outcome);
  void on_cluster_changed();

 private:
  void ask_to_take_over(const HandoverEnded::AskAsClient& target);
  void on_handed_over();
  void on_not_handed_over(std::string_view why);

  Parts parts_;
  bool handover_begun_ = false;  // The cluster code has been asked to start the handover.
  std::shared_ptr<TakeoverRequest> takeover_request_;
};

class HandoverViaSentinel final : public ShutdownHandover {
 public:
  struct Parts {
    const Config& config;
    Log& log;
    const ProcessInfo& process;
    Channels& channels;
    Replication& replication;
    SentinelHandover& sentinels;
    RoleChanges& role_changes;
    ReplicaWait& wait;
    ShutdownState& stopping;
    ReplicaChecks& checks;
    std::function<bool()> leads_failover;  // This process is a Sentinel, and leads a failover.
  };
  explicit HandoverViaSentinel(Parts parts) : parts_(std::move(parts)) {}

  void fill(EndingFacts& facts, const ShutdownRequest& request) const override;
  void begin() override;
  void abandon() override;
  void cancel() override;
  [[nodiscard]] bool may_abort() const override;
  void after_final_save() override;

 private:
  void ask_sentinels();
  void on_sentinel_answered(const Result<sentinel::Address>& promoted);
  void retract_announcement();

  Parts parts_;
  bool is_announced_ = false;  // The shutdown has been announced to the Sentinels.
};

}  // namespace skein
