// The lists in docs/reference/doctor.md are generated from the table of findings. This test compares them,
// and rewrites them if SKEIN_WRITE_DOCS is set.
#include <cstdlib>
#include <fstream>
#include <iterator>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <skein/doctor/catalog.h>

#include "source_root.h"

namespace skein::doctor {
namespace {

constexpr std::string_view kGeneratedMark =
    "<!-- The rest is generated from include/skein/doctor/findings.inc. -->\n";

std::string list_findings() {
  std::string text(kGeneratedMark);
  for (const auto& [severity, heading] :
       {std::pair(Severity::kCritical, "Critical"), std::pair(Severity::kWarning, "Warnings"),
        std::pair(Severity::kNotice, "Notices")}) {
    text += fmt::format("\n## {}\n", heading);
    for (const FindingRow& row : all_findings()) {
      if (row.severity == severity && row.scope != Scope::kSentinel)
        text += fmt::format("\n### {}\n\n{}\n", row.name, row.definition);
    }
  }
  text +=
      "\n## SENTINEL DOCTOR\n\n"
      "`SENTINEL DOCTOR` reports the problems that a Sentinel can see, a fix for each, and its last 32 decisions. Besides\n"
      "[`kNoReplica`](#knoreplica) and [`kCannotTakeOver`](#kcannottakeover), it has these findings:\n\n"
      "| Finding | Meaning |\n|---|---|\n";
  for (const FindingRow& row : all_findings()) {
    if (row.scope == Scope::kSentinel) text += fmt::format("| `{}` | {} |\n", row.name, row.definition);
  }
  return text;
}

TEST(DoctorManual, MatchesTheTable) {
  const std::string path = std::string(kSourceRoot) + "/docs/reference/doctor.md";
  std::ifstream file(path);
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  const std::size_t mark = text.find(kGeneratedMark);
  ASSERT_NE(mark, std::string::npos) << path << " has lost the line before its generated part";
  const std::string wanted = text.substr(0, mark) + list_findings();
  if (std::getenv("SKEIN_WRITE_DOCS") != nullptr) {
    std::ofstream(path) << wanted;
    return;
  }
  EXPECT_TRUE(text == wanted)
      << "docs/reference/doctor.md does not match the table. Regenerate it with\n"
      << "  SKEIN_WRITE_DOCS=1 build/release/bin/unit_doctor --gtest_filter='DoctorManual.*'";
}

}  // namespace
}  // namespace skein::doctor
