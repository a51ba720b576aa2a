// The parts of a member depend on each other without a circle.
//
// A part is a header with the sources that define its functions. It depends on each part whose header it
// includes, or whose class it declares in advance.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "source_root.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

// Files and parts go by their path below src/cluster/node, parts without an extension.
using Sources = std::map<fs::path, std::vector<std::string>>;
using Dependencies = std::map<std::string, std::set<std::string>>;
using PartOfClass = std::map<std::string, std::string>;

Sources read_member_sources() {
  const fs::path folder = fs::path(kSourceRoot) / "src/cluster/node";
  Sources sources;
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    if (entry.path().extension() != ".h" && entry.path().extension() != ".cc") continue;
    std::istringstream text(read_file(entry.path()));
    auto& lines = sources[entry.path().lexically_relative(folder)];
    for (std::string line; std::getline(text, line);) lines.push_back(line);
  }
  return sources;
}

// Empty when the line does not begin with `head`.
std::string word_after(std::string_view head, std::string_view line) {
  if (!line.starts_with(head)) return {};
  line.remove_prefix(head.size());
  return std::string(line.substr(0, line.find_first_of(" ;\"")));
}

std::string without_extension(fs::path file) { return file.replace_extension().generic_string(); }

PartOfClass find_classes(const Sources& sources) {
  PartOfClass classes;
  for (const auto& [file, lines] : sources) {
    for (const std::string& line : lines) {
      const std::string name = word_after("class ", line);
      if (!name.empty() && line.ends_with('{')) classes[name] = without_extension(file);
    }
  }
  return classes;
}

// A source may define functions of a class whose header has another name: failover_offers.cc those of
// RestartGuard.
std::string part_of(const fs::path& file, const std::vector<std::string>& lines, const PartOfClass& classes) {
  if (file.extension() == ".h") return without_extension(file);
  for (const std::string& line : lines) {
    if (line.starts_with(' ') || line.starts_with("//")) continue;
    const std::string head = line.substr(0, line.find('('));
    const std::string function = head.substr(head.rfind(' ') + 1);
    const auto found = classes.find(function.substr(0, function.find("::")));
    if (head != line && found != classes.end()) return found->second;
  }
  return without_extension(file);
}

Dependencies find_dependencies(const Sources& sources) {
  const PartOfClass classes = find_classes(sources);
  Dependencies dependencies;
  for (const auto& [file, lines] : sources) {
    const std::string part = part_of(file, lines, classes);
    std::set<std::string>& used = dependencies[part];
    for (const std::string& line : lines) {
      if (const std::string header = word_after("#include \"", line); !header.empty()) {
        const fs::path beside = file.parent_path() / header;
        used.insert(without_extension(sources.contains(beside) ? beside : fs::path(header)));
      } else if (const auto named = classes.find(word_after("class ", line)); named != classes.end()) {
        // knowledge.h names the owners of shared facts, only to give them write access.
        if (part != "state/knowledge") used.insert(named->second);
      }
    }
    used.erase(part);
  }
  return dependencies;
}

// One circle as "a -> b -> a"; empty when there is none.
std::string find_circle(Dependencies left) {
  const auto next_of = [&](const std::set<std::string>& used) {
    return std::find_if(used.begin(), used.end(),
                        [&](const std::string& part) { return left.contains(part); });
  };
  // Parts that use none of those left are on no circle.
  while (std::erase_if(left, [&](const auto& part) { return next_of(part.second) == part.second.end(); }) >
         0) {
  }
  if (left.empty()) return {};
  std::vector<std::string> way;
  std::string part = left.begin()->first;
  for (; std::find(way.begin(), way.end(), part) == way.end(); part = *next_of(left.at(part)))
    way.push_back(part);
  std::string circle;
  for (auto at = std::find(way.begin(), way.end(), part); at != way.end(); ++at) circle += *at + " -> ";
  return circle + part;
}

TEST(MemberParts, FormNoCircle) {
  const Dependencies dependencies = find_dependencies(read_member_sources());
  ASSERT_TRUE(dependencies.at("failover/claims").contains("slots/owners"))
      << "the sources were not understood";
  EXPECT_EQ(find_circle(dependencies), "");
}

TEST(MemberParts, ACircleIsFoundThroughASecondSourceAndADeclarationInAdvance) {
  Sources sources{{"high.h", {"class Low;", "class High final : public Part {"}},
                  {"below/low.h", {"class Low final : public Part {"}},
                  {"below/more.cc", {"#include \"low.h\"", "void Low::act() {"}}};
  EXPECT_EQ(find_circle(find_dependencies(sources)), "");
  sources["below/more.cc"].emplace_back("#include \"high.h\"");
  EXPECT_EQ(find_circle(find_dependencies(sources)), "below/low -> high -> below/low");
}

}  // namespace
}  // namespace skein
