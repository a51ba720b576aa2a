// The data behind ACL LOG: recently denied logins and commands, and a total count for each reason.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include <skein/base/time.h>

namespace skein {

class AclLog {
 public:
  enum class Reason : std::uint8_t { kAuth, kCommand, kKey, kChannel, kCertificate };
  enum class Context : std::uint8_t { kTopLevel, kTransaction, kScript };

  struct Refusal {
    Reason reason;
    Context context;
    std::string_view object;  // The command, key or channel that was denied.
    std::string_view user;
    std::string_view client;  // The client's description, in CLIENT LIST format.
  };
  struct Entry {
    Reason reason;
    Context context;
    std::string object;
    std::string user;
    std::string client;  // The client that was denied most recently.
    MonoTime last;
    UnixMillis created;
    UnixMillis updated;
    std::int64_t id = 0;
    std::uint64_t count = 1;
  };
  // Longer strings are truncated to bound memory use, because even unauthenticated clients can supply them.
  static constexpr std::size_t kMaxTextLength = 4096;

  // Records a denial, merging it into a recent entry if one matches. Keeps at most `max_entries` entries
  // (acllog-max-len).
  void add(const Refusal& refusal, Now now, std::size_t max_entries);
  // Returns the entries, newest first.
  [[nodiscard]] const std::deque<Entry>& entries() const { return entries_; }
  void clear() { entries_.clear(); }

  [[nodiscard]] std::uint64_t total(Reason reason) const { return totals_[static_cast<std::size_t>(reason)]; }
  void reset_totals() { totals_ = {}; }

 private:
  std::deque<Entry> entries_;
  std::array<std::uint64_t, 5> totals_{};
  std::int64_t next_id_ = 0;
};

[[nodiscard]] std::string_view name_of(AclLog::Reason reason);
[[nodiscard]] std::string_view name_of(AclLog::Context context);

}  // namespace skein
