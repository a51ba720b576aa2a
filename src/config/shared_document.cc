#include <skein/config/shared_document.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/config/settings.h>

namespace skein {

namespace {

constexpr char kDocumentFormat = '1';
constexpr std::string_view kEntryHasValue = "=";
constexpr std::string_view kEntryIsDeleted = "-";

// A field is its length in decimal, a colon, and its bytes.
void append_document_field(std::string& bytes, std::string_view field) {
  bytes.append(Digits(static_cast<std::int64_t>(field.size()))).append(":").append(field);
}

std::optional<std::string_view> take_document_field(std::string_view& rest) {
  const std::size_t colon = rest.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  const auto size = parse_uint64(rest.substr(0, colon));
  if (!size || *size > rest.size() - colon - 1) return std::nullopt;
  const std::string_view field = rest.substr(colon + 1, *size);
  rest.remove_prefix(colon + 1 + *size);
  return field;
}

std::optional<SharedEntry> decode_shared_entry(std::string_view body) {
  if (body.starts_with(kEntryIsDeleted)) return SharedEntry{std::nullopt, std::string(body.substr(1))};
  if (!body.starts_with(kEntryHasValue)) return std::nullopt;
  body.remove_prefix(1);
  const auto value = take_document_field(body);
  if (!value) return std::nullopt;
  return SharedEntry{std::string(*value), std::string(body)};
}

}  // namespace

const SharedEntry* SharedDocument::find(std::string_view name) const {
  const auto found = entries.find(name);
  return found == entries.end() ? nullptr : &found->second;
}

std::string encode_shared_document(const SharedDocument& document) {
  std::string bytes(1, kDocumentFormat);
  std::string field = document.caller;
  field.resize(SharedDocument::kCallerBytes, ' ');
  append_document_field(bytes, field);
  for (const auto& [name, entry] : document.entries) {
    append_document_field(bytes, name);
    field = entry.value ? kEntryHasValue : kEntryIsDeleted;
    if (entry.value) append_document_field(field, *entry.value);
    append_document_field(bytes, field.append(entry.later_fields));
  }
  return bytes;
}

Result<SharedDocument> decode_shared_document(std::string_view bytes) {
  SharedDocument document;
  if (bytes.empty()) return document;
  if (bytes.front() != kDocumentFormat)
    return Error("the shared settings have the format of a later release");
  bytes.remove_prefix(1);
  const auto caller = take_document_field(bytes);
  if (!caller) return Error("the header of the shared settings is corrupt");
  document.caller = caller->substr(0, SharedDocument::kCallerBytes);
  document.caller.resize(document.caller.find_last_not_of(' ') + 1);
  std::ranges::replace_if(
      document.caller, [](char c) { return c < ' ' || c > '~'; }, '?');
  auto& entries = document.entries;
  while (!bytes.empty()) {
    const auto name = take_document_field(bytes);
    auto entry = decode_shared_entry(take_document_field(bytes).value_or(""));
    if (!name || !entry || (!entries.empty() && entries.rbegin()->first >= *name))
      return Error(fmt::format("entry {} of the shared settings is corrupt", entries.size() + 1));
    entries.emplace_hint(entries.end(), *name, std::move(*entry));
  }
  return document;
}

const SharedEntry* enforced_entry(const Settings& settings, std::string_view name) {
  if (!settings.cluster_settings || settings.shared == nullptr || ignores_shared_name(settings, name))
    return nullptr;
  return settings.shared->find(name);
}

std::string describe_shared_name(std::string_view name) {
  return fmt::format(
      "{} is shared by all nodes. Change it with CLUSTER APPLY, or add it to cluster-settings-ignore on this node",
      name.substr(0, 128));
}

}  // namespace skein
