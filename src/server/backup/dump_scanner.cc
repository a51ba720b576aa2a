#include "dump_scanner.h"

#include <skein/base/checksums.h>
#include <skein/base/clock.h>
#include <skein/persist/rdb_writer.h>

namespace skein {

DumpScanner::DumpScanner(const SlotBitmap& slots, std::function<void(const Entry&, Slot)> on_key)
    : slots_(slots),
      on_key_(std::move(on_key)),
      loader_(&rules_, {.now = read_wall_clock(),
                        .allows_scraps = true,
                        .tell = {},
                        .on_entry = [this](const Entry& entry) { on_entry(entry); }}) {}

void DumpScanner::on_entry(const Entry& entry) {
  const Slot slot = slot_of_key(entry.key());
  ++(slots_.has(slot) ? keys_ : foreign_keys_);
  if (slots_.has(slot) && on_key_) on_key_(entry, slot);
}

Result<void> DumpScanner::feed(std::string_view bytes) {
  bytes_ += bytes.size();
  checksum_ = crc32c(checksum_, bytes);
  return explain(loader_.feed(bytes));
}

Result<void> DumpScanner::explain(Result<void> outcome) {
  if (!outcome && outcome.error().message().ends_with("but 'databases' is 1"))
    return Error(
        "it has keys outside database 0, which a cluster cannot hold. MOVE them to database 0, or delete them");
  return outcome;
}

const std::vector<std::string>& DumpScanner::libraries() const { return loader_.facts().functions; }

}  // namespace skein
