// Which replies have to wait until a file has what they tell of: under `appendfsync always`, while
// another thread writes, or when nothing can be written.
#pragma once

#include <skein/base/ids.h>

namespace skein {

class Session;
struct Prepared;

class FileGuard {
 public:
  virtual ~FileGuard() = default;
  // Whether the client has written, or been shown by `request`, what may still be lost. Null: nobody knows
  // any more what it asked for.
  [[nodiscard]] virtual bool shows_unsafe(const Session& session, const Prepared* request) const = 0;
  // Whether anything that was written may still be lost.
  [[nodiscard]] virtual bool is_behind() const = 0;
  // Where the stream ends by now: once the file is safe up to there the reply may leave.
  [[nodiscard]] virtual ReplOffset end_of_stream() const = 0;
};

}  // namespace skein
