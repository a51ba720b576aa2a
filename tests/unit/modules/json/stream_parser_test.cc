// Compares parsing in pieces with parsing at once, for valid and damaged input.
#include <skein/modules/json/stream_parser.h>

#include <string>

#include <gtest/gtest.h>

#include <skein/base/random.h>
#include <skein/modules/json/parser.h>
#include <skein/modules/json/printer.h>

namespace skein::json {
namespace {

using namespace std::string_view_literals;

std::string random_json_text(Random& random, int depth) {
  static constexpr const char* kScalars[] = {"0",     "-12345", "0.5",  "0.1",
                                             "1e300", "true",   "null", " false\n"};
  static constexpr const char* kParts[] = {"a", "é", "😀", "\\\\", "\\\"", "\\n", "\\u0061", "\\ud83d\\ude00",
                                           "],"};
  const auto string = [&](std::uint64_t most) {
    std::string text = "\"";
    for (auto left = random.below(most); left > 0; --left) text += kParts[random.below(std::size(kParts))];
    return text + '"';
  };
  const auto choice = random.below(depth > 0 ? 6 : 2);
  if (choice < 2) return choice == 0 ? string(20) : kScalars[random.below(std::size(kScalars))];
  const bool is_object = choice > 3;
  std::string text = is_object ? "{ " : "[";
  for (auto left = random.below(7); left > 0; --left) {
    if (is_object) text += string(3) + " :";
    text += random_json_text(random, depth - 1) + (left > 1 ? "," : "");
  }
  return text + (is_object ? "}" : "\t]");
}

std::string random_cbor(Random& random, int depth) {
  static constexpr std::string_view kScalars[] = {"\x01",
                                                  "\x39\x12\x34",
                                                  "\xf5",
                                                  "\xf6",
                                                  "\xfb@2345678",
                                                  "\xd8\x40\x40",
                                                  "\xd8\x56\x50ghijklm@ghijklm@",
                                                  "\xda\0\1\0\0\x44g@h@"sv};
  const auto string = [&](std::uint64_t most) {
    std::string text;
    for (auto left = random.below(most); left > 0; --left) text += random.one_in(2) ? "😀" : "\n";
    return std::string{'\x78', static_cast<char>(text.size())} + text;
  };
  const auto choice = random.below(depth > 0 ? 6 : 2);
  if (choice < 2) return choice == 0 ? string(20) : std::string(kScalars[random.below(std::size(kScalars))]);
  auto left = random.below(7);
  std::string bytes(1, static_cast<char>((choice > 3 ? 0xa0 : 0x80) + left));
  for (; left > 0; --left) {
    if (choice > 3) bytes += string(4);
    bytes += random_cbor(random, depth - 1);
  }
  return bytes;
}

void expect_members_indexed(const Value& value) {
  if (!value.is_container()) return;
  for (const Child& child : value.children()) {
    EXPECT_TRUE(!child.is_member() || value.member(child.name.bytes()).value().position == child.position);
    expect_members_indexed(child.value);
  }
}

// Returns whether the input is valid.
bool compare_parsers(bool is_cbor, std::string_view input, Random& random) {
  Builder whole;
  const bool is_valid =
      (is_cbor ? parse_cbor(input, whole) : parse_text(input, kMaxLoadedDepth, whole)).error == nullptr;
  const StreamOptions options{.layout = {1, 64, 16 + random.below(48)},
                              .window = 1 + random.below(1 + random.below(300))};
  const auto parser = is_cbor ? make_cbor_stream_parser(options) : make_text_stream_parser(options);
  const char* error = nullptr;
  for (std::string_view rest = input; !rest.empty() && error == nullptr;) {
    const std::string piece(rest.substr(0, random.below(100)));
    rest.remove_prefix(piece.size());
    error = parser->feed(piece, false);
  }
  if (error == nullptr) error = parser->feed({}, true);
  EXPECT_EQ(error == nullptr, is_valid) << testing::PrintToString(input);
  if (error != nullptr || !is_valid) return false;
  const OwnedEntry entry(parser->store("k", nullptr));
  EXPECT_EQ(printed(root_of(*entry)).text(), printed(whole.value()).text());
  expect_members_indexed(root_of(*entry));
  return true;
}

TEST(JsonStreamParser, AgreesWithTheWholeParser) {
  // With --gtest_repeat, each repetition continues with new input.
  static Random random(1);
  constexpr std::string_view kDamage = "[]{},:\"\\ 0u\x80\xa1\xff";
  for (int round = 0; round < 2000 && !HasFailure(); ++round) {
    const bool is_cbor = round % 2 == 0;
    std::string input = is_cbor ? random_cbor(random, round % 5) : random_json_text(random, round % 5);
    EXPECT_TRUE(compare_parsers(is_cbor, input, random));
    compare_parsers(is_cbor, input.substr(0, random.below(input.size())), random);
    input.replace(random.below(input.size() + 1), random.below(3), random.below(2),
                  kDamage[random.below(kDamage.size())]);
    compare_parsers(is_cbor, input, random);
  }
}

TEST(JsonStreamParser, LimitsNesting) {
  Random random(1);
  for (std::size_t round = 0; round < 100; ++round) {
    const std::size_t depth = kMaxLoadedDepth + round % 2;
    EXPECT_EQ(compare_parsers(false, std::string(depth, '[') + std::string(depth, ']'), random),
              round % 2 == 0);
    EXPECT_EQ(compare_parsers(true, std::string(depth, '\x81') + '\1', random), round % 2 == 0);
  }
}

}  // namespace
}  // namespace skein::json
