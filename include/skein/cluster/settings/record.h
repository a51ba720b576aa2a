// The settings record, its messages and its file. src/cluster/settings/README.md describes the protocol.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/paxos.h>
#include <skein/base/result.h>

namespace skein::settings_record {

inline constexpr std::size_t kMaxDocumentBytes = std::size_t{1} << 20;
// The limit for every list in a record or status.
inline constexpr std::size_t kMaxListItems = 32;
inline constexpr std::size_t kMaxNameBytes = 80;
// A file can hold four documents: those of the record and the vote, both current and retired.
inline constexpr std::size_t kMaxFileBytes = 5 * kMaxDocumentBytes;
// Messages travel in MODULE packets with this module ID, which is "SkeinSet" in ASCII.
inline constexpr std::uint64_t kBusModuleId = 0x536b65696e536574;

using RequestId = std::uint64_t;

// A default-constructed ID means no record.
struct RecordId {
  std::uint64_t cluster = 0;    // A random number that the first record sets.
  std::uint64_t takeovers = 0;  // The number of TAKEOVER commands before this series.
  std::uint64_t series = 0;     // A random number that orders concurrent TAKEOVER commands.
  std::uint64_t number = 0;
  std::uint64_t version = 0;  // Unlike `number`, this counts only the records that a command has caused.
  friend bool operator==(const RecordId&, const RecordId&) = default;

  [[nodiscard]] bool is_none() const { return number == 0; }
  // Only a forged record can be this far along. It gets no successor, because the counters would wrap around.
  [[nodiscard]] bool is_last() const { return number == UINT64_MAX || version == UINT64_MAX; }
  [[nodiscard]] bool is_foreign_to(const RecordId& other) const {
    return !is_none() && !other.is_none() && cluster != other.cluster;
  }
  [[nodiscard]] bool is_in_series_of(const RecordId& other) const {
    return std::tie(cluster, takeovers, series) == std::tie(other.cluster, other.takeovers, other.series);
  }
  // Returns whether a node that has `other` must replace it with this record.
  [[nodiscard]] bool replaces(const RecordId& other) const;
  [[nodiscard]] bool has_newer_document_than(const RecordId& other) const {
    return replaces(other) && !(is_in_series_of(other) && version == other.version);
  }
  [[nodiscard]] bool is_successor_of(const RecordId& base) const {
    return number == base.number + 1 && (base.is_none() || is_in_series_of(base));
  }
};

struct Record {
  RecordId id;
  std::vector<NodeId> acceptors;    // These nodes choose the next record. The list is sorted.
  std::vector<RequestId> requests;  // The requests behind the latest versions, the newest first.
  std::string document;
};
using RecordPtr = std::shared_ptr<const Record>;
[[nodiscard]] inline RecordId id_of(const RecordPtr& record) { return record ? record->id : RecordId{}; }

// Each attempt draws a random proposer ID, so a restarted node does not reuse a ballot.
using Ballot = paxos::Ballot<std::uint64_t>;
using Vote = paxos::Vote<std::uint64_t, RecordPtr>;

// The shared values that a node still starts with after it has retired their record.
struct Safeguards {
  bool password = false;
  bool aof = false;
  friend bool operator==(const Safeguards&, const Safeguards&) = default;
};

// A record that the node neither applies nor offers. It resumes when a peer sends a record of that cluster.
struct Retired {
  RecordPtr record{};
  Vote vote{};
  bool has_lost_votes = false;
  Safeguards keeps{};
  friend bool operator==(const Retired&, const Retired&) = default;
};

// The contents of a node's file.
struct State {
  NodeId node;
  RecordPtr record{};
  Vote vote{};  // The vote on the successor of `record`.
  bool has_lost_votes = false;
  Retired retired{};
  std::vector<std::uint64_t> former_clusters{};  // The clusters of the records that `retired` has displaced.
  friend bool operator==(const State&, const State&) = default;

  // Retires the record, or withdraws an accepted first record. Returns false if there is neither.
  bool retire(Safeguards keeps);
  // Returns whether the record shows that this node has shared it with others.
  [[nodiscard]] bool has_other_acceptors() const { return record && record->acceptors != std::vector{node}; }
  // A node with an empty state has no file.
  [[nodiscard]] bool is_empty() const { return *this == State{node}; }
};

// A node's report about itself, which is part of each heartbeat and message.
struct Status {
  // These two order the reports of one process, which can overtake each other.
  std::uint64_t process = 0;
  std::uint64_t revision = 0;
  bool takes_part = false;
  bool can_vote = false;
  RecordId saved{};
  RecordId applied{};
  std::vector<std::string> ignored{};
  std::vector<std::string> failed{};
  friend bool operator==(const Status&, const Status&) = default;
};

struct Message {
  enum class Kind : std::uint8_t {
    kStatus,
    kQuery,  // Asks for kStatus.
    kFetch,  // Asks for kRecord.
    kRecord,
    kPropose,  // A Paxos request for the successor of `status.saved`. It is a prepare if it has no record.
    kVote      // Answers the kPropose with the same `ballot`.
  };
  Kind kind = Kind::kStatus;
  Ballot ballot{};
  Ballot promised{};
  Ballot accepted{};
  RecordPtr record{};
  bool is_late = false;  // The receiver of this kRecord has missed a version while it was down or cut off.
  Status status{};
  std::uint64_t serial = 0;  // Counts the sender's messages to this receiver.
  std::uint64_t echo = 0;    // The last serial that the sender has received from the receiver.
};

// The parsers ignore trailing bytes, so that later releases can add fields.
[[nodiscard]] std::string encode(const Status& status);
[[nodiscard]] std::optional<Status> parse_status(std::string_view bytes);
[[nodiscard]] std::string encode(const Message& message);
[[nodiscard]] std::optional<Message> parse_message(std::string_view bytes);
[[nodiscard]] std::string encode_file(const State& state);
[[nodiscard]] Result<State> parse_file(std::string_view bytes);

struct Participation {
  bool takes_part = true;  // The value of `cluster-settings`.
  bool is_alone = false;   // nodes.conf has no other node and no slot.
};
// Returns the state with which the node `self` starts. `file` is nullopt if there is none, and `is_expected`
// says whether nodes.conf notes that one exists.
[[nodiscard]] Result<State> decide_start(const std::optional<std::string>& file, const NodeId& self,
                                         bool is_expected, Participation participation = {});

}  // namespace skein::settings_record
