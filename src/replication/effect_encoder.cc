#include <skein/replication/effect_encoder.h>

#include <cstring>
#include <utility>

#include <fmt/format.h>

#include <skein/replication/log.h>
#include <skein/resp/request_text.h>

namespace skein {

namespace {

using namespace request_text;

// An argument of at least this size is copied straight into the replication log, bypassing `scratch_`.
constexpr std::size_t kLongWord = 4096;
// If a large transaction grew `scratch_` beyond this size, its memory is released afterwards.
constexpr std::size_t kKept = 1024UL * 1024;

std::string alone(std::string_view name) {
  std::string bytes;
  request_text::append(bytes, {name});
  return bytes;
}

std::string as_request(std::string_view name, std::span<const std::string_view> arguments) {
  std::string bytes;
  append_head(bytes, '*', arguments.size());
  append_word(bytes, name);
  for (const std::string_view word : arguments.subspan(1)) append_word(bytes, word);
  return bytes;
}

}  // namespace

void EffectEncoder::set_names(EffectNames names) {
  names_ = std::move(names);
  multi_ = alone(names_.of("MULTI"));
  exec_ = alone(names_.of("EXEC"));
  select_ = names_.of("SELECT");
}

// The fast path encodes the command directly into the log's current block. Returns false if it does not fit.
bool EffectEncoder::write_straight(std::string_view name, std::span<const std::string_view> arguments) {
  std::size_t most = kHeadRoom + (kHeadRoom + kTailRoom) * arguments.size() + name.size();
  for (const std::string_view word : arguments.subspan(1)) most += word.size();
  char* const begin = log_.room(most);
  if (begin == nullptr) return false;
  char* at = write_word(write_head(begin, '*', arguments.size()), name);
  for (const std::string_view word : arguments.subspan(1)) at = write_word(at, word);
  log_.grow(static_cast<std::size_t>(at - begin));
  return true;
}

void EffectEncoder::put_words(std::string_view name, std::span<const std::string_view> arguments) {
  append_head(scratch_, '*', arguments.size());
  append_word(scratch_, name);
  for (const std::string_view word : arguments.subspan(1)) {
    if (units_ > 0 || word.size() < kLongWord) {
      append_word(scratch_, word);
      continue;
    }
    append_head(scratch_, '$', word.size());
    append_scratch();
    log_.append(word);
    scratch_.append("\r\n", kTailRoom);
  }
}

void EffectEncoder::append_scratch() {
  if (!asides_.empty()) [[unlikely]] {
    const ReplOffset begin = log_.end();
    for (auto& [from, to, instead] : std::exchange(asides_, {})) {
      if (log_.asides() == nullptr) break;
      log_.asides()->add(begin + static_cast<std::int64_t>(from), begin + static_cast<std::int64_t>(to),
                         std::move(instead));
    }
  }
  log_.append(scratch_);
  scratch_.clear();
  if (scratch_.capacity() > kKept) scratch_.shrink_to_fit();
}

void EffectEncoder::put_select(int db) {
  const std::string number = fmt::format("{}", db);
  append_head(scratch_, '*', 2);
  append_word(scratch_, select_);
  append_word(scratch_, number);
  selected_ = db;
}

void EffectEncoder::put(int db, std::string_view name, std::span<const std::string_view> arguments) {
  if (units_ > 0 && in_unit_count_++ == 1) {
    scratch_.insert(unit_begins_at_, multi_);
    for (Aside& aside : asides_) {
      aside.from += multi_.size();
      aside.to += multi_.size();
    }
  }
  if (db != selected_) [[unlikely]]
    put_select(db);
  // The first SELECT of a transaction goes before its MULTI, as in Redis.
  if (units_ > 0 && in_unit_count_ == 1) unit_begins_at_ = scratch_.size();
  if (units_ == 0 && scratch_.empty() && write_straight(name, arguments)) return;
  effect_begins_at_ = scratch_.size();
  put_words(name, arguments);
  if (units_ == 0) append_scratch();
}

void EffectEncoder::add(int db, std::span<const std::string_view> arguments) {
  put(db, names_.empty() ? arguments[0] : names_.of(arguments[0]), arguments);
}

void EffectEncoder::add_call(int db, std::span<const std::string_view> arguments) {
  put(db, arguments[0], arguments);
}

void EffectEncoder::add_for_replicas(int db, std::span<const std::string_view> arguments) {
  if (log_.asides() == nullptr) return add(db, arguments);
  // Opening a unit forces the command into `scratch_`, where its byte range can be recorded.
  begin_unit();
  add(db, arguments);
  asides_.push_back({effect_begins_at_, scratch_.size(), {}});
  end_unit();
}

void EffectEncoder::add_for_file(int db, std::span<const std::string_view> arguments) {
  static constexpr std::string_view kPing[] = {"PING"};
  if (log_.asides() == nullptr) return;
  begin_unit();
  add_for_replicas(db, kPing);
  asides_.back().instead = as_request(names_.of(arguments[0]), arguments);
  end_unit();
}

void EffectEncoder::begin_unit() {
  if (units_++ == 0) in_unit_count_ = 0;
}

void EffectEncoder::end_unit() {
  if (--units_ > 0) return;
  if (in_unit_count_ > 1) scratch_.append(exec_);
  append_scratch();
}

void EffectEncoder::add_bare(std::span<const std::string_view> arguments) {
  const ReplOffset begin = log_.end();
  log_.append(as_request(names_.of(arguments[0]), arguments));
  log_.note_no_writes(begin, log_.end());
  if (log_.asides() != nullptr) log_.asides()->add(begin, log_.end());
}

}  // namespace skein
