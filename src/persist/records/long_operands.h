// Reads the operands of those opcodes that have any number of them, part by part like a value, and remembers
// what the keys behind them need to know.
#pragma once

#include <bitset>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <skein/base/ids.h>

#include "values/value_foreign.h"
#include "values/value_reader.h"

namespace skein::rdb {

enum class LongRecord : std::uint8_t {
  kNone,
  kModuleAux,    // what a module keeps beside the keys
  kKeyMetadata,  // Redis 8.6: what modules have attached to the next key
  kFieldNames,   // Redis 8.10: names that hashes share
  kSlotImport,   // Valkey 9: slots whose keys are still being brought from their owner
};

class LongOperands {
 public:
  // Returns who takes the bytes from here on.
  ValueReader& begin(LongRecord record);
  [[nodiscard]] ValueReader& reader() { return reader_; }
  [[nodiscard]] LongRecord record() const { return record_; }

  // Of the last kModuleAux.
  [[nodiscard]] const ModuleReading& module_aux() const { return module_aux_; }
  [[nodiscard]] const SharedNames& shared_names() const { return names_.lists; }
  [[nodiscard]] bool is_being_imported(std::string_view key) const {
    return imports_.has_any && imports_.has(key);
  }

 private:
  struct NamesReading final : PassingBuilder {
    const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override;
    SharedNames lists;
    FieldNames* current = nullptr;
  };
  struct ImportReading final : PassingBuilder {
    const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override;
    [[nodiscard]] bool has(std::string_view key) const;
    std::bitset<kSlotCount> slots;
    std::uint64_t first = 0;  // of the range under way
    bool has_any = false;
  };

  Scratch scratch_;
  ValueReader reader_{scratch_};
  LongRecord record_ = LongRecord::kNone;
  ModuleReading module_aux_{kModuleData};
  ModuleReading key_metadata_{kMetadataOfKey};
  NamesReading names_;
  ImportReading imports_;
};

}  // namespace skein::rdb
