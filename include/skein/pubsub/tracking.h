// Client-side caching: which clients may hold a copy of what a key held, and telling them when it has
// changed.
//
// A client is told once of a key that it has read, and again only if it has read it again. With BCAST it is
// told of every key with one of its prefixes, once a turn, whatever it has read. As with redis the database
// that a key is in does not count.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <skein/base/random.h>
#include <skein/command/call_listener.h>
#include <skein/command/table/flags.h>
#include <skein/keyspace/key_events.h>
#include <skein/keyspace/keyspace.h>
#include <skein/session/session_registry.h>
#include <skein/session/tracking_session.h>

namespace skein {

class Tracking final : public KeyListener, public CallListener {
 public:
  // All must outlive it.
  Tracking(Keyspace& keyspace, const SessionRegistry& sessions, CallListeners& calls)
      : keyspace_(keyspace),
        sessions_(sessions),
        calls_(calls),
        random_(keyspace.context().rules.hash_seed) {}

  // From now on, by what `wish` says; what the session has asked for before goes, but for its prefixes, which
  // are added to.
  void start(Session& session, TrackingSession wish);
  void stop(Session& session);
  // tracking-table-max-keys; 0: any number. A client that has read a key which finds no place in the table is
  // told that the key has changed.
  void set_limit(std::size_t keys) {
    limit_ = keys == 0 ? SIZE_MAX : keys;
    forget_some();
  }

  // A session that listens has asked for it: what was read is remembered.
  void on_called(const Call& call) override;
  void on_changed(const KeyChange& change) override;
  void on_flushed(int db) override;
  // At the end of a turn: what has been noted for those who are told of prefixes.
  void tell_prefixes();
  [[nodiscard]] bool has_news() const { return !news_.empty(); }
  // Of what is too much, or nobody's any more, as much as keeps nobody waiting. From the cron, too.
  void forget_some() { forget_some(kAtOnce); }

  struct Figures {
    std::size_t clients = 0;
    std::size_t keys = 0;
    std::size_t items = 0;  // a client and a key each
    std::size_t prefixes = 0;
  };
  [[nodiscard]] Figures figures() const { return {clients_, readers_.size(), items_, prefixes_.size()}; }

 private:
  struct Name {
    std::string text;
    std::uint64_t hash;
  };
  struct NameView {
    std::string_view text;
    std::uint64_t hash;
  };
  struct Hash {
    using is_transparent = void;
    template <typename AnyName>
    std::size_t operator()(const AnyName& name) const {
      return name.hash;
    }
  };
  struct Same {
    using is_transparent = void;
    template <typename One, typename Other>
    bool operator()(const One& one, const Other& other) const {
      return one.text == other.text;
    }
  };
  using Readers = std::vector<std::uint64_t>;  // by session number, rising
  struct Prefix {
    std::vector<std::uint64_t> sessions;
    // The keys that have changed since the sessions were last told, each with the one session that changed it
    // (0: by none, or several).
    std::map<std::string, std::uint64_t, std::less<>> changed;
  };
  using Table = std::unordered_map<Name, Readers, Hash, Same>;

  void remember_keys(const Call& call);
  void remember(std::uint64_t session, const KeyRef& key);
  static constexpr std::size_t kAtOnce = 1000;
  void forget_some(std::size_t most);
  void forget_any();
  void note_prefixes(std::string_view key, std::uint64_t by);
  void tell_readers(const Readers& readers, std::string_view key, std::uint64_t by);
  // Empty: everything.
  void tell(Session& session, const std::vector<std::string_view>& keys);
  void listen_if_used();

  Keyspace& keyspace_;
  const SessionRegistry& sessions_;
  CallListeners& calls_;
  Random random_;
  std::size_t limit_ = 1'000'000;
  std::size_t clients_ = 0;
  std::size_t items_ = 0;
  Table readers_;
  std::vector<Table> left_;  // by those who tracked before, to be freed little by little
  std::map<std::string, Prefix, std::less<>> prefixes_;
  std::map<std::string_view, Prefix*> news_;  // those of `prefixes_` with changes to tell
  std::vector<FoundKey> found_;               // for its memory
};

}  // namespace skein
