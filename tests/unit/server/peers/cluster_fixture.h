// A node in cluster mode on ports of the test's own, alone or with a neighbour that runs on the same thread.
#pragma once

#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "peers/wired_fixture.h"

namespace skein {

class MemberTest : public WiredTest {
 protected:
  struct Seat {
    std::string id;
    OwnPort port{OwnPort::kReserved};
    OwnPort bus{OwnPort::kReserved};

    // Its line of nodes.conf.
    [[nodiscard]] std::string line(std::string_view flags, std::string_view primary, int epoch,
                                   std::string_view slots) const {
      return fmt::format("{} 127.0.0.1:{}@{} {} {} 0 0 {} connected{}{}\n", id, port.text(), bus.text(),
                         flags, primary, epoch, slots.empty() ? "" : " ", slots);
    }
  };

  ~MemberTest() override { stop_neighbour(); }

  // With the nodes.conf that is in the folder, if any. Why the member has not started; empty: it has.
  std::string try_member() {
    std::string refusal;
    boot({{"cluster-enabled", "yes"},
          {"bind", "127.0.0.1"},
          {"port", ours_.port.text()},
          {"cluster-port", ours_.bus.text()},
          {"cluster-node-timeout", "600000"}},
         [&] {
           if (const auto added = node_->add_cluster_member(); !added) refusal = added.error().message();
         });
    return refusal;
  }
  void boot_member() { ASSERT_EQ(try_member(), ""); }

  static void write_nodes(const std::string& file, const std::string& lines) {
    std::ofstream(file) << lines << "vars currentEpoch 2 lastVoteEpoch 0\n";
  }
  // The node owns the lower half of the slots ("b" is there), the neighbour the upper one ("a").
  void write_two_primaries() {
    write_nodes("nodes.conf",
                ours_.line("myself,master", "-", 1, "0-8191") + theirs_.line("master", "-", 2, "8192-16383"));
    write_nodes("neighbour.conf",
                ours_.line("master", "-", 1, "0-8191") + theirs_.line("myself,master", "-", 2, "8192-16383"));
  }
  // The node is the replica of the neighbour, which owns all slots.
  void write_one_shard() {
    write_nodes("nodes.conf",
                ours_.line("myself,slave", theirs_.id, 2, "") + theirs_.line("master", "-", 2, "0-16383"));
    write_nodes("neighbour.conf",
                ours_.line("slave", theirs_.id, 2, "") + theirs_.line("myself,master", "-", 2, "0-16383"));
  }

  void start_neighbour() {
    LoadedConfig loaded;
    const auto set = [&](std::string_view name, const std::string& value) {
      EXPECT_TRUE(loaded.config.set(name, value)) << name;
    };
    set("dir", folder_);
    set("logfile", folder_ / "neighbour.log");
    set("dbfilename", "neighbour.rdb");
    set("save", "");
    set("bind", "127.0.0.1");
    set("port", theirs_.port.text());
    set("cluster-enabled", "yes");
    set("cluster-port", theirs_.bus.text());
    set("cluster-config-file", "neighbour.conf");
    set("cluster-node-timeout", "600000");
    set("repl-diskless-sync-delay", "0");
    ASSERT_TRUE(neighbours_log_.open(loaded.config.settings()));
    neighbour_.emplace(std::move(loaded), ProcessInfo{}, unheard_, neighbours_log_, commands_);
    neighbour_->turn.begin();
    ASSERT_TRUE(neighbour_->acceptor.listen());
    ASSERT_TRUE(neighbour_->add_cluster_member());
    neighbour_->role_changes.begin();
    neighbours_client_ = &client_of(*neighbour_);
  }
  void stop_neighbour() {
    if (neighbour_) neighbour_->stop_serving();
    neighbour_.reset();
  }
  void run_others() override {
    if (neighbour_) neighbour_->loop.poll();
  }
  std::string run_there(std::string_view commands) { return neighbours_client_->call(commands); }

  // A primary serves nothing for two seconds after its start.
  static void skip_start_delay(Components& node) {
    node.cluster->node().on_tick({read_boot_clock() + seconds{3}, read_wall_clock()});
    node.cluster->carry_out_effects(false);
  }
  void boot_with_all_slots() {
    write_nodes("nodes.conf", ours_.line("myself,master", "-", 1, "0-16383"));
    boot_member();
    skip_start_delay(*node_);
  }
  void boot_two_primaries() {
    write_two_primaries();
    boot_member();
    start_neighbour();
    wait_for([&] { return serves(*node_) && serves(*neighbour_); });
  }
  static bool serves(Components& node) {
    return node.cluster->node().state() == ClusterState::kOk && !node.gates.shuts(gate::kLease);
  }

  Seat ours_{std::string(40, '1')};
  Seat theirs_{std::string(40, '2')};
  std::optional<Components> neighbour_;

 private:
  struct Unheard final : skein::ProcessEvents {
    void on_settings_changed(const Settings&) override {}
    void on_ready() override {}
    void on_startup_failed(std::string_view) override {}
  };

  Unheard unheard_;
  Log neighbours_log_;
  Wire* neighbours_client_ = nullptr;
};

}  // namespace skein
