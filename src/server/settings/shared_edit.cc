#include "shared_edit.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include <skein/acl/shared_users.h>
#include <skein/acl/users.h>
#include <skein/base/clock.h>
#include <skein/base/sha256.h>
#include <skein/base/text.h>
#include <skein/config/config.h>
#include <skein/resp/key_errors.h>
#include <skein/resp/reply_errors.h>
#include <skein/scripting/functions.h>
#include <skein/scripting/shared_libraries.h>
#include <skein/scripting/shebang.h>

namespace skein {

namespace {

// With a shorter timeout, the nodes might not reach each other to agree on a correction.
constexpr milliseconds kMinSharedNodeTimeout{500};

Error edit_refusal(std::string_view text) { return Error("ERR " + std::string(text)); }

// Gives a library the same time to load as FUNCTION LOAD does.
class LibraryTrialHost final : public ScriptHost {
 public:
  std::string_view interruption() override {
    return read_boot_clock() > deadline_ ? kLibraryTimeoutError : "";
  }
  void log(int, std::string_view) override {}

 private:
  MonoTime deadline_ = read_boot_clock() + kLibraryTimeout;
};

class SharedEditor {
 public:
  using Arguments = std::span<const std::string_view>;

  // The checks use the shared value even of a name that this node ignores, because the other nodes follow it.
  SharedEditor(SharedDocument& document, const SharedEditBase& base)
      : document_(document), base_(base), config_(base.config) {
    config_.found_shared(nullptr);
    config_.found_oldest_peer(PeerAge::kCurrent);
    for (const Directive& row : all_directives()) {
      const SharedEntry* const entry = document.find(row.name);
      if (entry != nullptr && entry->value && row.can_be_shared()) (void)config_.set(row, *entry->value);
    }
  }

  Result<void> run(SharedChange::Kind kind, Arguments arguments) {
    if (kind == SharedChange::Kind::kRelease) return release(arguments);
    if (kind == SharedChange::Kind::kLoadLibrary) return load_library(arguments);
    if (kind == SharedChange::Kind::kDeleteLibrary) return delete_library(arguments.front());
    const bool could_sync = check_replicas().empty();
    const bool was_protected = is_protected();
    const Result<void> edited = kind == SharedChange::Kind::kConfigSet ? set_directives(arguments)
                                : kind == SharedChange::Kind::kSetUser ? set_user(arguments)
                                                                       : delete_users(arguments);
    return edited ? check_lock_out(could_sync, was_protected) : edited;
  }

 private:
  void put(std::string name, std::optional<std::string> value) {
    document_.entries[name] = {std::move(value)};
    touched_.insert(std::move(name));
  }

  [[nodiscard]] RuleContext context() const { return rule_context(config_.settings(), base_.commands); }

  // Returns nullopt if the user does not exist, or if this node cannot parse its shared rules.
  [[nodiscard]] std::optional<User> find_user(std::string_view name) const {
    if (const SharedEntry* const entry = document_.find(shared_user_name(name)))
      return entry->value ? decode_shared_user(name, *entry->value, context()) : std::nullopt;
    const auto running = base_.users.find(name);
    return running != nullptr ? std::optional(*running) : std::nullopt;
  }

  [[nodiscard]] Result<User> user_to_edit(std::string_view name, bool is_reset) const {
    if (auto user = find_user(name)) return std::move(*user);
    const SharedEntry* const entry = document_.find(shared_user_name(name));
    if (entry == nullptr || !entry->value || is_reset) return new_user(name, context());
    return Error(
        "ERR This node cannot parse the shared rules of that user. Use a node with a later release, or begin with the rule 'reset'");
  }

  // Returns whether the replicas log in as `user` with a shared masterauth, and `user` has no other password.
  [[nodiscard]] bool shares_only_password_of(const User& user) const {
    return config_->masteruser.empty() && document_.find("masterauth") != nullptr &&
           !config_->masterauth.empty() &&
           (user.takes_any_password ||
            (user.digests.size() == 1 && user.digests.front() == sha256_hex(config_->masterauth)));
  }

  Result<void> set_directives(Arguments arguments) {
    std::vector<const Directive*> rows;
    for (std::size_t i = 0; i + 1 < arguments.size(); i += 2) {
      const Directive* const row = find_directive(arguments[i]);
      if (row == nullptr) {
        // The name is not quoted, because it can be part of a password that lacks its quotes.
        return edit_refusal(fmt::format(
            "Unknown option or number of arguments for CONFIG SET - argument {} is not a directive", i + 1));
      }
      if (!row->can_be_shared())
        return edit_refusal(
            fmt::format("{} is node-local and cannot be shared. Set it on each node", row->name));
      rows.push_back(row);
    }
    const auto outcome = set_all(config_, arguments, {});
    if (const auto* refusal = std::get_if<SetRefusal>(&outcome))
      return refusal->kind == SetRefusal::Kind::kSyntax ? Error(std::string(errors::kSyntax))
                                                        : edit_refusal(refusal->message());
    for (const Directive* row : rows) {
      if (row->name == "cluster-node-timeout" && config_->cluster_node_timeout < kMinSharedNodeTimeout)
        return edit_refusal(
            fmt::format("A shared {} must be at least {}", row->name, kMinSharedNodeTimeout.count()));
      if (row->name != "requirepass") {
        put(std::string(row->name), config_.text(*row));
        continue;
      }
      auto user = user_to_edit(kDefaultUserName, false);
      if (!user) return user.error();
      const bool moves_masterauth =
          config_->masterauth_follows_requirepass() ||
          (!std::ranges::contains(rows, &directive("masterauth")) && shares_only_password_of(*user));
      set_only_password(*user, config_->requirepass);
      put(shared_user_name(kDefaultUserName), encode_shared_user(*user));
      // The other nodes get only a hash of the password, which an unset masterauth cannot follow.
      if (moves_masterauth && !config_->requirepass.empty()) {
        (void)config_.set("masterauth", config_->requirepass);
        put("masterauth", config_->masterauth);
      }
    }
    return {};
  }

  Result<void> set_user(Arguments arguments) {
    const std::string_view name = arguments.front();
    if (!is_one_word(name)) return Error(std::string(errors::kBadUserName));
    const JoinedRules joined = join_selectors(arguments.subspan(1));
    if (!joined.unclosed.empty()) return Error("ERR Unmatched parenthesis in acl selector");
    auto user =
        user_to_edit(name, !joined.rules.empty() && equals_ignore_case(joined.rules.front(), "reset"));
    if (!user) return user.error();
    for (std::size_t i = 0; i < joined.rules.size(); ++i) {
      const RuleError error = apply_rule(*user, joined.rules[i], context());
      if (error == RuleError::kNone) continue;
      // Only an unknown command is quoted, because any other invalid rule may contain a password.
      const bool is_quoted = error == RuleError::kUnknownName && !joined.rules[i].starts_with('(');
      const std::string shown =
          is_quoted ? fmt::format("'{}'", errors::shown(joined.rules[i])) : std::to_string(i + 1);
      return edit_refusal(fmt::format("Error in ACL SETUSER modifier {}: {}", shown, text_of(error)));
    }
    put(shared_user_name(name), encode_shared_user(*user));
    return {};
  }

  // A user that this node lacks is deleted too, because other nodes may have it.
  Result<void> delete_users(Arguments names) {
    for (const std::string_view name : names) {
      if (name == kDefaultUserName) return Error(std::string(errors::kDefaultUserStays));
      if (!is_one_word(name)) return Error(std::string(errors::kBadUserName));
      put(shared_user_name(name), std::nullopt);
    }
    return {};
  }

  // Returns the code of this node's libraries by name, as it is once the document has been applied.
  [[nodiscard]] std::map<std::string, std::string_view> libraries() const {
    std::map<std::string, std::string_view> codes;
    for (const LibraryCodes::Code& code : base_.libraries.all()) {
      if (const auto head = parse_library_shebang(*code)) codes[head->name] = *code;
    }
    for (const auto& [name, entry] : document_.entries) {
      const SharedName split = split_shared_name(name);
      if (split.kind != SharedKind::kLibrary) continue;
      codes.erase(std::string(split.subject));
      if (entry.value) codes.emplace(split.subject, *entry.value);
    }
    return codes;
  }

  Result<void> load_library(Arguments arguments) {
    for (const std::string_view option : arguments.first(arguments.size() - 1)) {
      if (!equals_ignore_case(option, "replace"))
        return Error(fmt::format("{}: {}", errors::kUnknownLoadOption, errors::shown(option)));
    }
    if (!holds_functions(base_.oldest_peer))
      return Error(errors::too_new_for_peer("functions", name_of(base_.oldest_peer)));
    LibraryTrial trial(config_.settings());
    for (const auto& [name, code] : libraries()) trial.add_existing(code);
    LibraryTrialHost host;
    const auto name = trial.load(arguments.back(), arguments.size() > 1, host);
    if (!name) return edit_refusal(name.error().message());
    put(shared_library_name(*name), std::string(arguments.back()));
    return {};
  }

  // Deleting a shared library twice succeeds, so that the command can be repeated after UNCERTAIN.
  Result<void> delete_library(std::string_view name) {
    if (document_.find(shared_library_name(name)) == nullptr && !libraries().contains(std::string(name)))
      return Error(std::string(errors::kNoSuchLibrary));
    put(shared_library_name(name), std::nullopt);
    return {};
  }

  Result<void> release(Arguments names) {
    for (const std::string_view given : names) {
      const std::string name = canonical_shared_name(given).value_or(std::string(given));
      if (touched_.insert(name).second && document_.entries.erase(name) == 0)
        return edit_refusal(
            fmt::format("'{}' is not shared. See CLUSTER SETTINGS LIST", errors::shown(given)));
    }
    return {};
  }

  [[nodiscard]] std::string check_replicas() const {
    return check_replication_user(find_user(replication_user_name(config_.settings())), config_.settings(),
                                  base_.commands);
  }

  [[nodiscard]] bool is_protected() const {
    const auto user = find_user(kDefaultUserName);
    return config_->protected_mode && !config_->admits_private_addresses && user && user->takes_any_password;
  }

  // A fault that exists already does not block a change of other names.
  [[nodiscard]] Result<void> check_lock_out(bool could_sync, bool was_protected) const {
    if (touched_.contains(shared_user_name(base_.caller))) {
      if (const std::string why =
              check_administrator(find_user(base_.caller), config_.settings(), base_.commands);
          !why.empty())
        return edit_refusal(fmt::format(
            "This change would lock you out, because your user would {}. Log in as another administrator to make it",
            why));
    }
    if (could_sync || touched_.contains("masteruser") || touched_.contains("masterauth")) {
      if (const std::string why = check_replicas(); !why.empty())
        return edit_refusal(fmt::format(
            "This change would lock the replicas out, because their user would {}. Add the new login first, then change masteruser and masterauth, and remove the old login last",
            why));
    }
    if (base_.has_remote_logins && !was_protected && is_protected())
      return Error(
          "ERR This change would lock out the clients and replicas on other hosts, because protected-mode refuses them while the default user has no password");
    return {};
  }

  SharedDocument& document_;
  const SharedEditBase& base_;
  Config config_;
  std::set<std::string> touched_;
};

}  // namespace

Result<SharedDocument> edit_shared_document(SharedDocument document, SharedChange::Kind kind,
                                            std::span<const std::string_view> arguments,
                                            const SharedEditBase& base) {
  if (auto edited = SharedEditor(document, base).run(kind, arguments); !edited) return edited.error();
  return document;
}

}  // namespace skein
