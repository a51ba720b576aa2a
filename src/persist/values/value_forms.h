// Chooses the RDB version to write, and serializes the values whose format depends on it.
//
// The default is RDB 10 (rdb_types.h). Hash field TTLs need a later version, which differs between Redis and
// Valkey. Redis 6.2 needs RDB 9.
#pragma once

#include <cstdint>

#include <skein/base/redis_version.h>
#include <skein/keyspace/entry.h>

#include "rdb_encoder.h"

namespace skein::rdb {

// The numeric values are the RDB versions.
enum class Form : std::uint8_t { kRedis62 = 9, kRedis70 = 10, kRedis74 = 12, kValkey9 = 80 };

// Features of the data that not every version can read.
struct UsedFeatures {
  bool field_expiries = false;
  bool functions = false;
};
// Chooses the RDB version for the receiving server. If the receiver cannot represent the data, this picks a
// version that the receiver will reject, so that nothing is silently dropped.
[[nodiscard]] Form choose_form(RdbAudience audience, UsedFeatures features);

// Like type_of and encode_value, but for the given RDB version, which must be able to represent the value.
[[nodiscard]] std::uint8_t type_in(Form form, const Entry& entry);
void encode_in(Form form, Encoder& encoder, const Entry& entry);

}  // namespace skein::rdb
