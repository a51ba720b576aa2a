#include <skein/command/handling/blocking.h>

#include <cmath>

#include <skein/base/text.h>
#include <skein/session/waiting_room.h>

namespace skein {

namespace {

// Timeouts are capped at 100 years so that the deadline cannot overflow the monotonic clock.
constexpr milliseconds kMaxBlockTimeout = std::chrono::hours{24 * 365 * 100};

// If the deadline would not fit in 64 bits of Unix time, replies with an error and returns true.
// `redis-compat-version` decides whether this check is made.
bool refuses_as_overflow(Call& call, long double millis) {
  if (!call.compat().refuses_overflowing_timeouts || millis + call.now.wall.value < 0x1p63L) return false;
  call.reply.error("ERR timeout is out of range");
  return true;
}

}  // namespace

std::optional<MonoTime> read_timeout(Call& call, std::size_t position) {
  const auto given = parse_long_double(call.arg(position));
  if (!given) {
    call.reply.error("ERR timeout is not a float or out of range");
    return std::nullopt;
  }
  const long double wanted = std::ceil(*given * 1000);
  if (refuses_as_overflow(call, wanted)) return std::nullopt;
  // Like Redis, report a timeout that overflows 64 bits as negative.
  if (!(wanted >= 0 && wanted < 0x1p63L)) {
    call.reply.error(errors::kNegativeTimeout);
    return std::nullopt;
  }
  if (wanted == 0) return MonoTime{};
  const long double longest = static_cast<long double>(kMaxBlockTimeout.count());
  return call.now.mono + milliseconds{static_cast<std::int64_t>(std::min(wanted, longest))};
}

std::optional<MonoTime> read_timeout_millis(Call& call, std::size_t position) {
  const auto given = call.integer(position, errors::kBadTimeout);
  if (!given) return std::nullopt;
  if (*given < 0) {
    call.reply.error(errors::kNegativeTimeout);
    return std::nullopt;
  }
  if (refuses_as_overflow(call, static_cast<long double>(*given))) return std::nullopt;
  return *given == 0 ? MonoTime{} : call.now.mono + std::min(milliseconds{*given}, kMaxBlockTimeout);
}

std::optional<const Entry*> find_wanted(Call& call, const KeyRef& key, ValueType type) {
  const Entry* entry = call.db().find(key, Use::kChange);
  if (entry == nullptr || entry->type() == type) return entry;
  if (call.ready_key != nullptr) return nullptr;
  call.reply.error(errors::kWrongType);
  return std::nullopt;
}

SuspendedCall* wait_for_keys(Call& call, ValueType type, std::span<const std::string_view> keys,
                             MonoTime until, KeyLoss loss) {
  if (!may_wait(call)) {
    call.reply.null_array();
    return nullptr;
  }
  std::vector<DbKey> db_keys;
  for (const std::string_view key : keys)
    db_keys.push_back({call.session.db, std::string(key), call.db().ref(key).hash});
  SuspendedCall& wait = call.suspend(SuspendReason::kKeys);
  call.node.waiting.wait_for(wait, {call.keyspace, type, loss, std::move(db_keys)});
  call.node.waiting.limit(wait, until, [](ReplyWriter& reply) { reply.null_array(); });
  return &wait;
}

std::optional<MultiPopOptions> read_multi_pop_options(Call& call, std::size_t at, std::string_view first_end,
                                                      std::string_view second_end) {
  const auto refuse = [&](std::string_view error) {
    call.reply.error(error);
    return std::nullopt;
  };
  const auto keys = parse_int64(call.arg(at));
  if (!keys || *keys < 1) return refuse(errors::kNoKeys);
  if (static_cast<std::size_t>(*keys) >= call.size() - at - 1) return refuse(errors::kSyntax);
  MultiPopOptions options{.first_key = at + 1, .keys = static_cast<std::size_t>(*keys)};
  const std::size_t end = options.first_key + options.keys;
  options.is_second_end = call.is_word(end, second_end);
  if (!options.is_second_end && !call.is_word(end, first_end)) return refuse(errors::kSyntax);
  bool is_counted = false;
  for (std::size_t i = end + 1; i < call.size(); i += 2) {
    if (is_counted || i + 1 == call.size() || !call.is_word(i, "count")) return refuse(errors::kSyntax);
    const auto count = parse_int64(call.arg(i + 1));
    if (!count || *count < 1) return refuse(errors::kNoCount);
    options.count = static_cast<std::size_t>(*count);
    is_counted = true;
  }
  return options;
}

}  // namespace skein
