#include "unsupported_data.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "rdb_refusals.h"

namespace skein::rdb {

namespace {

std::string count_keys(std::uint64_t keys, std::string_view first) {
  return keys == 1 ? fmt::format("1 key ({})", first) : fmt::format("{} keys (the first is {})", keys, first);
}

}  // namespace

void Unsupported::add_key(std::uint64_t offset, std::string_view key, const std::string& kind) {
  const std::string shown = show_key(key);
  if (count_ == 0) {
    first_at_ = offset;
    first_ = fmt::format("key {} is {}", shown, kind);
  }
  count_in(kind, shown);
}

void Unsupported::add_record(std::uint64_t offset, const std::string& what) {
  if (count_ == 0) {
    first_at_ = offset;
    first_ = "there is " + what;
  }
  count_in(what, "");
}

void Unsupported::count_in(const std::string& name, const std::string& shown_key) {
  ++count_;
  if (const auto known = std::ranges::find(kinds_, name, &Kind::name); known != kinds_.end()) {
    ++known->count;
  } else if (kinds_.size() < kMaxKinds) {
    kinds_.push_back({name, shown_key, 1});
  }
}

std::string Unsupported::summary() const {
  std::vector<std::string> parts;
  std::uint64_t others = count_;
  for (const Kind& kind : kinds_) {
    parts.push_back(kind.first_key.empty() ? kind.name
                                           : count_keys(kind.count, kind.first_key) + " " + kind.name);
    others -= kind.count;
  }
  if (others > 0) parts.push_back(fmt::format("{} of other kinds", others));
  return fmt::to_string(fmt::join(parts, "; "));
}

void LossCounts::add(Losses losses, std::string_view key) {
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    if (losses.has(static_cast<Loss>(i)) && counts_[i].keys++ == 0) counts_[i].first_key = show_key(key);
  }
}

std::vector<std::string> LossCounts::lines() const {
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    if (counts_[i].keys > 0)
      lines.push_back(
          fmt::format("{}: {}", count_keys(counts_[i].keys, counts_[i].first_key), kLossMessages[i]));
  }
  return lines;
}

}  // namespace skein::rdb
