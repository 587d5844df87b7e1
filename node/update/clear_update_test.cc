#include "node/update/clear_update.h"

#include <gtest/gtest.h>

#include "sparql/parser/parser.h"

namespace quadraft::node {
namespace {

// "all", "named", the graph that is emptied, or "" when the update is none of these; then how many operations are left.
std::string Taken(std::string_view text) {
  auto update = sparql::ParseUpdate(text, {});
  EXPECT_TRUE(update.ok()) << ToString(update.status());
  const auto clear = TakeClear(&*update);
  if (!clear) return "";
  using Target = txn::GraphClear::Target;
  const std::string what = clear->target == Target::kAll ? "all" : clear->target == Target::kNamed ? "named" : StrCat("<", clear->graph.value, ">");
  return StrCat(what, " ", update->operations.size());
}

TEST(ClearUpdateTest, WhatEmptiesGraphs) {
  EXPECT_EQ(Taken("CLEAR ALL"), "all 0");
  EXPECT_EQ(Taken("DROP SILENT GRAPH <g:1> ; INSERT DATA { <n:a> <n:b> 1 }"), "<g:1> 1");
  EXPECT_EQ(Taken("DELETE WHERE { ?s ?p ?o }"), "<> 0");
  EXPECT_EQ(Taken("DELETE { ?a ?b ?c } WHERE { ?a ?b ?c }"), "<> 0");
  EXPECT_EQ(Taken("WITH <g:1> DELETE { ?s ?p ?o } WHERE { ?s ?p ?o }"), "<g:1> 0");
  EXPECT_EQ(Taken("DELETE { GRAPH <g:1> { ?s ?p ?o } } WHERE { GRAPH <g:1> { ?s ?p ?o } }"), "<g:1> 0");
  EXPECT_EQ(Taken("DELETE WHERE { GRAPH ?g { ?s ?p ?o } }"), "named 0");
}

TEST(ClearUpdateTest, ATooLargeClearIsRecognized) {
  EXPECT_TRUE(IsClearTooLarge(CheckClear(kClearedQuadsMax + 1, kClearedQuadsMax + 1)));
  EXPECT_FALSE(IsClearTooLarge(InvalidArgument("nothing was done")));
}

TEST(ClearUpdateTest, ALargeClearNeedsRoomForItsRows) {
  const DiskSpace space{.total_bytes = uint64_t{100} << 30, .free_bytes = 1u << 30};
  EXPECT_TRUE(CheckRoomForClear(10'000'000, space).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(CheckRoomForClear(100'000'000, space)));
}

TEST(ClearUpdateTest, WhatDoesNot) {
  for (const char* text : {"DELETE WHERE { ?s ?p ?s }", "DELETE WHERE { ?s <n:p> ?o }", "DELETE { ?s ?p ?o } WHERE { ?s ?p ?o . ?o ?q ?r }",
                           "DELETE { ?s ?o ?p } WHERE { ?s ?p ?o }", "DELETE { ?s ?p ?o } INSERT { ?s ?p 1 } WHERE { ?s ?p ?o }",
                           "DELETE { ?s ?p ?o } WHERE { GRAPH <g:1> { ?s ?p ?o } }", "DELETE WHERE { GRAPH ?s { ?s ?p ?o } }", "DELETE WHERE { ?s ?p <<( ?a ?b ?c )>> }",
                           "DELETE { ?s ?p <<( ?a ?b ?c )>> } WHERE { ?s ?p <<( ?a ?b ?c )>> }",
                           "DELETE { ?s ?p ?o } USING <g:1> WHERE { ?s ?p ?o }", "DELETE { ?s ?p ?o } WHERE { ?s ?p ?o FILTER(?o > 1) }",
                           "INSERT DATA { <n:a> <n:b> 1 } ; CLEAR ALL", "CLEAR ALL ; DELETE WHERE { ?s ?p ?o }"}) {
    EXPECT_EQ(Taken(text), "") << text;
  }
}

}  // namespace
}  // namespace quadraft::node
