// Sends a Pub/Sub message to many clients. The message is encoded once per RESP version, into a buffer that
// the clients share.
//
// Consecutive messages are adjacent in the buffer, so a client that receives several can be sent one
// contiguous range.
#pragma once

#include <array>
#include <cstddef>
#include <initializer_list>
#include <span>
#include <string_view>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/resp/shared_text.h>

namespace skein {

class Session;

class Pushes {
 public:
  // Sends `elements` as bulk strings to each client, in an array for RESP2 and in a push message for RESP3.
  void send(std::span<Session* const> to, std::initializer_list<std::string_view> elements);

 private:
  struct Encoded {
    SharedText text;
    std::size_t from = 0;
  };
  [[nodiscard]] Encoded write(std::size_t form, std::initializer_list<std::string_view> elements);

  // The shared buffers that new messages are appended to, one for RESP2 and one for RESP3.
  std::array<SharedText, 2> recent_;
};

}  // namespace skein
