#include <skein/keyspace/set_algebra.h>

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include <skein/keyspace/member_lookup.h>
#include <skein/keyspace/set_entry.h>
#include <skein/keyspace/zset_entry.h>

#include "distinct_members.h"

namespace skein {

namespace {

constexpr std::size_t kAlgebraBatch = 256;

// Tests membership in an intset, for numbers that are looked up in ascending order.
class IntsetCursor {
 public:
  explicit IntsetCursor(std::string_view bytes) : set_(bytes) {}

  [[nodiscard]] bool has(std::int64_t number) {
    constexpr std::size_t kLinearSteps = 8;
    if (at_ + kLinearSteps < set_.count() && set_.at(at_ + kLinearSteps) < number)
      at_ = set_.find(number).index;
    for (; at_ < set_.count(); ++at_) {
      if (const std::int64_t there = set_.at(at_); there >= number) return there == number;
    }
    return false;
  }

 private:
  packed::Intset set_;
  std::size_t at_ = 0;  // All elements before this index are smaller than the last number looked up.
};

// Merges in pairs, so that each number is copied a logarithmic number of times.
std::vector<std::int64_t> unite_intsets(std::span<const SetOperand> operands) {
  if (operands.size() == 1) {
    const packed::Intset set(packed_bytes(*operands[0].entry));
    std::vector<std::int64_t> numbers(set.count());
    for (std::size_t i = 0; i < numbers.size(); ++i) numbers[i] = set.at(i);
    return numbers;
  }
  const auto left = unite_intsets(operands.first(operands.size() / 2));
  const auto right = unite_intsets(operands.subspan(operands.size() / 2));
  std::vector<std::int64_t> both(left.size() + right.size());
  both.erase(std::set_union(left.begin(), left.end(), right.begin(), right.end(), both.begin()), both.end());
  return both;
}

std::size_t count_members(const Entry& entry) {
  return entry.type() == ValueType::kSet ? SetView(entry).size() : ZsetView(entry).size();
}

}  // namespace

SetOperand::SetOperand(const Entry* value)
    : entry(value), size(value != nullptr ? count_members(*value) : 0) {}

SetAlgebra::SetAlgebra(SetOperation operation, std::vector<SetOperand> operands, std::uint64_t hash_seed,
                       Aggregate aggregate)
    : operation_(operation), operands_(std::move(operands)), hash_seed_(hash_seed), aggregate_(aggregate) {
  const bool subtracts = operation == SetOperation::kDiff;
  const Entry* const first = operands_[0].entry;
  const bool lacks_key =
      std::erase_if(operands_, [](const SetOperand& one) { return one.entry == nullptr; }) > 0;
  const auto is_first = [first](const SetOperand& one) { return one.entry == first; };
  // A difference is empty if its first key is missing or is subtracted from itself.
  if (subtracts ? std::count_if(operands_.begin(), operands_.end(), is_first) != 1
                : lacks_key && operation == SetOperation::kInter) {
    operands_.clear();
    return;
  }
  // As in Redis, scores are aggregated from the smallest operand to the largest, which affects rounding. A
  // difference probes the largest first, because it is the most likely to have a member.
  const auto is_before = [subtracts](const SetOperand& a, const SetOperand& b) {
    return subtracts ? a.size > b.size : a.size < b.size;
  };
  const auto from = operands_.begin() + (subtracts ? 1 : 0);
  if (!std::is_sorted(from, operands_.end(), is_before)) std::stable_sort(from, operands_.end(), is_before);
}

double SetAlgebra::weighted(const SetOperand& operand, double score) const {
  return aggregate_ == Aggregate::kCount ? operand.weight : operand.weight * score;
}

double SetAlgebra::aggregated(double a, double b) const {
  if (aggregate_ == Aggregate::kMin) return std::min(a, b);
  if (aggregate_ == Aggregate::kMax) return std::max(a, b);
  const double sum = a + b;
  return std::isnan(sum) ? 0 : sum;
}

void SetAlgebra::read(const SetOperand& operand, std::size_t wanted, const TakeBatch& take) {
  const bool is_packed = operand.entry->object() == nullptr;
  batch_.reserve(std::min(operand.size, kAlgebraBatch));
  wanted = std::min(wanted, kAlgebraBatch);
  const auto add = [&](std::string_view member, double score) {
    // The views format an integer into a temporary buffer. Its sign and digits all sort before ':'.
    if (is_packed && !member.empty() && member[0] < ':') member = arena_.add(member);
    // As in Redis, a weighted score of NaN becomes 0 here, but not in probe().
    score = weighted(operand, score);
    batch_.emplace_back() = {std::isnan(score) ? 0 : score, member};
  };
  const auto flush = [&] {
    wanted = std::min(wanted + wanted / 4 + 1, kAlgebraBatch);
    const bool continues = take(batch_);
    batch_.clear();
    return continues;
  };
  if (operand.entry->type() == ValueType::kZset) {
    const ZsetView set(*operand.entry);
    for (std::size_t rank = 0; rank < operand.size;) {
      set.walk(rank, wanted, false, add);
      rank += wanted;
      if (!flush()) break;
    }
    return;
  }
  SetView(*operand.entry).each_while([&](std::string_view member) {
    add(member, 1);
    return batch_.size() < wanted || flush();
  });
  if (!batch_.empty()) flush();
}

void SetAlgebra::probe(std::span<const SetOperand> others, std::size_t wanted, const TakeBatch& take) {
  std::vector<MemberLookup> lookups;
  lookups.reserve(others.size());
  read(operands_[0], wanted, [&](std::span<ScoredMember> batch) {
    for (std::size_t other = 0; other < others.size() && !batch.empty(); ++other) {
      if (other == lookups.size()) lookups.emplace_back(*others[other].entry);
      std::size_t kept = 0;
      const auto filter = [&](std::size_t i, std::optional<double> score) {
        if (score.has_value() == (operation_ == SetOperation::kDiff)) return;
        ScoredMember& one = batch[kept++] = batch[i];
        if (score) one.score = aggregated(one.score, weighted(others[other], *score));
      };
      lookups[other].find_each(
          batch.size(), [&](std::size_t i) { return batch[i].member; }, filter);
      batch = batch.first(kept);
    }
    return take(batch);
  });
}

std::vector<ScoredMember> SetAlgebra::unite() {
  std::size_t total = 0;
  for (const SetOperand& operand : operands_) total += operand.size;
  // The total would be far too much for many operands that overlap.
  DistinctMembers distinct(hash_seed_, std::min(total, 2 * operands_.back().size + 8000));
  const TakeBatch add = [&](std::span<ScoredMember> batch) {
    distinct.add_all(batch, [&](ScoredMember& existing, const ScoredMember& repeated) {
      existing.score = aggregated(existing.score, repeated.score);
    });
    return true;
  };
  for (const SetOperand& operand : operands_) {
    const std::size_t before = distinct.size();
    const auto start = arena_.position();
    read(operand, SIZE_MAX, add);
    // A command can name one key many times, so the copies of its members must not accumulate.
    if (distinct.size() == before) arena_.rewind(start);
  }
  return std::move(distinct).take();
}

// Probing an operand costs one lookup per member of the first operand. Iterating over it costs one lookup per
// member of its own, after the first operand has been indexed once.
std::span<const SetOperand> SetAlgebra::small_subtrahends() const {
  if (operation_ != SetOperation::kDiff) return {};
  const std::size_t probes = operands_[0].size;
  std::size_t first = operands_.size();
  std::size_t saved = 0;
  while (operands_[first - 1].size < probes) saved += probes - operands_[--first].size;
  return std::span(operands_).subspan(saved > 2 * probes ? first : operands_.size());
}

void SetAlgebra::subtract(std::span<const SetOperand> others, std::vector<ScoredMember>& from) {
  DistinctMembers distinct(hash_seed_, from.size());
  distinct.add_all(from, [](const ScoredMember&, const ScoredMember&) {});
  std::size_t left = from.size();
  // NaN is never a score, so it can mark the removed members.
  const TakeBatch mark = [&](std::span<ScoredMember> batch) {
    for (const ScoredMember& one : batch) {
      ScoredMember* const found = distinct.find(one.member);
      if (found != nullptr && !std::isnan(std::exchange(found->score, std::nan("")))) --left;
    }
    return left > 0;
  };
  const auto start = arena_.position();
  for (std::size_t i = 0; i < others.size() && left > 0; ++i) {
    read(others[i], SIZE_MAX, mark);
    arena_.rewind(start);
  }
  from = std::move(distinct).take();
  std::erase_if(from, [](const ScoredMember& one) { return std::isnan(one.score); });
}

std::vector<ScoredMember> SetAlgebra::members() {
  if (operands_.empty()) return {};
  if (operation_ == SetOperation::kUnion && operands_.size() > 1) return unite();
  const auto small = small_subtrahends();
  std::vector<ScoredMember> result;
  result.reserve(std::min<std::size_t>(operands_[0].size, 65536));
  probe(std::span(operands_).subspan(1, operands_.size() - 1 - small.size()), SIZE_MAX,
        [&](std::span<ScoredMember> batch) {
          result.insert(result.end(), batch.begin(), batch.end());
          return true;
        });
  if (!small.empty()) subtract(small, result);
  return result;
}

std::optional<std::vector<std::int64_t>> SetAlgebra::integers(std::size_t limit) const {
  const auto is_intset = [](const SetOperand& one) { return one.entry->encoding() == Encoding::kIntset; };
  if (operands_.empty() || !std::all_of(operands_.begin(), operands_.end(), is_intset)) return std::nullopt;
  if (operation_ == SetOperation::kUnion) return unite_intsets(operands_);
  const auto small = small_subtrahends();
  const std::string merged = small.empty() ? std::string() : packed::make_intset(unite_intsets(small));
  std::vector<IntsetCursor> others;
  for (std::size_t i = 1; i < operands_.size() - small.size(); ++i)
    others.emplace_back(packed_bytes(*operands_[i].entry));
  if (!small.empty()) others.emplace_back(merged);
  const packed::Intset first(packed_bytes(*operands_[0].entry));
  std::vector<std::int64_t> result;
  result.reserve(std::min(first.count(), limit));
  for (std::size_t i = 0; i < first.count() && result.size() < limit; ++i) {
    const std::int64_t number = first.at(i);
    auto other = others.begin();
    while (other != others.end() && other->has(number) == (operation_ == SetOperation::kInter)) ++other;
    if (other == others.end()) result.push_back(number);
  }
  return result;
}

std::size_t SetAlgebra::count(std::size_t limit) {
  if (operands_.empty()) return 0;
  if (const auto numbers = integers(limit)) return numbers->size();
  std::size_t found = 0;
  probe(std::span(operands_).subspan(1), limit, [&](std::span<ScoredMember> batch) {
    found += batch.size();
    return found < limit;
  });
  return std::min(found, limit);
}

}  // namespace skein
