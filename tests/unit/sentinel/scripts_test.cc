// The scripts that a Sentinel calls: how many at once, how often again, and when they are ended.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include <skein/sentinel/sentinel.h>

namespace skein::sentinel {
namespace {

class Scripts : public testing::Test {
 protected:
  Scripts() : sentinel_(Random(1), now_) {
    for (const std::vector<std::string>& statement :
         std::vector<std::vector<std::string>>{{"monitor", "shop", "10.0.0.1", "6379", "1"},
                                               {"down-after-milliseconds", "shop", "1000000000"},
                                               {"notification-script", "shop", "/bin/notify"}})
      EXPECT_TRUE(sentinel_.apply_line(statement, [](const std::string&) { return true; }));
    sentinel_.start(26379, now_);
    // The line +monitor has called it.
    for (const ScriptId script : tick(milliseconds{0})) end(script, 0);
  }

  // What happens often enough to be told.
  void tell(int times) {
    for (int i = 0; i < times; ++i) {
      Effects effects;
      sentinel_.emit_set_event(*sentinel_.find("shop"), std::to_string(i), now_, effects);
    }
  }

  template <class Wanted>
  std::vector<ScriptId> tick(nanoseconds later, std::vector<std::string>* texts) {
    now_.mono += later;
    std::vector<ScriptId> scripts;
    for (const Effect& effect : sentinel_.tick(now_)) {
      if (const auto* const found = std::get_if<Wanted>(&effect)) {
        scripts.push_back(found->script);
        if constexpr (std::is_same_v<Wanted, StartScript>) {
          if (texts != nullptr) texts->push_back(found->words.back());
        }
      }
    }
    return scripts;
  }
  // Those that start.
  std::vector<ScriptId> tick(nanoseconds later, std::vector<std::string>* texts = nullptr) {
    return tick<StartScript>(later, texts);
  }

  void end(ScriptId script, int code) {
    (void)sentinel_.on_script_started(script, 1000, now_);
    (void)sentinel_.on_script_ended(script, 0, code, now_);
  }

  Now now_{MonoTime{seconds{1000}}, {1'700'000'000'000}};
  Sentinel sentinel_;
};

TEST_F(Scripts, RunSixteenAtATime) {
  tell(20);
  const auto first = tick(milliseconds{100});
  EXPECT_EQ(16U, first.size());
  EXPECT_EQ(0U, tick(milliseconds{100}).size());
  end(first[3], 0);
  EXPECT_EQ(1U, tick(milliseconds{100}).size());
}

TEST_F(Scripts, AreForgottenWhereTooManyWait) {
  tell(300);
  std::vector<std::string> texts;
  std::size_t count = 0;
  for (int i = 0; i < 100; ++i) {
    const auto scripts = tick(milliseconds{100}, &texts);
    for (const ScriptId script : scripts) end(script, 0);
    count += scripts.size();
  }
  EXPECT_EQ(256U, count);
  // The oldest went.
  EXPECT_NE(std::string::npos, texts.back().find("299"));
}

TEST_F(Scripts, ThatEndWithOneAreCalledTenTimes) {
  tell(1);
  ScriptId script = tick(milliseconds{100}).at(0);
  for (int again = 0; again < 9; ++again) {
    end(script, 1);
    const seconds delay{30 << again};
    // The clock goes on in steps: one of hours would be a machine that stood still.
    std::vector<ScriptId> started;
    nanoseconds waited{0};
    while (started.empty() && waited <= delay + seconds{2}) {
      started = tick(seconds{1});
      waited += seconds{1};
    }
    ASSERT_EQ(1U, started.size()) << again;
    EXPECT_GE(waited, delay) << again;
    script = started[0];
  }
  end(script, 1);
  EXPECT_TRUE(sentinel_.scripts(now_.mono).empty());
}

TEST_F(Scripts, AreEndedAfterAMinute) {
  tell(1);
  const ScriptId script = tick(milliseconds{100}).at(0);
  (void)sentinel_.on_script_started(script, 1000, now_);
  for (int i = 0; i < 60; ++i) EXPECT_TRUE(tick<KillScript>(seconds{1}, nullptr).empty()) << i;
  EXPECT_EQ(std::vector{script}, tick<KillScript>(seconds{1}, nullptr));
}

}  // namespace
}  // namespace skein::sentinel
