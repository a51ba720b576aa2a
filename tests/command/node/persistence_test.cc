#include "fixture.h"

namespace skein {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class Persistence : public CommandTest {
 protected:
  std::string info() { return run("INFO", "persistence"); }
};

TEST_F(Persistence, SaveWaits) {
  EXPECT_EQ(run("SAVE"), ok());
  EXPECT_THAT(snapshots.asked, ElementsAre("save"));
  EXPECT_EQ(run("SAVE", "now"), error("ERR wrong number of arguments for 'save' command"));
}

TEST_F(Persistence, AFailedSaveSaysNoMoreThanThat) {
  snapshots.refusal = "no room";
  EXPECT_EQ(run("SAVE"), "-ERR\r\n");
  EXPECT_EQ(run("BGSAVE"), "-ERR\r\n");
}

TEST_F(Persistence, NoSaveBesideASnapshot) {
  snapshots.running = true;
  EXPECT_EQ(run("SAVE"), error("ERR Background save already in progress"));
  EXPECT_EQ(run("BGSAVE"), error("ERR Background save already in progress"));
  EXPECT_EQ(run("BGSAVE", "SCHEDULE"), error("ERR Background save already in progress"));
  EXPECT_THAT(snapshots.asked, IsEmpty());
}

TEST_F(Persistence, BesideARewriteASaveIsMadeAtOnceOrScheduled) {
  snapshots.running = snapshots.facts.rewriting = true;
  EXPECT_EQ(run("SAVE"), status("OK"));
  EXPECT_THAT(run("BGSAVE"), testing::StartsWith("-ERR Another child process is active (AOF?)"));
  EXPECT_EQ(run("BGSAVE", "SCHEDULE"), status("Background saving scheduled"));
  EXPECT_THAT(snapshots.asked, ElementsAre("save", "schedule"));
}

TEST_F(Persistence, BackgroundSave) {
  EXPECT_EQ(run("BGSAVE"), status("Background saving started"));
  EXPECT_EQ(run("BGSAVE", "schedule"), status("Background saving started"));
  EXPECT_EQ(run("BGSAVE", "later"), error("ERR syntax error"));
  EXPECT_EQ(run("BGSAVE", "SCHEDULE", "x"), error("ERR syntax error"));
  EXPECT_THAT(snapshots.asked, ElementsAre("background save", "background save"));
}

TEST_F(Persistence, InsideATransactionTheSnapshotIsMadeAfterIt) {
  run("MULTI");
  EXPECT_EQ(run("BGSAVE"), queued());
  EXPECT_EQ(run("SAVE"), error("ERR Command not allowed inside a transaction"));
  run("DISCARD");
  run("MULTI");
  run("BGSAVE");
  EXPECT_EQ(run("EXEC"), array({status("Background saving scheduled")}));
  EXPECT_THAT(snapshots.asked, ElementsAre("schedule"));
}

TEST_F(Persistence, SavingIsNoEffectForReplicas) {
  run("SET", "k", "v");
  (void)take_effects();
  run("SAVE");
  run("DEBUG", "RELOAD");
  EXPECT_THAT(take_effects(), IsEmpty());
}

TEST_F(Persistence, Lastsave) {
  snapshots.facts.last_save_unix = 1'700'000'123;
  EXPECT_EQ(run("LASTSAVE"), integer(1'700'000'123));
  facts.gates |= gate::kLoading;
  EXPECT_EQ(run("LASTSAVE"), integer(1'700'000'123));
  EXPECT_THAT(run("SAVE"), HasSubstr("-LOADING"));
}

TEST_F(Persistence, DebugReload) {
  EXPECT_EQ(run("DEBUG", "RELOAD"), ok());
  EXPECT_EQ(run("DEBUG", "RELOAD", "NOSAVE", "noflush", "merge"), ok());
  EXPECT_EQ(run("DEBUG", "RELOAD", "fast"),
            error("ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options."));
  EXPECT_THAT(snapshots.asked, ElementsAre("reload save=true flush=true merge=false",
                                           "reload save=false flush=false merge=true"));
  snapshots.refusal = "ERR Error trying to load the RDB dump, check server logs.";
  EXPECT_EQ(run("DEBUG", "RELOAD"), error("ERR Error trying to load the RDB dump, check server logs."));
}

TEST_F(Persistence, WhileSnapshotsFailWritesAndPingAreRefused) {
  facts.gates |= gate::kDisk;
  EXPECT_THAT(run("SET", "k", "v"), HasSubstr("-MISCONF Redis is configured to save RDB snapshots"));
  EXPECT_THAT(run("PING"), HasSubstr("-MISCONF"));
  EXPECT_EQ(run("GET", "k"), null());
  EXPECT_EQ(run("ECHO", "x"), bulk("x"));
  EXPECT_EQ(run("BGSAVE"), status("Background saving started"));
}

TEST_F(Persistence, WhileTheAppendOnlyFileCannotBeWrittenItSaysWhy) {
  facts.gates |= gate::kDisk;
  facts.file_trouble = "write: No space left on device";
  EXPECT_EQ(run("SET", "k", "v"),
            error("MISCONF Errors writing to the AOF file: write: No space left on device"));
}

TEST_F(Persistence, WhatThatFileLacksIsNotShownWhereItMustNotBe) {
  run("MSET", "changed", "1", "other", "2");
  facts.gates |= gate::kUnwritten;
  facts.file_trouble = "No space left on device";
  facts.shows_unwritten = [](int, const Command&, std::span<const std::string_view> arguments) {
    return std::find(arguments.begin(), arguments.end(), "changed") != arguments.end();
  };
  const auto refused = HasSubstr(
      "MISCONF Errors writing to the AOF file: No space left on device. This command would read a change that is not in the AOF yet.");
  EXPECT_THAT(run("MGET", "other", "changed"), refused);
  EXPECT_EQ(run("GET", "other"), bulk("2"));
  EXPECT_EQ(run("PING"), status("PONG"));
  run("MULTI");
  EXPECT_EQ(run("GET", "changed"), queued());
  EXPECT_THAT(run("EXEC"), refused);
  run("MULTI");
  run("GET", "other");
  EXPECT_EQ(run("EXEC"), array({bulk("2")}));
}

TEST_F(Persistence, RewritingTheAppendOnlyFile) {
  using Rewrite = AppendOnlyActions::Rewrite;
  EXPECT_EQ(run("BGREWRITEAOF"), status("Background append only file rewriting started"));
  append_only.outcome = Rewrite::kScheduled;
  EXPECT_EQ(run("BGREWRITEAOF"), status("Background append only file rewriting scheduled"));
  append_only.outcome = Rewrite::kUnderWay;
  EXPECT_EQ(run("BGREWRITEAOF"), error("ERR Background append only file rewriting already in progress"));
  append_only.outcome = Rewrite::kFailed;
  EXPECT_THAT(run("BGREWRITEAOF"), HasSubstr("-ERR Can't execute an AOF background rewriting."));
  run("MULTI");
  run("BGREWRITEAOF");
  run("EXEC");
  EXPECT_THAT(append_only.asked_later, ElementsAre(false, false, false, false, true));
  EXPECT_THAT(take_effects(), ElementsAre("MULTI", "EXEC"));
  EXPECT_EQ(run("DEBUG", "LOADAOF"), ok());
  append_only.refusal = "there is none";
  EXPECT_EQ(run("DEBUG", "LOADAOF"), error("ERR Error trying to load the AOF files: there is none"));
}

TEST_F(Persistence, InfoOfTheAppendOnlyFile) {
  EXPECT_THAT(info(), HasSubstr("aof_enabled:0\r\naof_rewrite_in_progress:0\r\n"));
  EXPECT_THAT(info(), Not(HasSubstr("aof_current_size")));
  append_only.facts = {.on = true, .trouble = "full", .size = 200, .base_size = 100, .syncing = true};
  snapshots.facts.rewriting = true;
  snapshots.facts.rewriting_seconds = 3;
  EXPECT_THAT(info(), HasSubstr("aof_enabled:1\r\naof_rewrite_in_progress:1\r\n"));
  EXPECT_THAT(info(), HasSubstr("aof_current_rewrite_time_sec:3\r\n"));
  EXPECT_THAT(info(), HasSubstr("aof_last_write_status:err\r\n"));
  EXPECT_THAT(info(), HasSubstr("aof_current_size:200\r\naof_base_size:100\r\n"));
  EXPECT_THAT(info(), HasSubstr("aof_pending_bio_fsync:1\r\n"));
}

TEST_F(Persistence, InfoWhileNothingHappens) {
  EXPECT_THAT(info(), HasSubstr("loading:0\r\nasync_loading:0\r\ncurrent_cow_peak:0\r\n"));
  EXPECT_THAT(info(), HasSubstr("rdb_bgsave_in_progress:0\r\n"));
  EXPECT_THAT(info(), HasSubstr("rdb_last_bgsave_status:ok\r\nrdb_last_bgsave_time_sec:-1\r\n"
                                "rdb_current_bgsave_time_sec:-1\r\n"));
  EXPECT_THAT(info(), Not(HasSubstr("loading_start_time")));
}

TEST_F(Persistence, InfoOfARunningSnapshot) {
  PersistenceFacts& facts_shown = snapshots.facts;
  facts_shown.saving = true;
  facts_shown.saving_seconds = 7;
  facts_shown.memory_peak = 3'000'000;
  facts_shown.memory_now = 2'000'000;
  facts_shown.percent_done = 12.5;
  facts_shown.keys_processed = 10;
  facts_shown.keys_total = 80;
  facts_shown.last_background_ok = false;
  facts_shown.last_save_memory = 4096;
  EXPECT_THAT(info(),
              HasSubstr("current_cow_peak:3000000\r\ncurrent_cow_size:2000000\r\ncurrent_cow_size_age:0\r\n"
                        "current_fork_perc:12.50\r\ncurrent_save_keys_processed:10\r\n"
                        "current_save_keys_total:80\r\n"));
  EXPECT_THAT(info(), HasSubstr("rdb_bgsave_in_progress:1\r\n"));
  EXPECT_THAT(info(), HasSubstr("rdb_last_bgsave_status:err\r\n"));
  EXPECT_THAT(info(), HasSubstr("rdb_current_bgsave_time_sec:7\r\n"));
  EXPECT_THAT(info(), HasSubstr("rdb_last_cow_size:4096\r\n"));
}

TEST_F(Persistence, InfoWhileItLoads) {
  PersistenceFacts& shown = snapshots.facts;
  shown.loading = true;
  shown.loading_since = wall().value / 1000 - 10;
  shown.loading_total_bytes = 1000;
  shown.loading_loaded_bytes = 199;
  EXPECT_THAT(info(),
              HasSubstr("loading_total_bytes:1000\r\nloading_rdb_used_mem:0\r\nloading_loaded_bytes:199\r\n"
                        "loading_loaded_perc:19.90\r\nloading_eta_seconds:40\r\n"));
  shown.loading_total_bytes = 0;
  shown.loading_rdb_used_memory = 100;
  EXPECT_THAT(info(), HasSubstr("loading_loaded_perc:99.99\r\n"));
}

TEST_F(Persistence, ForksInStats) {
  snapshots.facts.last_start_micros = 321;
  snapshots.facts.started = 4;
  EXPECT_THAT(run("INFO", "stats"), HasSubstr("latest_fork_usec:321\r\ntotal_forks:4\r\n"));
}

}  // namespace
}  // namespace skein
