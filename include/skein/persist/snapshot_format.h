// The two halves of a format in which a background snapshot is written. A KeyEncoder turns keys into chunks
// on the main thread, and a ChunkWriter turns the chunks into the final bytes on another thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include <skein/base/memory.h>
#include <skein/base/result.h>
#include <skein/keyspace/value_parts.h>
#include <skein/persist/byte_sink.h>

namespace skein {

// Encoded keys of one database, or a part of one such key.
struct SnapshotChunk {
  // An RDB string that is worth compressing. Its length header starts at `at`, and its bytes end at `end`.
  struct Compressible {
    std::size_t at;
    std::size_t size;
    std::size_t end;
  };

  std::string bytes{};
  std::vector<Compressible> compressible{};
  // If this is not 0, the chunk holds only the next bytes of a string of this size.
  std::size_t long_string = 0;
  int db = 0;

  [[nodiscard]] std::size_t memory() const {
    return sizeof *this + allocation_size(bytes.capacity() + 1) +
           allocation_size(compressible.capacity() * sizeof(Compressible));
  }
};

class KeyEncoder {
 public:
  virtual ~KeyEncoder() = default;
  virtual void encode(const Entry& entry) = 0;
  // While this is not null, it gets the parts of values and long strings. Its callbacks append the parts
  // later.
  virtual void set_deferral(PartDeferral* deferral) = 0;
  // Returns the number of bytes that take() would return.
  [[nodiscard]] virtual std::size_t size() const = 0;
  [[nodiscard]] virtual SnapshotChunk take() = 0;
};

// It does not refer to the keyspace. The first error of the sink ends the output.
class ChunkWriter {
 public:
  virtual ~ChunkWriter() = default;
  // Starts the output. The sink must outlive the other calls.
  virtual void begin(ByteSink& sink) = 0;
  // `may_compress` is false while there is no time for that.
  [[nodiscard]] virtual Result<void> write(const SnapshotChunk& chunk, bool may_compress) = 0;
  // Returns the size of what has been kept from earlier chunks, if that can be much.
  [[nodiscard]] virtual std::size_t memory() const { return 0; }
  // Writes the end marker. Only a complete snapshot may get one.
  [[nodiscard]] virtual Result<void> finish() = 0;
};

struct SnapshotFormat {
  std::unique_ptr<KeyEncoder> keys;
  std::unique_ptr<ChunkWriter> writer;
};

}  // namespace skein
