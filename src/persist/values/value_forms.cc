#include "value_forms.h"

#include <skein/base/assert.h>
#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/list_entry.h>
#include <skein/keyspace/packed_entry.h>

#include "rdb_types.h"
#include "value_stream.h"

namespace skein::rdb {

namespace {

// Writes a hash with field TTLs in Redis 7.4's format. The earliest expiry comes first. Each field is
// preceded by (expiry - earliest + 1), or by 0 if it has no TTL. Redis converts a small hash to a listpack on
// load.
void write_hash_of_redis(Encoder& encoder, const Entry& entry) {
  const HashView hash(entry);
  const std::int64_t earliest = hash.earliest_expiry().value;
  encoder.little_endian(earliest);
  write_elements(encoder, entry, hash.size(), [&encoder, earliest](const ValuePart& field) {
    encoder.length(field.expiry ? static_cast<std::uint64_t>(field.expiry->value - earliest + 1) : 0);
    encoder.string(field.name);
    encoder.string(field.bytes);
  });
}

// Writes a hash with field TTLs in Valkey's format: each value is followed by its expiry time, or by -1 if it
// has none.
void write_hash_of_valkey(Encoder& encoder, const Entry& entry) {
  write_elements(encoder, entry, HashView(entry).size(), [&encoder](const ValuePart& field) {
    encoder.string(field.name);
    encoder.string(field.bytes);
    encoder.little_endian(field.expiry ? field.expiry->value : std::int64_t{-1});
  });
}

void write_plain_list(Encoder& encoder, const Entry& entry) {
  write_elements(encoder, entry, ListView(entry).size(), [&encoder](const ValuePart& piece) {
    ListPiece{piece.bytes, piece.count}.each([&](std::string_view element) { encoder.string(element); });
  });
}

struct VersionedWriter {
  std::uint8_t type;
  void (*write)(Encoder& encoder, const Entry& entry);
};
constexpr VersionedWriter kExpiringOfRedis{24, write_hash_of_redis};
constexpr VersionedWriter kExpiringOfValkey{22, write_hash_of_valkey};
// RDB 9 supports listpacks only in streams, so the other types are written element by element.
constexpr VersionedWriter kListElementwise{1, write_plain_list};
constexpr VersionedWriter kHashElementwise{4, write_hash};
constexpr VersionedWriter kZsetElementwise{5, write_zset};
constexpr VersionedWriter kStreamOf62{kStreamByteBefore7, write_stream_before_7};
// The stream type of Redis 7.2 also stores the time of each consumer's last successful read.
constexpr VersionedWriter kStreamOf72{kStreamByteSince72, write_stream_since_72};

bool is_ambiguous_listpack(const Entry& entry) {
  return is_listpack(entry.encoding()) && packed::has_ambiguous_backlen(packed_bytes(entry));
}

// Returns the writer that this value needs in the given version, or null if the default RDB 10 format
// applies.
const VersionedWriter* versioned_writer(Form form, const Entry& entry) {
  if (entry.has_expiring_fields()) {
    SKEIN_ASSERT(form > Form::kRedis70);
    return form == Form::kValkey9 ? &kExpiringOfValkey : &kExpiringOfRedis;
  }
  if (form > Form::kRedis70 && entry.type() == ValueType::kStream) return &kStreamOf72;
  if (form != Form::kRedis62 && !is_ambiguous_listpack(entry)) return nullptr;
  switch (entry.type()) {
    case ValueType::kList: return &kListElementwise;
    case ValueType::kHash: return &kHashElementwise;
    case ValueType::kZset: return &kZsetElementwise;
    case ValueType::kStream: return &kStreamOf62;
    case ValueType::kString:
    case ValueType::kSet: break;
  }
  return nullptr;
}

}  // namespace

Form choose_form(RdbAudience audience, UsedFeatures features) {
  if (features.field_expiries) return audience.family == RdbFamily::kValkey ? Form::kValkey9 : Form::kRedis74;
  return audience.age == PeerAge::kRedis62 && !features.functions ? Form::kRedis62 : Form::kRedis70;
}

std::uint8_t type_in(Form form, const Entry& entry) {
  const VersionedWriter* writer = versioned_writer(form, entry);
  return writer != nullptr ? writer->type : type_of(entry);
}

void encode_in(Form form, Encoder& encoder, const Entry& entry) {
  const VersionedWriter* writer = versioned_writer(form, entry);
  writer != nullptr ? writer->write(encoder, entry) : encode_value(encoder, entry);
}

}  // namespace skein::rdb
