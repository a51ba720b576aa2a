// What a line of the log may look like, and how often one cause gets one.
#include "log_line.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace skein {
namespace {

TEST(LogLine, OrdinaryTextStaysAsItIs) {
  for (const std::string& text :
       {std::string(), std::string("Replica 127.0.0.1:7000 asks for synchronization"),
        std::string("'\"\\ %s"), std::string(kLongestLogLine, 'x')}) {
    EXPECT_TRUE(is_plain_log_line(text));
    EXPECT_EQ(log_line(text), text);
  }
  EXPECT_EQ(log_line("/srv/d\xc3\xa4ten \xe6\x97\xa5 \xf0\x9f\x98\x80"),
            "/srv/d\xc3\xa4ten \xe6\x97\xa5 \xf0\x9f\x98\x80");
}

TEST(LogLine, ControlBytesAreShown) {
  EXPECT_FALSE(is_plain_log_line("a\nb"));
  EXPECT_EQ(log_line("x\n99999:M 01 Jan 2030 00:00:00.000 # FORGED\r\n"),
            "x\\n99999:M 01 Jan 2030 00:00:00.000 # FORGED\\r\\n");
  EXPECT_EQ(log_line(std::string_view("\t\0\x1b[31m\x7f", 8)), "\\t\\x00\\x1b[31m\\x7f");
}

// A terminal may take some of them for commands.
TEST(LogLine, WhatIsNoTextIsShownByte) {
  EXPECT_EQ(log_line("\x9b"
                     "31m"),
            "\\x9b31m");
  EXPECT_EQ(log_line("\xc2\x9b"), "\\xc2\\x9b") << "a control character in two bytes";
  EXPECT_EQ(log_line("\xc0\xaf"), "\\xc0\\xaf") << "an overlong form";
  EXPECT_EQ(log_line("\xed\xa0\x80"), "\\xed\\xa0\\x80") << "half of a pair";
  EXPECT_EQ(log_line("\xe6\x97"), "\\xe6\\x97") << "cut short";
  EXPECT_EQ(log_line("\xf5\x80\x80\x80"), "\\xf5\\x80\\x80\\x80") << "beyond Unicode";
}

TEST(LogLine, IsCutAndSaysHowLongItWas) {
  const std::string line = log_line(std::string(5'000'000, 'x'));
  EXPECT_LE(line.size(), kLongestLogLine);
  EXPECT_TRUE(line.ends_with("x... (5000000 bytes)")) << line;
  EXPECT_LE(log_line(std::string(5'000'000, '\n')).size(), kLongestLogLine);
  EXPECT_EQ(log_line(std::string(kLongestLogLine + 1, 'x')).substr(kLongestLogLine - 40, 6), "xxxxxx");
  for (std::size_t size = 1000; size < 1100; ++size) {
    EXPECT_LE(log_line(std::string(size, 'x')).size(), kLongestLogLine);
    EXPECT_LE(log_line(std::string(size, '\x01')).size(), kLongestLogLine);
    EXPECT_LE(log_line("a" + std::string(size, '\xff')).size(), kLongestLogLine);
  }
}

TEST(LogLine, RedactionCoversQuotedTextAndClientNames) {
  EXPECT_EQ(redact_quoted_text(R"(key "a\"b" can't load: "cut)"),
            R"(key "*redacted*" can't load: "*redacted*")");
  EXPECT_EQ(redact_quoted_text("id=1 name=secret db=0 name= user=ann"),
            "id=1 name=*redacted* db=0 name=*redacted* user=*redacted*");
}

}  // namespace
}  // namespace skein
