// The fixture of the tests in which sagas and triggers meet other features.
#ifndef QUADRAFT_NODE_TESTING_SAGA_FEATURES_H_
#define QUADRAFT_NODE_TESTING_SAGA_FEATURES_H_

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "node/testing/saga_bed.h"
#include "store/testing/file_search.h"

namespace quadraft::node {

class SagaFeaturesTest : public testing::Test {
 protected:
  void Begin(const SimCluster::Configure& more = {}) {
    cluster_ = std::make_unique<SimCluster>(1, 3, sim::WorldOptions{}, 0,
                                            [more](NodeId id, NodeOptions* options) {
                                              SagaBed::AllowShop(id, options);
                                              if (more) more(id, options);
                                            });
    bed_ = std::make_unique<SagaBed>(cluster_.get());
    ASSERT_TRUE(cluster_->WaitForLeader());
    cluster_->world().RunFor(seconds(1));
  }
  void BeginWithLogins() {
    Begin([](NodeId, NodeOptions* options) {
      options->state.retention = options->state.retention_of_few = 2;
      options->state.index.recent_rows_max = 8;
      options->auth_required = true;
      options->logins.first_admin_token = "qr_first-admin_0123";
      options->audit.of = AuditTrailOptions::Of::kChanges;
    });
    bed_->headers = {{"authorization", "Bearer qr_first-admin_0123"}};
    ASSERT_EQ(SetRole("root", "admin"), 201);
    LogIn("root");
    ASSERT_EQ(SetRole("alice", "writer"), 201);
    ASSERT_EQ(SetRole("bob", "writer"), 201);
  }
  int SetRole(std::string_view user, std::string_view role) {
    return bed_
        ->Ask("PUT", StrCat("/users/", user),
              StrCat(R"({"password": "correct horse", "role": ")", role, "\"}"))
        .status;
  }
  void LogIn(std::string_view user) {
    bed_->headers = {
        {"authorization", "Basic " + absl::Base64Escape(StrCat(user, ":correct horse"))}};
  }
  void Update(std::string text) {
    http::Request request = SimCluster::UpdateRequest(std::move(text));
    request.headers.insert(request.headers.end(), bed_->headers.begin(), bed_->headers.end());
    ASSERT_EQ(cluster_->Call(bed_->node, std::move(request))->status, 200);
  }
  // Defines the saga NAME, which marks the subject with <urn:NAME>.
  void DefineMarking(std::string_view name) {
    ASSERT_EQ(
        bed_->Define(name, {StrCat(R"({"name": "mark", "do": {"update": "INSERT { $subject <urn:)",
                                   name, R"(> [] } WHERE {}"}})")}),
        201);
  }
  int CreateTrigger(std::string_view saga, std::string_view predicate) {
    return bed_
        ->Ask("PUT", StrCat("/triggers/on-", predicate),
              StrCat(R"({"saga": ")", saga, R"(", "predicate": "<urn:)", predicate, ">\"}"))
        .status;
  }
  bool TriggerIs(std::string_view state) {
    return bed_->Ask("GET", "/triggers").body.find(StrCat(R"("state": ")", state)) !=
           std::string::npos;
  }
  void ExpectMarks(std::string_view name, int count) {
    EXPECT_TRUE(bed_->Eventually([&] { return bed_->Marks(name) >= count; }));
    cluster_->world().RunFor(milliseconds(500));
    EXPECT_EQ(bed_->Marks(name), count);
  }
  // Makes the replicas drop the versions that nothing holds.
  void Churn() {
    std::string quads;
    for (int i = 0; i < 20; ++i) StrAppend(&quads, "<urn:s", i, "> <urn:churn> 1 . ");
    for (int i = 0; i < 12; ++i)
      Update(StrCat(i % 2 == 0 ? "INSERT" : "DELETE", " DATA { ", quads, "}"));
    bed_->Ask("POST", "/compact");
    EXPECT_TRUE(bed_->Eventually(
        [&] { return bed_->Ask("GET", "/compact").body.starts_with(R"({"state": "done")"); }));
  }
  // Returns the report of an erasure that has ended.
  std::string Erase(std::string_view more) {
    std::string report = bed_->Ask("POST", StrCat("/compact?erase=true", more)).body;
    bed_->Eventually(
        [&] {
          return !(report = bed_->Ask("GET", "/compact").body).starts_with(R"({"state": "run)");
        },
        seconds(100));
    return report;
  }
  size_t Occurrences(std::string_view text) {
    size_t count = 0;
    for (const NodeId id : cluster_->all_nodes())
      count += store::SearchFiles(cluster_->process(id).disk(), text).value().size();
    return count;
  }

  std::unique_ptr<SimCluster> cluster_;
  std::unique_ptr<SagaBed> bed_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_SAGA_FEATURES_H_
