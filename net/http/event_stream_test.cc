#include "net/http/event_stream.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace quadraft::http {
namespace {

TEST(EventStreamTest, ParserReturnsWhatWasWrittenWhereverTheInputIsCut) {
  std::string text = ": a comment\r\n\r\nretry: 100\n\n";
  AppendEvent(&text, "change", " a\n\nb\n");
  AppendEventId(&text, "17");
  AppendEventId(&text, "");
  text += "data:plain\r\n\r\nevent: cut\ndata: off\nid: 18\n";
  const std::vector<ServerEvent> expected = {{"change", " a\n\nb\n", std::nullopt},
                                             {"", "", "17"},
                                             {"", "", ""},
                                             {"message", "plain", std::nullopt}};
  for (size_t cut = 0; cut <= text.size(); ++cut) {
    EventStreamParser parser;
    std::vector<ServerEvent> events = parser.Feed(text.substr(0, cut)).value();
    const std::vector<ServerEvent> rest = parser.Feed(text.substr(cut)).value();
    events.insert(events.end(), rest.begin(), rest.end());
    EXPECT_EQ(events, expected) << cut;
  }
}

TEST(EventStreamTest, LineEndsInDataStayInsideTheEvent) {
  std::string text;
  AppendEvent(&text, "end", "a\rid: 9\r\n\r\nb");
  const std::vector<ServerEvent> expected = {{"end", "a\nid: 9\n\nb", std::nullopt}};
  EXPECT_EQ(EventStreamParser().Feed(text).value(), expected);
}

}  // namespace
}  // namespace quadraft::http
