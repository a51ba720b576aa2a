// The header of BF.LOADCHUNK, and the use of the filter that it describes.
#include <skein/modules/bloom/formats.h>

#include "targets.h"

namespace skein::fuzz {

void fuzz_bloom(Input input) {
  constexpr std::uint64_t kMaxLayerBytes = 1 << 16;
  const ExactBytes bytes(text_of(input));
  const auto header = bloom::decode_header(bytes.view());
  if (!header) return;
  bloom::Filter filter(header->scales, header->expansion);
  for (const bloom::LayerInfo& layer : header->layers) {
    if (layer.bytes > kMaxLayerBytes) return;
    filter.add_layer(layer);
  }
  expect(bloom::encode_header(filter) == bytes.view(), "the header is encoded as it was read");
  for (int item = 0; item < 20; ++item) {
    const bloom::ItemHash hash(std::to_string(item));
    while (filter.add(hash) == bloom::Filter::Added::kNeedsLayer) {
      const auto layer = filter.plan_next_layer();
      if (!layer || layer->bytes > kMaxLayerBytes) return;
      filter.add_layer(*layer);
    }
    expect(filter.contains(hash), "an added item is found");
    expect(bloom::decode_header(bloom::encode_header(filter)).has_value(), "the filter stays valid");
  }
}

}  // namespace skein::fuzz
