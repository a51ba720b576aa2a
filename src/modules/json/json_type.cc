// The stored formats of JSON documents. Version 3 is one string of JSON text, and version 4 one string of
// CBOR. Version 2 is the text and a number, followed by two strings about a search index if that number is
// not 0.
#include <skein/base/builtin_modules.h>
#include <skein/keyspace/module_type.h>
#include <skein/modules/json/document.h>
#include <skein/modules/json/parser.h>
#include <skein/modules/json/printer.h>

namespace skein {

namespace json {
namespace {

class DocumentLoader final : public ModuleLoader {
 public:
  explicit DocumentLoader(unsigned version) : is_cbor_(version == 4), expected_(version == 2 ? 2 : 1) {}

  const char* take(const ModuleItem& item) override {
    const std::size_t position = taken_++;
    if (position >= expected_ ||
        item.kind != (position == 1 ? ModuleItem::Kind::kNumber : ModuleItem::Kind::kString))
      return "unexpected item in a JSON document";
    if (position == 0 && !can_allocate(kParserMemoryFactor * item.string.size()))
      return "not enough memory to parse a JSON document";
    if (position == 0)
      return (is_cbor_ ? parse_cbor(item.string, document_)
                       : parse_text(item.string, kMaxLoadedDepth, document_))
          .error;
    if (position == 1 && item.number != 0) expected_ += 2;
    return nullptr;
  }

  const char* end() override {
    if (taken_ != expected_) return "incomplete JSON document";
    const Value root = document_.value();
    return max_text_size(root) > kMaxTextSize && text_size(root) > kMaxTextSize
               ? "JSON document too large to be saved as text"
               : nullptr;
  }

  OwnedEntry finish(std::string_view key, const ValueRules& rules) override {
    return OwnedEntry(store_document(key, nullptr, document_, {rules.hash_seed}));
  }

 private:
  bool is_cbor_;
  std::size_t expected_;
  std::size_t taken_ = 0;
  Builder document_;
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
    .make_loader = [](unsigned version) -> std::unique_ptr<ModuleLoader> {
      return version >= 2 && version <= 4 ? std::make_unique<DocumentLoader>(version) : nullptr;
    },
    .write_commands =
        [](const Entry& entry, const EmitCommand& emit) {
          emit({"JSON.SET", entry.key(), "$", printed(root_of(entry)).text()});
        },
    .digest = [](const Entry& entry, ValueDigest& digest) { digest.mix(printed(root_of(entry)).text()); },
    .save_memory = printing_memory,
    .load_memory_factor = kParserMemoryFactor,
};

}  // namespace
}  // namespace json

const ModuleType& json_module_type() { return json::kDocumentType; }

}  // namespace skein
