#include <skein/cluster/bus/message_batch.h>

#include <gtest/gtest.h>

#include <skein/cluster/bus/link_guard.h>

namespace skein {
namespace {

std::string batch_of(std::initializer_list<PublishBody> messages, MessageType type = MessageType::kPublish) {
  BatchWriter writer;
  for (const PublishBody& message : messages) writer.add(type, message);
  return writer.finish();
}

TEST(MessageBatch, KeepsMessagesOfAllSizesInOrder) {
  const std::string large(70'000, 'x');
  const std::string packet = batch_of({{"a", "1"}, {"", ""}, {large, large}}, MessageType::kPublishShard);
  EXPECT_EQ(judge_frame(packet).kind, Frame::Kind::kComplete);
  EXPECT_EQ(judge_frame(packet, FrameSender::kStranger).kind, Frame::Kind::kSkip);
  EXPECT_EQ(judge_frame(packet.substr(0, 30)).bytes, packet.size());
  BatchReader reader = BatchReader::open(packet).value();
  EXPECT_EQ(reader.type(), MessageType::kPublishShard);
  EXPECT_EQ(reader.count(), 3U);
  EXPECT_EQ(reader.next().value().message, "1");
  EXPECT_EQ(reader.next().value().channel, "");
  EXPECT_EQ(reader.next().value().message, large);
  EXPECT_FALSE(reader.next());
}

TEST(MessageBatch, RejectsEveryChangedByteAndEveryTruncation) {
  const std::string packet = batch_of({{"channel", "first"}, {"channel", "second"}});
  constexpr std::size_t kUnusedProofBegin = 5;
  constexpr std::size_t kUnusedProofEnd = 13;
  for (std::size_t at = 0; at < packet.size(); ++at) {
    std::string changed = packet;
    changed[at] = static_cast<char>(changed[at] ^ 2);
    EXPECT_EQ(BatchReader::open(changed).has_value(), at >= kUnusedProofBegin && at < kUnusedProofEnd) << at;
    EXPECT_FALSE(BatchReader::open(packet.substr(0, at))) << at;
  }
}

class SignedBatch : public testing::Test {
 protected:
  SignedBatch() {
    const std::string challenge = caller_.take_challenge(secrets_).value();
    EXPECT_TRUE(called_.on_challenge(challenge, secrets_));
    EXPECT_TRUE(caller_.on_challenge(called_.take_challenge(secrets_).value(), secrets_));
    std::string ping = sealed(encode_heartbeat({}, {}, {}));
    EXPECT_EQ(called_.on_packet(ping, true, secrets_), GuardVerdict::kSigned);
  }
  std::string sealed(std::string packet) {
    const std::string front = caller_.seal(std::make_shared<const std::string>(packet), false, secrets_);
    return packet.replace(0, front.size(), front);
  }

  const std::vector<std::string> texts_{"the secret of this cluster"};
  const BusSecrets secrets_{texts_, true};
  LinkGuard caller_{true, {1}};
  LinkGuard called_{false, {2}};
  const std::string batch_ = batch_of({{"channel", "text"}});
};

TEST_F(SignedBatch, IsAcceptedOnce) {
  std::string packet = sealed(batch_);
  std::string replayed = packet;
  EXPECT_EQ(called_.on_packet(packet, true, secrets_), GuardVerdict::kSigned);
  EXPECT_EQ(packet, batch_);
  EXPECT_EQ(called_.on_packet(replayed, true, secrets_), GuardVerdict::kWrongSecret);
}

TEST_F(SignedBatch, CannotBeChangedOrSentWithoutItsSignature) {
  std::string changed = sealed(batch_);
  changed.back() = 'x';
  EXPECT_EQ(called_.on_packet(changed, true, secrets_), GuardVerdict::kWrongSecret);
  std::string plain = batch_;
  EXPECT_EQ(called_.on_packet(plain, true, secrets_), GuardVerdict::kUnsigned);
}

}  // namespace
}  // namespace skein
