#include <skein/append_only/manifest.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/text.h>

namespace skein::append_only {

namespace {

// Redis rejects longer manifest lines.
constexpr std::size_t kLongestLine = 1022;
constexpr std::string_view kSum = "#sum";
// This text and the prefixes of several other errors match Redis, because scripts search the log for them.
constexpr std::string_view kBadFormat = "Invalid AOF manifest file format";
constexpr std::string_view kBoot = "#boot ";
constexpr std::string_view kClosed = "#closed ";
constexpr std::string_view kLastSecret = "#secret ";
constexpr std::string_view kDigest = "#digest ";

// Returns the #sum line, which has the count and the CRC-64 of `lines`.
std::string sum_line(std::string_view lines) {
  return fmt::format("{} {} {:016x}\n", kSum, std::count(lines.begin(), lines.end(), '\n'), crc64(0, lines));
}

std::string file_line(const ListedFile& file) {
  const bool is_plain = std::all_of(file.name.begin(), file.name.end(), [](char c) {
    return c > ' ' && c <= '~' && c != '"' && c != '\'' && c != '\\';
  });
  return fmt::format("file {} seq {} type {}\n", is_plain ? file.name : quote(file.name), file.seq,
                     static_cast<char>(file.kind));
}

std::optional<ListedFile::Kind> kind_of(std::string_view word) {
  using Kind = ListedFile::Kind;
  if (word == "b") return Kind::kBase;
  if (word == "i") return Kind::kIncrement;
  if (word == "h") return Kind::kHistory;
  return std::nullopt;
}

// Parses a manifest line of key-value pairs. Unknown keys are ignored for forward compatibility.
Result<ListedFile> parse_file(std::string_view line) {
  const auto words = split_words(line);
  if (!words || words->size() < 6 || words->size() % 2 != 0)
    return Error(fmt::format("{}: expected \"file <name> seq <number> type <b, i or h>\"", kBadFormat));
  ListedFile file;
  std::optional<ListedFile::Kind> kind;
  for (std::size_t i = 0; i < words->size(); i += 2) {
    const std::string& value = (*words)[i + 1];
    if (equals_ignore_case((*words)[i], "file")) {
      if (value.empty() || value.find('/') != std::string::npos || value == "..")
        return Error(fmt::format("{}: {} is not a plain file name", kBadFormat, quote(value)));
      file.name = value;
    } else if (equals_ignore_case((*words)[i], "seq")) {
      file.seq = parse_int64(value).value_or(0);
    } else if (equals_ignore_case((*words)[i], "type")) {
      kind = kind_of(value);
      if (!kind) return Error(fmt::format("Unknown AOF file type {}: expected b, i or h", quote(value)));
    }
  }
  if (file.name.empty() || file.seq <= 0 || !kind)
    return Error(fmt::format("{}: the name, type or positive sequence number is missing", kBadFormat));
  file.kind = *kind;
  // Reject a name whose line would exceed the length limit when Skein writes the manifest back with quoting.
  if (file_line(file).size() > kLongestLine) return Error("the name is too long");
  return file;
}

}  // namespace

Result<Manifest> Manifest::parse(std::string name, std::string_view text) {
  Manifest manifest(std::move(name));
  std::size_t number = 0;
  std::size_t files = 0;
  bool is_whole = false;
  for (std::size_t at = 0; at < text.size();) {
    ++number;
    const auto fail = [number](std::string_view why) {
      return Error(fmt::format("line {}: {}", number, why));
    };
    const std::size_t end = text.find('\n', at);
    if (end == std::string_view::npos)
      return fail("the final newline is missing, so the manifest is truncated");
    const std::string_view line = text.substr(at, end - at);
    at = end + 1;
    if (line.size() > kLongestLine) return fail("The AOF manifest file contains too long line");
    if (line.starts_with(kSum)) {
      std::string others(text.substr(0, at - line.size() - 1));
      others += text.substr(at);
      if (text.substr(at - line.size() - 1, line.size() + 1) != sum_line(others)) {
        return fail(
            "checksum mismatch: the manifest was truncated or modified (if you edited it on purpose, delete the lines that begin with #)");
      }
      is_whole = true;
    }
    // Reject control characters even in comments, because a corrupt newline could hide a file entry in a
    // comment.
    if (std::any_of(line.begin(), line.end(),
                    [](unsigned char c) { return c < ' ' && c != '\t' && c != '\r'; }))
      return fail("the line contains control characters");
    manifest.read_comment(line);
    if (line.starts_with('#')) continue;
    auto file = parse_file(line);
    if (!file) return fail(file.error().message());
    if (const char* why = manifest.add(std::move(*file)); why != nullptr) return fail(why);
    ++files;
  }
  if (files == 0 && !is_whole) return Error("Found an empty AOF manifest: it lists no files");
  if (!manifest.boot_.empty() && !is_whole) {
    return Error(fmt::format(
        "the {} line is missing (if you removed it on purpose, delete all lines that begin with #)", kSum));
  }
  manifest.lacks_checksum_ = !is_whole;
  return manifest;
}

void Manifest::read_comment(std::string_view line) {
  if (line.starts_with(kBoot)) boot_ = line.substr(kBoot.size());
  if (line.starts_with(kClosed)) closed_size_ = parse_uint64(line.substr(kClosed.size())).value_or(0);
  if (line.starts_with(kLastSecret)) last_secret_ = line.substr(kLastSecret.size());
  if (!line.starts_with(kDigest)) return;
  line.remove_prefix(kDigest.size());
  const auto kind = kind_of(take_until(' ', line));
  const auto seq = parse_int64(take_until(' ', line));
  const auto size = parse_uint64(take_until(' ', line));
  std::uint64_t checksum = 0;
  const bool has_checksum =
      std::from_chars(line.data(), line.data() + line.size(), checksum, 16).ec == std::errc{};
  if (kind && seq && size && has_checksum) digests_[{*kind, *seq}] = {.size = *size, .checksum = checksum};
}

std::vector<ListedFile> Manifest::completed_files() const {
  std::vector<ListedFile> files;
  if (base_) files.push_back(*base_);
  if (!increments_.empty()) files.insert(files.end(), increments_.begin(), increments_.end() - 1);
  return files;
}

std::optional<FileDigest> Manifest::digest(const ListedFile& file) const {
  const auto found = digests_.find({file.kind, file.seq});
  return found == digests_.end() ? std::nullopt : std::optional(found->second);
}

void Manifest::set_digest(const ListedFile& file, std::optional<FileDigest> digest) {
  if (digest) {
    digests_[{file.kind, file.seq}] = *digest;
  } else {
    digests_.erase({file.kind, file.seq});
  }
}

const char* Manifest::add(ListedFile file) {
  switch (file.kind) {
    case ListedFile::Kind::kBase:
      if (base_) return "Found duplicate base file information: only one base file is allowed";
      base_seq_ = file.seq;
      base_ = std::move(file);
      break;
    case ListedFile::Kind::kIncrement:
      if (file.seq <= increment_seq_)
        return "Found a non-monotonic sequence number: incremental files must be in ascending order";
      increment_seq_ = file.seq;
      increments_.push_back(std::move(file));
      break;
    case ListedFile::Kind::kHistory: history_.push_back(std::move(file)); break;
  }
  return nullptr;
}

std::string Manifest::text() const {
  std::string lines;
  if (!boot_.empty()) lines += fmt::format("{}{}\n", kBoot, boot_);
  if (closed_size_ > 0) lines += fmt::format("{}{}\n", kClosed, closed_size_);
  if (!last_secret_.empty() && !increments_.empty())
    lines += fmt::format("{}{}\n", kLastSecret, last_secret_);
  for (const ListedFile& file : completed_files()) {
    if (const auto known = digest(file)) {
      lines += fmt::format("{}{} {} {} {:016x}\n", kDigest, static_cast<char>(file.kind), file.seq,
                           known->size, known->checksum);
    }
  }
  if (base_) lines += file_line(*base_);
  for (const ListedFile& file : history_) lines += file_line(file);
  for (const ListedFile& file : increments_) lines += file_line(file);
  // The #sum line comes first so that it survives truncation, and because scripts read the last line to find
  // the current incremental file.
  return sum_line(lines) + lines;
}

bool Manifest::names(std::string_view file) const {
  const auto is_it = [&](const ListedFile& one) { return one.name == file; };
  return (base_ && is_it(*base_)) || std::any_of(increments_.begin(), increments_.end(), is_it) ||
         std::any_of(history_.begin(), history_.end(), is_it);
}

std::string Manifest::new_name(std::int64_t& seq, std::string_view end) const {
  std::string file;
  do file = fmt::format("{}.{}.{}", name_, ++seq, end);
  while (names(file));
  return file;
}

void Manifest::take_over(std::string file) {
  base_seq_ = 1;
  base_ = ListedFile{std::move(file), base_seq_, ListedFile::Kind::kBase};
}

const ListedFile& Manifest::add_incr_file() {
  closed_size_ = 0;
  last_secret_.clear();
  std::string file = new_name(increment_seq_, "incr.aof");
  return increments_.emplace_back(ListedFile{std::move(file), increment_seq_, ListedFile::Kind::kIncrement});
}

const ListedFile& Manifest::replace_base(bool is_rdb, std::size_t kept) {
  // The newly obsolete files go before older history entries, as in Redis.
  const auto first_kept = increments_.end() - static_cast<std::ptrdiff_t>(std::min(kept, increments_.size()));
  std::vector<ListedFile> history(std::move_iterator(increments_.begin()), std::move_iterator(first_kept));
  increments_.erase(increments_.begin(), first_kept);
  if (base_) history.push_back(std::move(*base_));
  for (const ListedFile& file : history) set_digest(file, std::nullopt);
  if (increments_.empty()) closed_size_ = 0;
  history_.insert(history_.begin(), std::move_iterator(history.begin()), std::move_iterator(history.end()));
  for (ListedFile& file : history_) file.kind = ListedFile::Kind::kHistory;
  base_.reset();
  std::string file = new_name(base_seq_, is_rdb ? "base.rdb" : "base.aof");
  base_ = ListedFile{std::move(file), base_seq_, ListedFile::Kind::kBase};
  return *base_;
}

}  // namespace skein::append_only
