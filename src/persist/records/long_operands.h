// Incrementally parses the RDB opcodes that have a variable number of operands, and keeps the state that
// later keys depend on.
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
  kModuleAux,    // A module's global data.
  kKeyMetadata,  // Redis 8.6: module metadata for the next key.
  kFieldNames,   // Redis 8.10: a template of field names that hashes share.
  kSlotImport,   // Valkey 9: slots whose import is still in progress.
};

class LongOperands {
 public:
  // Starts a record, and returns the reader to which the caller must feed its bytes.
  ValueReader& begin(LongRecord record);
  [[nodiscard]] ValueReader& reader() { return reader_; }
  [[nodiscard]] LongRecord record() const { return record_; }

  // Returns the result of parsing the most recent kModuleAux record.
  [[nodiscard]] const ModuleSkipper& module_aux() const { return module_aux_; }
  [[nodiscard]] const SharedNames& shared_names() const { return names_.lists; }
  [[nodiscard]] bool is_being_imported(std::string_view key) const {
    return imports_.has_any && imports_.has(key);
  }

 private:
  struct TemplateReader final : PassingBuilder {
    const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override;
    SharedNames lists;
    FieldNames* current = nullptr;
  };
  struct SlotImportReader final : PassingBuilder {
    const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override;
    [[nodiscard]] bool has(std::string_view key) const;
    std::bitset<kSlotCount> slots;
    std::uint64_t first = 0;  // The first slot of the range being parsed.
    bool has_any = false;
  };

  Scratch scratch_;
  ValueReader reader_{scratch_};
  LongRecord record_ = LongRecord::kNone;
  ModuleSkipper module_aux_{kModuleData};
  ModuleSkipper key_metadata_{kMetadataOfKey};
  TemplateReader names_;
  SlotImportReader imports_;
};

}  // namespace skein::rdb
