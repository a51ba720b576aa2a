// The steps by which a base becomes part of the folder, with a failure at each.
#include <skein/append_only/base_install.h>

#include <gtest/gtest.h>

#include <vector>

namespace skein::append_only {
namespace {

using InstallSteps = std::vector<BaseInstall::Step>;
using enum BaseInstall::Step;

Manifest with_bases(int count) {
  Manifest manifest("a");
  for (int i = 0; i < count; ++i) (void)manifest.replace_base(true, 0);
  return manifest;
}

InstallSteps steps_of(BaseInstall& install, BaseInstall::Step failing = kDone) {
  InstallSteps steps;
  while (install.step() != kDone) {
    steps.push_back(install.step());
    install.on_step_done(install.step() == failing ? Error("no room") : Result<void>());
  }
  return steps;
}

TEST(BaseInstall, RemovesHistoryOnlyBehindTheManifest) {
  BaseInstall install(with_bases(2), false);
  EXPECT_EQ(steps_of(install),
            (InstallSteps{kRenameBase, kWriteManifest, kRemoveHistory, kWriteWithoutHistory}));
  EXPECT_TRUE(install.outcome());
  EXPECT_TRUE(install.manifest().history().empty());
}

TEST(BaseInstall, EndsWithTheManifestWhereNoHistoryIsToGo) {
  BaseInstall first(with_bases(1), false);
  EXPECT_EQ(steps_of(first), (InstallSteps{kRenameBase, kWriteManifest}));
  BaseInstall keeping(with_bases(2), true);
  EXPECT_EQ(steps_of(keeping), (InstallSteps{kRenameBase, kWriteManifest}));
  EXPECT_EQ(keeping.manifest().history().size(), 1u);
}

TEST(BaseInstall, AFailureRemovesTheNewBaseAndNothingElse) {
  BaseInstall unnamed(with_bases(2), false);
  EXPECT_EQ(steps_of(unnamed, kRenameBase), (InstallSteps{kRenameBase, kRemoveUnlistedBase}));
  EXPECT_FALSE(unnamed.outcome());
  BaseInstall unwritten(with_bases(2), false);
  EXPECT_EQ(steps_of(unwritten, kWriteManifest),
            (InstallSteps{kRenameBase, kWriteManifest, kRemoveUnlistedBase}));
  EXPECT_FALSE(unwritten.outcome());
}

TEST(BaseInstall, TheSecondManifestMayFail) {
  BaseInstall install(with_bases(2), false);
  (void)steps_of(install, kWriteWithoutHistory);
  EXPECT_TRUE(install.outcome());
}

}  // namespace
}  // namespace skein::append_only
