// The files of the repository as people find them: what is to be run can be, and what is there is named.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "source_root.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

TEST(Files, EveryScriptCanBeRunAsItIsPrinted) {
  std::size_t scripts = 0;
  for (const char* folder : {".ci", "scripts", "tests"}) {
    for (const auto& entry : fs::recursive_directory_iterator(fs::path(kSourceRoot) / folder)) {
      if (!entry.is_regular_file()) continue;
      std::ifstream file(entry.path());
      if (file.get() != '#' || file.get() != '!') continue;
      ++scripts;
      EXPECT_NE(entry.status().permissions() & fs::perms::owner_exec, fs::perms::none) << entry.path();
    }
  }
  EXPECT_GT(scripts, 20u);
}

// Who follows the page and then starts the printed files must not find the ports taken.
TEST(Files, QuickstartAndConfigurationsUseDifferentPorts) {
  const std::string node = read_file(fs::path(kSourceRoot) / "conf/cluster-node.conf");
  EXPECT_NE(node.find("\nport 7101\n"), std::string::npos);
  EXPECT_NE(read_file(fs::path(kSourceRoot) / "scripts/quickstart.sh").find(":-7000}"), std::string::npos);
  EXPECT_EQ(read_file(fs::path(kSourceRoot) / "README.md").find("--port 700"), std::string::npos);
  // A file for each: CONFIG REWRITE writes a node's own settings into it.
  EXPECT_NE(node.find("cp cluster-node.conf node-$p/"), std::string::npos);
}

}  // namespace
}  // namespace skein
