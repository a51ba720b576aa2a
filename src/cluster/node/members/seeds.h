// Queries every address of every seed, each over a link that closes after the answer, and keeps the answers.
//
// A node that is in no cluster yet asks on behalf of forming.h. A member asks only while it misses others,
// and believes of an answer only where a node that it knows is now: nobody is met here.
#pragma once

#include <vector>

#include <skein/cluster/forming/survey.h>

#include "member_part.h"
#include "members/seed_resolver.h"

namespace skein::member {

class Addresses;
class Links;

class Seeds final : public Part {
 public:
  struct Uses {
    Addresses& addresses;
    Links& bus_links;
  };
  Seeds(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses), resolver_(shared) {}

  // Other seeds than before begin a new survey, and a new question is put at once. No question: the seeds are
  // asked only where members are.
  void ask(std::span<const ServerAddress> seeds, std::optional<forming::Question> question, MonoTime now);
  void hurry();   // all are asked again with the next `ask`
  void forget();  // and their answers so far do not count

  void on_resolved(ResolvedName result);
  // Links that are no seed's are passed over.
  void on_link_up(LinkId link);
  void on_link_down(LinkId link);
  // True when it is a seed's answer.
  bool on_packet(const Arrival& arrival);

  [[nodiscard]] const std::vector<ServerAddress>& seeds() const { return resolver_.seeds(); }
  // One element per node, so a seed that is a name may have several.
  [[nodiscard]] std::span<const forming::SeedView> survey() const { return survey_; }
  // Each has answered, or failed to, since the survey began.
  [[nodiscard]] bool is_complete() const;

 private:
  struct Asking {
    forming::SeedView view;
    std::size_t seed = 0;  // index into seeds()
    LinkId link{};
    MonoTime begun{};
    bool is_due = true;  // whatever the time
    bool has_ended = false;
  };
  [[nodiscard]] bool misses_members(MonoTime now) const;
  [[nodiscard]] bool is_linked(const forming::SeedView& view) const;
  [[nodiscard]] Asking* find_asking(LinkId link);
  void end(Asking& asking, std::optional<forming::Heard> heard);
  void close_link(Asking& asking);
  void restart(std::vector<ServerAddress> seeds);
  void update_addresses();
  void rebuild_survey();

  const Uses uses_;
  SeedResolver resolver_;
  std::vector<Asking> askings_;  // one per address, in the order of the seeds
  std::vector<forming::SeedView> survey_;
  std::optional<forming::Question> question_;
  std::size_t next_ = 0;  // the seed whose turn it is
};

}  // namespace skein::member
