#include "readiness.h"

namespace skein {

Readiness decide_readiness(const ReadinessState& state) {
  if (state.is_stopping) return Readiness::kStopping;
  if (state.is_loading) return Readiness::kLoading;
  if (state.lacks_settings) return Readiness::kSettings;
  if (!state.has_joined) return Readiness::kJoining;
  // While its primary is down, a replica with data has the best copy there is, and must stay in service.
  if (state.is_link_down && !(state.has_data && state.is_primary_down)) return Readiness::kSyncing;
  return state.awaits_membership ? Readiness::kSyncing : Readiness::kReady;
}

std::string_view readiness_name(Readiness readiness) {
  switch (readiness) {
    case Readiness::kReady: break;
    case Readiness::kLoading: return "loading";
    case Readiness::kJoining: return "joining";
    case Readiness::kSettings: return "settings";
    case Readiness::kSyncing: return "syncing";
    case Readiness::kStopping: return "stopping";
  }
  return "ready";
}

}  // namespace skein
