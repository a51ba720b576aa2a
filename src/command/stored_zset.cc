#include <skein/command/handling/stored_zset.h>

#include <algorithm>
#include <array>
#include <vector>

#include <skein/base/double_text.h>
#include <skein/command/handling/effect_unit.h>

namespace skein {

void propagate_zset(Call& call, std::string_view key, std::span<const ScoredMember> members) {
  constexpr std::size_t kMembersPerCommand = 500;
  const EffectUnit unit(call);
  call.propagate({"DEL", key});
  std::vector<std::array<char, kMaxDoubleText>> scores(std::min(members.size(), kMembersPerCommand));
  for (std::size_t first = 0; first < members.size(); first += kMembersPerCommand) {
    std::vector<std::string_view> args{"ZADD", key};
    for (std::size_t i = first; i < std::min(first + kMembersPerCommand, members.size()); ++i) {
      args.push_back(format_double(scores[i - first], members[i].score, DoubleFormat::kSeventeenDigits));
      args.push_back(members[i].member);
    }
    call.propagate(args);
  }
}

}  // namespace skein
