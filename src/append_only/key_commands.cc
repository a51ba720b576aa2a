#include <skein/append_only/key_commands.h>

#include <array>
#include <charconv>
#include <string>
#include <utility>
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

  // Returns true if the command that has this element has been written.
  bool add(std::initializer_list<std::string_view> element) {
    constexpr std::size_t kElementsPerCommand = 64;
    constexpr std::size_t kBytesPerCommand = std::size_t{256} << 10;
    std::size_t bytes = buffer_.size();
    for (const std::string_view argument : element) bytes += argument.size();
    if (--left_ == 0 || sizes_.size() / element.size() + 1 == kElementsPerCommand ||
        bytes >= kBytesPerCommand) {
      end_command_with(element);
      return true;
    }
    // Copy the arguments, because an element that is stored as an integer was formatted into a temporary
    // buffer.
    for (const std::string_view argument : element) {
      buffer_ += argument;
      sizes_.push_back(argument.size());
    }
    return false;
  }
  [[nodiscard]] std::string_view key() const { return key_; }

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
  std::string key_;  // A snapshot writes the elements when the entry may be gone.
  std::size_t left_;
  std::string buffer_;
  std::vector<std::size_t> sizes_;
};

void write_string(CommandSink& out, const Entry& entry) {
  Entry::Scratch scratch;
  out.write_set(entry.key(), entry.bytes(scratch));
}

// Calls `add(elements, part)` for each part of a collection of `count` elements.
template <typename Add>
void write_collection(CommandSink& out, std::string_view command, const Entry& entry, std::size_t count,
                      Add add) {
  write_parts(out.deferral(), entry, count,
              [elements = Elements(out, command, entry.key(), count),
               add = std::move(add)](const ValuePart& part) mutable { add(elements, part); });
}

void write_list(CommandSink& out, const Entry& entry) {
  write_collection(out, "RPUSH", entry, ListView(entry).size(),
                   [](Elements& elements, const ValuePart& piece) {
                     ListPiece{piece.bytes, piece.count}.each(
                         [&](std::string_view element) { elements.add({element}); });
                   });
}

void write_set(CommandSink& out, const Entry& entry) {
  write_collection(out, "SADD", entry, SetView(entry).size(),
                   [](Elements& members, const ValuePart& member) { members.add({member.name}); });
}

void write_zset(CommandSink& out, const Entry& entry) {
  write_collection(
      out, "ZADD", entry, ZsetView(entry).size(), [](Elements& members, const ValuePart& member) {
        std::array<char, 32> text;  // Holds the shortest decimal form that parses back to the same score.
        const char* const end = std::to_chars(text.begin(), text.end(), member.score).ptr;
        members.add({std::string_view(text.data(), end), member.name});
      });
}

// The TTLs of fields follow the HSET that creates them.
void write_hash(CommandSink& out, const Entry& entry) {
  using Expiries = std::vector<std::pair<std::string, UnixMillis>>;
  write_collection(out, "HSET", entry, HashView(entry).size(),
                   [&out, expiries = Expiries()](Elements& fields, const ValuePart& field) mutable {
                     if (field.expiry) expiries.emplace_back(field.name, *field.expiry);
                     if (!fields.add({field.name, field.bytes})) return;
                     for (const auto& [name, expiry] : std::exchange(expiries, {}))
                       out.add({"HPEXPIREAT", fields.key(), Digits(expiry.value), "FIELDS", "1", name});
                   });
}

void write_module_value(CommandSink& out, const Entry& entry) {
  const ModuleType& type = module_type(module_of(entry.type()));
  const EmitCommand emit = [&out](std::initializer_list<std::string_view> arguments) { out.add(arguments); };
  type.write_commands(entry, emit);
  if (type.write_range == nullptr) return;
  write_parts(out.deferral(), entry, type.array_bytes(entry),
              [&type, emit, key = std::string(entry.key()),
               offset = std::size_t{0}](const ValuePart& range) mutable {
                type.write_range(key, std::exchange(offset, offset + range.count), range.bytes, emit);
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
  write_module_value(out, entry);
}

}  // namespace

void write_key_commands(const Entry& entry, const KeyCommandOptions& options, CommandSink& out) {
  write_value(out, entry, options);
  if (entry.has_expiry()) out.add({"PEXPIREAT", entry.key(), Digits(entry.expiry().value)});
}

}  // namespace skein::append_only
