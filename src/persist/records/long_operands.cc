#include "long_operands.h"

#include <skein/base/assert.h>
#include <skein/base/checksums.h>

namespace skein::rdb {

namespace {

// A hash template: its ID, then its field names.
constexpr std::array kNameList{Part{Part::Kind::kLength}, Part{Part::Kind::kRepeated, 1},
                               Part{Part::Kind::kString}};
// A slot import record: the job's name, then its slot ranges.
constexpr std::array kImportJob{Part{Part::Kind::kString}, Part{Part::Kind::kRepeated, 2},
                                Part{Part::Kind::kLength}, Part{Part::Kind::kLength}};

}  // namespace

ValueReader& LongOperands::begin(LongRecord record) {
  SKEIN_ASSERT(record != LongRecord::kNone);
  record_ = record;
  switch (record) {
    case LongRecord::kModuleAux: reader_.begin(kModuleData, module_aux_, {}); break;
    case LongRecord::kKeyMetadata: reader_.begin(kMetadataOfKey, key_metadata_, {}); break;
    case LongRecord::kFieldNames: reader_.begin(kNameList, names_, {}); break;
    case LongRecord::kSlotImport: reader_.begin(kImportJob, imports_, {}); break;
    case LongRecord::kNone: break;
  }
  return reader_;
}

const char* LongOperands::TemplateReader::take(const ValueTarget&, std::size_t index, const PartValue& part) {
  std::array<char, 20> scratch{};
  if (index == 0) {
    const auto [at, is_new] = lists.try_emplace(part.number);
    if (!is_new) return "two hash templates have the same ID";
    current = &at->second;
  } else if (index == 2) {
    current->add(part.text(scratch));
  }
  return nullptr;
}

const char* LongOperands::SlotImportReader::take(const ValueTarget&, std::size_t index,
                                                 const PartValue& part) {
  if (index == 2) first = part.number;
  if (index != 3) return nullptr;
  if (first > part.number || part.number >= slots.size()) return "a slot range is invalid";
  // Set the range with shifts instead of a loop, so that three bytes of input cannot cost 16,384 steps.
  slots |= ~decltype(slots){} >> (slots.size() - 1 - (part.number - first)) << first;
  has_any = true;
  return nullptr;
}

bool LongOperands::SlotImportReader::has(std::string_view key) const { return slots[slot_of_key(key).value]; }

}  // namespace skein::rdb
