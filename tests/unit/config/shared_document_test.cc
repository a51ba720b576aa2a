#include <skein/config/shared_document.h>

#include <gtest/gtest.h>

#include <skein/config/config.h>

namespace skein {
namespace {

TEST(SharedDocumentFormat, KeepsUnknownNamesAndFields) {
  const std::string bytes =
      "1160:me" + std::string(158, ' ') + "2:hz5:=2:20" + "7:later:x8:=1:vmore" + "6:user:a1:-";
  const auto document = decode_shared_document(bytes);
  ASSERT_TRUE(document);
  EXPECT_EQ(document->caller, "me");
  EXPECT_EQ(document->entries.at("hz").value, "20");
  EXPECT_FALSE(document->entries.at("user:a").value);
  EXPECT_EQ(encode_shared_document(*document), bytes);
}

TEST(SharedDocumentFormat, RejectsCorruptInput) {
  for (const std::string_view bytes : {"1", "20:", "10:1:a", "10:1:a1:?", "10:1:a3:=1:", "10:1:b1:-1:a1:-",
                                       "10:1:a1:-1:a1:-", "118446744073709551615:"})
    EXPECT_FALSE(decode_shared_document(bytes)) << bytes;
}

TEST(SharedDocumentFormat, CanHoldTheDefaultOfEveryShareableDirective) {
  Config config;
  for (const Directive& row : all_directives()) {
    if (!row.can_be_shared()) continue;
    const std::string text = config.text(row);
    EXPECT_TRUE(config.set(row, text) && config.text(row) == text) << row.name;
  }
}

}  // namespace
}  // namespace skein
