// Result<T>: a value, or the reason why there is none.
//
// It reports failures outside the program (files, addresses, other programs' bytes). Each layer that an error
// crosses adds its own context in front.
#pragma once

#include <expected>
#include <string>
#include <utility>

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

// A std::expected that converts from an Error. Reading the wrong alternative fails an assertion in every
// build, where std::expected would throw or have undefined behaviour.
template <typename T>
class [[nodiscard]] Result : private std::expected<T, Error> {
  using Expected = std::expected<T, Error>;

 public:
  Result(T value) : Expected(std::in_place, std::move(value)) {}
  Result(Error error) : Expected(std::unexpect, std::move(error)) {}

  using Expected::has_value;
  using Expected::operator bool;

  T& value() & {
    SKEIN_ASSERT(has_value());
    return Expected::operator*();
  }
  const T& value() const& {
    SKEIN_ASSERT(has_value());
    return Expected::operator*();
  }
  T&& value() && { return std::move(value()); }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

  [[nodiscard]] const Error& error() const {
    SKEIN_ASSERT(!has_value());
    return Expected::error();
  }
};

template <>
class [[nodiscard]] Result<void> : private std::expected<void, Error> {
 public:
  Result() = default;
  Result(Error error) : expected(std::unexpect, std::move(error)) {}

  using expected::has_value;
  using expected::operator bool;

  [[nodiscard]] const Error& error() const {
    SKEIN_ASSERT(!has_value());
    return expected::error();
  }
};

}  // namespace skein
