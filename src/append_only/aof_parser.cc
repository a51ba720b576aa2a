#include <skein/append_only/aof_parser.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/text.h>

namespace skein::append_only {

namespace {

constexpr std::string_view kTimestamp = "#TS:";

// Returns the position of a command that was appended directly after a partly written annotation, or npos.
// The command is recognized by its leading asterisk, which never occurs in Skein's or Redis's annotations.
// Other tools' annotations may contain an asterisk, so the result for those is always npos.
std::size_t find_command_after_torn(std::string_view line) {
  const std::size_t at = line.find('*');
  if (at == std::string_view::npos) return at;
  const std::string_view torn = line.substr(0, at);
  for (const std::string_view mark : {kTimestamp, ChecksumRecord::kMark, Edits::kMark}) {
    if (torn.starts_with(mark) || mark.starts_with(torn)) return at;
  }
  return std::string_view::npos;
}

}  // namespace

std::size_t AofParser::read(std::string_view input, const Take& take, const Find& find, std::size_t limit) {
  std::size_t at = 0;
  summed_ = 0;
  for (Step step = Step::kGoOn; step == Step::kGoOn && at < std::min(input.size(), limit) && !is_broken();) {
    const std::size_t before = at;
    switch (input[at]) {
      case '#': step = read_line(input, at, find); break;
      case '*': step = read_command(input, at, take); break;
      case '\r':
      case '\n': step = read_blank(input, at); break;
      default: step = fail(fmt::format("found {} where a command should begin", quote(input.substr(at, 1))));
    }
    offset_ += at - before;
  }
  add_to_block(input, at);
  return at;
}

AofParser::Step AofParser::read_line(std::string_view input, std::size_t& at, const Find& find) {
  const std::string_view rest = input.substr(at);
  const std::size_t end = rest.find('\n');
  // Check for a partly written annotation first, because a command can follow it without a newline.
  const std::size_t behind =
      find_command_after_torn(rest.substr(0, std::min(end, ChecksumRecord::kLongestLine)));
  if (behind != std::string_view::npos) {
    if (!torn_line_) torn_line_ = offset_;
    note_line(rest.substr(0, behind));
    at += behind;
    return Step::kGoOn;
  }
  if (std::min(end, rest.size()) > ChecksumRecord::kLongestLine)
    return fail("an annotation line between commands is too long");
  if (end == std::string_view::npos) return Step::kIncomplete;
  const std::string_view line = rest.substr(0, end + 1);
  if (!line.starts_with(ChecksumRecord::kMark)) {
    note_line(line);
    at += line.size();
    return Step::kGoOn;
  }
  add_to_block(input, at);
  if (line.starts_with(ChecksumRecord::kBegin)) {
    take_begin(line);
  } else if (take_record(line, find) == Step::kIncomplete) {
    return Step::kIncomplete;
  }
  at += line.size();
  begin_block(at);
  return Step::kGoOn;
}

// Handles empty lines. At the end of the file, where an editor or `echo` may have added them, they are
// treated as a truncated tail. Elsewhere they are an error.
AofParser::Step AofParser::read_blank(std::string_view input, std::size_t& at) {
  const std::size_t end = input.find_first_not_of("\r\n", at);
  if (end == std::string_view::npos) return Step::kIncomplete;
  if (!collects_flaws_) return fail("there is an empty line where a command should begin");
  flaws_.push_back({.begin = offset_, .end = offset_ + end - at, .suspect_from = offset_});
  at = end;
  return Step::kGoOn;
}

void AofParser::note_line(std::string_view line) {
  const bool has_zeros = line.find('\0') != std::string_view::npos;
  if (line.starts_with(kTimestamp) && !has_zeros) {
    const std::string_view number = line.substr(kTimestamp.size());
    timestamp_ = parse_int64(number.substr(0, number.find_first_of("\r\n"))).value_or(timestamp_);
    timestamp_at_ = offset_;
    return;
  }
  edits_.note_line(line);
  // The earlier records do not describe the data any more, even if no new one follows.
  if (line.starts_with(Edits::kMark)) last_record_.reset();
  lines_.push_back({.begin = offset_, .end = offset_ + line.size(), .has_zeros = has_zeros});
}

void AofParser::take_begin(std::string_view line) {
  if (block_size_ > 0) last_record_.reset();
  const std::string_view words = line.substr(ChecksumRecord::kBegin.size());
  const std::string_view secret =
      words.starts_with(' ') ? words.substr(1, words.find_last_not_of("\r\n")) : std::string_view();
  if (!secret_.empty() && secret != secret_) edits_.note_other_secret(offset_, secret);
  secret_ = secret;
  is_ours_ = true;
}

AofParser::Step AofParser::take_record(std::string_view line, const Find& find) {
  auto seal = ChecksumRecord::read(line);
  const bool has_length = seal && seal->size == block_size_;
  // If only the recorded length is wrong and the checksum matches, the record itself is corrupt, because a
  // manual edit would have changed the checksum.
  const bool may_be_edited = seal && !has_length && !seal->secret.empty() &&
                             !ChecksumRecord::fits(ChecksumRecord::with_size(line, block_size_), sum_);
  if (has_length ? !ChecksumRecord::fits(line, sum_) : !may_be_edited) {
    if (!collects_flaws_) return fail_in_block("do not match their checksum record");
    flaws_.push_back({.begin = offset_, .end = offset_ + line.size(), .suspect_from = block_begin()});
    return Step::kGoOn;
  }
  if (may_be_edited) {
    if (hides_damage(*seal, find)) return fail_in_block("contain a corrupt line or length prefix");
    edits_.note_block(offset_, block_size_, sum_);
  }
  edits_.note_record(offset_ + line.size(), seal->synced);
  // A record for an empty block marks a closed file. Skein writes a `begin` record before it appends again.
  // Older releases did not always do so, but their next checksum record shows that they appended.
  is_ours_ = seal->size != 0;
  if (!last_write_) last_write_ = seal->offset;
  last_record_ = std::move(seal);
  return Step::kGoOn;
}

bool AofParser::hides_damage(const ChecksumRecord& seal, const Find& find) {
  const auto find_secret = [&](std::uint64_t from, std::uint64_t until) {
    return find && from < until ? find(from, until, seal.secret) : std::nullopt;
  };
  std::uint64_t from = block_begin();
  for (const Line& line : lines_) {
    // Only checksum records contain the file's secret token. If the token occurs inside a command, a corrupt
    // length prefix has made the parser read a record as part of a value.
    if (find_secret(from, line.begin)) return true;
    from = line.end;
    if (!line.has_zeros && !find_secret(line.begin, line.end)) continue;
    if (!collects_flaws_) return true;
    flaws_.push_back({.begin = line.begin, .end = line.end, .suspect_from = block_begin()});
  }
  return find_secret(from, offset_).has_value();
}

bool AofParser::is_damaged(std::string_view rest) const {
  return is_broken() || find_record(rest, secret_, [](std::size_t, const ChecksumRecord&) { return true; });
}

AofParser::Step AofParser::read_command(std::string_view input, std::size_t& at, const Take& take) {
  arguments_.clear();
  // Accept arguments of any size, because the file may have been written with a higher proto-max-bulk-len.
  constexpr RequestLimits kAnySize{.max_bulk = INT64_MAX};
  const std::string_view rest = input.substr(at);
  const auto status = parser_.parse(rest, kAnySize, arguments_);
  if (status != RequestParser::Status::kRequest) {
    const std::size_t end = rest.find_first_of("\r\n");
    if (end != std::string_view::npos && rest[end] == '\n') {
      return fail(
          "the file's lines end with \\n instead of \\r\\n. An editor, a file transfer or dos2unix has converted them; unix2dos restores them if no value contains a newline");
    }
  }
  switch (status) {
    case RequestParser::Status::kNeedMore: return Step::kIncomplete;
    case RequestParser::Status::kNothing: return fail("a command has no name");
    case RequestParser::Status::kError: return fail(parser_.error());
    case RequestParser::Status::kRequest: break;
  }
  const std::string_view command = rest.substr(0, parser_.consumed());
  for (const std::string_view argument : arguments_) {
    const auto end = static_cast<std::size_t>(argument.data() + argument.size() - rest.data());
    if (command[end] != '\r' || command[end + 1] != '\n')
      return fail(fmt::format("a value does not have the {} bytes that its length prefix specifies",
                              argument.size()));
  }
  if (collects_flaws_ && !secret_.empty() && command.find(secret_) != std::string_view::npos)
    return fail("a corrupt length prefix makes this command include the commands after it");
  if (arguments_.size() == 1) track_multi(arguments_[0]);
  if (arguments_.size() != 2 || arguments_[0] != "SELECT") {
    has_writes_ = true;
    last_write_.reset();
  }
  torn_line_.reset();
  take(arguments_);
  at += command.size();
  return Step::kGoOn;
}

void AofParser::track_multi(std::string_view name) {
  if (equals_ignore_case(name, "multi")) {
    if (!multi_at_) multi_at_ = command_begin();
  } else if (equals_ignore_case(name, "exec") || equals_ignore_case(name, "discard")) {
    multi_at_.reset();
  }
}

// Reports an error and treats the whole block as invalid, because the corrupt byte can be anywhere in it.
AofParser::Step AofParser::fail_in_block(const char* what) {
  multi_at_ = std::min(valid_until(), multi_at_block_.value_or(block_begin()));
  return fail(fmt::format("the preceding {} bytes {}", block_size_, what));
}

AofParser::Step AofParser::fail(std::string trouble) {
  error_ = std::move(trouble);
  return Step::kIncomplete;
}

void AofParser::add_to_block(std::string_view input, std::size_t at) {
  const std::string_view bytes = input.substr(summed_, at - summed_);
  block_size_ += bytes.size();
  sum_ = crc64(sum_, bytes);
  summed_ = at;
}

void AofParser::begin_block(std::size_t at) {
  block_size_ = sum_ = 0;
  multi_at_block_ = multi_at_;
  summed_ = at;
  lines_.clear();
}

}  // namespace skein::append_only
