#include "pieces.h"

#include <algorithm>

#include <skein/base/text.h>

#include "stream_pieces.h"

namespace skein::copy {

namespace {

std::size_t size_of(const Reply& reply) {
  constexpr std::size_t kFraming = 8;
  std::size_t bytes = reply.text.size() + kFraming;
  for (const Reply& part : reply.parts) bytes += size_of(part);
  return bytes;
}

class PieceCopier {
 public:
  explicit PieceCopier(const PieceJob& job) : job_(job), writer_(job.target.owner_of(job.key).writer) {}

  [[nodiscard]] PieceOutcome outcome() const { return outcome_; }

  Result<void> run() {
    const auto type = read({"TYPE", job_.key});
    if (!type) return type.error();
    const std::string& name = type->text;
    if (name == "stream") return copy_stream_in_pieces(job_, outcome_);
    const std::map<std::string, std::string_view> length_commands{
        {"string", "STRLEN"}, {"list", "LLEN"}, {"zset", "ZCARD"}, {"set", "SCARD"}, {"hash", "HLEN"}};
    const auto kind = length_commands.find(name);
    outcome_.needs_dump = kind == length_commands.end();
    if (outcome_.needs_dump) return {};
    const auto length = read({kind->second, job_.key});
    if (!length) return length.error();
    size_ = PieceSize(job_, length->number);
    if (auto removed = writer_.remove(job_.target_db, job_.key); !removed) return removed;
    Result<void> copied = name == "string"                   ? copy_string()
                          : name == "list" || name == "zset" ? copy_by_rank(name == "zset")
                                                             : copy_by_cursor(name == "hash");
    if (!copied) return copied;
    // The expiry is set last, because the remaining pieces would recreate a key that expired midway.
    const auto expiry = read({"PEXPIRETIME", job_.key});
    if (!expiry) return expiry.error();
    if (expiry->number == kMissing) return writer_.remove(job_.target_db, job_.key);
    return expiry_in(*expiry) ? write({"PEXPIREAT", job_.key, Digits(expiry->number)}) : Result<void>();
  }

 private:
  Result<Reply> read(const BlockingClient::Words& command) {
    if (auto continued = job_.between_pieces(); !continued) return continued.error();
    return job_.source.call(job_.source_db, command);
  }

  Result<void> write(const BlockingClient::Words& command) {
    ShardLink& link = writer_.link();
    if (auto selected = link.select(job_.target_db); !selected) return selected;
    link.write_command(command);
    return link.has_failed() ? link.flush() : Result<void>();
  }

  Result<void> write_elements(std::string_view name, const std::vector<Reply>& elements) {
    if (elements.empty()) return {};
    BlockingClient::Words command{name, job_.key};
    for (const Reply& element : elements) command.push_back(element.text);
    return write(command);
  }

  Result<void> copy_string() {
    for (std::int64_t offset = 0;;) {
      const auto wanted = static_cast<std::int64_t>(job_.source.limits().batch_bytes);
      const auto piece = read({"GETRANGE", job_.key, Digits(offset), Digits(offset + wanted - 1)});
      if (!piece) return piece.error();
      if (auto written = write({"APPEND", job_.key, piece->text}); !written) return written;
      if (std::ssize(piece->text) < wanted) return {};
      offset += wanted;
    }
  }

  Result<void> copy_by_rank(bool has_scores) {
    for (std::int64_t rank = 0;;) {
      const std::int64_t wanted = size_.elements();
      const Digits first(rank);
      const Digits last(rank + wanted - 1);
      auto piece = has_scores ? read({"ZRANGE", job_.key, first, last, "WITHSCORES"})
                              : read({"LRANGE", job_.key, first, last});
      if (!piece) return piece.error();
      std::vector<Reply>& parts = piece->parts;
      for (std::size_t i = 0; has_scores && i + 1 < parts.size(); i += 2)
        parts[i].text.swap(parts[i + 1].text);
      if (auto written = write_elements(has_scores ? "ZADD" : "RPUSH", parts); !written) return written;
      if (std::ssize(parts) < wanted * (has_scores ? 2 : 1)) return {};
      rank += wanted;
      size_.adapt(*piece, job_.source.limits());
    }
  }

  Result<void> copy_by_cursor(bool is_hash) {
    std::string cursor = "0";
    do {
      const auto piece =
          read({is_hash ? "HSCAN" : "SSCAN", job_.key, cursor, "COUNT", Digits(size_.elements())});
      if (!piece) return piece.error();
      if (piece->parts.size() != 2) return Error(job_.source.name() + " has sent an invalid reply");
      cursor = piece->parts[0].text;
      const std::vector<Reply>& elements = piece->parts[1].parts;
      if (auto written = write_elements(is_hash ? "HSET" : "SADD", elements); !written) return written;
      if (auto written = is_hash ? copy_field_expiries(elements) : Result<void>(); !written) return written;
      size_.adapt(*piece, job_.source.limits());
    } while (cursor != "0");
    return {};
  }

  Result<void> copy_field_expiries(const std::vector<Reply>& pairs) {
    if (pairs.empty() || !has_field_expiries_) return {};
    const Digits count(std::ssize(pairs) / 2);
    BlockingClient::Words command{"HPEXPIRETIME", job_.key, "FIELDS", count};
    for (std::size_t i = 0; i < pairs.size(); i += 2) command.push_back(pairs[i].text);
    const auto times = read(command);
    has_field_expiries_ = times || !mentions(times.error(), "unknown command");
    if (!times) return has_field_expiries_ ? times.error() : Result<void>();
    for (std::size_t i = 0; i < std::min(times->parts.size(), pairs.size() / 2); ++i) {
      const Reply& time = times->parts[i];
      const std::string_view field = pairs[2 * i].text;
      if (time.number != kMissing && !expiry_in(time)) continue;
      outcome_.has_expiring_fields = true;
      auto written = time.number == kMissing
                         ? write({"HDEL", job_.key, field})
                         : write({"HPEXPIREAT", job_.key, Digits(time.number), "FIELDS", "1", field});
      if (!written) return written;
    }
    return {};
  }

  const PieceJob& job_;
  ShardWriter& writer_;
  PieceSize size_;
  PieceOutcome outcome_;
  bool has_field_expiries_ = true;
};

}  // namespace

void PieceSize::adapt(const Reply& piece, const ReadLimits& limits) {
  constexpr std::int64_t kMostElements = 4096;
  const std::int64_t element_bytes =
      std::max({static_cast<std::int64_t>(size_of(piece)) / elements_, average_bytes_, std::int64_t{1}});
  const std::int64_t fitting = static_cast<std::int64_t>(limits.batch_bytes) / element_bytes;
  elements_ = std::clamp<std::int64_t>(fitting, 1, std::min(4 * elements_, kMostElements));
}

Result<PieceOutcome> copy_in_pieces(const PieceJob& job) {
  PieceCopier copier(job);
  const auto copied = copier.run();
  if (copied) return copier.outcome();
  for (const std::string_view text : {"with WRONGTYPE", "with NOGROUP", "with ERR no such key"}) {
    if (mentions(copied.error(), text)) return PieceOutcome{.has_changed = true};
  }
  return copied.error();
}

}  // namespace skein::copy
