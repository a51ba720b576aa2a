// The node as its cluster member sees it.
#pragma once

#include <memory>

#include <asio/io_context.hpp>

#include <skein/server/cluster/cluster_owner.h>

#include "node/function_copy.h"

namespace skein {

class Config;
class Front;
class Gatekeeper;
class Keyspace;
class LeaseWatch;
class Loading;
class Log;
class Replication;
class Role;
class RoleChanges;
class Shutdown;
class WriterHolds;

class TakeoverRequest;

class MemberOwner final : public ClusterOwner {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Log& log;
    Keyspace& keyspace;
    const Role& role;
    Front& front;
    Loading& loading;
    Replication& replication;
    LeaseWatch& lease;
    Gatekeeper& gatekeeper;
    WriterHolds& writers;
    RoleChanges& role_changes;
    Shutdown& shutdown;
  };
  explicit MemberOwner(Parts parts)
      : parts_(parts),
        function_copy_({parts.loop, parts.config, parts.log, parts.keyspace, parts.role, parts.front}) {}

  void log(EventLevel level, std::string_view text) override;
  void log_outsider(std::string_view cause, EventLevel level, std::string_view text) override;
  void on_cluster_changed() override;
  void on_source_changed() override;
  [[nodiscard]] DataFacts data_facts() const override;
  [[nodiscard]] bool goes_on_after(const DataPlace& place) const override;
  void on_losing(Slot slot) override;
  void discard_data() override;
  void pause_writers(MonoTime until) override;
  void resume_writers() override;
  void on_handover_ended(const HandoverEnded& outcome) override;
  void ask_to_take_over(const AskToTakeOver& whom) override;
  void on_heard(const MessageHeard& message) override;
  [[nodiscard]] bool hears_key_events() const override;

 private:
  Parts parts_;
  FunctionCopy function_copy_;
  std::shared_ptr<TakeoverRequest> place_offer_;  // to a replica that has what this node has lost
};

}  // namespace skein
