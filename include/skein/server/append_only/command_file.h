// An append-only file on disk, read from one of its commands on to its end.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/append_only/log_reader.h>
#include <skein/disk/file_reader.h>

namespace skein {

// For a file with a command, an option or a payload that only the server which has written it knows.
inline constexpr std::string_view kCureForForeignCommands =
    "Have the server that wrote the file put all its data into the base while no client writes "
    "(CONFIG SET aof-use-rdb-preamble yes, then BGREWRITEAOF): 'rdb-skip-unsupported yes' leaves out keys of "
    "such a base, never commands";

class CommandFile {
 public:
  // From `at` on: behind a snapshot, where there is one in front.
  // `edits`: of the files in front of it.
  static Result<CommandFile> open(const std::string& path, std::uint64_t at, std::uint64_t until = UINT64_MAX,
                                  append_only::Edits edits = {});

  // About a megabyte more; true at the file's end. Nothing more comes once the reader is broken. The
  // commands' arguments are good until the next call.
  Result<bool> step(const append_only::LogReader::Take& take);

  [[nodiscard]] const append_only::LogReader& reader() const { return reader_; }
  void pass_flaws() { reader_.pass_flaws(); }
  // Of the file, where the reader counts from where it began.
  [[nodiscard]] std::uint64_t offset() const { return begin_ + reader_.offset(); }
  [[nodiscard]] std::uint64_t whole_until() const { return begin_ + reader_.whole_until(); }
  // At the end: whether more is wrong than that something is missing.
  [[nodiscard]] bool is_damaged() const {
    return reader_.is_damaged({bytes_.data() + used_, filled_ - used_});
  }
  // At the end: whether all that is left are empty lines.
  [[nodiscard]] bool ends_blank() const;
  // How much of it has been read.
  [[nodiscard]] std::uint64_t read() const { return read_ - begin_; }

 private:
  CommandFile(FileReader file, std::uint64_t at, std::uint64_t until, append_only::Edits edits)
      : file_(std::move(file)), reader_(std::move(edits)), begin_(at), read_(at), until_(until) {}

  FileReader file_;
  append_only::LogReader reader_;
  std::vector<char> bytes_;
  std::size_t filled_ = 0;
  std::size_t used_ = 0;  // of them; behind it is the beginning of what comes next
  std::uint64_t begin_;
  std::uint64_t read_;
  std::uint64_t until_;
};

// A base is a snapshot or commands, and an append-only file of before redis 7 may have both.
[[nodiscard]] bool begins_with_snapshot(const std::string& path);

// Where `text` stands first between two places of a file.
[[nodiscard]] std::optional<std::uint64_t> find_in_file(const FileReader& file, std::uint64_t from,
                                                        std::uint64_t until, std::string_view text);

// As append_only::find_seal, from a place in a file on.
using VisitFileSeal = std::function<bool(std::uint64_t at, const append_only::Seal&)>;
[[nodiscard]] bool find_seal_in_file(const std::string& path, std::uint64_t from, std::string_view secret,
                                     const VisitFileSeal& visit);

}  // namespace skein
