#include <skein/acl/declarations.h>

#include <set>

#include <fmt/format.h>

#include <skein/acl/rules.h>
#include <skein/base/assert.h>
#include <skein/base/sha256.h>
#include <skein/base/text.h>
#include <skein/config/edited_text.h>
#include <skein/config/parse.h>
#include <skein/config/user_lines.h>

namespace skein {

namespace {

void apply_known_rule(User& user, std::string_view rule, const RuleContext& context) {
  const RuleError error = apply_rule(user, rule, context);
  SKEIN_ASSERT(error == RuleError::kNone);
}

DeclaredUsers with_default_user(std::vector<User> users, const Settings& settings,
                                const CommandTable& commands) {
  if (std::ranges::find(users, kDefaultUserName, &User::name) != users.end()) return {std::move(users), true};
  const RuleContext context = rule_context(settings, commands);
  User& user = users.emplace_back(new_user(kDefaultUserName, context));
  for (const std::string_view rule : {"on", "~*", "&*", "+@all"}) apply_known_rule(user, rule, context);
  set_only_password(user, settings.requirepass);
  return {std::move(users), false};
}

std::vector<std::string_view> split_at(char separator, std::string_view text) {
  std::vector<std::string_view> pieces;
  for (;;) {
    const std::size_t end = text.find(separator);
    pieces.push_back(text.substr(0, end));
    if (end == std::string_view::npos) return pieces;
    text.remove_prefix(end + 1);
  }
}

// Returns Redis's text for the error, and adds the cause if the rule or selector limits a user to some
// databases, as Valkey 9.1 can.
std::string explain_rule_error(RuleError error, std::string_view rule) {
  if (rule.starts_with('(')) rule = rule.substr(1, rule.size() - 2);
  const bool limits_databases = std::ranges::any_of(split_at(' ', rule), [](std::string_view word) {
    return equals_ignore_case(word.substr(0, 3), "db=") || equals_ignore_case(word, "resetdbs");
  });
  return std::string(text_of(error)) +
         (error == RuleError::kSyntax && limits_databases
              ? " (Skein does not have Valkey's rules db= and resetdbs; use alldbs if the user may access every database)"
              : "");
}

// Parses an ACL file line by line. The format has no quoting, and single spaces separate the rules. Error
// messages match Redis's exactly.
class UserFileReader {
 public:
  UserFileReader(const Settings& settings, RuleContext context)
      : file_(settings.aclfile), requirepass_(settings.requirepass), context_(context) {}

  void read_line(std::string_view line) {
    ++number_;
    constexpr std::string_view kBlanks = " \t\r";
    line.remove_prefix(std::min(line.find_first_not_of(kBlanks), line.size()));
    line = line.substr(0, line.find_last_not_of(kBlanks) + 1);
    if (line.empty() || line[0] == '#') return;
    const auto words = split_at(' ', line);
    if (words[0] != "user" || words.size() < 2) {
      errors +=
          fmt::format("{}:{} should start with user keyword followed by the username. ", file_, number_);
    } else if (!is_one_word(words[1])) {
      errors += fmt::format("'{}:{}: username '{}' contains invalid characters. ", file_, number_,
                            words[1].substr(0, words[1].find('\0')));
    } else if (!names_.insert(words[1]).second) {
      errors += fmt::format("WARNING: Duplicate user '{}' found on line {}. ", words[1], number_);
    } else {
      read_rules(users.emplace_back(new_user(words[1], context_)), std::span(words).subspan(2));
    }
  }

  std::vector<User> users;
  std::string errors;
  bool has_replaced_nopass = false;

 private:
  void read_rules(User& user, std::span<const std::string_view> words) {
    const JoinedRules joined = join_selectors(words);
    if (!joined.unclosed.empty()) {
      errors += fmt::format("{}:{}: Unmatched parenthesis in selector definition.", file_, number_);
      return;
    }
    bool has_reported_error = false;
    for (const std::string& rule : joined.rules) {
      const RuleError error = apply_rule(user, rule, context_);
      // Quote the rule only if it names an unknown command. Other invalid rules may contain a password.
      if (error == RuleError::kUnknownName) {
        errors += fmt::format("{}:{}: Error in applying operation '{}': {}. ", file_, number_, rule,
                              text_of(error));
      } else if (error != RuleError::kNone && !std::exchange(has_reported_error, true)) {
        errors += fmt::format("{}:{}: {}. ", file_, number_, explain_rule_error(error, rule));
      }
    }
    if (user.takes_any_password && !requirepass_.empty() &&
        adds_nothing_to_requirepass(user.name, joined.rules, requirepass_)) {
      set_only_password(user, requirepass_);
      has_replaced_nopass = true;
    }
  }

  std::string_view file_;
  std::string_view requirepass_;
  RuleContext context_;
  std::set<std::string_view> names_;
  int number_ = 0;
};

// Parses the arguments of a `user` directive: the user name, followed by its ACL rules.
Result<User> read_user_line(const std::vector<std::string>& line, const RuleContext& context) {
  const std::vector<std::string_view> words(line.begin() + 1, line.end());
  if (!is_one_word(line[0])) return Error("Spaces not allowed in ACL usernames");
  const JoinedRules joined = join_selectors(words);
  if (!joined.unclosed.empty()) return Error("Unmatched parenthesis in selector definition");
  User user = new_user(line[0], context);
  if (user.name == kDefaultUserName) apply_known_rule(user, "reset", context);
  for (std::size_t i = 0; i < joined.rules.size(); ++i) {
    const RuleError error = apply_rule(user, joined.rules[i], context);
    if (error == RuleError::kNone) continue;
    const std::string shown =
        error == RuleError::kUnknownName ? "'" + joined.rules[i] + "'" : std::to_string(i + 1);
    return Error(fmt::format("Error in rule {}: {}", shown, explain_rule_error(error, joined.rules[i])));
  }
  return user;
}

}  // namespace

DeclaredUsers default_user_alone(const Settings& settings, const CommandTable& commands) {
  return with_default_user({}, settings, commands);
}

Result<DeclaredUsers> parse_user_file(std::string_view text, const Settings& settings,
                                      const CommandTable& commands) {
  UserFileReader reader(settings, rule_context(settings, commands));
  // The limit keeps the error short if the file is not an ACL file at all.
  constexpr std::size_t kMostErrorBytes = 16384;
  for (const std::string_view line : split_at('\n', text)) {
    if (reader.errors.size() < kMostErrorBytes) reader.read_line(line);
  }
  if (reader.errors.empty()) {
    DeclaredUsers declared = with_default_user(std::move(reader.users), settings, commands);
    declared.has_replaced_nopass = reader.has_replaced_nopass;
    return declared;
  }
  for (const ConfigNotice& hint : find_lookalikes(text, settings.aclfile))
    reader.errors += fmt::format("{}: {}. ", hint.origin.str(), hint.text);
  return Error(reader.errors +
               "WARNING: ACL errors detected, no change to the previously active ACL rules was performed");
}

Result<DeclaredUsers> users_at_start(const LoadedConfig& loaded, const CommandTable& commands) {
  const Settings& settings = loaded.config.settings();
  if (!settings.aclfile.empty()) return parse_user_file(loaded.user_file, settings, commands);
  std::vector<User> users;
  std::set<std::string_view> names;
  for (const UserLine& line : loaded.user_lines) {
    if (!names.insert(line.name()).second) {
      return config_error(
          line.origin, "user",
          fmt::format(
              "Error in user declaration '{}': Duplicate user found. A user can only be defined once in config files",
              line.name()));
    }
    auto user = read_user_line(line.words, rule_context(settings, commands));
    if (!user) return config_error(line.origin, "user", user.error().message());
    users.push_back(std::move(*user));
  }
  return with_default_user(std::move(users), settings, commands);
}

void set_only_password(User& user, std::string_view password) {
  user.takes_any_password = password.empty();
  user.digests.clear();
  if (!password.empty()) user.digests.push_back(sha256_hex(password));
}

bool overrules_requirepass(const User& default_user, const Settings& settings) {
  const auto& digests = default_user.digests;
  return !settings.requirepass.empty() &&
         std::ranges::find(digests, sha256_hex(settings.requirepass)) == digests.end();
}

bool is_requirepass_overruled(const DeclaredUsers& declared, const Settings& settings) {
  return declared.names_default &&
         overrules_requirepass(*std::ranges::find(declared.users, kDefaultUserName, &User::name), settings);
}

std::string requirepass_notice(const DeclaredUsers& declared, const Settings& settings) {
  if (settings.requirepass.empty()) return {};
  if (declared.has_replaced_nopass) {
    return fmt::format(
        "The default user requires the password from requirepass, although {} gives it nopass. redis-server would require no password with these files. Run ACL SAVE to update that line, or remove requirepass if clients do not send it.",
        settings.aclfile);
  }
  if (!declared.names_default) {
    if (settings.aclfile.empty()) return {};
    return fmt::format(
        "{} does not define the default user, so that user requires the password from requirepass. redis-server would require no password with these files. Add a 'user default' line to make this explicit.",
        settings.aclfile);
  }
  const User& user = *std::ranges::find(declared.users, kDefaultUserName, &User::name);
  if (!overrules_requirepass(user, settings)) return {};
  return fmt::format("requirepass has no effect: the 'user default' line in {} overrides it and {}.",
                     settings.aclfile.empty() ? "the configuration" : settings.aclfile,
                     !user.is_on               ? "disables that user"
                     : user.takes_any_password ? "requires no password"
                                               : "does not have this password");
}

}  // namespace skein
