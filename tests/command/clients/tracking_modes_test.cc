// How clients ask to have their keys followed, and who is told: modes, redirection, refusals.
#include "tracking_fixture.h"

using namespace std::chrono_literals;

namespace skein {
namespace {

TEST_F(ClientTracking, OptinTracksWhatIsReadBehindCachingYes) {
  track("OPTIN");
  const auto told = [&] {
    run("MSET", "a", "1", "b", "2");
    return reader.take_output();
  };
  reader.run("GET", "a");
  EXPECT_EQ(told(), "");
  EXPECT_EQ(reader.run("CLIENT", "CACHING", "YES"), ok());
  reader.run("GET", "a");
  reader.run("GET", "b");
  EXPECT_EQ(told(), invalidated({"a"}));
  reader.run("CLIENT", "CACHING", "YES");
  reader.run("PING");
  reader.run("GET", "a");
  EXPECT_EQ(told(), "") << "PING was the next call";
  reader.run("CLIENT", "CACHING", "YES");
  reader.run("CLIENT", "ID");
  reader.run("GET", "a");
  EXPECT_EQ(told(), invalidated({"a"})) << "CLIENT and its subcommands do not count";
}

TEST_F(ClientTracking, CachingHoldsForAWholeTransaction) {
  track("OPTIN");
  const std::string both = invalidated({"a"}) + invalidated({"b"});
  const auto told = [&] {
    run("MSET", "a", "1", "b", "2", "c", "3");
    return reader.take_output();
  };
  reader.run("CLIENT", "CACHING", "YES");
  for (const char* line : {"MULTI", "GET a", "GET b", "EXEC", "GET c"}) reader.line(line);
  EXPECT_EQ(told(), both);
  for (const char* line : {"MULTI", "CLIENT CACHING YES", "GET a", "GET b", "EXEC", "GET c"})
    reader.line(line);
  EXPECT_EQ(told(), both) << "asked for inside";
}

TEST_F(ClientTracking, OptoutTracksAllButWhatIsReadBehindCachingNo) {
  track("OPTOUT");
  EXPECT_EQ(reader.run("CLIENT", "CACHING", "NO"), ok());
  reader.run("GET", "a");
  reader.run("GET", "b");
  run("MSET", "a", "1", "b", "2");
  EXPECT_EQ(reader.take_output(), invalidated({"b"}));
}

TEST_F(ClientTracking, PrefixesAreAddedToUntilTrackingIsOff) {
  reader.run("HELLO", "2");
  track("BCAST", "PREFIX", "x", "PREFIX", "b");
  EXPECT_EQ(track("BCAST", "PREFIX", "a"), ok());
  EXPECT_EQ(reader.run("CLIENT", "TRACKINGINFO"), tracking_info({"on", "bcast"}, 0, {"a", "b", "x"}));
  EXPECT_EQ(track("BCAST"), ok());
  EXPECT_EQ(track("BCAST"), ok());
  EXPECT_EQ(reader.run("CLIENT", "TRACKINGINFO"), tracking_info({"on", "bcast"}, 0, {"", "a", "b", "x"}));
  EXPECT_EQ(stats_line("stats", "tracking_total_prefixes"), "tracking_total_prefixes:4");
  EXPECT_EQ(reader.run("CLIENT", "TRACKING", "OFF"), ok());
  EXPECT_EQ(reader.run("CLIENT", "TRACKINGINFO"), tracking_info({"off"}, -1, {}));
  EXPECT_EQ(stats_line("stats", "tracking_total_prefixes"), "tracking_total_prefixes:0");
}

TEST_F(ClientTracking, InfoTellsHowAClientIsTracked) {
  reader.run("HELLO", "2");
  const auto info = [&] { return reader.run("CLIENT", "TRACKINGINFO"); };
  EXPECT_EQ(info(), tracking_info({"off"}, -1, {}));
  track("OPTIN", "NOLOOP");
  EXPECT_EQ(info(), tracking_info({"on", "optin", "noloop"}, 0, {}));
  reader.run("CLIENT", "CACHING", "YES");
  EXPECT_EQ(info(), tracking_info({"on", "optin", "caching-yes", "noloop"}, 0, {}));
  reader.run("PING");
  EXPECT_EQ(info(), tracking_info({"on", "optin", "noloop"}, 0, {}));
  EXPECT_EQ(track(), ok());
  EXPECT_EQ(info(), tracking_info({"on"}, 0, {})) << "what was asked for last holds";
  reader.run("CLIENT", "TRACKING", "OFF");
  track("OPTOUT");
  reader.run("CLIENT", "CACHING", "NO");
  EXPECT_EQ(info(), tracking_info({"on", "optout", "caching-no"}, 0, {}));
  reader.run("HELLO", "3");
  EXPECT_EQ(info(), "%3\r\n" + bulk("flags") + "~2\r\n" + bulk("on") + bulk("optout") + bulk("redirect") +
                        integer(0) + bulk("prefixes") + "*0\r\n");
}

TEST_F(ClientTracking, GetredirTellsWhoIsToldInstead) {
  EXPECT_EQ(reader.run("CLIENT", "GETREDIR"), integer(-1));
  track();
  EXPECT_EQ(reader.run("CLIENT", "GETREDIR"), integer(0));
  const auto id = static_cast<std::int64_t>(client().session.id());
  track("REDIRECT", std::to_string(id));
  EXPECT_EQ(reader.run("CLIENT", "GETREDIR"), integer(id));
  EXPECT_NE(run("CLIENT", "LIST").find(fmt::format(" redir={} ", id)), std::string::npos);
}

TEST_F(ClientTracking, AKilledClientIsToldNothingInsteadOfAnother) {
  const std::string id = std::to_string(client().session.id());
  EXPECT_EQ(reader.run("CLIENT", "KILL", "ID", id), integer(1));
  EXPECT_EQ(reader.run("CLIENT", "TRACKING", "ON", "REDIRECT", id),
            error("ERR The client ID you want redirect to does not exist"));
  EXPECT_EQ(reader.run("CLIENT", "GETREDIR"), integer(-1));
}

TEST_F(ClientTracking, WhatCannotBeIsRefused) {
  const std::string other_mode =
      "ERR You can't switch {} mode before disabling tracking for this client, and then re-enabling it with a "
      "different mode.";
  const std::string bcast_switched =
      "ERR You can't switch BCAST mode on/off before disabling tracking for this client, and then re-enabling it "
      "with a different mode.";
  const std::string opt_switched = fmt::format(fmt::runtime(other_mode), "OPTIN/OPTOUT");
  const std::string no_such_client = "ERR The client ID you want redirect to does not exist";
  const std::string no_bcast_with = "ERR OPTIN and OPTOUT are not compatible with BCAST";
  const auto overlap = [](const char* one, const char* what, const char* other) {
    return fmt::format(
        "ERR Prefix '{}' overlaps with {} prefix '{}'. Prefixes for a single client must not overlap.", one,
        what, other);
  };
  // In this order: a line may stand on what those before it have switched on.
  const std::vector<std::pair<std::string, std::string>> refusals = {
      {"", "ERR wrong number of arguments for 'client|tracking' command"},
      {"maybe", "ERR syntax error"},
      {"on what", "ERR syntax error"},
      {"off what", "ERR syntax error"},
      {"on redirect", "ERR syntax error"},
      {"on bcast prefix", "ERR syntax error"},
      {"on redirect x", "ERR value is not an integer or out of range"},
      {"on redirect 999", no_such_client},
      {"on redirect 0", no_such_client},
      {"on redirect -1", no_such_client},
      {"off redirect 999", no_such_client},
      {"on redirect 1 redirect 1", "ERR A client can only redirect to a single other client"},
      {"on prefix a", "ERR PREFIX option requires BCAST mode to be enabled"},
      {"on bcast optin", no_bcast_with},
      {"on bcast optout", no_bcast_with},
      {"on optin optout", "ERR You can't specify both OPTIN mode and OPTOUT mode"},
      {"on bcast prefix ab prefix a", overlap("ab", "another provided", "a")},
      {"on bcast prefix a prefix a", overlap("a", "another provided", "a")},
      {"on optin", ""},
      {"on bcast", bcast_switched},
      {"on optout", opt_switched},
      {"off bcast", ""},
      {"on bcast prefix ac prefix ab", ""},
      {"on", bcast_switched},
      {"on bcast prefix a", overlap("a", "an existing", "ab")},
      {"on bcast prefix abc", overlap("abc", "an existing", "ab")},
  };
  ASSERT_EQ(client().session.id(), 1U);
  for (const auto& [words, refusal] : refusals) {
    EXPECT_EQ(reader.line("CLIENT TRACKING " + words), refusal.empty() ? ok() : error(refusal)) << words;
  }
}

TEST_F(ClientTracking, CachingTakesItsMode) {
  const auto caching = [&](std::string_view word) { return reader.run("CLIENT", "CACHING", word); };
  const std::string no_mode = error(
      "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode "
      "enabled");
  const std::string no_yes =
      error("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
  EXPECT_EQ(caching("YES"), no_mode);
  track("OPTIN");
  EXPECT_EQ(caching("NO"),
            error("ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode."));
  EXPECT_EQ(caching("maybe"), kSyntax);
  reader.run("CLIENT", "TRACKING", "OFF");
  track("OPTOUT");
  EXPECT_EQ(caching("YES"), no_yes);
}

TEST_F(ClientTracking, OffOrResetNothingIsToldAnyMore) {
  for (const std::vector<std::string>& end :
       {std::vector<std::string>{"CLIENT", "TRACKING", "OFF"}, {"RESET"}}) {
    reader.run("HELLO", "3");
    track();
    reader.run("GET", "k");
    reader.run(end);
    run("SET", "k", "v");
    run("FLUSHALL");
    EXPECT_EQ(reader.take_output(), "") << end[0];
  }
}

// RESP2 has no pushes: there it takes a client that listens to channels, to whichever.
TEST_F(ClientTracking, InResp2OnlyARedirectionTells) {
  reader.run("HELLO", "2");
  BedClient& listener = connect();
  const auto change = [&] {
    reader.run("GET", "k");
    run("SET", "k", "v");
  };
  track();
  change();
  EXPECT_EQ(reader.take_output(), "");
  track("REDIRECT", std::to_string(listener.session.id()));
  change();
  EXPECT_EQ(listener.take_output(), "") << "it does not listen";
  listener.run("SUBSCRIBE", "__redis__:invalidate");
  change();
  EXPECT_EQ(listener.take_output(), message_of(bulks({"k"})));
  run("FLUSHALL");
  EXPECT_EQ(listener.take_output(), message_of("$-1\r\n"));
  listener.run("UNSUBSCRIBE");
  listener.run("SSUBSCRIBE", "other");
  change();
  EXPECT_EQ(listener.take_output(), message_of(bulks({"k"})));
  EXPECT_EQ(reader.take_output(), "");
}

TEST_F(ClientTracking, AClientMayRedirectToItself) {
  reader.run("HELLO", "2");
  track("REDIRECT", std::to_string(reader.session.id()));
  reader.run("GET", "k");
  reader.run("SUBSCRIBE", "c");
  run("SET", "k", "v");
  EXPECT_EQ(reader.take_output(), message_of(bulks({"k"})));
}

TEST_F(ClientTracking, RedirectionFollowsTheTargetsProtocol) {
  reader.run("HELLO", "2");
  BedClient& target = connect();
  target.run("HELLO", "3");
  track("BCAST", "PREFIX", "k", "REDIRECT", std::to_string(target.session.id()));
  run("MSET", "k1", "v", "k2", "v");
  EXPECT_EQ(told_at_end_of_turn(), "");
  EXPECT_EQ(target.take_output(), invalidated({"k1", "k2"}));
}

TEST_F(ClientTracking, ATargetThatHasGoneIsToldOf) {
  BedClient& target = connect();
  const auto id = static_cast<std::int64_t>(target.session.id());
  const std::string broken = ">2\r\n" + bulk("tracking-redir-broken") + integer(id);
  track("REDIRECT", std::to_string(id));
  reader.run("GET", "k");
  disconnect(target);
  run("SET", "k", "v");
  EXPECT_EQ(reader.take_output(), broken);
  run("FLUSHALL");
  EXPECT_EQ(reader.take_output(), broken);
  EXPECT_NE(run("CLIENT", "LIST").find(" flags=tR "), std::string::npos);
  EXPECT_EQ(reader.run("CLIENT", "GETREDIR"), integer(id));

  reader.run("HELLO", "2");
  EXPECT_EQ(reader.run("CLIENT", "TRACKINGINFO"), tracking_info({"on", "broken_redirect"}, id, {}));
  reader.run("GET", "k");
  run("SET", "k", "v");
  EXPECT_EQ(reader.take_output(), "") << "in RESP2 there is no way to tell";
  track();
  EXPECT_EQ(reader.run("CLIENT", "TRACKINGINFO"), tracking_info({"on"}, 0, {}));
}

}  // namespace
}  // namespace skein
