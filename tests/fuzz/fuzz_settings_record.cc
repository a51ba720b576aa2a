// The messages and the file of the settings record. A node that takes either must write only what it can
// read.
#include <skein/base/checksums.h>
#include <skein/cluster/node/types/fingerprint.h>
#include <skein/cluster/settings/machine.h>

#include "targets.h"

namespace skein::fuzz {

namespace {

// A node with one peer, whose IDs match those in make_corpora.py.
class SettingsNode {
 public:
  static NodeId id(char digit) { return NodeId::parse(std::string(NodeId::kSize, digit)).value(); }

  explicit SettingsNode(const settings_record::State& state) {
    machine_.store().restore(state);
    machine_.store().set_takes_part(true);
    machine_.peers().set_reach(id('b'), settings_record::Reach::kFull, now_);
    machine_.submit(false, now_);
  }

  void receive(const settings_record::Message& message) { machine_.on_message(id('b'), message, now_); }

  void tick() {
    now_ += seconds{1};
    settings_record::Store& store = machine_.store();
    const settings_record::RecordId before = store.status().saved;
    if (const auto state = store.take_save()) {
      expect(settings_record::parse_file(encode_file(*state)).has_value(), "a saved file can be loaded");
      store.on_saved();
    }
    expect(store.status().saved == before || store.status().saved.replaces(before), "records only advance");
    store.on_applied(id_of(store.to_apply()));
    if (const auto request = machine_.wanted_edit()) machine_.set_document(*request, "edited");
    machine_.on_tick(seconds{1}, now_);
    machine_.advance(now_);
    for (const auto& sent : machine_.peers().take_messages())
      expect(settings_record::parse_message(encode(sent.message)).has_value(),
             "a sent message can be parsed");
  }

 private:
  MonoTime now_{seconds{1}};
  settings_record::Machine machine_{id('a'), Random(1), [](const auto&) {
                                      return std::vector{id('a'), id('b')};
                                    }};
};

}  // namespace

void fuzz_settings_messages(Input input) {
  const ExactBytes bytes(text_of(input));
  const Fingerprint fingerprint = Fingerprint::parse(bytes.view());
  expect(Fingerprint::parse(fingerprint.encode()) == fingerprint, "a fingerprint is encoded unchanged");
  if (const auto status = settings_record::parse_status(bytes.view()))
    expect(bytes.view().starts_with(encode(*status)), "a status is encoded unchanged");
  SettingsNode node({SettingsNode::id('a')});
  for (std::string_view rest = bytes.view(); const auto message = settings_record::parse_message(rest);) {
    const std::string encoded = encode(*message);
    expect(rest.starts_with(encoded), "a message is encoded unchanged");
    rest.remove_prefix(encoded.size());
    node.receive(*message);
    node.tick();
  }
  for (int i = 0; i < 6; ++i) node.tick();
}

// The checksum is appended here, because a fuzzer would never find it.
void fuzz_settings_file(Input input) {
  std::string file(text_of(input));
  const std::uint64_t checksum = crc64(0, file);
  for (int shift = 0; shift < 64; shift += 8) file += static_cast<char>(checksum >> shift);
  if (const auto state = settings_record::decide_start(file, SettingsNode::id('a'), true)) {
    SettingsNode node(*state);
    for (int i = 0; i < 6; ++i) node.tick();
  }
  file[checksum % file.size()] ^= 1;
  expect(!settings_record::parse_file(ExactBytes(file).view()), "a flipped bit is detected");
}

}  // namespace skein::fuzz
