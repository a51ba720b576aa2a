#include <skein/pubsub/push.h>

#include <algorithm>
#include <string>
#include <utility>

#include <skein/base/text.h>
#include <skein/session/session.h>

namespace skein {

namespace {

// The size of a shared message buffer, enough for a typical pipeline of messages. A slow subscriber can pin a
// whole buffer with one pending message, but its socket buffer already holds more than that.
constexpr std::size_t kRoom = 32 * 1024 - 1;

void append_number(std::string& to, char kind, std::size_t value) {
  to += kind;
  to += Digits(static_cast<std::int64_t>(value));
  to += "\r\n";
}

// Returns an upper bound on the size of the message in RESP.
std::size_t size_of(std::initializer_list<std::string_view> words) {
  constexpr std::size_t kHead = 24;
  std::size_t size = kHead;
  for (const std::string_view word : words) size += kHead + word.size();
  return size;
}

}  // namespace

Pushes::Place Pushes::write(std::size_t form, std::initializer_list<std::string_view> words) {
  const std::size_t size = size_of(words);
  SharedText text = recent_[form];
  // If only `recent_` and `text` reference the buffer, all its messages have been sent and it can be reused.
  if (text.users() == 2) text.writable().clear();
  if (text.spare_capacity() < size) {
    std::string bytes;
    bytes.reserve(std::max(size, kRoom));
    text = SharedText(std::move(bytes));
    // Do not keep an oversized buffer for reuse, so that it is freed as soon as its message is sent.
    if (size <= kRoom) recent_[form] = text;
  }
  std::string& bytes = text.writable();
  const std::size_t from = bytes.size();
  append_number(bytes, form == 0 ? '*' : '>', words.size());
  for (const std::string_view word : words) {
    append_number(bytes, '$', word.size());
    bytes += word;
    bytes += "\r\n";
  }
  return {std::move(text), from};
}

void Pushes::send(std::span<Session* const> to, std::initializer_list<std::string_view> words) {
  std::array<Place, 2> places;
  for (Session* session : to) {
    const std::size_t form = session->protocol() == 2 ? 0 : 1;
    Place& place = places[form];
    if (!place.text) place = write(form, words);
    session->begin_push().append_shared(place.text, place.from);
  }
}

}  // namespace skein
