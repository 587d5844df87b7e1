#include "core/base/escape.h"

#include <gtest/gtest.h>

#include <string>

namespace quadraft {
namespace {

std::string SampleEscapes(EscapeStyle style) {
  std::string out;
  for (const char c : {'"', '\\', '\n', '\r', '\t', '\b', '\f', '\0', '\x7f'})
    AppendBackslashEscape(&out, static_cast<unsigned char>(c), style);
  AppendUnicodeEscape(&out, 0xDB4F, style);
  return out;
}

TEST(EscapeTest, CanonicalStyleUsesEveryShortEscape) {
  EXPECT_EQ(SampleEscapes(EscapeStyle::kCanonical), "\\\"\\\\\\n\\r\\t\\b\\f\\u0000\\u007F\\uDB4F");
}

TEST(EscapeTest, LowerCaseStyleWritesBackspaceAndFormFeedAsNumbers) {
  EXPECT_EQ(SampleEscapes(EscapeStyle::kLowerCase),
            "\\\"\\\\\\n\\r\\t\\u0008\\u000c\\u0000\\u007f\\udb4f");
}

}  // namespace
}  // namespace quadraft
