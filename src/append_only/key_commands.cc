#include <skein/append_only/key_commands.h>

#include <array>
#include <charconv>
#include <string>
#include <vector>

#include <skein/base/text.h>
#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/list_entry.h>
#include <skein/keyspace/set_entry.h>
#include <skein/keyspace/zset_entry.h>
#include <skein/modules/module_types.h>

#include "stream_commands.h"

namespace skein::append_only {

namespace {

// Writes a collection as commands such as RPUSH, starting a new command whenever the current one is full.
class Elements {
 public:
  Elements(CommandSink& out, std::string_view name, std::string_view key, std::size_t count)
      : out_(out), name_(name), key_(key), left_(count) {}

  void add(std::initializer_list<std::string_view> element) {
    constexpr std::size_t kElementsPerCommand = 64;
    constexpr std::size_t kBytesPerCommand = std::size_t{256} << 10;
    std::size_t bytes = buffer_.size();
    for (const std::string_view argument : element) bytes += argument.size();
    if (--left_ == 0 || sizes_.size() / element.size() + 1 == kElementsPerCommand ||
        bytes >= kBytesPerCommand)
      return end_command_with(element);
    // Copy the arguments, because an element that is stored as an integer was formatted into a temporary
    // buffer.
    for (const std::string_view argument : element) {
      buffer_ += argument;
      sizes_.push_back(argument.size());
    }
  }

 private:
  void end_command_with(std::initializer_list<std::string_view> element) {
    std::vector<std::string_view> command;
    command.reserve(2 + sizes_.size() + element.size());
    command.push_back(name_);
    command.push_back(key_);
    std::string_view rest = buffer_;
    for (const std::size_t size : sizes_) {
      command.push_back(rest.substr(0, size));
      rest.remove_prefix(size);
    }
    for (const std::string_view argument : element) command.push_back(argument);
    out_.write_command(command);
    buffer_.clear();
    sizes_.clear();
  }

  CommandSink& out_;
  std::string_view name_;
  std::string_view key_;
  std::size_t left_;
  std::string buffer_;
  std::vector<std::size_t> sizes_;
};

void write_string(CommandSink& out, const Entry& entry) {
  Entry::Scratch scratch;
  out.add({"SET", entry.key(), entry.bytes(scratch)});
}

void write_list(CommandSink& out, const Entry& entry) {
  const ListView list(entry);
  Elements elements(out, "RPUSH", entry.key(), list.size());
  list.each([&](std::string_view element) { elements.add({element}); });
}

void write_set(CommandSink& out, const Entry& entry) {
  const SetView set(entry);
  Elements members(out, "SADD", entry.key(), set.size());
  set.each([&](std::string_view member) { members.add({member}); });
}

void write_zset(CommandSink& out, const Entry& entry) {
  const ZsetView set(entry);
  Elements members(out, "ZADD", entry.key(), set.size());
  std::array<char, 32> text;  // Holds the shortest decimal form that parses back to the same score.
  set.each([&](std::string_view member, double score) {
    const char* const end = std::to_chars(text.begin(), text.end(), score).ptr;
    members.add({std::string_view(text.data(), static_cast<std::size_t>(end - text.data())), member});
  });
}

void write_hash(CommandSink& out, const Entry& entry) {
  const HashView hash(entry);
  Elements fields(out, "HSET", entry.key(), hash.size());
  hash.each([&](std::string_view field, std::string_view value) { fields.add({field, value}); });
  if (!hash.has_expiries()) return;
  hash.each_with_expiry([&](std::string_view field, std::string_view, std::optional<UnixMillis> expiry) {
    if (expiry) out.add({"HPEXPIREAT", entry.key(), Digits(expiry->value), "FIELDS", "1", field});
  });
}

void write_value(CommandSink& out, const Entry& entry, const KeyCommandOptions& options) {
  switch (entry.type()) {
    case ValueType::kString: return write_string(out, entry);
    case ValueType::kList: return write_list(out, entry);
    case ValueType::kSet: return write_set(out, entry);
    case ValueType::kZset: return write_zset(out, entry);
    case ValueType::kHash: return write_hash(out, entry);
    case ValueType::kStream: return write_stream_commands(entry, options, out);
  }
  module_type(module_of(entry.type()))
      .write_commands(entry, [&](std::initializer_list<std::string_view> arguments) { out.add(arguments); });
}

}  // namespace

void write_key_commands(const Entry& entry, const KeyCommandOptions& options, CommandSink& out) {
  write_value(out, entry, options);
  if (entry.has_expiry()) out.add({"PEXPIREAT", entry.key(), Digits(entry.expiry().value)});
}

}  // namespace skein::append_only
