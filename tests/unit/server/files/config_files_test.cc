// The disk as the configuration parser sees it, from where the process is or from elsewhere.
#include <skein/server/config_files.h>

#include <string>
#include <vector>

#include "files/test_folder.h"

namespace skein::test_files {
namespace {

using ConfigOnDisk = InFolder;

TEST_F(ConfigOnDisk, ALongFileIsReadWhole) {
  const std::string text = std::string(10'000, '#') + "\nport 1\n";
  put("long.conf", text);
  EXPECT_EQ(DiskConfigFiles().read("long.conf").value(), text);
}

TEST_F(ConfigOnDisk, WhatCannotBeReadIsNotTakenForAnEmptyFile) {
  EXPECT_EQ(failure_of(DiskConfigFiles().read("none.conf")), "No such file or directory");
  EXPECT_EQ(failure_of(DiskConfigFiles().read(".")), "Is a directory");
}

TEST_F(ConfigOnDisk, FilesOfAPatternAreIncludedInTheOrderOfTheirNames) {
  put("conf.d/20.conf", "maxclients 20\n");
  put("conf.d/10.conf", "maxclients 10\nhz 50\n");
  put("conf.d/30.conf.old", "maxclients 30\n");
  DiskConfigFiles disk;
  const auto loaded = parse_config("include conf.d/*.conf\ninclude none/*.conf\n", "main.conf", disk);
  ASSERT_EQ(failure_of(loaded), "");
  EXPECT_EQ(loaded->config->maxclients, 20U);
  EXPECT_EQ(loaded->config->hz, 50);
}

TEST_F(ConfigOnDisk, DirMovesTheProcessAndLaterIncludesAreFoundFromThere) {
  put("data/more.conf", "hz 50\n");
  DiskConfigFiles disk;
  const auto loaded = parse_config("dir data\ninclude more.conf\n", "main.conf", disk);
  ASSERT_EQ(failure_of(loaded), "");
  EXPECT_EQ(loaded->config->hz, 50);
  EXPECT_EQ(fs::current_path(), folder_ / "data");
  EXPECT_EQ(disk.directory(), folder_ / "data");
}

TEST_F(ConfigOnDisk, SeenFromElsewhereTheSameIsFoundAndTheProcessStays) {
  put("start/data/more.conf", "hz 50\n");
  put("absolute.conf", "maxclients 20\n");
  ConfigFilesFrom elsewhere(folder_ / "start");
  const auto loaded =
      parse_config("dir ../start/data\ninclude m*.conf\ninclude " + (folder_ / "absolute.conf").string(),
                   "main.conf", elsewhere);
  ASSERT_EQ(failure_of(loaded), "");
  EXPECT_EQ(loaded->config->hz, 50);
  EXPECT_EQ(loaded->config->maxclients, 20U);
  EXPECT_EQ(elsewhere.directory(), folder_ / "start/data");
  EXPECT_EQ(fs::current_path(), folder_);
}

TEST_F(ConfigOnDisk, BothRefuseADirThatIsNoFolderInTheSameWords) {
  put("file", "");
  DiskConfigFiles disk;
  ConfigFilesFrom elsewhere(folder_);
  for (ConfigFiles* files : std::vector<ConfigFiles*>{&disk, &elsewhere}) {
    EXPECT_EQ(failure_of(files->enter_directory("none")), "No such file or directory");
    EXPECT_EQ(failure_of(files->enter_directory("file")), "Not a directory");
    EXPECT_EQ(files->directory(), folder_);
  }
}

}  // namespace
}  // namespace skein::test_files
