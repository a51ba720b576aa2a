#include "retired_settings.h"

#include <fmt/format.h>

#include <skein/acl/shared_users.h>
#include <skein/cluster/node/node.h>
#include <skein/cluster/node/types/fingerprint.h>
#include <skein/cluster/settings/machine.h>
#include <skein/server/log/log.h>
#include <skein/session/access.h>

#include "setting_effects.h"
#include "shared_applier.h"

namespace skein {

namespace {

std::optional<std::string> local_value_of(std::string_view name, const Config& config, const Users& users) {
  const SharedName split = split_shared_name(name);
  if (split.kind != SharedKind::kUser) return config.text(name);
  const auto user = users.find(split.subject);
  return user != nullptr ? std::optional(encode_shared_user(*user)) : std::nullopt;
}

std::string shared_text_of(const SharedDocument& document, std::string_view name) {
  const SharedEntry* const entry = document.find(name);
  return entry != nullptr ? entry->value.value_or("") : "";
}

}  // namespace

RetiredSettings::RetiredSettings(Parts parts) : parts_(parts), administrator_(parts.commands) {
  parts_.record.on_retired(std::bind_front(&RetiredSettings::on_retired, this));
}

Result<SharedDocument> RetiredSettings::read_own_values(const SharedDocument& retired) const {
  SharedDocument own;
  const auto copy = [&](const Config& config, const Users& users) {
    for (const auto& [name, entry] : retired.entries)
      own.entries[name] = {local_value_of(name, config, users)};
    return own;
  };
  if (node_ == nullptr) return copy(parts_.config, parts_.access.users());  // The files have just been read.
  const auto loaded = parts_.files.load_files();
  if (!loaded) return loaded.error();
  auto users = users_at_start(*loaded, parts_.commands);
  if (!users) return users.error();
  return copy(loaded->config, Users(std::move(*users)));
}

// A password is kept together with the logins that operators and replicas then need.
RetiredSettings::Essentials RetiredSettings::find_essentials(const SharedDocument& retired,
                                                             const SharedDocument& own) const {
  const RuleContext context = rule_context(parts_.config.settings(), parts_.commands);
  const auto user_in = [&](const SharedDocument& document, std::string_view name) {
    return decode_shared_user(name, shared_text_of(document, shared_user_name(name)), context)
        .value_or(new_user(name, context));
  };
  const auto would_open = [&](std::string_view name) {
    const User in_files = user_in(own, name);
    const User shared = user_in(retired, name);
    return in_files.is_on && in_files.takes_any_password &&
           (revokes_login(in_files, shared) ||
            (administrator_.is_open(in_files) && !administrator_.is_open(shared)));
  };
  const bool needs_password = would_open(kDefaultUserName);
  const bool needs_administrators = !administrator_.matches(user_in(retired, kDefaultUserName));
  const bool needs_aof =
      shared_text_of(retired, "appendonly") == "yes" && shared_text_of(own, "appendonly") != "yes";
  const std::string replica_user = retired.find("masteruser") != nullptr
                                       ? shared_text_of(retired, "masteruser")
                                       : parts_.config->masteruser;
  Essentials essentials;
  for (const auto& [name, entry] : retired.entries) {
    const auto [kind, subject] = split_shared_name(name);
    bool is_login = needs_password && (name == "masteruser" || name == "masterauth");
    if (name == "group-discovery-pass")
      is_login = shared_text_of(own, name).empty() && !shared_text_of(retired, name).empty();
    if (kind == SharedKind::kUser)
      is_login =
          would_open(subject) ||
          (needs_password && (subject == replica_user ||
                              (needs_administrators && administrator_.matches(user_in(retired, subject)))));
    if (is_login) essentials.logins.entries[name] = entry;
    if (needs_aof && (name == "appendonly" || name == "appendfsync")) essentials.aof.entries[name] = entry;
  }
  return essentials;
}

void RetiredSettings::warn(const Essentials& essentials, settings_record::Safeguards keeps) {
  if (!essentials.logins.entries.empty())
    parts_.log.warning(
        keeps.password
            ? "Keeping the password of the retired shared settings, because this node's own files have none. Add one to them, or remove it with ACL SETUSER default nopass"
            : "This node starts WITHOUT THE PASSWORD of its retired shared settings, and its own files have none. Add one to them");
  if (!essentials.aof.entries.empty())
    parts_.log.warning(
        keeps.aof
            ? "Keeping appendonly yes from the retired shared settings, because this node's own files would turn the AOF off. Add it to them, or run CONFIG SET appendonly no, after which a crash loses unsaved writes"
            : "This node starts WITHOUT THE AOF that its retired shared settings turned on. To keep it, run CONFIG SET appendonly yes and add that to its configuration");
}

// A former cluster's password protects this node, but gives no rights on the nodes of the next cluster.
void RetiredSettings::keep_logins_local(const SharedDocument& logins) {
  for (const auto& [name, entry] : logins.entries) {
    const SharedName split = split_shared_name(name);
    if (split.kind == SharedKind::kUser && entry.value)
      parts_.access.users().mark_inherited(std::string(split.subject));
  }
}

void RetiredSettings::on_retired(const RecordKeeper::Retirement& retirement) {
  auto retired = decode_shared_document(retirement.document);
  if (!retired) return;
  const Settings& settings = parts_.config.settings();
  std::erase_if(retired->entries, [&](const auto& entry) {
    return split_shared_name(entry.first).kind == SharedKind::kLibrary ||
           ignores_shared_name(settings, entry.first) ||
           (retirement.is_at_startup && enforced_entry(settings, entry.first) != nullptr);
  });
  if (!retirement.is_at_startup) {
    parts_.log.warning(fmt::format(
        "Retired the shared settings, because {}. Their values stay in effect until it restarts{}. Its own files then apply, so check them for revoked passwords",
        retirement.has_left ? "this node has changed its membership" : "this node has cluster-settings no",
        retirement.has_left ? " or joins other nodes" : ""));
  } else if (settings.shared == nullptr) {
    parts_.log.notice(
        "The shared settings of this node are retired, so it uses the users and directives of its own files");
  }
  const auto own = read_own_values(*retired);
  if (!own)
    parts_.log.warning("Cannot check this node's files for a password and appendonly: " +
                       own.error().message());
  const Essentials essentials = own ? find_essentials(*retired, *own) : Essentials{};
  warn(essentials, retirement.keeps);
  needed_ = {!own || !essentials.logins.entries.empty(), !own || !essentials.aof.entries.empty()};
  if (retirement.has_left) {
    if (former_) retired->entries.merge(former_->entries);
    former_ = std::move(*retired);
  }
  keeps_default_user_ = essentials.logins.find(shared_user_name(kDefaultUserName)) != nullptr;
  if (!retirement.is_at_startup) return;
  if (retirement.keeps.aof) parts_.applier.set_locally(essentials.aof, true);
  if (!retirement.keeps.password) return;
  parts_.applier.set_locally(essentials.logins, true);
  keep_logins_local(essentials.logins);
}

// A name that the new cluster shares, or that an operator has changed since, is left alone.
void RetiredSettings::restore_own_values(SharedDocument retired) {
  std::erase_if(retired.entries, [&](const auto& entry) {
    return enforced_entry(parts_.config.settings(), entry.first) != nullptr ||
           local_value_of(entry.first, parts_.config, parts_.access.users()) != entry.second.value;
  });
  if (retired.entries.empty()) return;
  auto own = read_own_values(retired);
  if (!own) {
    keep_logins_local(retired);
    return parts_.log.warning(
        "This node keeps the values of its former cluster until it restarts, because its files cannot be loaded: " +
        own.error().message());
  }
  const Essentials essentials = find_essentials(retired, *own);
  keep_logins_local(essentials.logins);
  std::vector<std::string> names;
  for (const auto& [name, entry] : retired.entries) {
    if (essentials.logins.find(name) != nullptr || essentials.aof.find(name) != nullptr ||
        own->entries[name].value == entry.value) {
      own->entries.erase(name);
    } else {
      names.push_back(name);
    }
  }
  if (names.empty()) return;
  parts_.log.warning(
      "This node has joined nodes that lack its retired shared settings, so its own files apply again to " +
      list_shared_names(names));
  parts_.applier.set_locally(*own, false);
}

void RetiredSettings::update() {
  if (node_ == nullptr) return;
  settings_record::Store& store = node_->shared_settings.settings_machine().store();
  if (store.needs_apply()) return;
  // A safeguard ends for good once the node's files make it unnecessary, or an operator overrides it.
  if (keeps_default_user_ && administrator_.is_open(*parts_.access.users().default_user()))
    needed_.password = false;
  store.limit_safeguards({needed_.password, needed_.aof && parts_.config->appendonly});
  if (former_ && node_->topology().assigned_slots() > 0 &&
      node_->shared_settings.compare_logins({}).reaches_any &&
      !node_->shared_settings.is_behind_in_settings())
    restore_own_values(*std::exchange(former_, std::nullopt));
}

}  // namespace skein
