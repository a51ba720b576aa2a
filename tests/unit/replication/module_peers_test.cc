#include <skein/replication/module_peers.h>

#include <gtest/gtest.h>

#include <skein/replication/peer_verdict.h>
#include <skein/replication/stream_check.h>
#include <skein/resp/request_text.h>

namespace skein {
namespace {

TEST(ModulePeers, SkipsInvalidItemsAndForgetsModules) {
  ModulePeers peers = ModulePeers::decode("a:1=json,bloom;=json;c;d=later;b\r\n=bloom");
  EXPECT_EQ(peers.encode(), "a:1=json,bloom;b?\?=bloom");
  peers.forget(ModuleSet::parse("bloom"));
  EXPECT_EQ(peers.encode(), "a:1=json");
  peers.set("a:1", {});
  EXPECT_TRUE(peers.empty());
}

TEST(ModulePeers, IsBounded) {
  ModulePeers peers;
  for (int i = 0; i < 1000; ++i) peers.set(std::to_string(i) + std::string(1000, 'x'), ModuleSet::all());
  EXPECT_LT(peers.encode().size(), 16U * 1024);
}

TEST(ModulePeers, TheProbeFindsModulesWithoutAPassword) {
  std::string answer;
  for (int i = 0; i < 6; ++i) answer += "-ERR wrong number of arguments\r\n";
  EXPECT_EQ(parse_module_probe(answer).names(), "");
  EXPECT_EQ(parse_module_probe(answer + "-NOAUTH\r\n-ERR unknown command\r\n+OK\r\n").names(), "json");
}

TEST(ModulePeers, TheStreamIsCheckedForLackedModules) {
  const auto find_unknown = [](std::initializer_list<std::string_view> command) {
    std::string bytes;
    request_text::append(bytes, {"RESTORE", "other", "0", std::string(30, 'x')});
    request_text::append(bytes, command);
    StreamCheck check(std::nullopt, ModuleSet::parse("bloom"));
    for (const char& byte : bytes) check.take({&byte, 1});
    return check.unknown();
  };
  const std::string filter = "\x07\x81\x30\x16\xe5\xa2\x89\xbe\xf8\x04" + std::string(40, 'x');
  EXPECT_EQ(find_unknown({"bf.add", "k", "a"}), "BF.ADD");
  EXPECT_EQ(find_unknown({"RESTORE", "k", "0", filter}), "RESTORE of Bloom filters");
  EXPECT_EQ(find_unknown({"JSON.SET", "bf.add", "$", "1"}), "");
  EXPECT_EQ(find_unknown({"XDELEX", "s", "IDS", filter}), "");
}

}  // namespace
}  // namespace skein
