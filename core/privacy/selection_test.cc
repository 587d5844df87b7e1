#include "core/privacy/selection.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "core/rdf/testing.h"

namespace quadraft::privacy {
namespace {

std::vector<rdf::Quad> QuadsOfTrig(std::string_view trig) {
  rdf::Parsed parsed = rdf::Parse(
      StrCat("PREFIX : <urn:> PREFIX rdf: <http://www.w3.org/1999/02/22-rdf-syntax-ns#> ", trig),
      rdf::Syntax::kTriG, {});
  EXPECT_EQ(parsed.status, OkStatus());
  std::ranges::sort(parsed.quads);
  return parsed.quads;
}

class ListedQuads : public QuadSource {
 public:
  explicit ListedQuads(std::vector<rdf::Quad> quads) : quads_(std::move(quads)) {}

  Task<Status> AddMatches(std::vector<txn::ReadPattern> patterns, Selection* selection) override {
    for (const rdf::Quad& quad : quads_) {
      for (const txn::ReadPattern& pattern : patterns) {
        if (pattern.Matches(quad)) QR_CO_RETURN_IF_ERROR(selection->Add(quad));
      }
    }
    co_return OkStatus();
  }
  Task<Status> AddNested(Selection* selection) override {
    const TermSet terms = selection->reached();
    for (const rdf::Quad& quad : quads_) {
      if (NestsAny(quad, terms)) QR_CO_RETURN_IF_ERROR(selection->Add(quad));
    }
    co_return OkStatus();
  }

 private:
  const std::vector<rdf::Quad> quads_;
};

Task<void> CompleteInto(QuadSource& source, Selection* selection, Status* outcome) {
  *outcome = co_await CompleteSelection(source, selection);
}

Status CompleteOver(std::string_view trig, Selection* selection) {
  ListedQuads source(QuadsOfTrig(trig));
  Status outcome = Internal("it has not ended");
  Spawn(CompleteInto(source, selection, &outcome));
  return outcome;
}

void ExpectSelection(std::string_view selected, std::string_view others) {
  Selection selection({rdf::Term::Iri("urn:alice")}, 100);
  ASSERT_EQ(CompleteOver(StrCat(selected, " ", others), &selection), OkStatus());
  EXPECT_EQ(rdf::Write(selection.Finish().quads), rdf::Write(QuadsOfTrig(selected)));
}

TEST(SelectionTest, TakesTheIriInEveryPosition) {
  ExpectSelection(
      ":alice :p 1 . :b :alice 1 . :b :p :alice . :b :p '1'^^:alice . :alice { :b :p 2 } "
      ":b :p <<( :alice :p 1 )>>, <<( :b :alice 1 )>>, <<( :b :p <<( :c :p :alice )>> )>> .",
      ":alice2 :p 1 . :b :p 'urn:alice', <<( :b :p 1 )>> .");
}

TEST(SelectionTest, FollowsChainsAndCyclesOfBlankNodes) {
  ExpectSelection(":alice :p _:a . _:a :p _:b . :g { _:b :p _:a, _:c } _:c { :b :p 1 }",
                  "_:x :p 1 .");
}

TEST(SelectionTest, KeepsWhatOthersReachToo) {
  ExpectSelection(":alice :p _:home, _:own . _:own :p _:deep .",
                  ":bob :p _:home . _:home :p _:deep . _:deep :p _:home .");
  ExpectSelection(":alice :p _:a, _:b .", ":bob :says <<( _:a :p _:b )>> . _:a :p 1 . _:b :p 2 .");
}

TEST(SelectionTest, DoesNotFollowLinksBackwards) {
  ExpectSelection("_:order :customer :alice .", "_:order :item _:item . _:item :p 1 .");
}

TEST(SelectionTest, FollowsBlankNodesInTripleTerms) {
  ExpectSelection(":bob :says <<( :alice :home _:a )>> . _:a :p <<( _:b :p 1 )>> . _:b :p 2 .", "");
}

TEST(SelectionTest, TakesBlankReifiersUnlessTheyAreShared) {
  ExpectSelection(
      ":alice :p _:a, _:home . _:r rdf:reifies <<( _:a :p 1 )>> ; :source 1 . "
      "_:cited rdf:reifies <<( :alice :p 1 )>> .",
      ":bob :cites _:cited ; :p _:home . _:cited :source 2 . "
      "_:s rdf:reifies <<( _:home :p 1 )>> ; :source 3 .");
}

TEST(SelectionTest, LeavesADroppedGraphToTheCaller) {
  const rdf::Term graph = rdf::Term::Iri("urn:g");
  Selection selection({graph}, 2, graph);
  ASSERT_EQ(CompleteOver(":g :by _:a . _:a :p 1 . :g { :g :p 1, 2, 3 }", &selection), OkStatus());
  EXPECT_EQ(selection.Finish().quads, QuadsOfTrig(":g :by _:a . _:a :p 1 ."));
}

TEST(SelectionTest, RefusesTooManyQuads) {
  Selection selection({rdf::Term::Iri("urn:alice")}, 2);
  EXPECT_TRUE(absl::IsResourceExhausted(CompleteOver(":alice :p 1, 2, 3 .", &selection)));
}

}  // namespace
}  // namespace quadraft::privacy
