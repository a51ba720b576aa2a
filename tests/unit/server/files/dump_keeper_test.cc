#include <skein/server/snapshots/dump_keeper.h>

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <skein/disk/kept_copies.h>

namespace skein {
namespace {

namespace fs = std::filesystem;

class DumpKeepers : public testing::Test {
 protected:
  DumpKeepers() {
    std::string pattern = fs::temp_directory_path() / "skein-dumps-XXXXXX";
    folder_ = ::mkdtemp(pattern.data());
    dump_ = folder_ / "dump.rdb";
  }
  ~DumpKeepers() override { fs::remove_all(folder_); }

  void put(const std::string& text) const { std::ofstream(dump_) << text; }

  fs::path folder_;
  std::string dump_;
  DumpKeeper keeper_;
};

TEST_F(DumpKeepers, ItsOwnDumpMayGoUntilSomebodyWritesToIt) {
  EXPECT_EQ(keeper_.check(dump_), OldDump::kReplaceable);
  put("written by this server");
  keeper_.note(dump_);
  EXPECT_EQ(keeper_.check(dump_), OldDump::kReplaceable);
  put("a backup");
  EXPECT_EQ(keeper_.check(dump_), OldDump::kForeign);
  ASSERT_TRUE(keeper_.make_room(dump_));
  EXPECT_EQ(find_copies(dump_).size(), 1U);
}

}  // namespace
}  // namespace skein
