#include "shared_applier.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/acl/shared_users.h>
#include <skein/base/text.h>
#include <skein/command/node_facts.h>
#include <skein/command/table/gates.h>
#include <skein/server/clients/turn.h>
#include <skein/server/dry_start.h>
#include <skein/server/log/log.h>
#include <skein/services/config_actions.h>
#include <skein/session/access.h>
#include <skein/session/session_registry.h>

#include "open_node_guard.h"

namespace skein {

namespace {

// A name is logged as not applied only after this time, because a replica normally waits briefly for a
// library.
constexpr seconds kUnappliedLogDelay{1};

// Returns the names in `document` whose entries `other` lacks. With `compares_values`, a different entry
// counts too.
std::vector<std::string> names_missing_from(const SharedDocument* other, const SharedDocument* document,
                                            bool compares_values) {
  std::vector<std::string> names;
  if (document == nullptr) return names;
  for (const auto& [name, entry] : document->entries) {
    const SharedEntry* const found = other != nullptr ? other->find(name) : nullptr;
    if (found == nullptr || (compares_values && *found != entry)) names.push_back(name);
  }
  return names;
}

std::string describe_shared_change(const SharedDocument* before, const SharedDocument& after) {
  std::string text;
  if (const auto changed = names_missing_from(before, &after, true); !changed.empty())
    text += "; changed " + list_shared_names(changed);
  if (const auto released = names_missing_from(&after, before, false); !released.empty())
    text += "; released " + list_shared_names(released);
  return text.empty() ? "; no value changed" : text;
}

}  // namespace

SharedApplier::SharedApplier(Parts parts) : parts_(parts) {
  parts_.record.on_document([this](const SettingsRecord::Document& received) {
    parts_.turn.begin();
    on_document(received);
    if (!received.is_at_startup) parts_.turn.end();
  });
}

void SharedApplier::on_document(const SettingsRecord::Document& received) {
  auto document = decode_shared_document(received.bytes);
  status_ = {};
  if (!document) {
    status_ = document.error().within(
        fmt::format("Cannot apply version {} of the shared settings", received.version));
    return report();
  }
  if (received.version != 0 && !received.is_at_startup) {
    parts_.log.notice(fmt::format("Applying version {} of the shared settings, last edited by {}{}",
                                  received.version, document->caller,
                                  describe_shared_change(parts_.config->shared.get(), *document)));
  }
  document->version = received.version;
  parts_.config.found_shared(std::make_shared<const SharedDocument>(std::move(*document)));
  Names changed = apply_directives(received.is_at_startup);
  std::ranges::move(apply_users(received.is_late), std::back_inserter(changed));
  if (received.version != 0 && received.is_at_startup) {
    parts_.log.notice(fmt::format("Loaded version {} of the shared settings{}", received.version,
                                  changed.empty() ? ""
                                                  : ", which overrides the configuration for " +
                                                        list_shared_names(changed)));
  }
  failed_libraries_ = parts_.libraries.update();
  is_outdated_ = false;
  report();
}

void SharedApplier::on_settings_changed(const SettingsChange& change) {
  is_outdated_ = true;
  if (change.before().cluster_settings_ignore != parts_.config->cluster_settings_ignore ||
      change.before().cluster_settings != parts_.config->cluster_settings)
    applied_users_.reset();
}

void SharedApplier::update() {
  log_unapplied();
  if (parts_.config->shared == nullptr) return;
  if (waits_for_loading_ && (parts_.facts.gates & gate::kLoading) == 0) is_outdated_ = true;
  if (!is_outdated_ && !parts_.libraries.is_outdated()) return;
  if (is_outdated_) {
    Names changed = apply_directives(false);
    std::ranges::move(apply_users(false), std::back_inserter(changed));
    if (!changed.empty()) parts_.log.notice("Applied the shared values of " + list_shared_names(changed));
  }
  failed_libraries_ = parts_.libraries.update();
  is_outdated_ = false;
  report();
}

std::optional<SetRefusal> SharedApplier::set_directives(const std::vector<std::string_view>& words,
                                                        bool is_at_startup) {
  const auto outcome = set_all(parts_.config, words,
                               {.loading = !is_at_startup && (parts_.facts.gates & gate::kLoading) != 0});
  if (const auto* refusal = std::get_if<SetRefusal>(&outcome)) return *refusal;
  const auto& all = std::get<SettingsChange>(outcome);
  // A node that could not turn its AOF on must still be able to restart.
  if (is_at_startup && !all.before().appendonly) {
    if (const auto usable = check_aof_directory(parts_.config.settings()); !usable) {
      undo(parts_.config, all);
      return failed_to_apply(directive("appendonly"), usable.error().message());
    }
  }
  SettingsChange change(all.before());
  for (const Directive* row : all.changed()) {
    // At startup, the data files must not be touched before they are loaded.
    const bool uses_files =
        row->action == SettingAction::kAppendOnly || row->action == SettingAction::kLookAtDump;
    if (!is_at_startup || !uses_files) change.add(row);
  }
  auto failure = parts_.effects.apply_or_undo(parts_.config, change);
  if (!failure) return std::nullopt;
  return failed_to_apply(*failure->directive, std::move(failure->reason));
}

// Sets all directives at once, because they can depend on each other, as maxmemory does on its policy. After
// a failure, the others are tried again without the directive that caused it.
SharedApplier::Names SharedApplier::apply_directives(bool is_at_startup) {
  failed_directives_.clear();
  waits_for_loading_ = false;
  Config configured = parts_.config;
  configured.found_oldest_peer(PeerAge::kCurrent);
  std::map<std::string_view, std::string_view> wanted;
  for (const auto& [name, entry] : configured->shared->entries) {
    if (split_shared_name(name).kind != SharedKind::kDirective ||
        enforced_entry(configured.settings(), name) == nullptr)
      continue;
    const Directive* const row = find_directive(name);
    if (canonical_shared_name(name) != name || !row->can_be_shared() || !entry.value) {
      failed_directives_[name] = "this release does not know it, or cannot share it";
    } else if (configured.text(*row) != *entry.value) {
      wanted.emplace(name, *entry.value);
    }
  }
  Names changed;
  while (!wanted.empty()) {
    std::vector<std::string_view> words;
    for (const auto& [name, value] : wanted) words.insert(words.end(), {name, value});
    auto refusal = set_directives(words, is_at_startup);
    if (!refusal) break;
    // A contradiction can name a directive that is not shared. The cause is then found by trying each one.
    const auto named = wanted.find(refusal->name);
    const bool is_named = named != wanted.end();
    const auto suspect = wanted.extract(is_named ? named : wanted.begin());
    if (!is_named) refusal = set_directives({suspect.key(), suspect.mapped()}, is_at_startup);
    if (!refusal) {
      changed.emplace_back(suspect.key());
      continue;
    }
    const bool is_early = refusal->kind == SetRefusal::Kind::kLoading;
    waits_for_loading_ = waits_for_loading_ || is_early;
    failed_directives_.emplace(suspect.key(), is_early ? "the dataset is loading" : refusal->reason);
  }
  for (const auto& [name, value] : wanted) changed.emplace_back(name);
  return changed;
}

SharedApplier::Names SharedApplier::apply_users(bool is_late) {
  const Settings& settings = parts_.config.settings();
  const RuleContext context = rule_context(settings, parts_.commands);
  Users& users = parts_.access.users();
  std::erase_if(failed_users_,
                [&](const auto& failed) { return enforced_entry(settings, failed.first) == nullptr; });
  Names changed;
  std::set<const User*> revoked;
  const bool is_distrusted = parts_.guard.distrusts_record();
  const auto before = std::exchange(applied_users_, settings.shared);
  for (const std::string& name : names_missing_from(before.get(), settings.shared.get(), true)) {
    const SharedName split = split_shared_name(name);
    const SharedEntry* const entry = enforced_entry(settings, name);
    if (split.kind != SharedKind::kUser || entry == nullptr || !is_one_word(split.subject)) continue;
    failed_users_.erase(name);
    if (!entry->value && split.subject != kDefaultUserName) {
      if (users.remove(split.subject)) changed.push_back(name);
      continue;
    }
    auto user = decode_shared_user(split.subject, entry->value.value_or(""), context);
    if (!user) {
      failed_users_[name] = "this release cannot parse its rules, so the user is disabled";
      user = new_user(split.subject, context);
    }
    const auto running = users.find(split.subject);
    is_distrusted ? users.mark_unverified(user->name, {}) : users.verify(user->name);
    if (!changes_shared_user(settings, running.get(), *user)) continue;
    if (is_late && running != nullptr && revokes_login(*running, *user)) revoked.insert(running.get());
    users.put(std::move(*user));
    changed.push_back(name);
  }
  if (changed.empty()) return changed;
  disconnect_clients(revoked);
  parts_.guard.on_users_applied(is_late);
  return changed;
}

void SharedApplier::set_locally(const SharedDocument& values, bool is_at_startup) {
  const RuleContext context = rule_context(parts_.config.settings(), parts_.commands);
  Users& users = parts_.access.users();
  std::vector<std::string_view> words;
  std::set<const User*> revoked;
  for (const auto& [name, entry] : values.entries) {
    const SharedName split = split_shared_name(name);
    if (split.kind == SharedKind::kDirective && entry.value) words.insert(words.end(), {name, *entry.value});
    if (split.kind != SharedKind::kUser) continue;
    if (!entry.value && split.subject != kDefaultUserName) {
      users.remove(split.subject);
      continue;
    }
    User user = decode_shared_user(split.subject, entry.value.value_or(""), context)
                    .value_or(new_user(split.subject, context));
    if (const auto running = users.find(user.name); running != nullptr && revokes_login(*running, user))
      revoked.insert(running.get());
    users.put(std::move(user));
  }
  disconnect_clients(revoked);
  if (words.empty() || !set_directives(words, is_at_startup)) return;
  for (std::size_t i = 0; i < words.size(); i += 2) {
    if (const auto refusal = set_directives({words[i], words[i + 1]}, is_at_startup))
      parts_.log.warning(
          fmt::format("Cannot set {}, so it keeps its running value: {}", words[i], refusal->reason));
  }
}

// The clients of a `revoked` user may have logged in here with a password that the other nodes already
// refused.
void SharedApplier::disconnect_clients(const std::set<const User*>& revoked) {
  for (Session* session : parts_.access.refresh_sessions(parts_.sessions)) session->peer()->close(false);
  if (revoked.empty()) return;
  std::vector<Session*> clients;
  for (Session* session : parts_.sessions.all()) {
    if (session->has_logged_in && !session->is_gone() && revoked.contains(session->user.get()))
      clients.push_back(session);
  }
  for (Session* session : clients) session->peer()->close(false);
  if (clients.empty()) return;
  parts_.log.notice(fmt::format(
      "Disconnected {} clients whose users were disabled or lost a password while this node was behind",
      clients.size()));
}

void SharedApplier::report() {
  UnappliedNames unapplied = failed_directives_;
  unapplied.insert(failed_users_.begin(), failed_users_.end());
  unapplied.insert(failed_libraries_.begin(), failed_libraries_.end());
  if (!status_) unapplied.emplace("*", status_.error().message());
  Names failed;
  for (const auto& [name, reason] : unapplied) failed.push_back(name);
  if (unapplied != reported_) reported_at_ = parts_.facts.now.mono;
  reported_ = std::move(unapplied);
  Names ignored;
  if (const auto& document = parts_.config->shared) {
    for (const auto& [name, entry] : document->entries) {
      if (ignores_shared_name(parts_.config.settings(), name)) ignored.push_back(name);
    }
  }
  parts_.record.report(std::move(ignored), std::move(failed));
}

void SharedApplier::log_unapplied() {
  if (logged_ == reported_ || parts_.facts.now.mono - reported_at_ < kUnappliedLogDelay) return;
  std::map<std::string, Names> by_reason;
  for (const auto& [name, reason] : reported_) by_reason[reason].push_back(name);
  for (const auto& [reason, names] : by_reason)
    parts_.log.warning(fmt::format("The shared value of {} is not in effect on this node: {}",
                                   list_shared_names(names), reason));
  if (reported_.empty()) parts_.log.notice("No shared value is waiting to be applied on this node any more");
  logged_ = reported_;
}

}  // namespace skein
