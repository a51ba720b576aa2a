// The configurations in conf/ start as they are: nothing unknown, refused or without effect.
#include <skein/config/command_line.h>
#include <skein/config/parse.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "fake_files.h"
#include "source_root.h"

namespace skein {
namespace {

TEST(Configurations, AreUnderstood) {
  std::size_t count = 0;
  for (const auto& entry : std::filesystem::directory_iterator(std::string(kSourceRoot) + "/conf")) {
    if (entry.path().extension() != ".conf") continue;
    std::ifstream file(entry.path());
    std::string text{std::istreambuf_iterator<char>(file), {}};
    // The production files leave the secret to the user.
    if (entry.path().stem().string().starts_with("production-"))
      text += "cluster-secret a-secret-for-the-cluster-bus\n";
    FakeFiles files;
    CommandLine command_line;
    command_line.config_file = entry.path();
    command_line.sentinel = entry.path().stem() == "sentinel";
    const auto loaded = load_config(text, command_line, std::nullopt, files);
    ASSERT_TRUE(loaded) << loaded.error().message();
    EXPECT_TRUE(loaded->notices.empty()) << loaded->notices[0].text;
    EXPECT_TRUE(loaded->warnings.empty()) << entry.path() << ": " << loaded->warnings[0].text;
    ++count;
  }
  EXPECT_GE(count, 3U);
}

}  // namespace
}  // namespace skein
