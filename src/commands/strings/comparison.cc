// Implements DIGEST and the conditional deletes DELEX and DELIFEQ.
#include "comparison.h"

#include <algorithm>

#include <skein/base/hash.h>
#include <skein/resp/key_errors.h>

#include "family.h"

namespace skein {

namespace {

constexpr std::size_t kDigestDigits = 16;

std::string string_digest(const Entry& entry) {
  Entry::Scratch scratch;
  return fmt::format("{:0{}x}", digest_of_bytes(entry.bytes(scratch)), kDigestDigits);
}

void digest(Call& call) {
  const Entry* entry = read_typed(call, call.key(1), ValueType::kString, [&] { call.reply.null(); });
  if (entry != nullptr) call.reply.bulk(string_digest(*entry));
}

constexpr CommandSpec kDigest{
    .name = "DIGEST",
    .summary = "Returns the XXH3 hash of a string, as 16 hexadecimal digits.",
    .complexity = "O(N), N being the length of the string",
    .since = "8.4.0",
    .group = Group::kString,
    .arity = exactly(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kString,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kKeyOnly,
    .handler = digest,
};

void remove_compared(Call& call) {
  const bool existed = call.db().erase(call.key(1));
  if (existed) call.propagate({"DEL", call.arg(1)});
  call.reply.integer(existed ? 1 : 0);
}

// Deletes the key if the condition holds. A replica skips the comparison, which its primary has already made.
void remove_if(Call& call, const Comparison& comparison, const Entry& entry) {
  const auto met = call.origin == CallOrigin::kPrimary ? true : is_met(call, comparison, entry);
  if (met) *met ? remove_compared(call) : call.reply.integer(0);
}

void delex(Call& call) {
  if (call.size() == 2) return remove_compared(call);
  if (call.size() != 4) return call.reply.error(errors::wrong_arity(call.command.name));
  const Entry* entry = call.db().find(call.key(1), Use::kChange);
  if (entry == nullptr) return call.reply.integer(0);
  if (entry->type() != ValueType::kString) return call.reply.error(errors::kComparesNoString);
  const auto comparison = parse_comparison(call.arg(2), call.arg(3));
  if (!comparison) return call.reply.error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
  remove_if(call, *comparison, *entry);
}

// Returns DELEX's key flags. The command reads the value only if it has a condition.
std::uint32_t delex_use(std::span<const std::string_view> arguments) {
  const bool compares = std::ranges::any_of(arguments.subspan(2), [](std::string_view word) {
    return parse_comparison(word, {}).has_value();
  });
  return (compares ? key_use::kReadWrite : key_use::kRemove) | key_use::kDelete;
}

constexpr ArgSpec kDelexArgs[] = {key_arg(), optional(one_of("condition", kComparisons))};
constexpr CommandSpec kDelex{
    .name = "DELEX",
    .summary = "Removes a key; with a condition, only a string that meets it.",
    .complexity = "O(1) without a condition, else O(N), N being the length of the string",
    .since = "8.4.0",
    .group = Group::kString,
    .arity = at_least(2),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kString,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kDelete | key_use::kVariable)},
    .args = kDelexArgs,
    .handler = delex,
    .variable_use = delex_use,
};

void delifeq(Call& call) {
  const Entry* entry = call.db().find(call.key(1), Use::kChange);
  if (entry == nullptr) return call.reply.integer(0);
  if (is_string(call, *entry)) remove_if(call, {.with = call.arg(2)}, *entry);
}

constexpr ArgSpec kDelifeqArgs[] = {key_arg(), text_arg("value")};
constexpr CommandSpec kDelifeq{
    .name = "DELIFEQ",
    .summary = "Removes a string that has this value.",
    .complexity = "O(N), N being the length of the string",
    .since = "9.0.0",
    .group = Group::kString,
    .arity = exactly(3),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kString,
    .keys = {key_at(1, key_use::kRemove | key_use::kDelete)},
    .args = kDelifeqArgs,
    .handler = delifeq,
};

}  // namespace

std::optional<Comparison> parse_comparison(std::string_view word, std::string_view with) {
  const auto is = [&](std::string_view name) { return equals_ignore_case(word, name); };
  if (is("ifeq") || is("ifne")) return Comparison{.wants_equal = is("ifeq"), .with = with};
  if (is("ifdeq") || is("ifdne"))
    return Comparison{.wants_equal = is("ifdeq"), .by_digest = true, .with = with};
  return std::nullopt;
}

std::optional<bool> is_met(Call& call, const Comparison& comparison, const Entry& entry) {
  if (!comparison.by_digest) {
    Entry::Scratch scratch;
    return (entry.bytes(scratch) == comparison.with) == comparison.wants_equal;
  }
  if (comparison.with.size() != kDigestDigits) {
    call.reply.error(fmt::format("ERR must be exactly {} hexadecimal characters", kDigestDigits));
    return std::nullopt;
  }
  return equals_ignore_case(string_digest(entry), comparison.with) == comparison.wants_equal;
}

SpecList string_comparison_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kDelex, &kDelifeq, &kDigest};
  return kSpecs;
}

}  // namespace skein
