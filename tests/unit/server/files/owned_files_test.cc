// Files that stand for a running process: only its own are removed, and a live one's stay.

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <string>

#include <fmt/format.h>

#include <skein/server/process/pid_file.h>

namespace skein {
namespace {

namespace fs = std::filesystem;

class OwnedFiles : public testing::Test {
 protected:
  void SetUp() override {
    fs::create_directories(folder_ / "other");
    before_ = fs::current_path();
    fs::current_path(folder_);
  }
  void TearDown() override {
    fs::current_path(before_);
    fs::remove_all(folder_);
  }

  static std::string text(const fs::path& path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  fs::path folder_ = fs::temp_directory_path() / fmt::format("skein-owned-{}", static_cast<long>(::getpid()));
  fs::path before_;
};

TEST_F(OwnedFiles, ThePidFileGoesWithTheProcess) {
  {
    auto file = PidFile::write("pid");
    ASSERT_TRUE(file);
    EXPECT_EQ(text("pid"), fmt::format("{}\n", ::getpid()));
  }
  EXPECT_FALSE(fs::exists("pid"));
}

TEST_F(OwnedFiles, APidFileThatSaysAnotherProcessStays) {
  {
    auto file = PidFile::write("pid");
    ASSERT_TRUE(file);
    std::ofstream("pid") << "1\n";
  }
  EXPECT_EQ(text("pid"), "1\n");
}

TEST_F(OwnedFiles, ThePidFileIsFoundFromAnotherDirectory) {
  {
    auto file = PidFile::write("pid");
    ASSERT_TRUE(file);
    std::ofstream("other/pid") << text("pid");
    fs::current_path("other");
  }
  EXPECT_FALSE(fs::exists(folder_ / "pid"));
  EXPECT_TRUE(fs::exists(folder_ / "other" / "pid"));
}

TEST_F(OwnedFiles, ThePidFilesModeIsTheUmasks) {
  const mode_t before = ::umask(007);
  auto file = PidFile::write("pid");
  ::umask(before);
  struct stat facts {};
  ASSERT_EQ(::stat("pid", &facts), 0);
  EXPECT_EQ(facts.st_mode & 0777, 0660U);
}

}  // namespace
}  // namespace skein
