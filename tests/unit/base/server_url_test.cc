#include <skein/base/server_url.h>

#include <gtest/gtest.h>

namespace skein {
namespace {

TEST(ServerUrl, HasAllParts) {
  const auto url = parse_server_url("REDISS://us%3Aer:p%40%25/a@b:c@[::1]:7000/12");
  ASSERT_TRUE(url);
  EXPECT_EQ(url->scheme, ServerUrl::Scheme::kRediss);
  EXPECT_EQ(url->user, "us:er");
  EXPECT_EQ(url->password, "p@%/a@b:c");
  EXPECT_EQ(url->address.text(), "[::1]:7000");
  EXPECT_EQ(url->database, 12);
}

TEST(ServerUrl, NeedsOnlyAHost) {
  for (const std::string host :
       {"[::1]", "10.0.0.1", "master.a-rather-long-name.abc123.use1.cache.example.com"}) {
    const auto url = parse_server_url("redis://" + host + "/");
    ASSERT_TRUE(url) << host;
    EXPECT_EQ(url->scheme, ServerUrl::Scheme::kRedis);
    EXPECT_EQ(url->address.text(), host + ":6379");
    EXPECT_EQ(url->database, std::nullopt);
  }
}

TEST(ServerUrl, AnAddressMayHaveAUserAndABusPort) {
  const auto url = parse_server_url("a%40@host:1@2");
  ASSERT_TRUE(url);
  EXPECT_EQ(url->scheme, ServerUrl::Scheme::kNone);
  EXPECT_EQ(url->user, "a%40");
  EXPECT_EQ(url->address, (ServerAddress{"host", 1, 2}));
}

TEST(ServerUrl, AnErrorDoesNotRepeatThePassword) {
  for (const char* const text :
       {"redis://user:s3cret", "redis://:s3cret@", "redis://:s3cret@h:0", "redis://:s3cret@h:65536",
        "redis://:s3cret@::1", "redis://:s3cret%4@h", "redis://:s3cret%-1@h", "redis://h?password=s3cret",
        "redis://h/s3cret", "redis://:s3cret@h/2147483648", "s3cret://h", "user:s3cret@h:1"}) {
    const auto url = parse_server_url(text);
    ASSERT_FALSE(url) << text;
    EXPECT_FALSE(url.error().message().contains("s3cret")) << text;
  }
}

TEST(ServerUrl, IsShownWithoutItsCredentials) {
  EXPECT_EQ(without_credentials("rediss://user:s3cret@1"), "...@1");
  EXPECT_EQ(without_credentials("redis://host?password=s3cret"), "redis://...");
  EXPECT_EQ(without_credentials("rediss://host:1/0"), "rediss://host:1/0");
}

}  // namespace
}  // namespace skein
