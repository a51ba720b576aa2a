// Queries every address of every seed over a bus link of its own, and stores the replies.
//
// A node that is in no cluster queries the seeds in order to form or join one (forming.h). A cluster member
// queries the seeds only while some nodes are unreachable, and uses the replies only to update the addresses
// of known nodes. This class never sends MEET.
#pragma once

#include <vector>

#include <skein/cluster/forming/survey.h>

#include "members/seed_resolver.h"
#include "state/member_part.h"

namespace skein::member {

class Addresses;
class Links;

class Seeds final : public Part {
 public:
  struct Uses {
    Addresses& addresses;
    Links& bus_links;
  };
  Seeds(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses), resolver_(shared) {}

  // Sends `question` to each seed that is due to be queried. If the seed list has changed, earlier replies
  // are discarded. If `question` has changed, it is sent immediately. If it is nullopt, the seeds are queried
  // only to find the addresses of unreachable nodes.
  void ask(std::span<const ServerAddress> seeds, std::optional<forming::Question> question, MonoTime now);
  void query_soon();  // Makes the next `ask` query every seed without waiting.
  void forget();      // Discards all replies, so that every seed is queried again.

  void on_resolved(ResolvedName result);
  // These handlers ignore links that were not opened to query a seed.
  void on_link_up(LinkId link);
  void on_link_down(LinkId link);
  // Returns true if the packet was the reply to a seed query.
  bool on_packet(const Arrival& arrival);

  [[nodiscard]] const std::vector<ServerAddress>& seeds() const { return resolver_.seeds(); }
  // Returns the latest replies, one element per node. A seed that is a DNS name may have several.
  [[nodiscard]] std::span<const forming::SeedView> survey() const { return survey_; }
  // Returns whether every seed has answered or failed at least once since the replies were last discarded.
  [[nodiscard]] bool is_complete() const;

 private:
  struct Query {
    forming::SeedView view;
    std::size_t seed = 0;  // The index of this address's seed in seeds().
    LinkId link{};
    MonoTime begun{};
    MonoTime reconnect_at{};  // No new link is opened before this time, unless `is_due` is set.
    bool is_due = true;       // If set, the query is sent without waiting for the retry interval.
    bool has_ended = false;
    bool is_pending = false;    // The query has begun and has no reply yet.
    bool is_link_kept = false;  // `link` has stayed open after an earlier reply.
  };
  [[nodiscard]] bool misses_members(MonoTime now) const;
  [[nodiscard]] bool is_linked(const forming::SeedView& view) const;
  [[nodiscard]] Query* find_query(LinkId link);
  void begin(Query& query, MonoTime now);
  void send_question(LinkId link);
  void end(Query& query, std::optional<forming::SeedReply> reply);
  void close_link(Query& query);
  void restart(std::vector<ServerAddress> seeds);
  void update_addresses();
  void rebuild_survey();

  const Uses uses_;
  SeedResolver resolver_;
  std::vector<Query> queries_;  // There is one entry per address, in seed order.
  std::vector<forming::SeedView> survey_;
  std::optional<forming::Question> question_;
  std::size_t next_ = 0;  // The round-robin position of the next address to query.
};

}  // namespace skein::member
