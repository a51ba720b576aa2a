// Makes this node's directives, users and function libraries follow the shared document, and reports the
// names that it ignores or cannot apply. See src/cluster/settings/README.md#the-shared-document.
#pragma once

#include <set>

#include <skein/base/time.h>
#include <skein/config/config.h>
#include <skein/config/shared_document.h>
#include <skein/services/settings_record.h>

#include "library_loader.h"

namespace skein {

class Access;
class CommandTable;
class ConfigActions;
class Log;
class OpenNodeGuard;
class SessionRegistry;
class Turn;
struct User;

class SharedApplier {
 public:
  struct Parts {
    Config& config;
    Log& log;
    const CommandTable& commands;
    const NodeFacts& facts;
    Turn& turn;
    SessionRegistry& sessions;
    Access& access;
    ConfigActions& effects;
    LibraryLoader& libraries;
    SettingsRecord& record;
    OpenNodeGuard& guard;
  };
  explicit SharedApplier(Parts parts);

  // Notes that a name may no longer be ignored, or that a failed one may now succeed.
  void on_settings_changed(const SettingsChange& change);
  // Applies whatever has become possible or necessary since the last call. It must not run during a command.
  void update();
  // Sets the directives and users in `values` without sharing them, and logs those that fail.
  void set_locally(const SharedDocument& values, bool is_at_startup);
  // Fails if the last document could not be decoded.
  [[nodiscard]] const Result<void>& status() const { return status_; }

 private:
  using Names = std::vector<std::string>;

  void on_document(const SettingsRecord::Document& received);
  // These return the names whose running value has changed.
  Names apply_directives(bool is_at_startup);
  Names apply_users(bool is_late);
  [[nodiscard]] std::optional<SetRefusal> set_directives(const std::vector<std::string_view>& words,
                                                         bool is_at_startup);
  void disconnect_clients(const std::set<const User*>& revoked);
  void report();
  void log_unapplied();

  Parts parts_;
  Result<void> status_;
  // The document whose users are in effect, so that only changed users are parsed again.
  std::shared_ptr<const SharedDocument> applied_users_;
  UnappliedNames failed_directives_;
  UnappliedNames failed_users_;
  UnappliedNames failed_libraries_;
  UnappliedNames reported_;
  UnappliedNames logged_;
  MonoTime reported_at_;
  bool is_outdated_ = false;
  bool waits_for_loading_ = false;
};

}  // namespace skein
