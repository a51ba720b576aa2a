// The forms that a data set or a value is written in, and the values that differ between them.
//
// RDB 10 is the form of rdb_types.h. Hashes with fields that expire need a later one, of which each family
// has its own; Redis 6.2 needs an earlier one.
#pragma once

#include <cstdint>

#include <skein/base/redis_version.h>
#include <skein/keyspace/entry.h>

#include "rdb_encoder.h"

namespace skein::rdb {

// Each is its RDB version.
enum class Form : std::uint8_t { kRedis62 = 9, kRedis70 = 10, kRedis74 = 12, kValkey9 = 80 };

// Features of the data that not every version can read.
struct Novelties {
  bool field_expiries = false;
  bool functions = false;
};
// Nothing is ever left out: data that the audience cannot hold is written in a form that it refuses.
[[nodiscard]] Form choose_form(RdbAudience audience, Novelties novelties);

// As type_of and encode_value. The form is one that can hold the value.
[[nodiscard]] std::uint8_t type_in(Form form, const Entry& entry);
void encode_in(Form form, Encoder& encoder, const Entry& entry);

}  // namespace skein::rdb
