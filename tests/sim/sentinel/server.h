// A server as a Sentinel sees one: it answers PING and INFO, takes a role, and copies from its primary.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/random.h>
#include <skein/resp/reply.h>

#include "data_set.h"
#include "machines/event_queue.h"

namespace skein::sim {

class Server {
 public:
  using Words = std::vector<std::string>;

  // What a process finds of its data when it starts.
  enum class Left : std::uint8_t { kAll, kWhatWasSaved, kNothing };

  Server(std::string address, Random& random)
      : ip(std::move(address)), announced(ip), random_(random), data_(random.hex(40)), saved_data_(data_) {
    start(Left::kNothing);
  }

  // What CONFIG REWRITE has saved is there again.
  void start(Left left);
  void forget_saved_primary() { saved_primary_.clear(); }
  void end() { runs = false; }
  // Replies to a request; EXEC's are those of the transaction.
  Reply answer(const Words& words, std::size_t client);
  void copy_from(const Server* primary, WorldTime now);
  void write();
  void save() { saved_data_ = data_; }
  [[nodiscard]] bool is_primary() const { return primary_ip.empty(); }

  const std::string ip;
  std::string run_id;
  bool runs = true;
  std::string primary_ip;  // empty: it is one itself
  bool link_is_up = false;
  std::function<void(const std::string&)> on_published;
  std::string announced;  // by which of its two addresses it calls itself a replica
  // SLAVEOF has come, with the address of a primary.
  std::function<void(const std::string&)> on_told_to_follow;
  // For its INFO.
  std::vector<std::string> replicas;
  std::uint64_t promotions = 0;  // by SLAVEOF NO ONE
  std::uint64_t losses = 0;      // of a data set, for an empty one
  std::uint64_t handovers = 0;   // as a primary
  std::uint64_t questions = 0;   // INFO
  std::string heir;              // whom FAILOVER has named
  int priority = 100;
  bool has_clients = true;    // that write where it is a primary
  bool is_loading = false;    // it answers, and does not say what data it has
  bool may_be_paused = true;  // by CLIENT PAUSE
  bool keeps_copies = true;
  bool has_aof = false;  // If set, a restart loses the replication ID.

  [[nodiscard]] bool has_synced() const { return was_linked_; }
  [[nodiscard]] const DataSet& data() const { return data_; }
  // FAILOVER has waited until the heir had everything.
  void take_over_from(const Server& primary);

 private:
  [[nodiscard]] std::string info() const;
  Reply execute(const Words& words);

  Random& random_;
  std::string saved_primary_;
  DataSet data_;
  DataSet saved_data_;
  bool has_loaded_keys_ = false;
  bool was_linked_ = false;   // since it started
  WorldTime paused_until_{};  // for writers
  std::optional<WorldTime> copying_since_;
  WorldTime now_{};
  WorldTime started_{};
  WorldTime lost_at_{};
  std::vector<std::pair<std::size_t, std::vector<Words>>> transactions_;  // by client
};

}  // namespace skein::sim
