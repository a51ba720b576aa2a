#include <skein/config/command_line.h>

namespace skein {
namespace {

using Task = CommandLine::Task;

CommandLine parsed(std::vector<std::string> words) {
  words.insert(words.begin(), "/usr/bin/skein-server");
  auto result = parse_command_line(words);
  EXPECT_TRUE(result) << result.error().message();
  return result ? *result : CommandLine{};
}

std::string options(std::vector<std::string> words) { return parsed(std::move(words)).options; }

TEST(CommandLine, TheTitleEndsBeforeAPassword) {
  const auto title = [](const std::vector<std::string>& words) { return title_without_secrets(words); };
  EXPECT_EQ(title({"s", "--backup", "u@a:1", "out", "--requirepass", "--x", "--port", "1"}),
            "s --backup u@a:1 out --requirepass ...");
  EXPECT_EQ(title({"s", "--MasterAuth x"}), "s --MasterAuth ...");
  EXPECT_EQ(title({"s", "--tls-key-file-pass=x"}), "s --tls-key-file-pass ...");
  EXPECT_EQ(title({"s", "--user", "app", ">x"}), "s --user ...");
  EXPECT_EQ(title({"s", "a.conf", "--sentinel", "auth-pass", "m", "x"}), "s a.conf --sentinel ...");
  EXPECT_EQ(title({"s", "a.conf", "--port", "1", "--sentinel"}), std::nullopt);
}

TEST(CommandLine, FixedOptionsComeFirst) {
  EXPECT_EQ(parsed({"--version"}).task, Task::kShowVersion);
  EXPECT_EQ(parsed({"-v"}).task, Task::kShowVersion);
  EXPECT_EQ(parsed({"-v", "anything", "--else"}).task, Task::kShowVersion);
  EXPECT_EQ(parsed({"--help"}).task, Task::kShowHelp);
  EXPECT_EQ(parsed({"-h"}).task, Task::kShowHelp);
  EXPECT_EQ(parsed({"--check-system"}).task, Task::kCheckSystem);
  EXPECT_EQ(parsed({"--test-memory", "64"}).task, Task::kTestMemory);
  EXPECT_EQ(parsed({"--test-memory", "64"}).test_megabytes, 64U);
  const std::vector<std::string> incomplete{"skein-server", "--test-memory"};
  EXPECT_FALSE(parse_command_line(incomplete));
  EXPECT_EQ(parsed({"a.conf", "--version"}).task, Task::kServe);
  EXPECT_EQ(options({"a.conf", "--version"}), "version ");
  EXPECT_EQ(parsed({"-vx"}).task, Task::kServe);
}

TEST(CommandLine, FileAndOptions) {
  EXPECT_EQ(parsed({}).config_file, "");
  EXPECT_EQ(parsed({"a.conf"}).config_file, "a.conf");
  EXPECT_EQ(options({"a.conf", "--port", "7000"}), "port \"7000\" ");
  EXPECT_EQ(options({"--save", "900", "1", "--port", "6379"}), "save \"900\" \"1\" \nport \"6379\" ");
  EXPECT_EQ(options({"--port", "1", "--bind", "127.0.0.1", "-::1"}),
            "port \"1\" \nbind \"127.0.0.1\" \"-::1\" ");
  EXPECT_EQ(options({"--requirepass", "a b\"c"}), "requirepass \"a b\\\"c\" ");
  EXPECT_EQ(options({"--port 6380", "--hz", "20"}), "port 6380 \nhz \"20\" ");
}

TEST(CommandLine, ValuesThatLookLikeOptions) {
  EXPECT_EQ(options({"--requirepass", "--secret", "--port", "1"}), "requirepass \"--secret\" \nport \"1\" ");
  EXPECT_EQ(options({"--save", "--port", "1"}), "save \"\"\nport \"1\" ");
  EXPECT_EQ(options({"--port", "1", "--save"}), "port \"1\" \nsave \"\"");
  EXPECT_EQ(options({"--SAVE", "", "--port", "1"}), "SAVE \"\" \nport \"1\" ");
  EXPECT_EQ(options({"--sentinel", "--port", "1"}), "sentinel \nport \"1\" ");
  EXPECT_EQ(options({"--port", "1", "--sentinel"}), "port \"1\" \nsentinel ");
}

TEST(CommandLine, StandardInput) {
  EXPECT_TRUE(parsed({"-"}).config_from_stdin);
  EXPECT_TRUE(parsed({"a.conf", "-"}).config_from_stdin);
  EXPECT_TRUE(parsed({"a.conf", "--port", "1", "-"}).config_from_stdin);
  EXPECT_TRUE(parsed({"-", "--port", "1"}).config_from_stdin);
  EXPECT_EQ(options({"-", "--port", "1"}), "port \"1\" ");
  EXPECT_EQ(options({"--port", "1", "-"}), "port \"1\" ");
  const auto middle = parsed({"a.conf", "-", "--port", "1"});
  EXPECT_FALSE(middle.config_from_stdin);
  EXPECT_EQ(middle.options, "\"-\" \nport \"1\" ");
}

TEST(CommandLine, SentinelByNameOrOption) {
  EXPECT_FALSE(parsed({"a.conf"}).sentinel);
  EXPECT_TRUE(parsed({"a.conf", "--sentinel"}).sentinel);
  const std::vector<std::string> by_name{"/opt/sentinel-tools/skein-sentinel", "a.conf"};
  EXPECT_TRUE(parse_command_line(by_name)->sentinel);
  const std::vector<std::string> by_folder{"/opt/x-sentinel/skein-server", "a.conf"};
  EXPECT_FALSE(parse_command_line(by_folder)->sentinel);
}

TEST(CommandLine, Help) {
  const auto text = parsed({"--help"}).help;
  for (const auto* part :
       {"Usage: /usr/bin/skein-server ", "--version", "--help", "--check-system", "--sentinel"}) {
    EXPECT_THAT(text, testing::HasSubstr(part));
  }
}

TEST(CommandLine, EachToolHasHelpWithOnlyItsOwnOptions) {
  for (const std::string tool :
       {"--check-config", "--check-takeover", "--backup", "--restore", "--copy", "--resize"}) {
    const CommandLine line = parsed({tool, "--help"});
    EXPECT_EQ(line.task, Task::kShowHelp);
    EXPECT_THAT(line.help, testing::StartsWith("Usage: /usr/bin/skein-server " + tool));
    EXPECT_EQ(line.help.contains("--slots <ranges>"), tool == "--restore");
  }
}

TEST(CommandLine, HelpAfterADirectiveIsItsValue) {
  EXPECT_EQ(options({"--backup", "a:1", "path", "--requirepass", "--help"}), "requirepass \"--help\" ");
  EXPECT_EQ(parsed({"--backup", "a:1", "path", "--allow-incomplete", "--help"}).task, Task::kShowHelp);
}

TEST(CommandLine, RepeatedSlotRangesAddUp) {
  EXPECT_EQ(parsed({"--restore", "a:1", "path", "--slots", "1", "--slots=3-4"}).restored_slots, "1,3-4");
}

TEST(CommandLine, ToolOptionsMayAppearAnywhere) {
  const CommandLine restore = parsed({"--restore", "--slots", "0-9", "a:1", "--allow-incomplete", "path",
                                      "a.conf", "--requirepass", "-hunter2", "--before-last-flush", "-"});
  EXPECT_EQ(restore.checked_server, "a:1");
  EXPECT_EQ(restore.backup_path, "path");
  EXPECT_EQ(restore.restored_slots, "0-9");
  EXPECT_EQ(restore.config_file, "a.conf");
  EXPECT_EQ(restore.options, "requirepass \"-hunter2\" ");
  EXPECT_TRUE(restore.allow_incomplete && restore.before_last_flush && restore.config_from_stdin);

  const CommandLine copy = parsed({"--copy", "--fence", "a:1", "b:2", "--source-db", "3", "--fence"});
  EXPECT_EQ(copy.copy.source, "a:1");
  EXPECT_EQ(copy.checked_server, "b:2");
  EXPECT_EQ(copy.copy.source_dbs, std::set{3});
  EXPECT_TRUE(copy.copy.fences && !copy.copy.resumes);

  const CommandLine resize = parsed(
      {"--resize", "a:1", "2", "--remove", "[::1]:2,c:3", "--stall-timeout=5", "--remove", "d:4", "a.conf"});
  EXPECT_EQ(resize.shards, 2U);
  EXPECT_EQ(resize.removed_nodes, "[::1]:2,c:3,d:4");
  EXPECT_EQ(resize.stall_seconds, 5U);
  EXPECT_EQ(resize.config_file, "a.conf");
  EXPECT_EQ(parsed({"--resize", "a:1", "2", "--remove", ""}).removed_nodes, "");
}

TEST(CommandLine, ACopySelectsDatabasesAndKeys) {
  const CopyOptions copy = parsed({"--copy", "a:1", "b:2", "--source-db=5,0,2", "--match", "a*", "--match",
                                   "[bc],*", "--exclude", "-x", "--fence-all", "--dry-run"})
                               .copy;
  EXPECT_THAT(copy.source_dbs, testing::ElementsAre(0, 2, 5));
  EXPECT_THAT(copy.matches, testing::ElementsAre("[bc],*", "a*"));
  EXPECT_THAT(copy.excludes, testing::ElementsAre("-x"));
  EXPECT_TRUE(copy.fences && copy.fences_all && copy.is_dry_run);
  using Arguments = std::vector<std::string>;
  for (const char* const list : {"", "1,", ",1", "1,,2", "-1", "1 2"})
    EXPECT_FALSE(parse_command_line(Arguments{"skein", "--copy", "a:1", "b:2", "--source-db", list})) << list;
  EXPECT_FALSE(
      parse_command_line(Arguments{"skein", "--copy", "a:1", "b:2", "--source-db=1", "--source-db=2"}));
  EXPECT_FALSE(parse_command_line(Arguments{"skein", "--copy", "a:1", "b:2", "--exclude", "--dry-run"}));
}

TEST(CommandLine, ToolErrorsDoNotRepeatArguments) {
  using Arguments = std::vector<std::string>;
  for (const Arguments& words : {Arguments{"skein", "--backup", "--requirepass", "s3cret", "a:1", "path"},
                                 Arguments{"skein", "--backup=s3cret", "a:1", "path"},
                                 Arguments{"skein", "--restore", "a:1", "path", "--slots", ""},
                                 Arguments{"skein", "--copy", "a:1", "b:2", "--source-db", "s3cret"},
                                 Arguments{"skein", "--copy", "a:1", "b:2", "--fence=s3cret"},
                                 Arguments{"skein", "--resize", "a:1", "s3cret"}}) {
    const auto result = parse_command_line(words);
    ASSERT_FALSE(result) << words.back();
    EXPECT_THAT(result.error().message(), testing::Not(testing::HasSubstr("s3cret")));
  }
}

}  // namespace
}  // namespace skein
