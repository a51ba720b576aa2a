// One node's record and vote. Tracks what is in memory, saved and applied, so that nothing is reported or
// applied before it is saved.
#pragma once

#include <deque>

#include <skein/base/time.h>
#include <skein/cluster/settings/record.h>

namespace skein::settings_record {

class Store {
 public:
  Store(const NodeId& self, std::uint64_t process)
      : state_{self}, saved_{self}, status_{.process = process} {}

  [[nodiscard]] const State& state() const { return state_; }
  [[nodiscard]] const State& saved() const { return saved_; }
  [[nodiscard]] const Status& status() const { return status_; }

  // Takes the result of decide_start(), before any other input.
  void restore(const State& loaded);
  // Drops the record and the vote, because the node has a new ID.
  void reset(const NodeId& self);
  void set_takes_part(bool takes_part);
  // See State::retire. It takes effect before it is saved.
  void retire();
  // Ends the safeguards that are not in `needed`.
  void limit_safeguards(Safeguards needed);
  // Returns whether the node has given up its last record because it changed clusters.
  [[nodiscard]] bool has_left() const { return has_left_; }

  // Replaces the record with a newer one. `is_late` is Message::is_late.
  void adopt(RecordPtr record, bool is_late, MonoTime now);
  // Applies a Paxos request for the successor of `base`, and returns false if this node cannot vote on that.
  bool vote(const RecordId& base, const Ballot& ballot, const RecordPtr& value);
  void resume_voting() { state_.has_lost_votes = false; }
  // Returns when this node received the version after `id`, or nullopt if it did not receive that promptly.
  [[nodiscard]] std::optional<MonoTime> received_after(const RecordId& id) const;

  // Returns the state to write to the file, if a save is due and none is running. An empty state means that
  // the file must be deleted. The owner retries until it succeeds.
  [[nodiscard]] std::optional<State> take_save();
  [[nodiscard]] const std::optional<State>& running_save() const { return saving_; }
  void on_saved();

  // Returns whether the owner must apply to_apply(), and then call on_applied().
  [[nodiscard]] bool needs_apply() const;
  // Returns null if nothing is shared.
  [[nodiscard]] RecordPtr to_apply() const;
  [[nodiscard]] bool is_late() const { return late_.has_newer_document_than(status_.applied); }
  void on_applied(const RecordId& id);
  void report(std::vector<std::string> ignored, std::vector<std::string> failed);

 private:
  template <typename T>
  void set_status(T& field, T value);
  void report_saved();

  State state_;
  State saved_;
  std::optional<State> saving_;
  bool is_file_outdated_ = false;  // The file does not hold `saved_`.
  bool is_save_obsolete_ = false;  // `saving_` has a record or vote that has since been retired.
  bool has_left_ = false;
  Status status_;
  RecordId late_;                     // The last record that arrived late.
  std::deque<MonoTime> received_at_;  // One entry for each of the latest versions, the newest first.
};

}  // namespace skein::settings_record
