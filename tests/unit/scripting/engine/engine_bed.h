// An engine without a node: its host counts the questions, and each command answers with its last word.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include <skein/base/assert.h>
#include <skein/base/fiber.h>
#include <skein/resp/reply_writer.h>
#include <skein/scripting/engine/script_engine.h>
#include <skein/scripting/script_stack.h>

namespace skein {

class EngineBed : public ScriptHost, public ScriptCalls {
 public:
  explicit EngineBed(EngineOptions::Kind kind = EngineOptions::Kind::kScripts,
                     bool has_deprecated_api = false)
      : engine(make_lua_engine({kind, has_deprecated_api, memory_limit, chance, &fails_in})) {}

  // The reply's bytes; an error begins with `-`, and has no line end.
  std::string run(ScriptCode code, const std::vector<std::string_view>& arguments = {}) {
    std::vector<std::string_view> all{"EVAL", "", "0"};
    all.insert(all.end(), arguments.begin(), arguments.end());
    const ScriptArguments words = all;
    Output output;
    output.set_bound(memory_limit);
    ReplyWriter reply(output);
    looks = 0;
    protocol_ = 2;
    std::string answer;
    on_the_stack_of_scripts([&] {
      const auto error = engine->run(
          {.code = code, .name = "test", .words = words, .host = *this, .calls = *this, .reply = reply});
      answer = error ? "-" + error->text : output.str();
    });
    return answer;
  }
  std::string eval(std::string_view source, const std::vector<std::string_view>& arguments = {}) {
    looks = 0;
    const auto code = engine->compile(source, *this);
    if (!code) return "-" + code.error().message();
    std::string reply = run(*code, arguments);
    engine->forget(*code);
    return reply;
  }

  std::string_view interruption() override { return ++looks > most_looks ? "killed" : ""; }
  void log(int, std::string_view) override {}
  std::string_view call(ScriptArguments words) override {
    ++calls_made;
    return reply_ = fmt::format("*1\r\n${}\r\n{}\r\n", words.back().size(), words.back());
  }
  std::optional<bool> may_call(ScriptArguments) override { return true; }
  void set_protocol(int version) override { protocol_ = version; }
  [[nodiscard]] int protocol() const override { return protocol_; }
  void set_propagation(PropagationTargets) override {}
  void on_inner_error(std::string_view, bool) override {}

  std::uint64_t memory_limit = 64UL * 1024 * 1024;
  std::uint64_t fails_in = 0;
  std::uint64_t looks = 0;
  std::uint64_t most_looks = 100'000;
  std::uint64_t calls_made = 0;
  ScriptRandom chance{1};
  std::unique_ptr<ScriptEngine> engine;

 private:
  // As in a server: a test of depths then tells whether that stack is enough.
  static void on_the_stack_of_scripts(const std::function<void()>& work) {
    static const std::function<void()>* next = nullptr;
    static const auto fiber = Fiber::make(kScriptStack, [] { (*next)(); });
    next = &work;
    const bool has_ended = fiber->run();
    next = nullptr;
    SKEIN_ASSERT(has_ended);
  }

  std::string reply_;
  int protocol_ = 2;
};

}  // namespace skein
