#include <skein/resp/request_text.h>

#include <array>

namespace skein::request_text {

char* write_long_head(char* to, std::size_t number) {
  std::size_t digits = 3;
  for (std::size_t rest = number / 1000; rest != 0; rest /= 10) ++digits;
  for (std::size_t i = digits; i-- > 0; number /= 10) to[i] = static_cast<char>('0' + number % 10);
  return write_line_end(to + digits);
}

void append_head(std::string& to, char sign, std::size_t number) {
  std::array<char, kHeadRoom> text;
  to.append(text.data(), static_cast<std::size_t>(write_head(text.data(), sign, number) - text.data()));
}

void append_word(std::string& to, std::string_view word) {
  append_head(to, '$', word.size());
  to.append(word);
  to.append("\r\n", kTailRoom);
}

void append(std::string& to, std::initializer_list<std::string_view> words) { append<>(to, words); }

}  // namespace skein::request_text
