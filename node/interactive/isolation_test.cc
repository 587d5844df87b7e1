// What a transaction over several requests sees, and when its commit fails.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "node/interactive/recorded_reads.h"
#include "node/testing/transaction_client.h"

namespace quadraft::node {
namespace {

using ::testing::HasSubstr;

class IsolationTest : public testing::Test {
 protected:
  static constexpr NodeId kHome{1}, kOther{2};
  static constexpr const char* kValuesOfA = "SELECT ?o { <urn:a> <urn:p> ?o } ORDER BY ?o";

  void SetUp() override {
    ASSERT_TRUE(AwaitTransactions(cluster_));
    Update("INSERT DATA { <urn:a> <urn:p> 1 ; <urn:knows> <urn:b> . <urn:b> <urn:name> 'b' }");
  }
  // Returns the timestamp of the update.
  std::string Update(std::string text) {
    const http::Response done = cluster_.Update(kOther, std::move(text)).value();
    EXPECT_EQ(done.status, 200) << done.body;
    return std::string(http::Find(done.headers, "quadraft-timestamp"));
  }
  std::string Committed(std::string query) {
    return TransactionClient(cluster_, kOther).Select(std::move(query));
  }
  // Returns the status of a commit whose transaction has run `query` before others did `update`.
  int CommitAfter(std::string query, std::string update) {
    const TransactionClient transaction(cluster_, kHome);
    EXPECT_THAT(transaction.Select(std::move(query)),
                testing::Not(testing::ContainsRegex("^...: ")));
    Update(std::move(update));
    EXPECT_EQ(transaction.Update("INSERT DATA { <urn:log> <urn:entry> [] }").status, 204);
    return transaction.Commit().status;
  }

  SimCluster cluster_{1};
};

TEST_F(IsolationTest, ReadsSeeTheFirstSnapshotUnderTheOwnWrites) {
  const TransactionClient transaction(cluster_, kHome);
  ASSERT_EQ(transaction.begun().status, 201) << transaction.begun().body;
  Update("INSERT DATA { <urn:c> <urn:p> 2 }");
  const char* const all = "SELECT ?o { ?s <urn:p> ?o } ORDER BY ?o";
  EXPECT_EQ(transaction.Select(all), "1 2");
  Update("INSERT DATA { <urn:d> <urn:p> 3 }");
  const http::Response added = transaction.Via(kOther).Update(
      "DELETE DATA { <urn:a> <urn:p> 1 } ; INSERT DATA { <urn:new> <urn:p> 4, 'never seen' }");
  EXPECT_EQ(added.status, 204) << added.body;
  EXPECT_EQ(http::Find(added.headers, "quadraft-outcome"), "pending");
  EXPECT_EQ(transaction.Via(NodeId{3}).Select(all), "2 4 never seen");
  EXPECT_EQ(transaction.Select("SELECT ?s { ?s ?p 'never seen' }"), "urn:new");
  EXPECT_EQ(Committed(all), "1 2 3");
  EXPECT_EQ(transaction.RollBack().status, 204);
  EXPECT_EQ(Committed(all), "1 2 3");
}

TEST_F(IsolationTest, CommitAnswersAsAnUpdateDoes) {
  const TransactionClient transaction(cluster_, kHome);
  transaction.Update(
      "INSERT { <urn:a> <urn:p> ?n } WHERE { <urn:a> <urn:p> ?o BIND(?o + 1 AS ?n) }");
  EXPECT_EQ(transaction.Select(kValuesOfA), "1 2");
  transaction.Update("DELETE DATA { <urn:a> <urn:p> 1 }");
  transaction.Update("INSERT { <urn:z> <urn:p> ?o } WHERE { <urn:a> <urn:p> ?o }");
  const http::Response done = transaction.Via(kOther).Commit();
  EXPECT_THAT(done.body, HasSubstr(R"({"inserted": 2, "deleted": 1, "log_index": )"));
  EXPECT_EQ(http::Find(done.headers, "quadraft-outcome"), "done");
  EXPECT_EQ(Committed("SELECT ?s ?o { ?s <urn:p> ?o } ORDER BY ?s"), "urn:a,2 urn:z,2");
}

TEST_F(IsolationTest, OnlyAChangeOfWhatWasScannedIsAConflict) {
  const char* const join = "SELECT ?n { <urn:a> <urn:knows> ?x . ?x <urn:name> ?n }";
  std::string others;
  for (int i = 0; i < 300; ++i) StrAppend(&others, "<urn:other:", i, "> <urn:name> 'x' . ");
  Update(StrCat("INSERT DATA { ", others, "}"));
  EXPECT_EQ(CommitAfter(join, "INSERT DATA { <urn:c> <urn:name> 'c' }"), 200);
  EXPECT_EQ(CommitAfter(join, "INSERT DATA { <urn:b> <urn:age> 3 }"), 200);
  EXPECT_EQ(CommitAfter(join, "INSERT DATA { GRAPH <urn:g> { <urn:b> <urn:name> 'g' } }"), 200);
  EXPECT_EQ(CommitAfter(join, "INSERT DATA { <urn:b> <urn:name> 'b' }"), 200);
  EXPECT_EQ(CommitAfter(join, "INSERT DATA { <urn:b> <urn:name> 'bb' }"), 409);
  EXPECT_EQ(CommitAfter(join, "DELETE DATA { <urn:a> <urn:knows> <urn:b> }"), 409);
}

TEST_F(IsolationTest, PhantomsAreConflicts) {
  const std::pair<const char*, const char*> cases[] = {
      {"SELECT * { <urn:unknown1> ?p ?o }", "<urn:unknown1> <urn:p> 1"},
      {"SELECT * { ?s <urn:unknown2> ?o . ?o ?p ?v }", "<urn:a> <urn:unknown2> <urn:b>"},
      {"SELECT * { ?s ?p 'unknown3' }", "<urn:a> <urn:q> 'unknown3'"},
      {"SELECT * { GRAPH <urn:unknown4> { ?s ?p ?o } }",
       "GRAPH <urn:unknown4> { <urn:a> <urn:p> 1 }"},
      {"SELECT ?g { GRAPH ?g {} }", "GRAPH <urn:unknown5> { <urn:a> <urn:p> 1 }"},
      {"SELECT * { <urn:a> <urn:unknown6>+ ?o }", "<urn:a> <urn:unknown6> <urn:b>"},
      {"SELECT * { <urn:a> <urn:p> ?o FILTER NOT EXISTS { ?x <urn:unknown7> ?o } }",
       "<urn:x> <urn:unknown7> 1"},
      {"SELECT (COUNT(*) AS ?n) { ?s <urn:name> ?o }", "<urn:x> <urn:name> 'x'"},
      {"SELECT * { ?s <urn:p> ?o FILTER(?o > 100) }", "<urn:x> <urn:p> 101"},
      {"SELECT * { <urn:a> <urn:p> ?o OPTIONAL { <urn:a> <urn:unknown8> ?x } }",
       "<urn:a> <urn:unknown8> 1"},
  };
  for (const auto& [query, inserted] : cases)
    EXPECT_EQ(CommitAfter(query, StrCat("INSERT DATA { ", inserted, " }")), 409) << query;
}

TEST_F(IsolationTest, ConflictNamesTheQuadAndChangesNothing) {
  const TransactionClient transaction(cluster_, kHome);
  transaction.Select(kValuesOfA);
  transaction.Update("INSERT DATA { <urn:z> <urn:p> 9 }");
  Update("INSERT DATA { <urn:a> <urn:p> <urn:late> }");
  const http::Response refused = transaction.Commit();
  EXPECT_EQ(refused.status, 409);
  EXPECT_THAT(refused.body, HasSubstr("inserted <urn:a> <urn:p> <urn:late>"));
  EXPECT_EQ(http::Find(refused.headers, "quadraft-outcome"), "none");
  EXPECT_EQ(transaction.Commit().body, refused.body);
  EXPECT_EQ(Committed("SELECT * { <urn:z> ?p ?o }"), "");
}

TEST_F(IsolationTest, UpdatesAfterTheLastReadAreEvaluatedAtTheCommit) {
  const TransactionClient transaction(cluster_, kHome);
  transaction.Select("SELECT * { <urn:b> ?p ?o }");
  transaction.Update(
      "INSERT { <urn:sum> <urn:is> ?n } WHERE { SELECT (SUM(?o) AS ?n) { ?s <urn:p> ?o } }");
  Update("INSERT DATA { <urn:c> <urn:p> 10 }");
  EXPECT_EQ(transaction.Commit().status, 200);
  EXPECT_EQ(Committed("SELECT ?n { <urn:sum> ?p ?n }"), "11");
}

TEST_F(IsolationTest, TransactionWithoutWritesCommitsAtItsSnapshot) {
  const TransactionClient transaction(cluster_, kHome);
  const http::Response read =
      transaction.Send(SimCluster::QueryRequest(kValuesOfA, "", "text/csv"));
  Update("DELETE DATA { <urn:a> <urn:p> 1 }");
  EXPECT_THAT(transaction.Commit().body,
              HasSubstr(StrCat("\"log_index\": ", http::Find(read.headers, "quadraft-timestamp"))));
}

TEST_F(IsolationTest, TransactionOfThePastIsReadOnly) {
  const std::string then = Update("INSERT DATA { <urn:a> <urn:p> 2 }");
  Committed(kValuesOfA);
  Update("DELETE WHERE { <urn:a> <urn:p> ?o }");
  const TransactionClient past(cluster_, kHome, StrCat("at=", then));
  EXPECT_EQ(past.Via(kOther).Select(kValuesOfA), "1 2");
  EXPECT_EQ(past.Send(SimCluster::QueryRequest(kValuesOfA, "at=1", "text/csv")).status, 400);
  EXPECT_THAT(past.Update("INSERT DATA { <urn:a> <urn:p> 3 }").body, HasSubstr("read-only"));
  EXPECT_EQ(TransactionClient(cluster_, kHome, "at=99999999999999999").begun().status, 400);
  EXPECT_EQ(TransactionClient(cluster_, kHome, "readonly=true").begun().status, 400);
}

TEST_F(IsolationTest, GraphStoreAndOtherProtocolsRunInside) {
  Update("INSERT DATA { GRAPH <urn:g> { <urn:old> <urn:p> 1 } }");
  const TransactionClient transaction = TransactionClient(cluster_, kHome).Via(kOther);
  const auto status = [&](http::Request request) { return transaction.Send(request).status; };
  EXPECT_EQ(status(RequestTo("PUT", "/store?graph=urn:g", "<urn:x> <urn:p> 2 .", "text/turtle")),
            204);
  EXPECT_EQ(status(RequestTo("POST", "/ds/data?graph=urn:h", "<urn:y> <urn:p> 3 .", "text/turtle")),
            204);
  EXPECT_EQ(status(RequestTo("PATCH", "/store", "A <urn:z> <urn:p> <urn:o> <urn:g> .\n",
                             "application/rdf-patch")),
            204);
  const http::Response graph = transaction.Send(RequestTo("GET", "/store?graph=urn:g"));
  EXPECT_THAT(graph.body, testing::AllOf(HasSubstr("urn:x"), HasSubstr("urn:z"),
                                         testing::Not(HasSubstr("urn:old"))));
  EXPECT_EQ(transaction.Send(RequestTo("GET", "/repositories/ds/size")).body, "6");
  http::Request trial = SimCluster::UpdateRequest("CLEAR NAMED");
  trial.query = "dry-run=true";
  EXPECT_EQ(transaction.Send(trial).body, "{\"inserted\": 0, \"deleted\": 3}\n");
  http::Request remove = RequestTo("DELETE", "/store?graph=urn:g");
  remove.headers.emplace_back("if-match", http::Find(graph.headers, "etag"));
  EXPECT_EQ(status(remove), 204);
  EXPECT_EQ(status(RequestTo("GET", "/store?graph=urn:g")), 404);
  EXPECT_EQ(status(RequestTo("GET", "/diff?from=1&to=now")), 400);
  EXPECT_THAT(transaction.Commit().body, HasSubstr(R"("inserted": 1, "deleted": 1)"));
}

TEST_F(IsolationTest, BlankNodesKeepTheirIdentityWithinTheTransaction) {
  const TransactionClient transaction(cluster_, kHome);
  transaction.Update("INSERT DATA { _:x <urn:tag> 1 }");
  transaction.Update("INSERT { _:x <urn:tag> 2 } WHERE {}");
  transaction.Update("INSERT { _:x <urn:tag> 3 } WHERE {}");
  const char* const nodes = "SELECT ?s { ?s <urn:tag> ?o } ORDER BY ?o";
  const std::string inside = transaction.Select(nodes);
  transaction.Update("INSERT { ?s <urn:seen> true } WHERE { ?s <urn:tag> ?o }");
  EXPECT_EQ(
      transaction.Select("SELECT (COUNT(DISTINCT ?s) AS ?n) { ?s <urn:tag> ?o ; <urn:seen> ?t }"),
      "3");
  EXPECT_EQ(transaction.Commit().status, 200);
  EXPECT_EQ(Committed(nodes), inside);
}

TEST(RecordedReadsTest, WidensInsteadOfGrowing) {
  RecordedReads reads;
  const rdf::Term predicate = rdf::Term::Iri("urn:p");
  const auto subject = [](size_t i) { return rdf::Term::Iri(StrCat("urn:s", i)); };
  for (size_t i = 0; i < RecordedReads::kPatternsMax; ++i)
    reads.Add({{.subject = subject(i), .predicate = predicate},
               {.subject = subject(0), .predicate = predicate}});
  EXPECT_EQ(reads.patterns().size(), RecordedReads::kPatternsMax);
  reads.Add({{.subject = rdf::Term::Iri("urn:more"), .predicate = predicate}});
  ASSERT_EQ(reads.patterns().size(), 1u);
  EXPECT_TRUE(reads.patterns()[0].Matches({subject(7), predicate, subject(1), {}}));
  EXPECT_FALSE(reads.patterns()[0].Matches({subject(7), subject(2), subject(1), {}}));
}

}  // namespace
}  // namespace quadraft::node
