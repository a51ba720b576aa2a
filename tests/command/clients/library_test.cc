// What today's client libraries say when they connect, and CLIENT NO-TOUCH.
#include "../transcript.h"

namespace skein {
namespace {

class ClientLibraries : public TranscriptTest {};

TEST_F(ClientLibraries, AreShownBehindTheFieldsOf70OnceTheyAreNamed) {
  EXPECT_TRUE(line("CLIENT INFO").ends_with(" resp=2\n\r\n"));
  play(R"(
    CLIENT SETINFO LIB-NAME ioredis -> +OK
    CLIENT SETINFO lib-ver 5.4.1 -> +OK
    CLIENT SETINFO lib-name <x*257> -> -ERR lib-name cannot be longer than 256 bytes.
    CLIENT SETINFO lib-os linux -> -ERR Unrecognized option 'lib-os'
    RESET
  )");
  EXPECT_EQ(run("CLIENT", "SETINFO", "LIB-VER", "1\nid=7"),
            error("ERR LIB-VER cannot contain spaces, newlines or special characters."));
  EXPECT_TRUE(line("CLIENT INFO").ends_with(" resp=2 lib-name=ioredis lib-ver=5.4.1\n\r\n"));
}

TEST_F(ClientLibraries, GetAnOrdinaryErrorForNoticesOfMaintenance) {
  EXPECT_EQ(line("CLIENT MAINT_NOTIFICATIONS ON moving-endpoint-type internal-ip"),
            error("ERR unknown subcommand 'MAINT_NOTIFICATIONS'. Try CLIENT HELP."));
  EXPECT_FALSE(client().closed);
}

TEST_F(ClientLibraries, NoTouchLeavesTheClocksOfKeysToOthersAndToTouch) {
  play(R"(
    MSET a 1 b 1 c 1 d 1
    CLIENT NO-TOUCH on -> +OK
    (10000 ms later)
    MGET a b c d
    INCR a
    ann: GET b
    TOUCH c
    OBJECT IDLETIME a -> 10
    OBJECT IDLETIME b -> 0
    OBJECT IDLETIME c -> 0
  )");
  EXPECT_NE(line("CLIENT INFO").find(" flags=T "), std::string::npos);
  play(R"(
    RESET
    GET d
    OBJECT IDLETIME d -> 0
  )");
}

}  // namespace
}  // namespace skein
