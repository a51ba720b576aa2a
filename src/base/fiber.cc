#include <skein/base/fiber.h>

#include <sys/mman.h>
#include <ucontext.h>

#include <cstdint>
#include <utility>

#include <skein/base/assert.h>

// On x86-64, stacks are switched in assembly, because swapcontext's two signal mask system calls per run
// would take a fifth of a short script's time. swapcontext is still used on other CPUs, with a hardware
// shadow stack, and under ThreadSanitizer, which keeps that path tested.
//
// Boost.Context 1.74 is no substitute. Its fast backend supports neither sanitizers nor shadow stacks, and
// its other backend calls swapcontext.
#if defined(__x86_64__) && !defined(__SANITIZE_THREAD__)
#define SKEIN_OWN_SWITCH 1
#endif

// Hooks that notify ASan and TSan of stack switches. These weak symbols are null in builds without a
// sanitizer.
// NOLINTBEGIN(bugprone-reserved-identifier)
extern "C" {
[[gnu::weak]] void __sanitizer_start_switch_fiber(void** kept, const void* bottom, std::size_t size);
[[gnu::weak]] void __sanitizer_finish_switch_fiber(void* kept, const void** bottom, std::size_t* size);
[[gnu::weak]] void __asan_unpoison_memory_region(const volatile void* memory, std::size_t size);
[[gnu::weak]] void* __tsan_get_current_fiber();
[[gnu::weak]] void* __tsan_create_fiber(unsigned flags);
[[gnu::weak]] void __tsan_destroy_fiber(void* fiber);
[[gnu::weak]] void __tsan_switch_to_fiber(void* fiber, unsigned flags);
}
// NOLINTEND(bugprone-reserved-identifier)

#ifdef SKEIN_OWN_SWITCH
// Pushes the callee-saved registers, stores the stack pointer in `*from`, and switches to the stack `to`. On
// the first switch to a stack, its entry function receives `argument`.
extern "C" void skein_switch_stack(void* argument, void** from, void* to);
asm(R"(
  .pushsection .text
  .globl skein_switch_stack
  .hidden skein_switch_stack
  .type skein_switch_stack, @function
skein_switch_stack:
  .irp register, rbp, rbx, r12, r13, r14, r15
  pushq %\register
  .endr
  movq %rsp, (%rsi)
  movq %rdx, %rsp
  .irp register, r15, r14, r13, r12, rbx, rbp
  popq %\register
  .endr
  ret
  .size skein_switch_stack, . - skein_switch_stack
  .popsection
)");
#endif

namespace skein {

namespace {

// The size of the inaccessible guard region below the stack. It is larger than any frame, so an overflow
// always faults.
constexpr std::size_t kStackGuard = 256 * 1024;

#ifdef SKEIN_OWN_SWITCH
// Returns whether this thread has a hardware shadow stack, which only swapcontext can switch. This is checked
// at run time because distributions compile with -fcf-protection, while glibc leaves shadow stacks off by
// default.
bool has_shadow_stack() {
  std::uint64_t pointer = 0;
  asm volatile("rdsspq %0" : "+r"(pointer));  // A no-op without a shadow stack, also on older processors.
  return pointer != 0;
}
#endif

// The saved execution context of either the fiber or its caller.
struct StackContext {
  void* top = nullptr;  // Stays null if swapcontext is used.
  const void* bottom = nullptr;
  std::size_t size = 0;
  void* asan_fake_stack = nullptr;
  void* tsan_fiber = nullptr;
  ucontext_t context{};
};

}  // namespace

struct Fiber::State {
  [[gnu::always_inline]] void switch_stack(StackContext& from, StackContext& to) {
    if (__sanitizer_start_switch_fiber != nullptr)
      __sanitizer_start_switch_fiber(&from.asan_fake_stack, to.bottom, to.size);
    if (__tsan_switch_to_fiber != nullptr) {
      from.tsan_fiber = __tsan_get_current_fiber();
      __tsan_switch_to_fiber(to.tsan_fiber, 0);
    }
#ifdef SKEIN_OWN_SWITCH
    if (to.top != nullptr) {
      skein_switch_stack(this, &from.top, to.top);
    } else {
      swapcontext(&from.context, &to.context);
    }
#else
    swapcontext(&from.context, &to.context);
#endif
    finish_switch(from, to);
  }
  static void finish_switch(StackContext& here, StackContext& left) {
    if (__sanitizer_finish_switch_fiber != nullptr)
      __sanitizer_finish_switch_fiber(here.asan_fake_stack, &left.bottom, &left.size);
  }

  [[noreturn]] static void fiber_main(State* self) {
    finish_switch(self->inside, self->outside);
    for (;;) {
      self->work();
      self->is_paused = false;
      self->switch_stack(self->inside, self->outside);
    }
  }

  void prepare(char* bottom, std::size_t size) {
    inside.bottom = bottom;
    inside.size = size;
    if (__tsan_create_fiber != nullptr) inside.tsan_fiber = __tsan_create_fiber(0);
#ifdef SKEIN_OWN_SWITCH
    if (!has_shadow_stack()) {
      // Build the initial frame for skein_switch_stack. From the top, it holds a null return address that
      // ends backtraces, the entry function, and six saved registers.
      void** const top = reinterpret_cast<void**>(bottom + size);
      top[-2] = reinterpret_cast<void*>(fiber_main);
      inside.top = static_cast<void*>(top - 8);
      return;
    }
#endif
    getcontext(&inside.context);
    inside.context.uc_stack = {.ss_sp = bottom, .ss_size = size};
    // makecontext passes only int arguments, so the pointer is split into two halves.
    const auto address = reinterpret_cast<std::uint64_t>(this);
    void (*const begin)(unsigned, unsigned) = [](unsigned high, unsigned low) {
      fiber_main(reinterpret_cast<State*>(std::uint64_t{high} << 32 | low));
    };
    makecontext(&inside.context, reinterpret_cast<void (*)()>(begin), 2, static_cast<unsigned>(address >> 32),
                static_cast<unsigned>(address));
  }

  std::function<void()> work;
  char* memory = nullptr;
  StackContext inside;
  StackContext outside;
  bool is_paused = false;
};

std::unique_ptr<Fiber> Fiber::make(std::size_t stack_size, std::function<void()> work) {
  void* const memory =
      mmap(nullptr, kStackGuard + stack_size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
  if (memory == MAP_FAILED) return nullptr;
  auto state = std::make_unique<State>();
  state->work = std::move(work);
  state->memory = static_cast<char*>(memory);
  if (mprotect(state->memory + kStackGuard, stack_size, PROT_READ | PROT_WRITE) != 0) {
    munmap(memory, kStackGuard + stack_size);
    return nullptr;
  }
  state->prepare(state->memory + kStackGuard, stack_size);
  return std::unique_ptr<Fiber>(new Fiber(std::move(state)));
}

Fiber::Fiber(std::unique_ptr<State> state) : state_(std::move(state)) {}

Fiber::~Fiber() {
  SKEIN_ASSERT(!state_->is_paused);
  if (__tsan_destroy_fiber != nullptr) __tsan_destroy_fiber(state_->inside.tsan_fiber);
  if (__asan_unpoison_memory_region != nullptr)
    __asan_unpoison_memory_region(state_->memory + kStackGuard, state_->inside.size);
  munmap(state_->memory, kStackGuard + state_->inside.size);
}

bool Fiber::run() {
  state_->switch_stack(state_->outside, state_->inside);
  return !state_->is_paused;
}

void Fiber::pause() {
  state_->is_paused = true;
  state_->switch_stack(state_->inside, state_->outside);
}

}  // namespace skein
