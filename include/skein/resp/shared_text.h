// A reference-counted buffer for a message that is sent to many clients.
//
// Bytes that are shared never change or move. More messages may be appended within the spare capacity, so
// that a client that receives them all gets one contiguous range. The reference count is not thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

namespace skein {

class SharedText {
 public:
  SharedText() = default;
  explicit SharedText(std::string text) : body_(new Body{std::move(text), 1}) {}
  SharedText(const SharedText& other) : body_(other.body_) {
    if (body_ != nullptr) ++body_->users;
  }
  SharedText(SharedText&& other) noexcept : body_(std::exchange(other.body_, nullptr)) {}
  SharedText& operator=(SharedText other) noexcept {
    std::swap(body_, other.body_);
    return *this;
  }
  ~SharedText() {
    if (body_ != nullptr && --body_->users == 0) delete body_;
  }

  [[nodiscard]] explicit operator bool() const { return body_ != nullptr; }
  // The string stays valid while any reference to it exists. This object must not be null.
  [[nodiscard]] const std::string& text() const { return body_->text; }
  // Returns how many bytes can be appended without reallocating.
  [[nodiscard]] std::size_t spare_capacity() const {
    return body_ != nullptr ? body_->text.capacity() - body_->text.size() : 0;
  }
  // The caller may append up to spare_capacity() bytes. It may replace the contents only if it holds the only
  // reference.
  [[nodiscard]] std::string& writable() { return body_->text; }
  [[nodiscard]] std::size_t users() const { return body_ != nullptr ? body_->users : 0; }

 private:
  struct Body {
    std::string text;
    std::size_t users;
  };
  Body* body_ = nullptr;
};

}  // namespace skein
