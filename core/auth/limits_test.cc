#include "core/auth/limits.h"

#include <gtest/gtest.h>

namespace quadraft::auth {
namespace {

TEST(LimitsTest, TwoRolesAllowWhatEitherAllows) {
  Limits reader{.queries = 4, .rows = 100, .seconds = 30};
  reader.Widen({.queries = 2, .rows = 500, .memory_mb = 64});
  // The others are not limited by one of the two.
  EXPECT_EQ(reader, (Limits{.queries = 4, .rows = 500}));
}

TEST(LimitsTest, ABoundedTokenMayTakeWhatBothAllow) {
  Limits writer{.queries = 4, .rows = 100};
  writer.Narrow({.queries = 2, .rows = 500, .memory_mb = 64});
  EXPECT_EQ(writer, (Limits{.queries = 2, .rows = 100, .memory_mb = 64}));
}

TEST(LimitsTest, AreKeptAsText) {
  const Limits limits{.queries = 4, .rows = 100'000, .memory_mb = 256, .seconds = 30};
  EXPECT_EQ(limits.Encode(), R"({"queries":4,"rows":100000,"memory_mb":256,"seconds":30})");
  const auto back = Limits::Decode(limits.Encode());
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(*back, limits);
}

TEST(LimitsTest, SayWhatIsWrongWithThem) {
  EXPECT_EQ(Limits::Decode(R"({"row":1})").status().message(),
            "'row' is not a limit; the limits are queries, rows, memory_mb, seconds");
  EXPECT_EQ(Limits::Decode(R"({"queries":-1})").status().message(),
            "queries is a whole number up to 1000000; 0 is no limit");
  EXPECT_FALSE(Limits::Decode("4").ok());
}

}  // namespace
}  // namespace quadraft::auth
