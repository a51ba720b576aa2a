#include <skein/keyspace/list_entry.h>

#include <memory>

namespace skein {

namespace {

// The size limit of a single-listpack list. It is small because LPUSH moves the whole listpack.
constexpr std::size_t kMaxPackedListBytes = 1024;

List::Piece piece_of(std::string_view listpack) {
  const packed::Listpack list(listpack);
  return {listpack.substr(list.begin(), list.end() - list.begin()), list.count()};
}

}  // namespace

using packed::Listpack;

void ListEditor::unpack() {
  auto list = std::make_unique<List>(List::Limits{.bytes = rules_.list_bytes,
                                                  .elements = rules_.list_elements,
                                                  .compress_depth = rules_.list_compress_depth});
  list->append(piece_of(packed_bytes(*entry_)));
  entry_ = Entry::assign_object(entry_, Encoding::kListBuffers, std::move(list), true);
}

bool ListEditor::replace_packed_at(std::size_t index, std::size_t removed, std::string_view text) {
  if (entry_ == nullptr)
    entry_ = Entry::create(key_, Encoding::kPackedList, packed::empty_listpack(), std::nullopt);
  if (list() != nullptr) return false;
  const Listpack list(packed_bytes(*entry_));
  if (list.bytes().size() + packed::element_size(text) > kMaxPackedListBytes) {
    unpack();
    return false;
  }
  packed_.clear();
  packed::append_element(packed_, text);
  const std::size_t at = index == size() ? list.end() : list.seek(static_cast<std::int64_t>(index));
  entry_ = splice(entry_, {.at = at,
                           .removed = removed > 0 ? list.next(at) - at : 0,
                           .inserted = packed_,
                           .elements = removed > 0 ? 0 : 1});
  return true;
}

void ListEditor::push(End end, std::string_view text) {
  if (entry_ == nullptr || list() == nullptr) {
    if (replace_packed_at(end == End::kHead ? 0 : size(), 0, text)) return;
  }
  list()->push(end, text);
}

void ListEditor::push_all(End end, std::span<const std::string_view> texts) {
  bool stays_packed = entry_ == nullptr || list() == nullptr;
  if (stays_packed) {
    std::size_t bytes = entry_ != nullptr ? packed_bytes(*entry_).size() : packed::empty_listpack().size();
    for (const std::string_view text : texts) bytes += packed::element_size(text);
    stays_packed = bytes <= kMaxPackedListBytes;
  }
  if (!stays_packed) {
    for (const std::string_view text : texts) push(end, text);
    return;
  }
  // A push to the head stores the elements in reverse order, as LPUSH requires.
  packed_.clear();
  for (std::size_t i = 0; i < texts.size(); ++i)
    packed::append_element(packed_, texts[end == End::kHead ? texts.size() - 1 - i : i]);
  std::size_t at = 0;
  if (entry_ != nullptr) {
    const Listpack list(packed_bytes(*entry_));
    at = end == End::kHead ? list.begin() : list.end();
  }
  entry_ = insert_elements(key_, entry_, Encoding::kPackedList, at, packed_, texts.size());
}

void ListEditor::append(std::string_view listpack) {
  const List::Piece piece = piece_of(listpack);
  if (piece.count == 0) return;
  if (entry_ == nullptr)
    entry_ = Entry::create(key_, Encoding::kPackedList, packed::empty_listpack(), std::nullopt);
  if (list() == nullptr) {
    const Listpack packed(packed_bytes(*entry_));
    if (packed.bytes().size() + piece.elements.size() <= kMaxPackedListBytes) {
      entry_ =
          splice(entry_,
                 {.at = packed.end(), .inserted = piece.elements, .elements = static_cast<int>(piece.count)});
      return;
    }
    unpack();
  }
  list()->append(piece);
}

void ListEditor::set(std::size_t index, std::string_view text) {
  if (!replace_packed_at(index, 1, text)) list()->set(index, text);
}

void ListEditor::insert(std::size_t index, std::string_view text) {
  if (!replace_packed_at(index, 0, text)) list()->insert(index, text);
}

void ListEditor::erase(std::size_t index, std::size_t count) {
  if (list() != nullptr) return list()->erase(index, count);
  const Listpack list(packed_bytes(*entry_));
  const std::size_t at = list.seek(static_cast<std::int64_t>(index));
  std::size_t end = at;
  int removed = 0;
  for (; count > 0 && end != list.end(); --count, ++removed) end = list.next(end);
  entry_ = splice(entry_, {.at = at, .removed = end - at, .elements = -removed});
}

void digest_list(const Entry& entry, ValueDigest& digest) {
  ListView(entry).each([&](std::string_view text) { digest.mix(text); });
}

}  // namespace skein
