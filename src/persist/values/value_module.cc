// Reads and writes module values. This file handles the module ID and the items' opcodes, and the built-in
// module's ModuleType handles their content. The values of other modules are validated and skipped.
#include <skein/base/module_id.h>
#include <skein/modules/module_types.h>

#include "rdb_format.h"
#include "rdb_types.h"
#include "value_foreign.h"

namespace skein::rdb {

namespace {

enum ModuleOpcode : std::uint8_t { kEndOfItems = 0, kUnsignedItem = 2, kDoubleItem = 4, kStringItem = 5 };

class ModuleItemWriter final : public ModuleWriter {
 public:
  explicit ModuleItemWriter(Encoder& encoder) : encoder_(encoder) {}

  void number(std::uint64_t value) override {
    encoder_.length(kUnsignedItem);
    encoder_.length(value);
  }
  void real(double value) override {
    encoder_.length(kDoubleItem);
    encoder_.little_endian(value);
  }
  void string(std::string_view bytes) override {
    encoder_.length(kStringItem);
    encoder_.string(bytes);
  }
  void array(std::string_view bytes) override {
    encoder_.length(kStringItem);
    encoder_.array(bytes);
  }

 private:
  Encoder& encoder_;
};

class ModuleValueBuilder final : public ValueBuilder {
 public:
  void begin() override {
    layout_.begin();
    loader_.reset();
    is_held_ = false;
  }
  const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override {
    if (const char* problem = layout_.take(target, index, part)) return problem;
    if (index == kIdIndex) {
      choose_loader(part.number, *target.rules);
      keeps_ = target.keep;
    } else if (index == kOpcodeIndex) {
      opcode_ = part.number;
    } else if (loader_ != nullptr) {
      return skip_if_unsupported(take_operand(part));
    }
    return nullptr;
  }
  [[nodiscard]] bool reads_strings() const override { return is_held(); }
  [[nodiscard]] bool accepts_pieces() const override { return loader_->accepts_pieces(); }
  const char* take_piece(std::string_view piece) override {
    return loader_->take({.kind = ModuleItem::Kind::kString, .string = piece, .continues = true});
  }
  bool goes_on(std::size_t index) override { return layout_.goes_on(index); }
  const char* end() override {
    const char* const problem = is_held() ? skip_if_unsupported(loader_->end()) : nullptr;
    if (!keeps_) loader_.reset();
    return problem;
  }
  [[nodiscard]] bool is_held() const override { return is_held_; }
  [[nodiscard]] bool is_empty() const override { return false; }
  OwnedEntry finish(const ValueTarget& target) override {
    return expiring(std::exchange(loader_, nullptr)->finish(target.key), target);
  }
  [[nodiscard]] std::string module() const override { return layout_.module(); }

 private:
  // Indexes into kModuleData.
  static constexpr std::size_t kIdIndex = 0;
  static constexpr std::size_t kOpcodeIndex = 2;

  void choose_loader(std::uint64_t id, const ValueRules& rules) {
    const auto version = static_cast<unsigned>(id % (1U << kModuleVersionBits));
    if (const auto index = module_of_id(id)) loader_ = module_type(*index).make_loader(version, rules);
    is_held_ = loader_ != nullptr;
  }

  const char* take_operand(const PartValue& part) {
    std::array<char, 20> digits{};
    switch (opcode_) {
      case kUnsignedItem: return loader_->take({.kind = ModuleItem::Kind::kNumber, .number = part.number});
      case kDoubleItem:
        return loader_->take({.kind = ModuleItem::Kind::kDouble, .real = load_le<double>(part.bytes.data())});
      case kStringItem:
        return loader_->take({.kind = ModuleItem::Kind::kString, .string = part.text(digits)});
      default: return "the module value has an item of an unexpected type";
    }
  }

  const char* skip_if_unsupported(const char* problem) {
    if (problem != std::data(kUnsupportedModuleValue)) return problem;
    loader_.reset();
    is_held_ = false;
    return nullptr;
  }

  ModuleSkipper layout_{kModuleData};
  std::unique_ptr<ModuleLoader> loader_;  // Null if the value is being skipped.
  bool is_held_ = false;
  bool keeps_ = false;
  std::uint64_t opcode_ = kEndOfItems;
};

}  // namespace

std::unique_ptr<ValueBuilder> make_module_builder() { return std::make_unique<ModuleValueBuilder>(); }

void write_module_value(Encoder& encoder, const Entry& entry) {
  const ModuleIndex module = module_of(entry.type());
  const ModuleType& type = module_type(module);
  encoder.length(kModuleIds[module] | type.version);
  ModuleItemWriter items(encoder);
  type.save(entry, items);
  encoder.length(kEndOfItems);
}

std::size_t measure_module_value(std::string_view bytes) {
  Scratch scratch;
  ValueReader reader(scratch);
  ModuleSkipper skipper(kModuleData);
  reader.begin(kModuleData, skipper, {});
  (void)reader.go_on(bytes, true);
  return skipper.unpacked_bytes();
}

}  // namespace skein::rdb
