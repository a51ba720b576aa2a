#include "windowed_parser.h"

#include <skein/modules/json/parser.h>

namespace skein::json {

const char* WindowedParser::feed(std::string_view piece, bool is_last) {
  do {
    const std::string_view part = piece.substr(0, 4 * options_.window);
    piece.remove_prefix(part.size());
    received_ += part.size();
    rest_ = buffer_.erase(0, buffer_.size() - rest_.size()).append(part);
    if (!has_memory()) return kNoMemoryToParse;
    const std::size_t kept = is_last && piece.empty() ? 0 : options_.window + kLookahead;
    while (rest_.size() > kept) {
      if (const char* error = step()) return error;
    }
  } while (!piece.empty());
  return is_last ? end() : nullptr;
}

bool WindowedParser::has_memory() {
  constexpr std::size_t kInterval = 1024UL * 1024;
  if (!options_.checks_memory || received_ - checked_at_ < kInterval) return true;
  checked_at_ = received_;
  // The reserve that can_allocate() keeps covers the children themselves.
  constexpr std::size_t kMinMemberSize = 4;
  return can_allocate(std::max(kInterval, document_.memory_to_add(kInterval / kMinMemberSize)));
}

// Each level of nested large containers would search the same bytes again, so the total is limited to a
// multiple of the consumed input.
std::string_view WindowedParser::batch_window() const {
  const std::size_t allowed = 4 * (received_ - rest_.size() + options_.window);
  return rest_.substr(0, std::min(options_.window, allowed - searched_));
}

std::size_t WindowedParser::align_to_character(std::size_t at) const {
  const std::size_t limit = std::min(at + 3, rest_.size());
  while (at < limit && (rest_[at] & 0xc0) == 0x80) ++at;
  return std::min(at, limit);
}

const char* WindowedParser::open(bool is_object) {
  if (document_.depth() == options_.max_depth) return kNestedTooDeeply;
  document_.open(is_object);
  return nullptr;
}

const char* WindowedParser::end_string() {
  if (options_.checks_memory && !can_allocate(document_.memory_to_end_string())) return kNoMemoryToParse;
  document_.end_string();
  return nullptr;
}

}  // namespace skein::json
