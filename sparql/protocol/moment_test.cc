#include "sparql/protocol/moment.h"

#include <gtest/gtest.h>

namespace quadraft::sparql {
namespace {

TEST(MomentTest, ReadsTimestampsAndTimesWithTheirZones) {
  EXPECT_EQ(DecodeMoment("at", "1041")->timestamp, Timestamp(1041));
  EXPECT_FALSE(DecodeMoment("at", "now")->timestamp || DecodeMoment("at", "now")->time);
  for (const char* text : {"2027-01-05T10:00:00.25Z", "2027-01-05T11:00:00.25+01:00",
                           "2027-01-05T11:00:00.25 01:00", "2027-01-05T05:00:00.2500009-05:00"}) {
    EXPECT_EQ(FormatMomentTime(DecodeMoment("at", text)->time.value()),
              "2027-01-05T10:00:00.250000Z");
  }
}

TEST(MomentTest, RefusesAnythingElse) {
  for (const char* text :
       {"", "-1", "1.5", "18446744073709551616", "2027-01-05", "infinite-future",
        "2027-01-05T10:00:00", "2027-02-30T10:00:00Z", "12027-01-05T10:00:00Z"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(DecodeMoment("at", text).status())) << text;
  }
  EXPECT_FALSE(DecodeTimestamp("after", "now").ok());
}

}  // namespace
}  // namespace quadraft::sparql
