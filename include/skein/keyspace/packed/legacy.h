// Readers for the legacy encodings ziplist (up to Redis 6.2) and zipmap (up to Redis 2.4). They validate the
// input while decoding it.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <skein/keyspace/packed/listpack.h>

namespace skein::packed {

// read_ziplist calls `take` for each element in order, and returns an error message or null on success.
// `take` returns null to continue, or an error message to stop. After an error, the caller must discard the
// elements that it has received.
using TakeElement = std::function<const char*(const Element&)>;
[[nodiscard]] const char* read_ziplist(std::string_view bytes, const TakeElement& take);
// Like read_ziplist, but yields alternating fields and values, all as strings.
[[nodiscard]] const char* read_zipmap(std::string_view bytes, const TakeElement& take);

// Converts a ziplist or zipmap to a listpack, as in `repack(read_ziplist, bytes, into)`. Returns an error
// message, or null on success.
using ReadLegacy = const char* (*)(std::string_view bytes, const TakeElement& take);
[[nodiscard]] const char* repack(ReadLegacy read, std::string_view bytes, std::string& into);

}  // namespace skein::packed
