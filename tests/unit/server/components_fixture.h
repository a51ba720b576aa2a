// A whole node in this process and a folder of its own: no port, no cron, clients on socket pairs.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <skein/base/clock.h>
#include <skein/server/dry_start.h>

#include "components.h"
#include "source_root.h"

namespace skein {

class ComponentsTest : public testing::Test, private ProcessEvents {
 protected:
  using Directives = std::initializer_list<std::pair<std::string_view, std::string_view>>;

  // A client's end of its connection.
  class Caller {
   public:
    Caller(ComponentsTest& test, int descriptor) : test_(test), stream_(descriptor) {}

    // Inline commands, one a line.
    void send(std::string_view lines) {
      asio::error_code error;
      stream_.write(std::array{lines, std::string_view("\r\n")}, error);
    }
    // All that has come once the node has nothing more to do at once.
    std::string take() {
      test_.run_ready();
      std::string bytes(64 * 1024, '\0');
      asio::error_code error;
      bytes.resize(stream_.read(bytes, error));
      is_closed_ = bytes.empty() && !would_block(error);
      return bytes;
    }
    std::string operator()(std::string_view lines) {
      send(lines);
      return take();
    }
    // For a reply that another thread or a timer has to do with.
    std::string await() {
      std::string bytes;
      test_.run_until([&] { return !(bytes = take()).empty() || is_closed_; });
      return bytes;
    }
    [[nodiscard]] bool is_closed() const { return is_closed_; }
    void hang_up() { stream_.close(); }

   private:
    ComponentsTest& test_;
    ByteStream stream_;
    bool is_closed_ = false;
  };

  ComponentsTest() {
    std::string pattern = std::filesystem::temp_directory_path() / "skein-rooms-XXXXXX";
    folder_ = ::mkdtemp(pattern.data());
    std::filesystem::current_path(folder_);
  }
  ~ComponentsTest() override {
    stop();
    std::filesystem::current_path(start_folder_);
    std::filesystem::remove_all(folder_);
  }

  // In place of the node there is. The outcome of loading its data.
  Result<void> start(
      Directives directives = {}, const std::function<void()>& while_loading = [] {}) {
    stop();
    LoadedConfig loaded;
    const std::string dir = folder_;
    const std::string logfile = folder_ / "log";
    const Directives defaults{{"dir", dir},
                              {"logfile", logfile},
                              {"save", ""},
                              {"enable-debug-command", "yes"},
                              {"enable-protected-configs", "yes"}};
    for (const Directives& some : {defaults, directives}) {
      for (const auto& [name, value] : some) EXPECT_TRUE(loaded.config.set(name, value)) << name;
    }
    EXPECT_TRUE(log_.open(loaded.config.settings()));
    node_.emplace(std::move(loaded), ProcessInfo{}, static_cast<ProcessEvents&>(*this), log_, commands_);
    std::optional<Result<void>> outcome;
    node_->turn.begin();
    node_->loader.load([&](const Result<void>& done) { outcome = done; });
    while_loading();
    run_until([&] { return outcome.has_value(); });
    if (outcome && *outcome) node_->role_changes.begin();
    return outcome.value_or(Error("the load has not ended"));
  }
  // As a kill does: nothing is saved.
  void stop() {
    if (node_) node_->stop_serving();
    callers_.clear();
    node_.reset();
  }

  Caller& connect(bool is_local = true) {
    int both[2];
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, both), 0);
    Client& client = node_->turns.adopt(ByteStream(both[0]));
    client.session.address = "127.0.0.1:1";
    client.session.local = is_local;
    node_->access.admit(client.session);
    node_->turns.start(client);
    return callers_.emplace_back(*this, both[1]);
  }
  // By a client that the test does not name.
  std::string ask(std::string_view lines) { return connect()(lines); }

  // As the loop's poll, which would never return while a call runs long: that always has a next slice.
  void poll() {
    for (int slices = 0; slices < 8 && node_->loop.poll_one() != 0;) slices += node_->turn.is_held() ? 1 : 0;
  }
  void run_ready() {
    for (int i = 0; i < 8 && !has_ended(); ++i) poll();
  }
  template <typename Condition>
  void run_until(Condition&& holds) {
    const MonoTime deadline = read_boot_clock() + seconds{60};
    while (!holds()) {
      ASSERT_FALSE(has_ended());
      ASSERT_LT(read_boot_clock(), deadline);
      node_->loop.run_one_for(milliseconds{5});
    }
  }
  [[nodiscard]] bool has_ended() const { return node_->loop.stopped(); }
  [[nodiscard]] bool shuts(std::uint32_t gates) const { return node_->gates.shuts(gates); }
  [[nodiscard]] std::string logged() const { return read_file(folder_ / "log"); }

  const std::filesystem::path start_folder_ = std::filesystem::current_path();
  std::filesystem::path folder_;
  std::span<const CommandSpec* const> commands_ = commands_of({});
  Log log_;
  std::optional<Components> node_;
  int settings_changes_ = 0;

 private:
  void on_settings_changed(const Settings&) override { ++settings_changes_; }
  void on_ready() override {}
  void on_startup_failed(std::string_view) override {}

  std::list<Caller> callers_;
};

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

}  // namespace skein
