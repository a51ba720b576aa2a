// Fuzzes the loaders of JSON documents, and the parser and evaluator of JSON paths.
#include <nlohmann/json.hpp>

#include <skein/base/builtin_modules.h>
#include <skein/keyspace/module_type.h>
#include <skein/modules/json/evaluator.h>
#include <skein/modules/json/parser.h>
#include <skein/modules/json/printer.h>
#include <skein/modules/json/stream_parser.h>

#include "targets.h"

namespace skein::fuzz {

namespace {

// Returns the text of the loaded document, or nothing if the loader rejects it.
std::optional<std::string> load_document(unsigned version, std::string_view bytes) {
  const auto loader = json_module_type().make_loader(version, {});
  if (loader->take({.kind = ModuleItem::Kind::kString, .string = ExactBytes(bytes).view()}) != nullptr)
    return std::nullopt;
  if (version == 2) {
    const bool has_index = bytes.size() % 2 == 1;
    expect(loader->take({.number = has_index ? 1U : 0U}) == nullptr, "version 2 has a number");
    for (int i = 0; has_index && i < 2; ++i)
      expect(loader->take({.kind = ModuleItem::Kind::kString}) == nullptr, "an index has two strings");
  }
  expect(loader->end() == nullptr, "the document is complete");
  return std::string(json::printed(json::root_of(*loader->finish("k"))).text());
}

void check_streamed(decltype(json::make_text_stream_parser) make, std::string_view bytes,
                    const std::optional<std::string>& expected) {
  for (const std::size_t window : {1UL, 24UL}) {
    const auto parser = make({.layout = {.packed_bytes = 16, .run_bytes = 16}, .window = window});
    expect(parser->feed(bytes, true) == nullptr ? json::printed(parser->root()).text() == expected
                                                : !expected,
           "parsing in pieces gives the same result");
  }
}

void check_saved_document(const std::optional<std::string>& text) {
  expect(!text || (nlohmann::json::accept(*text) && load_document(3, *text) == text),
         "a loaded document can be saved and loaded again");
}

// Returns the literal path of each match, or nothing if the path exceeds its budget.
std::optional<std::string> locate_matches(const json::Path& path, const json::Builder& document,
                                          const json::Layout& layout) {
  const OwnedEntry entry(json::store_document("k", nullptr, document, layout));
  json::Evaluator evaluator(json::Sender::kClient);
  evaluator.open(json::root_of(*entry));
  json::Targets targets = evaluator.find_targets(path.selectors);
  std::string paths;
  for (const json::Target& target : targets.list) {
    const std::string literal = json::literal_path(targets.address(target));
    const auto again = json::parse_path(literal, json::Sender::kPrimary);
    expect(again && again->is_static(), "a literal path can be parsed");
    const auto found = evaluator.find(again->selectors, false);
    if (!evaluator.budget.error().empty()) break;
    expect(found.size() == 1 && found[0].data == target.value.data, "a literal path selects its value");
    paths += literal;
  }
  return evaluator.budget.error().empty() ? std::optional(paths) : std::nullopt;
}

}  // namespace

void fuzz_json_text(Input input) {
  const std::string_view text = text_of(input);
  const auto loaded = load_document(3, text);
  expect(load_document(2, text) == loaded, "versions 2 and 3 have the same text");
  check_saved_document(loaded);
  check_streamed(json::make_text_stream_parser, text, loaded);
  // The other parser skips a byte order mark, stops at a NUL, and has no limit on nesting.
  const bool is_valid =
      !text.starts_with('\xef') && text.find('\0') == std::string_view::npos && nlohmann::json::accept(text);
  const bool may_be_deep =
      std::ranges::count(text, '[') + std::ranges::count(text, '{') > std::ptrdiff_t{json::kMaxLoadedDepth};
  expect(loaded ? is_valid : !is_valid || may_be_deep, "another parser accepts the same texts");
  expect(!loaded || nlohmann::json::parse(text) == nlohmann::json::parse(*loaded), "the value is unchanged");
}

void fuzz_json_cbor(Input input) {
  const auto loaded = load_document(4, text_of(input));
  check_saved_document(loaded);
  check_streamed(json::make_cbor_stream_parser, text_of(input), loaded);
}

void fuzz_json_path(Input input) {
  constexpr std::string_view kDocument =
      R"({"a":[{"n":1,"s":"x"},{"n":2.5,"s":"é1","a":[[],[0.5,1.5]]},null,true],"b":{"a":{"n":-7}},"re":"^\\w","q\"\\'\n":{"":0}})";
  const auto path = json::parse_path(ExactBytes(text_of(input)).view(), json::Sender::kClient);
  if (!path) return expect(path.error().message().size() < 200, "an error has a short message");
  json::Builder document;
  expect(json::parse_text(kDocument, json::kMaxDepth, document).error == nullptr, "the document is valid");
  const auto packed = locate_matches(*path, document, {});
  const auto tree = locate_matches(*path, document, {.packed_bytes = 8, .run_bytes = 8});
  expect(!packed || !tree || packed == tree, "both forms have the same matches");
}

}  // namespace skein::fuzz
