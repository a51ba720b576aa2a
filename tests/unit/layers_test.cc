// Holds every include of ours to the layers of cmake/layers.cmake: a layer sees itself and
// what it names after SEES, its private headers are its own, and asio stays at the bottom.

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "source_root.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

const std::set<std::string> kMayUseAsio = {"net", "disk", "server", "tools"};

struct Layers {
  std::vector<std::string> in_order;
  std::map<std::string, std::set<std::string>> sees;
  std::map<std::string, std::vector<std::string>> ordered_folders;  // Only layers that are ORDERED.

  // The layer a path below include/skein or src belongs to: the longest that fits, so that
  // keyspace/types is part of keyspace and cluster/node is not part of anything shorter.
  [[nodiscard]] std::optional<std::string> of(const std::string& path) const {
    std::optional<std::string> best;
    for (const std::string& layer : in_order) {
      if (path.starts_with(layer + "/") && (!best || layer.size() > best->size())) best = layer;
    }
    return best;
  }

  // Returns whether `used` is in a later folder of `layer` than `file`. Files outside the folders come last.
  [[nodiscard]] bool breaks_order(const std::string& layer, const fs::path& file,
                                  const fs::path& used) const {
    const auto folders = ordered_folders.find(layer);
    if (folders == ordered_folders.end()) return false;
    const auto position = [&](const fs::path& path) {
      return std::ranges::find_if(folders->second, [&](const std::string& folder) {
        return path.parent_path().string().ends_with((fs::path(layer) / folder).string());
      });
    };
    return position(used) > position(file);
  }
};

Layers read_layers() {
  Layers layers;
  const std::string text = read_file(fs::path(kSourceRoot) / "cmake/layers.cmake");
  const std::regex declaration(R"(skein_layer\(([^)]*)\))");
  for (std::sregex_iterator it(text.begin(), text.end(), declaration), end; it != end; ++it) {
    std::istringstream words((*it)[1]);
    std::string name;
    words >> name;
    layers.in_order.push_back(name);
    std::set<std::string>& seen = layers.sees[name];
    std::string keyword;
    bool is_ordered = false;
    for (std::string word; words >> word;) {
      if (word == "SEES" || word == "LIBS" || word == "FOLDERS") {
        keyword = word;
      } else if (word == "ORDERED") {
        is_ordered = true;
      } else if (keyword == "FOLDERS" && is_ordered) {
        layers.ordered_folders[name].push_back(word);
      } else if (keyword == "SEES") {
        seen.insert(word);
      }
    }
  }
  return layers;
}

// Of a class: where it is declared in advance, or where it stands.
struct Declaration {
  fs::path file;
  std::string layer;  // of the file
  std::string name;
};

struct Include {
  fs::path file;
  std::string layer;   // of the file
  std::string target;  // between the brackets or quotes
  bool quoted = false;
};

struct Found {
  std::map<fs::path, std::string> files;  // and their layers
  std::vector<Include> includes;
  std::vector<Declaration> in_advance;  // class X;
  std::vector<Declaration> classes;     // class X {
};

bool opens_with_a_sentence(const fs::path& file) {
  std::string line;
  std::getline(std::ifstream(file) >> std::ws, line);
  return line.starts_with("// ");
}

// What every file below `folder` includes and declares; files outside the layers are failures.
void collect(const fs::path& folder, const Layers& layers, Found& found) {
  const std::regex directive(R"re(^\s*#\s*include\s*([<"])([^>"]+)[>"])re");
  const std::regex declaration(R"re(^(class|struct) (\w+)(;| final| :| \{|$))re");
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    const std::string extension = entry.path().extension();
    if (!entry.is_regular_file() || (extension != ".h" && extension != ".cc")) continue;
    const auto layer = layers.of(fs::relative(entry.path(), folder).generic_string());
    if (!layer) {
      ADD_FAILURE() << entry.path() << " belongs to no layer of cmake/layers.cmake";
      continue;
    }
    found.files[entry.path()] = *layer;
    std::ifstream lines(entry.path());
    for (std::string line; std::getline(lines, line);) {
      std::smatch match;
      if (std::regex_search(line, match, directive)) {
        found.includes.push_back({entry.path(), *layer, match[2], match[1] == "\""});
      } else if (std::regex_search(line, match, declaration)) {
        (match[3] == ";" ? found.in_advance : found.classes).push_back({entry.path(), *layer, match[2]});
      }
    }
  }
}

class LayersTest : public testing::Test {
 protected:
  LayersTest() {
    collect(fs::path(kSourceRoot) / "include/skein", layers_, found_);
    collect(fs::path(kSourceRoot) / "src", layers_, found_);
  }

  [[nodiscard]] bool may_see(const std::string& layer, const std::string& other) {
    return layer == other || layers_.sees[layer].contains(other);
  }

  Layers layers_ = read_layers();
  Found found_;
};

TEST_F(LayersTest, AreReadFromWhereTheBuildReadsThem) {
  ASSERT_FALSE(layers_.in_order.empty());
  EXPECT_EQ(layers_.in_order.front(), "base");
  EXPECT_EQ(layers_.in_order.back(), "main");
  EXPECT_GT(found_.includes.size(), 50u);
}

TEST_F(LayersTest, EachSeesOnlyWhatIsDeclaredAboveIt) {
  std::set<std::string> above;
  for (const std::string& layer : layers_.in_order) {
    for (const std::string& seen : layers_.sees[layer]) {
      EXPECT_TRUE(above.contains(seen)) << layer << " sees " << seen << ", which is not declared above it";
    }
    above.insert(layer);
  }
}

TEST_F(LayersTest, NoIncludePointsTheWrongWay) {
  for (const Include& include : found_.includes) {
    if (include.quoted || !include.target.starts_with("skein/")) continue;
    const auto target = layers_.of(include.target.substr(std::string("skein/").size()));
    if (!target) {
      ADD_FAILURE() << include.file << " includes <" << include.target << ">, which is in no layer";
      continue;
    }
    EXPECT_TRUE(may_see(include.layer, *target)) << include.file << ": " << include.layer << " may not see "
                                                 << *target << " (<" << include.target << ">)";
  }
}

TEST_F(LayersTest, OrderedFoldersIncludeOnlyEarlierOnes) {
  ASSERT_TRUE(layers_.breaks_order("cluster/node", "cluster/node/state/a.h", "cluster/node/failover/b.h"));
  ASSERT_TRUE(layers_.breaks_order("cluster/node", "cluster/node/migration/a.h", "cluster/node/node.h"));
  for (const Include& include : found_.includes) {
    fs::path used = include.target;
    if (include.quoted) {
      const fs::path beside = include.file.parent_path() / used;
      used = fs::exists(beside) ? beside : include.layer / used;
    } else if (!include.target.starts_with("skein/" + include.layer + "/")) {
      continue;
    }
    EXPECT_FALSE(layers_.breaks_order(include.layer, include.file, used))
        << include.file << " includes " << used << ", which comes later in cmake/layers.cmake";
  }
}

// A pointer to what stands higher up needs no include and is an edge all the same.
TEST_F(LayersTest, NoDeclarationInAdvancePointsTheWrongWay) {
  ASSERT_FALSE(found_.in_advance.empty());
  for (const Declaration& named : found_.in_advance) {
    // The parameter types of handlers and the two types of a module's registration are the exceptions, which
    // cmake/layers.cmake documents.
    const bool is_handler_parameter = named.name == "Call" || named.name == "NodeView";
    if (is_handler_parameter && named.layer == "command/table" && named.file.stem() == "flags") continue;
    const bool is_registered = named.name == "ModuleType" || named.name == "CommandSpec";
    if (is_registered && named.layer == "base" && named.file.stem() == "builtin_modules") continue;
    // These files name the owners of shared facts, only to give them write access.
    if (named.layer == "cluster/node" && named.file.stem() == "knowledge") continue;
    if (named.layer == "cluster/gossip" && named.file.stem() == "health" && named.name == "Packets") continue;
    bool ours = false;  // the system's have no layer
    bool seen = false;
    for (const Declaration& stands : found_.classes) {
      if (stands.name != named.name) continue;
      ours = true;
      if (stands.layer == named.layer && layers_.breaks_order(named.layer, named.file, stands.file)) continue;
      seen = seen || may_see(named.layer, stands.layer);
    }
    EXPECT_TRUE(seen || !ours) << named.file << ": " << named.layer << " sees no class " << named.name;
  }
}

TEST_F(LayersTest, PrivateHeadersBelongToTheirFolder) {
  for (const Include& include : found_.includes) {
    if (!include.quoted) continue;
    const std::string file = fs::relative(include.file, fs::path(kSourceRoot)).generic_string();
    EXPECT_TRUE(file.starts_with("src/")) << file << ": a public header includes \"" << include.target << '"';
    // Beside the file, or from the top of the layer's own folder.
    const fs::path own_folder = fs::path(kSourceRoot) / "src" / include.layer;
    const bool own =
        fs::exists(include.file.parent_path() / include.target) || fs::exists(own_folder / include.target);
    const bool leaves = include.target.find("..") != std::string::npos;
    EXPECT_TRUE(own && !leaves) << file << " includes \"" << include.target
                                << "\", which is not its folder's";
  }
}

// A source whose header has its name leaves it to that.
TEST_F(LayersTest, EachFileSaysWhatItAnswersFor) {
  const auto name = [](const std::string& layer, const fs::path& file) {
    return layer + "/" + file.stem().string();
  };
  std::set<std::string> said;
  for (const auto& [file, layer] : found_.files) {
    if (opens_with_a_sentence(file)) said.insert(name(layer, file));
  }
  for (const auto& [file, layer] : found_.files) EXPECT_TRUE(said.contains(name(layer, file))) << file;
}

TEST_F(LayersTest, AsioStaysInTheLayersThatAct) {
  for (const Include& include : found_.includes) {
    if (include.target != "asio.hpp" && !include.target.starts_with("asio/")) continue;
    const std::string layer = include.layer.substr(0, include.layer.find('/'));
    EXPECT_TRUE(kMayUseAsio.contains(layer)) << include.file << " includes <" << include.target << '>';
  }
}

}  // namespace
}  // namespace skein
