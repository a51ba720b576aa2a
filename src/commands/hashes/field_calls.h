// Parsing and propagation for the hash commands that take a FIELDS list, such as HEXPIRE and HGETEX. They
// accept the options of both Redis and Valkey, and use Redis's error messages where the two differ.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "family.h"

#include <skein/command/handling/effect_unit.h>
#include <skein/command/handling/expiry_options.h>
#include <skein/command/table/grammar.h>

namespace skein {

constexpr ArgSpec fields_arg(std::span<const ArgSpec> parts) {
  ArgSpec arg = block_arg("fields", parts);
  arg.token = "FIELDS";
  return arg;
}
inline constexpr ArgSpec kFieldsParts[] = {int_arg("numfields"), multiple(text_arg("field"))};
inline constexpr ArgSpec kFieldsArg = fields_arg(kFieldsParts);
inline constexpr ArgSpec kKeyAndFieldsArgs[] = {key_arg(), kFieldsArg};
inline constexpr std::string_view kPerFieldComplexity = "O(N), N being the number of fields given";

inline constexpr std::string_view kFieldsTwice = "ERR FIELDS keyword specified multiple times";
inline constexpr std::string_view kFieldsMissing = "ERR missing FIELDS argument";
inline constexpr std::string_view kTooFewFields = "ERR wrong number of arguments";
[[nodiscard]] std::string unknown_argument(std::string_view word);

// If the key exists and is not a hash, replies with WRONGTYPE, which takes precedence. Otherwise replies with
// `error`. Always returns nullopt, for the caller to return.
std::nullopt_t refuse_field_call(Call& call, std::string_view error);

// Parses "key FIELDS numfields field..." and returns the fields. Replies with an error and returns nullopt if
// the syntax is invalid.
[[nodiscard]] std::optional<FieldNames> read_field_list(Call& call);

// The result of parsing an expiry argument: an absolute time, or a non-empty error message.
struct FieldExpiryTime {
  UnixMillis time;
  std::string error;
};
[[nodiscard]] FieldExpiryTime parse_field_expiry(const Call& call, const TimeArgument& time);

// These functions propagate field changes to replicas and the AOF using only HSET, HDEL, HPEXPIREAT and
// HPERSIST, which every server with field expiry supports. An empty field list propagates nothing.
void propagate_hdel(Call& call, FieldNames fields);
void propagate_expiry(Call& call, FieldNames fields, std::optional<UnixMillis> expiry);
// Propagates a field's new value as HSET, followed by HPEXPIREAT if the field has a TTL.
void propagate_value(Call& call, std::string_view field, std::string_view value,
                     std::optional<UnixMillis> expiry);

// Applies one expiry time to hash fields and propagates the change. A time in the past deletes the fields,
// and nullopt removes their TTL.
class ExpiryChange {
 public:
  ExpiryChange(Call& call, std::optional<UnixMillis> expiry)
      : call_(call), expiry_(expiry), removes_(expiry && is_over(call, *expiry)) {}

  // Replies with an error and returns false if this would set a field TTL that a replica does not support.
  [[nodiscard]] bool is_allowed() const;
  [[nodiscard]] bool removes() const { return removes_; }
  [[nodiscard]] KeyEvent event() const;
  // Applies the change to an existing field. Returns false if asked to persist a field that has no TTL.
  bool apply(HashEditor& hash, std::string_view field);
  // Records a change that the caller has applied.
  void record(std::string_view field);
  [[nodiscard]] std::size_t changes() const { return changes_; }
  void propagate();

 private:
  Call& call_;
  std::optional<UnixMillis> expiry_;
  bool removes_;
  std::size_t changes_ = 0;
  std::vector<std::string_view> changed_;  // The fields to propagate. Empty if propagation is off.
};

}  // namespace skein
