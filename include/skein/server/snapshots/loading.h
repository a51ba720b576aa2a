// Loads an RDB file into the keyspace in slices, so that the node serves other events
// meanwhile: at start, and after a full sync was received and checked.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/persist/rdb_writer.h>

namespace skein {

class Keyspace;
class Log;
class RdbLoader;
struct PersistenceFacts;
struct RdbLoadOptions;
struct Settings;

class Loading {
 public:
  // `changed`: loading has begun or ended.
  Loading(asio::io_context& loop, const Settings& settings, Keyspace& keyspace, Log& log,
          std::function<void()> changed);
  ~Loading();

  struct Loaded {
    Result<void> outcome;
    RdbFacts facts;
    std::uint64_t keys = 0;
    std::uint64_t expired = 0;
    std::uint64_t end = 0;     // of the data set in the file
    std::uint64_t scraps = 0;  // bytes behind it that were passed over
    std::string skipped;       // RdbLoader::skipped
  };
  // Begins; `done` comes once, from the event loop, with the gates open again. A file that
  // is not there is an error. The keyspace is the caller's to empty before.
  void load_file(const std::string& path, const RdbLoadOptions& options, std::function<void(Loaded)> done);
  // As load_file, but finished when it returns.
  Loaded load_file_now(const std::string& path, const RdbLoadOptions& options);
  // As load_file_now, but keys that are there are overwritten. The keyspace is untouched when
  // the file is damaged.
  Loaded merge_file_now(const std::string& path, const RdbLoadOptions& options);
  // Reads it to the end and keeps nothing.
  static Result<void> check_file(const std::string& path, const RdbLoadOptions& options);
  // A load under way is abandoned: `done` gets an error.
  void abandon();

  // Another source (a full sync from a socket) loads: the gate and INFO's figures alone.
  // `beside`: the old data is served meanwhile (swapdb).
  void begin_foreign(bool beside, std::uint64_t total_bytes);
  void note_foreign(std::uint64_t loaded_bytes) { loaded_bytes_ = loaded_bytes; }
  void end_foreign(std::uint64_t keys, std::uint64_t expired);
  // Logs what a complete data set was loaded without.
  void tell_remarks(std::string_view source, const RdbLoader& loader);

  // Makes the server behave as if it were loading, also before, between and after actual loads.
  enum class Hold : std::uint8_t { kNothing, kClients, kClientsAndSaves };
  void hold(Hold what);

  // Something loads, from wherever.
  [[nodiscard]] bool is_loading() const { return loading_ || hold_ == Hold::kClientsAndSaves; }
  // Commands are answered with -LOADING.
  [[nodiscard]] bool shuts_gate() const { return (loading_ && !beside_) || hold_ != Hold::kNothing; }
  // Returns the metadata that has been read so far from the file that is being loaded, or null.
  [[nodiscard]] const RdbFacts* file_facts() const;
  // Fills the loading_* fields and the last load's figures.
  void fill(PersistenceFacts& facts) const;

 private:
  struct Job;

  Loaded load_now(const std::string& path, Keyspace* into, const RdbLoadOptions& options);
  void begin(const std::string& path, Keyspace* into, const RdbLoadOptions& options);
  void tell_progress(MonoTime now);
  bool step();
  Loaded end();
  void go_on_later();
  void go_on();
  microseconds owed_delay();

  const Settings& settings_;
  asio::io_context& loop_;
  Keyspace& keyspace_;
  Log& log_;
  std::function<void()> changed_;
  std::unique_ptr<Job> job_;
  std::function<void(Loaded)> done_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  asio::steady_timer delay_;
  std::uint64_t delayed_ = 0;  // keys that have had theirs
  bool loading_ = false;
  bool beside_ = false;
  Hold hold_ = Hold::kNothing;
  UnixMillis since_{};
  MonoTime begun_{};
  MonoTime told_{};
  std::uint64_t total_bytes_ = 0;
  std::uint64_t loaded_bytes_ = 0;
  std::uint64_t used_memory_ = 0;
  std::uint64_t last_loaded_ = 0;
  std::uint64_t last_expired_ = 0;
};

}  // namespace skein
