#include <skein/keyspace/values/list.h>

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <skein/base/random.h>

namespace skein {
namespace list_test {

std::string text_of(const packed::Element& element) {
  packed::Element::Scratch scratch;
  return std::string(element.bytes(scratch));
}

std::vector<std::string> content_of(const List& list, std::size_t from, std::size_t count,
                                    bool backwards = false) {
  std::vector<std::string> all;
  list.walk(from, count, backwards, [&](const packed::Element& element) {
    all.push_back(text_of(element));
    return true;
  });
  return all;
}

class Model {
 public:
  Model(std::uint64_t seed, const List::Limits& limits) : list_(limits), random_(seed) {}

  std::string some_text() {
    if (random_.one_in(3)) return fmt::format("{}", random_.below(100000));
    return std::string(random_.below(random_.one_in(50) ? 1000 : 30),
                       static_cast<char>('a' + random_.below(26)));
  }

  void push_many() {
    std::vector<std::string> texts(1 + random_.below(random_.one_in(100) ? 600 : 4));
    const bool to_head = random_.one_in(2);
    for (std::string& text : texts) {
      text = some_text();
      expected_.insert(to_head ? expected_.begin() : expected_.end(), text);
    }
    list_.push_all(to_head ? List::End::kHead : List::End::kTail,
                   std::vector<std::string_view>(texts.begin(), texts.end()));
  }

  void erase_scattered(std::size_t first) {
    std::vector<std::size_t> indexes;
    for (std::size_t i = first; i < expected_.size() && indexes.size() < 8;
         i += 1 + random_.below(random_.one_in(8) ? 300 : 2))
      indexes.push_back(i);
    list_.erase_all(indexes);
    for (auto i = indexes.rbegin(); i != indexes.rend(); ++i)
      expected_.erase(expected_.begin() + static_cast<std::ptrdiff_t>(*i));
  }

  void check_search(const std::string& text, const ListSearch::Options& options) {
    std::vector<std::size_t> indexes;
    std::size_t matches = 0;
    for (std::size_t i = 0;
         i < std::min(expected_.size(), options.compared) && indexes.size() < options.matches; ++i) {
      const std::size_t index = options.backwards ? expected_.size() - 1 - i : i;
      if (expected_[index] == text && matches++ >= options.skipped) indexes.push_back(index);
    }
    ListSearch search(text, list_.size(), options);
    for (std::size_t i = 0; i < list_.pieces(); ++i) {
      if (!search.scan(list_.piece(options.backwards ? list_.pieces() - 1 - i : i))) break;
    }
    ASSERT_EQ(search.take_indexes(), indexes) << text;
  }

  void step(std::uint64_t growing) {
    const std::string text = some_text();
    const auto at = [&](std::size_t i) { return expected_.begin() + static_cast<std::ptrdiff_t>(i); };
    if (random_.below(10) < growing) {
      switch (random_.below(5)) {
        case 4: return push_many();
        case 0:
          list_.push(List::End::kHead, text);
          expected_.push_front(text);
          return;
        case 1:
          list_.push(List::End::kTail, text);
          expected_.push_back(text);
          return;
        default: {
          const std::size_t index = random_.below(expected_.size() + 1);
          list_.insert(index, text);
          expected_.insert(at(index), text);
          return;
        }
      }
    }
    if (expected_.empty()) return;
    const std::size_t index = random_.below(expected_.size());
    switch (random_.below(7)) {
      case 6: return erase_scattered(index);
      case 0:
        ASSERT_EQ(text_of(list_.at(0)), expected_.front());
        list_.erase(0, 1);
        expected_.pop_front();
        return;
      case 1:
        ASSERT_EQ(text_of(list_.at(list_.size() - 1)), expected_.back());
        list_.erase(list_.size() - 1, 1);
        expected_.pop_back();
        return;
      case 2: {
        const std::size_t count =
            std::min(random_.below(random_.one_in(20) ? 400 : 3), expected_.size() - index);
        list_.erase(index, count);
        expected_.erase(at(index), at(index + count));
        return;
      }
      default: list_.set(index, text); expected_[index] = text;
    }
  }

  void check() {
    ASSERT_EQ(list_.size(), expected_.size());
    const std::vector<std::string> all(expected_.begin(), expected_.end());
    ASSERT_EQ(content_of(list_, 0, all.size() + 1), all);
    ASSERT_EQ(content_of(*static_cast<List*>(list_.copy().get()), 0, all.size() + 1), all);
    std::size_t pieces = 0;
    list_.each_piece([&](const List::Piece& piece) { pieces += piece.count; });
    ASSERT_EQ(pieces, all.size());
    for (int i = 0; i < 10 && !all.empty(); ++i) {
      const std::size_t index = random_.below(all.size());
      ASSERT_EQ(text_of(list_.at(index)), all[index]);
      std::vector<std::string> behind(all.rend() - static_cast<std::ptrdiff_t>(index) - 1, all.rend());
      ASSERT_EQ(content_of(list_, index, all.size(), true), behind);
      check_search(all[index], {.backwards = i % 2 == 0,
                                .skipped = random_.below(2),
                                .matches = 1 + random_.below(5),
                                .compared = 1 + random_.below(2 * all.size())});
    }
  }

  List list_;
  std::deque<std::string> expected_;
  Random random_;
};

TEST(List, IsWhatASlowOneIs) {
  for (const List::Limits& limits :
       {List::Limits{}, List::Limits{.bytes = 100}, List::Limits{.bytes = 65536, .elements = 5},
        List::Limits{.bytes = 101, .compress_depth = 1}, List::Limits{.bytes = 400, .compress_depth = 3}}) {
    Model model(limits.bytes, limits);
    for (int round = 0; round < 30; ++round) {
      for (int i = 0; i < 150; ++i) ASSERT_NO_FATAL_FAILURE(model.step(round % 10 < 6 ? 8 : 2));
      ASSERT_NO_FATAL_FAILURE(model.check()) << "round " << round << ", " << limits.bytes;
      // The list is longest here. The following rounds can leave it without interior buffers.
      if (round % 10 == 5) {
        EXPECT_EQ(model.list_.compressed_pieces() > 0, limits.compress_depth > 0);
      }
    }
    model.list_.erase(0, model.list_.size());
    EXPECT_EQ(model.list_.memory() - List(limits).memory(), 0U);
  }
}

TEST(List, KeepsLittleBesideItsElements) {
  for (const auto end : {List::End::kHead, List::End::kTail}) {
    List list({});
    for (int i = 0; i < 100000; ++i) list.push(end, fmt::format("element:{:08}", i));
    // 16 bytes, and two that lead on and back.
    EXPECT_LT(list.memory() / 100000, 20U);
  }
}

TEST(List, IsCompressedBetweenItsEnds) {
  List plain({});
  List compressed({.compress_depth = 1});
  for (int i = 0; i < 100000; ++i) {
    for (List* list : {&plain, &compressed})
      list->push(List::End::kTail, fmt::format("a word in a line {}", i % 100));
  }
  EXPECT_EQ(compressed.compressed_pieces(), compressed.pieces() - 2);
  EXPECT_LT(compressed.memory() * 4, plain.memory());
  for (int i = 0; i < 99999; ++i) compressed.erase(i % 2 == 0 ? 0 : compressed.size() - 1, 1);
  EXPECT_EQ(compressed.compressed_pieces(), 0U);
  EXPECT_EQ(text_of(compressed.at(0)), "a word in a line 0");
}

TEST(List, AQueueStaysAsSmallAsWhatIsInIt) {
  List list({});
  for (int i = 0; i < 100; ++i) list.push(List::End::kTail, "waits");
  for (int i = 0; i < 100000; ++i) {
    list.push(List::End::kTail, "waits");
    list.erase(0, 1);
    ASSERT_LT(list.memory(), 12000U);
  }
}

TEST(List, ACappedListHasLittleSpareCapacity) {
  // A buffer shrinks only by an eighth or more, which is many size classes in a sanitizer build.
  const std::size_t percent = allocator_name() == "libc" ? 120 : 110;
  for (const std::size_t cap : {20, 100}) {
    List list({});
    for (int i = 0; i < 500; ++i) {
      list.push(List::End::kHead, std::string(100, 'x'));
      if (list.size() > cap) list.erase(cap, 1);
      std::size_t needed = 0;
      list.each_piece([&](const List::Piece& piece) { needed += allocation_size(piece.elements.size()); });
      ASSERT_LE(list.memory(), needed * percent / 100 + 200);
    }
  }
}

// RESTORE accepts an element whose encoding is wider than it needs to be.
TEST(List, ASearchFindsElementsInWiderEncodings) {
  const std::string_view elements("\xf1\x07\x00\x03\xe0\x01x\x03", 8);
  for (const bool backwards : {false, true}) {
    for (const std::size_t index : {0, 1}) {
      ListSearch search(index == 0 ? "7" : "x", 2, {.backwards = backwards});
      search.scan({elements, 2});
      EXPECT_EQ(search.take_indexes(), std::vector{index});
    }
  }
}

}  // namespace list_test
}  // namespace skein
