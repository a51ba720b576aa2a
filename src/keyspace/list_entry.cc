#include <skein/keyspace/list_entry.h>

#include <algorithm>
#include <array>
#include <memory>

namespace skein {

namespace {

// The size limit of a single-listpack list. It is small because LPUSH moves the whole listpack.
constexpr std::size_t kMaxPackedListBytes = 2048;
// A List becomes a listpack again at this size. The margin keeps a list from converting back and forth.
constexpr std::size_t kRepackedListBytes = 1536;

}  // namespace

std::vector<std::size_t> ListView::find(std::string_view text, const ListSearch::Options& options) const {
  ListSearch search(text, size(), options);
  const std::size_t pieces = list_ != nullptr ? list_->pieces() : 1;
  for (std::size_t i = 0; i < pieces; ++i) {
    if (!search.scan(list_ != nullptr ? list_->piece(options.backwards ? pieces - 1 - i : i) : packed_))
      break;
  }
  return search.take_indexes();
}

void ListEditor::unpack() {
  auto list = std::make_unique<List>(List::Limits{.bytes = rules_.list_bytes,
                                                  .elements = rules_.list_elements,
                                                  .compress_depth = rules_.list_compress_depth});
  if (entry_ == nullptr) {
    entry_ = Entry::create_object(key_, Encoding::kListBuffers, std::move(list), std::nullopt);
    return;
  }
  list->append(ListPiece::of(packed_bytes(*entry_)));
  entry_ = Entry::assign_object(entry_, Encoding::kListBuffers, std::move(list), true);
}

void ListEditor::pack_if_short() {
  if (list()->pieces() != 1) return;
  const ListPiece piece = list()->piece(0);
  if (piece.elements.size() > kRepackedListBytes) return;
  entry_ =
      Entry::assign(entry_, Encoding::kPackedList, packed::make_listpack(piece.elements, piece.count), true);
}

std::size_t ListEditor::packed_space() const {
  return kMaxPackedListBytes - (entry_ != nullptr ? entry_->size() : packed::kEmptyListpack);
}

void ListEditor::replace_packed(std::size_t index, std::size_t removed, const ListPiece& inserted) {
  if (entry_ == nullptr) {
    entry_ = insert_elements(key_, nullptr, Encoding::kPackedList, 0, inserted.elements, inserted.count);
    return;
  }
  const std::string_view listpack = packed_bytes(*entry_);
  const ListPiece piece = ListPiece::of(listpack);
  index = std::min(index, piece.count);
  removed = std::min(removed, piece.count - index);
  const std::string_view old = piece.range(index, removed);
  entry_ = splice(entry_, {.at = static_cast<std::size_t>(old.data() - listpack.data()),
                           .removed = old.size(),
                           .inserted = inserted.elements,
                           .elements = static_cast<int>(inserted.count) - static_cast<int>(removed)});
}

bool ListEditor::try_packed(std::size_t index, std::size_t removed, std::span<const std::string_view> texts,
                            bool reverses) {
  if (list() != nullptr) return false;
  std::array<char, kMaxPackedListBytes> encoded;
  const std::size_t space = packed_space();
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < texts.size(); ++i) {
    const std::string_view text = texts[reverses ? texts.size() - 1 - i : i];
    const std::size_t size = packed::element_size(text);
    if (bytes + size > space) {
      unpack();
      return false;
    }
    packed::write_element(encoded.data() + bytes, text);
    bytes += size;
  }
  replace_packed(index, removed, {{encoded.data(), bytes}, texts.size()});
  return true;
}

void ListEditor::push_all(End end, std::span<const std::string_view> texts) {
  const bool to_head = end == End::kHead;
  if (!try_packed(to_head ? 0 : SIZE_MAX, 0, texts, to_head)) list()->push_all(end, texts);
}

void ListEditor::append(std::string_view listpack) {
  const ListPiece piece = ListPiece::of(listpack);
  if (piece.count == 0) return;
  if (list() == nullptr) {
    if (piece.elements.size() <= packed_space()) return replace_packed(SIZE_MAX, 0, piece);
    unpack();
  }
  list()->append(piece);
}

void ListEditor::set(std::size_t index, std::string_view text) {
  if (!try_packed(index, 1, {&text, 1})) list()->set(index, text);
}

void ListEditor::insert(std::size_t index, std::string_view text) {
  if (!try_packed(index, 0, {&text, 1})) list()->insert(index, text);
}

void ListEditor::erase(std::size_t index, std::size_t count) {
  if (list() == nullptr) return replace_packed(index, count, {});
  list()->erase(index, count);
  pack_if_short();
}

void ListEditor::erase_all(std::span<const std::size_t> indexes) {
  if (indexes.back() - indexes.front() + 1 == indexes.size()) return erase(indexes.front(), indexes.size());
  if (list() != nullptr) {
    list()->erase_all(indexes);
    return pack_if_short();
  }
  const ListPiece piece = ListPiece::of(packed_bytes(*entry_));
  const std::size_t kept =
      erase_elements(entry_->mutable_bytes() + packed::kListpackHeader, piece, indexes, 0);
  entry_ = splice(entry_, {.at = packed::kListpackHeader + kept,
                           .removed = piece.elements.size() - kept,
                           .elements = -static_cast<int>(indexes.size())});
}

void digest_list(const Entry& entry, ValueDigest& digest) {
  ListView(entry).each([&](std::string_view text) { digest.mix(text); });
}

}  // namespace skein
