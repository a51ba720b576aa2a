// Result<T>: a value, or why there is none.
//
// For the failures of the world (files, addresses, other programs' bytes). Shaped like
// std::expected, which this compiler does not have yet. Each layer an error crosses adds
// its own context in front.
#pragma once

#include <string>
#include <utility>
#include <variant>

#include <skein/base/assert.h>

namespace skein {

class Error {
 public:
  explicit Error(std::string message) : message_(std::move(message)) {}

  [[nodiscard]] const std::string& message() const { return message_; }

  // The same error, told from one layer further out: "context: message".
  [[nodiscard]] Error within(std::string_view context) const {
    return Error(std::string(context) + ": " + message_);
  }

 private:
  std::string message_;
};

// This uses a union, because a std::variant for each T is slow to compile.
template <typename T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)), ok_(true) {}
  Result(Error error) : error_(std::move(error)), ok_(false) {}
  Result(const Result& other) requires std::is_copy_constructible_v<T> { construct(other); }
  Result(Result&& other) noexcept { construct(std::move(other)); }
  Result& operator=(Result other) noexcept {
    destroy();
    construct(std::move(other));
    return *this;
  }
  ~Result() { destroy(); }

  [[nodiscard]] bool has_value() const { return ok_; }
  explicit operator bool() const { return has_value(); }

  T& value() & {
    SKEIN_ASSERT(has_value());
    return value_;
  }
  const T& value() const& {
    SKEIN_ASSERT(has_value());
    return value_;
  }
  T&& value() && {
    SKEIN_ASSERT(has_value());
    return std::move(value_);
  }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

  [[nodiscard]] const Error& error() const {
    SKEIN_ASSERT(!has_value());
    return error_;
  }

 private:
  template <typename Other>
  void construct(Other&& other) {
    ok_ = other.ok_;
    if (ok_) {
      ::new (static_cast<void*>(&value_)) T(std::forward<Other>(other).value_);
    } else {
      ::new (&error_) Error(std::forward<Other>(other).error_);
    }
  }
  void destroy() { ok_ ? value_.~T() : error_.~Error(); }

  union {
    T value_;
    Error error_;
  };
  bool ok_;
};

template <>
class [[nodiscard]] Result<void> {
 public:
  Result() = default;
  Result(Error error) : error_(std::move(error)), ok_(false) {}

  [[nodiscard]] bool has_value() const { return ok_; }
  explicit operator bool() const { return ok_; }
  [[nodiscard]] const Error& error() const {
    SKEIN_ASSERT(!ok_);
    return error_;
  }

 private:
  Error error_{""};
  bool ok_ = true;
};

}  // namespace skein
