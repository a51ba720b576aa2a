#include "content_checksum.h"

#include <skein/append_only/key_commands.h>
#include <skein/base/checksums.h>

namespace skein {

namespace {

// Hashes the commands that recreate one key. The checksums of set members and hash fields are summed, so that
// their order does not matter. All other commands are hashed in sequence.
struct KeyChecksum final : append_only::CommandSink {
  using Texts = std::span<const std::string_view>;

  static std::uint64_t chain(std::uint64_t hash, Texts texts) {
    for (const std::string_view text : texts) hash = crc64(hash + text.size() + 1, text);
    return hash;
  }

  void write_command(Texts command) override {
    const std::string_view name = command[0];
    if (name == "SADD" || name == "HSET") {
      const std::size_t width = name == "SADD" ? 1 : 2;
      for (std::size_t i = 2; i < command.size(); i += width) sum += chain(0, command.subspan(i, width));
    } else if (name == "HPEXPIREAT") {
      sum += chain(0, command);
    } else if (name != "RESTORE") {
      // Leave out a stream's RESTORE command, which holds the consumers' idle times, and XGROUP's ENTRIESREAD
      // option, because an AOF does not preserve those values.
      sum = chain(sum, name == "XGROUP" ? command.first(5) : command);
    }
  }

  std::uint64_t sum = 0;
};

}  // namespace

Result<std::uint64_t> content_checksum(RestoreSource& source, const RestoreOptions& options) {
  const auto no_progress = [](std::uint64_t) {};
  std::uint64_t sum = 0;
  const auto add_key = [&](int db, const Entry& entry) {
    KeyChecksum key;
    append_only::write_key_commands(entry, {.avoids_restore = true}, key);
    if (!entry.expired_at(options.began)) sum += crc64(key.sum + static_cast<std::uint64_t>(db), entry.key());
    return Result<void>();
  };
  const auto read = source.read_keys(options, no_progress, add_key);
  source.release_memory();
  if (!read) return read.error();
  for (const std::string& library : source.summary().libraries) sum += crc64(0, library);
  return sum;
}

}  // namespace skein
