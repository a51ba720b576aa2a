// Where an encoder's bytes go: a file, a pipe, a string.
#pragma once

#include <string_view>
#include <utility>

#include <skein/base/result.h>

namespace skein {

class ByteSink {
 public:
  virtual ~ByteSink() = default;
  // All of it or an error; called with pieces of some 64 KiB, so it need not buffer.
  virtual Result<void> write(std::string_view bytes) = 0;
};

template <typename Write>
class CallbackSink final : public ByteSink {
 public:
  explicit CallbackSink(Write callback) : callback_(std::move(callback)) {}
  Result<void> write(std::string_view bytes) override { return callback_(bytes); }

 private:
  Write callback_;
};

}  // namespace skein
