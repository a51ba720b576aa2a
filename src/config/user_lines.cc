#include <skein/config/user_lines.h>

#include <algorithm>
#include <array>

#include <fmt/ranges.h>

#include <skein/base/sha256.h>
#include <skein/base/text.h>

#include "lines.h"

namespace skein {

namespace {

constexpr std::string_view kInsteadOfUser =
    "# Instead of the line in another file or on the command line: user ";

bool has_nopass(std::span<const std::string> rules) {
  return std::ranges::find(rules, "nopass") != rules.end();
}

bool has_digest(std::span<const std::string> rules) {
  return std::ranges::any_of(rules, [](const std::string& rule) { return rule.starts_with('#'); });
}

std::string comment_about(std::string_view name) { return fmt::format("{}{} ", kInsteadOfUser, quote(name)); }

std::string comment_against(const UserLine& line) {
  constexpr std::size_t kOfDigest = 16;
  return comment_about(line.name()) +
         sha256_hex(fmt::format("{}", fmt::join(line.words, "\n"))).substr(0, kOfDigest);
}

std::string user_line(const std::string& name, const std::vector<std::string>& rules) {
  const auto written = [](const std::string& word) {
    const bool is_plain = !word.empty() && std::ranges::all_of(word, [](char c) {
      return c >= ' ' && c <= '~' && c != '"' && c != '\'';
    });
    return is_plain ? word : quote(word);
  };
  std::string line = "user " + written(name);
  for (const std::string& rule : rules) line += " " + written(rule);
  return line + "\n";
}

// Returns the lines that CONFIG REWRITE should write for each user, keyed by user name.
std::map<std::string, std::string> wanted_user_lines(std::string_view old_text, const PresentUsers& users,
                                                     const std::vector<UserLine>& elsewhere,
                                                     std::string_view requirepass) {
  std::map<std::string, std::string> lines;
  for (auto [name, rules] : users.rules) {
    if (adds_nothing_to_requirepass(name, rules, requirepass)) {
      if (requirepass.empty() ? has_nopass(rules) : has_digest(rules)) continue;
      // The user lacks the `requirepass` password. Add `resetpass` so that it does not gain it on restart.
      rules.insert(rules.begin(), "resetpass");
    }
    lines[name] = user_line(name, rules);
  }
  for (const UserLine& other : elsewhere) {
    const std::string comment = comment_against(other);
    if (users.changed.contains(other.name()) || old_text.find(comment) != std::string_view::npos) {
      lines[other.name()].insert(0, comment + "\n");
    } else {
      lines.erase(other.name());
    }
  }
  return lines;
}

// Copies `old_text`, replacing each `user` line with `in_place_of(name)` and dropping the marker comments of
// earlier rewrites.
template <typename InPlaceOf>
std::string replace_user_lines(std::string_view old_text, InPlaceOf&& in_place_of) {
  std::string text;
  while (!old_text.empty()) {
    const std::string_view line = old_text.substr(0, old_text.find('\n'));
    old_text.remove_prefix(std::min(line.size() + 1, old_text.size()));
    const std::string_view inside = trim(line);
    if (inside.starts_with(kInsteadOfUser)) continue;
    const auto parts = inside.empty() || inside[0] == '#' ? std::nullopt : split_config_line(inside);
    if (parts && parts->words.size() > 1 && equals_ignore_case(parts->words[0], "user")) {
      text += in_place_of(parts->words[1]);
    } else {
      text.append(line).push_back('\n');
    }
  }
  return text;
}

}  // namespace

bool adds_nothing_to_requirepass(std::string_view name, std::span<const std::string> rules,
                                 std::string_view requirepass) {
  if (name != "default") return false;
  constexpr std::array<std::string_view, 7> kDefaultRules{"on",     "nopass", "sanitize-payload", "~*", "&*",
                                                          "alldbs", "+@all"};
  const auto is_default_rule = [&](const std::string& rule) {
    return std::ranges::find(kDefaultRules, rule) != kDefaultRules.end() ||
           (!requirepass.empty() && rule == "#" + sha256_hex(requirepass));
  };
  const auto has = [&](std::string_view rule) { return std::ranges::find(rules, rule) != rules.end(); };
  return has("on") && has("~*") && has("+@all") && (has("nopass") || !requirepass.empty()) &&
         std::ranges::all_of(rules, is_default_rule);
}

EffectiveUserLines effective_user_lines(std::vector<UserLine> lines, std::string_view file_text,
                                        std::string_view requirepass) {
  std::vector<ConfigNotice> warnings;
  std::erase_if(lines, [&](const UserLine& line) {
    const auto rules = std::span(line.words).subspan(1);
    if (!adds_nothing_to_requirepass(line.name(), rules, requirepass)) return false;
    if (!has_digest(rules) && !has_nopass(rules)) {
      warnings.push_back(
          {line.origin,
           "this line sets no password, so the default user gets the one from requirepass. redis-server would reject all logins as that user; add 'resetpass' to the line for that behavior"});
    }
    return true;
  });
  const auto has_comment = [&](const std::string& comment) {
    return file_text.find(comment) != std::string_view::npos;
  };
  if (!has_comment(std::string(kInsteadOfUser))) return {std::move(lines), std::move(warnings)};
  std::erase_if(lines, [&](const UserLine& line) {
    return line.is_elsewhere && has_comment(comment_against(line));
  });
  // If an overridden line in an included file or on the command line has been edited since CONFIG REWRITE,
  // the edit takes precedence over the saved rules.
  std::set<std::string> edited;
  for (const UserLine& line : lines) {
    if (!line.is_elsewhere || !has_comment(comment_about(line.name()))) continue;
    edited.insert(line.name());
    warnings.push_back(
        {line.origin,
         "this line was edited, so it applies again; the rules that CONFIG REWRITE saved for the user " +
             quote(line.name()) + " are ignored"});
  }
  std::erase_if(lines,
                [&](const UserLine& line) { return !line.is_elsewhere && edited.contains(line.name()); });
  return {std::move(lines), std::move(warnings)};
}

std::string without_user_lines(std::string_view text) {
  return replace_user_lines(text, [](const std::string&) { return std::string(); });
}

std::string rewrite_user_lines(std::string_view old_text, const PresentUsers& users,
                               const std::vector<UserLine>& elsewhere, std::string_view requirepass) {
  auto wanted = wanted_user_lines(old_text, users, elsewhere, requirepass);
  std::string text = replace_user_lines(old_text, [&](const std::string& name) {
    auto found = wanted.extract(name);
    return found ? std::move(found.mapped()) : std::string();
  });
  for (const auto& [name, line] : wanted) text += line;
  return text;
}

}  // namespace skein
