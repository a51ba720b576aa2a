// Fuzzes the readers of a backup's manifest.json and nodes.json.
#include <set>

#include <skein/cluster/topology/slot_ranges.h>
#include <skein/tools/manifest/manifest.h>

#include "targets.h"

namespace skein::fuzz {

namespace {

void check_backup_manifest(const Result<backup::Manifest>& manifest) {
  if (!manifest) {
    const std::string& message = manifest.error().message();
    return expect(!message.empty() && message.size() < 1000, "an error has a short message");
  }
  expect(!manifest->empty(), "a manifest lists a file");
  SlotBitmap covered;
  std::set<std::string> names;
  for (const backup::ShardFile& file : *manifest) {
    expect(!file.name.empty() && file.name.find('/') == std::string::npos, "a file is inside the directory");
    expect(names.insert(file.name).second, "a file is listed once");
    expect(!file.slots.empty() && (covered & file.slots).empty(), "a file has slots of its own");
    covered = covered | file.slots;
  }
}

}  // namespace

void fuzz_backup_manifest(Input input) {
  check_backup_manifest(backup::parse_redis_manifest(text_of(input)));
  const auto manifest = backup::parse_manifest(text_of(input));
  check_backup_manifest(manifest);
  if (!manifest) return;
  const std::string text = backup::encode_manifest(*manifest, {});
  if (text.size() > backup::kMaxManifestBytes) return;
  const auto again = backup::parse_manifest(text);
  expect(again && *again == *manifest, "a written manifest can be read back");
}

}  // namespace skein::fuzz
