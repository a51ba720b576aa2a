// Decides which commands the node blocks or refuses before they run, by setting causes in the GateMask.
//
// A cause that has a single source, such as a pause or loading, is set by that source when it changes. The
// causes that combine the role, the settings and the AOF status are derived here. So are the side effects of
// the role and of pauses: whether expired keys are deleted, the role letter in the log, and the OOM score.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/server/clients/gate_mask.h>
#include <skein/services/client_actions.h>

namespace skein {

class Access;
class ActiveExpiry;
class AppendOnly;
class ClientTurns;
class Config;
class Keyspace;
class LeaseWatch;
class Log;
class Migrations;
class ProcessTuning;
class Replication;
class Role;

class Gatekeeper final : public ClientActions {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Log& log;
    Keyspace& keyspace;
    const Role& role;
    NodeFacts& facts;
    GateMask& gates;
    Access& access;
    ClientTurns& turns;
    Replication& replication;
    AppendOnly& append_only;
    Migrations& migrations;
    LeaseWatch& lease;
    ProcessTuning& tuning;
    ActiveExpiry& expiry;
  };
  explicit Gatekeeper(Parts parts);

  // Sets or clears `cause`, and updates the state that depends on it.
  void set(GateCause cause, bool on);
  // Starts or stops refusing writes on a primary that has asked a Sentinel to replace it.
  void set_resigned(bool on);
  // Pauses or resumes writes for `cause`, which is kFailover, kManualFailover, kShutdown or kSlotHandover.
  // While any of them is set, no key changes or expires. Except for the last, nothing is added to the
  // replication stream either.
  void pause_writes(GateCause cause, bool on);
  // Pauses writes for a manual failover. The pause ends at `until` unless the cluster code ends it earlier.
  void pause_for_manual_failover(MonoTime until);
  void pause_clients(PauseKind kind, MonoTime until) override;
  void close_session(Session& session, bool after_replies) override;

  // Recomputes the derived causes. This function is subscribed to changes of the AOF, replication,
  // the cluster and the settings, and to the cron because replica lag grows with time. No component calls it.
  void refresh();

 private:
  void update_role_causes();

  Parts parts_;
  asio::steady_timer client_pause_timer_{parts_.loop};
  asio::steady_timer failover_timer_{parts_.loop};
  bool is_resigned_ = false;
};

}  // namespace skein
