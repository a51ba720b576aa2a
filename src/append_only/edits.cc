#include <skein/append_only/edits.h>

#include <fmt/format.h>

#include <skein/base/checksums.h>

namespace skein::append_only {

void Edits::begin_file() {
  first_at_.reset();
  ends_.clear();
}

void Edits::note_block(std::uint64_t at, std::uint64_t size, std::uint64_t sum) {
  add(at, fmt::format("block {} {}", size, sum));
}

void Edits::note_other_secret(std::uint64_t at, std::string_view secret) {
  add(at, fmt::format("secret {}", secret));
}

void Edits::note_record(std::uint64_t end, std::uint64_t synced) {
  while (!ends_.empty() && ends_.front() < synced) ends_.pop_front();
  if (synced > 0 && (ends_.empty() || ends_.front() != synced)) add(end, fmt::format("place {}", synced));
  ends_.push_back(end);
}

void Edits::note_line(std::string_view line) {
  if (!line.starts_with(kMark) || line != this->line()) return;
  are_new_ = false;
  first_at_.reset();
}

std::string Edits::line() const { return fmt::format("{}{:016x}\r\n", kMark, sum_); }

void Edits::add(std::uint64_t at, std::string_view what) {
  sum_ = crc64(sum_, what);
  are_new_ = true;
  if (!first_at_) first_at_ = at;
}

}  // namespace skein::append_only
