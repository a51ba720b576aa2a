#include <skein/replication/peer_verdict.h>

#include <gtest/gtest.h>

namespace skein {
namespace {

std::optional<RdbAudience> age_after_unknown(int commands) {
  std::string answer;
  for (int i = 0; i < commands; ++i) answer += "-ERR unknown command `x`, with args beginning with: \r\n";
  return parse_version_probe(answer + "-ERR wrong number of arguments for 'x' command\r\n+OK\r\n");
}

TEST(PeerVerdict, TheNewestCommandThatAServerKnowsTellsItsAge) {
  EXPECT_EQ(age_after_unknown(1), audience_of(RdbFormat::kRedis88));
  EXPECT_EQ(age_after_unknown(2), RdbAudience{PeerAge::kCurrent});
  EXPECT_EQ(age_after_unknown(3), RdbAudience{PeerAge::kRedis74});
  EXPECT_EQ(age_after_unknown(4), RdbAudience{PeerAge::kRedis70});
  EXPECT_EQ(age_after_unknown(5), RdbAudience{PeerAge::kRedis62});
}

TEST(PeerVerdict, OtherAnswersTellNothing) {
  EXPECT_EQ(age_after_unknown(0), std::nullopt);  // a Valkey or a Skein: not the replica that was silent
  EXPECT_EQ(age_after_unknown(6), std::nullopt);
  for (const std::string_view answer :
       {"", "-DENIED protected mode\r\n", "-ERR unknown command", "HTTP/1.1 400\r\n"})
    EXPECT_EQ(parse_version_probe(answer), std::nullopt) << answer;
}

TEST(PeerVerdict, AnUnknownReplicaIsNewerThan70OnlyByAnOperatorsWord) {
  EXPECT_EQ(presume_peer(PeerAge::kCurrent, PeerAge::kCurrent), PeerAge::kRedis70);
  EXPECT_EQ(presume_peer(PeerAge::kRedis74, PeerAge::kCurrent), PeerAge::kRedis74);
  EXPECT_EQ(presume_peer(PeerAge::kRedis74, PeerAge::kRedis70), PeerAge::kRedis70);
  EXPECT_EQ(presume_peer(PeerAge::kCurrent, PeerAge::kRedis62), PeerAge::kRedis62);
}

TEST(PeerVerdict, NamesTheDataThatAReplicaCannotHold) {
  EXPECT_EQ(unsupported_data(PeerAge::kRedis74, {.expiring_hashes = 2, .libraries = 1}), "");
  EXPECT_EQ(unsupported_data(PeerAge::kRedis70, {.expiring_hashes = 2}), "2 hashes with fields that expire");
  EXPECT_EQ(unsupported_data(PeerAge::kRedis70, {.libraries = 1}), "");
  EXPECT_EQ(unsupported_data(PeerAge::kRedis62, {.libraries = 1}), "1 function library");
}

}  // namespace
}  // namespace skein
