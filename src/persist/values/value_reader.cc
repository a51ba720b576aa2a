#include "value_reader.h"

#include <skein/base/assert.h>
#include <skein/keyspace/packed/listpack.h>

#include "rdb_format.h"

namespace skein::rdb {

namespace {

// Instead of a length a number that is no usual one has a byte of its own.
constexpr std::array<std::string_view, 3> kOddScores{"nan", "inf", "-inf"};
constexpr std::uint8_t kFirstOddScore = 253;

Found find_end_of_score(Extent& extent, std::string_view bytes) {
  const std::size_t begin = extent.at;
  if (extent.pass_bytes(bytes, 1) == Found::kMore) return Found::kMore;
  const auto size = static_cast<std::uint8_t>(bytes[begin]);
  return size < kFirstOddScore ? extent.pass_bytes(bytes, size) : Found::kWhole;
}

std::optional<std::string_view> read_text_score(Reader& reader) {
  const auto head = reader.bytes(1);
  if (!head) return std::nullopt;
  const auto size = static_cast<std::uint8_t>(head->front());
  return size < kFirstOddScore ? reader.bytes(size) : kOddScores[size - kFirstOddScore];
}

Found find_end(Extent& extent, std::string_view bytes, const Part& part) {
  switch (part.kind) {
    case Part::Kind::kString: return extent.pass_string(bytes);
    case Part::Kind::kBytes: return extent.pass_bytes(bytes, part.size);
    case Part::Kind::kScore: return find_end_of_score(extent, bytes);
    default: return extent.pass_length(bytes);
  }
}

// False with the reader's `problem`.
bool read(Reader& reader, const Part& part, PartValue& into) {
  switch (part.kind) {
    case Part::Kind::kString: {
      const auto string = reader.string();
      if (string) into = {string->bytes, string->integer};
      return string.has_value();
    }
    case Part::Kind::kBytes: {
      const auto bytes = reader.bytes(part.size);
      if (bytes) into.bytes = *bytes;
      return bytes.has_value();
    }
    case Part::Kind::kScore: {
      const auto score = read_text_score(reader);
      if (score) into.bytes = *score;
      return score.has_value();
    }
    default: {
      const auto length = reader.length();
      if (length) into.number = *length;
      return length.has_value();
    }
  }
}

// The same for the string at the front of `bytes`, which is not unpacked.
bool pass_string(Reader& reader, std::string_view bytes, PartValue& into) {
  const StringHead head = read_string_head(bytes, 0);
  if (head.found == Found::kWhole && head.coding == StringHead::Coding::kCompressed) into.number = head.plain;
  Extent extent;
  // One that is not whole is refused before anything is unpacked.
  return extent.pass_string(bytes) == Found::kWhole ? reader.bytes(extent.at).has_value()
                                                    : reader.string().has_value();
}

}  // namespace

std::string_view normalize_listpack(const ValueTarget& target, std::string_view bytes, std::string& storage) {
  if (!packed::has_ambiguous_backlen(bytes)) return bytes;
  if (target.saw_ambiguous_backlen != nullptr) *target.saw_ambiguous_backlen = true;
  return packed::with_padded_backlens(bytes, storage);
}

void ValueReader::begin(Shape shape, ValueBuilder& builder, const ValueTarget& target) {
  from_string_ = nullptr;
  shape_ = shape;
  builder_ = &builder;
  reads_strings_ = builder.reads_strings();
  target_ = target;
  next_ = depth_ = 0;
  long_.reset();
  builder.begin();
}

// Returns whether `bytes` start or continue a long string. One that is known to be truncated does not count.
inline bool ValueReader::is_long_string(std::string_view bytes, bool is_all) const {
  if (long_ != nullptr) return true;
  if (bytes.empty() || static_cast<std::uint8_t>(bytes[0]) < kLength32) [[likely]]
    return false;
  const StringHead head = read_string_head(bytes, 0);
  if (head.found != Found::kWhole || std::max(head.size, head.plain) <= LongString::kThreshold) return false;
  const Found found = Extent().pass_string(bytes);
  return found == Found::kWhole || (found == Found::kMore && !is_all);
}

ValueReader::Look ValueReader::take_long_string(std::string_view bytes) {
  if (long_ == nullptr) {
    const StringHead head = read_string_head(bytes, 0);
    long_ = std::make_unique<LongString>(head);
    bytes.remove_prefix(head.body_at);
    taken_ += head.body_at;
  }
  bytes = long_->advance(bytes);
  taken_ += bytes.size();
  wanted_ = 1;
  const bool has_builder = from_string_ == nullptr;
  const char* problem = nullptr;
  PartValue value;
  if (has_builder && !reads_strings_) {
    value.number = long_->is_compressed() ? long_->size() : 0;
  } else if (has_builder && builder_->accepts_pieces()) {
    problem = long_->decode(bytes, [this](std::string_view piece) { return builder_->take_piece(piece); });
  } else if (!long_->is_compressed() && bytes.size() == long_->size()) {
    value.bytes = bytes;
  } else {
    problem = long_->collect(bytes);
    value.bytes = long_->collected();
  }
  if (problem == nullptr) {
    if (!long_->is_complete()) return Look::kMore;
    problem = has_builder ? builder_->take(target_, next_++, value) : from_string_(target_, value, made_);
  }
  long_.reset();
  if (problem == nullptr) return Look::kWhole;
  problem_ = problem;
  return Look::kDamaged;
}

ValueReader::Look ValueReader::take_parts(std::string_view bytes, bool is_all) {
  taken_ = 0;
  while (!is_at_end()) {
    if (const Look look = take_part(bytes.substr(taken_), is_all); look != Look::kWhole) return look;
  }
  if (const char* problem = builder_->end()) {
    problem_ = problem;
    return Look::kDamaged;
  }
  return Look::kWhole;
}

// Nearly all of them are there whole, so they are read before anybody asks how far they reach.
ValueReader::Look ValueReader::take_string(std::string_view bytes, bool is_all) {
  taken_ = 0;
  if (is_long_string(bytes, is_all)) [[unlikely]]
    return take_long_string(bytes);
  Reader reader(bytes, scratch_);
  const auto string = reader.string();
  if (!string) [[unlikely]] {
    Extent extent;
    const bool comes = !is_all && extent.pass_string(bytes) == Found::kMore;
    wanted_ = extent.wanted;
    problem_ = reader.problem();
    return comes ? Look::kMore : Look::kDamaged;
  }
  if (const char* problem = from_string_(target_, {string->bytes, string->integer}, made_)) {
    problem_ = problem;
    return Look::kDamaged;
  }
  taken_ = bytes.size() - reader.left();
  return Look::kWhole;
}

// Up to the first part that is not there whole, or is none; how far that is. `visit(part, at, size)`.
template <typename Visit>
std::size_t ValueReader::walk_parts(std::string_view bytes, Visit&& visit) {
  std::size_t at = 0;
  while (!is_at_end()) {
    const Part& part = shape_[next_];
    if (part.kind == Part::Kind::kWhile) break;
    Extent extent;
    const std::string_view rest = bytes.substr(at);
    if (find_end(extent, rest, part) != Found::kWhole) break;
    visit(part, at, extent.at);
    std::uint64_t rounds = 0;
    if (part.kind == Part::Kind::kRepeated) rounds = Reader(rest, scratch_).length().value_or(0);
    at += extent.at;
    pass(part, rounds);
  }
  return at;
}

std::size_t ValueReader::measure(std::string_view bytes) {
  std::size_t sum = 0;
  const std::size_t walked = walk_parts(bytes, [&](const Part& part, std::size_t at, std::size_t size) {
    const StringHead head = part.kind == Part::Kind::kString ? read_string_head(bytes, at) : StringHead{};
    const bool is_packed = head.found == Found::kWhole && head.coding == StringHead::Coding::kCompressed;
    sum += is_packed ? head.plain : size;
  });
  const bool asks_builder = !is_at_end() && shape_[next_].kind == Part::Kind::kWhile;
  return asks_builder ? sum + most_unpacked(bytes.size() - walked) : sum;
}

std::size_t ValueReader::pass_over(Shape shape, std::string_view bytes) {
  shape_ = shape;
  next_ = depth_ = 0;
  const std::size_t size = walk_parts(bytes, [](const Part&, std::size_t, std::size_t) {});
  return is_at_end() ? size : 0;
}

bool ValueReader::is_at_end() {
  while (depth_ > 0 && next_ == rounds_[depth_ - 1].end) {
    Rounds& rounds = rounds_[depth_ - 1];
    if (--rounds.left > 0) {
      next_ = rounds.first;
      return false;
    }
    --depth_;
    // The builder is asked again.
    if (shape_[rounds.first - 1].kind == Part::Kind::kWhile) {
      next_ = rounds.first - 1;
      return false;
    }
  }
  return next_ == shape_.size();
}

ValueReader::Look ValueReader::take_part(std::string_view bytes, bool is_all) {
  const Part& part = shape_[next_];
  if (part.kind == Part::Kind::kWhile) [[unlikely]] {
    pass(part, builder_->goes_on(next_) ? 1 : 0);
    reads_strings_ = builder_->reads_strings();
    return Look::kWhole;
  }
  if (part.kind == Part::Kind::kString && is_long_string(bytes, is_all)) [[unlikely]]
    return take_long_string(bytes);
  if (!is_all) {
    Extent extent;
    if (find_end(extent, bytes, part) == Found::kMore) {
      wanted_ = extent.wanted;
      return Look::kMore;
    }
  }
  Reader reader(bytes, scratch_);
  PartValue value;
  if (!(reads_strings_ || part.kind != Part::Kind::kString ? read(reader, part, value)
                                                           : pass_string(reader, bytes, value))) {
    problem_ = reader.problem();
    return Look::kDamaged;
  }
  if (const char* problem = builder_->take(target_, next_, value)) {
    problem_ = problem;
    return Look::kDamaged;
  }
  taken_ += bytes.size() - reader.left();
  pass(part, value.number);
  return Look::kWhole;
}

void ValueReader::pass(const Part& part, std::uint64_t rounds) {
  ++next_;
  if (part.kind != Part::Kind::kRepeated && part.kind != Part::Kind::kWhile) return;
  if (rounds == 0) {
    next_ += part.size;
    return;
  }
  SKEIN_ASSERT(depth_ < kDeepest);
  rounds_[depth_++] = {next_, next_ + part.size, rounds};
}

}  // namespace skein::rdb
