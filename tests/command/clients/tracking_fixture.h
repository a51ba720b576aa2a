// A client that caches what it reads, for the tests of CLIENT TRACKING.
#pragma once

#include "fixture.h"

namespace skein {

// As it comes to a client that speaks RESP3.
inline std::string invalidated(const std::vector<std::string>& keys) {
  return ">2\r\n" + bulk("invalidate") + bulks(keys);
}
inline const std::string kAllInvalidated = ">2\r\n" + bulk("invalidate") + "_\r\n";

// As it comes in RESP2, to another client.
inline std::string message_of(const std::string& keys) {
  return "*3\r\n" + bulk("message") + bulk("__redis__:invalidate") + keys;
}

inline std::string tracking_info(const std::vector<std::string>& flags, std::int64_t redirect,
                                 const std::vector<std::string>& prefixes) {
  return "*6\r\n" + bulk("flags") + bulks(flags) + bulk("redirect") + integer(redirect) + bulk("prefixes") +
         bulks(prefixes);
}

class ClientTracking : public CommandTest {
 protected:
  ClientTracking() { reader.run("HELLO", "3"); }

  template <typename... Options>
  std::string track(const Options&... options) {
    return reader.run("CLIENT", "TRACKING", "ON", options...);
  }
  // What has been noted in the turn, for those who are told of prefixes.
  std::string told_at_end_of_turn() {
    tracking.send_broadcasts();
    return reader.take_output();
  }
  std::string stats_line(std::string_view section, std::string_view field) {
    const std::string info = run("INFO", section);
    const std::size_t at = info.find(fmt::format("\r\n{}:", field));
    return at == std::string::npos ? "" : info.substr(at + 2, info.find("\r\n", at + 2) - at - 2);
  }

  BedClient& reader = connect();
};

}  // namespace skein
