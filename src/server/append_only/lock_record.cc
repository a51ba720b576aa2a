#include "lock_record.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/text.h>

namespace skein {

namespace {

// A record is padded to this size, so that it overwrites the previous record completely. It fits in one
// sector, which a disk writes atomically.
constexpr std::size_t kSize = 256;
constexpr std::string_view kMark = "skein-folder";
constexpr std::string_view kHolderMark = "\nheld by ";

std::string sum_of(std::string_view words) { return fmt::format("{:016x}", crc64(0, words)); }

}  // namespace

std::string LockRecord::text() const {
  std::string words = fmt::format("{} dump {} {}", kMark, dump ? dump->size : 0, dump ? dump->changed : 0);
  if (replaced) words += fmt::format(" replaced {} {}", replaced->files, replaced->is_in_dump ? 1 : 0);
  if (continued) {
    words += fmt::format(" continued {} {} {} {}", continued->files, continued->rdb.size,
                         continued->rdb.changed, continued->is_later ? 1 : 0);
  }
  if (stays_on) words += " stays-on";  // Earlier releases ignore trailing words.
  return fmt::format("{:<{}}\n", words + " sum " + sum_of(words), kSize - 1);
}

std::optional<LockRecord> LockRecord::parse(std::string_view text) {
  constexpr std::string_view kSum = " sum ";
  const std::size_t end = text.find(kSum);
  if (end == std::string_view::npos ||
      !text.substr(end + kSum.size()).starts_with(sum_of(text.substr(0, end))))
    return std::nullopt;
  const auto words = split_words(text.substr(0, end));
  if (!words || words->size() < 4 || (*words)[0] != kMark) return std::nullopt;
  LockRecord note;
  const auto size = parse_uint64((*words)[2]);
  const auto changed = parse_int64((*words)[3]);
  if (!size || !changed) return std::nullopt;
  if (*size > 0) note.dump = FileStamp{.size = *size, .changed = *changed};
  if (words->size() >= 7 && (*words)[4] == "replaced") {
    const auto files = parse_uint64((*words)[5]);
    if (!files) return std::nullopt;
    note.replaced = Replaced{.files = *files, .is_in_dump = (*words)[6] == "1"};
  }
  if (const std::size_t at = note.replaced ? 7 : 4; words->size() >= at + 5 && (*words)[at] == "continued") {
    const auto files = parse_uint64((*words)[at + 1]);
    const auto rdb_size = parse_uint64((*words)[at + 2]);
    const auto rdb_changed = parse_int64((*words)[at + 3]);
    if (!files || !rdb_size || !rdb_changed) return std::nullopt;
    note.continued = Continued{*files, {*rdb_size, *rdb_changed}, (*words)[at + 4] == "1"};
  }
  note.stays_on = words->back() == "stays-on";
  return note;
}

std::string encode_lock_file(const std::optional<LockRecord>& note, std::string_view host, int process) {
  std::string text = note ? note->text() : std::string(kSize, ' ');
  text.pop_back();
  text += fmt::format("{}process {} on host {}", kHolderMark, process, host);
  text.resize(2 * kSize - 1, ' ');
  return text + '\n';
}

std::string parse_lock_holder(std::string_view lock_file) {
  const std::size_t mark = lock_file.find(kHolderMark);
  if (mark == std::string_view::npos) return {};
  const std::string_view line = lock_file.substr(mark + kHolderMark.size(), kSize);
  return std::string(line.substr(0, std::min(line.find('\n'), line.find("  "))));
}

}  // namespace skein
