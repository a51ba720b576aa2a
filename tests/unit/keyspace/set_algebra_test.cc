// Tests the temporary memory of unions and differences.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include <skein/base/memory.h>
#include <skein/keyspace/set_algebra.h>
#include <skein/keyspace/set_entry.h>

namespace skein {
namespace {

TEST(SetAlgebra, RepeatingAnOperandDoesNotAccumulateCopiesOfItsMembers) {
  constexpr std::int64_t kBase = 1'000'000'000'000'000'000;
  const ValueRules rules;
  const auto numbers_below = [&](int count) {
    SetEditor set("key", nullptr, rules);
    for (int i = 0; i < count; ++i) set.put(std::to_string(kBase + i));
    return OwnedEntry(set.entry());
  };
  const OwnedEntry large = numbers_below(500);
  const OwnedEntry small = numbers_below(300);
  ASSERT_TRUE(SetView(*small).is_packed());
  count_this_thread();

  for (const SetOperation operation : {SetOperation::kUnion, SetOperation::kDiff}) {
    std::vector<SetOperand> operands(500, SetOperand(small.get()));
    operands.front() = SetOperand(large.get());
    SetAlgebra algebra(operation, operands, 1);
    const std::size_t before = allocated_bytes();
    const auto members = algebra.members();
    EXPECT_LT(allocated_bytes(), before + 1'000'000);

    int next = operation == SetOperation::kUnion ? 0 : 300;
    for (const ScoredMember& one : members) EXPECT_EQ(one.member, std::to_string(kBase + next++));
    EXPECT_EQ(next, 500);
  }
}

}  // namespace
}  // namespace skein
