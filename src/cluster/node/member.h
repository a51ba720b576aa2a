// The inside of ClusterNode: its parts, and what joins them. Every input ends with `settle`.
//
// The parts are named here and no more: whoever talks to one includes that one's header, so each source
// shows at its top what it depends on.
#pragma once

#include <memory>
#include <optional>

#include <skein/base/log_pace.h>

#include "member_part.h"

namespace skein::member {

class Addresses;
class Caution;
class Claims;
class Commands;
class Confirmations;
class Decisions;
class Elections;
class Examination;
class Forgetting;
class Heartbeats;
class Inquiries;
class Links;
class Messages;
class NameSearch;
class Newcomers;
class OpenSlots;
class OpenVotes;
class Packets;
class ReplicaMigration;
class SlotMoves;
class Takeovers;
class UrgentNews;
class Views;
class Votes;
class Watch;
class WriteLease;

// It is there before the parts that refer to it.
struct KnowledgeOwner {
  Knowledge owned;
};

class Member final : private KnowledgeOwner, public Part {
 public:
  Member(NodeSettings settings, std::optional<SavedState> saved, Random random, const SlotKeys& keys,
         Now now);
  ~Member();

  void on_tick(Now now);
  void on_saved(SaveTicket ticket, Now now);
  void on_settings(NodeSettings settings, Now now);
  void on_data(DataFacts facts, Now now);
  // Every input ends with it, and every command, whatever came out: state, replication target, save.
  void settle(Now now);
  Effects take_effects();
  void save_config() { save_lazily(); }

  std::optional<NodeIndex> add_node(Node node, MonoTime now);
  void remove_node(NodeIndex index);
  void set_config_epoch_of(NodeIndex index, Epoch epoch);
  void refresh_state(MonoTime now);
  void refresh_replication();
  [[nodiscard]] UnsavedState unsaved_state(Now now) const;
  [[nodiscard]] bool is_starting(MonoTime now) const;
  // Whether a primary that could serve does not yet, as news of its heir may be on their way.
  [[nodiscard]] bool waits_for_news(MonoTime now) const;
  [[nodiscard]] const Knowledge& knowledge() const { return shared_; }

  const std::unique_ptr<Addresses> addresses;
  const std::unique_ptr<Caution> caution;
  const std::unique_ptr<Claims> claims;
  const std::unique_ptr<Commands> commands;
  const std::unique_ptr<Confirmations> confirmations;
  const std::unique_ptr<Decisions> decisions;
  const std::unique_ptr<Elections> elections;
  const std::unique_ptr<Examination> examination;
  const std::unique_ptr<Forgetting> forgetting;
  const std::unique_ptr<Heartbeats> heartbeats;
  const std::unique_ptr<Inquiries> inquiries;
  const std::unique_ptr<Links> bus_links;
  const std::unique_ptr<Messages> messages;
  const std::unique_ptr<NameSearch> name_search;
  const std::unique_ptr<Newcomers> newcomers;
  const std::unique_ptr<OpenSlots> open_slots;
  const std::unique_ptr<OpenVotes> open_votes;
  const std::unique_ptr<Packets> packets;
  const std::unique_ptr<ReplicaMigration> migration;
  const std::unique_ptr<SlotMoves> moves;
  const std::unique_ptr<Takeovers> takeovers;
  const std::unique_ptr<UrgentNews> news;
  const std::unique_ptr<Views> views;
  const std::unique_ptr<Votes> votes;
  const std::unique_ptr<Watch> watch;
  const std::unique_ptr<WriteLease> lease;

 private:
  void start_identity(std::optional<SavedState> saved, Now now);
  void announce_self();
  [[nodiscard]] ClusterState judge_state(MonoTime now);
  void note_data(MonoTime now);
  [[nodiscard]] bool is_rejoining(MonoTime now) const;

  std::optional<ReplicateFrom> replicating_;
  bool source_is_untold_ = false;  // the owner still copies from whom this node followed before
  LogPace no_room_pace_;
};

}  // namespace skein::member
