#include <skein/sentinel/hello.h>

#include <array>

#include <fmt/format.h>

#include <skein/base/host_text.h>
#include <skein/base/text.h>

namespace skein::sentinel {

namespace {

constexpr std::string_view kGoodbye = "skein-goodbye,";
constexpr std::string_view kStay = "skein-stay,";
constexpr std::string_view kWithdrawal = "skein-withdraw,";

std::string_view strip_prefix(std::string_view word, std::string_view text) {
  return text.starts_with(word) ? text.substr(word.size()) : std::string_view();
}

std::optional<int> read_port(std::string_view text) {
  const auto port = parse_int64(text);
  if (!port || *port < 0 || *port > 65535) return std::nullopt;
  return static_cast<int>(*port);
}

}  // namespace

bool is_run_id(std::string_view text) { return text.size() == kRunIdSize && is_host_text(text); }

std::string write_hello(const Hello& hello) {
  return fmt::format("{},{},{},{},{},{},{},{}", hello.host, hello.port, hello.run_id,
                     hello.current_epoch.value, hello.shard, hello.primary_host, hello.primary_port,
                     hello.config_epoch.value);
}

std::string write_goodbye(std::string_view run_id) { return fmt::format("{}{}", kGoodbye, run_id); }

std::string_view read_goodbye(std::string_view text) { return strip_prefix(kGoodbye, text); }

std::string write_stay(std::string_view run_id) { return fmt::format("{}{}", kStay, run_id); }

std::string_view read_stay(std::string_view text) { return strip_prefix(kStay, text); }

std::string write_withdrawal(const Withdrawal& withdrawal) {
  return fmt::format("{}{},{},{}", kWithdrawal, withdrawal.run_id, withdrawal.epoch.value, withdrawal.shard);
}

std::optional<Withdrawal> read_withdrawal(std::string_view text) {
  text = strip_prefix(kWithdrawal, text);
  const std::string_view run_id = take_until(',', text);
  const auto epoch = parse_uint64(take_until(',', text));
  if (!is_run_id(run_id) || !epoch) return std::nullopt;
  return Withdrawal{std::string(run_id), {*epoch}, std::string(text)};
}

std::optional<Hello> read_hello(std::string_view text) {
  std::array<std::string_view, 8> words;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::size_t end = text.find(',');
    if ((end == std::string_view::npos) != (i + 1 == words.size())) return std::nullopt;
    words[i] = text.substr(0, end);
    if (end != std::string_view::npos) text.remove_prefix(end + 1);
  }
  const auto port = read_port(words[1]);
  const auto primary_port = read_port(words[6]);
  const auto current = parse_uint64(words[3]);
  const auto config = parse_uint64(words[7]);
  if (!port || !primary_port || !current || !config) return std::nullopt;
  // Validate these fields, because they are copied to the log, the configuration and outgoing messages.
  if (!is_host_text(words[0]) || !is_run_id(words[2]) || !is_host_text(words[5])) return std::nullopt;
  return Hello{.host = std::string(words[0]),
               .port = *port,
               .run_id = std::string(words[2]),
               .current_epoch = {*current},
               .shard = std::string(words[4]),
               .primary_host = std::string(words[5]),
               .primary_port = *primary_port,
               .config_epoch = {*config}};
}

}  // namespace skein::sentinel
