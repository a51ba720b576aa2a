// The RDB layout of a stream, as one table of fields. Older RDB types omit some of the fields.
#pragma once

#include <array>
#include <cstdint>
#include <memory>

#include "rdb_encoder.h"
#include "value_reader.h"

namespace skein::rdb {

enum class StreamField : std::uint8_t {
  kCount,  // The number of repetitions of the nested fields that follow.
  kNodeId,
  kNode,
  kLength,
  kLastMs,
  kLastSeq,
  kFirstId,
  kDeletedMs,
  kDeletedSeq,
  kAdded,
  kGroup,
  kGroupMs,
  kGroupSeq,
  kGroupRead,
  kPendingId,
  kPendingTime,
  kPendingCount,
  kConsumer,
  kConsumerSeen,
  kConsumerActive,
  kOwnId,
  kReleasedId,
  kIdempotence,  // A setting or counter of XADD IDMP, which Skein ignores.
  kProducer,
  kProducersId,
};

inline constexpr std::uint8_t kStreamByteBefore7 = 15;
inline constexpr std::uint8_t kStreamByte = 19;
inline constexpr std::uint8_t kStreamByteSince72 = 21;
inline constexpr std::uint8_t kStreamByteSince86 = 26;
inline constexpr std::uint8_t kStreamByteSince88 = 27;

struct StreamFieldRow {
  StreamField field;
  Part::Kind kind;
  // The nesting level. A kRepeated row gives the repeat count of the deeper rows that follow it.
  std::uint8_t depth = 0;
  std::uint8_t bytes = 0;  // The field's size, if `kind` is kBytes.
  std::uint8_t since = kStreamByteBefore7;
};

inline constexpr std::array kStreamFields{
    StreamFieldRow{StreamField::kCount, Part::Kind::kRepeated},
    StreamFieldRow{StreamField::kNodeId, Part::Kind::kString, 1},
    StreamFieldRow{StreamField::kNode, Part::Kind::kString, 1},
    StreamFieldRow{StreamField::kLength, Part::Kind::kLength},
    StreamFieldRow{StreamField::kLastMs, Part::Kind::kLength},
    StreamFieldRow{StreamField::kLastSeq, Part::Kind::kLength},
    StreamFieldRow{StreamField::kFirstId, Part::Kind::kLength, 0, 0, kStreamByte},
    StreamFieldRow{StreamField::kFirstId, Part::Kind::kLength, 0, 0, kStreamByte},
    StreamFieldRow{StreamField::kDeletedMs, Part::Kind::kLength, 0, 0, kStreamByte},
    StreamFieldRow{StreamField::kDeletedSeq, Part::Kind::kLength, 0, 0, kStreamByte},
    StreamFieldRow{StreamField::kAdded, Part::Kind::kLength, 0, 0, kStreamByte},
    StreamFieldRow{StreamField::kCount, Part::Kind::kRepeated},
    StreamFieldRow{StreamField::kGroup, Part::Kind::kString, 1},
    StreamFieldRow{StreamField::kGroupMs, Part::Kind::kLength, 1},
    StreamFieldRow{StreamField::kGroupSeq, Part::Kind::kLength, 1},
    StreamFieldRow{StreamField::kGroupRead, Part::Kind::kLength, 1, 0, kStreamByte},
    StreamFieldRow{StreamField::kCount, Part::Kind::kRepeated, 1},
    StreamFieldRow{StreamField::kPendingId, Part::Kind::kBytes, 2, 16},
    StreamFieldRow{StreamField::kPendingTime, Part::Kind::kBytes, 2, 8},
    StreamFieldRow{StreamField::kPendingCount, Part::Kind::kLength, 2},
    StreamFieldRow{StreamField::kCount, Part::Kind::kRepeated, 1},
    StreamFieldRow{StreamField::kConsumer, Part::Kind::kString, 2},
    StreamFieldRow{StreamField::kConsumerSeen, Part::Kind::kBytes, 2, 8},
    StreamFieldRow{StreamField::kConsumerActive, Part::Kind::kBytes, 2, 8, kStreamByteSince72},
    StreamFieldRow{StreamField::kCount, Part::Kind::kRepeated, 2},
    StreamFieldRow{StreamField::kOwnId, Part::Kind::kBytes, 3, 16},
    StreamFieldRow{StreamField::kCount, Part::Kind::kRepeated, 1, 0, kStreamByteSince88},
    StreamFieldRow{StreamField::kReleasedId, Part::Kind::kBytes, 2, 16, kStreamByteSince88},
    // The XADD IDMP state: its duration and size limits, each producer's idempotent IDs with their entry IDs,
    // and the counts of added IDs and duplicates.
    StreamFieldRow{StreamField::kIdempotence, Part::Kind::kLength, 0, 0, kStreamByteSince86},
    StreamFieldRow{StreamField::kIdempotence, Part::Kind::kLength, 0, 0, kStreamByteSince86},
    StreamFieldRow{StreamField::kCount, Part::Kind::kRepeated, 0, 0, kStreamByteSince86},
    StreamFieldRow{StreamField::kProducer, Part::Kind::kString, 1, 0, kStreamByteSince86},
    StreamFieldRow{StreamField::kCount, Part::Kind::kRepeated, 1, 0, kStreamByteSince86},
    StreamFieldRow{StreamField::kProducersId, Part::Kind::kString, 2, 0, kStreamByteSince86},
    StreamFieldRow{StreamField::kIdempotence, Part::Kind::kLength, 2, 0, kStreamByteSince86},
    StreamFieldRow{StreamField::kIdempotence, Part::Kind::kLength, 2, 0, kStreamByteSince86},
    StreamFieldRow{StreamField::kIdempotence, Part::Kind::kLength, 0, 0, kStreamByteSince86},
    StreamFieldRow{StreamField::kIdempotence, Part::Kind::kLength, 0, 0, kStreamByteSince86},
};

// The subset of kStreamFields that the RDB type `kType` contains.
template <std::uint8_t kType>
struct StreamShape {
  static constexpr std::size_t kSize = [] {
    std::size_t size = 0;
    for (const StreamFieldRow& row : kStreamFields) size += row.since <= kType ? 1 : 0;
    return size;
  }();
  static constexpr auto kRows = [] {
    std::array<StreamFieldRow, kSize> rows{};
    std::size_t size = 0;
    for (const StreamFieldRow& row : kStreamFields) {
      if (row.since <= kType) rows[size++] = row;
    }
    return rows;
  }();
  static constexpr auto kParts = [] {
    std::array<Part, kSize> parts{};
    for (std::size_t i = 0; i < kSize; ++i) {
      parts[i] = {kRows[i].kind, kRows[i].bytes};
      if (kRows[i].kind != Part::Kind::kRepeated) continue;
      for (std::size_t j = i + 1; j < kSize && kRows[j].depth > kRows[i].depth; ++j) ++parts[i].size;
    }
    return parts;
  }();
};

template <std::uint8_t kType>
[[nodiscard]] std::unique_ptr<ValueBuilder> make_stream_builder();
void write_stream(Encoder& encoder, const Entry& entry);
void write_stream_since_72(Encoder& encoder, const Entry& entry);
void write_stream_before_7(Encoder& encoder, const Entry& entry);

}  // namespace skein::rdb
