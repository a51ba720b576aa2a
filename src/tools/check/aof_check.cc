#include "aof_check.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include <skein/append_only/manifest.h>
#include <skein/base/text.h>
#include <skein/command/table/command.h>
#include <skein/commands/table.h>
#include <skein/disk/file_reader.h>
#include <skein/dispatch/stream_calls.h>
#include <skein/server/append_only/changed_files.h>
#include <skein/server/append_only/command_file.h>

#include "aof_repair.h"
#include "rdb_check.h"

namespace skein {

namespace {

namespace fs = std::filesystem;
using append_only::AofParser;
using append_only::Manifest;

// One AOF file to check, with the name and type to print for it.
struct Part {
  std::string path;
  std::string shown;
  std::string_view role;
  // Only the last file may be truncated, because later files depend on the earlier ones.
  bool is_last = true;
};

std::string read_head(const std::string& path, std::size_t size) {
  std::string head(size, '\0');
  std::ifstream file(path, std::ios::binary);
  file.read(head.data(), static_cast<std::streamsize>(size));
  head.resize(static_cast<std::size_t>(file.gcount()));
  return head;
}

// Recognizes a manifest by its first line that is not a comment.
bool is_manifest(const std::string& path) {
  std::istringstream lines(read_head(path, 4096));
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with('#')) return line.starts_with("file ");
  }
  return path.ends_with(".manifest");
}

int give_up(std::string_view why) {
  std::fflush(stdout);
  fmt::print("{}\n", why);
  return 1;
}

class PartCheck {
 public:
  PartCheck(const AofCheckOptions& options, const Part& part) : options_(options), part_(part) {}

  // Returns nullopt if the file is valid or was repaired, and an error message otherwise.
  std::optional<std::string> run() {
    std::error_code failed;
    size_ = fs::file_size(part_.path, failed);
    if (failed) return fmt::format("Cannot open file {}: {}, aborting...", part_.path, failed.message());
    if (size_ == 0) {
      fmt::print("{} {} is empty\n", part_.role, part_.shown);
      return std::nullopt;
    }
    if (begins_with_snapshot(part_.path)) {
      const auto end = check_rdb_file(part_.path, part_.shown, true);
      if (!end) return "RDB preamble of AOF file is not sane, aborting.";
      fmt::print("RDB preamble is OK, proceeding with AOF tail...\n");
      begin_ = *end;
    }
    if (auto trouble = read()) return trouble;
    return options_.until ? truncate_at_time() : report();
  }

 private:
  std::optional<std::string> read() {
    auto file = CommandFile::open(part_.path, begin_);
    if (!file) return fmt::format("Cannot open file {}, aborting...", file.error().message());
    file->collect_flaws();
    for (;;) {
      const auto at_end = file->step([&](const Arguments& words) {
        lines_ += 1 + 2 * words.size();
        count_if_unknown(words);
        if (!later_at_ && options_.until && file->reader().timestamp() > *options_.until) {
          later_at_ = std::min(begin_ + file->reader().timestamp_at(), file->valid_until());
          has_earlier_ = lines_ > 1 + 1 + 2 * words.size();
        }
      });
      if (!at_end) return fmt::format("Cannot read {}: {}", part_.path, at_end.error().message());
      if (*at_end || file->reader().is_broken()) break;
    }
    find_end(*file);
    if (unknown_ > 0) {
      fmt::print("[info] Skein cannot load {}: {} of its commands are unknown, the first is {}. {}\n",
                 part_.shown, unknown_, first_unknown_, kUnsupportedAdvice);
    }
    return std::nullopt;
  }

  // Counts unknown commands. They may come from a module or a newer server, so they are not reported as
  // corruption.
  void count_if_unknown(const Arguments& words) {
    if (commands_.resolve_original(words) != nullptr || is_ignored_in_stream(words)) return;
    if (unknown_++ == 0) first_unknown_ = quote(words[0].substr(0, 64));
  }

  void find_end(const CommandFile& file) {
    valid_ = file.valid_until();
    const auto& reader = file.reader();
    if (reader.is_broken()) {
      fmt::print("0x{:16x}: {}\n", file.offset(), reader.trouble());
    } else if (valid_ < size_) {
      fmt::print("0x{:16x}: {}\n", valid_,
                 file.offset() > valid_ ? "Reached EOF before reading EXEC for MULTI"
                                        : "Reached EOF in the middle of a command");
    }
    for (AofParser::Flaw flaw : reader.flaws()) {
      for (std::uint64_t* offset : {&flaw.begin, &flaw.end, &flaw.suspect_from}) *offset += begin_;
      if (flaw.begin < valid_) flaws_.push_back(flaw);
    }
    std::sort(flaws_.begin(), flaws_.end(), [](const auto& a, const auto& b) { return a.begin < b.begin; });
    for (const AofParser::Flaw& flaw : flaws_) {
      fmt::print("0x{:16x}: corrupt or modified data at or after offset {}\n", flaw.begin, flaw.suspect_from);
    }
    was_edited_ = reader.edits().are_new();
    lacks_exec_ = was_edited_ && !file.is_damaged() && file.offset() > valid_;
  }

  std::optional<std::string> truncate_at_time() {
    if (!later_at_) {
      fmt::print("Truncate nothing in AOF {} to timestamp {}\n", part_.shown, *options_.until);
      print_valid();
      return std::nullopt;
    }
    if (!has_earlier_)
      return fmt::format("AOF {} has nothing before timestamp {}, aborting...", part_.path, *options_.until);
    if (!part_.is_last) {
      return fmt::format(
          "Failed to truncate AOF {} to timestamp {} to offset {} because it is not the last file.\nTo truncate it anyway and lose the later writes, delete the later files and their lines in the manifest, and run this again.",
          part_.path, *options_.until, *later_at_);
    }
    if (auto trouble = truncate_to(*later_at_)) return trouble;
    fmt::print("Successfully truncated AOF {} to timestamp {}\n", part_.shown, *options_.until);
    return std::nullopt;
  }

  std::optional<std::string> report() {
    const std::uint64_t sure = flaws_.empty() ? valid_ : flaws_[0].suspect_from;
    fmt::print("AOF analyzed: filename={}, size={}, ok_up_to={}, ok_up_to_line={}, diff={}\n", part_.shown,
               size_, sure, lines_, size_ - sure);
    if (was_edited_)
      fmt::print("{} was edited: it can be loaded, but replicas will need a full sync\n", part_.shown);
    if (sure == size_) {
      print_valid();
      return std::nullopt;
    }
    // An edit removed the EXEC. Do not truncate at the MULTI, which would also discard the unrelated commands
    // after it.
    if (lacks_exec_) {
      return fmt::format(
          "AOF {} is not valid: the MULTI at offset {} has no EXEC. Add the EXEC or remove the MULTI.",
          part_.shown, valid_);
    }
    if (!options_.fix)
      return fmt::format("AOF {} is not valid. Use the --fix option to try fixing it.", part_.shown);
    return fix();
  }

  std::optional<std::string> fix() {
    if (valid_ < size_ && !part_.is_last) {
      return fmt::format(
          "Failed to truncate AOF {} because it is not the last file.\nTo discard the later files, delete their lines and all lines that begin with # from the manifest, and run this again.",
          part_.shown);
    }
    std::uint64_t left = valid_;
    for (const AofParser::Flaw& flaw : flaws_) left -= flaw.end - flaw.begin;
    fmt::print("This will shrink the AOF {} from {} bytes, with {} bytes, to {} bytes\nContinue? [y/N]: ",
               part_.shown, size_, size_ - left, left);
    std::fflush(stdout);
    std::string answer;
    std::getline(std::cin, answer);
    if (!answer.starts_with('y') && !answer.starts_with('Y')) return "Aborting...";
    if (auto trouble = truncate_to(valid_)) return trouble;
    fmt::print("Successfully truncated AOF {}\n", part_.shown);
    return std::nullopt;
  }

  [[nodiscard]] std::optional<std::string> truncate_to(std::uint64_t size) const {
    const auto copy = repair_file(part_.path, size, flaws_);
    if (!copy) return fmt::format("Failed to truncate AOF {}: {}", part_.shown, copy.error().message());
    fmt::print("The original file was saved as {}\n", *copy);
    return std::nullopt;
  }
  void print_valid() const { fmt::print("{} {} is valid\n", part_.role, part_.shown); }

  const AofCheckOptions& options_;
  const Part& part_;
  const CommandTable commands_{all_command_specs()};
  std::uint64_t unknown_ = 0;  // The number of commands in the file that Skein does not know.
  std::string first_unknown_;
  std::uint64_t size_ = 0;
  std::uint64_t begin_ = 0;  // The offset of the first command, after any RDB preamble.
  std::uint64_t valid_ = 0;
  std::vector<AofParser::Flaw> flaws_;
  bool was_edited_ = false;
  bool lacks_exec_ = false;
  std::uint64_t lines_ = 1;
  std::optional<std::uint64_t> later_at_;
  bool has_earlier_ = false;  // The file has commands from before the requested timestamp.
};

int check_manifest(const AofCheckOptions& options) {
  fmt::print("Start checking Multi Part AOF\n");
  if (auto small = check_state_file_size(options.path); !small) return give_up(small.error().message());
  std::ostringstream text;
  text << std::ifstream(options.path, std::ios::binary).rdbuf();
  const auto manifest = Manifest::parse({}, text.str());
  if (!manifest) return give_up(manifest.error().within(options.path).message());
  const std::string folder = fs::path(options.path).parent_path() / "";
  const std::vector<ChangedFile> changed = find_changed_files(folder, *manifest);
  if (const auto checked = check_not_emptied(changed, options.path); !checked)
    return give_up(checked.error().message());
  for (const ChangedFile& file : changed) fmt::print("[info] {}. Writes may be lost\n", file.describe());
  const auto& increments = manifest->increments();
  if (const auto& base = manifest->base()) {
    fmt::print("Start to check BASE AOF ({} format).\n",
               begins_with_snapshot(folder + base->name) ? "RDB" : "RESP");
    const Part part{folder + base->name, base->name, "BASE AOF", increments.empty()};
    if (const auto trouble = PartCheck(options, part).run()) return give_up(*trouble);
  }
  if (!increments.empty()) fmt::print("Start to check INCR files.\n");
  for (const auto& file : increments) {
    const Part part{folder + file.name, file.name, "INCR AOF", &file == &increments.back()};
    if (const auto trouble = PartCheck(options, part).run()) return give_up(*trouble);
  }
  fmt::print("All AOF files and manifest are valid\n");
  return 0;
}

}  // namespace

int check_aof(const AofCheckOptions& options) {
  std::error_code failed;
  if (!fs::exists(options.path, failed))
    return give_up(fmt::format("Cannot open file {}: No such file or directory", options.path));
  // A pipe cannot be checked, because the input is read more than once.
  if (!fs::is_regular_file(options.path, failed))
    return give_up(fmt::format("Cannot check {}: not a regular file. Save it to a file first", options.path));
  if (is_manifest(options.path)) return check_manifest(options);
  fmt::print("Start checking Old-Style AOF\n");
  const Part part{options.path, options.path, "AOF", true};
  const auto trouble = PartCheck(options, part).run();
  return trouble ? give_up(*trouble) : 0;
}

}  // namespace skein
