// Optimistic commits on all routes. The test sends them as a further node would.
#include "node/update/optimistic_commit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/rdf/internal_graph.h"
#include "node/base/service.h"
#include "node/testing/sim_cluster.h"
#include "node/txn/changes.h"
#include "node/update/mergeable_graphs.h"
#include "node/update/prepared_commit.h"
#include "node/update/update_dialect.h"

namespace quadraft::node {
namespace {

using rdf::Term;
using ::testing::HasSubstr;

class OptimisticCommitTest : public testing::Test {
 protected:
  using Peer = sim::ProgramOf<RpcEndpoint>;

  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitForLeader());
    const auto finalized = [this] {
      return cluster_.node(NodeId{1})->shards().system().formats() >= kFormatsWithApplications;
    };
    ASSERT_TRUE(cluster_.world().RunUntilTrue(finalized, seconds(10)));
    peer_ = &cluster_.world().AddProcess(NodeId{900}, "peer", [this](Env& env) {
      return std::make_unique<Peer>(env, cluster_.all_nodes());
    });
    peer_->Start();
  }

  static rdf::Quad Fact(const char* subject, const char* object,
                        Term graph = Term::DefaultGraph()) {
    return {Term::Iri(subject), Term::Iri("urn:p"), Term::Iri(object), std::move(graph)};
  }
  static proto::MutationRequest Text(const char* text) {
    proto::MutationRequest request;
    request.set_update(text);
    return request;
  }
  // Returns a snapshot after the update. Later updates may share the update's own timestamp until
  // a read has closed that.
  Timestamp Update(const char* text) {
    const http::Response response = cluster_.Update(NodeId{1}, text).value();
    EXPECT_EQ(response.status, 200) << response.body;
    const http::Response read =
        cluster_.Call(NodeId{1}, {.method = "GET", .path = "/store"}).value();
    return Timestamp(std::stoull(std::string(http::Find(read.headers, "quadraft-timestamp"))));
  }
  StatusOr<proto::MutationResponse> Commit(const OptimisticCommit& commit) {
    proto::MutationRequest request = MutationOf(commit);
    request.set_timeout_ms(5000);
    std::optional<StatusOr<std::string>> answer;
    static_cast<Peer*>(peer_->program())
        ->value.Call(cluster_.leader().value(), RpcMethod::kMutateOptimistic,
                     request.SerializeAsString(), seconds(6),
                     [&answer](StatusOr<std::string> got) { answer = std::move(got); });
    EXPECT_TRUE(cluster_.world().RunUntilTrue([&] { return answer.has_value(); }, seconds(10)));
    QR_RETURN_IF_ERROR(answer.value().status());
    proto::MutationResponse response;
    EXPECT_TRUE(response.ParseFromString(**answer));
    return response;
  }
  std::string Objects(const char* subject) {
    return cluster_.Select(NodeId{1}, StrCat("SELECT ?o { <", subject, "> ?p ?o } ORDER BY ?o"));
  }

  SimCluster cluster_{1};
  sim::Process* peer_ = nullptr;
};

TEST_F(OptimisticCommitTest, ValuesWithOnlyTheReleasedFieldsWork) {
  const OptimisticCommit commit{.by_cluster = true, .without_dots = true};
  EXPECT_EQ(OptimisticCommitOf(MutationOf(commit)).value().origin(), Origin::kLeavingSite);
  const std::string iri = "urn:quadraft:merge:stock";
  const MergeableGraph graph{merge::Definition::Make(iri, merge::Policies()).value()};
  EXPECT_EQ(graph.iri(), iri);
  EXPECT_EQ(MergeableGraphs::Removal(graph).front().name, "merge/graph/" + merge::GraphIdOf(iri));
}

TEST_F(OptimisticCommitTest, StaysOutOfTheSuccessorOfItsDataset) {
  const http::Request create{.method = "POST", .path = "/$/datasets", .query = "dbName=b"};
  const txn::RecordTable& records = cluster_.node(NodeId{1})->shards().system().state().records();
  ASSERT_EQ(cluster_.Call(NodeId{1}, create).value().status, 200);
  OptimisticCommit commit{.dataset_id = FindDataset(records, "b").value().id};
  commit.internal_writes.inserts = {
      Fact("urn:a", "urn:1", rdf::InternalGraphIn(commit.dataset_id, "sagas"))};
  EXPECT_TRUE(Commit(commit).ok());
  ASSERT_LT(cluster_.Call(NodeId{1}, {.method = "DELETE", .path = "/$/datasets/b"})->status, 300);
  ASSERT_EQ(cluster_.Call(NodeId{1}, create).value().status, 200);
  cluster_.world().RunFor(seconds(1));
  EXPECT_EQ(Commit(commit).status(), DatasetWasDropped());

  // A user's commit names the dataset, and that name now leads to the successor.
  const RequestScope before(AllRightsIn(commit.dataset_id), InDataset(nullptr, "b"));
  const auto request = std::make_shared<const proto::MutationRequest>(MutationIn(before, {}));
  const auto prepared = std::make_shared<PreparedCommit>();
  prepared->commit = OptimisticCommitOf(*request).value();
  const Change change{.request = request, .optimistic = prepared};
  EXPECT_FALSE(HasLostItsDataset(change, before, records));
  const RequestScope now = RequestScope::OfCluster(FindDataset(records, "b").value().id);
  EXPECT_TRUE(HasLostItsDataset(change, now, records));
}

TEST_F(OptimisticCommitTest, FailsOnlyIfAReadQuadDiffers) {
  // One subject lies in one shard, and these lie in several.
  for (const std::vector<const char*>& written :
       {std::vector{"urn:a"}, std::vector{"urn:b", "urn:c", "urn:d", "urn:e"}}) {
    OptimisticCommit commit{.snapshot = Update("DROP ALL; INSERT DATA { <urn:a> <urn:p> <urn:1> }"),
                            .reads = {{.subject = Term::Iri("urn:a")}}};
    for (const char* subject : written) commit.writes.inserts.push_back(Fact(subject, "urn:new"));
    Update("INSERT DATA { <urn:a> <urn:p> <urn:2> . <urn:other> <urn:p> <urn:2> }");

    const Status refused = Commit(commit).status();
    EXPECT_TRUE(IsChangedRead(refused)) << refused;
    EXPECT_THAT(Message(refused), HasSubstr("inserted <urn:a> <urn:p> <urn:2>"));
    EXPECT_THAT(Objects(written.back()), testing::Not(HasSubstr("urn:new")));

    const Timestamp undone = Update("DELETE DATA { <urn:a> <urn:p> <urn:2> }");
    const auto done = Commit(commit);
    ASSERT_TRUE(done.ok()) << done.status();
    EXPECT_EQ(done->inserted(), written.size());
    EXPECT_GT(done->log_index(), undone.value());
    EXPECT_THAT(Objects(written.back()), HasSubstr("urn:new"));
  }
}

TEST_F(OptimisticCommitTest, TailSeesTheWritesAndThePresentData) {
  OptimisticCommit commit{.snapshot = Update("INSERT DATA { <urn:a> <urn:p> <urn:1> }")};
  Update("INSERT DATA { <urn:a> <urn:p> <urn:2> }");
  commit.writes = {.deletes = {Fact("urn:a", "urn:1")}, .inserts = {Fact("urn:a", "urn:3")}};
  commit.tail = {Text("INSERT { ?to <urn:p> ?o } WHERE { <urn:a> <urn:p> ?o }"),
                 Text("INSERT { <urn:c> <urn:p> ?o } WHERE { <urn:b> <urn:p> ?o }")};
  *commit.tail[0].mutable_dialect() = EncodeDialect({.bindings = {{"to", Term::Iri("urn:b")}}});
  const auto done = Commit(commit);
  ASSERT_TRUE(done.ok()) << done.status();
  EXPECT_EQ(done->inserted(), 5u);
  EXPECT_EQ(done->deleted(), 1u);
  EXPECT_EQ(Objects("urn:c"), Objects("urn:a"));
}

TEST_F(OptimisticCommitTest, RequirementIsJudgedAfterTheReads) {
  OptimisticCommit commit{.snapshot = Update("INSERT DATA { <urn:a> <urn:p> <urn:1> }"),
                          .reads = {{.subject = Term::Iri("urn:a")}},
                          .requirement = Text("ASK { <urn:b> <urn:p> <urn:1> }"),
                          .tail = {Text("INSERT DATA { <urn:c> <urn:p> <urn:1> }")}};
  EXPECT_TRUE(IsUnmetRequirement(Commit(commit).status()));
  const Timestamp changed = Update("INSERT DATA { <urn:a> <urn:p> <urn:2> }");
  EXPECT_TRUE(IsChangedRead(Commit(commit).status()));
  commit.snapshot = changed;
  Update("INSERT DATA { <urn:b> <urn:p> <urn:1> }");
  EXPECT_EQ(Commit(commit).value().inserted(), 1u);
}

TEST_F(OptimisticCommitTest, InternalWritesAreValidatedAndNotCounted) {
  const Term graph = rdf::InternalGraph("test");
  OptimisticCommit commit{.snapshot = Update("INSERT DATA { <urn:a> <urn:p> <urn:1> }"),
                          .reads = {{.subject = Term::Iri("urn:state"), .graph = graph}}};
  commit.internal_writes.inserts = {Fact("urn:state", "urn:1", graph)};
  commit.writes.inserts = {Fact("urn:a", "urn:2"), Fact("urn:b", "urn:2")};
  const auto done = Commit(commit);
  ASSERT_TRUE(done.ok()) << done.status();
  EXPECT_EQ(done->inserted(), 2u);
  EXPECT_TRUE(IsChangedRead(Commit(commit).status()));
  commit.snapshot = Timestamp(done->log_index());
  commit.writes = {};
  EXPECT_EQ(Commit(commit).value().inserted(), 0u);
}

TEST_F(OptimisticCommitTest, ClientsCannotInsertIntoReservedGraphs) {
  const std::string graph = StrCat("<", rdf::kInternalPrefix, "x>");
  const auto store = [](std::string query, std::string type, std::string body) {
    return http::Request{.method = "POST",
                         .path = "/store",
                         .query = std::move(query),
                         .headers = {{"content-type", std::move(type)}},
                         .body = std::move(body)};
  };
  txn::WriteSet loaded;
  loaded.inserts = {Fact("urn:a", "urn:1", Term::Iri(StrCat(rdf::kInternalPrefix, "x")))};
  Update("INSERT DATA { <urn:a> <urn:p> 1 }");
  for (const http::Request& request :
       {SimCluster::UpdateRequest(StrCat("INSERT DATA { GRAPH ", graph, " { <urn:a> <urn:p> 1 }}")),
        SimCluster::UpdateRequest(StrCat("COPY DEFAULT TO ", graph)),
        store(StrCat("graph=", rdf::kInternalPrefix, "x"), "text/turtle", "<urn:a> <urn:p> 1 ."),
        store("", std::string(sparql::kWriteSetMediaType), txn::EncodeWriteSet(loaded))}) {
    const http::Response response = cluster_.Call(NodeId{1}, request).value();
    EXPECT_EQ(response.status, 400) << request.body;
    EXPECT_THAT(response.body, HasSubstr("reserved"));
  }
}

}  // namespace
}  // namespace quadraft::node
