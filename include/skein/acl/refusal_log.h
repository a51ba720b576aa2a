// ACL LOG: the last logins and calls that were refused, and how many there have been.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include <skein/base/time.h>

namespace skein {

class RefusalLog {
 public:
  enum class Reason : std::uint8_t { kAuth, kCommand, kKey, kChannel, kCertificate };
  enum class Context : std::uint8_t { kTopLevel, kTransaction, kScript };

  struct Refusal {
    Reason reason;
    Context context;
    std::string_view object;  // the command, key or channel
    std::string_view user;
    std::string_view client;  // its line of CLIENT LIST
  };
  struct Entry {
    Reason reason;
    Context context;
    std::string object;
    std::string user;
    std::string client;  // of the last one
    MonoTime last;
    UnixMillis created;
    UnixMillis updated;
    std::int64_t id = 0;
    std::uint64_t count = 1;
  };
  // Texts are cut here: clients choose them, and strangers are among those.
  static constexpr std::size_t kLongestText = 4096;

  // A refusal like a recent one is counted in that one's entry. `most`: acllog-max-len.
  void add(const Refusal& refusal, Now now, std::size_t most);
  // Newest first.
  [[nodiscard]] const std::deque<Entry>& entries() const { return entries_; }
  void clear() { entries_.clear(); }

  [[nodiscard]] std::uint64_t total(Reason reason) const { return totals_[static_cast<std::size_t>(reason)]; }
  void reset_totals() { totals_ = {}; }

 private:
  std::deque<Entry> entries_;
  std::array<std::uint64_t, 5> totals_{};
  std::int64_t next_id_ = 0;
};

[[nodiscard]] std::string_view name_of(RefusalLog::Reason reason);
[[nodiscard]] std::string_view name_of(RefusalLog::Context context);

}  // namespace skein
