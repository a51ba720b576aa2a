// The subcommands of DEBUG that take more than a few lines.
#pragma once

namespace skein {

struct Call;

// debug_allocator.cc
void debug_allocator_number(Call& call);
void debug_allocator_text(Call& call);

void debug_object(Call& call);
void debug_populate(Call& call);
void debug_protocol(Call& call);

// How tables and packed values look inside: debug_tables.cc
void debug_htstats(Call& call);
void debug_htstats_key(Call& call);
void debug_listpack(Call& call);
void debug_packed_threshold(Call& call);

}  // namespace skein
