// Saves a Sentinel's state in its configuration file, or in a separate state file if that is not writable.
#include <skein/base/text.h>
#include <skein/config/rewrite.h>

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <set>

#include "lines.h"

namespace skein {

namespace {

using Statement = std::vector<std::string>;

// Returns the lookup key that pairs a `sentinel` directive with its existing line in the file. For a global
// option, the key is the option's name. For other options, the primary's name is appended.
std::string subject_of(const Statement& statement) {
  std::string subject = to_lower(statement.front());
  if (statement.size() > 2) subject += " " + statement[1];
  return subject;
}

bool needs_no_quotes(const std::string& word) {
  return !word.empty() && std::all_of(word.begin(), word.end(), [](char letter) {
    return letter > ' ' && letter < 127 && letter != '"' && letter != '\'' && letter != '\\' && letter != '#';
  });
}

// Returns whether a global option has its default value. Such a line is never added to the file, but an
// existing one is preserved, as redis-sentinel does.
bool has_default_value(const std::pair<std::string, std::string>& setting) {
  const std::pair<std::string, std::string> defaults[] = {{"deny-scripts-reconfig", "yes"},
                                                          {"resolve-hostnames", "no"},
                                                          {"announce-hostnames", "no"}};
  return std::find(std::begin(defaults), std::end(defaults), setting) != std::end(defaults);
}

bool is_own(const Statement& statement) {
  return statement.front().starts_with(kOwnStatement) && needs_no_quotes(statement.front().substr(1));
}

std::string line_of(const Statement& statement) {
  std::string line = is_own(statement) ? statement.front() : "sentinel";
  for (std::size_t i = is_own(statement) ? 1 : 0; i < statement.size(); ++i)
    line += " " + (needs_no_quotes(statement[i]) ? statement[i] : quote(statement[i]));
  return line;
}

constexpr std::string_view kGiven = "#given ";  // Marks a line copied from the configuration file.
constexpr std::string_view kEnd = "#end";       // The last line of the state file, used to detect truncation.

using BySubject = std::map<std::string, std::vector<Statement>>;

BySubject by_subject(const std::vector<Statement>& statements) {
  BySubject sorted;
  for (const Statement& statement : statements) sorted[subject_of(statement)].push_back(statement);
  return sorted;
}

// Returns the name of the primary that a directive applies to, or "" for a global option.
std::string_view shard_of(const Statement& statement) {
  return statement.size() > 2 ? std::string_view(statement[1]) : std::string_view();
}

}  // namespace

std::string write_sentinel_state(const std::vector<Statement>& given,
                                 const std::vector<Statement>& statements) {
  std::string text =
      "# What this Sentinel has learnt while its configuration file could not be written. It is read at the next\n"
      "# start, and goes when that file can be written again.\n";
  for (const Statement& statement : given) text.append(kGiven).append(line_of(statement)).append("\n");
  for (const Statement& statement : statements) text.append(line_of(statement)).append("\n");
  return text.append(kEnd).append("\n");
}

namespace {

// Returns whether the directive has the form `monitor <name> <host> <port> <quorum>`.
bool is_monitor(const Statement& statement) {
  return statement.size() == 5 && equals_ignore_case(statement[0], "monitor");
}

// Detects which directives were edited in the configuration file since the state file was saved.
class Changes {
 public:
  Changes(const std::vector<Statement>& then, const std::vector<Statement>& now)
      : then_(by_subject(then)), now_(by_subject(now)) {}

  [[nodiscard]] bool has(const Statement& statement) const {
    const std::string subject = subject_of(statement);
    const auto there = then_.find(subject);
    const auto here = now_.find(subject);
    if (here == now_.end() || there == then_.end()) return (here == now_.end()) != (there == then_.end());
    return here->second != there->second;
  }

  // Returns the quorum that the configuration file now sets in this `monitor` line, or nullopt if the
  // operator has also edited the line's address. This lets the caller apply a new quorum while keeping an
  // address that the Sentinel learned from a failover.
  [[nodiscard]] std::optional<std::string> new_quorum(const Statement& monitor) const {
    const auto there = then_.find(subject_of(monitor));
    const auto here = now_.find(subject_of(monitor));
    if (there == then_.end() || here == now_.end()) return std::nullopt;
    const Statement& then = there->second.front();
    const Statement& now = here->second.front();
    if (!is_monitor(then) || !is_monitor(now) || then[2] != now[2] || then[3] != now[3]) return std::nullopt;
    return now[4];
  }

 private:
  const BySubject then_;
  const BySubject now_;
};

// Returns whether the directive holds discovered state that becomes stale if the primary's address is edited.
bool depends_on_address(const Statement& statement) {
  return equals_ignore_case(statement[0], "config-epoch") ||
         equals_ignore_case(statement[0], "known-replica") || is_own(statement);
}

}  // namespace

Result<std::vector<Statement>> merge_sentinel_state(std::string_view kept,
                                                    const std::vector<Statement>& given) {
  if (!kept.ends_with("\n" + std::string(kEnd) + "\n")) return Error("the file is truncated");
  std::vector<Statement> given_then;
  std::vector<Statement> learnt;
  while (!kept.empty()) {
    std::string_view line = kept.substr(0, kept.find('\n'));
    kept.remove_prefix(std::min(line.size() + 1, kept.size()));
    const bool was_given = line.starts_with(kGiven);
    if (was_given) line.remove_prefix(kGiven.size());
    if (line.empty() || (line[0] == '#' && !line.starts_with(kOwnStatement))) continue;
    auto statement = sentinel_statement(line);
    if (!statement) return Error("the file has an invalid line: " + std::string(line));
    (was_given ? given_then : learnt).push_back(std::move(*statement));
  }
  const Changes changes(given_then, given);
  std::vector<Statement> merged;
  std::set<std::string_view> moved;  // Primaries whose address the operator has edited.
  for (const Statement& statement : learnt) {
    if (!changes.has(statement)) {
      merged.push_back(statement);
    } else if (const auto quorum = is_monitor(statement) ? changes.new_quorum(statement) : std::nullopt) {
      merged.push_back(statement);
      merged.back()[4] = *quorum;
    } else if (is_monitor(statement)) {
      moved.insert(statement[1]);
    }
  }
  std::erase_if(merged, [&](const Statement& statement) {
    return depends_on_address(statement) && moved.contains(shard_of(statement));
  });
  for (const Statement& statement : given) {
    if (changes.has(statement) && !(is_monitor(statement) && changes.new_quorum(statement)))
      merged.push_back(statement);
  }
  // Drop all directives for primaries that are no longer monitored.
  const auto is_watched = [&](std::string_view shard) {
    return std::any_of(merged.begin(), merged.end(), [&](const Statement& statement) {
      return equals_ignore_case(statement.front(), "monitor") && shard_of(statement) == shard;
    });
  };
  std::vector<Statement> left;
  for (const Statement& statement : merged) {
    if (shard_of(statement).empty() || is_watched(shard_of(statement))) left.push_back(statement);
  }
  return left;
}

std::string rewrite_sentinel_lines(std::string_view old_text, const std::vector<Statement>& statements) {
  std::map<std::string, std::deque<const Statement*>> wanted;
  for (const Statement& statement : statements) wanted[subject_of(statement)].push_back(&statement);
  std::string text;
  const auto put = [&](const Statement& statement) {
    text += line_of(statement) + "\n";
    wanted[subject_of(statement)].pop_front();
  };
  while (!old_text.empty()) {
    const std::string_view line = old_text.substr(0, old_text.find('\n'));
    old_text.remove_prefix(std::min(line.size() + 1, old_text.size()));
    const std::string_view inside = trim(line);
    const auto statement = sentinel_statement(inside);
    if (!statement) {
      text.append(line).push_back('\n');
      continue;
    }
    const auto found = wanted.find(subject_of(*statement));
    if (found != wanted.end() && !found->second.empty()) {
      put(*found->second.front());
    } else if (statement->size() == 2 &&
               has_default_value({to_lower(statement->front()), to_lower(statement->back())})) {
      text.append(line).push_back('\n');
    }
  }
  for (const Statement& statement : statements) {
    const auto& left = wanted[subject_of(statement)];
    if (!left.empty() && left.front() == &statement) put(statement);
  }
  return text;
}

}  // namespace skein
