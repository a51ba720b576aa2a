// Does the I/O of the settings record: loads and saves its file, and runs the callbacks of SettingsRecord.
#pragma once

#include <map>
#include <memory>

#include <asio/io_context.hpp>

#include <skein/cluster/settings/requests.h>
#include <skein/server/process/job_thread.h>
#include <skein/services/settings_record.h>

namespace skein {

class ClusterRunner;
class Log;
class Turn;
struct Settings;

class RecordKeeper final : public SettingsRecord {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    Log& log;
    const Turn& turn;
  };
  explicit RecordKeeper(Parts parts) : parts_(parts) {}

  // Applies the saved record. It must be called before any port is opened.
  [[nodiscard]] Result<void> apply_file();
  // Passes the file to the cluster node. It must be called before the event loop runs.
  [[nodiscard]] Result<void> attach(ClusterRunner& runner);
  // Must be called after each input to the cluster node.
  void on_cluster_input();

  struct Retirement {
    std::string_view document;
    settings_record::Safeguards keeps;  // The values that the node starts with, unless its files have them.
    bool is_at_startup = false;
    bool has_left = false;  // The node has left its cluster, rather than turned sharing off.
  };
  // `listener` is called when the applied record is retired, and at startup if there is a retired one.
  void on_retired(std::function<void(const Retirement&)> listener) { on_retired_ = std::move(listener); }

  void on_document(Apply apply) override { apply_ = std::move(apply); }
  void report(std::vector<std::string> ignored, std::vector<std::string> failed) override;
  RequestId propose(Edit edit, Done done) override;
  RequestId take_over(Done done) override { return propose({}, std::move(done)); }
  void cancel(RequestId request) override;
  [[nodiscard]] std::vector<NodeStatus> nodes() const override;

 private:
  struct Callbacks {
    Edit edit;
    Done done;
  };

  void apply(const settings_record::RecordPtr& record, bool is_late);
  void start_save(const settings_record::State& state);
  void finish_save(const Result<void>& outcome);
  void run_later();
  void run_callbacks();
  void answer(RequestId request, const Result<Confirmation>& result);
  [[nodiscard]] Result<Confirmation> describe(const settings_record::Outcome& outcome) const;
  [[nodiscard]] std::string address_of(const NodeId& id) const;

  Parts parts_;
  ClusterRunner* runner_ = nullptr;
  Apply apply_;
  std::function<void(const Retirement&)> on_retired_;
  settings_record::RecordPtr applied_;
  std::vector<std::string> ignored_;
  std::vector<std::string> failed_;
  std::map<RequestId, Callbacks> callbacks_;
  bool is_run_posted_ = false;
  bool is_save_failing_ = false;
  std::optional<MonoTime> retry_save_at_;
  // The file has its own thread, so that a change does not wait for lazy freeing. It starts with the first
  // save.
  std::unique_ptr<JobThread> writer_;
};

}  // namespace skein
