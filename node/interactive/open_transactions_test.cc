// How transactions over several requests end, and how other nodes reach their homes.
#include "node/interactive/open_transactions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/testing/transaction_client.h"
#include "node/testing/variants.h"

namespace quadraft::node {
namespace {

using ::testing::HasSubstr;

class OpenTransactionsTest : public testing::Test {
 protected:
  static constexpr NodeId kHome{1}, kOther{2};
  static constexpr const char* kInsert = "INSERT DATA { <urn:a> <urn:p> 1 }";
  static constexpr const char* kCount = "SELECT (COUNT(*) AS ?n) { ?s <urn:p> ?o }";

  explicit OpenTransactionsTest(const SimCluster::Configure& configure = {})
      : cluster_(1, 3, {}, 0, configure) {}
  void SetUp() override { ASSERT_TRUE(AwaitTransactions(cluster_)); }

  http::Response Call(http::Request request, const http::Headers& login = {}) {
    request.headers.insert(request.headers.end(), login.begin(), login.end());
    return cluster_.Call(kOther, std::move(request)).value();
  }
  void Set(std::string_view setting, std::string value) {
    ASSERT_EQ(Call(RequestTo("PUT", StrCat("/settings/", setting), std::move(value))).status, 200);
  }
  http::Headers NewSession() {
    return {
        {"quadraft-session", StringMemberOf(Call(RequestTo("POST", "/sessions")).body, "session")},
        {"quadraft-sequence", "1"}};
  }
  std::string Count() { return TransactionClient(cluster_, kOther).Select(kCount); }
  static std::string Outcome(const http::Response& response) {
    return StrCat(response.status, " ", http::Find(response.headers, "quadraft-outcome"));
  }
  static std::string Triples(int count, size_t bytes) {
    std::string text;
    for (int i = 0; i < count; ++i)
      StrAppend(&text, "<urn:s", i, "> <urn:p> \"", std::string(bytes, 'x'), i, "\" .\n");
    return text;
  }

  SimCluster cluster_;
};

TEST_F(OpenTransactionsTest, SyntaxErrorChangesNothing) {
  const TransactionClient transaction(cluster_, kHome);
  transaction.Update(kInsert);
  EXPECT_EQ(transaction.Update("INSERT DATA { <urn:b> <urn:p> 2 } ; oops").status, 400);
  EXPECT_EQ(
      transaction.Send(RequestTo("POST", "/store?default", "<urn:c> <urn:p> 3 . <", "text/turtle"))
          .status,
      400);
  EXPECT_THAT(transaction.Select("SELECT oops"), HasSubstr("400"));
  EXPECT_EQ(transaction.Commit().status, 200);
  EXPECT_EQ(Count(), "1");
}

TEST_F(OpenTransactionsTest, AnyOtherFailedWriteDooms) {
  http::Request broken = RequestTo("POST", "/store?default", "no gzip", "text/turtle");
  broken.headers.emplace_back("content-encoding", "gzip");
  http::Request conditional = SimCluster::UpdateRequest(kInsert);
  conditional.headers.emplace_back("if-match", "\"0123\"");
  for (const http::Request& write :
       {RequestTo("POST", "/store?default", "a,b", "text/csv"), broken, conditional}) {
    const TransactionClient transaction(cluster_, kHome);
    transaction.Update(kInsert);
    EXPECT_GE(transaction.Via(kOther).Send(write).status, 400);
    cluster_.world().RunFor(milliseconds(100));
    EXPECT_THAT(transaction.Select(kCount), HasSubstr("one of its writes failed"));
    const http::Response commit = transaction.Commit();
    EXPECT_THAT(commit.body, HasSubstr("one of its writes failed"));
    EXPECT_EQ(http::Find(commit.headers, "quadraft-outcome"), "none");
    EXPECT_EQ(transaction.RollBack().status, 204);
  }
  const TransactionClient evaluated(cluster_, kHome);
  evaluated.Update(kInsert);
  EXPECT_EQ(evaluated.Update("COPY <urn:missing> TO <urn:g>").status, 204);
  EXPECT_THAT(evaluated.Select(kCount), HasSubstr("404: "));
  EXPECT_EQ(Outcome(evaluated.Commit()), "404 none");
  EXPECT_EQ(Count(), "0");
}

TEST_F(OpenTransactionsTest, WrongIdsAreRefused) {
  const TransactionClient transaction(cluster_, kHome);
  const auto with_id = [&](std::string id) {
    return transaction.Via(kOther)
        .With({{"quadraft-transaction", std::move(id)}})
        .Update(kInsert)
        .status;
  };
  std::string guessed = transaction.id();
  guessed.back() = guessed.back() == '0' ? '1' : '0';
  EXPECT_EQ(with_id(""), 400);
  EXPECT_EQ(with_id("17"), 400);
  EXPECT_EQ(with_id(guessed), 404);
  EXPECT_EQ(with_id(guessed.substr(0, guessed.rfind('-'))), 404);
  EXPECT_EQ(transaction.Select(kCount), "0");
}

TEST_F(OpenTransactionsTest, RepeatedCommitGetsTheFirstAnswerForTwoMinutes) {
  const TransactionClient transaction(cluster_, kHome);
  transaction.Update(kInsert);
  const http::Response first = transaction.Commit();
  EXPECT_EQ(Outcome(first), "200 done");
  cluster_.world().RunFor(OpenTransactions::kAnswerKeptFor - seconds(1));
  const http::Response second = transaction.Via(kOther).Commit();
  EXPECT_EQ(Outcome(second), "200 repeated");
  EXPECT_EQ(second.body, first.body);
  EXPECT_THAT(transaction.RollBack().body, HasSubstr("has committed"));
  EXPECT_EQ(transaction.Update(kInsert).status, 410);
  cluster_.world().RunFor(seconds(12));
  EXPECT_EQ(Outcome(transaction.Commit()), "504 unknown");
}

TEST_F(OpenTransactionsTest, SessionAnswersForALostHome) {
  const http::Headers first = NewSession(), second = NewSession();
  const TransactionClient done(cluster_, kHome), open(cluster_, kHome);
  done.Update(kInsert);
  EXPECT_EQ(open.With(second).Update(kInsert).status, 400);
  open.Update("INSERT DATA { <urn:b> <urn:p> 2 }");
  const http::Response committed = done.With(first).Commit();
  EXPECT_EQ(Outcome(committed), "200 done");

  cluster_.Isolate(kHome);
  EXPECT_THAT(open.Via(kOther).Select(kCount), HasSubstr("503: "));
  EXPECT_EQ(Outcome(open.Via(kOther).Commit()), "504 unknown");
  EXPECT_EQ(done.Via(kOther).With(first).Commit().body, committed.body);
  EXPECT_EQ(open.Via(kOther).With(second).Commit().status, 409);
  // The home still has the transaction, but can no longer commit it.
  cluster_.Reconnect(kHome);
  cluster_.world().RunFor(seconds(3));
  EXPECT_EQ(open.With(second).Commit().status, 409);
  EXPECT_EQ(Count(), "1");
}

TEST_F(OpenTransactionsTest, TransactionDiesWithItsHome) {
  const TransactionClient transaction(cluster_, kHome);
  transaction.Update(kInsert);
  cluster_.process(kHome).Crash();
  cluster_.process(kHome).Start();
  ASSERT_TRUE(AwaitTransactions(cluster_));
  cluster_.world().RunFor(seconds(2));
  const TransactionClient same_number(cluster_, kHome);
  EXPECT_THAT(transaction.Via(kOther).Select(kCount), HasSubstr("has restarted"));
  EXPECT_EQ(Outcome(transaction.Commit()), "504 unknown");
  EXPECT_THAT(transaction.Commit().body, HasSubstr("no further try can tell more"));
  EXPECT_EQ(same_number.Select(kCount), "0");
}

TEST_F(OpenTransactionsTest, ConflictInASessionAdvisesANewTransaction) {
  const TransactionClient transaction(cluster_, kHome);
  EXPECT_EQ(transaction.Select(kCount), "0");
  transaction.Update("INSERT DATA { <urn:b> <urn:p> 2 }");
  ASSERT_EQ(Call(SimCluster::UpdateRequest(kInsert)).status, 200);
  const TransactionClient in_session = transaction.With(NewSession());
  EXPECT_THAT(in_session.Commit().body, HasSubstr("Begin a new transaction"));
  EXPECT_THAT(in_session.Commit().body, HasSubstr("Begin a new transaction"));
}

TEST_F(OpenTransactionsTest, RefusalsSayWhetherTheTransactionGoesOn) {
  const TransactionClient transaction(cluster_, kHome, "read-only=true");
  for (const char* path : {"/feeds/z", "/triggers/z"})
    EXPECT_THAT(transaction.Send(RequestTo("PUT", path)).body, HasSubstr("cannot be part of"));
  const http::Response dry =
      Call(RequestTo("POST", StrCat("/transactions/", transaction.id(), "/commit?dry-run=true")));
  EXPECT_EQ(dry.status, 400);
  EXPECT_THAT(dry.body, testing::Not(HasSubstr(transaction.id())));
  EXPECT_EQ(transaction.Send(RequestTo("GET", "/repositories/ds/contexts?at=0")).status, 400);
  EXPECT_EQ(transaction.Select(kCount), "0");
  EXPECT_THAT(transaction.Update(kInsert).body, HasSubstr("has ended the transaction"));
}

TEST_F(OpenTransactionsTest, TimeLimitsEndATransactionAndSayWhy) {
  Set("transaction-timeout", "100");
  const TransactionClient idle(cluster_, kHome), busy(cluster_, kHome);
  cluster_.world().RunFor(seconds(55));
  EXPECT_EQ(busy.Select(kCount), "0");
  cluster_.world().RunFor(seconds(10));
  EXPECT_THAT(idle.Select(kCount), HasSubstr("no request for 60 s"));
  EXPECT_EQ(Outcome(idle.Commit()), "410 none");
  EXPECT_EQ(busy.Update(kInsert).status, 204);
  cluster_.world().RunFor(seconds(40));
  EXPECT_THAT(busy.Commit().body, HasSubstr("transaction-timeout"));
  EXPECT_EQ(Count(), "0");
}

class ShortHistoryTransactionsTest : public OpenTransactionsTest {
 protected:
  ShortHistoryTransactionsTest()
      : OpenTransactionsTest([](NodeId, NodeOptions* options) {
          options->state.retention = options->state.retention_of_few = 1;
        }) {}
};

TEST_F(ShortHistoryTransactionsTest, LongTransactionHoldsItsVersions) {
  Set("history", "4");
  cluster_.Update(kOther, kInsert).IgnoreError();
  const TransactionClient transaction(cluster_, kHome);
  const char* const own = "SELECT ?o { <urn:a> <urn:p> ?o }";
  const http::Response read = transaction.Send(SimCluster::QueryRequest(own, "", "text/csv"));
  for (int i = 0; i < 30; ++i) {
    cluster_.Update(kOther, StrCat("INSERT DATA { <urn:s", i, "> <urn:p> 1 }")).IgnoreError();
    cluster_.world().RunFor(seconds(5));
    ASSERT_EQ(transaction.Select(own), "1");
  }
  size_t holds = 0;
  for (const auto& [name, value] : cluster_.node(kOther)->state().records().records())
    holds += name.ends_with(StrCat("/", http::Find(read.headers, "quadraft-timestamp")));
  EXPECT_EQ(holds, 1u);
  transaction.Update("INSERT DATA { <urn:a> <urn:q> 2 }");
  EXPECT_EQ(Outcome(transaction.Commit()), "200 done");
}

TEST_F(OpenTransactionsTest, LargeBodiesAndAnswersPassThroughAnotherNode) {
  const TransactionClient transaction = TransactionClient(cluster_, kHome).Via(kOther);
  const std::string triples = Triples(30, 100'000);
  EXPECT_EQ(transaction.Send(RequestTo("POST", "/store?default", triples, "text/turtle")).status,
            204);
  http::Request get = RequestTo("GET", "/store?default");
  get.headers.emplace_back("accept", "application/n-triples");
  const http::Response all = transaction.Send(get);
  EXPECT_EQ(all.status, 200);
  EXPECT_EQ(all.body.size(), triples.size());
  EXPECT_EQ(std::ranges::count(all.headers, "cache-control", &http::Headers::value_type::first), 1);
  EXPECT_THAT(transaction.Commit().body, HasSubstr("\"inserted\": 30"));
}

TEST_F(OpenTransactionsTest, UploadWhoseNodeDiesDoomsTheTransaction) {
  const TransactionClient transaction(cluster_, kHome);
  transaction.Update(kInsert);
  // No answer reaches the relaying node, so it sends only the first piece.
  std::vector<NodeId> others = cluster_.all_nodes();
  std::erase(others, kHome);
  for (const NodeId other : others) cluster_.world().network().Cut(kHome, other);
  cluster_.Send(
      kOther,
      transaction.Inside(RequestTo("POST", "/store?default", Triples(12, 100'000), "text/turtle")),
      [](const StatusOr<http::Response>&) {});
  cluster_.world().RunFor(seconds(1));
  cluster_.process(kOther).Crash();
  cluster_.process(kOther).Start();
  for (const NodeId other : others) cluster_.world().network().Heal(kHome, other);
  EXPECT_THAT(transaction.Commit().body, HasSubstr("did not arrive completely"));
}

TEST_F(OpenTransactionsTest, RequestsTakeTurns) {
  const TransactionClient transaction(cluster_, kHome);
  transaction.Update("INSERT DATA { <urn:n> <urn:is> 0 }");
  int answered = 0;
  for (int i = 0; i < 12; ++i) {
    http::Request request = SimCluster::UpdateRequest(
        "DELETE { <urn:n> <urn:is> ?o } INSERT { <urn:n> <urn:is> ?n } "
        "WHERE { <urn:n> <urn:is> ?o BIND(?o + 1 AS ?n) }");
    if (i % 2 == 1) request = SimCluster::QueryRequest("SELECT * { ?s ?p ?o }", "", "text/csv");
    cluster_.Send(NodeId(1 + i % 3), transaction.Inside(request),
                  [&answered](const auto& answer) { answered += answer.value().status < 300; });
  }
  ASSERT_TRUE(cluster_.world().RunUntilTrue([&] { return answered == 12; }, seconds(10)));
  EXPECT_EQ(transaction.Select("SELECT ?o { <urn:n> <urn:is> ?o }"), "6");
}

TEST_F(OpenTransactionsTest, ListShowsAllNodesWithoutSecrets) {
  const TransactionClient first(cluster_, kHome), second(cluster_, NodeId{3}, "read-only=true");
  second.Select(kCount);
  const std::string text = Call(RequestTo("GET", "/transactions")).body;
  const nlohmann::json list = nlohmann::json::parse(text);
  ASSERT_EQ(list["open"], 2) << text;
  EXPECT_EQ(list["transactions"][1]["node"], 3);
  EXPECT_EQ(list["transactions"][1]["read_only"], true);
  EXPECT_TRUE(list["transactions"][1].contains("snapshot"));
  EXPECT_THAT(text, testing::Not(HasSubstr(first.id())));
  const std::string name = list["transactions"][0]["name"];
  EXPECT_EQ(Call(RequestTo("DELETE", StrCat("/transactions/", name))).status, 204);
  EXPECT_THAT(first.Commit().body, HasSubstr("was rolled back"));
  cluster_.Isolate(NodeId{3});
  EXPECT_THAT(Call(RequestTo("GET", "/transactions")).body, HasSubstr("\"unreachable\": [3]"));
}

TEST_F(OpenTransactionsTest, StoppingNodeWaitsForItsTransactions) {
  const TransactionClient quick(cluster_, kHome), slow(cluster_, kHome);
  quick.Update(kInsert);
  bool stopped = false;
  cluster_.world().Schedule(
      Duration(0), sim::EventKind::kPost, cluster_.world().index_of(kHome), 0,
      [&] { cluster_.node(kHome)->Drain(seconds(5), [&] { stopped = true; }); });
  cluster_.world().RunFor(seconds(8));
  EXPECT_FALSE(stopped);
  EXPECT_EQ(TransactionClient(cluster_, kHome).begun().status, 503);
  EXPECT_EQ(quick.Via(kOther).Commit().status, 200);
  EXPECT_TRUE(cluster_.world().RunUntilTrue([&] { return stopped; }, seconds(10)));
}

TEST_F(OpenTransactionsTest, ErasureEndsTransactionsAndRemovesQuotedTerms) {
  const TransactionClient open(cluster_, kHome), conflicted(cluster_, kHome);
  conflicted.Select(kCount);
  conflicted.Update(kInsert);
  cluster_.Update(kOther, "INSERT DATA { <urn:b> <urn:p> 'secret' }").IgnoreError();
  EXPECT_THAT(conflicted.Commit().body, HasSubstr("secret"));
  open.Update("INSERT DATA { <urn:c> <urn:p> 'secret' }");
  cluster_.Update(kOther, "DELETE DATA { <urn:b> <urn:p> 'secret' }").IgnoreError();
  ASSERT_EQ(Call(RequestTo("POST", "/compact?erase=true")).status, 200);
  cluster_.world().RunFor(seconds(30));
  EXPECT_THAT(open.Commit().body, HasSubstr("has erased deleted data"));
  const http::Response again = conflicted.Commit();
  EXPECT_EQ(again.status, 409);
  EXPECT_THAT(again.body, testing::Not(HasSubstr("secret")));
}

TEST_F_IN(kOneShardVariant, OpenTransactionsTest, NodeRefusesTooManyTransactions) {
  for (int i = 0; i < 4096; ++i) ASSERT_EQ(Call(RequestTo("POST", "/transactions")).status, 201);
  const http::Response refused = Call(RequestTo("POST", "/transactions"));
  EXPECT_EQ(refused.status, 429);
  EXPECT_THAT(refused.body, HasSubstr("max-transactions"));
  EXPECT_EQ(TransactionClient(cluster_, kHome).begun().status, 201);
}

class TransactionRightsTest : public OpenTransactionsTest {
 protected:
  TransactionRightsTest()
      : OpenTransactionsTest([](NodeId, NodeOptions* options) {
          options->auth_required = true;
          options->logins.first_admin_token = kTestAdminToken;
        }) {}
  void SetUp() override {
    OpenTransactionsTest::SetUp();
    ASSERT_EQ(AddTestUser(cluster_, "root", "admin"), 201);
    ASSERT_EQ(AddTestUser(cluster_, "ann", "writer"), 201);
  }
  void Grant(std::string text) {
    ASSERT_EQ(Call(RequestTo("POST", "/users/ann/grants", std::move(text)), LoginOf("root")).status,
              200);
  }
};

TEST_F(TransactionRightsTest, OnlyTheOwnerUsesATransaction) {
  const TransactionClient transaction =
      TransactionClient(cluster_, kHome, "", LoginOf("ann")).Via(kOther);
  const TransactionClient of_root(cluster_, kHome, "", LoginOf("root"));
  EXPECT_EQ(transaction.With(LoginOf("root")).Update(kInsert).status, 403);
  EXPECT_EQ(transaction.With(LoginOf("root")).Commit().status, 403);
  EXPECT_EQ(transaction.With(LoginOf("nobody")).Update(kInsert).status, 401);
  EXPECT_EQ(transaction.Update(kInsert).status, 204);
  EXPECT_THAT(Call(RequestTo("GET", "/transactions"), LoginOf("ann")).body,
              HasSubstr("\"open\": 1"));
  EXPECT_THAT(Call(RequestTo("GET", "/transactions"), LoginOf("root")).body,
              HasSubstr("\"open\": 2"));
  const auto by_name = [](const std::string& id) {
    return RequestTo("DELETE", StrCat("/transactions/", id.substr(0, id.rfind('-'))));
  };
  EXPECT_EQ(Call(by_name(of_root.id()), LoginOf("ann")).status, 403);
  EXPECT_EQ(Call(by_name(transaction.id()), LoginOf("root")).status, 204);
  EXPECT_EQ(transaction.Commit().status, 410);
}

TEST_F(TransactionRightsTest, HiddenGraphsStayHidden) {
  Grant("deny read graph urn:hidden");
  const TransactionClient transaction =
      TransactionClient(cluster_, kHome, "", LoginOf("ann")).Via(kOther);
  EXPECT_EQ(transaction.Update("INSERT DATA { GRAPH <urn:hidden> { <urn:a> <urn:p> 1 } }").status,
            204);
  EXPECT_EQ(transaction.Select("SELECT * { GRAPH ?g { ?s ?p ?o } }"), "");
  Call(SimCluster::UpdateRequest("INSERT DATA { GRAPH <urn:hidden> { <urn:b> <urn:p> 2 } }"),
       LoginOf("root"));
  const http::Response done = transaction.Commit();
  EXPECT_EQ(done.status, 200) << done.body;
  EXPECT_THAT(done.body, testing::Not(HasSubstr("inserted")));
}

TEST_F(TransactionRightsTest, ChangedRightToReadAbortsTheCommit) {
  const TransactionClient transaction(cluster_, kHome, "", LoginOf("ann"));
  EXPECT_EQ(transaction.Select("SELECT ?o { GRAPH <urn:g> { ?s ?p ?o } }"), "");
  EXPECT_EQ(transaction.Update(kInsert).status, 204);
  Grant("deny read graph urn:g");
  const http::Response done = transaction.Commit();
  EXPECT_EQ(Outcome(done), "409 none");
  EXPECT_THAT(done.body, HasSubstr("rights to read have changed"));
}

TEST_F(TransactionRightsTest, RightsAreJudgedAtEachRequest) {
  const TransactionClient transaction(cluster_, kHome, "", LoginOf("ann"));
  transaction.Update("INSERT DATA { GRAPH <urn:g> { <urn:a> <urn:p> 1 } }");
  const char* const in_graph = "SELECT ?o { GRAPH <urn:g> { ?s ?p ?o } }";
  EXPECT_EQ(transaction.Select(in_graph), "1");
  Grant("deny read,insert graph urn:g");
  EXPECT_EQ(transaction.Select(in_graph), "");
  EXPECT_EQ(transaction.Update("INSERT DATA { GRAPH <urn:g> { <urn:a> <urn:p> 2 } }").status, 403);
  EXPECT_EQ(Outcome(transaction.Commit()), "403 none");
}

}  // namespace
}  // namespace quadraft::node
