#include "append_only/lock_record.h"

#include <gtest/gtest.h>

namespace skein {
namespace {

constexpr FileStamp kDump{.size = 1234, .changed = 1'798'020'900'123'456'789};

TEST(FolderNotes, AreReadAsTheyWereWritten) {
  for (const LockRecord& note :
       {LockRecord{}, LockRecord{.dump = kDump},
        LockRecord{.continued = LockRecord::Continued{7, kDump, false}},
        LockRecord{kDump, LockRecord::Replaced{UINT64_MAX, true},
                   LockRecord::Continued{UINT64_MAX, kDump, true}, true},
        LockRecord{.stays_on = true}, LockRecord{.replaced = LockRecord::Replaced{UINT64_MAX, false}},
        LockRecord{.dump = kDump, .replaced = LockRecord::Replaced{7, true}}}) {
    EXPECT_EQ(LockRecord::parse(note.text()), note) << note.text();
    EXPECT_EQ(note.text().size(), 256U);
  }
}

TEST(FolderNotes, WhatIsTornOrSomebodyElsesIsNone) {
  const std::string text = LockRecord{.dump = kDump, .replaced = LockRecord::Replaced{7, true}}.text();
  const std::size_t words = text.find_last_not_of(" \n") + 1;
  for (std::size_t size = 0; size < words; ++size)
    EXPECT_FALSE(LockRecord::parse(text.substr(0, size))) << size;
  std::string changed = text;
  changed[20] ^= 1;
  EXPECT_FALSE(LockRecord::parse(changed));
  EXPECT_FALSE(LockRecord::parse("4711\n"));
}

}  // namespace
}  // namespace skein
