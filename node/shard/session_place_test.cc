// No release may change these results, because a copy of an update must find its outcome.
#include "node/shard/session_place.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace quadraft::node {
namespace {

std::string PlaceIn(std::string_view text, uint64_t number = txn::kEnrolledSessionBit + 17) {
  proto::SessionRequest session;
  session.set_number(number);
  SetPlaceFromText(text, &session);
  return StrCat(session.place_subject(), "|", session.place_predicate());
}

TEST(SessionPlaceTest, FindsTheFirstSubjectOfAnUpdate) {
  EXPECT_EQ(PlaceIn("INSERT DATA { <urn:s> <urn:p> 1 . <urn:t> <urn:q> 2 }"), "urn:s|urn:p");
  EXPECT_EQ(PlaceIn("insert data{<urn:s><urn:p>1}"), "urn:s|urn:p");
  EXPECT_EQ(PlaceIn("# <urn:comment>\nDELETE WHERE { <urn:s#x> ?p ?o }"), "urn:s#x|");
  EXPECT_EQ(PlaceIn("VERSION '1.2' BASE <urn:b> WITH <urn:g> DELETE { <urn:s> a ?o } WHERE {}"),
            "urn:s|http://www.w3.org/1999/02/22-rdf-syntax-ns#type");
  EXPECT_EQ(PlaceIn("INSERT { GRAPH ?g { <urn:s> <urn:p> 1 } } WHERE {}"), "urn:s|urn:p");
}

TEST(SessionPlaceTest, ExpandsThePrefixesThatTheTextDeclares) {
  EXPECT_EQ(PlaceIn("PREFIX : <urn:a:> prefix e:<urn:e:> PREFIX : <urn:b:> INSERT DATA {:s e:p 1}"),
            "urn:b:s|urn:e:p");
  // The prefixes that a cluster stores may change between two copies.
  EXPECT_EQ(PlaceIn("INSERT DATA { ex:s <urn:p> 1 }"), "|");
}

TEST(SessionPlaceTest, ReadsDocumentsAndPatches) {
  EXPECT_EQ(PlaceIn("@prefix e: <urn:e:> .\ne:s e:p 'text' ."), "urn:e:s|urn:e:p");
  EXPECT_EQ(PlaceIn("<urn:g> { <urn:s> <urn:p> 1 }"), "urn:s|urn:p");
  EXPECT_EQ(PlaceIn("H id <uuid:1> .\nTX .\nPA e <urn:e> .\nD <urn:s> <urn:p> 1 .\nTC ."),
            "urn:s|urn:p");
}

TEST(SessionPlaceTest, OtherSubjectsLeaveTheOutcomeAtTheHome) {
  for (const std::string_view text :
       {"", "DROP ALL", "INSERT DATA { <relative> <urn:p> 1 }", "INSERT DATA { _:b <urn:p> 1 }",
        "INSERT DATA { [] <urn:p> 1 }", "DELETE WHERE { ?s <urn:p> ?o }", "INSERT DATA { <urn:cut",
        "PREFIX", "PREFIX e:", "'", "#", R"({"@id": "urn:s"})"})
    EXPECT_EQ(PlaceIn(text), "|") << text;
  EXPECT_EQ(PlaceIn(std::string(40'000, ' ') + "<urn:s> <urn:p> 1 ."), "|");
}

TEST(SessionPlaceTest, OnlyAnEnrolledSessionHasOtherPlaces) {
  EXPECT_EQ(PlaceIn("INSERT DATA { <urn:s> <urn:p> 1 }", /*number=*/17), "|");
}

}  // namespace
}  // namespace quadraft::node
