// Strings: how they are made and written.
#include <skein/keyspace/string_entry.h>

#include "rdb_types.h"

namespace skein::rdb {

const char* make_string(const ValueTarget& target, const PartValue& string, Made& into) {
  if (!target.keep) return nullptr;
  into.entry.reset(string.integer ? Entry::create_integer(target.key, *string.integer, target.expiry)
                                  : create_string(target.key, string.bytes, target.expiry));
  return nullptr;
}

void write_string(Encoder& encoder, const Entry& entry) {
  if (entry.is_integer()) {
    encoder.integer(entry.integer());
    return;
  }
  Entry::Scratch scratch;
  encoder.array(entry.bytes(scratch));
}

void write_packed(Encoder& encoder, const Entry& entry) {
  Entry::Scratch unused;
  encoder.string(entry.bytes(unused));
}

}  // namespace skein::rdb
