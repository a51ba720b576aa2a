#include <skein/persist/dump_payload.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/memory.h>

#include "rdb_format.h"
#include "rdb_reader.h"
#include "rdb_refusals.h"
#include "values/rdb_types.h"

namespace skein {

namespace {

using Version = std::uint16_t;
constexpr std::size_t kFooterSize = sizeof(Version) + rdb::kChecksumSize;

std::string_view with_footer(rdb::Encoder& out) {
  out.little_endian(Version{rdb::kWrittenVersion});
  out.little_endian(crc64(0, out.view()));
  return out.view();
}

}  // namespace

ValueDumper::ValueDumper(bool compress)
    : out_(std::make_unique<rdb::Encoder>(nullptr, rdb::Encoder::Options{.compress = compress})) {}
ValueDumper::~ValueDumper() = default;

std::string_view ValueDumper::dump(const Entry& entry) {
  out_->start_over();
  out_->byte(rdb::type_of(entry));
  rdb::encode_value(*out_, entry);
  return with_footer(*out_);
}

std::string dump_libraries(const std::vector<std::string>& codes, bool compress) {
  rdb::Encoder out(nullptr, {.compress = compress});
  for (const std::string& code : codes) {
    out.byte(rdb::opcode::kFunction);
    out.string(code);
  }
  return std::string(with_footer(out));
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
  if (payload.size() < kFooterSize) return false;
  const char* footer = payload.data() + payload.size() - kFooterSize;
  if (rdb::load_le<Version>(footer) > rdb::kNewestVersion) return false;
  if (!checks_sum) return true;
  const auto stored = rdb::load_le<std::uint64_t>(footer + sizeof(Version));
  return stored == crc64(0, payload.substr(0, payload.size() - rdb::kChecksumSize));
}

std::size_t unpacked_size(std::string_view payload) {
  const rdb::TypeRow* type =
      payload.empty() ? nullptr : rdb::find_type(static_cast<std::uint8_t>(payload[0]));
  if (type != nullptr && type->make_builder != nullptr) {
    rdb::Scratch scratch;
    rdb::ValueReader reader(scratch);
    const auto builder = type->make_builder();
    reader.begin(type->shape, *builder, {});
    return std::max(reader.measure(payload.substr(1)), payload.size());
  }
  // A packed value is one string that directly follows the type.
  const rdb::StringHead head = rdb::read_string_head(payload, 1);
  const bool is_packed =
      head.found == rdb::Found::kWhole && head.coding == rdb::StringHead::Coding::kCompressed;
  return is_packed ? std::max<std::size_t>(head.plain, payload.size()) : payload.size();
}

Result<OwnedEntry> restore_value(std::string_view payload, std::string_view key,
                                 std::optional<UnixMillis> expiry, const ValueRules& rules) {
  if (payload.size() <= kFooterSize) return Error("the payload holds no value");
  payload.remove_suffix(kFooterSize);
  const auto type_byte = static_cast<std::uint8_t>(payload[0]);
  const rdb::TypeRow* type = rdb::find_type(type_byte);
  if (type == nullptr) return Error(fmt::format("there is no type {}", type_byte));
  if (!type->is_built()) return Error(fmt::format("type {} ({}) is not supported", type->type, type->name));
  rdb::Scratch scratch;
  rdb::ValueReader reader(scratch);
  const auto builder = type->make_builder != nullptr ? type->make_builder() : nullptr;
  const rdb::ValueTarget target{.key = key, .expiry = expiry, .rules = &rules, .refuses_twice = true};
  builder != nullptr ? reader.begin(type->shape, *builder, target) : reader.begin(type->from_string, target);
  payload.remove_prefix(1);
  if (reader.go_on(payload, true) != rdb::ValueReader::Look::kWhole)
    return Error(rdb::refuse_value(*type, key, reader.problem()));
  if (reader.taken() < payload.size())
    return Error(rdb::refuse_value(*type, key, "more bytes follow the value"));
  if (reader.is_empty()) return Error(rdb::refuse_value(*type, key, "it has no elements"));
  return reader.finish();
}

}  // namespace skein
