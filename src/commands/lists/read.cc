// Implements LLEN, LRANGE, LINDEX and LPOS.
#include "family.h"

#include <skein/command/handling/options.h>
#include <skein/command/table/grammar.h>

namespace skein {

namespace {

// A large element is sent without a copy, unless it may be in the buffer for decompression.
[[gnu::always_inline]] inline void reply_list_element(ReplyWriter& reply, const ListView& list,
                                                      std::string_view element) {
  if (element.size() >= Output::kLent && !list.is_compressed()) [[unlikely]]
    return reply.stored_bulk(element);
  reply.bulk(element);
}

void llen(Call& call) {
  const Entry* entry = read_list(call, [&] { call.reply.integer(0); });
  if (entry != nullptr) call.reply.integer(static_cast<std::int64_t>(ListView(*entry).size()));
}

constexpr CommandSpec kLlen{
    .name = "LLEN",
    .summary = "Returns how many elements a list has.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kList,
    .arity = exactly(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kList,
    .keys = {key_at(1, key_use::kReadOnly)},
    .args = kKeyOnly,
    .handler = llen,
};

void lrange(Call& call) {
  const auto start = call.integer(2);
  const auto stop = start ? call.integer(3) : std::nullopt;
  if (!stop) return;
  const Entry* entry = read_list(call, [&] { call.reply.array(0); });
  if (entry == nullptr) return;
  const ListView list(*entry);
  const ListRange range = list_range_of(*start, *stop, list.size());
  call.reply.array(range.count);
  ListView::Scratch scratch;
  list.walk(range.first, range.count, false, [&](const packed::Element& element) {
    reply_list_element(call.reply, list, element.bytes(scratch));
    return true;
  });
}

constexpr CommandSpec kLrange{
    .name = "LRANGE",
    .summary = "Returns the list elements in an index range.",
    .complexity = "O(S+N), S being the distance from the nearer end and N the number of elements returned",
    .since = "1.0.0",
    .group = Group::kList,
    .arity = exactly(4),
    .flags = flag::kReadOnly,
    .acl_also = category::kList,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kListRangeArgs,
    .handler = lrange,
};

void lindex(Call& call) {
  const Entry* entry = read_list(call, [&] { call.reply.null(); });
  if (entry == nullptr) return;
  const auto given = call.integer(2);
  if (!given) return;
  const ListView list(*entry);
  const std::int64_t index = from_head(*given, list.size());
  if (index < 0 || index >= static_cast<std::int64_t>(list.size())) return call.reply.null();
  ListView::Scratch scratch;
  reply_list_element(call.reply, list, list.at(static_cast<std::size_t>(index), scratch));
}

constexpr ArgSpec kLindexArgs[] = {key_arg(), int_arg("index")};
constexpr CommandSpec kLindex{
    .name = "LINDEX",
    .summary = "Returns the list element at an index.",
    .complexity = "O(N), N being the distance from the nearer end",
    .since = "1.0.0",
    .group = Group::kList,
    .arity = exactly(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kList,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kLindexArgs,
    .handler = lindex,
};

struct LposOptions {
  std::int64_t rank = 1;                  // The first match to return. Negative ranks search backwards.
  std::optional<std::size_t> count = {};  // COUNT 0 means all matches. Without COUNT, reply with one index.
  std::size_t max_len = 0;                // The maximum number of elements to compare, or 0 for no limit.
};

constexpr ArgSpec kLposArgs[] = {key_arg(), text_arg("element"), optional(int_arg("rank", "RANK")),
                                 optional(int_arg("num-matches", "COUNT")),
                                 optional(int_arg("len", "MAXLEN"))};
constexpr OptionTable kLposOptions(kLposArgs);

// Parses the options of LPOS. Replies with an error and returns nullopt if they are invalid.
std::optional<LposOptions> read_lpos_options(Call& call) {
  LposOptions options;
  const auto natural = [&](std::size_t position, std::string_view refusal) -> std::optional<std::size_t> {
    const auto number = parse_int64(call.arg(position));
    if (number && *number >= 0) return static_cast<std::size_t>(*number);
    call.reply.error(refusal);
    return std::nullopt;
  };
  Options given(call, kLposOptions, 3);
  while (given.next()) {
    switch (given.option()) {
      case kLposOptions["RANK"]: {
        const auto rank = call.compat().refuses_minimum_in_lpos_and_lrem
                              ? read_signed_count(call, given.value())
                              : call.integer(given.value());
        if (!rank) return std::nullopt;
        if (*rank == 0) {
          call.reply.error(
              "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative "
              "to start from the end of the list");
          return std::nullopt;
        }
        options.rank = *rank;
        break;
      }
      case kLposOptions["COUNT"]:
        options.count = natural(given.value(), "ERR COUNT can't be negative");
        if (!options.count) return std::nullopt;
        break;
      default: {
        const auto max_len = natural(given.value(), "ERR MAXLEN can't be negative");
        if (!max_len) return std::nullopt;
        options.max_len = *max_len;
      }
    }
  }
  if (given.is_refused()) return std::nullopt;
  return options;
}

void lpos(Call& call) {
  const auto options = read_lpos_options(call);
  if (!options) return;
  const auto none = [&] { options->count ? call.reply.array(0) : call.reply.null(); };
  const Entry* entry = read_list(call, none);
  if (entry == nullptr) return;
  const ListView list(*entry);
  const bool backwards = options->rank < 0;
  // Negate the rank as an unsigned number, because negating INT64_MIN would overflow.
  std::uint64_t to_skip =
      (backwards ? -static_cast<std::uint64_t>(options->rank) : static_cast<std::uint64_t>(options->rank)) -
      1;
  if (options->rank == INT64_MIN) to_skip = 0;  // Redis skips no matches for this rank.
  const std::size_t wanted = options->count ? (*options->count == 0 ? SIZE_MAX : *options->count) : 1;
  const auto indexes =
      list.find(call.arg(2), {.backwards = backwards,
                              .skipped = to_skip,
                              .matches = wanted,
                              .compared = options->max_len == 0 ? SIZE_MAX : options->max_len});
  if (!options->count && indexes.empty()) return none();
  if (options->count) call.reply.array(indexes.size());
  for (const std::size_t position : indexes) call.reply.integer(static_cast<std::int64_t>(position));
}

constexpr CommandSpec kLpos{
    .name = "LPOS",
    .summary = "Finds the indexes of an element in a list.",
    .complexity = "O(N), N being the size of the list",
    .since = "6.0.6",
    .group = Group::kList,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kList,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kLposArgs,
    .handler = lpos,
};

}  // namespace

SpecList list_read_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kLlen, &kLrange, &kLindex, &kLpos};
  return kSpecs;
}

}  // namespace skein
