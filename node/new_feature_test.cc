// A feature that exists only here gets datasets, backups, erasure, audit and OpenAPI from what it
// declares. A client leaves a note in a record, and a job files it in an internal graph.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "node/api/call.h"
#include "node/cluster/leader_job.h"
#include "node/feature/catalog.h"
#include "node/feature/feature.h"
#include "node/feature/internal_quads.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/erased_restores.h"
#include "node/testing/feature_pairs.h"
#include "store/testing/file_search.h"

namespace quadraft::node {
namespace {

rdf::Quad QuadOfNote(std::string_view key) {
  const auto [dataset, name] = rdf::SplitDatasetKey(key);
  return {rdf::Term::Iri(StrCat("urn:", name)), rdf::Term::Iri("urn:is"),
          rdf::Term::Iri("urn:noted"), rdf::InternalGraphIn(dataset, "notes")};
}

struct Notebook {
  explicit Notebook(const FeatureContext& node) : context(node), quads(node) {
    node.jobs.Add({.name = "notes",
                   .what = "files notes",
                   .work = [this] { return Unfiled(); },
                   .step = [this](JobRun& run) { return File(run.key()); }});
  }
  std::vector<JobWork> Unfiled() const {
    std::vector<JobWork> work;
    VisitRecords(context.records(), "note/", [&work](std::string_view key, const auto& state) {
      if (state == "new") work.push_back({std::string(key)});
    });
    return work;
  }
  Task<StatusOr<Duration>> File(std::string key) const {
    OptimisticCommit commit;
    commit.internal_writes.inserts.push_back(QuadOfNote(key));
    QR_CO_RETURN_IF_ERROR((co_await quads.Commit(commit)).status());
    QR_CO_RETURN_IF_ERROR(co_await SetRecord(context, "note/" + key, "filed"));
    co_return kUntilWoken;
  }

  const FeatureContext& context;
  const InternalQuads quads;
};

HttpAnswer LeaveNote(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, call.DatasetId());
  const std::string name = "note/" + rdf::KeyInDataset(dataset, call.segment());
  co_return NoContent(co_await SetRecord(call.Get<Notebook>().context, name, "new"));
}

HttpAnswer ShowNote(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, call.DatasetId());
  const rdf::Quad note = QuadOfNote(rdf::KeyInDataset(dataset, call.segment()));
  const txn::ReadPattern pattern{.subject = note.subject, .graph = note.graph};
  QR_CO_ASSIGN_OR_RETURN(const auto found, co_await call.Get<Notebook>().quads.ReadNow(pattern, 1));
  co_return NoContent(found.empty() ? NotFound("there is no such note") : OkStatus());
}

constexpr Path kNotePaths[] = {
    Spec("/notes/NAME", auth::kSee, auth::kAdmin, "Shows or leaves a note.",
         {OnGet(ShowNote).Returns("Done 404"), OnPut(LeaveNote).Returns("Done")})};
constexpr openapi::Placeholder kNotePlaceholders[] = {{"notes", "The name of the note."}};
constexpr StateKind kNoteState[] = {
    StateKind::Record("note/", StateKind::kUnaffected, StateKind::kAnyRestore, StateKind::kDataset,
                      Holder::kAdministrator),
    StateKind::Graph("notes", StateKind::kDataset, Holder::kPlainQuads)};

ApiPart NotesApi() {
  return {.paths = kNotePaths, .placeholders = kNotePlaceholders, .scope = DatasetScope::kOne};
}
constexpr Feature kNotesFeature = {
    .install = [](const FeatureContext& node) { node.services.Add<Notebook>(node); },
    .state = kNoteState,
    .api = NotesApi};

void WithNotes(NodeId, NodeOptions* options) {
  options->further_features = {&kNotesFeature};
  options->audit.of = AuditTrailOptions::Of::kChanges;
}

class NewFeatureTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    ASSERT_TRUE(Says(bed_.Ask("POST", "/upgrade"), 200));
    ASSERT_TRUE(Says(bed_.Ask("POST", "/$/datasets?dbName=books"), 200));
    for (const char* path : {"/notes/a", "/books/notes/a", "/books/notes/b"})
      ASSERT_TRUE(Says(bed_.Ask("PUT", path), 204));
    cluster_.world().RunFor(seconds(3));
  }
  ErasedChain Backup() {
    ErasedChain chain;
    EXPECT_EQ(ExtendChain(bed_, &chain), OkStatus());
    return chain;
  }
  std::string Restore(const ErasedChain& backup) {
    const RestoreErasureOptions options{.newest = bed_.List(),
                                        .further_features = {&kNotesFeature}};
    const RestoredContents restored = RestoreErasedStream(backup, UINT64_MAX, options).value();
    const auto is_note = [](const rdf::Quad& quad) { return quad.object.value == "urn:noted"; };
    int records = 0;
    for (size_t at = 0; (at = restored.sent.find("filed", at + 1)) != std::string::npos;) ++records;
    return StrCat(records, " records, ", std::ranges::count_if(restored.quads, is_note), " quads");
  }

  ElasticCluster cluster_{1, {.nodes = 3, .shards = 2}, WithNotes};
  PrivacyBed bed_{&cluster_};
};

TEST_F(NewFeatureTest, StateBelongsToItsDatasetAndIsBackedUp) {
  EXPECT_TRUE(Says(bed_.Ask("GET", "/books/notes/b"), 204));
  EXPECT_TRUE(Says(bed_.Ask("GET", "/notes/b"), 404));
  EXPECT_EQ(Restore(Backup()), "3 records, 3 quads");
  ASSERT_EQ(bed_.Ask("DELETE", "/$/datasets/books").status / 100, 2);
  cluster_.world().RunFor(seconds(10));
  EXPECT_EQ(Restore(Backup()), "1 records, 1 quads");
}

TEST_F(NewFeatureTest, ErasureReachesTheClusterAndAnOlderBackup) {
  const ErasedChain older = Backup();
  ASSERT_TRUE(Says(bed_.Erase("subject=urn:a", "dataset=books"), 200));
  EXPECT_TRUE(Says(bed_.Ask("GET", "/books/notes/a"), 404));
  EXPECT_TRUE(Says(bed_.Ask("GET", "/notes/a"), 204));
  EXPECT_EQ(Restore(older), "3 records, 2 quads");
}

TEST_F(NewFeatureTest, IsDescribedWatchedAndAudited) {
  EXPECT_TRUE(Says(bed_.Ask("GET", "/openapi.json"), 200, "/notes/{name}"));
  EXPECT_TRUE(Says(bed_.Ask("GET", "/notes/a?unknown=1"), 400));
  EXPECT_TRUE(Says(bed_.Ask("GET", "/tasks?jobs=all"), 200, "files notes"));
  const auto files = store::SearchFiles(cluster_.process(bed_.node).disk(), "/notes/b").value();
  ASSERT_FALSE(files.empty());
  EXPECT_TRUE(files[0].path.starts_with("audit/")) << files[0].path;
}

}  // namespace
}  // namespace quadraft::node
