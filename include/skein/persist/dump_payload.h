// DUMP's payload: one value as in an RDB file, the format's version and a checksum. What
// MIGRATE sends and RESTORE takes.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/redis_version.h>
#include <skein/base/result.h>
#include <skein/keyspace/entry.h>
#include <skein/keyspace/value_rules.h>

namespace skein {

namespace rdb {
class Encoder;
}

// Gives values out as payloads, one after the other, each in the version that it needs.
class ValueDumper {
 public:
  explicit ValueDumper(bool compress, RdbAudience audience = {});
  ~ValueDumper();
  ValueDumper(const ValueDumper&) = delete;
  ValueDumper& operator=(const ValueDumper&) = delete;
  // Good until the next one.
  [[nodiscard]] std::string_view dump(const Entry& entry);

 private:
  std::unique_ptr<rdb::Encoder> out_;
  RdbAudience audience_;
};

// Whether all replicas take a payload as it is, if none is older than `oldest`. Of bytes that passed
// is_dump_payload.
[[nodiscard]] bool is_payload_for_all(std::string_view payload, PeerAge oldest);

// Version and checksum agree with the bytes; nothing is said of the value inside.
[[nodiscard]] bool is_dump_payload(std::string_view payload, bool checks_sum = true);
// It has 0 for a checksum, as those that Redis sends itself while it moves slots.
[[nodiscard]] bool is_unsummed_payload(std::string_view payload);

// How large the value is once it is unpacked, or the payload where that says no more. Of bytes that passed
// is_dump_payload; the value itself may still be damaged.
[[nodiscard]] std::size_t unpacked_size(std::string_view payload);
// Estimates the memory for producing the uncompressed payload of a value.
[[nodiscard]] std::size_t dump_memory(const Entry& entry);

// The value of a payload that passed is_dump_payload, as an entry for the caller to put into a
// database; its access clock is not set. An error when the value is damaged, has more behind it, or
// is of a type that is not held here. Everything is checked, whoever sent it. `remark` hears what the value
// is taken without. `saw_ambiguous_backlen` is set if some servers would misread the payload (see
// listpack.h).
[[nodiscard]] Result<OwnedEntry> restore_value(std::string_view payload, std::string_view key,
                                               std::optional<UnixMillis> expiry, const ValueRules& rules,
                                               const std::function<void(std::string_view)>& remark = {},
                                               bool* saw_ambiguous_backlen = nullptr);

// FUNCTION DUMP's payload: the libraries as in an RDB file, with the same end as a value's.
[[nodiscard]] std::string dump_libraries(const std::vector<std::string>& codes, bool compress);
// The codes in a payload that passed is_dump_payload. The error is redis's.
[[nodiscard]] Result<std::vector<std::string>> restore_libraries(std::string_view payload);

}  // namespace skein
