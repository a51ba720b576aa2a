// Fills a CommandBed with small and large values, and changes them in every way that a server can.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <skein/base/random.h>
#include <skein/base/text.h>
#include <skein/keyspace/stream_entry.h>

#include "fixture.h"
#include "write_examples.h"

namespace skein {

class RandomWriter {
 public:
  RandomWriter(CommandBed& bed, Random& random) : bed_(bed), random_(random) {
    ValueRules& rules = bed.keyspace.context().rules.values;
    rules.hash_entries = rules.set_integers = rules.set_entries = rules.zset_entries =
        pick({1UL, 8UL, 128UL});
    rules.list_bytes = pick({64UL, 512UL, 512UL, 32768UL});
    rules.list_compress_depth = pick({0UL, 1UL});
    rules.stream_entries = pick({2UL, 5UL});
    rules.hll_sparse_bytes = pick({0UL, 3000UL});
    has_field_ttls_ = random.below(2) == 0;
  }

  void fill() {
    for (const std::string_view line : kExampleData) run(line);
    for (const std::string_view line : kFills) run(line);
    dump_ = texts_of(bed_.run("DUMP", "l"));
  }

  // Makes the next writes mostly of one kind, so that they meet in the same value while it is being read.
  void choose_focus() { focus_ = random_.below(std::size(kWritesByType)); }

  void write() {
    const std::uint64_t dice = random_.below(100);
    if (dice < 12) return run(kExampleWrites[random_.below(std::size(kExampleWrites))]);
    if (dice < 16) return run(kFills[random_.below(std::size(kFills))]);
    if (dice < 22) return act_as_server();
    const auto lines = kWritesByType[dice < 70 ? focus_ : random_.below(std::size(kWritesByType))];
    run(lines[random_.below(lines.size())]);
  }

 private:
  // In these lines, `#N` is a random number below N, `$m` a member, `$v` a value, `$t` a long text, `$k` any
  // key, and `$n` an ascending number. The words after `*N` are repeated up to N times, and a line that
  // starts with it is itself repeated.
  static constexpr std::string_view kFills[] = {
      "*150 SET k#300 $v",
      "*5 SET k#300 $t PX 500",
      "SET s $t",
      "RPUSH l *150 $v",
      "SADD set *300 $m",
      "HSET h *300 $m $v",
      "*3 HPEXPIRE h #900 FIELDS 2 $m $m",
      "ZADD z *500 #1000 $m",
      "*60 XADD x * f $v",
      "XREADGROUP GROUP g c#3 COUNT #9 STREAMS x >",
      "BF.MADD bloom *400 #99999",
      "BF.RESERVE wide 0.0001 2000",
  };
  static constexpr std::string_view kStringWrites[] = {
      "SETRANGE s #6000 $v",
      "SETBIT s #50000 #2",
      "BITFIELD s INCRBY u33 #40000 #99999999",
      "APPEND s $v",
      "APPEND s $t",
      "SET s $t KEEPTTL",
      "SET s #9",
      "PEXPIRE s #900",
      "PERSIST s",
      "RENAME s t",
      "RENAME t s",
      "PFADD hll *9 $m",
      "PFCOUNT hll",
      "PFMERGE hll hll",
      "BITFIELD s SET i64 4090 -1",
      "INCRBYFLOAT s 1",
  };
  static constexpr std::string_view kListWrites[] = {
      "LPUSH l *9 $v",
      "RPUSH l *9 $v",
      "LPOP l #9",
      "RPOP l #9",
      "LSET l #99 $v",
      "LSET l -#99 $v",
      "LINSERT l BEFORE #9 $v",
      "LINSERT l AFTER #9 $t",
      "LREM l #3 #9",
      "LREM l -2 #9",
      "LTRIM l #20 -#20",
      "LMOVE l l RIGHT LEFT",
      "LTRIM l 0 #3",
      "RPUSH l $a",
  };
  static constexpr std::string_view kFieldWrites[] = {
      "HSET h $m $v",           "HSET h *90 $m $v",
      "HINCRBY h $m 1",         "HDEL h $m",
      "HDEL h *999 $m",         "HPEXPIRE h #900 FIELDS 1 $m",
      "HPERSIST h FIELDS 1 $m", "SADD set *90 $m",
      "SREM set *999 $m",       "SPOP set #200",
      "SMOVE set set2 $m",
  };
  static constexpr std::string_view kZsetWrites[] = {
      "ZADD z #1000 $m",         "ZADD z *90 #1000 $m",
      "ZADD z *60 500 new$n",    "ZADD z 9$n last$n",
      "ZINCRBY z 0.001 $m",      "ZREM z $m",
      "ZREM z *300 $m",          "ZPOPMIN z #90",
      "ZPOPMAX z #90",           "ZREMRANGEBYSCORE z #1000 #1000",
      "ZREMRANGEBYRANK z #3 -1", "ZADD z *999 #1000 $m",
  };
  static constexpr std::string_view kStreamWrites[] = {
      "XADD x * f $v",        "XADD x MAXLEN #60 * g $v",
      "XTRIM x MAXLEN ~ #60", "XDEL x *9 $i",
      "XACK x g $i",          "XREADGROUP GROUP g c#3 COUNT #9 STREAMS x >",
      "XCLAIM x g d 0 $i",    "XGROUP SETID x g $i",
      "XTRIM x MAXLEN 0",     "XSETID x #9-0",
      "XADD x #9-* f $v",
  };
  static constexpr std::string_view kModuleWrites[] = {
      "BF.MADD bloom *99 #99999",
      "BF.ADD wide #99999",
      "BF.LOADCHUNK wide #5000 xxxxxxxx",
      R"(JSON.SET j $.o.k#99 '"a value of some length, which makes the document grow"')",
  };
  static constexpr std::string_view kKeyWrites[] = {
      "*200 SET k#300 $v", "DEL *900 k#300",  "DEL $k",     "SET $k $v", "RENAME $k $k", "COPY $k $k REPLACE",
      "MOVE $k #3",        "PEXPIRE $k #900", "PERSIST $k", "SELECT #3", "SELECT 0",     "SWAPDB #3 #3",
  };
  static constexpr std::span<const std::string_view> kWritesByType[] = {kStringWrites, kListWrites,
                                                                        kFieldWrites,  kZsetWrites,
                                                                        kStreamWrites, kModuleWrites,
                                                                        kKeyWrites};

  template <typename T>
  T pick(std::initializer_list<T> choices) {
    return *(choices.begin() + random_.below(choices.size()));
  }
  std::string text(std::size_t size) {
    std::string bytes(size, static_cast<char>('a' + random_.below(26)));
    for (std::size_t i = 0; i < size; i += 1 + random_.below(30))
      bytes[i] = static_cast<char>(random_.next());
    return bytes;
  }
  std::string any_key() {
    return pick<const char*>({"s", "l", "set", "h", "z", "x", "bloom", "wide", "hll", "j", "t"});
  }

  std::string stream_id() {
    const Database& db = bed_.keyspace.db(bed_.client().session.db);
    const Entry* const entry = db.peek(db.ref("x"));
    if (entry == nullptr || entry->type() != ValueType::kStream) return "1-0";
    StreamId chosen;
    std::uint64_t left = random_.below(stream_of(*entry).size() + 1);
    stream_of(*entry).walk_back({}, kLastStreamId, [&](const Stream::Entry& one) {
      chosen = one.id();
      return left-- > 0;
    });
    return fmt::format("{}-{}", chosen.ms, chosen.seq);
  }

  std::string expand(std::string word) {
    constexpr std::size_t kAmbiguousElement = 16378;
    if (word == "<dump>") return dump_.empty() ? "" : dump_[0];
    if (word == "$k") return any_key();
    if (word == "$i") return stream_id();
    if (word == "$t") return text(256 + random_.below(6000));
    if (word == "$a") return text(kAmbiguousElement);
    if (word == "$v")
      return random_.below(2) == 0 ? std::to_string(random_.below(9)) : text(random_.below(70));
    if (word == "$m") {
      const std::uint64_t member = random_.below(400);
      return std::to_string(member) + std::string(pick_length(member), 'm');
    }
    if (word.ends_with("$n")) return word.substr(0, word.size() - 2) + std::to_string(++counter_);
    const std::size_t at = word.find('#');
    if (at == std::string::npos) return word;
    std::size_t digits = 0;
    const std::uint64_t bound = std::stoul(word.substr(at + 1), &digits);
    return word.replace(at, digits + 1, std::to_string(random_.below(bound)));
  }
  // A sorted set keeps members of 255 bytes outside its leaves.
  static std::size_t pick_length(std::uint64_t member) { return member % 50 == 0 ? 260 : member % 4 * 20; }

  void run(std::string_view line) {
    const std::vector<std::string> pattern = split_words(line).value();
    const auto repeat = std::ranges::find_if(pattern, [](const std::string& word) {
      return word.size() > 1 && word[0] == '*';
    });
    const bool repeats_line = repeat == pattern.begin();
    const std::uint64_t times =
        repeat == pattern.end() ? 0 : 1 + random_.below(std::stoul(repeat->substr(1)));
    std::vector<std::string> words;
    for (auto word = pattern.begin(); word != repeat; ++word) words.push_back(expand(*word));
    for (std::uint64_t i = 0; i < times; ++i) {
      for (auto word = repeat + 1; word != pattern.end(); ++word) words.push_back(expand(*word));
      if (repeats_line) execute(std::exchange(words, {}));
    }
    if (!repeats_line) execute(words);
  }
  void execute(const std::vector<std::string>& words) {
    // Field TTLs change the RDB version, and blocking commands must not block.
    const std::string& name = words[0];
    if (!has_field_ttls_ && name.starts_with('H') && name.contains("EX")) return;
    if (!name.starts_with('B') || name.starts_with("BI") || name.starts_with("BF")) {
      bed_.run(words);
    } else {
      bed_.run("MULTI");
      bed_.run(words);
      bed_.run("EXEC");
    }
    bed_.effects.lines.clear();
  }

  void act_as_server() {
    Database& db = bed_.keyspace.db(bed_.client().session.db);
    const std::string key = any_key();
    std::uint64_t cursor = 0;
    switch (random_.below(6)) {
      case 0: return bed_.advance(milliseconds{random_.below(400)});
      case 1: db.expire_some(50); return;
      case 2: db.expire_some_fields(); return;
      case 3: db.evict(db.ref(key)); return;
      case 4: db.erase_slot(db.ref(key).slot); return;
      default: db.erase_some_in_slot(db.ref(key).slot, cursor, 1); return;
    }
  }

  CommandBed& bed_;
  Random& random_;
  bool has_field_ttls_;
  std::size_t focus_ = 0;
  std::uint64_t counter_ = 1000;
  std::vector<std::string> dump_;
};

}  // namespace skein
