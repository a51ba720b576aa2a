// What the commands with a list of fields behind the word FIELDS share: reading it, and giving expiries.
//
// Where Redis and Valkey refuse a call in different words, the words are Redis's. An option that only one of
// them has is taken.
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
inline constexpr std::string_view kByFieldsGiven = "O(N), N being the number of fields given";

inline constexpr std::string_view kFieldsTwice = "ERR FIELDS keyword specified multiple times";
inline constexpr std::string_view kFieldsMissing = "ERR missing FIELDS argument";
inline constexpr std::string_view kTooFewFields = "ERR wrong number of arguments";
[[nodiscard]] std::string unknown_argument(std::string_view word);

// A key of another type is refused before a call's words are. Returns nothing, for the caller to return.
std::nullopt_t refuse_field_call(Call& call, std::string_view refusal);

// Of `key FIELDS n field...`. Nothing once the call was refused.
[[nodiscard]] std::optional<FieldNames> read_fields_alone(Call& call);

// The moment that an argument tells, or the words to refuse it with.
struct FieldMoment {
  UnixMillis time;
  std::string refusal;
};
[[nodiscard]] FieldMoment field_moment(const Call& call, const TimeArgument& time);

// Replicas and the file are sent HSET, HDEL, HPEXPIREAT and HPERSIST alone: all servers with expiring fields
// know them. Without fields nothing is sent.
void propagate_removal(Call& call, FieldNames fields);
void propagate_expiry(Call& call, FieldNames fields, std::optional<UnixMillis> expiry);
// A new value for a field that keeps its expiry.
void propagate_value(Call& call, std::string_view field, std::string_view value,
                     std::optional<UnixMillis> expiry);

// The new expiry of some fields: none, a time to come, or a past one, which removes them.
class ExpiryChange {
 public:
  ExpiryChange(Call& call, std::optional<UnixMillis> expiry)
      : call_(call), expiry_(expiry), removes_(expiry && is_over(call, *expiry)) {}

  // False once the call was refused, because a replica could not hold the expiry.
  [[nodiscard]] bool is_allowed() const;
  [[nodiscard]] bool removes() const { return removes_; }
  [[nodiscard]] KeyEvent event() const;
  // To a field that is there. False when it has no expiry to take away.
  bool apply(HashEditor& hash, std::string_view field);
  [[nodiscard]] std::size_t changes() const { return changes_; }
  void propagate();

 private:
  Call& call_;
  std::optional<UnixMillis> expiry_;
  bool removes_;
  std::size_t changes_ = 0;
  std::vector<std::string_view> changed_;  // only while effects are heard
};

}  // namespace skein
