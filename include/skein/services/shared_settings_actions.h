// The actions behind CLUSTER APPLY and CLUSTER SETTINGS.
#pragma once

#include <cstdint>
#include <vector>

#include <skein/services/settings_record.h>

namespace skein {

struct Call;
struct Command;

struct SharedChange {
  enum class Kind { kConfigSet, kSetUser, kDeleteUsers, kLoadLibrary, kDeleteLibrary, kRelease, kTakeOver };

  Kind kind = Kind::kConfigSet;
  std::size_t first_argument = 0;     // The position in the call of the first name or option.
  std::vector<const Command*> needs;  // The caller must be allowed to run these commands.
};

class SharedSettingsActions {
 public:
  virtual ~SharedSettingsActions() = default;

  // Blocks the client until the change is confirmed or has failed, and then replies.
  virtual void change(Call& call, SharedChange change) = 0;
  [[nodiscard]] virtual std::vector<SettingsRecord::NodeStatus> nodes() const = 0;
};

}  // namespace skein
