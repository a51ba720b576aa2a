// The face of the link; its workings are in primary_link_state.
#include <skein/server/replication/primary_link.h>

#include <utility>

#include <skein/base/clock.h>
#include <skein/config/config.h>
#include <skein/server/clients/turn.h>
#include <skein/server/snapshots/snapshots.h>
#include <skein/session/session_registry.h>

#include "primary_link_state.h"

namespace skein {

PrimaryLink::PrimaryLink(Parts parts, Owner& owner) : state_(std::make_shared<State>(parts, owner)) {}

PrimaryLink::~PrimaryLink() { state_->shut(); }

void PrimaryLink::follow(std::string host, std::uint16_t port) { state_->follow(std::move(host), port); }
bool PrimaryLink::stop() { return state_->stop(); }
void PrimaryLink::stay() { state_->stay(); }
void PrimaryLink::hurry() { state_->hurry(); }
void PrimaryLink::end() { state_->end(); }
bool PrimaryLink::is_following() const { return state_->is_following(); }
bool PrimaryLink::is_up() const { return state_->is_up(); }
bool PrimaryLink::is_syncing() const { return state_->is_syncing(); }
bool PrimaryLink::is_primary_down() const { return state_->is_primary_down(read_boot_clock()); }
bool PrimaryLink::is_awaiting_data() const { return state_->is_awaiting_data(read_boot_clock()); }
const std::string& PrimaryLink::host() const { return state_->host(); }
std::uint16_t PrimaryLink::port() const { return state_->port(); }
void PrimaryLink::ask_to_take_over() { state_->ask_to_take_over(); }
bool PrimaryLink::is_asking_to_take_over() const { return state_->is_asking_to_take_over(); }
std::uint64_t PrimaryLink::bytes_in() const { return state_->bytes_in(); }
void PrimaryLink::keep_alive(MonoTime now) { state_->keep_alive(now); }
void PrimaryLink::acknowledge() { state_->acknowledge(); }
void PrimaryLink::on_file_kept(std::optional<ReplOffset> until) { state_->on_file_kept(until); }
void PrimaryLink::on_cron(Now now) { state_->on_cron(now); }
void PrimaryLink::apply_settings() { state_->apply_settings(); }
milliseconds PrimaryLink::silence() const { return state_->silence(read_boot_clock()); }
void PrimaryLink::fill(ReplicationFacts::Primary& facts, Now now) const { state_->fill(facts, now); }
std::string PrimaryLink::sync_trouble() const { return state_->sync_trouble(read_boot_clock()); }
bool PrimaryLink::lacks_writes() const { return state_->lacks_writes(); }
bool PrimaryLink::has_diverged() const { return state_->has_diverged(); }
const SyncToken& PrimaryLink::token() const { return state_->token(); }
void PrimaryLink::leave_in_sync_set() { state_->leave_in_sync_set(); }
bool PrimaryLink::is_data_lost() const { return state_->is_data_lost(); }
int PrimaryLink::selected_db() const { return state_->selected_db(); }
void PrimaryLink::select_db(int db) { state_->select_db(db); }

}  // namespace skein
