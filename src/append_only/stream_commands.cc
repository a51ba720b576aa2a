// Stream commands cannot set all the state of a consumer group, so a stream is written in four steps:
// 1. RESTORE creates a skeleton: an empty stream with the groups, their consumers and some pending entries.
// 2. XCLAIM adds the other pending entries that were trimmed or deleted.
// 3. XADD and XSETID add the entries and set the counters.
// 4. XCLAIM adds the remaining pending entries.
#include "stream_commands.h"

#include <algorithm>
#include <memory>
#include <vector>

#include <skein/base/text.h>
#include <skein/keyspace/stream_entry.h>
#include <skein/persist/dump_payload.h>

namespace skein::append_only {

namespace {

// Limits the pending entries in the initial RESTORE command, so that they take less than 1 MB, the lowest
// possible proto-max-bulk-len.
constexpr std::size_t kPendingInSkeleton = 16384;

// Returns whether XSETID would accept this stream's counters. XSETID rejects inconsistent counters, although
// an earlier XSETID can leave a stream in such a state.
bool can_set_counters(const Stream& stream) {
  return stream.max_deleted_id() <= stream.last_id() && stream.size() <= stream.entries_added() &&
         stream.entries_added() <= INT64_MAX;
}

bool has_deleted_pending(const Stream& stream) {
  return std::ranges::any_of(stream.groups(), [&](const auto& group) {
    bool is_deleted = false;
    group.second.pending().walk({}, [&](const PendingEntry& entry) {
      is_deleted = !stream.has(entry.id);
      return !is_deleted;
    });
    return is_deleted;
  });
}

// Builds a stream that has the groups, the consumers and some pending entries of `stream`, but no entries.
// Its last ID and highest deleted ID stay 0-0, so that the later XADD and XSETID commands accept any ID.
OwnedEntry make_skeleton(const Stream& stream) {
  auto skeleton = std::make_unique<Stream>();
  skeleton->set_entries_added(stream.entries_added());
  std::size_t pending = 0;
  for (const auto& [name, group] : stream.groups()) {
    StreamGroup& copy = skeleton->groups()[name];
    copy.last_id = group.last_id;
    copy.entries_read = group.entries_read;
    for (const auto& [consumer_name, consumer] : group.consumers())
      copy.add_consumer(consumer_name, consumer.seen)->active = consumer.active;
    group.walk_in_restore_order([&](PendingEntry entry) {
      // Leave pending entries beyond the limit to XCLAIM. Entries that XNACK has released are always included
      // here, because a client's XCLAIM cannot recreate them.
      if (++pending > kPendingInSkeleton && !entry.is_released() && !entry.consumer->is_placeholder())
        return true;
      entry.consumer = copy.find_consumer(entry.consumer->name);
      copy.add_pending(entry);
      return true;
    });
  }
  return OwnedEntry(Entry::create_object({}, Encoding::kStream, std::move(skeleton), std::nullopt));
}

void write_node(CommandSink& out, std::string_view key, const ValuePart& node) {
  std::vector<std::string_view> command;
  std::vector<packed::Element::Scratch> digits;
  Stream::each_entry_in(node.first_id, node.bytes, [&](const Stream::Entry& entry) {
    const StreamIdText id(entry.id());
    command.clear();
    for (const std::string_view argument : {std::string_view("XADD"), key, std::string_view(id)})
      command.push_back(argument);
    digits.resize(2 * entry.pairs());
    auto scratch = digits.begin();
    entry.each([&](const packed::Element& field, const packed::Element& value) {
      command.push_back(field.bytes(*scratch++));
      command.push_back(value.bytes(*scratch++));
    });
    out.write_command(command);
  });
}

class StreamWriter {
 public:
  StreamWriter(const Entry& entry, RdbAudience audience, CommandSink& out)
      : entry_(entry), key_(entry.key()), stream_(stream_of(entry)), audience_(audience), out_(out) {}

  void write_restore(const Entry& value) {
    out_.add({"RESTORE", key_, "0", ValueDumper(false, audience_).dump(value)});
  }

  void write_with_skeleton() {
    const OwnedEntry skeleton = make_skeleton(stream_);
    StreamGroups& written = stream_of(*skeleton).groups();
    write_restore(*skeleton);
    for (const auto& [name, group] : stream_.groups()) claim_deleted(name, group, written[name]);
    write_entries();
    for (const auto& [name, group] : stream_.groups()) claim_existing(name, group, written[name]);
  }

  // Writes the stream without using RESTORE. Every pending ID must still have its entry in the stream.
  void write_without_skeleton() {
    // Create an empty stream by adding an entry that MAXLEN 0 trims immediately.
    if (stream_.size() == 0)
      out_.add(
          {"XADD", key_, "MAXLEN", "0", StreamIdText(std::max(stream_.last_id(), StreamId{0, 1})), "-", "-"});
    write_entries();
    StreamGroup none;
    for (const auto& [name, group] : stream_.groups()) {
      const std::int64_t read = group.entries_read ? static_cast<std::int64_t>(*group.entries_read) : -1;
      out_.add({"XGROUP", "CREATE", key_, name, StreamIdText(group.last_id), "ENTRIESREAD", Digits(read)});
      for (const auto& consumer : group.consumers()) {
        if (!consumer.second.is_placeholder())
          out_.add({"XGROUP", "CREATECONSUMER", key_, name, consumer.first});
      }
      claim_existing(name, group, none);
    }
  }

 private:
  void write_entries() {
    write_parts(out_.deferral(), entry_, stream_.nodes(),
                [&out = out_, key = std::string(key_)](const ValuePart& node) {
                  write_node(out, key, node);
                });
    out_.add({"XSETID", key_, StreamIdText(stream_.last_id()), "ENTRIESADDED",
              Digits(static_cast<std::int64_t>(stream_.entries_added())), "MAXDELETEDID",
              StreamIdText(stream_.max_deleted_id())});
  }

  void claim(std::string_view group, const PendingEntry& entry) {
    out_.add({"XCLAIM", key_, group, entry.consumer->name, "0", StreamIdText(entry.id), "TIME",
              Digits(entry.delivered.value), "RETRYCOUNT",
              Digits(static_cast<std::int64_t>(entry.deliveries)), "JUSTID", "FORCE"});
  }

  void claim_existing(std::string_view name, const StreamGroup& group, StreamGroup& written) {
    group.walk_in_restore_order([&](const PendingEntry& entry) {
      if (written.find_pending(entry.id) == nullptr && stream_.has(entry.id)) claim(name, entry);
      return true;
    });
  }

  // Recreates the pending entries whose stream entries were deleted. XCLAIM ignores an ID that is not in the
  // stream, so a temporary entry is added for each ID. The temporary entries are then trimmed, which changes
  // neither the groups nor the highest deleted ID. The target stream is empty before and after these
  // commands.
  void claim_deleted(std::string_view name, const StreamGroup& group, StreamGroup& written) {
    bool has_added = false;
    group.pending().walk({}, [&](const PendingEntry& entry) {
      if (written.find_pending(entry.id) != nullptr || stream_.has(entry.id)) return true;
      out_.add({"XADD", key_, "MAXLEN", "1", StreamIdText(entry.id), "-", "-"});
      claim(name, entry);
      has_added = true;
      return true;
    });
    if (!has_added) return;
    out_.add({"XTRIM", key_, "MAXLEN", "0"});
    out_.add({"XSETID", key_, "0-0"});
  }

  const Entry& entry_;
  std::string_view key_;
  const Stream& stream_;
  RdbAudience audience_;
  CommandSink& out_;
};

}  // namespace

void write_stream_commands(const Entry& entry, const KeyCommandOptions& options, CommandSink& out) {
  const Stream& stream = stream_of(entry);
  StreamWriter writer(entry, options.audience, out);
  // Send the whole stream in one RESTORE if XSETID cannot set its counters. Redis 6.2 lacks the XSETID
  // options for them.
  if (options.audience.age == PeerAge::kRedis62 || !can_set_counters(stream))
    return writer.write_restore(entry);
  if (stream.groups().empty() || (options.avoids_restore && !has_deleted_pending(stream)))
    return writer.write_without_skeleton();
  writer.write_with_skeleton();
}

}  // namespace skein::append_only
