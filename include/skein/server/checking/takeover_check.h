// Asks a running redis-server or Valkey, by commands that only read, what would not work with Skein in its
// place.
//
// Knows no socket: `Ask` sends the requests.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/resp/reply.h>

namespace skein {

struct TakeoverFindings {
  std::string server;       // "Redis 8.8.0, mode cluster"
  std::string config_file;  // on its machine; empty: none
  bool is_sentinel = false;
  std::vector<std::string> obstacles;  // would stop the start, lose data or fail clients
  std::vector<std::string> notes;
  std::vector<std::string> unchecked;  // what the server would not tell

  [[nodiscard]] std::string text() const;
  // 0: nothing is in the way. 1: something is. 2: not known.
  [[nodiscard]] int exit_code() const;
};

// Sends all requests at once, and gives a reply for each.
using AskedWords = std::vector<std::string_view>;
using Ask = std::function<Result<std::vector<Reply>>(const std::vector<AskedWords>&)>;

// Fails where the server cannot be asked at all.
[[nodiscard]] Result<TakeoverFindings> check_takeover(const Ask& ask);

}  // namespace skein
