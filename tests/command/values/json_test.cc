// The behavior of JSON commands that the recorded replies (tests/integration/modules) do not cover.
#include <skein/base/text.h>
#include <skein/dispatch/stream_calls.h>

#include "transcript.h"

namespace skein {
namespace {

class JsonCommands : public TranscriptTest {
 protected:
  static std::vector<std::string> split_at_spaces(std::string_view text) {
    std::vector<std::string> words;
    while (!text.empty()) words.emplace_back(take_until(' ', text));
    return words;
  }
  std::string ask(std::string_view command) { return client().run(split_at_spaces(command)); }

  // Returns the effects of a command on `$.v`, in a document that is too large to be sent whole.
  std::string effects_on(const std::string& value, std::string_view command) {
    run("JSON.SET", "k", "$", R"({"v":)" + value + R"(,"pad":")" + std::string(300, 'x') + "\"}");
    take_effects();
    ask(command);
    std::string all;
    for (const std::string& effect : take_effects())
      all.append(all.empty() ? "" : "; ").append(effect, effect.starts_with("0 ") ? 2 : 0);
    return all;
  }

  std::string after(std::string_view document, std::string_view command) {
    run("JSON.SET", "k", "$", document);
    const std::string reply = ask(command);
    if (reply[0] != '-') return texts_of(run("JSON.MGET", "k", "."))[0];
    EXPECT_EQ(run("JSON.GET", "k"), bulk(document)) << command;
    return reply.substr(1, reply.size() - 3);
  }

  FailureVerdict from_primary(std::string_view command) {
    const auto words = split_at_spaces(command);
    const std::vector<std::string_view> arguments(words.begin(), words.end());
    Prepared request{.arguments = arguments};
    dispatcher.prepare(request, 0);
    dispatcher.apply(connect().session, request);
    return dispatcher.failures().empty() ? FailureVerdict::kHarmless
                                         : classify_failure(dispatcher.failures()[0]);
  }
};

TEST_F(JsonCommands, PropagateEffectsWithLiteralPaths) {
  constexpr const char* kCases[][3] = {
      {"[1,5,7]", "JSON.NUMINCRBY k $.v[?(@>2)] 0.5",
       R"(MULTI; JSON.SET k $["v"][2] 7.5; JSON.SET k $["v"][1] 5.5; EXEC)"},
      {R"({"a\"\\'":true})", "JSON.TOGGLE k v.*", R"(JSON.SET k $["v"]["a\"\\'"] false)"},
      {"[1]", "JSON.SET k $.v[0] null XX", R"(JSON.SET k $["v"] [null])"},
      {"[1]", "JSON.MERGE k $.v[0] {}", R"(JSON.SET k $["v"] [{}])"},
      {"{}", R"(JSON.MERGE k v {"a":1})", R"(JSON.MERGE k $["v"] {"a":1})"},
      {"[1,2]", "JSON.CLEAR k v", R"(JSON.SET k $["v"] [])"},
      {"[1,2]", "JSON.ARRPOP k v", R"(JSON.ARRPOP k $["v"] 1)"},
      {"[1,2]", "JSON.ARRINSERT k v -1 8 9", R"(JSON.ARRINSERT k $["v"] 1 8 9)"},
      {"[1,2]", "JSON.ARRAPPEND k v 3", R"(JSON.ARRAPPEND k $["v"] 3)"},
      {"[1,2,3]", "JSON.ARRTRIM k v -2 99", R"(JSON.ARRTRIM k $["v"] 1 2)"},
      {"[1,2]", "JSON.FORGET k v[-1]", R"(JSON.DEL k $["v"][1])"},
      {R"("a")", R"(JSON.STRAPPEND k v "b")", R"(JSON.STRAPPEND k $["v"] "b")"},
      {"1", "JSON.DEL k $.*", "DEL k"},
      {"1", "JSON.SET k $.* 0", R"(JSON.SET k $ {"v":0,"pad":0})"},
      {"1", "JSON.SET k . [0.1] FPHA FP16", "JSON.SET k $ [0.0999755859375]"},
      {"1", "JSON.MSET k v 2 j . 3", R"(MULTI; JSON.SET k $["v"] 2; JSON.SET j $ 3; EXEC)"},
      {"[]", "JSON.ARRPOP k v", ""},
      {"[1,1e308,1]", "JSON.NUMMULTBY k $.v[*] 2", ""},
  };
  for (const auto& [value, command, expected] : kCases)
    EXPECT_EQ(effects_on(value, command), expected) << command;
}

TEST_F(JsonCommands, EditEachMatchOrNothing) {
  constexpr const char* kCases[][3] = {
      {"[1,9223372036854775807,1]", "JSON.NUMINCRBY k $[*] 1", "ERR numeric overflow"},
      {"[9223372036854775806]", "JSON.NUMINCRBY k $[0,0] 1", "ERR numeric overflow"},
      {"18446744073709551614", "JSON.NUMINCRBY k $ 1", "18446744073709551615"},
      {"[-1,0,1]", "JSON.NUMPOWBY k $[*] 999999999999", "[-1,0,1]"},
      {"[[1,2],[],[1,2]]", "JSON.ARRINSERT k $[*] 1 0", "ERR index out of bounds"},
      {"[[[1]]]", "JSON.ARRINSERT k $..* 0 0", "[[0,[0,1]]]"},
      {"[0,1,2]", "JSON.DEL k $[0,0,-3]", "[1,2]"},
      {R"({"a":{"a":1}})", R"(JSON.SET k $..a {"a":2})", R"({"a":{"a":2}})"},
      {R"({"a":{"a":{}}})", R"(JSON.MERGE k $..a {"a":null,"b":1})", R"({"a":{"b":1}})"},
      {R"({"a":{"b":1}})", "JSON.MSET k $.a 5 k $.a.b 2 k $.c 3 k $.c 4", R"({"a":5,"c":4})"},
      {"[[1,2],[3],[]]", "JSON.DEL k $[?(@[*]==2)]", "[[3],[]]"},
      {R"(["é1","a","-"])", R"(JSON.DEL k $[?(@=~"^\w+$")])", R"(["-"])"},
      {"0", "JSON.SET k $ [[1,2049.0,1e-9],[2049],[0.1,null]] FPHA FP16",
       "[[1.0,2048.0,0.0],[2049],[0.1,null]]"},
      {"0", "JSON.SET k $ [65519.0,6e-8] FPHA FP16", "[65504.0,5.960464477539063e-8]"},
      {"0", "JSON.SET k $ [65520.0] FPHA FP16", "ERR value out of range for FP16"},
      {"0", "JSON.SET k $ [0.1] fpha bf16", "[0.10009765625]"},
      {"0", "JSON.SET k $ [0.1] FPHA FP32", "[0.10000000149011612]"},
  };
  for (const auto& [document, command, expected] : kCases)
    EXPECT_EQ(after(document, command), expected) << command;
}

TEST_F(JsonCommands, NotifyOncePerChangedKey) {
  play(R"(
    JSON.SET k $ [1,2] => +OK | replicas: JSON.SET k $ [1,2] | events: json.set k | watch: k
    JSON.NUMINCRBY k $[*] 1 => '[2,3]' | replicas: JSON.SET k $ [2,3] | events: json.numincrby k | watch: k
    JSON.TOGGLE k $[*] => [nil, nil] | nothing else
    JSON.SET k $ 1 NX => nil | nothing else
    JSON.FORGET k $[*] => 2 | replicas: DEL k | events: json.del k | watch: k
  )");
}

TEST_F(JsonCommands, AReplicaDistinguishesUnknownSyntaxFromOtherData) {
  ask(R"(JSON.SET k $ {"a":["é"]})");
  for (const char* command :
       {"JSON.DEL k $.a[?(@.length()>1)]", "JSON.DEL k $.a[?(@.n+1>1)]", R"(JSON.DEL k $.a[?(@=~"(?x)a")])",
        R"(JSON.DEL k $.a[?(@=~"[a&&b]")])", "JSON.SET k $ 1 FORMAT BSON", "JSON.SET k $ {"})
    EXPECT_EQ(from_primary(command), FailureVerdict::kNotUnderstood) << command;
  for (const char* command : {"JSON.CLEAR none", "JSON.SET none a 1", "JSON.TOGGLE k a",
                              "JSON.ARRINSERT k a 5 1", "JSON.SET k a[5] 1"})
    EXPECT_EQ(from_primary(command), FailureVerdict::kDataDiffer) << command;
}

TEST_F(JsonCommands, EscapesMeanTheSameToAllVersionsOfAReplica) {
  const std::string members = R"({"é\n":1,"\\u00e9\\n":2})";
  EXPECT_EQ(effects_on(members, R"(JSON.DEL k $.v["\u00e9\n"])"), "JSON.DEL k $[\"v\"][\"é\n\"]");
  EXPECT_EQ(effects_on(members, "JSON.DEL k $.v[?(@==2)]"), R"(JSON.DEL k $["v"]["\\u00e9\\n"])");
  run("JSON.SET", "k", "$", members);
  from_primary(R"(JSON.DEL k $["\u00e9\n"])");
  EXPECT_EQ(ask("JSON.GET k $.*"), bulk("[1]"));
}

TEST_F(JsonCommands, APrimaryIsExemptFromTheLimitsOfClients) {
  ask("CONFIG SET proto-max-bulk-len 1mb");
  ask("JSON.SET k $ {}");
  for (const std::string& command :
       {"JSON.SET k " + std::string(70000, 'a') + " 1", "JSON.SET k a \"" + std::string(1000000, 'a') + '"',
        "JSON.SET k $ " + std::string(128, '[') + std::string(128, ']'),
        std::string("JSON.TOGGLE k $..*..*..*")}) {
    EXPECT_TRUE(ask(command).starts_with("-ERR")) << command.substr(0, 30);
    EXPECT_EQ(from_primary(command), FailureVerdict::kHarmless) << command.substr(0, 30);
  }
  EXPECT_EQ(from_primary("JSON.SET k $[0] " + std::string(128, '[') + std::string(128, ']')),
            FailureVerdict::kNotUnderstood);
}

}  // namespace
}  // namespace skein
