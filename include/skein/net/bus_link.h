// The sockets of the cluster bus: listeners, links, and what waits to be sent on them.
//
// Cuts what arrives into packets and hands each to the owner as soon as it is read, so that
// the bus comes before clients. What a packet means is the owner's. Every link is known by
// a number the owner gives it.
//
// Anybody can connect. Until the owner vouches for a link it is a stranger's: there are few of
// them, and what they send, are owed and cost is bounded, for each and for all together.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <asio/io_context.hpp>

#include <asio/steady_timer.hpp>

#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/cluster/bus/admission.h>
#include <skein/cluster/bus/signers.h>
#include <skein/net/bus_refusals.h>
#include <skein/net/listeners.h>

namespace skein {

using BusKey = std::uint64_t;

// What is wrong with a link that goes down next.
enum class BusTrouble : std::uint8_t {
  kNoPackets,   // what came is something else
  kTooLarge,    // it announces a packet larger than it may send, or all links together hold too much
  kOverLimit,   // too much waits to be sent: the other end does not read
  kCrowdedOut,  // a stranger's, the oldest of too many
  kNoMember,    // a stranger's, and no member has spoken by it for too long
  kUnsigned,    // a packet had to be signed with the secret
  kWrongSecret,
  kSecretAsked,  // and this node has none
  kSecretRefused,
  kChallengeRefused,
  kTlsAsked,
  kPasswordRefused,  // The peer rejects the secret that this node has derived from its password.
  kNoPassword,       // An unknown node has not signed with this node's secret.
  kProtectedMode,    // The same, where protected mode is the reason to ask for it.
  kTlsFailed,        // The next link to the peer is plaintext; see BusSettings::may_call_plain.
  kOldWay            // it does not fit the settings of TLS or of the secret any more
};
[[nodiscard]] std::string_view describe(BusTrouble trouble);
// The two ends differ in TLS or in the secret.
[[nodiscard]] bool is_refusal(BusTrouble trouble);

// Whom a bus tells what happens: always from the event loop, never from inside a call of the
// bus. In return links may be opened, closed and written to at any time.
class BusOwner {
 public:
  virtual ~BusOwner() = default;
  // Somebody connected: the number it is to have, greater than those before.
  virtual BusKey on_bus_accepted() = 0;
  // Decides whether a packet with a full header may arrive unsigned on an inbound link. It is not called for
  // every packet of a member. Unlike the other functions, it must not call the bus's non-const functions.
  [[nodiscard]] virtual BusAdmission check_admission(std::string_view remote_ip,
                                                     std::string_view packet) const = 0;
  virtual void on_bus_up(BusKey link) = 0;    // an outbound one
  virtual void on_bus_down(BusKey link) = 0;  // any; not for those closed by `close`
  virtual void on_bus_packet(BusKey link, std::string_view remote_ip, std::string_view local_ip,
                             std::string_view bytes) = 0;
  // Reports a packet of message_batch.h. `sender` is the node that has last named itself on the link.
  virtual void on_bus_messages(BusKey link, const NodeId& sender, std::string_view bytes) = 0;
  // Reports that Bus::has_lagging_peer() has become false.
  virtual void on_bus_caught_up() = 0;
  virtual void on_bus_trouble(BusKey link, std::string_view peer, BusTrouble trouble) = 0;
  // Of somebody who has connected from the address `peer`.
  virtual void on_bus_handshake_failed(std::string_view peer, std::string_view why) = 0;
  // Somebody could not be accepted, as there are no descriptors left; told at each try.
  virtual void on_bus_accept_failed(std::string_view why) = 0;
  // The name a link was to be opened to cannot be looked up. Told once until it can be again.
  virtual void on_bus_name_unknown(std::string_view name, std::string_view why) = 0;
};

struct BusSettings {
  int backlog = 511;
  std::uint32_t mark = 0;      // of packets; 0: none
  std::string source_address;  // bind-source-addr; empty: the system's choice
  // The same for connections within this machine. Among 127.0.0.x the system would choose
  // 127.0.0.1, and the other end takes the address it sees for where this node listens.
  std::string loopback_source_address;
  std::uint64_t send_limit = 0;  // cluster-link-sendbuf-limit; 0: none but kMaxUnsent
  milliseconds connect_timeout{15000};
  milliseconds keepalive{30000};           // idle time before the system asks whether the other end is there
  std::size_t max_strangers = 128;         // links nobody has vouched for; of more the oldest go
  std::size_t max_links = SIZE_MAX;        // of all: clients need descriptors, too
  milliseconds strangers_patience{15000};  // so long a link may stay a stranger's
  // A link with TLS is taken whenever the loop has certificates (tls.h).
  bool calls_with_tls = false;
  // Where it is asked for. A primary that has missed a step of the move to TLS would answer the others' pings
  // and get no answer to its own: nobody would replace it, and its writers would wait.
  bool may_call_with_tls = false;
  // If TLS fails, the next link to that address is plaintext. Turning TLS on by default must not separate a
  // node from members that cannot use it.
  bool may_call_plain = false;
  bool takes_plain = true;
  std::shared_ptr<const BusSecrets> secrets = std::make_shared<BusSecrets>();
};

class BusLink;
class LoopFront;

class Bus {
 public:
  // What a link may owe when no limit is set: a peer that does not read must not take the
  // memory of the keys. By a link that a member has opened there go answers alone; a stranger
  // is owed no more than the answers of a moment. One packet always finds room.
  static constexpr std::uint64_t kMaxUnsent = 64ULL * 1024 * 1024;
  static constexpr std::uint64_t kMaxUnsentAnswers = 4ULL * 1024 * 1024;
  static constexpr std::uint64_t kMaxUnsentToStranger = 256ULL * 1024;
  static constexpr std::uint64_t kMaxUnsentToStrangers = 4ULL * 1024 * 1024;
  static constexpr std::uint64_t kMaxUnsentInAll = 256ULL * 1024 * 1024;
  // Messages of clients count apart: a flood of them ends no link. Beyond this they are dropped, and where
  // the other end has stood still for a moment beyond the second, or half the limit that is set.
  static constexpr std::uint64_t kMaxUnsentMessages = 256ULL * 1024 * 1024;
  static constexpr std::uint64_t kMaxUnsentMessagesToIdle = 32ULL * 1024 * 1024;
  // A peer lags if more messages than this wait for it, and it has read something within kLagTimeout.
  static constexpr std::uint64_t kMaxMessageLag = 1024ULL * 1024;
  static constexpr milliseconds kLagTimeout{200};
  // What all links together hold of unfinished packets: by those nobody has vouched for, and by
  // members as much as two of the largest messages.
  static constexpr std::uint64_t kMaxHeldOfStrangers = 64ULL * 1024 * 1024;
  static constexpr std::uint64_t kMaxHeldOfMembers = 2ULL * 1024 * 1024 * 1024;
  // Of all strangers together between two calls of `tick`; what they send beyond lies unread
  // until then, so that members and clients are served.
  static constexpr std::size_t kStrangersPacketsPerTick = 512;

  Bus(asio::io_context& loop, BusOwner& owner, BusSettings settings);
  ~Bus();
  Bus(const Bus&) = delete;
  Bus& operator=(const Bus&) = delete;

  // Addresses as `bind` writes them.
  Result<void> listen(const std::vector<std::string>& addresses, std::uint16_t port);
  // Links that would not be made so any more go down.
  void set(BusSettings settings);
  // Nothing is reported any more.
  void stop();
  // Every 100 ms or so. Ends links that have been strangers' for too long.
  void tick(MonoTime now);

  // `host` is an IP address, or a name that is looked up. For `tls_name` see DialWay.
  void open(BusKey link, const std::string& host, std::uint16_t port, const std::string& tls_name = {});
  void close(BusKey link);
  // A member speaks by this link: it may send large packets.
  void vouch(BusKey link);
  [[nodiscard]] bool is_vouched_for(BusKey link) const;
  struct Protection {
    bool is_signed = false;  // The peer has proved on this link that it knows the secret.
    bool is_tls = false;
  };
  [[nodiscard]] Protection protection_of(BusKey link) const;
  // Urgent packets leave before others that wait; the others are messages of clients. Waits for the link to
  // be up; dropped when there is no such link.
  void send(BusKey link, std::shared_ptr<const std::string> bytes, bool urgent);

  // Returns whether publishers should wait, because a peer reads more slowly than they publish.
  [[nodiscard]] bool has_lagging_peer() const { return !lagging_.empty(); }

  struct LinkFigures {
    bool exists = false;
    bool readable = false;  // asked of the event loop, as CLUSTER LINKS shows
    bool writable = false;
    std::uint64_t send_buffer_allocated = 0;
    std::uint64_t send_buffer_used = 0;
  };
  [[nodiscard]] LinkFigures figures(BusKey link) const;
  [[nodiscard]] std::uint64_t memory() const;  // all links': mem_cluster_links
  // What waits to be sent, and what is held of unfinished packets: known without counting.
  [[nodiscard]] std::uint64_t buffered() const {
    return unsent_ + unsent_messages_ + held_of_strangers_ + held_of_members_;
  }
  [[nodiscard]] std::size_t link_count() const { return links_.size(); }
  [[nodiscard]] std::size_t stranger_count() const { return strangers_.size(); }
  [[nodiscard]] std::uint64_t links_over_limit() const { return over_limit_; }
  [[nodiscard]] std::uint64_t messages_dropped() const { return messages_dropped_; }
  [[nodiscard]] std::size_t plain_link_count() const;
  [[nodiscard]] const BusSecrets& secrets() const { return *settings_.secrets; }
  [[nodiscard]] const Signers& signers() const { return signers_; }
  // Returns the nodes that have links to this one, but do not sign with its secret on any of them.
  [[nodiscard]] std::set<NodeId> unsigned_peers() const;
  [[nodiscard]] const BusRefusals& refusals() const { return refusals_; }
  // For lack of the secret.
  [[nodiscard]] std::uint64_t packets_refused() const { return packets_refused_; }

 private:
  friend class BusLink;

  void accept(Accepted accepted);
  void admit(ByteStream stream);
  void lost(BusKey link);
  // Returns true if messages have just been written. The link is then told to write a moment later.
  [[nodiscard]] bool delay_messages(BusKey link);
  void on_progress(BusKey link, bool is_lagging, MonoTime now);
  void end_strangers(std::size_t beyond);
  void trouble_later(BusKey link, std::string peer, BusTrouble trouble);
  void tls_was_asked(const std::string& place);
  void name_was_unknown(const std::string& name, const std::string& why);
  void name_was_found(const std::string& name) { unknown_names_.erase(name); }
  // Of unfinished packets, by links vouched for and by others.
  [[nodiscard]] std::uint64_t& held(bool vouched) { return vouched ? held_of_members_ : held_of_strangers_; }
  // False when strangers have been heard enough for now: the link goes on with the next tick.
  [[nodiscard]] bool may_read_stranger(BusKey link);

  asio::io_context& loop_;
  LoopFront& front_;
  BusOwner& owner_;
  BusSettings settings_;
  Listeners listeners_;
  std::unordered_map<BusKey, std::shared_ptr<BusLink>> links_;
  std::unordered_map<BusKey, MonoTime> lagging_;  // Each has the time at which its peer last read.
  MonoTime messages_written_at_{};
  std::vector<BusKey> delayed_;  // These links have messages that wait for delay_timer_.
  asio::steady_timer delay_timer_{loop_};
  std::uint64_t over_limit_ = 0;
  std::uint64_t messages_dropped_ = 0;
  std::uint64_t packets_refused_ = 0;
  Signers signers_;
  BusRefusals refusals_;
  std::set<std::string> tls_only_;    // places that have asked for it
  std::set<std::string> plain_only_;  // The last TLS handshake with these addresses has failed.
  std::uint64_t held_of_strangers_ = 0;
  std::uint64_t held_of_members_ = 0;
  std::uint64_t unsent_ = 0;  // by all links, but for messages
  std::uint64_t unsent_messages_ = 0;
  std::uint64_t unsent_to_strangers_ = 0;  // part of it
  std::set<BusKey> strangers_;             // accepted and not vouched for, the oldest first
  std::size_t strangers_packets_ = 0;      // since the last tick
  std::vector<BusKey> unread_;             // strangers whose packets wait for the next
  std::set<std::string> unknown_names_;
  std::vector<char> read_buffer_;  // shared: what is read is handed over or copied at once
  std::shared_ptr<bool> running_ = std::make_shared<bool>(true);
};

}  // namespace skein
