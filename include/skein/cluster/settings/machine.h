// The protocol of the settings record on one node; see src/cluster/settings/README.md. It does no I/O.
//
// After any input, the owner calls advance(), sends the messages of peers(), saves and applies what store()
// asks for, validates wanted_edit(), and answers the outcomes of requests().
#pragma once

#include <functional>

#include <skein/base/random.h>
#include <skein/cluster/settings/requests.h>
#include <skein/cluster/settings/round.h>

namespace skein::settings_record {

class Machine {
 public:
  // Returns a sorted list of acceptors that includes this node, given the current list.
  using ChooseAcceptors = std::function<std::vector<NodeId>(const std::vector<NodeId>&)>;

  Machine(const NodeId& self, Random random, ChooseAcceptors choose);
  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;

  [[nodiscard]] Store& store() { return store_; }
  [[nodiscard]] const Store& store() const { return store_; }
  [[nodiscard]] Peers& peers() { return peers_; }
  [[nodiscard]] const Peers& peers() const { return peers_; }
  [[nodiscard]] Requests& requests() { return requests_; }

  // Forgets everything, because the node has a new ID.
  void reset(const NodeId& self);
  // Gives up the record but keeps the vote on it, because the node has left its cluster or turned sharing
  // off.
  void retire();
  // Makes the owner validate the current request again, unless its change has been sent.
  void revalidate();
  // `from` must be one of peers(), and the message must have been signed.
  void on_message(const NodeId& from, const Message& message, MonoTime now);
  void on_tick(milliseconds node_timeout, MonoTime now);
  void advance(MonoTime now);

  RequestId submit(bool is_takeover, MonoTime now);
  // Returns the request that the owner must now validate against the applied record. It must then call
  // set_document() or remove the request.
  [[nodiscard]] std::optional<RequestId> wanted_edit();
  void set_document(RequestId id, std::string document);

  // Returns whether this node has heard of a newer document than the one that it has applied.
  [[nodiscard]] bool is_behind() const;

 private:
  void adopt(RecordPtr record, bool is_late, MonoTime now);
  void send_record(const NodeId& to, MonoTime now);
  void fetch(MonoTime now);
  void send_votes();
  void announce();

  [[nodiscard]] bool is_up_to_date() const;
  [[nodiscard]] bool can_start_round(MonoTime now) const;
  [[nodiscard]] Record successor() const;
  [[nodiscard]] Record successor_for(const Request& request) const;
  void take_over(const Request& request, MonoTime now);
  void start_request(MonoTime now);
  void start_round(RecordPtr wanted, const Request* request);
  void advance_round(MonoTime now);
  [[nodiscard]] bool is_vote_overdue(milliseconds node_timeout, MonoTime now);
  [[nodiscard]] std::optional<std::vector<NodeId>> due_acceptors(milliseconds node_timeout, MonoTime now);

  Random random_;
  ChooseAcceptors choose_acceptors_;
  Store store_;
  Peers peers_{store_};
  Requests requests_{store_, peers_};

  // The state of the work on the next record. It starts afresh with each record.
  struct Attempts {
    std::uint64_t highest_round = 0;
    int failures = 0;
    MonoTime not_before{};
    Vote watched_vote;
    MonoTime finish_at{};  // When this node finishes the round, unless its vote changes first.
    std::optional<MonoTime> acceptors_outdated_since;
    NodeId source;  // The peer that this node asks for a newer record.
    int sources_tried = 0;
    MonoTime source_deadline{};
    MonoTime fetch_at{};
  };
  Attempts attempts_;
  std::unique_ptr<Round> round_;
  std::optional<RequestId> round_request_;
};

}  // namespace skein::settings_record
