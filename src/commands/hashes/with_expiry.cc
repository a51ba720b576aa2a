// Implements HGETEX, HSETEX and HGETDEL.

#include "field_calls.h"

#include <skein/base/text.h>

namespace skein {

namespace {

// The options of HGETEX or HSETEX, which may be given in any order.
struct FieldOptions {
  enum class If : std::uint8_t { kAlways, kMissing, kPresent };

  FieldNames args;  // Field names for HGETEX, or field-value pairs for HSETEX.
  std::optional<UnixMillis> expiry;
  bool has_persist_or_keepttl = false;
  If field_condition = If::kAlways;
  If key_condition = If::kAlways;
};

class FieldOptionsReader {
 public:
  FieldOptionsReader(const Call& call, bool sets) : call_(call), sets_(sets) {}

  // Parses the arguments into `options`. Returns an error message, or an empty string on success.
  std::string read(FieldOptions& options) {
    std::string error;
    for (at_ = 2; at_ < call_.size() && error.empty(); ++at_) error = read_option(options);
    return error.empty() && options.args.empty() ? std::string(kFieldsMissing) : error;
  }

 private:
  [[nodiscard]] bool is(std::string_view word) const { return call_.is_word(at_, word); }

  std::string read_option(FieldOptions& options) {
    if (is("fields")) return read_fields(options);
    const bool is_time = is("ex") || is("px") || is("exat") || is("pxat");
    if (is_time || is(sets_ ? "keepttl" : "persist")) {
      // A Valkey primary accepts a repeated expiry option, and propagates "PX 1 PX 2" as "PX 1 PXAT <time>".
      // So if the command comes from a primary, allow the repetition and use the last option.
      if ((options.expiry || options.has_persist_or_keepttl) && call_.origin != CallOrigin::kPrimary) {
        return fmt::format("ERR Only one of EX, PX, EXAT, PXAT or {} arguments can be specified",
                           sets_ ? "KEEPTTL" : "PERSIST");
      }
      options.has_persist_or_keepttl = !is_time;
      return is_time ? read_time(options) : "";
    }
    if (sets_ && (is("fnx") || is("fxx"))) {
      if (options.field_condition != FieldOptions::If::kAlways)
        return "ERR Only one of FXX or FNX arguments can be specified";
      options.field_condition = is("fnx") ? FieldOptions::If::kMissing : FieldOptions::If::kPresent;
      return {};
    }
    if (sets_ && (is("nx") || is("xx"))) {
      if (options.key_condition != FieldOptions::If::kAlways) return std::string(errors::kSyntax);
      options.key_condition = is("nx") ? FieldOptions::If::kMissing : FieldOptions::If::kPresent;
      return {};
    }
    return unknown_argument(call_.arg(at_));
  }

  std::string read_time(FieldOptions& options) {
    const TimeForm form = expiry_form(call_.arg(at_));
    if (++at_ == call_.size()) return "ERR missing expire time";
    FieldExpiryTime parsed = parse_field_expiry(call_, {.position = at_, .form = form});
    options.expiry = parsed.time;
    return std::move(parsed.error);
  }

  std::string read_fields(FieldOptions& options) {
    if (!options.args.empty()) return std::string(kFieldsTwice);
    if (at_ + 1 >= call_.size()) return errors::wrong_arity(call_.command.name);
    const std::int64_t count = parse_int64(call_.arg(at_ + 1)).value_or(0);
    if (count < 1 || count > INT32_MAX) return "ERR invalid number of fields";
    const std::size_t args = static_cast<std::size_t>(count) * (sets_ ? 2 : 1);
    if (args > call_.size() - at_ - 2) return std::string(kTooFewFields);
    options.args = call_.arguments.subspan(at_ + 2, args);
    at_ += 1 + args;
    return {};
  }

  const Call& call_;
  bool sets_;
  std::size_t at_ = 0;
};

// Replies with the values of `fields`, and calls `then(hash, field)` for each one that exists. The callback
// returns whether it changed the hash.
template <typename Then>
bool get_fields_and(Call& call, KeyEvent event, FieldNames fields, Then&& then) {
  return edit_fields(call, event, fields, 1, [&](HashEditor& hash) {
    std::size_t changes = 0;
    call.reply.array(fields.size());
    for (const std::string_view field : fields) {
      HashView::Scratch scratch;
      const auto value = hash.find(field, scratch);
      value ? call.reply.bulk(*value) : call.reply.null();
      if (value && then(hash, field)) ++changes;
    }
    return changes;
  });
}

void hgetex(Call& call) {
  FieldOptions options;
  if (const std::string error = FieldOptionsReader(call, false).read(options); !error.empty()) {
    refuse_field_call(call, error);
    return;
  }
  ExpiryChange change(call, options.expiry);
  if (!change.is_allowed()) return;
  const bool changes = options.expiry || options.has_persist_or_keepttl;
  get_fields_and(call, change.event(), options.args, [&](HashEditor& hash, std::string_view field) {
    return changes && change.apply(hash, field);
  });
  if (change.changes() > 0) change.propagate();
}

constexpr ArgSpec kHgetexExpiries[] = {int_arg("seconds", "EX"), int_arg("milliseconds", "PX"),
                                       time_arg("unix-time-seconds", "EXAT"),
                                       time_arg("unix-time-milliseconds", "PXAT"),
                                       word_arg("persist", "PERSIST")};
constexpr ArgSpec kHgetexArgs[] = {key_arg(), optional(one_of("expiration", kHgetexExpiries)), kFieldsArg};
constexpr CommandSpec kHgetex{
    .name = "HGETEX",
    .summary = "Returns the values of fields of a hash, and sets or removes their expiry.",
    .complexity = kPerFieldComplexity,
    .since = "8.0.0",
    .group = Group::kHash,
    .arity = at_least(5),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kUpdate)},
    .args = kHgetexArgs,
    .handler = hgetex,
};

void hgetdel(Call& call) {
  const auto fields = read_field_list(call);
  if (!fields) return;
  std::vector<std::string_view> removed;
  get_fields_and(call, KeyEvent::kHdel, *fields, [&](HashEditor& hash, std::string_view field) {
    removed.push_back(field);
    return hash.erase(field);
  });
  if (!removed.empty()) propagate_hdel(call, removed);
}

constexpr CommandSpec kHgetdel{
    .name = "HGETDEL",
    .summary = "Returns the values of fields of a hash, and removes the fields.",
    .complexity = kPerFieldComplexity,
    .since = "8.0.0",
    .group = Group::kHash,
    .arity = at_least(5),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kKeyAndFieldsArgs,
    .handler = hgetdel,
};

bool meets_conditions(const HashEditor& hash, const FieldOptions& options) {
  const auto is_met = [](FieldOptions::If condition, bool is_present) {
    return condition == FieldOptions::If::kAlways || is_present == (condition == FieldOptions::If::kPresent);
  };
  if (!is_met(options.key_condition, !hash.empty())) return false;
  for (std::size_t i = 0; i < options.args.size() && options.field_condition != FieldOptions::If::kAlways;
       i += 2) {
    HashView::Scratch scratch;
    if (!is_met(options.field_condition, hash.find(options.args[i], scratch).has_value())) return false;
  }
  return true;
}

void propagate_pairs(Call& call, FieldNames pairs) {
  if (call.effects == nullptr) return;
  std::vector<std::string_view> args{"HSET", call.arg(1)};
  args.insert(args.end(), pairs.begin(), pairs.end());
  call.propagate(args);
}

// The fields whose TTL was preserved by KEEPTTL, with their expiry times.
using KeptExpiries = std::vector<std::pair<std::string_view, UnixMillis>>;

KeptExpiries put_keeping_expiries(HashEditor& hash, FieldNames pairs) {
  KeptExpiries kept;
  for (std::size_t i = 0; i < pairs.size(); i += 2) {
    if (const auto expiry = update_field(hash, pairs[i], pairs[i + 1])) kept.emplace_back(pairs[i], *expiry);
  }
  return kept;
}

void hsetex(Call& call) {
  FieldOptions options;
  if (const std::string error = FieldOptionsReader(call, true).read(options); !error.empty())
    return call.reply.error(error);
  ExpiryChange change(call, options.expiry);
  if (!change.is_allowed()) return;
  bool is_met = false;
  KeptExpiries kept;
  // In this case the fields are written together with their TTL, which counts as a second change.
  const bool sets_ttl_at_once = options.expiry && !change.removes() && !options.has_persist_or_keepttl;
  const bool done = edit_fields(call, KeyEvent::kHset, options.args, 2, [&](HashEditor& hash) -> std::size_t {
    // A replica does not evaluate conditions such as FNX, because its primary has already done so. The
    // replica still sees expired fields, so it could get a different result.
    is_met = call.origin == CallOrigin::kPrimary || meets_conditions(hash, options);
    if (!is_met) return 0;
    if (options.has_persist_or_keepttl) {
      kept = put_keeping_expiries(hash, options.args);
    } else {
      hash.put_all(options.args, change.removes() ? std::nullopt : options.expiry);
    }
    for (std::size_t i = 0; sets_ttl_at_once && i < options.args.size(); i += 2)
      change.record(options.args[i]);
    return options.args.size() / 2 + change.changes();
  });
  if (!done) return;
  call.reply.integer(is_met ? 1 : 0);
  if (!is_met) return;
  if (!options.expiry && kept.empty()) return propagate_pairs(call, options.args);
  if (sets_ttl_at_once) {
    call.db().tell(call.key(1), change.event());
  } else if (options.expiry) {
    edit_hash(call, change.event(), [&](HashEditor& hash) {
      for (std::size_t i = 0; i < options.args.size(); i += 2) change.apply(hash, options.args[i]);
      return change.changes();
    });
  }
  if (change.removes()) return change.propagate();
  const EffectUnit unit(call);
  propagate_pairs(call, options.args);
  change.propagate();
  for (const auto& [field, expiry] : kept) propagate_expiry(call, {&field, 1}, expiry);
}

constexpr ArgSpec kHsetexKeyConditions[] = {word_arg("nx", "NX"), word_arg("xx", "XX")};
constexpr ArgSpec kHsetexConditions[] = {word_arg("fnx", "FNX"), word_arg("fxx", "FXX")};
constexpr ArgSpec kHsetexExpiries[] = {kHgetexExpiries[0], kHgetexExpiries[1], kHgetexExpiries[2],
                                       kHgetexExpiries[3], word_arg("keepttl", "KEEPTTL")};
constexpr ArgSpec kHsetexPair[] = {text_arg("field"), text_arg("value")};
constexpr ArgSpec kHsetexPairs[] = {int_arg("numfields"), multiple(block_arg("data", kHsetexPair))};
constexpr ArgSpec kHsetexArgs[] = {key_arg(), optional(one_of("key-condition", kHsetexKeyConditions)),
                                   optional(one_of("condition", kHsetexConditions)),
                                   optional(one_of("expiration", kHsetexExpiries)), fields_arg(kHsetexPairs)};
constexpr CommandSpec kHsetex{
    .name = "HSETEX",
    .summary = "Sets fields of a hash together with their expiry.",
    .complexity = kPerFieldComplexity,
    .since = "8.0.0",
    .group = Group::kHash,
    .arity = at_least(6),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
    .args = kHsetexArgs,
    .handler = hsetex,
};

}  // namespace

SpecList hash_with_expiry_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kHgetex, &kHgetdel, &kHsetex};
  return kSpecs;
}

}  // namespace skein
