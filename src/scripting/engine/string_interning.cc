#include "string_interning.h"

#include <algorithm>
#include <climits>
#include <cstdarg>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <new>
#include <string_view>

#include <skein/base/hash.h>

#include "state_layout.h"

// Internal functions of Lua. They raise a Lua error when memory runs out.
void* luaM_realloc_(lua_State* state, void* block, std::size_t old_size, std::size_t size);
void luaS_resize(lua_State* state, int buckets);
const char* luaO_pushvfstring(lua_State* state, const char* format, va_list arguments);

namespace skein::lua {

// Lua's TString. The bytes and a terminating zero follow it.
struct InternedString {
  InternedString* next;
  std::uint8_t type;
  std::uint8_t gc_marks;
  std::uint8_t keyword;
  std::uint32_t hash;
  std::size_t size;

  [[nodiscard]] char* bytes() { return reinterpret_cast<char*>(this + 1); }
};

// The first fields of Lua's global_State.
struct SharedState {
  InternedString** buckets;
  std::uint32_t string_count;
  int bucket_count;  // Always a power of two.
  lua_Alloc allocate;
  void* allocator_data;
  std::uint8_t current_white;

  [[nodiscard]] InternedString*& bucket(std::uint32_t hash) const {
    return buckets[hash & static_cast<std::uint32_t>(bucket_count - 1)];
  }
};

namespace {

// Lua's garbage collector alternates between two white mark bits. An object with the previous cycle's white
// is dead and will be freed by the sweep.
constexpr std::uint8_t kWhiteMarks = 0b11;

// Strings up to this length get the same hash as in Redis, because the hash decides the order in which
// `pairs` and cjson visit table keys. Longer strings are rarely keys, and use a faster hash.
constexpr std::size_t kLongestWithRedisHash = 256;

template <typename Hash>
Hash mix_byte(Hash hash, Hash byte) {
  return hash ^ (hash * 32 + hash / 4 + byte);
}

// Adds the bytes to Redis's hash, from the last to the first.
inline std::uint32_t extend_hash(std::uint32_t hash, std::string_view text) {
  for (std::size_t i = text.size(); i > 0; --i)
    hash = mix_byte<std::uint32_t>(hash, static_cast<std::uint8_t>(text[i - 1]));
  return hash;
}

inline std::uint32_t hash_all_bytes(std::string_view text) {
  if (text.size() > kLongestWithRedisHash) return static_cast<std::uint32_t>(digest_of_bytes(text));
  return extend_hash(static_cast<std::uint32_t>(text.size()), text);
}

std::array<std::uint32_t, 4> hash_together(const StringGroup& texts) {
  const auto& [a, b, c, d] = texts;
  const auto sizes = std::minmax({a.size(), b.size(), c.size(), d.size()});
  if (sizes.second > kLongestWithRedisHash)
    return {hash_all_bytes(a), hash_all_bytes(b), hash_all_bytes(c), hash_all_bytes(d)};
  const std::size_t common = sizes.first / 4 * 4;
  const auto hash_excess = [&](std::string_view text) {
    return extend_hash(static_cast<std::uint32_t>(text.size()), text.substr(common));
  };
  using Lanes = std::uint32_t __attribute__((vector_size(16)));
  Lanes hashes{hash_excess(a), hash_excess(b), hash_excess(c), hash_excess(d)};
  for (std::size_t end = common; end > 0; end -= 4) {
    const auto last_four = [end](std::string_view text) {
      std::uint32_t word = 0;
      std::memcpy(&word, &text[end - 4], sizeof word);
      return word;
    };
    const Lanes words{last_four(a), last_four(b), last_four(c), last_four(d)};
#pragma GCC unroll 4
    for (int shift = 24; shift >= 0; shift -= 8) hashes = mix_byte<Lanes>(hashes, words >> shift & 0xFF);
  }
  return {hashes[0], hashes[1], hashes[2], hashes[3]};
}

SharedState& shared_state(lua_State* state) { return *layout_of(state).shared; }

inline InternedString* find_interned(const SharedState& shared, std::string_view text, std::uint32_t hash) {
  InternedString* string = shared.bucket(hash);
  while (string != nullptr &&
         (string->hash != hash || std::string_view(string->bytes(), string->size) != text))
    string = string->next;
  return string;
}

InternedString* intern_hashed(lua_State* state, std::string_view text, std::uint32_t hash) {
  const std::size_t size = text.size();
  SharedState& shared = shared_state(state);
  const auto white = static_cast<std::uint8_t>(shared.current_white & kWhiteMarks);
  if (InternedString* found = find_interned(shared, text, hash)) {
    // If the garbage collector found the string dead but has not freed it yet, mark it as live again.
    if ((found->gc_marks & kWhiteMarks & ~white) != 0) found->gc_marks ^= kWhiteMarks;
    return found;
  }
  void* memory = luaM_realloc_(state, nullptr, 0, sizeof(InternedString) + size + 1);
  auto* added = new (memory) InternedString{.next = shared.bucket(hash),
                                            .type = LUA_TSTRING,
                                            .gc_marks = white,
                                            .keyword = 0,
                                            .hash = hash,
                                            .size = size};
  added->bytes()[text.copy(added->bytes(), size)] = '\0';
  shared.bucket(hash) = added;
  if (++shared.string_count > static_cast<std::uint32_t>(shared.bucket_count) &&
      shared.bucket_count < INT_MAX / 2)
    luaS_resize(state, 2 * shared.bucket_count);
  return added;
}

}  // namespace

// Returns the interned Lua string with these bytes, creating it if necessary. Replaces Lua's luaS_newlstr.
void* intern_string(lua_State* state, const char* bytes,
                    std::size_t size) asm("__wrap__Z12luaS_newlstrP9lua_StatePKcm");

void* intern_string(lua_State* state, const char* bytes, std::size_t size) {
  const std::string_view text(bytes, size);
  return intern_hashed(state, text, hash_all_bytes(text));
}

// Replaces Lua's luaO_pushfstring. To add the position to an error message, Lua would intern seven pieces and
// print the line number as a float.
const char* push_formatted(lua_State* state, const char* format,
                           ...) asm("__wrap__Z16luaO_pushfstringP9lua_StatePKcz");

const char* push_formatted(lua_State* state, const char* format, ...) {
  constexpr const char* kWithPosition = "%s:%d: %s";
  std::array<char, 256> text;
  va_list arguments;
  if (std::strcmp(format, kWithPosition) == 0) {
    va_start(arguments, format);
    const int size = std::vsnprintf(text.data(), text.size(), kWithPosition, arguments);
    va_end(arguments);
    // A text without a percent sign is its own format.
    if (size >= 0 && size < std::ssize(text) && std::strchr(text.data(), '%') == nullptr)
      format = text.data();
  }
  va_start(arguments, format);
  const char* const pushed = luaO_pushvfstring(state, format, arguments);
  va_end(arguments);
  return pushed;
}

void set_strings(lua_State* state, int first, const StringGroup& texts) {
  const auto hashes = hash_together(texts);
  for (const std::uint32_t hash : hashes) __builtin_prefetch(shared_state(state).bucket(hash));
  for (int i = 0; i < std::ssize(texts); ++i) {
    // Pushing a placeholder lets the garbage collector take its step for this string.
    lua_pushliteral(state, "");
    InternedString* const string = intern_hashed(state, texts[i], hashes[i]);
    layout_of(state).top[-1].object = string;
    lua_rawseti(state, -2, first + i);
  }
}

bool has_expected_layout(lua_State* state) {
  void* data = nullptr;
  const lua_Alloc allocate = lua_getallocf(state, &data);
  const SharedState& shared = shared_state(state);
  if (shared.allocate != allocate || shared.allocator_data != data) return false;
  if (layout_of(state).hook != lua_gethook(state) || layout_of(state).is_outside_hook != 1) return false;
  const InternedString* keyword = find_interned(shared, "while", hash_all_bytes("while"));
  return keyword != nullptr && keyword->keyword != 0;
}

}  // namespace skein::lua
