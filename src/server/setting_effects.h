// Makes settings act: carries out the action of each directive that CONFIG SET or RELOAD has changed, and
// writes the files that the next start reads: CONFIG REWRITE and ACL SAVE.
#pragma once

#include <skein/services/config_actions.h>

namespace skein {

class AppendOnly;
class Certificates;
class Front;
class Gatekeeper;
class Keyspace;
class Log;
class MemoryLimit;
class MemoryOwner;
class ProcessEvents;
class ProcessTuning;
class Replication;
class Role;
class RoleChanges;
class Snapshots;
class TickClock;
struct ProcessFacts;
struct ValueRules;

// Leaves the hash seed as it is.
void apply_value_rules(const EncodingSettings& settings, ValueRules& rules);

class SettingEffects final : public ConfigActions {
 public:
  struct Parts {
    Config& config;
    Log& log;
    const ProcessFacts& process;
    ProcessEvents& events;
    Keyspace& keyspace;
    TickClock& tick_clock;
    const Role& role;
    Front& front;
    Snapshots& snapshots;
    Replication& replication;
    AppendOnly& append_only;
    MemoryLimit& memory_limit;
    const MemoryOwner& memory_owner;
    ProcessTuning& tuning;
    Gatekeeper& gatekeeper;
    RoleChanges& role_changes;
    Certificates& certificates;
  };
  SettingEffects(Parts parts, ConfigAsRead as_read) : parts_(parts), as_read_(std::move(as_read)) {}

  std::optional<ApplyFailure> apply_config(const SettingsChange& change) override;
  Result<ReloadReport> reload_config(bool may_set_protected, Session* caller) override;  // setting_reload.cc
  Result<void> rewrite_config(RewriteExtent extent) override;
  Result<std::string> read_user_file() override;
  Result<void> write_user_file(std::string_view text) override;
  // The text of the configuration file, with the `user` lines that give the next start the users of this
  // moment.
  [[nodiscard]] std::string with_users(std::string_view text) const;
  // HUP: certificates and the secrets of the bus. Those that cannot be taken are logged, and the former stay.
  void read_files_again();
  // Facts and limits that follow from settings and cost nothing to set again.
  void apply_limits();

 private:
  [[nodiscard]] Result<void> apply(const Directive& directive, const SettingsChange& change);
  [[nodiscard]] Result<void> listen_anew(const Directive& directive, const SettingsChange& change);
  [[nodiscard]] ApplyFailure refuse_certificates(const SettingsChange& change, const std::string& why);
  [[nodiscard]] Result<void> apply_directory();
  [[nodiscard]] Result<void> apply_client_limit();
  void warn_of_memory_limit();
  // Loads the configuration as the next start would.
  [[nodiscard]] Result<LoadedConfig> load_files() const;
  void log_edits(const RewritePlan& plan);
  [[nodiscard]] Result<ReloadReport> take_files(bool may_set_protected);

  Parts parts_;
  ConfigAsRead as_read_;
  bool has_failed_ = false;  // the last change, so that the next one takes it back
};

}  // namespace skein
