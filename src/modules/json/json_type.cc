// The stored formats of JSON documents. Version 3 is one string of JSON text, and version 4 one string of
// CBOR. Version 2 is the text and a number, followed by two strings about a search index if that number is
// not 0.
#include <skein/base/builtin_modules.h>
#include <skein/keyspace/module_type.h>
#include <skein/modules/json/document.h>
#include <skein/modules/json/parser.h>
#include <skein/modules/json/printer.h>
#include <skein/modules/json/stream_parser.h>

namespace skein {

namespace json {
namespace {

class DocumentLoader final : public ModuleLoader {
 public:
  DocumentLoader(unsigned version, const ValueRules& rules)
      : layout_{rules.hash_seed}, is_cbor_(version == 4), expected_(version == 2 ? 2 : 1) {}

  [[nodiscard]] bool accepts_pieces() const override { return true; }

  const char* take(const ModuleItem& item) override {
    const std::size_t position = item.continues ? taken_ : taken_++;
    if (position >= expected_ ||
        item.kind != (position == 1 ? ModuleItem::Kind::kNumber : ModuleItem::Kind::kString))
      return "unexpected item in a JSON document";
    if (position == 0) return parse(item);
    if (position == 1 && item.number != 0) expected_ += 2;
    return nullptr;
  }

  const char* end() override {
    if (taken_ != expected_) return "incomplete JSON document";
    const Value root = stream_ ? stream_->root() : document_.value();
    return max_text_size(root) > kMaxTextSize && text_size(root) > kMaxTextSize
               ? "JSON document too large to be saved as text"
               : nullptr;
  }

  OwnedEntry finish(std::string_view key) override {
    return OwnedEntry(stream_ ? stream_->store(key, nullptr)
                              : store_document(key, nullptr, document_, layout_));
  }

 private:
  const char* parse(const ModuleItem& item) {
    if (!stream_ && item.continues)
      stream_ = is_cbor_ ? make_cbor_stream_parser({layout_}) : make_text_stream_parser({layout_});
    if (stream_) return stream_->feed(item.string, !item.continues);
    if (!can_allocate(kParserMemoryFactor * item.string.size())) return kNoMemoryToParse;
    return (is_cbor_ ? parse_cbor(item.string, document_)
                     : parse_text(item.string, kMaxLoadedDepth, document_))
        .error;
  }

  Layout layout_;
  bool is_cbor_;
  std::size_t expected_;
  std::size_t taken_ = 0;
  Builder document_;
  std::unique_ptr<StreamParser> stream_;  // It has the document if that arrives in pieces.
};

// The printer's buffer grows in steps, so it counts twice. Only a text that may be long is measured.
std::size_t printing_memory(const Entry& entry) {
  constexpr std::size_t kUnmeasuredText = std::size_t{1} << 20;
  const Value root = root_of(entry);
  return 2 * (max_text_size(root) <= kUnmeasuredText ? max_text_size(root) : text_size(root));
}

constexpr ModuleType kDocumentType{
    .version = 3,
    .save = [](const Entry& entry, ModuleWriter& out) { out.string(printed(root_of(entry)).text()); },
    .make_loader = [](unsigned version, const ValueRules& rules) -> std::unique_ptr<ModuleLoader> {
      return version >= 2 && version <= 4 ? std::make_unique<DocumentLoader>(version, rules) : nullptr;
    },
    .write_commands =
        [](const Entry& entry, const EmitCommand& emit) {
          emit({"JSON.SET", entry.key(), "$", printed(root_of(entry)).text()});
        },
    .digest = [](const Entry& entry, ValueDigest& digest) { digest.mix(printed(root_of(entry)).text()); },
    .save_memory = printing_memory,
};

}  // namespace
}  // namespace json

const ModuleType& json_module_type() { return json::kDocumentType; }

}  // namespace skein
