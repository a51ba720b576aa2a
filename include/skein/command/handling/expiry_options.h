// When a key shall expire, as arguments of commands tell it.
//
// SET and its relatives refuse a time that is not after 1970; EXPIRE and its relatives take
// any time, and what lies in the past deletes. Both refuse what 64 bits of milliseconds
// cannot hold.
#pragma once

#include <cstdint>
#include <optional>

#include <skein/command/call.h>

namespace skein {

// How a time is written: in which unit, and from now on or from 1970.
struct TimeForm {
  bool in_seconds = true;
  bool from_now = true;
};

// An argument that tells a time.
struct TimeArgument {
  std::size_t position = 0;
  TimeForm form;
};

// The form that one of the options EX, PX, EXAT and PXAT announces.
inline TimeForm expiry_form(std::string_view option) {
  return {.in_seconds = option[0] == 'E' || option[0] == 'e', .from_now = option.size() == 2};
}

inline std::optional<UnixMillis> refuse_expire_time(Call& call) {
  call.reply.error(errors::invalid_expire_time(call.command.name));
  return std::nullopt;
}

// The moment, or nothing after a refusal was written.
inline std::optional<UnixMillis> moment(Call& call, const TimeArgument& time) {
  auto value = call.integer(time.position);
  if (!value) return std::nullopt;
  if (time.form.in_seconds && __builtin_mul_overflow(*value, 1000, &*value)) return refuse_expire_time(call);
  if (time.form.from_now && __builtin_add_overflow(*value, call.now.wall.value, &*value)) {
    return refuse_expire_time(call);
  }
  return UnixMillis{*value};
}

// As `moment`, for SET: spans and times must be positive.
inline std::optional<UnixMillis> positive_moment(Call& call, const TimeArgument& time) {
  const auto value = call.integer(time.position);
  if (!value) return std::nullopt;
  if (*value <= 0) return refuse_expire_time(call);
  return moment(call, time);
}

// Under which condition an expiry is set; all off: always.
struct ExpiryCondition {
  bool if_none = false;    // NX
  bool if_some = false;    // XX
  bool if_later = false;   // GT: what has no expiry lives for ever, and nothing is later
  bool if_sooner = false;  // LT

  [[nodiscard]] bool has_nx_and_other() const { return if_none && (if_some || if_later || if_sooner); }
  [[nodiscard]] bool allows(std::optional<UnixMillis> present, UnixMillis expiry) const {
    if (!present) return !if_some && !if_later;
    return !if_none && (!if_later || expiry > *present) && (!if_sooner || expiry < *present);
  }
};

// Where a past expiry deletes at once. A replica leaves that to its primary.
inline bool is_over(const Call& call, UnixMillis expiry) {
  return expiry <= call.now.wall && call.keyspace.context().rules.delete_expired;
}

}  // namespace skein
