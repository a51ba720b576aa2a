#include <skein/disk/note_file.h>

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <fmt/format.h>

namespace skein {
namespace {

class NoteFiles : public testing::Test {
 protected:
  void SetUp() override { std::filesystem::create_directories(folder_); }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  static std::uint64_t of(std::string_view content) { return NoteFile::fingerprint(content); }
  static NoteFile::Note whole(std::string text) { return {NoteFile::Kind::kWhole, std::move(text)}; }
  // What another process reads.
  [[nodiscard]] std::optional<std::string> found(std::string_view content) const {
    const auto note = NoteFile(path_).read(content);
    return note ? std::optional(note->text) : std::nullopt;
  }

  std::filesystem::path folder_ =
      std::filesystem::temp_directory_path() / fmt::format("skein-note-{}", static_cast<long>(::getpid()));
  std::string path_ = (folder_ / "nodes.conf").string();
  // Whichever was written last.
  [[nodiscard]] std::string last_place() const {
    const std::string places[] = {path_ + ".pending", path_ + ".pending-2"};
    if (!std::filesystem::exists(places[0])) return places[1];
    if (!std::filesystem::exists(places[1])) return places[0];
    return number_in(places[0]) > number_in(places[1]) ? places[0] : places[1];
  }
  static int number_in(const std::string& place) {
    std::string mark;
    int number = 0;
    std::ifstream(place) >> mark >> number;
    return number;
  }
};

TEST_F(NoteFiles, IsFoundBehindWhatItFollowsAndNothingElse) {
  const std::uint64_t follows[] = {of("old"), of("being saved")};
  NoteFile note(path_);
  EXPECT_EQ(found("old"), std::nullopt);
  ASSERT_TRUE(note.write(whole("new\nlines\n"), follows));
  EXPECT_EQ(found("old"), "new\nlines\n");
  EXPECT_EQ(found("being saved"), "new\nlines\n");
  EXPECT_EQ(found("something newer"), std::nullopt);
  note.clear();
  EXPECT_EQ(found("old"), std::nullopt);
}

TEST_F(NoteFiles, TheLastOneCounts) {
  const std::uint64_t follows[] = {of("old")};
  NoteFile note(path_);
  ASSERT_TRUE(note.write(whole("a rather long text that comes first"), follows));
  ASSERT_TRUE(note.write(whole("short"), follows));
  EXPECT_EQ(found("old"), "short");
}

TEST_F(NoteFiles, ChangesOfAnyLengthFollowEachOther) {
  const std::uint64_t follows[] = {of("old")};
  NoteFile note(path_);
  for (const std::size_t size : {900, 20, 30, 10, 20'000, 5, 5, 0, 40}) {
    const std::string text = std::string(size, 'x') + "\n";
    ASSERT_TRUE(note.write({NoteFile::Kind::kChanges, text}, follows));
    const auto read = NoteFile(path_).read("old");
    ASSERT_TRUE(read) << size;
    EXPECT_EQ(read->kind, NoteFile::Kind::kChanges);
    EXPECT_EQ(read->text.substr(0, text.size()), text);
    EXPECT_EQ(read->text.find_first_not_of('\n', text.size()), std::string::npos);
  }
}

// As the first release wrote it.
TEST_F(NoteFiles, OneWithNumbersOfAnyWidthIsRead) {
  std::ofstream(path_ + ".pending") << fmt::format("skein-note 2 {:x} {:x} 1f\nnew\n", of("new\n"),
                                                   of("old"));
  EXPECT_EQ(found("old"), "new\n");
}

TEST_F(NoteFiles, OneThatIsTornIsNone) {
  const std::uint64_t follows[] = {of("old")};
  ASSERT_TRUE(NoteFile(path_).write(whole("some lines\nof a file\n"), follows));
  const std::string place = last_place();
  const auto all = std::filesystem::file_size(place);
  for (std::uintmax_t size = 0; size < all; ++size) {
    std::filesystem::resize_file(place, size);
    EXPECT_EQ(found("old"), std::nullopt) << size;
    ASSERT_TRUE(NoteFile(path_).write(whole("some lines\nof a file\n"), follows));
  }
  std::ofstream(place, std::ios::in | std::ios::out).seekp(-3, std::ios::end).put('X');
  EXPECT_EQ(found("old"), std::nullopt);
}

// What was noted before it has been promised.
TEST_F(NoteFiles, OneThatIsTornLeavesTheOneBefore) {
  const std::uint64_t follows[] = {of("old")};
  NoteFile note(path_);
  for (const char* text : {"first", "second", "third", "fourth"}) {
    const auto before = found("old");
    ASSERT_TRUE(note.write(whole(text), follows));
    const std::string place = last_place();
    std::ifstream file(place);
    const std::string all{std::istreambuf_iterator<char>(file), {}};
    for (std::size_t size = 0; size < all.size(); ++size) {
      std::ofstream(place) << all.substr(0, size);
      EXPECT_EQ(found("old"), before) << text << ", torn at " << size;
    }
    std::ofstream(place) << all;
    EXPECT_EQ(found("old"), text);
  }
}

TEST_F(NoteFiles, ClearingForgetsWhatWasWrittenBeforeThisStart) {
  const std::uint64_t follows[] = {of("old")};
  {
    NoteFile note(path_);
    for (const char* text : {"first", "second"}) ASSERT_TRUE(note.write(whole(text), follows));
  }
  NoteFile(path_).clear();
  EXPECT_EQ(found("old"), std::nullopt);
}

TEST_F(NoteFiles, WhereNothingCanBeWrittenThatIsSaid) {
  const std::uint64_t follows[] = {of("old")};
  EXPECT_FALSE(NoteFile((folder_ / "none" / "nodes.conf").string()).write(whole("text"), follows));
}

}  // namespace
}  // namespace skein
