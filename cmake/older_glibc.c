// If GCC itself was built on Debian 12, its static libgcc and libstdc++ call two functions that glibc 2.34 lacks.
// (conda-forge's build calls neither.) The portable server is linked with --wrap for both, so that it also runs on
// RHEL 9, Amazon Linux 2023 and Ubuntu 22.04.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <link.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

_Static_assert(!DLFO_STRUCT_HAS_EH_DBASE && !DLFO_STRUCT_HAS_EH_COUNT, "the unwinder needs more fields");

struct Search {
  uintptr_t address;
  void* eh_frame;
};

// Returns 1, which ends the search, if this loaded object contains the address.
static int search_object(struct dl_phdr_info* object, size_t size, void* data) {
  (void)size;
  struct Search* search = data;
  int contains = 0;
  search->eh_frame = NULL;
  for (int i = 0; i < object->dlpi_phnum; ++i) {
    const ElfW(Phdr)* segment = &object->dlpi_phdr[i];
    const uintptr_t start = object->dlpi_addr + segment->p_vaddr;
    if (segment->p_type == PT_LOAD && search->address - start < segment->p_memsz) contains = 1;
    if (segment->p_type == PT_GNU_EH_FRAME) search->eh_frame = (void*)start;
  }
  return contains;
}

// Finds the unwind table for a C++ exception. It sets only the field that libgcc reads.
int __wrap__dl_find_object(void* address, struct dl_find_object* result) {
  struct Search search = {.address = (uintptr_t)address};
  if (!dl_iterate_phdr(search_object, &search)) return -1;
  *result = (struct dl_find_object){.dlfo_eh_frame = search.eh_frame};
  return 0;
}

// std::random_device uses this if the CPU has no instruction for random numbers.
uint32_t __wrap_arc4random(void) {
  uint32_t value;
  if (getentropy(&value, sizeof value) != 0) abort();
  return value;
}
