// The CLUSTER APPLY and TAKEOVER commands that wait on this node, from their arrival to their outcome.
#pragma once

#include <skein/cluster/settings/peers.h>

namespace skein::settings_record {

inline constexpr seconds kChoiceTimeout{5};
inline constexpr seconds kSpreadTimeout{2};
inline constexpr std::size_t kMaxRequests = 1024;

enum class Verdict : std::uint8_t {
  kChosen,
  kNoQuorum,   // The change will never take effect.
  kUncertain,  // The change was sent, and may take effect.
  kTurnedOff,
  kOthersTurnedOff,  // The first record needs every node.
  kNotJoined,
  kNeedsTls,
  kNoRecord,
  kTooLarge,
  kTooMany
};

struct Outcome {
  RequestId request = 0;
  Verdict verdict = Verdict::kChosen;
  std::uint64_t version = 0;
  std::vector<NodeId> nodes{};  // The nodes that have not applied the change, or that have prevented it.
};

struct Request {
  RequestId id = 0;
  bool is_takeover = false;
  MonoTime since{};  // When it arrived or, once `chosen` is set, when it was chosen.
  std::uint64_t lost_rounds = 0;
  std::optional<std::string> document{};  // The command's result on the current record.
  bool is_sent = false;                   // An acceptor may hold `document`.
  RecordId chosen{};
};

class Requests {
 public:
  Requests(const Store& store, Peers& peers) : store_(store), peers_(peers) {}

  void add(RequestId id, bool is_takeover, MonoTime now);
  void remove(RequestId id);
  // Ends a request without a change. The verdict becomes kUncertain if the change was sent.
  void refuse(RequestId id, Verdict verdict, std::vector<NodeId> nodes = {});
  void refuse_all(Verdict verdict);
  // Returns the undecided request whose turn it is, or null.
  [[nodiscard]] Request* current();

  // Finds out whether a request has won or lost, now that `record` replaces the record `base`.
  void on_record(const RecordId& base, const Record& record, MonoTime now);
  // Ends the requests that have reached every node or have timed out.
  void advance(MonoTime now);
  [[nodiscard]] bool has_outcomes() const { return !outcomes_.empty(); }
  [[nodiscard]] std::vector<Outcome> take_outcomes() { return std::exchange(outcomes_, {}); }

 private:
  [[nodiscard]] std::optional<Outcome> await_choice(const Request& request, MonoTime now);
  [[nodiscard]] std::optional<Outcome> await_spread(const Request& request, MonoTime now);

  const Store& store_;
  Peers& peers_;
  std::vector<Request> waiting_;
  std::vector<Outcome> outcomes_;
};

}  // namespace skein::settings_record
