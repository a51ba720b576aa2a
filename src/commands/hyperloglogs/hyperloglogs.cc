// Implements the HyperLogLog commands: PFADD, PFCOUNT, PFMERGE, PFDEBUG and PFSELFTEST.
#include <skein/commands/hyperloglogs/specs.h>

#include <cmath>

#include <skein/command/handling/typed_key.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/values/hyperloglog.h>
#include <skein/resp/key_errors.h>

namespace skein {

namespace {

constexpr std::string_view kCorruptHllError = "INVALIDOBJ Corrupted HLL object detected";

// Replies with WRONGTYPE and returns false if the value is not a HyperLogLog.
bool is_hyperloglog(Call& call, const Entry& entry) {
  if (!is_of_type(call, entry, ValueType::kString)) return false;
  Entry::Scratch scratch;
  if (hll::is_valid(entry.bytes(scratch))) return true;
  call.reply.error("WRONGTYPE Key is not a valid HyperLogLog string value.");
  return false;
}

std::string_view hll_bytes(const Entry& entry) {
  Entry::Scratch unused;  // Only integer-encoded strings need this buffer, and a HyperLogLog is never one.
  return entry.bytes(unused);
}

Entry* assign_bytes(std::string_view key, Entry* before, std::string_view bytes) {
  return before == nullptr ? Entry::create(key, Encoding::kRaw, bytes, std::nullopt)
                           : Entry::assign(before, Encoding::kRaw, bytes, true);
}

bool is_dense(const Entry* entry) { return entry != nullptr && !hll::is_sparse(hll_bytes(*entry)); }

// Adds elements to the sparse HyperLogLog `before`, and leaves the updated value in `bytes`. If `bytes` is
// empty, `before` is copied into it when the first register changes. Returns the number of register updates,
// or nullopt if the value is corrupt.
std::optional<std::size_t> add_to_sparse(std::string_view before, std::span<const std::string_view> elements,
                                         std::size_t sparse_bytes, std::string& bytes) {
  std::size_t changes = 0;
  for (const std::string_view element : elements) {
    const hll::RegisterUpdate update = hll::register_for(element);
    // Most elements change no register, so copy the value only when one does.
    hll::RaiseResult raised = bytes.empty() ? hll::would_raise(before, update) : hll::RaiseResult::kYes;
    if (raised == hll::RaiseResult::kYes) {
      if (bytes.empty()) bytes = before;
      raised = hll::raise(bytes, update, sparse_bytes);
    }
    if (raised == hll::RaiseResult::kCorrupt) return std::nullopt;
    changes += raised == hll::RaiseResult::kYes ? 1 : 0;
  }
  return changes;
}

void pfadd(Call& call) {
  const KeyRef key = call.key(1);
  const auto elements = call.arguments.subspan(2);
  call.db().alter(key, KeyEvent::kPfadd, [&](Entry* before) -> Alteration {
    if (before != nullptr && !is_hyperloglog(call, *before)) return {before};
    std::size_t changes = 0;
    if (is_dense(before)) {
      char* const dense = before->mutable_bytes();
      for (const std::string_view element : elements)
        changes += hll::raise_dense(dense, hll::register_for(element)) ? 1 : 0;
      call.reply.integer(changes > 0 ? 1 : 0);
      return {before, changes};
    }
    std::string bytes = before == nullptr ? hll::make() : std::string();
    const auto raised = add_to_sparse(before != nullptr ? hll_bytes(*before) : std::string_view{}, elements,
                                      call.db().value_rules().hll_sparse_bytes, bytes);
    if (!raised) {
      call.reply.error(kCorruptHllError);
      return {before};
    }
    changes = *raised + (before == nullptr ? 1 : 0);
    call.reply.integer(changes > 0 ? 1 : 0);
    if (changes == 0) return {before};
    hll::invalidate_estimate(bytes.data());
    return {assign_bytes(key.bytes, before, bytes), changes};
  });
}

constexpr ArgSpec kPfaddArgs[] = {key_arg(), optional(multiple(text_arg("element")))};
constexpr CommandSpec kPfadd{
    .name = "PFADD",
    .summary = "Adds elements to a HyperLogLog.",
    .complexity = "O(N), N being the number of elements given",
    .since = "2.8.9",
    .group = Group::kHyperLogLog,
    .arity = at_least(2),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kHyperLogLog,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kInsert)},
    .args = kPfaddArgs,
    .handler = pfadd,
};

// Implements PFCOUNT for several keys. The cardinality of their union is not cached.
void count_union(Call& call) {
  hll::Registers registers{};
  for (std::size_t i = 1; i < call.size(); ++i) {
    const Entry* entry = call.db().find(call.key(i), Use::kRead);
    if (entry == nullptr) continue;
    if (!is_hyperloglog(call, *entry)) return;
    if (!hll::merge(registers, hll_bytes(*entry))) return call.reply.error(kCorruptHllError);
  }
  call.reply.integer(static_cast<std::int64_t>(hll::estimate(registers)));
}

void pfcount(Call& call) {
  if (call.size() > 2) return count_union(call);
  const KeyRef key = call.key(1);
  const Entry* entry = call.db().find(key, Use::kRead);
  if (entry == nullptr) return call.reply.integer(0);
  if (!is_hyperloglog(call, *entry)) return;
  auto estimate = hll::cached_estimate(hll_bytes(*entry));
  if (!estimate) {
    estimate = hll::estimate(hll_bytes(*entry));
    if (!estimate) return call.reply.error(kCorruptHllError);
    // Cache the cardinality in the HyperLogLog's header. This counts as a write, so that replicas keep an
    // identical value.
    auto change = call.db().before_change(key, *entry);
    hll::cache_estimate(change.entry()->mutable_bytes(), *estimate);
    change.count(1, KeyEvent::kRecounted);
  }
  call.reply.integer(static_cast<std::int64_t>(*estimate));
}

constexpr ArgSpec kPfcountArgs[] = {multiple(key_arg())};
constexpr CommandSpec kPfcount{
    .name = "PFCOUNT",
    .summary = "Estimates the number of distinct elements across HyperLogLogs.",
    .complexity = "O(1) for one key, O(N) for N keys",
    .since = "2.8.9",
    .group = Group::kHyperLogLog,
    .arity = at_least(2),
    .flags = flag::kReadOnly,
    .traits = {.updates_cached_value = true},
    .acl_also = category::kHyperLogLog,
    .keys = {KeySpec{.use = key_use::kReadWrite | key_use::kAccess,
                     .index = 1,
                     .last = -1,
                     .step = 1,
                     .notes = "The count that is kept beside the value may be renewed"}},
    .args = kPfcountArgs,
    .handler = pfcount,
};

void pfmerge(Call& call) {
  hll::Registers registers{};
  bool makes_dense = false;
  for (std::size_t i = 1; i < call.size(); ++i) {
    const Entry* entry = call.db().find(call.key(i), Use::kRead);
    if (entry == nullptr) continue;
    if (!is_hyperloglog(call, *entry)) return;
    makes_dense = makes_dense || is_dense(entry);
    if (!hll::merge(registers, hll_bytes(*entry))) return call.reply.error(kCorruptHllError);
  }
  const KeyRef key = call.key(1);
  call.db().edit(key, KeyEvent::kPfadd, [&](Entry* before) {
    std::string bytes = before != nullptr ? std::string(hll_bytes(*before)) : hll::make();
    hll::store_merged(bytes, registers, makes_dense, call.db().value_rules().hll_sparse_bytes);
    return assign_bytes(key.bytes, before, bytes);
  });
  call.reply.ok();
}

constexpr ArgSpec kPfmergeArgs[] = {key_arg("destkey"), multiple(key_arg("sourcekey", 1))};
constexpr CommandSpec kPfmerge{
    .name = "PFMERGE",
    .summary = "Merges HyperLogLogs into one.",
    .complexity = "O(N), N being the number of keys",
    .since = "2.8.9",
    .group = Group::kHyperLogLog,
    .arity = at_least(2),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kHyperLogLog,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kInsert),
             keys_from(2, -1, 1, key_use::kReadOnly | key_use::kAccess)},
    .args = kPfmergeArgs,
    .handler = pfmerge,
};

// Converts the HyperLogLog to the dense encoding, and sets `has_changed` if it was sparse. Replies with an
// error and returns false if it is corrupt.
bool convert_to_dense(Call& call, const KeyRef& key, const Entry& entry, bool& has_changed) {
  has_changed = hll::is_sparse(hll_bytes(entry));
  if (!has_changed) return true;
  std::string bytes(hll_bytes(entry));
  if (!hll::make_dense(bytes)) {
    call.reply.error(kCorruptHllError);
    return false;
  }
  call.db().edit(key, KeyEvent::kRecounted,
                 [&](Entry* before) { return assign_bytes(key.bytes, before, bytes); });
  return true;
}

void pfdebug(Call& call) {
  const KeyRef key = call.key(2);
  const Entry* entry = call.db().find(key, Use::kChange);
  if (entry == nullptr) return call.reply.error(errors::kNoSuchHyperLogLog);
  if (!is_hyperloglog(call, *entry)) return;
  bool has_changed = false;
  if (call.is_word(1, "getreg")) {
    hll::Registers registers{};
    if (!hll::merge(registers, hll_bytes(*entry))) return call.reply.error(kCorruptHllError);
    if (!convert_to_dense(call, key, *entry, has_changed)) return;
    call.reply.array(registers.size());
    for (const std::uint8_t value : registers) call.reply.integer(value);
  } else if (call.is_word(1, "decode")) {
    if (!hll::is_sparse(hll_bytes(*entry))) return call.reply.error("ERR HLL encoding is not sparse");
    call.reply.bulk(hll::describe_runs(hll_bytes(*entry)));
  } else if (call.is_word(1, "encoding")) {
    call.reply.status(hll::is_sparse(hll_bytes(*entry)) ? "sparse" : "dense");
  } else if (call.is_word(1, "todense")) {
    if (convert_to_dense(call, key, *entry, has_changed)) call.reply.integer(has_changed ? 1 : 0);
  } else {
    call.reply.error(fmt::format("ERR Unknown PFDEBUG subcommand '{}'", errors::shown(call.arg(1))));
  }
}

constexpr ArgSpec kPfdebugArgs[] = {text_arg("subcommand"), key_arg()};
constexpr CommandSpec kPfdebug{
    .name = "PFDEBUG",
    .summary = "Inspects the internals of a HyperLogLog, for tests.",
    .complexity = "Depends on the subcommand.",
    .since = "2.8.9",
    .group = Group::kHyperLogLog,
    .arity = exactly(3),
    .flags = flag::kWrite | flag::kDenyOom | flag::kAdmin,
    .acl_also = category::kHyperLogLog,
    .keys = {key_at(2, key_use::kReadWrite | key_use::kAccess)},
    .args = kPfdebugArgs,
    .doc_flags = doc_flag::kSysCmd,
    .handler = pfdebug,
};

// Checks that the sparse and dense encodings agree, and that the estimate is close to the true cardinality.
void pfselftest(Call& call) {
  constexpr std::size_t kElements = 100'000;
  constexpr double kMaxRelativeError = 0.04;  // About five times the HyperLogLog's standard error.
  std::string sparse = hll::make();
  std::string dense = hll::make();
  if (!hll::make_dense(dense)) return call.reply.error("TESTFAILED cannot convert an empty HyperLogLog");
  for (std::size_t i = 1; i <= kElements; ++i) {
    const hll::RegisterUpdate update = hll::register_for(fmt::format("element:{}", i));
    const bool differs =
        hll::raise(sparse, update, call.db().value_rules().hll_sparse_bytes) != hll::raise(dense, update, 0);
    if (differs) return call.reply.error("TESTFAILED dense/sparse disagree");
    if ((i & (i - 1)) != 0) continue;
    hll::Registers registers{};
    hll::Registers others{};
    if (!hll::merge(registers, sparse) || !hll::merge(others, dense) || registers != others)
      return call.reply.error("TESTFAILED dense/sparse disagree");
    const auto error = std::abs(static_cast<double>(hll::estimate(registers)) - static_cast<double>(i));
    if (error > std::max(1.0, static_cast<double>(i) * kMaxRelativeError))
      return call.reply.error(fmt::format("TESTFAILED Too big error. card:{} abserr:{}", i, error));
  }
  call.reply.ok();
}

constexpr CommandSpec kPfselftest{
    .name = "PFSELFTEST",
    .summary = "Checks that HyperLogLogs work as they should.",
    .complexity = "Some seconds",
    .since = "2.8.9",
    .group = Group::kHyperLogLog,
    .arity = exactly(1),
    .flags = flag::kAdmin,
    .traits = {.skips_audit = true},
    .acl_also = category::kHyperLogLog,
    .doc_flags = doc_flag::kSysCmd,
    .handler = pfselftest,
};

}  // namespace

SpecList hyperloglog_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kPfadd, &kPfcount, &kPfmerge, &kPfdebug, &kPfselftest};
  return kSpecs;
}

}  // namespace skein
