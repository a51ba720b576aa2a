// Controls how the heap gets its pages while the dataset grows.
#pragma once

namespace skein {

// Makes the calling thread's jemalloc arena prefault new memory up to 128 KiB ahead of use. Faulting pages in
// one at a time would take a fifth of the time of loading a dataset. Has no effect before Linux 5.14 or in
// sanitizer builds.
void enable_heap_prefaulting();

// Asks the kernel for transparent huge pages in the memory that this arena maps from now on.
void request_huge_pages();

}  // namespace skein
