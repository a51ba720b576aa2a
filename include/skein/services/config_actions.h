// The actions that CONFIG and ACL ask of the node beyond the settings themselves.
#pragma once

#include <optional>
#include <string>

#include <skein/base/result.h>
#include <skein/config/reload.h>
#include <skein/config/rewrite.h>

namespace skein {

class Session;

class ConfigActions {
 public:
  virtual ~ConfigActions() = default;

  // A configuration change has been taken over into the Config: make it act (rebind, chdir,
  // log level, limits...). On failure the caller takes it back and says which directive failed.
  struct ApplyFailure {
    const Directive* directive;
    std::string reason;
  };
  virtual std::optional<ApplyFailure> apply_config(const SettingsChange& change) = 0;
  // The same, and on failure the old values are back, in `config` and in effect.
  std::optional<ApplyFailure> apply_or_undo(Config& config, const SettingsChange& change) {
    auto failure = apply_config(change);
    if (!failure) return std::nullopt;
    undo(config, change);
    (void)apply_config(change);
    return failure;
  }
  // All that has changed in the files, or nothing. Clients whose user has lost its rights are closed, but for
  // `caller`.
  virtual Result<ReloadReport> reload_config(bool may_set_protected, Session* caller) = 0;
  // Writes the configuration file the server was started with.
  virtual Result<void> rewrite_config(RewriteExtent extent) = 0;
  // The file of `aclfile`. An error of reading is the system's word for it.
  virtual Result<std::string> read_user_file() = 0;
  virtual Result<void> write_user_file(std::string_view text) = 0;
};

}  // namespace skein
