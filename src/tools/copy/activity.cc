#include "activity.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/text.h>

#include "console.h"

namespace skein::copy {

void CommandActivity::observe(const CallCounts& counts, MonoTime now) {
  for (const auto& [name, count] : counts)
    commands_.try_emplace(name, Command{.first_count = has_observed_ ? 0 : count});
  has_observed_ = true;
  for (auto& [name, command] : commands_) {
    const auto found = counts.find(name);
    command.count = found != counts.end() ? found->second : 0;
    command.quiet.observe(command.count, false, now);
  }
}

std::vector<std::string> CommandActivity::list(milliseconds time, bool only_seen) const {
  std::vector<std::string> names;
  for (const auto& [name, command] : commands_) {
    if (command.quiet.has_lasted(time) || (only_seen && command.count == command.first_count)) continue;
    std::ranges::replace(names.emplace_back(to_upper(name)), '|', ' ');
  }
  return names;
}

void WriterSigns::observe(const CallCounts& counts, MonoTime now) {
  commands_.observe(counts, now);
  observed_at_ = now;
}

void WriterSigns::on_announced(std::string_view key, std::optional<std::size_t> digest, MonoTime now) {
  constexpr std::size_t kMostDigests = 50'000;
  const std::size_t name = std::hash<std::string_view>{}(key);
  if (digest) {
    if (digests_.size() >= kMostDigests) digests_.clear();
    const auto [known, is_new] = digests_.try_emplace(name, *digest);
    if (!is_new && std::exchange(known->second, *digest) == *digest) return;
  } else {
    digests_.erase(name);
  }
  ++changed_keys_;
  key_changed_at_ = now;
  note_name(key);
}

void WriterSigns::note_name(std::string_view key) {
  constexpr std::size_t kMostNames = 200;
  if (names_.size() < kMostNames) ++names_[show_key(key)];
}

std::string WriterSigns::take_description() {
  std::vector<std::string> keys;
  keys.reserve(names_.size());
  for (const auto& name : names_) keys.push_back(name.first);
  std::ranges::stable_sort(keys, std::greater{}, [&](const std::string& key) { return names_.at(key); });
  forget_names();
  std::vector<std::string> sentences;
  if (!keys.empty()) sentences.push_back("These keys keep changing: " + list_some(keys));
  if (const auto commands = commands_.list_seen_running(kQuietTime); !commands.empty())
    sentences.push_back("These write commands keep running: " + list_some(commands, 10));
  return fmt::format("{}", fmt::join(sentences, ". "));
}

std::string list_some(const std::vector<std::string>& items, std::size_t most) {
  const auto shown = std::span(items).first(std::min(items.size(), most));
  return fmt::format("{}{}", fmt::join(shown, ", "),
                     items.size() > most ? fmt::format(" and {} more", items.size() - most) : "");
}

}  // namespace skein::copy
