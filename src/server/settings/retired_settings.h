// Ends the effect of a settings record that this node has retired, without removing its password or turning
// its AOF off. See docs/reference/files.md#retired-settings.
#pragma once

#include <optional>

#include <skein/acl/shared_users.h>
#include <skein/config/shared_document.h>

#include "record_keeper.h"

namespace skein {

class Access;
class ClusterNode;
class CommandTable;
class Config;
class SettingEffects;
class SharedApplier;

class RetiredSettings {
 public:
  struct Parts {
    const Config& config;
    Log& log;
    const CommandTable& commands;
    Access& access;
    const SettingEffects& files;
    SharedApplier& applier;
    RecordKeeper& record;
  };
  explicit RetiredSettings(Parts parts);

  void attach(ClusterNode& node) { node_ = &node; }
  // It must not run during a command.
  void update();

 private:
  // The retired entries without which the node would be open, or have no AOF.
  struct Essentials {
    SharedDocument logins;
    SharedDocument aof;
  };

  void on_retired(const RecordKeeper::Retirement& retirement);
  // Returns the values that this node's files give to the names in `retired`.
  [[nodiscard]] Result<SharedDocument> read_own_values(const SharedDocument& retired) const;
  [[nodiscard]] Essentials find_essentials(const SharedDocument& retired, const SharedDocument& own) const;
  void warn(const Essentials& essentials, settings_record::Safeguards keeps);
  void keep_logins_local(const SharedDocument& logins);
  void restore_own_values(SharedDocument retired);

  Parts parts_;
  AdministratorTest administrator_;
  ClusterNode* node_ = nullptr;
  std::optional<SharedDocument>
      former_;  // The values of the cluster that this node has left. They still run.
  settings_record::Safeguards needed_{.password = true, .aof = true};
  bool keeps_default_user_ = false;
};

}  // namespace skein
