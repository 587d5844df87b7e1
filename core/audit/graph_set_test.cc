#include "core/audit/graph_set.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "core/audit/record.h"

namespace quadraft::audit {
namespace {

auth::GraphRights RightsOfTexts(std::initializer_list<std::string_view> texts) {
  std::vector<auth::Grant> grants;
  for (const std::string_view text : texts) grants.push_back(*auth::Grant::Parse(text));
  return auth::GraphRights(std::move(grants));
}

TEST(GraphSetTest, HasWhatTheRightsAllowReading) {
  const auth::GraphRights rights =
      RightsOfTexts({"allow manage prefix urn:x:", "allow read default", "allow insert graph urn:w",
                     "deny read prefix urn:x:secret", "deny insert dataset"});
  const GraphSet set = GraphSet::Parse(GraphSet::Readable(&rights, {}).Text());
  for (const std::string graph : {"", "urn:x:a", "urn:x:secret:b", "urn:w", "urn:y"}) {
    EXPECT_EQ(set.Has(graph) == GraphSet::Answer::kYes, rights.Judge(auth::kRead, graph).allowed)
        << graph;
  }
  EXPECT_EQ(GraphSet::Readable(&rights, {"", "urn:w", "urn:x:a"}).Text(), "default\nurn:x:a");
  EXPECT_EQ(GraphSet::Readable(&rights, {"urn:w"}).Text(), "");
  EXPECT_EQ(GraphSet::Readable(nullptr, {}).Text(), "dataset");
}

TEST(GraphSetTest, AUnionKeepsOnlyCommonExceptions) {
  GraphSet set;
  set.Unite(GraphSet::Parse("dataset\nexcept urn:a\nexcept urn:b"));
  set.Unite(GraphSet());
  set.Unite(GraphSet::Parse("urn:a\nexcept urn:b"));
  EXPECT_EQ(set.Text(), "dataset\nexcept urn:b");
}

TEST(GraphSetTest, WhatDoesNotFitIsNeverDenied) {
  GraphSet many;
  for (size_t i = 0; i <= GraphSet::kEntriesMax; ++i) many.Add(StrCat("urn:", i));
  EXPECT_EQ(GraphSet::Parse(many.Text()).Has("urn:0"), GraphSet::Answer::kYes);
  EXPECT_EQ(GraphSet::Parse(many.Text()).Has(StrCat("urn:", GraphSet::kEntriesMax)),
            GraphSet::Answer::kPerhaps);
  const std::vector<std::string> odd = {"except urn:a", "dataset", "urn:a\nurn:b",
                                        "urn:" + std::string(GraphSet::kEntryBytesMax, 'x')};
  for (const std::string& name : odd) {
    GraphSet set;
    set.Add(name);
    EXPECT_EQ(set.Text(), GraphSet::kUnknown);
  }
}

TEST(GraphSetTest, ARecordTellsAnEmptySetFromAnUnknownOne) {
  Record record;
  EXPECT_EQ(Members(record).text().find("read"), std::string::npos);
  record.read = "";
  record.written = "default\nurn:\"";
  EXPECT_NE(Members(record).text().find(R"("read":[],"written":["default","urn:\""])"),
            std::string::npos);
}

}  // namespace
}  // namespace quadraft::audit
