// Values of types that are not held here, and data of modules: their layouts, by which they are checked and
// passed over. Nothing is made of them.
#pragma once

#include <array>
#include <memory>

#include "value_reader.h"

namespace skein::rdb {

// What a module has written: items that each begin with their kind, up to one of kind 0.
inline constexpr std::array kModuleItems{
    Part{Part::Kind::kWhile, 9}, Part{Part::Kind::kLength},    // the kind
    Part{Part::Kind::kWhile, 1}, Part{Part::Kind::kLength},    // an integer
    Part{Part::Kind::kWhile, 1}, Part{Part::Kind::kBytes, 4},  // a float
    Part{Part::Kind::kWhile, 1}, Part{Part::Kind::kBytes, 8},  // a double
    Part{Part::Kind::kWhile, 1}, Part{Part::Kind::kString}};

// Behind the number that stands for the module's name: a value, or what the module keeps beside the keys.
inline constexpr auto kModuleData = joined(std::array{Part{Part::Kind::kLength}}, kModuleItems);
// What modules have attached to a key: for each four bytes of its name, and its items.
inline constexpr auto kMetadataOfKey =
    joined(std::array{Part{Part::Kind::kRepeated, 1 + kModuleItems.size()}, Part{Part::Kind::kBytes, 4}},
           kModuleItems);

// Of one of these two shapes.
class ModuleReading final : public PassingBuilder {
 public:
  explicit ModuleReading(Shape shape) : items_at_(shape.size() - kModuleItems.size()) {}

  void begin() override;
  [[nodiscard]] const char* take(const ValueTarget& target, std::size_t index,
                                 const PartValue& part) override;
  [[nodiscard]] bool reads_strings() const override { return false; }
  [[nodiscard]] bool goes_on(std::size_t index) override;
  [[nodiscard]] std::string module() const override;
  // A module that has nothing to keep writes only numbers: a version, a count of 0.
  [[nodiscard]] bool has_strings() const { return has_strings_; }

 private:
  std::size_t items_at_;  // in the shape
  std::uint64_t id_ = 0;
  std::size_t awaited_ = 0;  // where in kModuleItems the operand of the last kind stands; 0: it has come
  bool has_ended_ = false;
  bool has_strings_ = false;
};
[[nodiscard]] std::unique_ptr<ValueBuilder> make_module_reading();

// An array of Redis 8.8: how many elements, perhaps where the next is inserted, then each with its index and
// a tag that says whether it is a number or a string.
inline constexpr std::array kArrayParts{Part{Part::Kind::kLength},   Part{Part::Kind::kRepeated, 1},
                                        Part{Part::Kind::kLength},   Part{Part::Kind::kWhile, 6},
                                        Part{Part::Kind::kLength},   Part{Part::Kind::kLength},
                                        Part{Part::Kind::kWhile, 1}, Part{Part::Kind::kBytes, 8},
                                        Part{Part::Kind::kWhile, 1}, Part{Part::Kind::kString}};
[[nodiscard]] std::unique_ptr<ValueBuilder> make_array_reading();

// Of a shape that says all by itself.
[[nodiscard]] std::unique_ptr<ValueBuilder> make_plain_reading();

}  // namespace skein::rdb
