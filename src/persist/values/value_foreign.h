// The RDB layouts of module data and of value types that Skein does not support. They are used only to
// validate and skip such data.
#pragma once

#include <array>
#include <memory>

#include "value_reader.h"

namespace skein::rdb {

// Serialized module data is a sequence of items that each start with an opcode. Opcode 0 ends it.
inline constexpr std::array kModuleItems{
    Part{Part::Kind::kWhile, 9}, Part{Part::Kind::kLength},    // The item's opcode.
    Part{Part::Kind::kWhile, 1}, Part{Part::Kind::kLength},    // An integer operand.
    Part{Part::Kind::kWhile, 1}, Part{Part::Kind::kBytes, 4},  // A float operand.
    Part{Part::Kind::kWhile, 1}, Part{Part::Kind::kBytes, 8},  // A double operand.
    Part{Part::Kind::kWhile, 1}, Part{Part::Kind::kString}};

// The layout of a module value or a module AUX record: the module ID, then its items.
inline constexpr auto kModuleData = joined(std::array{Part{Part::Kind::kLength}}, kModuleItems);
// The layout of a key's module metadata: a count, then a four-byte name and the items for each module.
inline constexpr auto kMetadataOfKey =
    joined(std::array{Part{Part::Kind::kRepeated, 1 + kModuleItems.size()}, Part{Part::Kind::kBytes, 4}},
           kModuleItems);

// Validates and skips data in the kModuleData or kMetadataOfKey layout.
class ModuleSkipper final : public PassingBuilder {
 public:
  explicit ModuleSkipper(Shape shape) : items_at_(shape.size() - kModuleItems.size()) {}

  void begin() override;
  [[nodiscard]] const char* take(const ValueTarget& target, std::size_t index,
                                 const PartValue& part) override;
  [[nodiscard]] bool reads_strings() const override { return false; }
  [[nodiscard]] bool goes_on(std::size_t index) override;
  [[nodiscard]] std::string module() const override;
  // Returns whether the data contained a string. A module without real data writes only numbers, such as a
  // version or a zero count.
  [[nodiscard]] bool has_strings() const { return has_strings_; }
  // Returns the total size that the compressed strings have once they are unpacked.
  [[nodiscard]] std::size_t unpacked_bytes() const { return unpacked_bytes_; }

 private:
  std::size_t items_at_;  // The index at which kModuleItems starts in the layout.
  std::uint64_t id_ = 0;
  std::size_t awaited_ = 0;  // The index in kModuleItems of the expected operand, or 0 if none is expected.
  std::size_t unpacked_bytes_ = 0;
  bool has_ended_ = false;
  bool has_strings_ = false;
};

// The layout of a Redis 8.8 array: the element count, an optional insert position, and then each element's
// index, type tag, and number or string.
inline constexpr std::array kArrayParts{Part{Part::Kind::kLength},   Part{Part::Kind::kRepeated, 1},
                                        Part{Part::Kind::kLength},   Part{Part::Kind::kWhile, 6},
                                        Part{Part::Kind::kLength},   Part{Part::Kind::kLength},
                                        Part{Part::Kind::kWhile, 1}, Part{Part::Kind::kBytes, 8},
                                        Part{Part::Kind::kWhile, 1}, Part{Part::Kind::kString}};
[[nodiscard]] std::unique_ptr<ValueBuilder> make_array_skipper();

// Returns a builder that skips a value whose layout has no conditional parts.
[[nodiscard]] std::unique_ptr<ValueBuilder> make_plain_skipper();

}  // namespace skein::rdb
