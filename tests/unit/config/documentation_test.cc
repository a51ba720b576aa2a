// docs/reference/configuration.md is generated from the directive table: this test compares it, and
// writes it when SKEIN_WRITE_DOCS=1.
#include <skein/config/directives.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <utility>

#include "source_root.h"

namespace skein {
namespace {

constexpr std::string_view kBegin =
    "<!-- generated from the directive table: SKEIN_WRITE_DOCS=1 unit_config -->\n";

std::string bytes(std::uint64_t value) {
  if (value == UINT64_MAX || value == INT64_MAX)
    return "2^" + std::string(value == INT64_MAX ? "63" : "64") + "-1";
  if (value != 0 && value % (1ULL << 20) == 0) return std::to_string(value >> 20) + "mb";
  return std::to_string(value);
}

std::string integer(std::uint64_t value) {
  if (value == INT32_MAX) return "2^31-1";
  return value >= INT64_MAX ? bytes(value) : std::to_string(value);
}

// Returns nothing for booleans and free text, whose defaults and descriptions show the type.
std::string values_of(const Directive& row) {
  std::string words;
  for (const auto word : row.words) words += (words.empty() ? "" : ", ") + std::string(word);
  const std::string lowest =
      row.lowest < 0 ? std::to_string(row.lowest) : bytes(static_cast<std::uint64_t>(row.lowest));
  switch (row.kind) {
    case ValueKind::kInteger: return std::to_string(row.lowest) + ".." + integer(row.highest);
    case ValueKind::kMemory: return "size " + lowest + ".." + bytes(row.highest);
    case ValueKind::kMemoryOrPercent: return "size 0.." + bytes(row.highest) + ", or 0%..100%";
    case ValueKind::kOctal: return "octal 0..777";
    case ValueKind::kEnum: return words;
    case ValueKind::kEnumBits: return "any of " + words;
    case ValueKind::kSpecial: return row.is(kManyWords) ? "list" : "";
    case ValueKind::kBool:
    case ValueKind::kString:
    case ValueKind::kFileOnly: return "";
  }
  return "";
}

std::string code(std::string_view text) { return text.empty() ? "" : "`" + std::string(text) + "`"; }

// Returns the `///` comment above each row of the table, keyed by the row's first string, which is its name.
std::map<std::string, std::string> read_descriptions() {
  constexpr std::string_view kMark = "    /// ";
  std::map<std::string, std::string> descriptions;
  for (const auto& file : std::filesystem::directory_iterator(std::string(kSourceRoot) + "/src/config")) {
    if (!file.path().filename().string().starts_with("rows_")) continue;
    std::ifstream lines(file.path());
    std::string comment;
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with(kMark)) {
        if (!comment.empty()) comment += ' ';
        comment += line.substr(kMark.size());
      } else if (const std::size_t open = line.find('"'); open != std::string::npos && !comment.empty()) {
        descriptions[line.substr(open + 1, line.find('"', open + 1) - open - 1)] = std::exchange(comment, {});
      }
    }
  }
  return descriptions;
}

std::string remarks_of(const Directive& row) {
  const std::string reason = row.note.empty() ? "." : ": " + std::string(row.note) + ".";
  std::string text;
  switch (row.standing) {
    case Standing::kActs: break;
    case Standing::kAccepted: text = " **No effect**" + reason; break;
    case Standing::kIgnored: text = " **Ignored**" + reason; break;
  }
  if (!row.alias.empty()) text += " Alias: " + code(row.alias) + ".";
  if (row.is(kHidden)) text += " Hidden.";
  return text;
}

std::string_view restriction_of(const Directive& row) {
  if (row.change == Change::kAtStartOnly) return " Immutable.";
  if (row.is(kProtected)) return " Protected.";
  return row.can_be_shared() ? "" : " Node-local.";
}

std::string tables() {
  auto descriptions = read_descriptions();
  std::ostringstream out;
  out << kBegin;
  std::string_view group;
  bool has_values = false;
  for (const auto& row : all_directives()) {
    if (row.group != group) {
      group = row.group;
      has_values = std::ranges::any_of(all_directives(), [&](const Directive& other) {
        return other.group == group && other.kind != ValueKind::kFileOnly;
      });
      out << "\n### " << group << "\n\n"
          << (has_values ? "| Directive | Description | Default | Values |\n|---|---|---|---|\n"
                         : "These directives are all immutable.\n\n| Directive | Description |\n|---|---|\n");
    }
    out << "| " << code(row.name) << " | " << descriptions[std::string(row.name)] << remarks_of(row);
    if (has_values) out << restriction_of(row) << " | " << code(row.default_text) << " | " << values_of(row);
    out << " |\n";
  }
  return out.str();
}

TEST(Documentation, DescribesEveryDirective) {
  auto descriptions = read_descriptions();
  EXPECT_EQ(descriptions.size(), all_directives().size());
  for (const auto& row : all_directives()) {
    EXPECT_TRUE(descriptions[std::string(row.name)].ends_with('.'))
        << row.name << " needs a sentence in a /// comment above its row in src/config";
  }
}

TEST(Documentation, MatchesTheTable) {
  const std::string path = std::string(kSourceRoot) + "/docs/reference/configuration.md";
  std::string text;
  {
    std::ifstream file(path);
    std::ostringstream all;
    all << file.rdbuf();
    text = all.str();
  }
  const std::size_t begin = text.find(kBegin);
  ASSERT_NE(begin, std::string::npos) << path << " has lost the line before its generated part";
  const std::string wanted = text.substr(0, begin) + tables();
  if (std::getenv("SKEIN_WRITE_DOCS") != nullptr) {
    std::ofstream(path) << wanted;
    return;
  }
  EXPECT_TRUE(text == wanted)
      << "docs/reference/configuration.md does not match the directive table. Regenerate it with\n"
      << "  SKEIN_WRITE_DOCS=1 build/release/bin/unit_config --gtest_filter='Documentation.*'";
}

}  // namespace
}  // namespace skein
