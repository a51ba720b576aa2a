// What the primaries of a newer cluster say about slots in their stream.
#include <gmock/gmock.h>

#include <skein/base/text.h>
#include <skein/dispatch/stream_calls.h>

#include "fixture.h"

namespace skein {
namespace {

class SlotWords : public CommandTest {
 protected:
  explicit SlotWords(bool cluster_mode = true) : CommandTest({.cluster_mode = cluster_mode}) {}

  // What a replica makes of the words.
  std::string outcome_of(const std::string& text) {
    const auto words = *split_words(text);
    const std::vector<std::string_view> views(words.begin(), words.end());
    Prepared request{.arguments = views};
    dispatcher.prepare_original(request, 0);
    if (!refuse_in_stream(request, "").empty())
      return is_ignored_in_stream(views) ? "passed over" : "link breaks";
    dispatcher.apply(link_.session, request);
    if (dispatcher.failures().empty()) return "done";
    const bool is_harmless = classify_failure(dispatcher.failures().front()) == FailureVerdict::kHarmless;
    return is_harmless ? "passed over" : "link breaks";
  }
  // In the slots 449, 449, 4576 and 12706.
  void fill() {
    for (const char* key : {"k2", "{k2}b", "k3", "k1"})
      EXPECT_EQ(outcome_of(fmt::format("SET {} v", key)), "done");
  }

 private:
  BedClient& link_ = connect();
};

TEST_F(SlotWords, TrimslotsDropsTheKeysOfItsRanges) {
  fill();
  EXPECT_EQ(outcome_of("TRIMSLOTS RANGES 2 0 449 4577 16383"), "done");
  EXPECT_EQ(keyspace.db(0).entries_in_slot(Slot{4576}, 9).at(0)->key(), "k3");
  EXPECT_EQ(keyspace.total_keys(), 1U);
}

TEST_F(SlotWords, FlushslotDropsThoseOfOneSlot) {
  fill();
  EXPECT_EQ(outcome_of("CLUSTER FLUSHSLOT 449"), "done");
  EXPECT_EQ(keyspace.total_keys(), 2U);
  EXPECT_EQ(outcome_of("cluster flushslot 4576 async"), "done");
  EXPECT_EQ(keyspace.total_keys(), 1U);
}

TEST_F(SlotWords, WhatIsNotUnderstoodDropsNothingAndBreaksTheLink) {
  fill();
  for (const char* words :
       {"TRIMSLOTS RANGES 2 0 16383", "TRIMSLOTS RANGES 1 0 16383 5", "TRIMSLOTS RANGES 2 0 449 9 8",
        "TRIMSLOTS RANGES 1 0 16384", "TRIMSLOTS SLOTS 1 0 449", "CLUSTER FLUSHSLOT -1",
        "CLUSTER FLUSHSLOT 449 LATER", "SFLUSH 0 16383", "SELECT 1", "CLUSTER SYNCSLOTS",
        "CLUSTER SYNCSLOTS DROP 449", "CLUSTER SYNCSLOTS CONF DROP 449", "CLUSTER RESET"})
    EXPECT_EQ(outcome_of(words), "link breaks") << words;
  EXPECT_EQ(keyspace.total_keys(), 4U);
}

TEST_F(SlotWords, TheStepsOfAMoveChangeNothing) {
  for (const char* words : {"CLUSTER SYNCSLOTS ACK", "CLUSTER SYNCSLOTS CONF SLOT-INFO 449:2:0"})
    EXPECT_EQ(outcome_of(words), "passed over") << words;
  fill();
  for (const char* words :
       {"CLUSTER SETSLOT 5 STABLE TIMEOUT 100",
        "CLUSTER SYNCSLOTS ESTABLISH SOURCE a NAME b SLOTSRANGE 400 500", "CLUSTER SYNCSLOTS ESTABLISH NAME",
        "CLUSTER SYNCSLOTS FINISH STATE FAILED NAME b", "CLUSTER SYNCSLOTS FINISH",
        "CLUSTER SYNCSLOTS CONF ASM-TASK 'i:a:b:import:failed:400-500 600-600'",
        "CLUSTER SYNCSLOTS CONF ASM-TASK :::::-9"})
    EXPECT_EQ(outcome_of(words), "done") << words;
  EXPECT_EQ(keyspace.total_keys(), 4U);
}

TEST_F(SlotWords, ClientsCannotSayThem) {
  EXPECT_THAT(run("TRIMSLOTS", "RANGES", "1", "0", "16383"), testing::StartsWith("-ERR unknown command"));
  EXPECT_THAT(run("CLUSTER", "FLUSHSLOT", "449"), testing::StartsWith("-ERR unknown subcommand"));
  // Clients reach the SYNCSLOTS of Skein's own migrations instead, and this fixture has no cluster node.
  EXPECT_THAT(run("CLUSTER", "SYNCSLOTS", "FINISH"), testing::HasSubstr("cluster support disabled"));
}

class SlotWordsOutsideACluster : public SlotWords {
 protected:
  SlotWordsOutsideACluster() : SlotWords(false) {}
};

TEST_F(SlotWordsOutsideACluster, BreakTheLink) {
  EXPECT_EQ(outcome_of("TRIMSLOTS RANGES 1 0 449"), "link breaks");
}

}  // namespace
}  // namespace skein
