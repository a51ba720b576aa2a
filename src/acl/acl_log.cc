#include <skein/acl/acl_log.h>

#include <algorithm>

namespace skein {

void AclLog::add(const Refusal& refusal, Now now, std::size_t max_entries) {
  // As in Redis, a denial is merged only with one of the 10 newest entries, and only within 60 seconds.
  constexpr std::size_t kEntriesCompared = 10;
  constexpr seconds kRecent{60};

  ++totals_[static_cast<std::size_t>(refusal.reason)];
  const auto truncated = [](std::string_view text) { return std::string(text.substr(0, kMaxTextLength)); };
  Entry entry{refusal.reason,
              refusal.context,
              truncated(refusal.object),
              truncated(refusal.user),
              truncated(refusal.client),
              now.mono,
              now.wall,
              now.wall};
  const auto end =
      entries_.begin() + static_cast<std::ptrdiff_t>(std::min(kEntriesCompared, entries_.size()));
  const auto same = std::find_if(entries_.begin(), end, [&](const Entry& old) {
    return old.reason == entry.reason && old.context == entry.context && now.mono - old.last <= kRecent &&
           old.object == entry.object && old.user == entry.user;
  });
  if (same != end) {
    entry.count += same->count;
    entry.id = same->id;
    entry.created = same->created;
    entries_.erase(same);
  } else {
    entry.id = next_id_++;
  }
  entries_.push_front(std::move(entry));
  while (entries_.size() > max_entries) entries_.pop_back();
}

std::string_view name_of(AclLog::Reason reason) {
  constexpr std::string_view kNames[] = {"auth", "command", "key", "channel", "tls-cert"};
  return kNames[static_cast<std::size_t>(reason)];
}

std::string_view name_of(AclLog::Context context) {
  constexpr std::string_view kNames[] = {"toplevel", "multi", "lua"};
  return kNames[static_cast<std::size_t>(context)];
}

}  // namespace skein
