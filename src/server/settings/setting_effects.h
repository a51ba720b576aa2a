// Applies the side effects of the directives that CONFIG SET or CONFIG RELOAD has changed. It also writes the
// config file for CONFIG REWRITE and the ACL file for ACL SAVE.
#pragma once

#include <functional>

#include <skein/services/config_actions.h>

namespace skein {

class Access;
class AppendOnly;
class Certificates;
class CommandStats;
class CommandTable;
class ClientAcceptor;
class Log;
class MemoryLimit;
class ProcessTuning;
class HttpServer;
class Replication;
class Role;
class SessionRegistry;
struct NodeFacts;
struct ProcessInfo;
struct ValueRules;

// Copies the encoding limits, such as hash-max-listpack-entries, into `rules`. It does not change the hash
// seed.
void apply_value_rules(const EncodingSettings& settings, ValueRules& rules);

class SettingEffects final : public ConfigActions {
 public:
  struct Parts {
    Config& config;
    Log& log;
    const ProcessInfo& process;
    const Role& role;
    ClientAcceptor& acceptor;
    HttpServer& http;
    CommandTable& commands;
    CommandStats& stats;
    SessionRegistry& sessions;
    const NodeFacts& facts;
    Access& access;
    Replication& replication;
    AppendOnly& append_only;
    MemoryLimit& memory_limit;
    ProcessTuning& tuning;
    Certificates& certificates;
  };
  using Listener = std::function<void(const SettingsChange&)>;
  // `on_applied` is called after the actions of all directives in a change have succeeded.
  SettingEffects(Parts parts, ConfigAsRead as_read, Listener on_applied)
      : parts_(parts), as_read_(std::move(as_read)), on_applied_(std::move(on_applied)) {}

  std::optional<ApplyFailure> apply_config(const SettingsChange& change) override;
  Result<ReloadReport> reload_config(bool may_set_protected, Session* caller) override;
  Result<void> rewrite_config(RewriteExtent extent) override;
  Result<std::string> read_user_file() override;
  Result<void> write_user_file(std::string_view text) override;
  // Returns the config file `text` with its `user` lines updated, so that a restart restores the current ACL
  // users.
  [[nodiscard]] std::string with_users(std::string_view text) const;
  // Reloads the TLS certificates and the cluster bus secrets on SIGHUP. If a file is invalid, the error is
  // logged and the previous values stay in use.
  void reload_secrets();
  // Loads the configuration as the next start would.
  [[nodiscard]] Result<LoadedConfig> load_files() const;
  [[nodiscard]] static Result<LoadedConfig> load_files(const ProcessInfo& process);  // For any thread.
  [[nodiscard]] bool has_failed_reload() const { return has_failed_reload_; }

 private:
  [[nodiscard]] Result<void> apply(const Directive& directive, const SettingsChange& change);
  [[nodiscard]] Result<void> reopen_ports(const Directive& directive, const SettingsChange& change);
  [[nodiscard]] ApplyFailure refuse_certificates(const SettingsChange& change, const std::string& why);
  [[nodiscard]] Result<void> apply_directory();
  [[nodiscard]] Result<void> apply_client_limit();
  void warn_of_memory_limit();
  void log_edits(const RewritePlan& plan);
  [[nodiscard]] Result<ReloadReport> apply_files(bool may_set_protected);

  Parts parts_;
  ConfigAsRead as_read_;
  Listener on_applied_;
  bool has_failed_reload_ = false;
  bool has_failed_ = false;  // The last change failed, so the next `apply_config` is its rollback.
};

}  // namespace skein
