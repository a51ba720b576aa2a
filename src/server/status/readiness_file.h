// Publishes the server's readiness in an anonymous memory file, which packaging/container/skein-healthcheck
// finds under /proc/<pid>/fd. This needs no port, password, certificate or writable directory.
//
// The file has one line: a counter and the name of the readiness. A counter that stands still shows that the
// event loop is blocked.
#pragma once

#include <cstdint>

#include <skein/base/result.h>
#include <skein/disk/descriptor.h>

#include "readiness.h"

namespace skein {

class ReadinessFile {
 public:
  ~ReadinessFile();

  // Creates the memory file. Call it at most once. `publish` does nothing until the file exists.
  [[nodiscard]] Result<void> create();
  // Writes the state and increments the counter, without making a system call.
  void publish(Readiness readiness);

 private:
  Descriptor descriptor_;
  char* line_ = nullptr;  // Points to the memory mapping of the file.
  std::uint32_t counter_ = 0;
};

}  // namespace skein
