#include <skein/append_only/manifest.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace skein::append_only {
namespace {

using Kind = ListedFile::Kind;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr std::string_view kOfRedis =
    "file appendonly.aof.2.base.rdb seq 2 type b\n"
    "file appendonly.aof.1.base.rdb seq 1 type h\n"
    "file appendonly.aof.4.incr.aof seq 4 type i\n"
    "file appendonly.aof.5.incr.aof seq 5 type i\n";

std::string refusal(std::string_view text) {
  const auto manifest = Manifest::parse("a", text);
  return manifest ? "" : manifest.error().message();
}

TEST(Manifest, ReadsWhatRedisWrites) {
  const auto manifest = Manifest::parse("appendonly.aof", kOfRedis);
  ASSERT_TRUE(manifest);
  EXPECT_EQ(manifest->base(), (ListedFile{"appendonly.aof.2.base.rdb", 2, Kind::kBase}));
  EXPECT_THAT(manifest->increments(),
              ElementsAre(ListedFile{"appendonly.aof.4.incr.aof", 4, Kind::kIncrement},
                          ListedFile{"appendonly.aof.5.incr.aof", 5, Kind::kIncrement}));
  EXPECT_THAT(manifest->history(), ElementsAre(ListedFile{"appendonly.aof.1.base.rdb", 1, Kind::kHistory}));
  EXPECT_TRUE(manifest->text().ends_with(kOfRedis));
}

TEST(Manifest, ADamagedCommentHidesNoFile) {
  Manifest manifest("a");
  (void)manifest.replace_base(true, 0);
  (void)manifest.add_incr_file();
  manifest.set_boot("first");
  const std::string text = manifest.text();
  EXPECT_EQ(Manifest::parse("a", text)->boot(), "first");
  manifest.set_closed_size(77);
  EXPECT_EQ(Manifest::parse("a", manifest.text())->closed_size(), 77U);
  for (std::size_t at = 1; at < text.size(); ++at) {
    std::string changed = text;
    std::fill_n(changed.begin() + 1, at, '\0');
    EXPECT_FALSE(Manifest::parse("a", changed)) << at;
    changed = text;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    EXPECT_FALSE(Manifest::parse("a", changed)) << at;
  }
}

TEST(Manifest, KeepsDigestsOfCompletedFilesUntilARewriteReplacesThem) {
  Manifest manifest("a");
  const ListedFile base = manifest.replace_base(true, 0);
  const ListedFile first = manifest.add_incr_file();
  manifest.set_last_secret("first");
  (void)manifest.add_incr_file();
  EXPECT_EQ(manifest.last_secret(), "");
  EXPECT_THAT(manifest.completed_files(), ElementsAre(base, first));
  constexpr FileDigest kBase{.size = 10, .checksum = UINT64_MAX};
  constexpr FileDigest kFirst{.size = 0, .checksum = 0};
  manifest.set_digest(base, kBase);
  manifest.set_digest(first, kFirst);
  manifest.set_last_secret("second");

  auto read = Manifest::parse("a", manifest.text());
  ASSERT_TRUE(read);
  EXPECT_EQ(read->digest(base), kBase);
  EXPECT_EQ(read->digest(first), kFirst);
  EXPECT_EQ(read->digest(read->replace_base(true, 1)), std::nullopt);
  EXPECT_EQ(read->digest(base), std::nullopt);
  EXPECT_EQ(read->last_secret(), "second");
}

TEST(Manifest, PassesOverCommentsAndWhatLaterVersionsSay) {
  const auto manifest = Manifest::parse("a", "# hello\nfile \"a b\\x01.aof\" SEQ 3 type i startoffset 5\n");
  ASSERT_TRUE(manifest);
  EXPECT_EQ(manifest->increments().front().name, "a b\x01.aof");
  EXPECT_TRUE(Manifest::parse("a", manifest->text())) << manifest->text();
}

TEST(Manifest, SaysWhatIsWrongAndWhere) {
  EXPECT_THAT(refusal(""), HasSubstr("it lists no files"));
  EXPECT_THAT(refusal("# nothing\n"), HasSubstr("it lists no files"));
  EXPECT_THAT(refusal("file a seq 1 type b\nfile b seq 1 type i"),
              HasSubstr("line 2: the final newline is missing"));
  EXPECT_THAT(refusal("\nfile a seq 1 type b\n"),
              HasSubstr("line 1: Invalid AOF manifest file format: expected"));
  EXPECT_THAT(refusal("file a seq 1\n"), HasSubstr("expected \"file"));
  EXPECT_THAT(refusal("file \"a seq 1 type b\n"), HasSubstr("expected \"file"));
  EXPECT_THAT(refusal("file ../a seq 1 type b\n"), HasSubstr("not a plain file name"));
  EXPECT_THAT(refusal("file a seq 0 type b\n"), HasSubstr("positive sequence number"));
  EXPECT_THAT(refusal("file a seq 1 type x\n"), HasSubstr("Unknown AOF file type"));
  EXPECT_THAT(refusal("file a seq 1 type b\nfile b seq 2 type b\n"), HasSubstr("only one base file"));
  EXPECT_THAT(refusal("file a seq 2 type i\nfile b seq 2 type i\n"), HasSubstr("ascending order"));
  EXPECT_THAT(refusal("file " + std::string(1100, 'a') + " seq 2 type i\n"), HasSubstr("too long"));
  EXPECT_THAT(refusal("file " + std::string(300, '\xf9') + " seq 2 type i\n"), HasSubstr("too long"))
      << "it is longer when it is written";
}

TEST(Manifest, MaySayThatThereIsNothingYet) {
  const auto manifest = Manifest::parse("a", Manifest("a").text());
  ASSERT_TRUE(manifest);
  EXPECT_TRUE(manifest->empty());
}

TEST(Manifest, ACutOneIsNoShorterOne) {
  Manifest manifest("a");
  manifest.replace_base(true, 0);
  manifest.add_incr_file();
  manifest.add_incr_file();
  const std::string text = manifest.text();
  ASSERT_TRUE(Manifest::parse("a", text));
  for (std::size_t line = text.find('\n') + 1; line < text.size(); line = text.find('\n', line) + 1) {
    EXPECT_FALSE(Manifest::parse("a", text.substr(0, line - 1)));
    EXPECT_THAT(refusal(text.substr(0, line)), HasSubstr("checksum mismatch"));
    std::string without = text;
    without.erase(line, text.find('\n', line) + 1 - line);
    EXPECT_THAT(refusal(without), HasSubstr("checksum mismatch")) << without;
  }
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string changed = text;
    changed[at] ^= 1;
    EXPECT_FALSE(Manifest::parse("a", changed) && changed.find("#sum") != std::string::npos) << changed;
  }
}

// Its file is removed by its name.
TEST(Manifest, NoNameOfHistoryIsGivenAgain) {
  const auto read = Manifest::parse("a.aof",
                                    "file a.aof.1.base.rdb seq 1 type h\n"
                                    "file a.aof.1.incr.aof seq 1 type h\n"
                                    "file a.aof.2.incr.aof seq 2 type h\n");
  ASSERT_TRUE(read);
  Manifest manifest = *read;
  EXPECT_EQ(manifest.add_incr_file().name, "a.aof.3.incr.aof");
  EXPECT_EQ(manifest.replace_base(true, 1).name, "a.aof.2.base.rdb");
}

TEST(Manifest, ARewriteTurnsWhatWasBeforeItIntoHistory) {
  Manifest manifest("a.aof");
  manifest.take_over("a.aof");
  EXPECT_EQ(manifest.add_incr_file().name, "a.aof.1.incr.aof");
  EXPECT_EQ(manifest.add_incr_file().name, "a.aof.2.incr.aof");
  EXPECT_EQ(manifest.replace_base(true, 1), (ListedFile{"a.aof.2.base.rdb", 2, Kind::kBase}));
  EXPECT_THAT(manifest.history(), ElementsAre(ListedFile{"a.aof.1.incr.aof", 1, Kind::kHistory},
                                              ListedFile{"a.aof", 1, Kind::kHistory}));
  EXPECT_THAT(manifest.increments(), ElementsAre(ListedFile{"a.aof.2.incr.aof", 2, Kind::kIncrement}));
  const auto again = Manifest::parse("a.aof", manifest.text());
  ASSERT_TRUE(again);
  EXPECT_EQ(again->text(), manifest.text());
  manifest.forget_history();
  EXPECT_EQ(manifest.add_incr_file().name, "a.aof.3.incr.aof");
  EXPECT_EQ(manifest.replace_base(false, 0).name, "a.aof.3.base.aof");
  EXPECT_TRUE(manifest.increments().empty());
}

}  // namespace
}  // namespace skein::append_only
