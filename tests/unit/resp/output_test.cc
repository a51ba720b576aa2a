// The output: bytes come out as they went in, whatever their sizes and however they are sent.
#include <skein/resp/output.h>

#include <gtest/gtest.h>

#include <skein/base/memory.h>
#include <skein/base/random.h>

namespace skein {
namespace {

TEST(Output, HoldsNothingUntilItIsWritten) {
  Output output;
  EXPECT_TRUE(output.empty());
  EXPECT_EQ(output.memory(), 0U);
  output.append("abc");
  EXPECT_EQ(output.size(), 3U);
  EXPECT_LE(output.memory(), 1024U);
  output.consume(3);
  EXPECT_EQ(output.memory(), 0U);
}

TEST(Output, BytesKeepTheirOrderThroughAnyWritesAndReads) {
  Random random{7};
  Output output;
  std::string expected;
  std::string received;
  for (int round = 0; round < 3000; ++round) {
    if (random.below(3) != 0) {
      const std::string piece(random.below(round % 50 == 0 ? 100000 : 200),
                              static_cast<char>('a' + round % 26));
      if (random.one_in(2)) {
        output.append(piece);
      } else {
        char* at = output.reserve(piece.size() + 10);
        std::memcpy(at, piece.data(), piece.size());
        output.commit(at + piece.size());
      }
      expected += piece;
    } else {
      const std::size_t count = std::min<std::size_t>(random.below(5000), output.size());
      received += output.str().substr(0, count);
      output.consume(count);
    }
    ASSERT_EQ(output.size(), expected.size() - received.size());
  }
  received += output.str();
  EXPECT_EQ(received, expected);
}

TEST(Output, PiecesStayWhereTheyAreWhileMoreIsWritten) {
  Output output;
  output.append("first");
  const char* address = nullptr;
  output.for_each_piece(1, [&](std::string_view piece) { address = piece.data(); });
  output.append(std::string(100000, 'x'));
  output.for_each_piece(1, [&](std::string_view piece) {
    EXPECT_EQ(piece.data(), address);
    EXPECT_EQ(piece.substr(0, 5), "first");
  });
}

TEST(Output, ExchangesItsBytesWithAnother) {
  Output a;
  Output b;
  a.append("one");
  b.append(std::string(5000, 'x'));
  a.swap(b);
  EXPECT_EQ(a.size(), 5000U);
  EXPECT_EQ(b.size(), 3U);
  Output c(std::move(a));
  EXPECT_EQ(c.size(), 5000U);
}

TEST(Output, WhatPassesItsBoundIsDroppedAndNothingIsHeldAfterwards) {
  Output output;
  output.set_bound(64 * 1024);
  output.append(std::string(60 * 1024, 'a'));
  EXPECT_FALSE(output.has_passed_bound());
  EXPECT_EQ(output.size(), 60U * 1024);
  output.append(std::string(10 * 1024 * 1024, 'b'));
  EXPECT_TRUE(output.has_passed_bound());
  EXPECT_GT(output.passed_at(), 10U * 1024 * 1024);
  EXPECT_TRUE(output.empty());
  for (int i = 0; i < 1000; ++i) {
    output.append(std::string(100'000, 'c'));
    char* at = output.reserve(5000);
    std::memset(at, 'd', 5000);
    output.commit(at + 5000);
  }
  EXPECT_TRUE(output.empty());
  EXPECT_EQ(output.str(), "");
  EXPECT_LE(output.memory(), 8U * 1024);
  output.clear();
  EXPECT_TRUE(output.has_passed_bound());
  output.append("more");
  EXPECT_TRUE(output.empty());
}

TEST(Output, SmallWritesPassTheBoundToo) {
  Output output;
  output.set_bound(20'000);
  std::size_t most = 0;
  for (int i = 0; i < 100'000; ++i) {
    output.append("+OK\r\n");
    most = std::max(most, output.memory());
  }
  EXPECT_TRUE(output.has_passed_bound());
  EXPECT_LE(most, 64U * 1024);
}

TEST(Output, WhatWasSentDoesNotCountForTheBound) {
  Output output;
  output.set_bound(64 * 1024);
  for (int i = 0; i < 100; ++i) {
    output.append(std::string(40 * 1024, 'a'));
    output.consume(output.size());
  }
  EXPECT_FALSE(output.has_passed_bound());
  output.set_bound(0);
  output.append(std::string(1024 * 1024, 'a'));
  EXPECT_EQ(output.size(), 1024U * 1024);
}

TEST(Output, APassedBoundTravelsWithTheBytesItCost) {
  Output held;
  held.set_bound(20'000);
  held.append(std::string(30'000, 'a'));
  ASSERT_TRUE(held.has_passed_bound());
  Output other;
  other.swap(held);
  EXPECT_TRUE(other.has_passed_bound());
  EXPECT_FALSE(held.has_passed_bound());
}

// What is lent is sent from where it lies; what the socket did not take is copied before it can change.
TEST(Output, LentBytesKeepTheirOrderAndAreCopiedWhenTheLoanEnds) {
  Random random{11};
  for (int round = 0; round < 300; ++round) {
    Output output;
    std::string expected;
    std::string received;
    const auto receive = [&](std::size_t count) {
      received += output.str().substr(0, count);
      output.consume(count);
    };
    for (int step = 0; step < 6; ++step) {
      std::string stored(random.below(3 * Output::kLent), static_cast<char>('a' + step));
      output.append("$");
      output.set_lending(random.below(4) != 0);
      output.append_stored(stored);
      output.set_lending(false);
      output.append("\r\n");
      expected += "$" + stored + "\r\n";
      ASSERT_EQ(output.size(), expected.size() - received.size());
      receive(random.below(output.size() + 1));
      output.copy_loans();
      EXPECT_FALSE(output.has_loans());
      std::fill(stored.begin(), stored.end(), '!');
      ASSERT_EQ(output.size(), expected.size() - received.size());
      if (random.one_in(2)) receive(random.below(output.size() + 1));
    }
    receive(output.size());
    ASSERT_EQ(received, expected);
    EXPECT_EQ(output.memory(), 0U);
  }
}

TEST(Output, ALoanIsNoCopy) {
  const std::string stored(10 * Output::kLent, 'x');
  Output output;
  output.append("$655360\r\n");
  output.set_lending(true);
  output.append_stored(stored);
  output.append("\r\n");
  EXPECT_TRUE(output.has_loans());
  EXPECT_LT(output.memory(), 8U * 1024);
  output.set_bound(stored.size());
  output.append_stored(stored);
  EXPECT_TRUE(output.has_passed_bound());
  EXPECT_FALSE(output.has_loans());
}

// Several loans stand in one allocation, which has to outlive all of them and be counted once.
TEST(Output, APipelineOfLoansTakesLittleMemory) {
  count_this_thread();
  const std::string stored(Output::kLent, 'x');
  Random random{11};
  for (int round = 0; round < 20; ++round) {
    std::string expected;
    expected.reserve(101 * stored.size());
    const std::size_t before = allocated_bytes();
    Output output;
    output.set_lending(true);
    for (int i = 0; i < 100; ++i) {
      const std::string between(random.below(15), static_cast<char>('0' + i % 10));
      output.append(between);
      output.append_stored(stored);
      expected.append(between).append(stored);
    }
    EXPECT_LT(output.memory(), 20U * 1024);
    const std::size_t sent = random.below(output.size());
    output.consume(sent);
    if (round % 2 == 0) output.copy_loans();
    ASSERT_EQ(output.memory(), allocated_bytes() - before);
    ASSERT_TRUE(output.str() == expected.substr(sent));
    output.consume(output.size());
    EXPECT_EQ(allocated_bytes(), before);
  }
}

// All of it is left out where memory is compared with maxmemory, so that no key goes for a slow reader.
TEST(Output, ItsMemoryIsWhatWasAllocated) {
  count_this_thread();
  const SharedText text(std::string(5000, 's'));
  const std::string stored(100'000, 'x');
  Random random{11};
  const std::size_t before = allocated_bytes();
  Output output;
  output.set_lending(true);
  for (int round = 0; round < 300; ++round) {
    output.append(std::string_view(stored).substr(0, random.below(20'000)));
    if (round % 7 == 0) output.append_stored(stored);
    output.copy_loans();
    output.consume(random.below(output.size() + 1));
    ASSERT_EQ(output.memory(), allocated_bytes() - before);
  }
  output.append_shared(text);
  // Half of the text, which two keep, give or take what an allocator adds.
  EXPECT_GE(output.memory(), allocated_bytes() - before + 2400);
  output.clear();
  EXPECT_EQ(output.memory(), 0U);
}

// Nobody pays for what a slow reader is owed.
TEST(Output, ALoanThatWasNotRepaidTakesWhatItHolds) {
  const std::string stored(1 << 20, 'x');
  Output output;
  output.append("$1048576\r\n");
  output.set_lending(true);
  output.append_stored(stored);
  output.copy_loans();
  EXPECT_LT(output.memory(), stored.size() * 102 / 100);
}

TEST(Output, SharedTextsAreKeptOnceAndLeaveInOrder) {
  const SharedText text(std::string(5000, 's'));
  std::string expected;
  Output one;
  Output other;
  for (int round = 0; round < 50; ++round) {
    one.append("a");
    one.append_shared(text);
    one.append_shared(text);
    other.append_shared(text);
    expected += "a" + text.text() + text.text();
  }
  EXPECT_EQ(one.str(), expected);
  EXPECT_EQ(one.size(), expected.size());
  EXPECT_EQ(text.users(), 151U);
  EXPECT_LT(one.memory() + other.memory(), 200'000U);
  other.clear();
  std::string received;
  while (!one.empty()) {
    const std::size_t count = std::min<std::size_t>(one.size(), 3777);
    received += one.str().substr(0, count);
    one.consume(count);
  }
  EXPECT_EQ(received, expected);
  EXPECT_EQ(text.users(), 1U);
}

TEST(Output, WhatFollowsInASharedTextIsOnePieceWithIt) {
  std::string room;
  room.reserve(1000);
  SharedText text(std::move(room));
  Output both;
  Output second;
  const auto add = [&](std::string_view more) {
    const std::size_t from = text.text().size();
    text.writable() += more;
    return from;
  };
  both.append_shared(text, add("one "));
  const std::size_t from = add("two ");
  both.append_shared(text, from);
  second.append_shared(text, from);
  EXPECT_TRUE(both.is_one_piece());
  EXPECT_EQ(both.str(), "one two ");
  EXPECT_EQ(second.str(), "two ");
  both.consume(3);
  both.append_shared(text, add("three "));
  EXPECT_EQ(both.str(), " two three ");
  EXPECT_EQ(text.users(), 3U);
  // What it was not sent does not stand between.
  second.append_shared(text, add("four "));
  second.append("reply");
  both.append_shared(text, text.text().size() - 5);
  EXPECT_EQ(second.str(), "two four reply");
  EXPECT_EQ(both.str(), " two three four ");
  both.consume(both.size());
  second.consume(second.size());
  EXPECT_EQ(text.users(), 1U);
}

TEST(Output, ASharedTextBeyondTheBoundEndsIt) {
  Output output;
  output.set_bound(10'000);
  output.append_shared(SharedText(std::string(9'000, 'x')));
  EXPECT_FALSE(output.has_passed_bound());
  output.append_shared(SharedText(std::string(9'000, 'x')));
  EXPECT_TRUE(output.has_passed_bound());
  EXPECT_TRUE(output.empty());
}

}  // namespace
}  // namespace skein
