#include "net/http/encode.h"

#include <string>

#include "core/base/strings.h"
#include "gtest/gtest.h"

namespace quadraft::http {
namespace {

// Returns the header lines that the encoder writes between the status line and the date.
std::string LinesOf(const Headers& headers) {
  const std::string head = EncodeResponseHead(200, headers, Framing(), true, WallTime());
  const size_t begin = head.find("\r\n") + 2;
  return head.substr(begin, head.rfind("date: ") - begin);
}

TEST(EncodeHeadTest, LineEndBecomesASpaceAtEveryPosition) {
  for (const char bad : {'\r', '\n', '\0'}) {
    for (size_t size = 1; size <= 25; ++size) {
      for (size_t position = 0; position < size; ++position) {
        std::string text(size, 'x');
        std::string clean = text;
        text[position] = bad;
        clean[position] = ' ';
        ASSERT_EQ(LinesOf({{text, text}}), StrCat(clean, ": ", clean, "\r\n"));
      }
    }
  }
}

TEST(EncodeHeadTest, OtherBytesStayAndFramingHeadersAreLeftOut) {
  EXPECT_EQ(LinesOf({{"a", ""}, {"content-length", "7"}, {"b", "tab\tand \xC3\xA4"}}),
            "a: \r\nb: tab\tand \xC3\xA4\r\n");
}

}  // namespace
}  // namespace quadraft::http
