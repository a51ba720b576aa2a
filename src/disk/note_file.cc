#include <skein/disk/note_file.h>

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <iterator>
#include <sstream>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/checksums.h>

#include <skein/disk/descriptor.h>

namespace skein {

namespace {

constexpr std::string_view kWholeMark = "skein-note";
constexpr std::string_view kChangesMark = "skein-changes";
// Cutting a file takes ten times as long as writing over a page of it.
constexpr std::size_t kMostPadded = 8192;

}  // namespace

NoteFile::NoteFile(const std::string& path) {
  places_[0].path = path + ".pending";
  places_[1].path = path + ".pending-2";
}

std::uint64_t NoteFile::fingerprint(std::string_view content) { return crc64(0, content); }

std::optional<NoteFile::Note> NoteFile::read(std::string_view content) const {
  std::optional<Numbered> last;
  for (const Place& place : places_) {
    auto found = read(place, fingerprint(content));
    if (found && (!last || found->number > last->number)) last = std::move(found);
  }
  if (!last) return std::nullopt;
  return std::move(last->note);
}

// One line, "<mark> <number> <of the text> <followed>...", all in hexadecimal digits, then the text.
std::optional<NoteFile::Numbered> NoteFile::read(const Place& place, std::uint64_t content) {
  std::ifstream file(place.path, std::ios::binary);
  std::string line;
  if (!std::getline(file, line)) return std::nullopt;
  std::istringstream words(line);
  std::string mark;
  Numbered found;
  std::uint64_t own = 0;
  words >> mark >> std::hex >> found.number >> own;
  if (!words || (mark != kWholeMark && mark != kChangesMark)) return std::nullopt;
  found.note = {mark == kWholeMark ? Kind::kWhole : Kind::kChanges,
                {std::istreambuf_iterator<char>(file), {}}};
  if (fingerprint(found.note.text) != own) return std::nullopt;
  for (std::uint64_t followed = 0; words >> std::hex >> followed;) {
    if (followed == content) return found;
  }
  return std::nullopt;
}

Result<void> NoteFile::write(const Note& note, std::span<const std::uint64_t> follows) {
  Place& place = places_[++written_ % places_.size()];
  if (!place.descriptor.is_open())
    place.descriptor = Descriptor(open_retrying(place.path, O_RDWR | O_CREAT | O_TRUNC));
  if (!place.descriptor.is_open()) return Error(std::strerror(errno)).within(place.path);
  const auto head = [&](std::string_view text) {
    return fmt::format("{} {:x} {:016x} {:016x}\n", note.kind == Kind::kWhole ? kWholeMark : kChangesMark,
                       written_, fingerprint(text), fmt::join(follows, " "));
  };
  std::string text = note.text;
  const std::size_t size = head({}).size() + text.size();
  if (note.kind == Kind::kChanges && size < place.size && place.size <= kMostPadded)
    text.append(place.size - size, '\n');
  text.insert(0, head(text));
  // Longer old text would make it a torn one: it goes first.
  if (text.size() < place.size && ::ftruncate(place.descriptor.get(), 0) != 0)
    return Error(std::strerror(errno)).within(place.path);
  place.size = text.size();
  if (auto written = write_at(place.descriptor.get(), text, 0); !written)
    return written.error().within(place.path);
  return {};
}

void NoteFile::clear() {
  for (Place& place : places_) {
    if (place.descriptor.is_open() && std::exchange(place.size, 0) == 0) continue;
    const int failed = place.descriptor.is_open() ? ::ftruncate(place.descriptor.get(), 0)
                                                  : ::truncate(place.path.c_str(), 0);
    if (failed == 0 || errno == ENOENT) continue;
    // The note must not be found again, be it by removing its file.
    ::unlink(place.path.c_str());
    place.descriptor = {};
  }
}

}  // namespace skein
