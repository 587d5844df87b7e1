#include "node/base/errors.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace quadraft::node {
namespace {

TEST(AddWarningsTest, WarningNeverContainsTheSeparatorOfJoinedHeaders) {
  const std::vector<std::string> warnings = {"The value 'Smith, J., Jr.' is ignored.", "So is 1."};
  http::Headers headers;
  AddWarnings(warnings, &headers);
  EXPECT_EQ(headers,
            (http::Headers{{"quadraft-warning", "The value 'Smith, J.%2C Jr.' is ignored."},
                           {"quadraft-warning", "So is 1."}}));
}

}  // namespace
}  // namespace quadraft::node
