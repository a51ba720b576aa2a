// The filters of CLIENT LIST and CLIENT KILL.
#include "../transcript.h"

namespace skein {
namespace {

class ClientFilters : public TranscriptTest {
 protected:
  ClientFilters() {
    play(R"(
      ann: CLIENT SETNAME ann
      ann: SELECT 2
      ann: CLIENT SETINFO lib-name lib
      (5000 ms later)
      bob: CLIENT SETNAME bob
      bob: CLIENT CAPA redirect
    )");
  }
  // Returns the names of the named clients that the filters select.
  std::string listed(const std::string& filters) {
    const std::string reply = line("CLIENT LIST " + filters);
    std::string names = reply.starts_with('-') ? reply : "";
    for (const std::string name : {"ann", "bob"}) {
      if (reply.find("name=" + name) != std::string::npos) names += name;
    }
    return names;
  }
};

TEST_F(ClientFilters, AClientMustMatchEveryFilter) {
  EXPECT_EQ(listed("TYPE normal"), "annbob");
  EXPECT_EQ(listed("NAME ann"), "ann");
  EXPECT_EQ(listed("NOT-NAME ann"), "bob");
  EXPECT_EQ(listed("DB 2 LIB-NAME lib"), "ann");
  EXPECT_EQ(listed("DB 2 NAME bob"), "");
  EXPECT_EQ(listed("CAPA r USER default"), "bob");
  EXPECT_EQ(listed("MAXAGE 4"), "ann");
  EXPECT_EQ(listed("NOT-ID 3 NOT-ID 4"), "");
}

TEST_F(ClientFilters, ABadFilterKillsNobody) {
  for (const char* filters :
       {"NAME ann DB 16", "NAME ann IDLE 0", "NAME ann FLAGS ?", "NAME ann SOON 1", "NAME ann DB"})
    EXPECT_EQ(line(std::string("CLIENT KILL ") + filters)[0], '-') << filters;
  play("CLIENT KILL NAME ann -> 1");
}

}  // namespace
}  // namespace skein
