#include "value_foreign.h"

#include <utility>

#include <skein/base/module_id.h>

namespace skein::rdb {

namespace {

// Maps a module opcode (EOF, signed, unsigned, float, double, string) to the index of its operand in
// kModuleItems.
constexpr std::array<std::size_t, 6> kOperandOfKind{0, 3, 3, 5, 7, 9};

class ArraySkipper final : public PassingBuilder {
 public:
  const char* take(const ValueTarget&, std::size_t index, const PartValue& part) override {
    if (index == kCount) left_ = part.number;
    if (index == kInsertMark && part.number > 1) return "the array's insert position is invalid";
    if (index != kTag) return nullptr;
    if (part.number > 3) return "an element has an unknown type";
    awaited_ = part.number == 1 || part.number == 2 ? kNumber : kText;
    --left_;
    return nullptr;
  }
  bool goes_on(std::size_t index) override {
    if (index == kElements) return left_ > 0;
    return index == awaited_ && std::exchange(awaited_, kCount) != kCount;
  }

 private:
  // Indexes into kArrayParts.
  static constexpr std::size_t kCount = 0;
  static constexpr std::size_t kInsertMark = 1;
  static constexpr std::size_t kElements = 3;
  static constexpr std::size_t kTag = 5;
  static constexpr std::size_t kNumber = 6;
  static constexpr std::size_t kText = 8;

  std::uint64_t left_ = 0;
  std::size_t awaited_ = kCount;
};

}  // namespace

void ModuleSkipper::begin() {
  awaited_ = unpacked_bytes_ = 0;
  has_ended_ = has_strings_ = false;
}

const char* ModuleSkipper::take(const ValueTarget&, std::size_t index, const PartValue& part) {
  if (index < items_at_) {
    id_ = part.number;
    has_ended_ = false;
  } else if (index == items_at_ + 1) {
    if (part.number >= kOperandOfKind.size()) return "module data has an unknown opcode";
    awaited_ = kOperandOfKind[part.number];
    has_ended_ = part.number == 0;
    has_strings_ = has_strings_ || awaited_ == kOperandOfKind.back();
  } else {
    if (awaited_ == kOperandOfKind.back()) unpacked_bytes_ += part.number;
    awaited_ = 0;
  }
  return nullptr;
}

bool ModuleSkipper::goes_on(std::size_t index) {
  return index == items_at_ ? !has_ended_ : index + 1 == items_at_ + awaited_;
}

std::string ModuleSkipper::module() const {
  std::string name;
  for (int shift = 58; shift >= kModuleVersionBits; shift -= 6)
    name.push_back(kModuleIdAlphabet[(id_ >> shift) & 63]);
  return name;
}

std::unique_ptr<ValueBuilder> make_array_skipper() { return std::make_unique<ArraySkipper>(); }
std::unique_ptr<ValueBuilder> make_plain_skipper() { return std::make_unique<PassingBuilder>(); }

}  // namespace skein::rdb
