#include <skein/pubsub/push.h>

#include <algorithm>
#include <string>
#include <utility>

#include <skein/base/text.h>
#include <skein/session/session.h>

namespace skein {

namespace {

// The size of a shared message buffer, enough for a typical pipeline of messages. One unsent message to a
// slow subscriber keeps a whole buffer allocated. That is acceptable, because the subscriber's socket buffer
// is larger still.
constexpr std::size_t kPushBufferSize = 32 * 1024 - 1;

void append_number(std::string& to, char kind, std::size_t value) {
  to += kind;
  to += Digits(static_cast<std::int64_t>(value));
  to += "\r\n";
}

// Returns an upper bound on the size of the message in RESP.
std::size_t size_of(std::initializer_list<std::string_view> elements) {
  constexpr std::size_t kHead = 24;
  std::size_t size = kHead;
  for (const std::string_view word : elements) size += kHead + word.size();
  return size;
}

}  // namespace

Pushes::Encoded Pushes::write(std::size_t form, std::initializer_list<std::string_view> elements) {
  const std::size_t size = size_of(elements);
  SharedText text = recent_[form];
  // If only `recent_` and `text` reference the buffer, all its messages have been sent and it can be reused.
  if (text.users() == 2) text.writable().clear();
  if (text.spare_capacity() < size) {
    std::string bytes;
    bytes.reserve(std::max(size, kPushBufferSize));
    text = SharedText(std::move(bytes));
    // Do not keep an oversized buffer for reuse, so that it is freed as soon as its message is sent.
    if (size <= kPushBufferSize) recent_[form] = text;
  }
  std::string& bytes = text.writable();
  const std::size_t from = bytes.size();
  append_number(bytes, form == 0 ? '*' : '>', elements.size());
  for (const std::string_view word : elements) {
    append_number(bytes, '$', word.size());
    bytes += word;
    bytes += "\r\n";
  }
  return {std::move(text), from};
}

void Pushes::send(std::span<Session* const> to, std::initializer_list<std::string_view> elements) {
  std::array<Encoded, 2> by_protocol;
  for (Session* session : to) {
    const std::size_t form = session->protocol() == 2 ? 0 : 1;
    Encoded& encoded = by_protocol[form];
    if (!encoded.text) encoded = write(form, elements);
    session->begin_push().append_shared(encoded.text, encoded.from);
  }
}

}  // namespace skein
