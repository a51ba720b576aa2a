// Work that pauses on a stack of its own.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>

#include <skein/base/fiber.h>

namespace skein {
namespace {

constexpr std::size_t kTestStack = 1024 * 1024;

TEST(Fiber, PausesAtAnyDepthAndRunsAgain) {
  std::string steps;
  std::unique_ptr<Fiber> fiber;
  const std::function<void(int)> descend = [&](int depth) {
    const std::string kept = std::to_string(depth);
    depth < 2 ? descend(depth + 1) : fiber->pause();
    steps += kept;
  };
  fiber = Fiber::make(kTestStack, [&] { descend(0); });
  for (int run = 0; run < 2; ++run) {
    EXPECT_FALSE(fiber->run());
    steps += "-";
    EXPECT_TRUE(fiber->run());
  }
  EXPECT_EQ(steps, "-210-210");
}

TEST(Fiber, EachSideCatchesItsOwnExceptions) {
  std::unique_ptr<Fiber> fiber;
  bool has_caught = false;
  fiber = Fiber::make(kTestStack, [&] {
    try {
      fiber->pause();
      throw std::runtime_error("inside");
    } catch (const std::runtime_error&) {
      has_caught = true;
    }
  });
  EXPECT_FALSE(fiber->run());
  EXPECT_THROW(throw std::logic_error("outside"), std::logic_error);
  EXPECT_TRUE(fiber->run());
  EXPECT_TRUE(has_caught);
}

TEST(Fiber, IsNotMadeWithoutMemory) {
  EXPECT_EQ(Fiber::make(std::size_t{1} << 60, [] {}), nullptr);
}

}  // namespace
}  // namespace skein
