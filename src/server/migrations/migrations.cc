#include <skein/server/migrations/migrations.h>

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/base/text.h>
#include <skein/config/config.h>
#include <skein/net/resp_client.h>
#include <skein/server/clients/gates/gate_mask.h>
#include <skein/server/log/log.h>

#include "migration_exchange.h"

namespace skein {

namespace {

// The step that MIGRATE names in an IOERR reply.
enum class Step : std::uint8_t { kFinding, kWriting, kReading };

// Redis notices a refused connection only when it writes, so that is reported as a write error.
Step failed_step(const RespClient& client) {
  using Failure = RespClient::Failure;
  const Failure failure = client.failure().value_or(Failure::kRead);
  if (failure == Failure::kResolve || failure == Failure::kConnectTimeout) return Step::kFinding;
  return failure == Failure::kRead ? Step::kReading : Step::kWriting;
}

// As in redis: a connection that was not used for so long is closed, and there are never more.
constexpr seconds kKeptFor{10};
constexpr std::size_t kMostKept = 64;
// The longest timeout of a flight whose client waits for it no more, however long the client was ready to
// wait.
constexpr milliseconds kTimeoutWithoutClient{10'000};
// How often a flight that may not land yet looks again.
constexpr milliseconds kLandingRetry{10};
// After a timeout in a migrating slot, the keys stay blocked while the target is silent for this long, or for
// two node timeouts if that is longer. A failover has normally replaced the target by then.
constexpr milliseconds kMinOverdueWait{30'000};
// How often an overdue batch checks that its target is still the slot's.
constexpr milliseconds kOverdueCheck{100};

std::string io_error(Step step) {
  switch (step) {
    case Step::kFinding: return "IOERR error or timeout connecting to the client";
    case Step::kWriting: return "IOERR error or timeout writing to target instance";
    case Step::kReading: break;
  }
  return "IOERR error or timeout reading to target instance";
}

std::string outcome_of(const MigrationExchange& exchange) {
  if (exchange.refusal().empty()) return {};
  return fmt::format("ERR Target instance replied with error: {}", exchange.refusal());
}

}  // namespace

// A connection to a MIGRATE target. It is cached between commands.
struct MigrationLink : RespClient {
  MigrationLink(asio::io_context& loop, const Migration& migration)
      : RespClient(loop.get_executor()), host(migration.host), port(migration.port) {}

  [[nodiscard]] bool is_up() const { return stream().is_open(); }
  [[nodiscard]] auto port_number() const {
    return static_cast<std::uint16_t>(parse_uint64(port).value_or(0));
  }

  std::string host;
  std::string port;
  std::optional<std::int64_t> selected_db;
  MonoTime last_used{};
};

struct Migrations::Flight final : RespClient::Owner {
  Flight(Migrations& its_owner, FlyingKeys::FlightId its_id, Migration its_what)
      : owner(its_owner), id(its_id), what(std::move(its_what)) {}

  void on_socket_up() override { owner.send(*this); }
  void on_socket_written() override { heard = read_boot_clock(); }
  void on_socket_read(std::string_view bytes) override { owner.on_answer(*this, bytes); }
  void on_socket_down(const std::string& /*why*/) override { owner.on_failure(*this); }

  Migrations& owner;
  FlyingKeys::FlightId id;
  Migration what;
  Session* session = nullptr;  // null: its client has gone
  const Command* command = nullptr;
  Ticks began = 0;
  std::shared_ptr<MigrationLink> link;  // null once it has come down
  std::optional<MigrationExchange> exchange;
  bool may_retry = true;
  MonoTime heard{};  // the last sign of life of the target
  std::string error;
  // Set once MIGRATE has been answered with a timeout, although that node may still store the keys.
  std::optional<NodeId> overdue_at;
};

Migrations::Migrations(Parts parts) : parts_(parts), timer_(parts.loop) {
  parts_.turns.tell_of_closing(*this);
  parts_.keyspace.context().flying.on_taken = [this](FlyingKeys::FlightId id) {
    cancel(id, "the keys were deleted during the transfer");
  };
}

Migrations::~Migrations() {
  parts_.keyspace.context().flying.on_taken = nullptr;
  for (const auto& flight : flights_) {
    if (flight->link != nullptr) flight->link->close();
  }
}

void Migrations::launch(Session& session, Migration migration) {
  Flight& flight = *flights_.emplace_back(std::make_unique<Flight>(*this, ++last_id_, std::move(migration)));
  flight.session = &session;
  flight.command = session.last_command;
  flight.began = parts_.dispatcher.ticks();
  parts_.keyspace.context().flying.add(flight.id, flight.what.source_db, flight.what.keys,
                                       flight.what.requests.size());
  // Also for the requests behind this one in its turn.
  parts_.gates.set(GateCause::kKeysInFlight, true);
  begin(flight);
}

void Migrations::begin(Flight& flight) {
  flight.heard = read_boot_clock();
  flight.link = link_to(flight.what);
  flight.link->set_owner(&flight);
  if (flight.link->is_up()) {
    send(flight);
  } else if (flight.what.host.empty()) {
    // The resolver would treat an empty name as localhost.
    flight.link->fail_later(RespClient::Failure::kResolve, "empty host name");
  } else {
    flight.link->connect(flight.link->host, flight.link->port_number(), way_to(flight.what));
  }
  arm_timer(give_up_at(flight));
}

// A tool that asks over TLS is told TLS ports, and names these, whatever the bus speaks.
DialWay Migrations::way_to(const Migration& migration) const {
  const Settings& settings = parts_.config.settings();
  const Router* const router = settings.uses_tls() ? parts_.facts.router : nullptr;
  const bool must =
      router != nullptr && router->is_tls_only(migration.host, parse_uint64(migration.port).value_or(0));
  // An implied tls-cluster covers only the bus, so that MIGRATE still reaches a server without TLS.
  const bool is_asked = settings.tls_cluster && !settings.is_tls_cluster_implied;
  return {.source = settings.bind_source_addr, .uses_tls = is_asked || must};
}

void Migrations::send(Flight& flight) {
  flight.exchange.emplace(flight.what, flight.link->selected_db);
  flight.link->exchange(flight.exchange->head(), flight.what.requests);
}

void Migrations::on_answer(Flight& flight, std::string_view bytes) {
  flight.heard = read_boot_clock();
  using State = MigrationExchange::State;
  State state = flight.exchange->read(bytes);
  // A target that answers before all requests have left answers something else: no key has arrived, and all
  // stay here.
  if (state == State::kComplete && flight.link->unsent() != 0) {
    flight.exchange.reset();
    state = State::kNotUnderstood;
  }
  switch (state) {
    case State::kGoesOn: return;
    case State::kNotUnderstood:
      flight.link->close();
      touch_down(flight, io_error(Step::kReading));
      return;
    case State::kComplete: break;
  }
  flight.link->selected_db = flight.exchange->selected();
  flight.link->set_owner(nullptr);
  flight.link->last_used = flight.heard;
  keep(std::move(flight.link));
  touch_down(flight, outcome_of(*flight.exchange));
}

// A kept connection may have ended long ago: as long as no key has been answered, another one is tried.
void Migrations::on_failure(Flight& flight) {
  const Step step = failed_step(*flight.link);
  const bool lost_nothing = !flight.exchange || flight.exchange->answered() == 0;
  if (step != Step::kFinding && lost_nothing && std::exchange(flight.may_retry, false)) {
    flight.exchange.reset();
    begin(flight);
    return;
  }
  const bool refused = flight.exchange && !flight.exchange->refusal().empty();
  touch_down(flight, refused ? outcome_of(*flight.exchange) : io_error(step));
}

bool Migrations::writers_wait() const {
  return (parts_.facts.gates & (gate::kPauseAll | gate::kPauseWrite | gate::kLease | gate::kBusy)) != 0;
}

void Migrations::touch_down(Flight& flight, std::string error) {
  flight.link.reset();
  flight.error = std::move(error);
  // The lease may have lapsed since the last turn.
  parts_.turn.begin();
  if (writers_wait()) {
    arm_timer(read_boot_clock() + kLandingRetry);
  } else {
    land(flight);
  }
}

void Migrations::land(Flight& landing) {
  const auto flight = take_out(landing);
  if (flight->exchange && !flight->what.copies) remove_arrived(*flight);
  answer(*flight, flight->error);
  parts_.turn.end();
  if (parts_.waiting.has(SuspendReason::kKeysInFlight)) parts_.turns.resume(SuspendReason::kKeysInFlight);
}

std::unique_ptr<Migrations::Flight> Migrations::take_out(Flight& flight) {
  const auto at =
      std::find_if(flights_.begin(), flights_.end(), [&](const auto& one) { return one.get() == &flight; });
  auto taken = std::move(*at);
  flights_.erase(at);
  FlyingKeys& flying = parts_.keyspace.context().flying;
  flying.remove(taken->id);
  parts_.gates.set(GateCause::kKeysInFlight, !flying.empty());
  return taken;
}

// One effect for all of them.
void Migrations::remove_arrived(Flight& flight) {
  Database& db = parts_.keyspace.db(flight.what.source_db);
  effect_.assign({"DEL"});
  for (const KeyRef& key : flight.exchange->arrived()) {
    if (db.erase(key)) effect_.push_back(key.bytes);
  }
  if (effect_.size() > 1) parts_.dispatcher.tell(flight.what.source_db, effect_, flight.session);
}

void Migrations::answer(Flight& flight, std::string_view error) {
  if (flight.overdue_at) return;
  std::unique_ptr<SuspendedCall> call;
  if (flight.session != nullptr) {
    call = flight.session->answer_suspended([error](ReplyWriter& reply) {
      if (error.empty()) {
        reply.ok();
      } else {
        reply.error(error);
      }
    });
    parts_.turns.answered_late(*flight.session);
  }
  std::vector<std::string_view> words;
  if (call != nullptr) words.assign(call->call.arguments.begin(), call->call.arguments.end());
  parts_.dispatcher.conclude({.command = *flight.command,
                              .arguments = words,
                              .secrets = flight.what.secrets,
                              .began = flight.began,
                              .session = flight.session,
                              .error_code = error.substr(0, error.find(' '))});
}

void Migrations::cancel(FlyingKeys::FlightId id, std::string_view why) {
  const auto at =
      std::find_if(flights_.begin(), flights_.end(), [id](const auto& one) { return one->id == id; });
  if (at == flights_.end()) return;
  const auto flight = take_out(**at);
  // Answers that are under way on the link belong to no flight any more.
  if (flight->link != nullptr) flight->link->close();
  answer(*flight, fmt::format("IOERR MIGRATE was aborted: {}", why));
  if (!parts_.waiting.has(SuspendReason::kKeysInFlight) || std::exchange(resume_posted_, true)) return;
  // The call that takes the keys away ends first.
  asio::post(parts_.loop, [this] {
    resume_posted_ = false;
    parts_.turns.resume(SuspendReason::kKeysInFlight);
  });
}

void Migrations::end_flights(Slot slot) {
  std::vector<FlyingKeys::FlightId> ending;
  for (const auto& flight : flights_) {
    const auto& keys = flight->what.keys;
    if (std::any_of(keys.begin(), keys.end(), [slot](const KeyRef& key) { return key.slot == slot; })) {
      ending.push_back(flight->id);
    }
  }
  for (const auto id : ending) cancel(id, "the state of the slot has changed");
}

void Migrations::end_all() {
  while (!flights_.empty()) cancel(flights_.back()->id, "this node is a replica now");
}

void Migrations::on_closed(Session& session) {
  for (const auto& flight : flights_) {
    if (flight->session != &session) continue;
    flight->session = nullptr;
    flight->what.timeout = std::min(flight->what.timeout, kTimeoutWithoutClient);
    if (flight->link != nullptr) arm_timer(give_up_at(*flight));
  }
}

std::size_t Migrations::cached_connections() const {
  const auto used = std::count_if(flights_.begin(), flights_.end(), [](const auto& flight) {
    return flight->link != nullptr && flight->link->is_up();
  });
  return idle_.size() + static_cast<std::size_t>(used);
}

std::shared_ptr<MigrationLink> Migrations::link_to(const Migration& migration) {
  const auto at = std::find_if(idle_.rbegin(), idle_.rend(), [&](const auto& link) {
    return link->host == migration.host && link->port == migration.port &&
           link->stream().is_plain() != way_to(migration).uses_tls;
  });
  if (at == idle_.rend()) return std::make_shared<MigrationLink>(parts_.loop, migration);
  auto link = std::move(*at);
  idle_.erase(std::next(at).base());
  return link;
}

void Migrations::keep(std::shared_ptr<MigrationLink> link) {
  if (idle_.size() >= kMostKept) {
    idle_.front()->close();
    idle_.erase(idle_.begin());
  }
  arm_timer(link->last_used + kKeptFor);
  idle_.push_back(std::move(link));
}

MonoTime Migrations::give_up_at(const Flight& flight) const { return flight.heard + flight.what.timeout; }

// Set again only when it would come too late: that it comes too early costs less than setting it for each
// flight.
void Migrations::arm_timer(MonoTime when) {
  if (timer_at_ != MonoTime{} && timer_at_ <= when) return;
  timer_at_ = when;
  timer_.expires_after(std::max<nanoseconds>(when - read_boot_clock(), nanoseconds{0}));
  timer_.async_wait([this](const asio::error_code& error) {
    if (!error) on_timer();
  });
}

void Migrations::on_timer() {
  timer_at_ = {};
  const MonoTime now = read_boot_clock();
  while (!idle_.empty() && now - idle_.front()->last_used >= kKeptFor) {
    idle_.front()->close();
    idle_.erase(idle_.begin());
  }
  if (!idle_.empty()) arm_timer(idle_.front()->last_used + kKeptFor);
  // Landing changes the list.
  std::vector<FlyingKeys::FlightId> ids;
  for (const auto& flight : flights_) ids.push_back(flight->id);
  for (const auto id : ids) {
    const auto at =
        std::find_if(flights_.begin(), flights_.end(), [id](const auto& one) { return one->id == id; });
    if (at == flights_.end()) continue;
    Flight& flight = **at;
    if (flight.link == nullptr) {
      parts_.turn.begin();
      if (writers_wait()) {
        arm_timer(now + kLandingRetry);
      } else {
        land(flight);
      }
    } else if (flight.overdue_at && flight.overdue_at != target_of_slot(flight)) {
      cancel(id, "the slot has another target");
    } else if (now < give_up_at(flight)) {
      arm_timer(flight.overdue_at ? now + kOverdueCheck : give_up_at(flight));
    } else {
      on_timeout(flight, now);
    }
  }
}

// In cluster mode, all keys of one MIGRATE are in the same slot.
std::optional<NodeId> Migrations::target_of_slot(const Flight& flight) const {
  const Router* const router = parts_.facts.router;
  return router != nullptr ? router->migration_target(flight.what.keys.front().slot) : std::nullopt;
}

// A target that is merely slow still stores the keys. In a migrating slot, a client that deleted such a key
// here would then be redirected to its old value. The keys therefore stay blocked until the outcome is known.
void Migrations::on_timeout(Flight& flight, MonoTime now) {
  const Step step = !flight.link->is_up()        ? Step::kFinding
                    : flight.link->unsent() != 0 ? Step::kWriting
                                                 : Step::kReading;
  const bool refused = flight.exchange && !flight.exchange->refusal().empty();
  std::string error = refused ? outcome_of(*flight.exchange) : io_error(step);
  const auto target = target_of_slot(flight);
  if (flight.overdue_at) {
    parts_.log.rate_limited(
        "abandoned MIGRATE commands", LogLevel::kWarning,
        fmt::format(
            "Stopped waiting for the reply of {}:{} to MIGRATE. The keys are served here again, but the "
            "target may have copies. Repeat MIGRATE with REPLACE when it is back",
            flight.what.host, flight.what.port));
  }
  if (flight.overdue_at || !target || !flight.exchange || flight.what.copies) {
    flight.link->close();
    return touch_down(flight, std::move(error));
  }
  parts_.turn.begin();
  if (writers_wait()) return arm_timer(now + kLandingRetry);
  answer(flight, error);
  flight.session = nullptr;
  flight.overdue_at = target;
  flight.may_retry = false;
  flight.heard = now;
  flight.what.timeout = std::max<milliseconds>(kMinOverdueWait, 2 * parts_.config->cluster_node_timeout);
  arm_timer(now + kOverdueCheck);
  parts_.log.rate_limited(
      "MIGRATE timeouts", LogLevel::kWarning,
      fmt::format(
          "MIGRATE to {}:{} timed out. Scripts and commands on its keys wait for the target's reply, for "
          "up to {} seconds. Check the target, or fail it over",
          flight.what.host, flight.what.port, flight.what.timeout.count() / 1000));
  parts_.turn.end();
}

// In a transaction nothing may happen in between, so everybody waits: for no longer than the others in the
// cluster wait for this node.
Migrated Migrations::bring_over(const Migration& migration) {
  const Settings& settings = parts_.config.settings();
  const milliseconds limit = settings.bus_decides_role()
                                 ? std::min(migration.timeout, settings.cluster_node_timeout / 2)
                                 : migration.timeout;
  const MonoTime deadline = read_boot_clock() + limit;
  if (migration.host.empty()) return {{}, io_error(Step::kFinding)};
  std::array<char, RespClient::kReadSize> buffer;
  for (bool may_retry = true;; may_retry = false) {
    const auto link = link_to(migration);
    bool ok =
        link->is_up() || link->connect_blocking(link->host, link->port_number(), way_to(migration), deadline);
    MigrationExchange exchange(migration, link->selected_db);
    ok = ok && link->send_blocking(exchange.head(), migration.requests, deadline);
    auto state = MigrationExchange::State::kGoesOn;
    while (ok && state == MigrationExchange::State::kGoesOn) {
      const std::string_view bytes = link->read_blocking(buffer, deadline);
      ok = !bytes.empty();
      if (ok) state = exchange.read(bytes);
    }
    if (state == MigrationExchange::State::kComplete) {
      link->selected_db = exchange.selected();
      link->last_used = read_boot_clock();
      keep(link);
      return {exchange.take_arrived(), outcome_of(exchange)};
    }
    link->close();
    const bool in_time = read_boot_clock() < deadline;
    if (!ok && failed_step(*link) != Step::kFinding && in_time && may_retry && exchange.answered() == 0)
      continue;
    const std::string refusal = outcome_of(exchange);
    return {exchange.take_arrived(), refusal.empty() ? io_error(failed_step(*link)) : refusal};
  }
}

}  // namespace skein
