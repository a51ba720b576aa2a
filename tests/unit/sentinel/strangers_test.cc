// What others say, who may be anybody that reaches a server.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>

#include <skein/sentinel/hello.h>
#include <skein/sentinel/sentinel.h>

namespace skein::sentinel {
namespace {

TEST(Hello, IsReadAsItIsWritten) {
  const std::string text = "10.0.0.9,26379," + std::string(40, 'a') + ",7,shop,10.0.0.1,6379,3";
  const auto hello = read_hello(text);
  ASSERT_TRUE(hello);
  EXPECT_EQ("shop", hello->shard);
  EXPECT_EQ(text, write_hello(*hello));
}

TEST(Hello, IsPassedOverWhereAWordIsWrong) {
  const std::string id(40, 'a');
  for (const std::string& text :
       {std::string(), std::string(",,,,,,,"), "10.0.0.9,99999," + id + ",7,shop,10.0.0.1,6379,3",
        "10.0.0.9,26379," + id + ",x,shop,10.0.0.1,6379,3", "10.0.0.9,26379," + id + ",7,shop,10.0.0.1,6379",
        "10.0.0.9,26379," + id + ",7,shop,10.0.0.1,6379,3,4",
        "10.0.0.9\n,26379," + id + ",7,shop,10.0.0.1,6379,3",
        std::string("10.0.0.9,26379,abc,7,shop,10.0.0.1,6379,3")})
    EXPECT_FALSE(read_hello(text)) << text;
}

TEST(Hello, OfSentinelsWithoutEndAreNotAllKept) {
  const Now now{MonoTime{seconds{1000}}, {1'700'000'000'000}};
  Sentinel sentinel(Random(1), now);
  ASSERT_TRUE(sentinel.apply_line({"monitor", "shop", "10.0.0.1", "6379", "1"},
                                  [](const std::string&) { return true; }));
  sentinel.start(26379, now);
  for (int i = 0; i < 10'000; ++i)
    (void)sentinel.on_hello(fmt::format("10.1.{}.{},26379,{:040x},0,shop,10.0.0.1,6379,0", i / 250, i % 250,
                                        i),
                            now);
  EXPECT_LE(sentinel.find("shop")->sentinels.size(), 250U);
}

}  // namespace
}  // namespace skein::sentinel
