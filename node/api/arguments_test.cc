#include "node/api/arguments.h"

#include <gtest/gtest.h>

namespace quadraft::node {
namespace {

constexpr openapi::Parameter kDeclared[] = {
    {"limit.notes", "query", "integer", "", false, 1, 9},
    {"node", "query", "integer[]", ""},
    {"dry-run", "query", "boolean", ""},
    {"by", "query", "'age'|'size'", "", true},
};

std::string RefusalOf(std::string_view form, const ParameterRules& rules = kUsualRules) {
  return Message(Arguments::Decode(form, kDeclared, rules).status());
}

TEST(ArgumentsTest, ValuesHaveTheirDeclaredTypes) {
  const auto given = Arguments::Decode("by=%61ge&node=4&x&node=2&dry-run=true&dry-run=false",
                                       kDeclared, kIgnoresUnknown);
  ASSERT_TRUE(given.ok());
  EXPECT_EQ(given->Text("by"), "age");
  EXPECT_EQ(given->Numbers("node"), (std::vector<uint64_t>{4, 2}));
  EXPECT_EQ(given->Number("limit", 5), 5u);
  EXPECT_TRUE(given->dry_run());
}

TEST(ArgumentsTest, RefusalsNameTheParameterAndTheRule) {
  EXPECT_EQ(RefusalOf("by=age&limit=9&node=1&node=1"), "");
  EXPECT_EQ(RefusalOf(""), "the parameter 'by' is missing");
  EXPECT_EQ(RefusalOf("by=age&by=age"), "the parameter 'by' is given twice");
  EXPECT_EQ(RefusalOf("by=|"), "by=|: expected one of age, size");
  EXPECT_EQ(RefusalOf("limit=0"), "limit \"0\": expected a number, from 1");
  EXPECT_EQ(RefusalOf("limit=10"), "limit=10: the most is 9");
  EXPECT_EQ(RefusalOf("dry-run={name}"), "dry-run={name}: expected true or false");
  EXPECT_EQ(RefusalOf("x", {.unknown = "use {known}"}), "use limit, node, dry-run, by");
  EXPECT_EQ(RefusalOf("by=%zz", {.malformed = "broken"}), "broken");
  EXPECT_EQ(RefusalOf("node=+1", {.number = "digits", .strict = true}), "digits");
}

}  // namespace
}  // namespace quadraft::node
