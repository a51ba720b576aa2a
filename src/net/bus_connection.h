// One connection of the cluster bus: frames in, packets out, urgent ones first.
//
// Lives until its last pending handler has run; after `drop` it does nothing more.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <asio/steady_timer.hpp>

#include <skein/net/bus_link.h>
#include <skein/net/dialer.h>

#include "loop_front.h"

namespace skein {

class BusLink final : public std::enable_shared_from_this<BusLink>, private LoopFront::Late {
 public:
  using Bytes = std::shared_ptr<const std::string>;

  // An accepted one is a stranger's at first; `now` is when it began.
  BusLink(Bus& bus, BusKey key, LoopStream stream, bool accepted, MonoTime now);

  [[nodiscard]] BusKey key() const { return key_; }
  [[nodiscard]] MonoTime since() const { return since_; }
  // Exactly one of the first two begins its life.
  void connect(const std::string& host, std::uint16_t port, const std::string& tls_name);
  void begin();
  // Or the third: there is no room for it.
  void give_up() { fail_later(); }
  void send(Bytes bytes, bool urgent);
  // Closes the socket, forgets what waited, and the bus.
  void drop();
  // Like drop(), but first shows a peer that has had no answer that its secret is right.
  void close();

  void vouch();
  [[nodiscard]] bool is_vouched_for() const { return vouched_; }
  // It may be read again.
  void resume() { read_later(); }
  // Together with what else is sent before the loop waits.
  void write_late();
  // Notes whether the peer has taken any bytes of an unfinished write. It does not call the bus's owner.
  void poll_progress(MonoTime now);
  void end_with(BusTrouble trouble);
  void follow_settings(bool changes_derived_secret);
  [[nodiscard]] const NodeId& last_sender() const { return last_sender_; }
  [[nodiscard]] bool may_share_secret() const { return guard_.may_share_secret(); }
  [[nodiscard]] bool is_signed() const { return guard_.is_proven(); }
  [[nodiscard]] bool is_plain() const { return up_ && stream_.is_plain(); }

  [[nodiscard]] Bus::LinkFigures figures() const;
  [[nodiscard]] std::uint64_t memory() const;

 private:
  void dialled(const std::string& host, DialEnd end, LoopStream stream, const std::string& why);
  [[nodiscard]] bool calls_with_tls() const;
  [[nodiscard]] bool is_called_right(bool plain) const { return plain != calls_with_tls(); }
  void fall_back_to_plain();
  // Returns the reason to log for closing the link of an unknown node that had to sign, or else `trouble`.
  [[nodiscard]] BusTrouble refusal_or(BusTrouble trouble) const;
  // Asks the owner about the sender of a packet with a full header, and records that sender.
  void identify_sender(std::string_view packet);
  void fail_after(milliseconds span);
  void fail_after_pause();
  // The bus is told from the event loop, never from inside one of its own calls.
  void fail_later();
  void fail();
  // The other end has closed the link, or reading has failed.
  void on_broken(const asio::error_code& error);
  void note_refusal(std::string_view why);
  [[nodiscard]] const std::string& peer() const { return accepted_ ? remote_ip_ : place_; }
  void read_later();
  void read();
  // False when the link has ended.
  bool take_input(std::span<char> bytes);
  // Counts what is held of an unfinished packet. False when all links together hold too much.
  [[nodiscard]] bool hold(std::size_t bytes);
  // How many bytes were whole packets; nothing when the link has ended.
  std::optional<std::size_t> hand_over(std::span<char> bytes);
  // Both are false when the link has ended.
  [[nodiscard]] bool take_challenge(std::string_view bytes);
  [[nodiscard]] bool take_packet(std::span<char> packet, bool is_wanted);
  [[nodiscard]] const BusSecrets& secrets() const { return bus_->secrets(); }
  // Writes until the socket is full or nothing is left.
  void write();
  // Returns true if it has written some packets completely.
  bool write_batch();
  void before_wait() override;
  void written(const asio::error_code& error);
  void count_sent();
  [[nodiscard]] bool is_strangers() const { return accepted_ && !vouched_; }
  // Counts what waits to be sent.
  void owe(std::uint64_t bytes);
  void owe_messages(std::uint64_t bytes);
  [[nodiscard]] bool owes_too_much() const;
  [[nodiscard]] bool has_room_for_message(std::size_t bytes) const;
  [[nodiscard]] bool is_dropped() const { return bus_ == nullptr; }

  Bus* bus_;
  BusKey key_;
  LoopStream stream_;
  bool accepted_;
  MonoTime since_;
  std::unique_ptr<asio::steady_timer> connecting_;
  std::shared_ptr<Dialer> dialer_;  // until it has connected
  bool up_ = false;
  bool failing_ = false;
  bool is_late_ = false;            // the loop will call before_wait
  std::string place_;               // host and port that were called
  bool was_asked_for_tls_ = false;  // by an earlier link to them
  bool has_tls_failed_ = false;     // It failed on the previous link to that address.
  bool is_answered_ = false;
  BusAdmission admission_ = BusAdmission::kMember;  // It stays kMember on an outbound link.
  std::string remote_ip_;
  std::string local_ip_;
  std::string partial_;   // the beginning of a packet
  std::size_t held_ = 0;  // its bytes, as the bus has counted them
  std::size_t skip_ = 0;  // so much of what comes next is of a packet nobody wants
  bool vouched_ = false;
  LinkGuard guard_;
  NodeId signer_;
  NodeId last_sender_;             // The last packet with a full header came from this node.
  bool has_urgent_input_ = false;  // The current read has had such a packet.
  std::deque<Bytes> urgent_;
  std::deque<Bytes> others_;
  struct InFlight {
    Bytes bytes;
    bool is_message;
    std::string front = {};  // leaves in place of as many of the bytes
  };
  std::vector<InFlight> in_flight_;
  // Bytes queued and in flight.
  std::uint64_t unsent_ = 0;
  std::uint64_t unsent_messages_ = 0;
  std::size_t unacknowledged_ = 0;  // Of the write in flight, when its progress was last checked.
  MonoTime last_sent_{};
};

// For a LinkGuard, from the system.
[[nodiscard]] LinkGuard::Nonce draw_nonce();

}  // namespace skein
