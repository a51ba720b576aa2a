#include "rdb_framer.h"

#include <algorithm>
#include <array>
#include <span>

#include "rdb_format.h"

namespace skein::rdb {

namespace {

enum class Operand : std::uint8_t { kNone, kByte, kFourBytes, kEightBytes, kLength, kString };

struct OpcodeRow {
  std::uint8_t code;
  std::string_view name;
  std::array<Operand, 3> operands;
  LongRecord long_record = LongRecord::kNone;
};

using enum Operand;
// From 244 on without a gap. Of an unknown opcode not even the operands' number is known.
constexpr std::array kOpcodes{
    OpcodeRow{opcode::kSlotInfo, "SLOT_INFO", {kLength, kLength, kLength}},
    OpcodeRow{opcode::kFunction, "FUNCTION2", {kString}},
    OpcodeRow{opcode::kFunctionPreRelease, "FUNCTION", {}},  // refused as it is
    OpcodeRow{opcode::kModuleAux, "MODULE_AUX", {}, LongRecord::kModuleAux},
    OpcodeRow{opcode::kIdle, "IDLE", {kLength}},
    OpcodeRow{opcode::kFrequency, "FREQ", {kByte}},
    OpcodeRow{opcode::kAux, "AUX", {kString, kString}},
    OpcodeRow{opcode::kResizeDb, "RESIZEDB", {kLength, kLength}},
    OpcodeRow{opcode::kExpiryMillis, "EXPIRETIME_MS", {kEightBytes}},
    OpcodeRow{opcode::kExpirySeconds, "EXPIRETIME", {kFourBytes}},
    OpcodeRow{opcode::kSelectDb, "SELECTDB", {kLength}},
    OpcodeRow{opcode::kEof, "EOF", {}},
};
static_assert(kOpcodes.front().code + kOpcodes.size() - 1 == opcode::kEof);

constexpr std::array kRedisOpcodes{
    OpcodeRow{opcode::kBlessed, "BLESS", {}},
    OpcodeRow{opcode::kHashTemplate, "HASH_TEMPLATE", {}, LongRecord::kFieldNames},
    OpcodeRow{opcode::kKeyMeta, "KEY_META", {}, LongRecord::kKeyMetadata},
};
constexpr std::array kValkeyOpcodes{
    OpcodeRow{opcode::kReplicatedCommand, "COMMAND", {}},  // refused as it is
    OpcodeRow{opcode::kSlotImport, "SLOT_IMPORT", {}, LongRecord::kSlotImport},
};

const OpcodeRow* find_opcode(Lineage lineage, std::uint8_t code) {
  if (code >= kOpcodes.front().code) return &kOpcodes[static_cast<std::size_t>(code - kOpcodes.front().code)];
  std::span<const OpcodeRow> own;
  if (lineage == Lineage::kRedis) own = kRedisOpcodes;
  if (lineage == Lineage::kValkey) own = kValkeyOpcodes;
  const auto found = std::ranges::find(own, code, &OpcodeRow::code);
  return found != own.end() ? &*found : nullptr;
}

Found pass(Extent& extent, std::string_view record, Operand operand) {
  switch (operand) {
    case kNone: return Found::kWhole;
    case kByte: return extent.pass_bytes(record, 1);
    case kFourBytes: return extent.pass_bytes(record, 4);
    case kEightBytes: return extent.pass_bytes(record, 8);
    case kLength: return extent.pass_length(record);
    case kString: return extent.pass_string(record);
  }
  return Found::kDamaged;
}

Framer::Look look_of(Found found) {
  return found == Found::kMore ? Framer::Look::kMore : Framer::Look::kDamaged;
}

}  // namespace

std::string_view opcode_name(Lineage lineage, std::uint8_t code) {
  const OpcodeRow* row = find_opcode(lineage, code);
  return row != nullptr ? row->name : std::string_view{};
}

LongRecord long_record_of(Lineage lineage, std::uint8_t code) {
  const OpcodeRow* row = find_opcode(lineage, code);
  return row != nullptr ? row->long_record : LongRecord::kNone;
}

Framer::Look Framer::look(Lineage lineage, std::string_view record) {
  const auto code = static_cast<std::uint8_t>(record[0]);
  if (extent_.at == 0) {
    extent_.at = 1;
    type_ = find_type(lineage, code);
  }
  return type_ != nullptr ? look_at_key(record) : look_at_operands(lineage, code, record);
}

Framer::Look Framer::look_at_key(std::string_view record) {
  if (const Found found = extent_.pass_string(record); found != Found::kWhole) return look_of(found);
  return type_->is_readable() ? Look::kWhole : Look::kUnreadable;
}

Framer::Look Framer::look_at_operands(Lineage lineage, std::uint8_t code, std::string_view record) {
  const OpcodeRow* row = find_opcode(lineage, code);
  if (row == nullptr) return Look::kUnknown;
  for (; operands_ < row->operands.size(); ++operands_) {
    const Found found = pass(extent_, record, row->operands[operands_]);
    if (found != Found::kWhole) return look_of(found);
  }
  return Look::kWhole;
}

}  // namespace skein::rdb
