#include "file_input.h"

#include <algorithm>

#include <skein/disk/file_reader.h>

#include "dump_scanner.h"

namespace skein {

namespace {

// Opens `path` only if it is a regular file, because opening a named pipe would block, and reading a device
// may never end.
Result<FileReader> open_regular_file(const std::filesystem::path& path) {
  std::error_code error;
  if (std::filesystem::exists(path, error) && !std::filesystem::is_regular_file(path, error))
    return Error(path.string() + " is not a regular file");
  return FileReader::open(path.string());
}

}  // namespace

Result<void> read_in_chunks(const std::filesystem::path& path,
                            const std::function<Result<void>(std::string_view)>& take) {
  const auto file = open_regular_file(path);
  if (!file) return file.error();
  std::vector<char> chunk(std::size_t{1} << 20);
  for (;;) {
    const auto size = file->read_next(chunk);
    if (!size) return size.error().within(path.string());
    if (*size == 0) return {};
    if (auto taken = take({chunk.data(), *size}); !taken) return taken;
  }
}

Result<void> add_file_checksum(const std::filesystem::path& path, DumpSummary& summary) {
  return read_in_chunks(path, [&](std::string_view chunk) {
    summary.count_bytes(chunk);
    return Result<void>();
  });
}

Result<std::string> read_file_part(const std::filesystem::path& path, std::uint64_t offset,
                                   std::size_t max_bytes) {
  const auto file = open_regular_file(path);
  if (!file) return file.error();
  std::string bytes(std::min<std::uint64_t>(max_bytes, file->size()), '\0');
  const auto size = file->read_at(offset, bytes);
  if (!size) return size.error().within(path.string());
  bytes.resize(*size);
  return bytes;
}

Result<std::vector<std::string>> list_directory(const std::filesystem::path& path) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(path, error), end; !error && entry != end;
       entry.increment(error))
    names.push_back(entry->path().filename().string());
  if (error) return Error(error.message()).within("cannot read " + path.string());
  std::erase(names, "lost+found");
  std::ranges::sort(names);
  return names;
}

}  // namespace skein
