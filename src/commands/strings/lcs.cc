// LCS: what two strings have in common.
#include "lcs.h"

#include <algorithm>
#include <array>
#include <bit>
#include <new>

#include <skein/command/handling/options.h>
#include <skein/command/table/grammar.h>

#include "family.h"

namespace skein {

std::unique_ptr<CommonSubsequence> CommonSubsequence::find(std::string_view first, std::string_view second,
                                                           bool with_way_back) {
  std::unique_ptr<CommonSubsequence> common(new CommonSubsequence(first, second));
  if (!common->measure(with_way_back)) return nullptr;
  if (with_way_back) common->walk_back();
  return common;
}

// Computes the textbook's table of lengths with the bit-parallel method. The table has a row for each byte of
// the first string and a column for each byte of the second. Along a row the length grows by 0 or 1, so a
// cell needs one bit, and one addition derives 64 cells from the row above. The table is filled in strips of
// 64 columns, and each row's carry is kept for the next strip.
bool CommonSubsequence::measure(bool with_way_back) {
  if (first_.empty() || second_.empty()) return true;
  const std::unique_ptr<bool[]> carries(new (std::nothrow) bool[first_.size()]());
  if (carries == nullptr) return false;
  if (with_way_back) {
    drop_first_.reset(new (std::nothrow) std::uint64_t[first_.size() * ((second_.size() + 63) / 64)]);
    if (drop_first_ == nullptr) return false;
  }
  std::uint64_t* cells = drop_first_.get();
  std::array<std::uint64_t, 256> columns_of{};  // The columns of the strip in which each byte occurs.
  for (std::size_t from = 0; from < second_.size(); from += 64) {
    const std::string_view strip = second_.substr(from, 64);
    for (std::size_t j = 0; j < strip.size(); ++j)
      columns_of[static_cast<std::uint8_t>(strip[j])] |= std::uint64_t{1} << j;
    std::uint64_t flat = ~std::uint64_t{0};  // The columns in which the length does not grow.
    bool* carry = carries.get();
    for (const char byte : first_) {
      const std::uint64_t matches = flat & columns_of[static_cast<std::uint8_t>(byte)];
      const std::uint64_t sum = flat + matches + static_cast<std::uint64_t>(*carry);
      *carry++ = (matches | (flat & ~sum)) >> 63 != 0;
      flat = sum | (flat - matches);
      if (with_way_back) *cells++ = ~flat;
    }
    length_ += static_cast<std::uint32_t>(std::popcount(~flat));
    for (const char byte : strip) columns_of[static_cast<std::uint8_t>(byte)] = 0;
  }
  return true;
}

void CommonSubsequence::walk_back() {
  bool in_run = false;
  for (std::size_t i = first_.size(), j = second_.size(); i > 0 && j > 0;) {
    if (first_[i - 1] == second_[j - 1]) {
      --i;
      --j;
      const auto a = static_cast<std::int64_t>(i);
      const auto b = static_cast<std::int64_t>(j);
      if (in_run) {
        runs_.back().first_start = a;
        runs_.back().second_start = b;
      } else {
        runs_.push_back({a, a, b, b});
      }
      in_run = true;
      continue;
    }
    in_run = false;
    const std::uint64_t cells = drop_first_[(j - 1) / 64 * first_.size() + i - 1];
    ((cells >> (j - 1) % 64 & 1) != 0 ? i : j) -= 1;
  }
}

std::string CommonSubsequence::text() const {
  std::string text;
  text.reserve(length_);
  for (auto run = runs_.rbegin(); run != runs_.rend(); ++run) {
    text +=
        first_.substr(static_cast<std::size_t>(run->first_start), static_cast<std::size_t>(run->length()));
  }
  return text;
}

namespace {

constexpr ArgSpec kLcsArgs[] = {key_arg("key1"),
                                key_arg("key2"),
                                optional(word_arg("len", "LEN")),
                                optional(word_arg("idx", "IDX")),
                                optional(int_arg("len", "MINMATCHLEN")),
                                optional(word_arg("withmatchlen", "WITHMATCHLEN"))};
constexpr OptionTable kLcsOptions(kLcsArgs);

struct LcsOptions {
  bool length = false;
  bool runs = false;
  bool run_lengths = false;
  std::int64_t shortest_run = 0;
};

// Nothing after a refusal was written.
std::optional<LcsOptions> parse_lcs_options(Call& call) {
  LcsOptions options;
  Options given(call, kLcsOptions, 3);
  while (given.next()) {
    switch (given.option()) {
      case kLcsOptions["IDX"]: options.runs = true; break;
      case kLcsOptions["LEN"]: options.length = true; break;
      case kLcsOptions["WITHMATCHLEN"]: options.run_lengths = true; break;
      default: {
        const auto shortest = call.integer(given.value());
        if (!shortest) return std::nullopt;
        options.shortest_run = std::max<std::int64_t>(*shortest, 0);
      }
    }
  }
  if (given.is_refused()) return std::nullopt;
  if (options.length && options.runs) {
    call.reply.error(errors::kLcsLenAndIdx);
    return std::nullopt;
  }
  return options;
}

// The limits are those of a table with four bytes for each pair of prefixes.
bool within_limits(Call& call, std::string_view first, std::string_view second) {
  constexpr std::size_t kLongest = UINT32_MAX - 1;
  if (first.size() >= kLongest || second.size() >= kLongest) {
    call.reply.error(errors::kLcsTooLong);
    return false;
  }
  std::uint64_t table = 0;
  if (__builtin_mul_overflow((first.size() + 1) * std::uint64_t{4}, second.size() + 1, &table)) {
    call.reply.error(errors::kLcsNoMemory);
    return false;
  }
  if (table <= call.node.settings.proto_max_bulk_len) return true;
  call.reply.error(errors::kLcsTooMuchMemory);
  return false;
}

void reply_runs(Call& call, const CommonSubsequence& common, const LcsOptions& options) {
  const auto shown = [&](const CommonRun& run) { return run.length() >= options.shortest_run; };
  const auto& runs = common.runs();
  call.reply.map(2);
  call.reply.bulk("matches");
  call.reply.array(static_cast<std::size_t>(std::count_if(runs.begin(), runs.end(), shown)));
  for (const CommonRun& run : runs) {
    if (!shown(run)) continue;
    call.reply.array(options.run_lengths ? 3 : 2);
    call.reply.array(2);
    call.reply.integer(run.first_start);
    call.reply.integer(run.first_end);
    call.reply.array(2);
    call.reply.integer(run.second_start);
    call.reply.integer(run.second_end);
    if (options.run_lengths) call.reply.integer(run.length());
  }
  call.reply.bulk("len");
  call.reply.integer(common.length());
}

void lcs(Call& call) {
  const Entry* first_entry = call.db().find(call.key(1), Use::kRead);
  const Entry* second_entry = call.db().find(call.key(2), Use::kRead);
  const auto fits = [](const Entry* entry) {
    return entry == nullptr || entry->type() == ValueType::kString;
  };
  if (!fits(first_entry) || !fits(second_entry)) {
    call.reply.error(errors::kLcsNotStrings);
    return;
  }
  const auto options = parse_lcs_options(call);
  if (!options) return;
  Entry::Scratch first_scratch;
  Entry::Scratch second_scratch;
  const std::string_view first =
      first_entry != nullptr ? first_entry->bytes(first_scratch) : std::string_view{};
  const std::string_view second =
      second_entry != nullptr ? second_entry->bytes(second_scratch) : std::string_view{};
  if (!within_limits(call, first, second)) return;
  const auto common = CommonSubsequence::find(first, second, !options->length);
  if (common == nullptr) {
    call.reply.error(errors::kLcsNoMemory);
  } else if (options->runs) {
    reply_runs(call, *common, *options);
  } else if (options->length) {
    call.reply.integer(common->length());
  } else {
    call.reply.bulk(common->text());
  }
}

constexpr CommandSpec kLcs{
    .name = "LCS",
    .summary = "Computes the longest common subsequence of two strings.",
    .complexity = "O(N*M), N and M being the lengths of the strings",
    .since = "7.0.0",
    .group = Group::kString,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kString,
    .keys = {keys_from(1, 1, 1, key_use::kReadOnly | key_use::kAccess)},
    .args = kLcsArgs,
    .handler = lcs,
};

}  // namespace

SpecList string_lcs_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kLcs};
  return kSpecs;
}

}  // namespace skein
