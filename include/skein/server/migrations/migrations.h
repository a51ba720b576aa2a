// Keys under way to other nodes: flights, the connections they use, and how they land.
//
// A flight belongs to one MIGRATE. It begins with its keys in the list of those that fly (Keyspace), and
// whatever ends it takes them out again; the calls that waited for them run then. The requests and the
// meaning of answers are in migration_exchange.h, the sockets in net/resp_client.h.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/server/clients/client_turns.h>
#include <skein/services/migration_actions.h>

namespace skein {

class Config;
class Dispatcher;
class GateMask;
class Keyspace;
class Log;
struct DialWay;
struct MigrationLink;

class Migrations final : public MigrationActions, private ClosingListener {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Keyspace& keyspace;
    Dispatcher& dispatcher;
    ClientTurns& turns;
    WaitingRoom& waiting;
    const NodeFacts& facts;
    GateMask& gates;
    Turn& turn;
    Log& log;
  };
  explicit Migrations(Parts parts);
  ~Migrations() override;

  void launch(Session& session, Migration migration) override;
  Migrated bring_over(const Migration& migration) override;
  void end_flights(Slot slot) override;
  [[nodiscard]] std::size_t cached_connections() const override;

  // This node is no primary any more: what it holds is another's to decide.
  void end_all();

 private:
  struct Flight;

  // The flight goes on, for a few seconds at most without a word of the target; nobody is answered.
  void on_closed(Session& session) override;
  void begin(Flight& flight);
  void send(Flight& flight);
  void on_answer(Flight& flight, std::string_view bytes);
  void on_failure(Flight& flight);
  // The target has said all it will. While writers have to wait so does this.
  void touch_down(Flight& flight, std::string error);
  void land(Flight& flight);
  // Nothing is removed: from inside whatever takes the keys away.
  void cancel(FlyingKeys::FlightId id, std::string_view why);
  [[nodiscard]] std::unique_ptr<Flight> take_out(Flight& flight);
  void remove_arrived(Flight& flight);
  void answer(Flight& flight, std::string_view error);
  [[nodiscard]] bool writers_wait() const;

  [[nodiscard]] std::shared_ptr<MigrationLink> link_to(const Migration& migration);
  [[nodiscard]] DialWay way_to(const Migration& migration) const;
  void keep(std::shared_ptr<MigrationLink> link);

  void arm_timer(MonoTime when);
  void on_timer();
  void on_timeout(Flight& flight, MonoTime now);
  [[nodiscard]] std::optional<NodeId> target_of_slot(const Flight& flight) const;
  [[nodiscard]] MonoTime give_up_at(const Flight& flight) const;

  Parts parts_;
  std::vector<std::unique_ptr<Flight>> flights_;
  std::vector<std::shared_ptr<MigrationLink>> idle_;  // the one used last is at the end
  FlyingKeys::FlightId last_id_ = 0;
  asio::steady_timer timer_;
  MonoTime timer_at_{};  // MonoTime{}: not set
  bool resume_posted_ = false;
  std::vector<std::string_view> effect_;  // for its memory
};

}  // namespace skein
