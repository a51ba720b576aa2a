#include <skein/persist/dump_payload.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/memory.h>
#include <skein/base/module_id.h>
#include <skein/modules/module_types.h>

#include "rdb_format.h"
#include "rdb_reader.h"
#include "rdb_refusals.h"
#include "records/long_operands.h"
#include "unsupported_data.h"
#include "values/rdb_types.h"
#include "values/value_forms.h"
#include "values/value_stream.h"

namespace skein {

namespace {

using Version = std::uint16_t;
constexpr std::size_t kFooterSize = sizeof(Version) + rdb::kChecksumSize;

std::string_view with_footer(rdb::Encoder& out, rdb::Form form) {
  out.little_endian(static_cast<Version>(form));
  out.little_endian(crc64(0, out.view()));
  return out.view();
}

int version_of(std::string_view payload) {
  return rdb::load_le<Version>(payload.data() + payload.size() - kFooterSize);
}

std::uint64_t stored_sum(std::string_view payload) {
  return rdb::load_le<std::uint64_t>(payload.data() + payload.size() - rdb::kChecksumSize);
}

// Redis takes 0 for a version like any other.
std::optional<rdb::Lineage> lineage_of_payload(std::string_view payload) {
  return rdb::lineage_of(std::max(version_of(payload), 1));
}

struct PayloadValue {
  const rdb::TypeRow* type;
  std::string_view bytes;
  rdb::Losses losses;
};

// Behind what Redis may put in front of the type.
Result<PayloadValue> find_value(std::string_view payload) {
  if (payload.size() <= kFooterSize) return Error("the payload holds no value");
  const rdb::Lineage lineage = lineage_of_payload(payload).value_or(rdb::Lineage::kShared);
  payload.remove_suffix(kFooterSize);
  const auto take_opcode = [&](std::uint8_t code) {
    const bool is_there = lineage == rdb::Lineage::kRedis && payload.starts_with(static_cast<char>(code));
    if (is_there) payload.remove_prefix(1);
    return is_there;
  };
  rdb::Losses losses;
  if (take_opcode(rdb::opcode::kBlessed)) losses.add(rdb::Loss::kBlessing);
  if (take_opcode(rdb::opcode::kKeyMeta)) {
    rdb::LongOperands operands;
    rdb::ValueReader& reader = operands.begin(rdb::LongRecord::kKeyMetadata);
    if (reader.go_on(payload, true) != rdb::ValueReader::Look::kWhole)
      return Error(reader.problem()).within("the key's metadata");
    payload.remove_prefix(reader.taken());
    losses.add(rdb::Loss::kKeyMetadata);
  }
  if (payload.empty()) return Error("the payload holds no value");
  const auto type_byte = static_cast<std::uint8_t>(payload[0]);
  const rdb::TypeRow* type = rdb::find_type(lineage, type_byte);
  if (type == nullptr) return Error(fmt::format("unknown value type {}", type_byte));
  if (!type->is_held) return Error(fmt::format("type {} ({}) is not supported", type->type, type->name));
  return PayloadValue{type, payload.substr(1), losses};
}

}  // namespace

ValueDumper::ValueDumper(bool compress, RdbAudience audience)
    : out_(std::make_unique<rdb::Encoder>(nullptr, rdb::Encoder::Options{.compress = compress,
                                                                         .backlen = audience.backlen})),
      audience_(audience) {}
ValueDumper::~ValueDumper() = default;

std::string_view ValueDumper::dump(const Entry& entry) {
  out_->start_over();
  const rdb::Form form = rdb::choose_form(audience_, {.field_expiries = entry.has_expiring_fields()});
  out_->byte(rdb::type_in(form, entry));
  rdb::encode_in(form, *out_, entry);
  return with_footer(*out_, form);
}

bool is_payload_for_all(std::string_view payload, PeerAge oldest) {
  const rdb::Form form = rdb::choose_form({.age = oldest}, {});
  if (version_of(payload) > static_cast<Version>(form)) return false;
  // Tools that copy keys between servers put an old version behind a value of any type.
  const auto first = static_cast<std::uint8_t>(payload[0]);
  const std::uint8_t newest_type = form == rdb::Form::kRedis62 ? rdb::kStreamByteBefore7 : rdb::kStreamByte;
  return first <= newest_type || first == rdb::opcode::kFunction;
}

std::string dump_libraries(const std::vector<std::string>& codes, bool compress) {
  rdb::Encoder out(nullptr, {.compress = compress});
  for (const std::string& code : codes) {
    out.byte(rdb::opcode::kFunction);
    out.string(code);
  }
  return std::string(with_footer(out, rdb::Form::kRedis70));
}

Result<std::vector<std::string>> restore_libraries(std::string_view payload) {
  payload.remove_suffix(kFooterSize);
  rdb::Scratch scratch;
  rdb::Reader reader(payload, scratch);
  std::vector<std::string> codes;
  while (const auto type = reader.little_endian<std::uint8_t>()) {
    if (*type == rdb::opcode::kFunctionPreRelease) return Error("Pre-GA function format not supported");
    if (*type != rdb::opcode::kFunction) return Error("given type is not a function");
    const auto code = reader.text();
    if (!code || !can_allocate(2 * code->size())) return Error("Failed loading library payload");
    codes.emplace_back(*code);
    // No further record is read behind one that cannot be a library: each would take a string.
    if (!code->starts_with("#!")) break;
  }
  return codes;
}

bool is_dump_payload(std::string_view payload, bool checks_sum) {
  if (payload.size() < kFooterSize || !lineage_of_payload(payload)) return false;
  return !checks_sum ||
         stored_sum(payload) == crc64(0, payload.substr(0, payload.size() - rdb::kChecksumSize));
}

bool is_unsummed_payload(std::string_view payload) {
  return is_dump_payload(payload, false) && stored_sum(payload) == 0 &&
         lineage_of_payload(payload) == rdb::Lineage::kRedis;
}

std::size_t dump_memory(const Entry& entry) {
  const auto measure =
      is_module_type(entry.type()) ? module_type(module_of(entry.type())).save_memory : nullptr;
  return measure != nullptr ? measure(entry) : entry.memory();
}

std::size_t unpacked_size(std::string_view payload) {
  const auto value = find_value(payload);
  if (!value) return payload.size();
  if (value->type->type == kModuleValueByte) return payload.size() + rdb::measure_module_value(value->bytes);
  if (value->type->make_builder != nullptr) {
    rdb::Scratch scratch;
    rdb::ValueReader reader(scratch);
    const auto builder = value->type->make_builder();
    reader.begin(value->type->shape, *builder, {});
    return std::max(reader.measure(value->bytes), payload.size());
  }
  // A packed value is one string that directly follows the type.
  const rdb::StringHead head = rdb::read_string_head(value->bytes, 0);
  const bool is_packed =
      head.found == rdb::Found::kWhole && head.coding == rdb::StringHead::Coding::kCompressed;
  return is_packed ? std::max<std::size_t>(head.plain, payload.size()) : payload.size();
}

Result<OwnedEntry> restore_value(std::string_view payload, std::string_view key,
                                 std::optional<UnixMillis> expiry, const ValueRules& rules,
                                 const std::function<void(std::string_view)>& remark,
                                 bool* saw_ambiguous_backlen) {
  auto value = find_value(payload);
  if (!value) return value.error();
  const rdb::TypeRow& type = *value->type;
  rdb::Scratch scratch;
  rdb::ValueReader reader(scratch);
  const auto builder = type.make_builder != nullptr ? type.make_builder() : nullptr;
  const rdb::ValueTarget target{.key = key,
                                .expiry = expiry,
                                .rules = &rules,
                                .refuses_twice = true,
                                .saw_ambiguous_backlen = saw_ambiguous_backlen};
  builder != nullptr ? reader.begin(type.shape, *builder, target) : reader.begin(type.from_string, target);
  if (reader.go_on(value->bytes, true) != rdb::ValueReader::Look::kWhole)
    return Error(rdb::refuse_value(type, key, reader.problem()));
  if (reader.taken() < value->bytes.size())
    return Error(rdb::refuse_value(type, key, "extra bytes follow the value"));
  if (!reader.is_held())
    return Error(fmt::format("a value {} is not supported", rdb::show_type(type, reader.module())));
  if (reader.is_empty()) return Error(rdb::refuse_value(type, key, "the value is empty"));
  value->losses.add(reader.losses());
  if (remark && value->losses.any()) {
    rdb::LossCounts counts;
    counts.add(value->losses, key);
    for (const std::string& line : counts.lines()) remark(line);
  }
  return reader.finish();
}

}  // namespace skein
