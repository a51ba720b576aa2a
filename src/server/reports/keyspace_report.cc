// Collects memory, expiry, eviction and defragmentation statistics for INFO and DOCTOR.
#include <unistd.h>

#include <skein/config/config.h>
#include <skein/server/process/process.h>
#include <skein/server/restore_marker.h>

#include "kept_copies/discarded_data.h"
#include "keyspace/active_defrag.h"
#include "keyspace/active_expiry.h"
#include "keyspace/lazy_free.h"
#include "keyspace/memory_limit.h"
#include "reports.h"
#include "resharding/loaded_keys.h"

namespace skein {

void KeyspaceReport::fill_memory(InfoFacts& facts) {
  // As in Redis, cache the allocator statistics and the RSS, because reading them takes as long as the rest
  // of INFO.
  if (const MonoTime now = read_boot_clock(); now - cached_at_ >= milliseconds{100}) {
    cached_at_ = now;
    allocator_ = read_allocator_figures();
    resident_ = read_resident_memory().all;
    system_memory_ = static_cast<std::uint64_t>(sysconf(_SC_PHYS_PAGES)) *
                     static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  }
  facts.used_memory = allocated_bytes();
  facts.peak_memory = peak_memory_ = std::max(peak_memory_, facts.used_memory);
  facts.resident = resident_;
  facts.allocator_allocated = allocator_.allocated;
  facts.allocator_active = allocator_.active;
  facts.allocator_resident = allocator_.resident;
  facts.allocator_muzzy = allocator_.muzzy;
  facts.total_system_memory = system_memory_;
  facts.container_memory_limit = parts_.config->container_memory_limit;
  static const std::string kAllocator = allocator_name();
  facts.allocator = kAllocator;
  facts.lazyfree_pending = parts_.lazy_free.pending();
  facts.lazyfreed = parts_.lazy_free.freed();
  facts.uncounted_memory = parts_.memory_limit.uncounted();
}

void KeyspaceReport::fill(InfoFacts& facts, unsigned wanted) {
  facts.kept_copy_error = parts_.loaded_keys.error();
  facts.keeps_copy_if_demoted = parts_.discarded_data.keeps_copy_if_demoted();
  facts.has_outdated_dataset = parts_.discarded_data.is_outdated_cache();
  if ((wanted & info_part::kMemory) != 0) fill_memory(facts);
  if ((wanted & (info_part::kMemory | info_part::kStats)) == 0) return;
  facts.defrag = parts_.defrag.figures();
  facts.expire_cycle_cpu_ms = static_cast<std::uint64_t>(parts_.expiry.time_spent().count()) / 1000;
  facts.expire_time_cap_reached = parts_.expiry.time_cap_hits();
  for (int i = 0; i < parts_.keyspace.count(); ++i)
    facts.expired_stale_percent =
        std::max(facts.expired_stale_percent, 100 * parts_.keyspace.db(i).stale_share());
  facts.eviction_exceeded_ms = parts_.memory_limit.exceeded_in_all().count() / 1000;
  facts.eviction_exceeded_now_ms = parts_.memory_limit.exceeded_now().count() / 1000;
}

void KeyspaceReport::fill(NodeCondition& node) const {
  parts_.discarded_data.fill(node);
  node.kept_copy_error = parts_.loaded_keys.error();
  for (const std::string_view marker : backup::kMarkers) {
    if (const Database& db = parts_.keyspace.db(0); db.peek(db.ref(marker)) != nullptr)
      node.restore_marker = marker;
  }
  if (const Fragmentation& memory = parts_.defrag.fragmentation();
      should_suggest_defrag(parts_.config.settings(), memory))
    node.fragmentation = {.allocated = memory.allocated, .wasted = memory.wasted};
  if (!parts_.memory_limit.is_full()) return;
  node.memory_shortage = {.used = allocated_bytes(),
                          .limit = parts_.config->effective_maxmemory(),
                          .policy = parts_.config.text("maxmemory-policy").value_or(""),
                          .container_limit = parts_.config->container_memory_limit,
                          .is_limited_by_container = parts_.config->is_limited_by_container()};
}

void KeyspaceReport::reset_statistics() {
  parts_.expiry.reset_statistics();
  parts_.defrag.reset_statistics();
  parts_.lazy_free.reset_statistics();
  parts_.memory_limit.reset_statistics();
}

}  // namespace skein
