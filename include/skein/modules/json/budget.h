// Limits the work of one command to a constant plus a multiple of the size of its documents, because a short
// path can otherwise take exponential time and memory.
#pragma once

#include <string_view>

#include <skein/modules/json/path.h>

namespace skein::json {

inline constexpr std::string_view kPathTooExpensive =
    "ERR JSON path takes too many steps or has too many matches for this document";

class Budget {
 public:
  // A step is about the time that it takes to visit one value, or to compare this many bytes.
  static constexpr std::size_t kBytesPerStep = 16;

  explicit Budget(Sender sender) : sender_(sender) {}

  [[nodiscard]] Sender sender() const { return sender_; }
  [[nodiscard]] bool is_limited() const { return sender_ == Sender::kClient; }
  // The error reply, or empty while the command may continue.
  [[nodiscard]] std::string_view error() const { return error_; }

  void add_document(const Value& root) {
    steps_ += 32 * root.size;
    matches_ += root.size + 1;  // Every value takes at least a byte, so all of them may match.
  }
  // These return whether the command may continue.
  bool spend(std::size_t steps) { return take(steps_, steps); }
  bool count_match() { return take(matches_, 1); }
  bool fail(std::string_view error) {
    if (error_.empty()) error_ = error;
    return false;
  }

 private:
  bool take(std::size_t& left, std::size_t amount) {
    if (amount > left && is_limited()) return fail(kPathTooExpensive);
    left -= amount;
    return error_.empty();
  }

  Sender sender_;
  std::size_t steps_ = 4'000'000;
  std::size_t matches_ = 100'000;
  std::string_view error_;
};

}  // namespace skein::json
