// Restores a drawn history of updates and erasures to drawn moments, in every way that there is.
// QUADRAFT_ERASE_SEEDS=N runs N histories instead of one.
//
// Every quad of a person has that person's tag somewhere in its text. So the expected quads follow
// from a search for tags, which shares no code with the erasure.
#include <gtest/gtest.h>

#include <cstdlib>
#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "node/testing/elastic_cluster.h"
#include "node/testing/erased_restores.h"
#include "node/testing/saga_bed.h"
#include "store/testing/file_search.h"

namespace quadraft::node {
namespace {

constexpr uint64_t kPersons = 5;
constexpr int kIncrements = 4, kStepsPerIncrement = 7, kMomentsPerIncrement = 3;

std::string TagOfPerson(uint64_t person) { return StrCat("person", person, "tag"); }

bool AnyLineHas(const QuadLines& lines, std::string_view tag) {
  return std::ranges::any_of(
      lines, [tag](const std::string& line) { return line.find(tag) != std::string::npos; });
}

class ErasedHistory {
 public:
  explicit ErasedHistory(uint64_t seed)
      : random_(seed, "erased history"), cluster_(seed, {.nodes = 3, .shards = 2}) {}

  void Write() {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    // This gives the cluster its id, without which every backup is full.
    ASSERT_EQ(bed_.Ask("POST", "/upgrade").status, 200);
    std::string first = ":other :note 'a text that stays' . ";
    for (uint64_t person = 0; person < kPersons; ++person) first += NewQuadsOf(person);
    Note(bed_.Update(StrCat("INSERT DATA { ", first, " }")));
    ASSERT_EQ(ExtendChain(bed_, &chain_), OkStatus());
    for (int increment = 0; increment < kIncrements; ++increment) {
      const uint64_t since = chain_.back().progress.stream.index.value();
      const uint64_t erases_at = random_.Below(kStepsPerIncrement);
      for (uint64_t step = 0; step < kStepsPerIncrement; ++step) Step(step == erases_at);
      ASSERT_EQ(ExtendChain(bed_, &chain_), OkStatus());
      DrawMoments(since);
      if (increment == 0) cluster_.Split(bed_.node, cluster_.directory().shards.front().id);
      ASSERT_TRUE(cluster_.WaitUntilSettled());
      if (increment != 1) continue;
      // No moment inside the increment that spans a compaction can be restored.
      ASSERT_EQ(bed_.Compact(), "done");
      ASSERT_EQ(ExtendChain(bed_, &chain_), OkStatus());
    }
    options_.newest = bed_.List();
    ASSERT_EQ(options_.newest.size(), erasures_.size());
  }

  void CheckRestores() {
    uint32_t shards = 1;
    for (const auto& [at, links] : moments_) {
      SCOPED_TRACE(StrCat("moment ", at));
      const ErasedChain chain(chain_.begin(), chain_.begin() + links);
      sim::ScratchEnv folder(at);
      shards = 4 - shards;
      const auto written = RestoreErasedFolder(folder, chain, at, options_, shards);
      const auto streamed = RestoreErasedStream(chain, at, options_);
      ASSERT_EQ(written.status(), OkStatus());
      ASSERT_EQ(streamed.status(), OkStatus());
      const QuadLines expected = ExpectedAt(at);
      EXPECT_EQ(written->Lines(), expected);
      EXPECT_EQ(streamed->quads, written->quads);
      // Each erasure has its entry, and the mark that its traces are gone.
      EXPECT_EQ(written->Lines(/*internal=*/true).size(), 2 * erasures_.size());
      CheckTexts(folder.disk(), streamed->sent, expected);
    }
  }

 private:
  std::string NewQuadsOf(uint64_t person) {
    const std::string tag = TagOfPerson(person), iri = ":" + tag;
    const std::string text = StrCat("'note ", ++notes_, " on ", tag, "'");
    switch (random_.Below(5)) {
      case 0:
        return StrCat(iri, " :knows :", TagOfPerson(random_.Below(kPersons)), " . ");
      case 1:
        return StrCat(":other :says <<( :other :says <<( ", iri, " :note ", text, " )>> )>> . ");
      case 2:
        return StrCat("GRAPH ", iri, " { :other :note ", text, " } ");
      default:
        return StrCat(iri, " :home [ ", iri, "-part [ :note ", text, " ] ] . ");
    }
  }

  void Step(bool erases) {
    const uint64_t person = random_.Below(kPersons);
    const std::string tag = TagOfPerson(person);
    if (erases) {
      const uint64_t at =
          Note(bed_.Erase(StrCat(random_.Below(3) == 0 ? "graph" : "subject", "=urn:", tag)));
      erasures_[at] = tag;
      EXPECT_FALSE(AnyLineHas(states_[at], tag));
    } else if (random_.Below(4) == 0) {
      // The person moves, so older backups have blank nodes that no erasure will list.
      Note(bed_.Update(StrCat("DELETE WHERE { :", tag, " :home ?a . ?a ?p ?b . ?b :note ?text }")));
    } else {
      Note(bed_.Update(StrCat("INSERT DATA { ", NewQuadsOf(person), ":other :n ", notes_, " }")));
    }
  }

  uint64_t Note(const http::Response& response) {
    EXPECT_EQ(response.status, 200) << response.body;
    const uint64_t at =
        std::strtoull(PrivacyBed::Field(response, "log_index").c_str(), nullptr, 10);
    // An update that changes nothing may have no timestamp of its own.
    if (states_.empty() || at > states_.rbegin()->first) states_[at] = bed_.Quads();
    return at;
  }

  // The moments just before and at an erasure are the hardest, so they are always among them.
  void DrawMoments(uint64_t since) {
    const uint64_t until = chain_.back().progress.stream.index.value();
    const auto links = static_cast<ptrdiff_t>(chain_.size());
    moments_[erasures_.rbegin()->first] = moments_[erasures_.rbegin()->first - 1] = links;
    for (int i = 2; i < kMomentsPerIncrement; ++i)
      moments_[since + 1 + random_.Below(until - since)] = links;
  }

  QuadLines ExpectedAt(uint64_t at) const {
    QuadLines lines = std::prev(states_.upper_bound(at))->second;
    for (auto later = erasures_.upper_bound(at); later != erasures_.end(); ++later) {
      std::erase_if(lines,
                    [&](const std::string& line) { return AnyLineHas({line}, later->second); });
    }
    return lines;
  }

  void CheckTexts(Disk& folder, const std::string& sent, const QuadLines& expected) const {
    EXPECT_FALSE(store::SearchFiles(folder, "a text that stays")->empty());
    for (const auto& [at, tag] : erasures_) {
      if (AnyLineHas(expected, tag)) continue;
      const auto found = store::SearchFiles(folder, tag);
      ASSERT_EQ(found.status(), OkStatus());
      for (const store::Occurrence& one : *found) ADD_FAILURE() << tag << " is in " << one;
      EXPECT_EQ(sent.find(tag), std::string::npos) << tag << " was sent to the cluster";
    }
  }

  Random random_;
  ElasticCluster cluster_;
  PrivacyBed bed_{&cluster_};
  uint64_t notes_ = 0;
  ErasedChain chain_;
  // The keys are timestamps. A moment has the number of links that lead to it.
  std::map<uint64_t, QuadLines> states_;
  std::map<uint64_t, std::string> erasures_;
  std::map<uint64_t, ptrdiff_t> moments_;
  RestoreErasureOptions options_;
};

TEST(EraseRestoreTest, NoMomentBringsErasedTextBack) {
  const char* const wanted = std::getenv("QUADRAFT_ERASE_SEEDS");
  const uint64_t seeds = wanted == nullptr ? 1 : std::strtoull(wanted, nullptr, 10);
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    SCOPED_TRACE(StrCat("seed ", seed));
    ErasedHistory history(seed);
    ASSERT_NO_FATAL_FAILURE(history.Write());
    ASSERT_NO_FATAL_FAILURE(history.CheckRestores());
  }
}

class RestoredLeftoversTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(cluster_.WaitUntilSettled()); }
  // Restores the chain's end in both ways, which must agree. `text` must be gone.
  RestoredContents RestoreWithout(std::string_view text) {
    sim::ScratchEnv folder(1);
    const auto written = RestoreErasedFolder(folder, chain_, UINT64_MAX, options_);
    const auto streamed = RestoreErasedStream(chain_, UINT64_MAX, options_);
    EXPECT_EQ(written.status(), OkStatus());
    EXPECT_EQ(streamed.status(), OkStatus());
    if (!written.ok() || !streamed.ok()) return {};
    EXPECT_EQ(streamed->quads, written->quads);
    const auto found = store::SearchFiles(folder.disk(), text);
    for (const store::Occurrence& one : *found) ADD_FAILURE() << text << " is in " << one;
    EXPECT_EQ(streamed->sent.find(text), std::string::npos);
    return *written;
  }

  ElasticCluster cluster_{1, {.nodes = 3, .shards = 2}, SagaBed::AllowShop};
  PrivacyBed bed_{&cluster_};
  ErasedChain chain_;
  RestoreErasureOptions options_;
};

TEST_F(RestoredLeftoversTest, SagasFeedsSessionsAndRulesLoseTheIri) {
  SagaBed sagas(&cluster_);
  sagas.Define("order", {SagaBed::CallStep("a")});
  sagas.Start("order/ended", R"({"x": "<urn:secret>"})");
  ASSERT_EQ(sagas.Await("order/ended"), "done: a=done");
  sagas.answers["/a"] = SagaBed::kHold;
  sagas.Start("order/named", R"({"x": "<urn:secret>"})");
  sagas.Start("order/other", R"({"x": "<urn:needed>"})");
  ASSERT_TRUE(sagas.AwaitCalls(3));
  ASSERT_LT(bed_.Ask("PUT", "/feeds/f?subj=urn:secret").status, 300);
  ASSERT_EQ(bed_.Ask("PUT", "/expiry?graph=urn:secret&after=1000").status, 200);
  const std::string session = PrivacyBed::Field(bed_.Ask("POST", "/sessions"), "session");
  bed_.headers = {{"quadraft-session", session}, {"quadraft-sequence", "1"}};
  const http::Response failed = bed_.Update("LOAD <urn:secret>");
  ASSERT_NE(failed.body.find("urn:secret"), std::string::npos) << failed.body;
  bed_.headers.clear();
  ASSERT_EQ(ExtendChain(bed_, &chain_), OkStatus());
  ASSERT_EQ(bed_.Erase("subject=urn:secret", "force=true").status, 200);
  options_.newest = bed_.List();
  const QuadLines internal = RestoreWithout("urn:secret").Lines(/*internal=*/true);
  EXPECT_TRUE(AnyLineHas(internal, "urn:needed"));
  EXPECT_TRUE(AnyLineHas(internal, "internal:stuck"));
  EXPECT_FALSE(AnyLineHas(internal, "internal:ended"));
}

TEST_F(RestoredLeftoversTest, TheErasureOfAnExpiredGraphLeavesOtherDatasetsAlone) {
  ASSERT_EQ(bed_.Ask("POST", "/$/datasets?dbName=books").status, 200);
  bed_.headers = {{"quadraft-dataset", "books"}};
  ASSERT_EQ(bed_.Insert("GRAPH :visits { :a :p 'a kept text' } :visits :about :a"), 200);
  bed_.headers.clear();
  ASSERT_EQ(bed_.Insert("GRAPH :visits { :a :p 'an expired text' } :visits :about :a"), 200);
  ASSERT_EQ(ExtendChain(bed_, &chain_), OkStatus());
  ASSERT_EQ(bed_.Ask("PUT", "/expiry?graph=urn:visits&after=1&erase=true").status, 200);
  cluster_.world().RunFor(seconds(10));
  options_.newest = bed_.List();
  ASSERT_EQ(options_.newest.size(), 1u);
  const QuadLines restored = RestoreWithout("an expired text").Lines();
  EXPECT_EQ(restored.size(), 2u);
  for (const std::string& line : restored) EXPECT_NE(line.find("dataset:"), std::string::npos);
}

TEST_F(RestoredLeftoversTest, AnErasureInOneDatasetCoversOnlyThoseOfThatName) {
  ASSERT_EQ(bed_.Ask("POST", "/$/datasets?dbName=books").status, 200);
  bed_.headers = {{"quadraft-dataset", "books"}};
  ASSERT_EQ(bed_.Insert("GRAPH :g { :b :p 'an erased text' } :a :home [ :p 'an erased text' ]"),
            200);
  bed_.headers.clear();
  ASSERT_EQ(bed_.Insert("GRAPH :g { :b :p :c } :a :home :c"), 200);
  ASSERT_EQ(ExtendChain(bed_, &chain_), OkStatus());
  ASSERT_EQ(bed_.Erase("graph=urn:g", "dataset=books").status, 200);
  ASSERT_EQ(bed_.Ask("DELETE", "/$/datasets/books").status, 200);
  ASSERT_EQ(bed_.Ask("POST", "/$/datasets?dbName=books").status, 200);
  ASSERT_EQ(bed_.Erase("subject=urn:a", "dataset=books").status, 200);
  options_.newest = bed_.List();
  EXPECT_EQ(RestoreWithout("an erased text").Lines(), bed_.Quads());
  EXPECT_EQ(bed_.Quads().size(), 2u);
}

TEST_F(RestoredLeftoversTest, ACopyLosesWhatWasEverErasedUnderItsName) {
  ASSERT_EQ(bed_.Ask("POST", "/$/datasets?dbName=copy").status, 200);
  ASSERT_EQ(bed_.Insert(":early :p 1 . :late :p 2 . :kept :p 3"), 200);
  bed_.headers = {{"quadraft-dataset", "copy"}};
  ASSERT_EQ(bed_.Insert(":early :p 1 . :late :p 2"), 200);
  bed_.headers.clear();
  ASSERT_EQ(bed_.Erase("subject=urn:early", "dataset=copy").status, 200);
  ASSERT_EQ(ExtendChain(bed_, &chain_), OkStatus());
  ASSERT_EQ(bed_.Erase("subject=urn:late", "dataset=copy").status, 200);
  options_.newest = bed_.List();
  options_.copied = {.name = "ds", .new_name = "copy"};

  sim::ScratchEnv scratch(1);
  const auto restore = RestoreBackupChain(scratch, chain_);
  ASSERT_EQ(restore.status(), OkStatus());
  const auto restored =
      RunRestoreTask(ApplyErasures(scratch, **restore, options_), scratch, scratch);
  ASSERT_EQ(restored.status(), OkStatus());
  EXPECT_EQ((*restore)->state().quad_count(), 1u);
  EXPECT_EQ(restored->erasures.erasures, 1u);
  EXPECT_EQ(restored->erasures.earlier_in_copies, 1u);
}

TEST_F(RestoredLeftoversTest, ExpiredGraphsAreLeftOutUnlessTheOperatorKeepsThem) {
  ASSERT_EQ(bed_.Insert("GRAPH :due { :a :p 'an expired text' } GRAPH :later { :a :p 1 }"), 200);
  ASSERT_EQ(bed_.Ask("PUT", "/expiry?graph=urn:due&after=1000").status, 200);
  ASSERT_EQ(bed_.Ask("PUT", "/expiry?graph=urn:later&after=9000").status, 200);
  ASSERT_EQ(ExtendChain(bed_, &chain_), OkStatus());
  options_.now = {(chain_.back().progress.stream.unix_ms + 2'000'000) * 1000};
  const RestoredContents dropped = RestoreWithout("an expired text");
  EXPECT_EQ(dropped.Lines().size(), 1u);
  EXPECT_EQ(dropped.Lines(/*internal=*/true).size(), 2u);
  options_.keep_expired = true;
  const RestoredContents kept = RestoreWithout("7:urn:due");
  EXPECT_EQ(kept.Lines().size(), 2u);
  EXPECT_EQ(kept.Lines(/*internal=*/true).size(), 1u);
}

TEST_F(RestoredLeftoversTest, AnExpiredGraphOfAFurtherDatasetIsLeftOutThereAlone) {
  ASSERT_EQ(bed_.Ask("POST", "/$/datasets?dbName=books").status, 200);
  ASSERT_EQ(bed_.Insert("GRAPH :due { :a :p 1 }"), 200);
  bed_.headers = {{"quadraft-dataset", "books"}};
  ASSERT_EQ(bed_.Insert("GRAPH :due { :a :p 'an expired text' }"), 200);
  ASSERT_EQ(bed_.Ask("PUT", "/expiry?graph=urn:due&after=1000").status, 200);
  bed_.headers.clear();
  ASSERT_EQ(ExtendChain(bed_, &chain_), OkStatus());
  options_.now = {(chain_.back().progress.stream.unix_ms + 2'000'000) * 1000};
  EXPECT_EQ(RestoreWithout("an expired text").Lines(), bed_.Quads());
}

}  // namespace
}  // namespace quadraft::node
