#include "append_only/folder_note.h"

#include <gtest/gtest.h>

namespace skein {
namespace {

constexpr FileStamp kDump{.size = 1234, .changed = 1'798'020'900'123'456'789};

TEST(FolderNotes, AreReadAsTheyWereWritten) {
  for (const FolderNote& note : {FolderNote{}, FolderNote{.dump = kDump},
                                 FolderNote{.replaced = FolderNote::Replaced{UINT64_MAX, false}},
                                 FolderNote{.dump = kDump, .replaced = FolderNote::Replaced{7, true}}}) {
    EXPECT_EQ(FolderNote::parse(note.text()), note) << note.text();
    EXPECT_EQ(note.text().size(), 256U);
  }
}

TEST(FolderNotes, WhatIsTornOrSomebodyElsesIsNone) {
  const std::string text = FolderNote{.dump = kDump, .replaced = FolderNote::Replaced{7, true}}.text();
  const std::size_t words = text.find_last_not_of(" \n") + 1;
  for (std::size_t size = 0; size < words; ++size)
    EXPECT_FALSE(FolderNote::parse(text.substr(0, size))) << size;
  std::string changed = text;
  changed[20] ^= 1;
  EXPECT_FALSE(FolderNote::parse(changed));
  EXPECT_FALSE(FolderNote::parse("4711\n"));
}

}  // namespace
}  // namespace skein
