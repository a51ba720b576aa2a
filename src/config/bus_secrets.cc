#include <skein/config/bus_secrets.h>

#include <algorithm>

#include <skein/config/edited_text.h>

#include "lines.h"

namespace skein {

Result<std::vector<std::string>> parse_bus_secrets(std::string_view text) {
  // A short secret could be brute-forced offline from a single captured packet.
  constexpr std::size_t kShortest = 16;
  constexpr std::string_view kBetween = " \t\r\n";
  // Strip a byte order mark, which would make secrets that look identical differ between nodes.
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  std::vector<std::string> secrets;
  for (std::size_t at = text.find_first_not_of(kBetween); at != std::string_view::npos;
       at = text.find_first_not_of(kBetween, at)) {
    const std::string_view word = text.substr(at, text.find_first_of(kBetween, at) - at);
    at += word.size();
    if (secrets.size() == 2)
      return Error("at most two secrets are allowed, and they must not contain spaces");
    const bool is_printable = std::ranges::all_of(word, [](char c) { return c > ' ' && c < 0x7f; });
    if (word.size() < kShortest || !is_printable)
      return Error(
          "a secret needs at least 16 printable ASCII characters; generate one with 'openssl rand -hex 32'");
    secrets.emplace_back(word);
  }
  return secrets;
}

Result<std::vector<std::string>> parse_bus_secret_file(std::string bytes) {
  const auto text = normalize_text(std::move(bytes));
  if (!text) return text.error();
  auto secrets = parse_bus_secrets(*text);
  if (secrets) return secrets;
  const auto found = find_lookalikes(*text, "");
  if (found.empty()) return secrets;
  return Error(secrets.error().message() + " (" + found[0].text + ")")
      .within("line " + std::to_string(found[0].origin.line));
}

}  // namespace skein
