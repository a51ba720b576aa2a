// The two forms of a listpack element's trailing length.
#include <string>

#include <gtest/gtest.h>

#include <skein/keyspace/packed/listpack.h>

namespace skein::packed {
namespace {

using namespace std::string_view_literals;

std::string listpack_of_lengths(std::initializer_list<std::size_t> lengths) {
  std::string elements;
  for (const std::size_t length : lengths) append_element(elements, std::string(length, 'x'));
  return make_listpack(elements, lengths.size());
}

TEST(Backlen, TheThreeAmbiguousLengthsConvertInBothDirections) {
  struct Case {
    std::size_t length;
    std::string_view padded_end;
    std::string_view minimal_end;
  };
  for (const Case& each : {Case{16'378, "x\0\xff\xff\xff"sv, "x\x7f\xff\xff"},
                           Case{2'097'146, "x\0\xff\xff\xff\xff"sv, "x\x7f\xff\xff\xff"},
                           Case{268'435'450, "x\0\xff\xff\xff\xff\xff"sv, "x\x7f\xff\xff\xff\xff"}}) {
    SCOPED_TRACE(each.length);
    std::string padded = listpack_of_lengths({each.length});
    EXPECT_TRUE(has_ambiguous_backlen(Listpack(padded).at(kListpackHeader)));
    std::string minimal;
    EXPECT_TRUE(with_minimal_backlens(padded, minimal).ends_with(each.minimal_end));
    EXPECT_TRUE(has_ambiguous_backlen(minimal));
    EXPECT_TRUE(with_padded_backlens(minimal, padded).ends_with(each.padded_end));
    EXPECT_STREQ(check_listpack(padded), nullptr);
  }
}

TEST(Backlen, NeighbouringLengthsHaveOneForm) {
  const std::string bytes = listpack_of_lengths({124, 125, 126, 16'377, 16'379, 2'097'145, 2'097'147});
  std::string storage;
  EXPECT_FALSE(has_ambiguous_backlen(bytes));
  EXPECT_TRUE(with_minimal_backlens(bytes, storage).data() == bytes.data());
}

TEST(Backlen, ConversionDoesNotHideTruncationOrAWrongHeader) {
  const std::string padded = listpack_of_lengths({1, 16'378, 16'378});
  std::string minimal;
  ASSERT_EQ(with_minimal_backlens(padded, minimal).size(), padded.size() - 2);
  std::string storage;
  ASSERT_TRUE(with_padded_backlens(minimal, storage) == padded);
  for (std::size_t missing = 1; missing < 10; ++missing) {
    std::string truncated = minimal.substr(0, minimal.size() - missing);
    truncated[0] = static_cast<char>(truncated.size());
    EXPECT_STRNE(check_listpack(with_padded_backlens(truncated, storage)), nullptr) << missing;
  }
  ++minimal[0];
  EXPECT_STRNE(check_listpack(with_padded_backlens(minimal, storage)), nullptr);
}

}  // namespace
}  // namespace skein::packed
