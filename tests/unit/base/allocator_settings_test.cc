#include <skein/base/allocator_settings.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <skein/base/memory.h>

namespace skein {
namespace {

class AllocatorSettings : public testing::Test {
 protected:
  void SetUp() override {
    if (allocator_name() == "libc") GTEST_SKIP() << "the sanitizer allocates";
  }
};

TEST_F(AllocatorSettings, NumbersOfAnyWidthAreReadAndChanged) {
  // jemalloc's page size is chosen when jemalloc is built, and may be larger than the kernel's.
  EXPECT_THAT(allocator_number("arenas.page", std::nullopt).value().value(),
              testing::AnyOf(4096, 16384, 65536));                                // eight bytes
  EXPECT_GE(allocator_number("opt.narenas", std::nullopt).value().value(), 1);    // four
  EXPECT_EQ(allocator_number("thread.tcache.enabled", std::nullopt).value(), 1);  // one
  EXPECT_EQ(allocator_number("thread.tcache.enabled", 0).value(), 1);
  EXPECT_EQ(allocator_number("thread.tcache.enabled", 5).value(), 0) << "any number but 0 is true";
  EXPECT_EQ(allocator_number("thread.tcache.enabled", std::nullopt).value(), 1);
}

TEST_F(AllocatorSettings, OnlyTextsAreReadAsTexts) {
  EXPECT_TRUE(allocator_text("version", std::nullopt).value().starts_with("5."));
  EXPECT_EQ(allocator_text("epoch", std::nullopt).error().message(), "Invalid argument");
  EXPECT_TRUE(run_allocator_action("thread.tcache.flush"));
}

TEST_F(AllocatorSettings, WhatCannotBeSaysWhy) {
  EXPECT_EQ(allocator_number("no.such.name", std::nullopt).error().message(), "No such file or directory");
  EXPECT_EQ(allocator_number("arenas.page", 7).error().message(), "Operation not permitted");
  EXPECT_EQ(allocator_text("no.such.name", std::nullopt).error().message(), "No such file or directory");
}

}  // namespace
}  // namespace skein
