// The inside of ClusterNode: its parts, and the order in which they get an input. Every input ends with
// `settle_input`.
//
// No part knows the Member. A part is given those that it calls, and they stand before it in the list below.
#pragma once

#include <optional>

#include "commands.h"
#include "failure/confirmations.h"
#include "failure/elections.h"
#include "failure/inquiries.h"
#include "failure/lost_data/caution.h"
#include "failure/lost_data/caution_state.h"
#include "failure/open_votes.h"
#include "failure/promotion.h"
#include "failure/takeover_state.h"
#include "failure/takeovers.h"
#include "failure/urgent_news.h"
#include "failure/votes.h"
#include "failure/watch.h"
#include "failure/write_lease.h"
#include "heartbeats.h"
#include "member_part.h"
#include "members/addresses.h"
#include "members/bans.h"
#include "members/forgetting.h"
#include "members/forming.h"
#include "members/handshake_places.h"
#include "members/hearsay.h"
#include "members/links.h"
#include "members/name_search.h"
#include "members/newcomers.h"
#include "members/own_address.h"
#include "members/removal.h"
#include "members/rows.h"
#include "members/seeds.h"
#include "members/spare_search.h"
#include "messages.h"
#include "packets.h"
#include "shown/decisions.h"
#include "shown/examination.h"
#include "shown/views.h"
#include "slots/claims.h"
#include "slots/epochs.h"
#include "slots/failback.h"
#include "slots/following.h"
#include "slots/open_slots.h"
#include "slots/owners.h"
#include "slots/replica_migration.h"
#include "slots/roles.h"
#include "slots/service.h"
#include "slots/slot_moves.h"

namespace skein::member {

// The knowledge is there before the parts that refer to it.
struct KnowledgeOwner {
  Knowledge owned;
};

class Member final : private KnowledgeOwner, public Part {
 public:
  Member(NodeSettings settings, std::optional<SavedState> saved, Random random, const SlotKeys& keys,
         Now now);

  void on_tick(Now now);
  void on_wake(Now now);
  void on_link_up(LinkId link, Now now);
  void on_link_down(LinkId link, Now now);
  void on_packet(const PacketOrigin& origin, std::string_view bytes, Now now);
  void on_saved(SaveTicket ticket, Now now);
  void on_settings(NodeSettings settings, Now now);
  void on_data(DataFacts facts, Now now);
  // Every input ends with it, and every command, whatever came out: state, replication target, save.
  void settle_input(Now now);
  Effects take_effects();
  void save_config() { save_lazily(); }

  [[nodiscard]] UnsavedState unsaved_state(Now now) const;
  [[nodiscard]] const Knowledge& knowledge() const { return shared_; }

  Bans bans;
  HandshakePlaces places;  // of handshakes that strangers have begun

  CautionState caution_state{owned};
  OpenSlots open_slots{owned};
  Rows rows{owned};
  TakeoverState takeover{owned};
  Views views{owned};
  Decisions decisions{owned, {open_slots}};
  Epochs epochs{owned, {takeover}};
  OwnAddress own_address{owned, {rows}};
  Links bus_links{owned, {own_address, rows}};
  OpenVotes open_votes{owned, {decisions}};
  Addresses addresses{owned, {bus_links, decisions, own_address, rows}};
  Hearsay hearsay{owned, {bus_links}};
  Heartbeats heartbeats{owned, {bans, caution_state, open_slots, open_votes, own_address, takeover}};
  Messages messages{owned, {heartbeats, takeover}};
  NameSearch name_search{owned, {addresses, bus_links}};
  Seeds seeds{owned, {addresses, bus_links}};
  SpareSearch spare_search{owned, {heartbeats}};
  Owners owners{owned, {decisions, hearsay}};
  Votes votes{owned, {caution_state, decisions, epochs, heartbeats, open_votes, takeover}};
  Confirmations confirmations{owned, {caution_state, decisions, epochs, heartbeats, takeover, votes}};
  SlotMoves moves{owned, {decisions, heartbeats, open_slots, owners}};
  Caution caution{owned, {bus_links, caution_state, decisions, heartbeats, moves, takeover}};
  Elections elections{owned, {decisions, epochs, heartbeats, moves, takeover}};
  Inquiries inquiries{owned, {caution_state, elections, heartbeats, takeover}};
  UrgentNews news{owned, {elections, heartbeats}};
  Service service{owned, {caution, caution_state}};
  Roles roles{owned, {elections, hearsay, moves, news, open_slots, owners, takeover}};
  WriteLease write_lease{owned,
                         {bus_links, caution_state, confirmations, decisions, epochs, heartbeats, inquiries,
                          service, takeover}};
  Claims claims{owned, {caution_state, epochs, heartbeats, moves, owners, roles, takeover, write_lease}};
  Following following{owned, {caution, caution_state, takeover, views, write_lease}};
  ReplicaMigration migration{owned, {decisions, roles}};
  Promotion promotion{owned,
                      {confirmations, elections, epochs, following, heartbeats, moves, owners, roles, service,
                       takeover}};
  Removal removal{owned,
                  {bus_links, decisions, epochs, hearsay, inquiries, messages, open_votes, places, roles,
                   rows}};
  Newcomers newcomers{owned,
                      {addresses, bans, bus_links, decisions, hearsay, heartbeats, places, removal, rows}};
  Forming forming{owned, {decisions, epochs, newcomers, owners, roles, seeds}};
  Examination examination{owned, {caution_state, decisions, forming, write_lease}};
  Takeovers takeovers{owned,
                      {caution, caution_state, decisions, elections, epochs, heartbeats, promotion, roles,
                       takeover, write_lease}};
  Failback failback{owned, {decisions, heartbeats, takeover, takeovers}};
  Forgetting forgetting{owned, {bans, decisions, heartbeats, newcomers, removal}};
  Commands commands{owned,
                    {bans, decisions, epochs, following, forgetting, forming, hearsay, heartbeats, moves,
                     newcomers, owners, removal, roles, rows, views}};
  Watch watch{owned, {bus_links, heartbeats, newcomers, news, rows, write_lease}};
  Packets packets{owned, {bus_links, decisions, epochs, hearsay, views, watch}};

 private:
  void resume(const SavedState& saved, MonoTime now);
  void register_packet_handlers();
  void answer_ping(Arrival& arrival);
  bool on_answer_by_own_link(Arrival& arrival);
  void on_gossip(const Arrival& arrival);
  void on_vote_request(const Arrival& arrival);
};

}  // namespace skein::member
