// Pushes for many clients: encoded once, and kept once for all of them.
//
// Pushes are written one behind the other, so that a client who is sent several in a turn is sent one piece.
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
  // Words, all as texts. An array to whom speaks RESP2, a push in RESP3.
  void send(std::span<Session* const> to, std::initializer_list<std::string_view> words);

 private:
  struct Place {
    SharedText text;
    std::size_t from = 0;
  };
  [[nodiscard]] Place write(std::size_t form, std::initializer_list<std::string_view> words);

  // By protocol: 2, 3. Where the last ones stand, and the next may.
  std::array<SharedText, 2> recent_;
};

}  // namespace skein
