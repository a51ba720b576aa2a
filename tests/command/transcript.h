// Tests that read as a talk with the node, a request to a line. What they expect is what redis-server 7.0
// does.
//
//   RPUSH l a b                   only has to be no error
//   LRANGE l 0 -1 -> ['a', 'b']   the reply
//   SMEMBERS s ~> ['a', 'b']      the reply, its elements sorted
//   LPOP l => 'a' | replicas: LPOP l | events: lpop l | watch: l
//                                 the reply and all else that comes of it: what replicas are sent, keyspace
//                                 events, and which of its keys no longer pass WATCH; or `| nothing else`
//   ann: BLPOP m 0 -> (waits)     another client; its name alone takes what it has been sent meanwhile
//   (1..3) SADD s m#              once for each number
//   (100 ms later)                the clock
//
// A line that is indented further goes on with the one above. <x*65> is a word of 65 x. Replies are written
// 5, 'bulk', +status, -error, nil, nil-array and [array]; RESP3 adds null, double(1.5), set[] and {key:
// value}.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include <skein/pubsub/keyspace_notifier.h>

#include "fixture.h"

namespace skein {

class TranscriptTest : public CommandTest {
 protected:
  TranscriptTest();

  void play(std::string_view transcript);

 private:
  void play_step(const std::string& step);
  // The bytes of the reply, of the last one if the request is repeated.
  std::string send(std::string request);
  std::string reply_and_all_else(const std::string& request);

  KeyspaceNotifier notices_{keyspace.context().events, channels};
  BedClient& subscriber_ = connect();
  std::map<std::string, BedClient*> named_clients_;
};

}  // namespace skein
