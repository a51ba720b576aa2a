// INCREX: increments a number within bounds, and sets its TTL in the same step.
#include <algorithm>
#include <cmath>
#include <limits>

#include <skein/base/text.h>
#include <skein/command/handling/expiry_options.h>
#include <skein/command/handling/options.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/strings.h>

#include "family.h"

namespace skein {

namespace {

constexpr ArgSpec kIncrexIncrements[] = {double_arg("float", "BYFLOAT"), int_arg("integer", "BYINT")};
constexpr ArgSpec kIncrexExpiries[] = {int_arg("seconds", "EX"), int_arg("milliseconds", "PX"),
                                       time_arg("unix-time-seconds", "EXAT"),
                                       time_arg("unix-time-milliseconds", "PXAT"),
                                       word_arg("persist", "PERSIST")};
constexpr ArgSpec kIncrexArgs[] = {key_arg(),
                                   optional(one_of("increment", kIncrexIncrements)),
                                   optional(word_arg("saturate", "SATURATE")),
                                   optional(text_arg("lowerbound", "LBOUND")),
                                   optional(text_arg("upperbound", "UBOUND")),
                                   optional(one_of("expiration", kIncrexExpiries)),
                                   optional(word_arg("enx", "ENX"))};
constexpr OptionTable kIncrexOptions(kIncrexArgs);

struct IncrexRequest {
  std::optional<long double> by_float;
  std::int64_t by_integer = 1;
  std::size_t lower_at = 0;  // The argument index of the LBOUND value, or 0 if there is none.
  std::size_t upper_at = 0;
  bool saturates = false;
  bool persists = false;
  bool keeps_existing_ttl = false;  // Set by the ENX option.
  std::optional<TimeArgument> ttl;
};

std::nullopt_t refuse_increx(Call& call, std::string_view error) {
  call.reply.error(error);
  return std::nullopt;
}

std::optional<IncrexRequest> parse_increx(Call& call) {
  IncrexRequest request;
  std::uint32_t seen = 0;
  Options given(call, kIncrexOptions, 2);
  while (given.next()) {
    if ((std::exchange(seen, seen | 1U << given.option()) >> given.option() & 1) != 0)
      return refuse_increx(call, errors::kSyntax);
    switch (given.option()) {
      case kIncrexOptions["BYINT"]: {
        const auto amount = call.integer(given.value(), "ERR Increment is not an integer or out of range");
        if (!amount) return std::nullopt;
        request.by_integer = *amount;
        break;
      }
      case kIncrexOptions["BYFLOAT"]:
        request.by_float = parse_long_double(call.arg(given.value()));
        if (!request.by_float) return refuse_increx(call, "ERR Increment is not a valid float");
        if (std::isinf(*request.by_float))
          return refuse_increx(call, "ERR BYFLOAT increment cannot be Infinity");
        break;
      case kIncrexOptions["LBOUND"]: request.lower_at = given.value(); break;
      case kIncrexOptions["UBOUND"]: request.upper_at = given.value(); break;
      case kIncrexOptions["SATURATE"]: request.saturates = true; break;
      case kIncrexOptions["PERSIST"]: request.persists = true; break;
      case kIncrexOptions["ENX"]: request.keeps_existing_ttl = true; break;
      default: request.ttl = TimeArgument{given.value(), expiry_form(given.word())};
    }
    if (request.persists && request.keeps_existing_ttl) return refuse_increx(call, errors::kSyntax);
  }
  return given.is_refused() ? std::nullopt : std::optional(request);
}

struct IntegerArithmetic {
  using Number = std::int64_t;
  using Wide = __int128_t;
  static constexpr std::string_view kExpected = "an integer or out of range";
  static std::optional<Number> parse(std::string_view text) { return parse_int64(text); }
  static std::string text(Number number) { return std::to_string(number); }
  static void reply(Call& call, Number number) { call.reply.integer(number); }
  static void store(Database& db, const KeyRef& key, Number number) { set_integer(db, key, number); }
};

struct FloatArithmetic {
  using Number = long double;
  using Wide = long double;
  static constexpr std::string_view kExpected = "a valid float";
  static std::optional<Number> parse(std::string_view text) { return parse_long_double(text); }
  static std::string text(Number number) { return format_human_long_double(number); }
  static void reply(Call& call, Number number) { call.reply.real_text(text(number)); }
  static void store(Database& db, const KeyRef& key, Number number) {
    set_text(db, key, text(number), KeyEvent::kIncrbyfloat);
  }
};

// Stores the result, and propagates it as a SET or DEL, which every replica understands.
template <typename Arithmetic>
void store_increment(Call& call, const IncrexRequest& request, typename Arithmetic::Number result,
                     std::optional<UnixMillis> expiry, const Entry* before) {
  const KeyRef key = call.key(1);
  const bool had_ttl = before != nullptr && before->has_expiry();
  if (request.keeps_existing_ttl && had_ttl) expiry.reset();
  if (expiry && is_over(call, *expiry)) {
    if (call.db().erase(key)) call.propagate({call.keyspace.context().rules.removal.expired, key.bytes});
    return;
  }
  Arithmetic::store(call.db(), key, result);
  const std::string text = Arithmetic::text(result);
  if (expiry) {
    call.db().set_expiry(key, expiry);
    call.propagate({"SET", key.bytes, text, "PXAT", Digits{expiry->value}});
  } else if (request.persists) {
    if (had_ttl) call.db().set_expiry(key, std::nullopt);
    call.propagate({"SET", key.bytes, text});
  } else {
    call.propagate({"SET", key.bytes, text, "KEEPTTL"});
  }
}

template <typename Arithmetic>
void increment_within_bounds(Call& call, const IncrexRequest& request, typename Arithmetic::Number amount) {
  using Number = typename Arithmetic::Number;
  using Wide = typename Arithmetic::Wide;
  constexpr Number kLowest = std::numeric_limits<Number>::lowest();
  constexpr Number kHighest = std::numeric_limits<Number>::max();
  const auto parse = [&](std::string_view text, std::string_view what) {
    const auto number = Arithmetic::parse(text);
    if (!number) call.reply.error(fmt::format("ERR {} is not {}", what, Arithmetic::kExpected));
    return number;
  };
  const auto lower = request.lower_at != 0 ? parse(call.arg(request.lower_at), "LBOUND") : kLowest;
  if (!lower) return;
  const auto upper = request.upper_at != 0 ? parse(call.arg(request.upper_at), "UBOUND") : kHighest;
  if (!upper) return;
  if (*lower > *upper) return call.reply.error("ERR LBOUND can't be greater than UBOUND");
  if (request.keeps_existing_ttl && !request.ttl)
    return call.reply.error("ERR ENX flag requires an expiration");
  const auto expiry = request.ttl ? positive_moment(call, *request.ttl) : std::nullopt;
  if (request.ttl && !expiry) return;

  const Entry* entry = call.db().find(call.key(1), Use::kChange);
  if (entry != nullptr && !is_string(call, *entry)) return;
  Entry::Scratch scratch;
  const auto value = entry != nullptr ? parse(entry->bytes(scratch), "value") : Number{0};
  if (!value) return;
  const auto fits = [](Wide number) { return number >= kLowest && number <= kHighest; };
  if (!fits(*value)) return call.reply.error("ERR value cannot be Infinity");

  const Wide sum = Wide{*value} + amount;
  const Wide bounded =
      std::clamp<Wide>(sum, std::max(*lower, kLowest), std::max(std::min(*upper, kHighest), *lower));
  const bool applies = bounded == sum || request.saturates;
  const Wide result = applies ? bounded : Wide{*value};
  if (!fits(result) || !fits(result - *value))
    return call.reply.error("ERR applied increment would overflow");
  if (applies) store_increment<Arithmetic>(call, request, static_cast<Number>(result), expiry, entry);
  call.reply.array(2);
  Arithmetic::reply(call, static_cast<Number>(result));
  Arithmetic::reply(call, static_cast<Number>(result - *value));
}

void increx(Call& call) {
  const auto request = parse_increx(call);
  if (!request) return;
  request->by_float ? increment_within_bounds<FloatArithmetic>(call, *request, *request->by_float)
                    : increment_within_bounds<IntegerArithmetic>(call, *request, request->by_integer);
}

constexpr CommandSpec kIncrex{
    .name = "INCREX",
    .summary = "Increments a number within optional bounds, and sets or removes its TTL.",
    .complexity = "O(1)",
    .since = "8.8.0",
    .group = Group::kString,
    .arity = at_least(2),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kString,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kUpdate)},
    .args = kIncrexArgs,
    .handler = increx,
};

}  // namespace

SpecList bounded_increment_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kIncrex};
  return kSpecs;
}

}  // namespace skein
