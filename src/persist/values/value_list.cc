// Loads and saves lists in RDB format.
#include <skein/keyspace/list_entry.h>
#include <skein/keyspace/packed/legacy.h>

#include "rdb_types.h"

namespace skein::rdb {

namespace {

// The container type of a quicklist node.
enum class Piece : std::uint8_t { kPlain = 1, kListpack = 2, kZiplist };

void push(const ValueTarget& target, Made& list, const packed::Element& element) {
  list.is_empty = false;
  if (!target.keep) return;
  packed::Element::Scratch scratch;
  ListEditor editor(target.key, list.entry.release(), *target.rules);
  editor.push(ListEditor::End::kTail, element.bytes(scratch));
  list.entry.reset(editor.entry());
}

const char* push_listpack(const ValueTarget& target, Made& list, std::string_view bytes) {
  std::string storage;
  bytes = normalize_listpack(target, bytes, storage);
  if (const char* problem = packed::check_listpack(bytes)) return problem;
  if (packed::Listpack(bytes).empty()) return nullptr;
  list.is_empty = false;
  if (!target.keep) return nullptr;
  ListEditor editor(target.key, list.entry.release(), *target.rules);
  editor.append(bytes);
  list.entry.reset(editor.entry());
  return nullptr;
}

const char* push_ziplist(const ValueTarget& target, Made& list, std::string_view bytes) {
  return packed::read_ziplist(bytes, [&](const packed::Element& element) {
    push(target, list, element);
    return nullptr;
  });
}

class ListBuilder final : public ValueBuilder {
 public:
  explicit ListBuilder(Piece piece) : pieces_are_(piece) {}
  void begin() override { list_ = {.entry = {}, .is_empty = true}; }

  const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override {
    if (index == 0) return nullptr;
    // In the listpack-based quicklist format, each node is preceded by its container type: plain or listpack.
    if (pieces_are_ == Piece::kListpack && index == 1) {
      if (part.number != 1 && part.number != 2) return "unknown list node type";
      piece_ = static_cast<Piece>(part.number);
      return nullptr;
    }
    const Piece piece = pieces_are_ == Piece::kListpack ? piece_ : pieces_are_;
    if (piece == Piece::kListpack) return push_listpack(target, list_, part.bytes);
    if (piece == Piece::kZiplist) return push_ziplist(target, list_, part.bytes);
    // A plain node holds one large element.
    if (pieces_are_ == Piece::kListpack && part.bytes.empty() && !part.integer) return "empty list node";
    push(target, list_,
         {.text = part.bytes, .number = part.integer.value_or(0), .is_number = part.integer.has_value()});
    return nullptr;
  }

  [[nodiscard]] bool is_empty() const override { return list_.is_empty; }
  OwnedEntry finish(const ValueTarget& target) override { return expiring(std::move(list_.entry), target); }

 private:
  Piece pieces_are_;
  Piece piece_ = Piece::kListpack;
  Made list_;
};

void write_piece(Encoder& encoder, std::string_view listpack) {
  encoder.length(static_cast<std::uint64_t>(Piece::kListpack));
  encoder.string(listpack);
}

// Splits a list buffer into quicklist nodes for the RDB file. An element whose trailing length field
// (backlen) is encoded differently by different servers (see listpack.h) becomes a plain node, which every
// server reads. The elements around it become listpacks.
template <typename TakeRun, typename TakePlain>
void split_into_nodes(List::Piece rest, TakeRun&& take_run, TakePlain&& take_plain) {
  std::size_t run_bytes = 0;
  std::size_t run_count = 0;
  while (run_bytes + packed::kShortestAmbiguousText < rest.elements.size()) {
    const char* at = rest.elements.data() + run_bytes;
    const std::size_t size = packed::size_at(at);
    if (const packed::Element element = packed::read_element(at); packed::has_ambiguous_backlen(element)) {
      if (run_count > 0) take_run(List::Piece{rest.elements.substr(0, run_bytes), run_count});
      take_plain(element.text);
      rest = {rest.elements.substr(run_bytes + size), rest.count - run_count - 1};
      run_bytes = run_count = 0;
    } else {
      run_bytes += size;
      ++run_count;
    }
  }
  if (rest.count > 0) take_run(rest);
}

}  // namespace

std::unique_ptr<ValueBuilder> make_list_builder() { return std::make_unique<ListBuilder>(Piece::kPlain); }
std::unique_ptr<ValueBuilder> make_list_of_ziplists_builder() {
  return std::make_unique<ListBuilder>(Piece::kZiplist);
}
std::unique_ptr<ValueBuilder> make_list_of_listpacks_builder() {
  return std::make_unique<ListBuilder>(Piece::kListpack);
}

const char* make_list_of_ziplist(const ValueTarget& target, const PartValue& ziplist, Made& into) {
  into.is_empty = true;
  const char* problem = push_ziplist(target, into, ziplist.bytes);
  into.entry = expiring(std::move(into.entry), target);
  return problem;
}

void write_list(Encoder& encoder, const Entry& entry) {
  const auto* list = static_cast<const List*>(entry.object());
  if (list == nullptr) {
    encoder.length(1);
    return write_piece(encoder, packed_bytes(entry));
  }
  std::size_t nodes = list->pieces();
  list->each_piece_above(packed::kShortestAmbiguousText, [&](const List::Piece& piece) {
    const auto count = [&](const auto&) { ++nodes; };
    split_into_nodes(piece, count, count);
    --nodes;
  });
  encoder.length(nodes);
  write_parts(encoder.deferral(), entry, list->size(), [&encoder](const ValuePart& piece) {
    const auto write_run = [&](const List::Piece& run) {
      write_piece(encoder, packed::make_listpack(run.elements, run.count));
    };
    const auto write_plain = [&](std::string_view element) {
      encoder.length(static_cast<std::uint64_t>(Piece::kPlain));
      encoder.string(element);
    };
    // A listpack would need a copy of the long element.
    if (encoder.deferral() != nullptr && piece.count == 1 && piece.bytes.size() >= PartDeferral::kLongString)
      return write_plain(packed::read_element(piece.bytes.data()).text);
    split_into_nodes({piece.bytes, piece.count}, write_run, write_plain);
  });
}

}  // namespace skein::rdb
