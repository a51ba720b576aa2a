// An append-only file gives the same commands however it comes, and ends with whole units; a manifest that is
// read says the same when it is written.
#include <skein/append_only/aof_parser.h>
#include <skein/append_only/manifest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "targets.h"

namespace skein::fuzz {

namespace {

using append_only::AofParser;
using append_only::Manifest;

struct Content {
  std::vector<std::vector<std::string>> commands;
  std::uint64_t offset = 0;
  std::uint64_t valid_until = 0;
  std::string trouble;
  std::string rest;
  friend bool operator==(const Content&, const Content&) = default;
};

Content read(std::string_view file, std::size_t piece) {
  Content content;
  AofParser reader;
  std::string held;
  for (std::size_t at = 0; at < file.size() && !reader.is_broken(); at += piece) {
    held += file.substr(at, piece);
    const ExactBytes input(held);
    const std::size_t used = reader.read(input.view(), [&](const Arguments& words) {
      expect(!words.empty(), "a command has a name");
      content.commands.emplace_back(words.begin(), words.end());
    });
    expect(used <= held.size(), "no more is used than came");
    held.erase(0, used);
  }
  expect(reader.valid_until() <= reader.offset(), "units are whole within what was read");
  expect(reader.offset() + held.size() <= file.size(), "every byte is read once");
  content.offset = reader.offset();
  content.valid_until = reader.valid_until();
  content.trouble = reader.trouble();
  if (!reader.is_broken()) content.rest = held;
  (void)reader.is_damaged(held);
  return content;
}

// What is left after a cut loads whole.
void check_cut(std::string_view file, const Content& content) {
  const Content kept = read(file.substr(0, content.valid_until), 1 << 20);
  expect(kept.trouble.empty() && kept.rest.empty(), "what stays after a cut is whole");
  expect(kept.valid_until == content.valid_until, "and ends with a unit");
}

void check_manifest(std::string_view text) {
  const auto manifest = Manifest::parse("appendonly.aof", text);
  if (!manifest) return expect(!manifest.error().message().empty(), "a refusal says why");
  const auto again = Manifest::parse("appendonly.aof", manifest->text());
  expect(again && again->text() == manifest->text(), "a manifest reads what it writes");
}

}  // namespace

void fuzz_append_only(Input input) {
  const std::string_view file = text_of(input);
  const Content whole = read(file, std::max<std::size_t>(file.size(), 1));
  const std::size_t piece = 1 + file.size() / 7;
  expect(read(file, piece) == whole, "the same, however it comes");
  check_cut(file, whole);
  check_manifest(file);
}

}  // namespace skein::fuzz
