// Runs CLUSTER APPLY, RELEASE and TAKEOVER for blocked clients: checks their permissions, proposes the edited
// document to the settings record, and replies.
#pragma once

#include <map>

#include <skein/base/ticks.h>
#include <skein/services/shared_settings_actions.h>

namespace skein {

class Access;
class CommandTable;
class Config;
class Dispatcher;
class Keyspace;
class Log;
class NodeView;
class Session;
struct NodeFacts;

class SharedRequests final : public SharedSettingsActions {
 public:
  struct Parts {
    const Config& config;
    Log& log;
    Keyspace& keyspace;
    const CommandTable& commands;
    const NodeFacts& facts;
    Access& access;
    Dispatcher& dispatcher;
    SettingsRecord& record;
  };
  explicit SharedRequests(Parts parts) : parts_(parts) {}

  void change(Call& call, SharedChange change) override;
  [[nodiscard]] std::vector<SettingsRecord::NodeStatus> nodes() const override {
    return parts_.record.nodes();
  }
  void on_closed(const Session& client);

 private:
  struct Request {
    SharedChange change;
    const Command* command = nullptr;
    const NodeView* node = nullptr;
    std::uint64_t secrets = 0;  // As Call::secrets.
    Ticks work = 0;             // The time spent on validation, which SLOWLOG shows.
    SettingsRecord::RequestId id = 0;
    bool was_open = false;  // When the change was validated, this node had peers and needed no login.
    bool is_audited = false;
  };

  [[nodiscard]] Result<void> authorize(const Session& client, const Request& request);
  [[nodiscard]] Result<std::string> edit(const Session& client, std::string_view current);
  static void audit_once(const Session& client, Request& request);
  void finish(Session& client, const Result<SettingsRecord::Confirmation>& outcome);

  Parts parts_;
  std::map<const Session*, Request> requests_;
};

}  // namespace skein
