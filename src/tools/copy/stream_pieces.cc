#include "stream_pieces.h"

#include <algorithm>

#include <skein/base/text.h>
#include <skein/keyspace/stream_entry.h>

namespace skein::copy {

namespace {

// These functions return a null reply if the element is missing.
const Reply& element(const Reply& list, std::size_t index) {
  static const Reply null;
  return index < list.parts.size() ? list.parts[index] : null;
}
const Reply& member(const Reply& map, std::string_view name) {
  std::size_t at = 0;
  while (at < map.parts.size() && !map.parts[at].is_text(name)) at += 2;
  return element(map, at + 1);
}

StreamId to_id(const Reply& reply) {
  std::string_view text = reply.text;
  const std::uint64_t millis = parse_uint64(take_until('-', text)).value_or(0);
  return {millis, parse_uint64(text).value_or(0)};
}

class StreamReader {
 public:
  StreamReader(const PieceJob& job, PieceOutcome& outcome) : job_(job), outcome_(outcome) {}

  Result<void> run() {
    const auto info = read({"XINFO", "STREAM", job_.key, "FULL", "COUNT", "1"});
    if (!info) return info.error();
    // Only DUMP shows the state for idempotent XADD.
    outcome_.needs_dump = member(*info, "pids-tracked").number > 0;
    for (const Reply& group : member(*info, "groups").parts) {
      if (is_abandoned()) break;
      if (auto read = read_group(group); !read) return read;
    }
    if (is_abandoned()) return {};
    const StreamId last = to_id(member(*info, "last-generated-id"));
    if (auto read = read_entries(last, PieceSize(job_, member(*info, "length").number));
        !read || is_abandoned())
      return read;
    stream_->set_last_id(last);
    stream_->set_max_deleted_id(to_id(member(*info, "max-deleted-entry-id")));
    const Reply& added = member(*info, "entries-added");
    const bool has_counters = added.kind == Reply::Kind::kNumber;
    // Redis 6.2 does not count the added and the read entries. They are derived as when its RDB file is
    // loaded.
    stream_->set_entries_added(has_counters ? static_cast<std::uint64_t>(added.number) : stream_->size());
    for (auto& group : stream_->groups()) {
      if (!has_counters) group.second.entries_read = stream_->count_up_to(group.second.last_id);
    }
    const auto expiry = read({"PEXPIRETIME", job_.key});
    if (!expiry) return expiry.error();
    if (expiry->number == kMissing)
      return job_.target.owner_of(job_.key).writer.remove(job_.target_db, job_.key);
    const OwnedEntry entry(
        Entry::create_object(job_.key, Encoding::kStream, std::move(stream_), expiry_in(*expiry)));
    return job_.target.write(job_.target_db, *entry);
  }

 private:
  [[nodiscard]] bool is_abandoned() const { return outcome_.needs_dump || outcome_.has_changed; }

  Result<Reply> read(const BlockingClient::Words& command) {
    if (auto continued = job_.between_pieces(); !continued) return continued.error();
    return job_.source.call(job_.source_db, command);
  }

  Result<void> read_entries(StreamId last, PieceSize size) {
    std::vector<std::string_view> pairs;
    for (std::optional<StreamId> from = StreamId{0, 1}; from && *from <= last;) {
      const auto piece = read(
          {"XRANGE", job_.key, StreamIdText(*from), StreamIdText(last), "COUNT", Digits(size.elements())});
      if (!piece) return piece.error();
      for (const Reply& entry : piece->parts) {
        const StreamId id = to_id(element(entry, 0));
        pairs.clear();
        for (const Reply& part : element(entry, 1).parts) pairs.push_back(part.text);
        if (id <= stream_->last_id() || pairs.empty() || pairs.size() % 2 != 0)
          return Error(job_.source.name() + " has sent an invalid reply to XRANGE");
        stream_->append(id, pairs, {});
      }
      from = std::ssize(piece->parts) < size.elements() ? std::nullopt : next_of(stream_->last_id());
      size.adapt(*piece, job_.source.limits());
    }
    return {};
  }

  Result<void> read_group(const Reply& info) {
    const std::string& name = member(info, "name").text;
    StreamGroup& group = stream_->groups()[name];
    group.last_id = to_id(member(info, "last-delivered-id"));
    if (const Reply& count = member(info, "entries-read"); count.kind == Reply::Kind::kNumber)
      group.entries_read = static_cast<std::uint64_t>(count.number);
    for (const Reply& consumer : member(info, "consumers").parts) {
      const UnixMillis seen{member(consumer, "seen-time").number};
      const Reply& active = member(consumer, "active-time");
      if (StreamConsumer* const added = group.add_consumer(member(consumer, "name").text, seen))
        added->active = active.kind == Reply::Kind::kNumber ? UnixMillis{active.number} : seen;
    }
    const Reply& first = element(member(info, "pending"), 0);
    if (first.parts.empty()) return {};
    return read_pending(name, group, to_id(element(first, 0)), UnixMillis{element(first, 2).number});
  }

  // XPENDING gives idle times instead of delivery times. Each page therefore starts with an entry whose
  // delivery time is known, which yields the server's time for that page.
  Result<void> read_pending(std::string_view name, StreamGroup& group, StreamId known, UnixMillis delivered) {
    for (PieceSize size;;) {
      const std::int64_t wanted = size.elements() + 1;
      const auto page = read({"XPENDING", job_.key, name, StreamIdText(known), "+", Digits(wanted)});
      if (!page) return page.error();
      outcome_.has_changed = to_id(element(element(*page, 0), 0)) != known;
      const std::int64_t now = delivered.value + element(element(*page, 0), 2).number;
      for (const Reply& pending : page->parts) {
        const std::string& owner = element(pending, 1).text;
        // XPENDING does not show in which order XNACK has released entries.
        outcome_.needs_dump = owner.empty();
        StreamConsumer* const consumer = group.find_consumer(owner);
        outcome_.has_changed = !outcome_.needs_dump && (outcome_.has_changed || consumer == nullptr);
        if (is_abandoned()) return {};
        known = to_id(element(pending, 0));
        delivered = UnixMillis{now - element(pending, 2).number};
        if (group.find_pending(known) == nullptr)
          group.add_pending(
              {known, consumer, delivered, static_cast<std::uint64_t>(element(pending, 3).number)});
      }
      if (std::ssize(page->parts) < wanted) return {};
      size.adapt(*page, job_.source.limits());
    }
  }

  const PieceJob& job_;
  PieceOutcome& outcome_;
  std::unique_ptr<Stream> stream_ = std::make_unique<Stream>();
};

}  // namespace

Result<void> copy_stream_in_pieces(const PieceJob& job, PieceOutcome& outcome) {
  outcome.is_stream = true;
  return StreamReader(job, outcome).run();
}

}  // namespace skein::copy
