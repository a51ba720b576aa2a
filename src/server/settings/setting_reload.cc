// Implements CONFIG RELOAD, which reads the config files as startup does and applies what has changed in
// them.
#include <skein/acl/declarations.h>
#include <skein/acl/shared_users.h>
#include <skein/command/node_facts.h>
#include <skein/server/log/log.h>
#include <skein/session/access.h>
#include <skein/session/session_registry.h>

#include <skein/server/config_files.h>
#include "process_info.h"
#include "setting_effects.h"

namespace skein {

Result<ReloadReport> SettingEffects::reload_config(bool may_set_protected, Session* caller) {
  auto report = apply_files(may_set_protected);
  has_failed_reload_ = !report && !parts_.process.config_file.empty();
  if (!report) {
    parts_.log.warning("CONFIG RELOAD failed and changed nothing: " + report.error().message());
    return report;
  }
  const std::string line = "CONFIG RELOAD: " + report->text();
  report->need_restart.empty() && report->overridden.empty() ? parts_.log.notice(line)
                                                             : parts_.log.warning(line);
  for (Session* session : parts_.access.refresh_sessions(parts_.sessions)) {
    if (session != caller) session->peer()->close(false);
  }
  return report;
}

Result<LoadedConfig> SettingEffects::load_files() const { return load_files(parts_.process); }

Result<LoadedConfig> SettingEffects::load_files(const ProcessInfo& process) {
  ConfigFilesFrom files(process.start_directory);
  auto loaded = load_config(process.command_line, process.standard_input, files);
  if (loaded) loaded->config.found_directory(files.directory());
  return loaded;
}

// Rereads the config and ACL files, and applies the changes in them. ACL users are changed after every step
// that can fail, because user changes cannot be rolled back.
Result<ReloadReport> SettingEffects::apply_files(bool may_set_protected) {
  const ProcessInfo& process = parts_.process;
  if (process.config_file.empty() && parts_.config->aclfile.empty())
    return Error("The server is running without a config file");
  auto loaded = load_files();
  if (!loaded) return loaded.error();
  if (auto whole = refuse_emptied_files(as_read_, *loaded); !whole) return whole.error();
  auto users = users_at_start(*loaded, parts_.commands);
  if (!users) return users.error();
  // If requirepass has changed but a `user default` line overrides it, fail the reload. Otherwise the new
  // password would be reported as applied, although clients could not log in with it.
  const Settings& read = loaded->config.settings();
  if (read.requirepass != as_read_.config->requirepass && is_requirepass_overruled(*users, read))
    return Error(requirepass_notice(*users, read) + " Change that line, too");

  ReloadPlan plan = plan_reload(as_read_, *loaded, parts_.config, may_set_protected);
  // Otherwise the last step of a password rotation would restore the old password and reject the new one.
  if (!plan.overridden_passwords.empty())
    return Error(plan.overridden_passwords.front() + ". Remove one of those lines");
  const std::vector<std::string_view> words(plan.to_set.begin(), plan.to_set.end());
  const bool is_loading = (parts_.facts.gates & gate::kLoading) != 0;
  const auto outcome = set_all(parts_.config, words, {.may_set_protected = true, .loading = is_loading});
  if (const auto* refusal = std::get_if<SetRefusal>(&outcome)) {
    const bool is_early = refusal->kind == SetRefusal::Kind::kLoading;
    return Error(is_early ? "it cannot be changed while the dataset is loading" : refusal->reason)
        .within(refusal->name);
  }
  if (const auto failure = apply_or_undo(parts_.config, std::get<SettingsChange>(outcome)))
    return Error(failure->reason).within(failure->directive->name);

  // In the container image, adding or removing `protected-mode yes` has an effect but changes no value.
  if (read.admits_private_addresses != as_read_.config->admits_private_addresses)
    parts_.config.admit_private_addresses(read.admits_private_addresses);
  as_read_.config = std::move(plan.next_as_read);
  as_read_.pending = std::move(plan.pending);
  as_read_.files = loaded->files;
  as_read_.lines = std::move(plan.next_lines);
  for (const ConfigNotice& warning : loaded->warnings)
    parts_.log.warning(warning.origin.str() + ": " + warning.text);
  // If the `aclfile` directive was changed, keep the current users. The users just loaded come from the new
  // ACL file, but ACL SAVE writes to the old file until the server restarts.
  if (loaded->config->aclfile != parts_.config->aclfile) return std::move(plan.report);
  if (const std::string notice = requirepass_notice(*users, parts_.config.settings()); !notice.empty())
    parts_.log.warning(notice);
  const Users::Reread reread =
      parts_.access.users().reload_changed(std::move(*users), [&](std::string_view name) {
        return is_shared_user(parts_.config.settings(), name);
      });
  for (const std::string& name : reread.shared) plan.report.shared.push_back("user " + name);
  for (const std::string& name : reread.taken) plan.report.applied.push_back("user " + name);
  for (const std::string& name : reread.kept) plan.report.kept.push_back("user " + name);
  return std::move(plan.report);
}

}  // namespace skein
