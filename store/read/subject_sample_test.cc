// The samplers over ids that are laid out as dense and as bucketed stores lay them out. In all
// data the first half of the subjects differs from the second.
#include "store/read/subject_sample.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "store/read/characteristic_sets.h"
#include "store/read/quad_sample.h"
#include "store/read/sampled_sets.h"

namespace quadraft::store {
namespace {

using SampleRow = std::array<TermId, 3>;
constexpr TermId kEarly = MakeTermId(IdTag::kIri, 1), kLate = MakeTermId(IdTag::kIri, 2);
constexpr uint64_t kSubjects = 40'000;

// The default graph in the order kGspo, which counts what is read.
class SortedRows : public ReadView {
 public:
  explicit SortedRows(std::vector<SampleRow> rows) : rows_(std::move(rows)) {
    std::sort(rows_.begin(), rows_.end());
  }
  Timestamp timestamp() const override { return Timestamp(1); }
  std::unique_ptr<QuadScan> Scan(const ScanSpec& spec) const override {
    ++scans;
    return std::make_unique<Rows>(this, spec.first_rows);
  }
  StatusOr<uint64_t> EstimateRows(const ScanSpec&) const override { return Internal("estimate"); }
  StatusOr<std::optional<uint64_t>> EstimateDistinct(const ScanSpec&) const override {
    return Internal("estimate");
  }
  StatusOr<std::optional<TermId>> Find(const rdf::Term&) const override {
    return std::optional<TermId>();
  }
  StatusOr<rdf::Term> Lookup(TermId) const override { return Internal("lookup"); }

  mutable size_t scans = 0, rows_read = 0;

 private:
  class Rows : public QuadScan {
   public:
    Rows(const SortedRows* view, size_t first_rows)
        : view_(view), rest_(view->rows_), next_rows_(first_rows) {}
    StatusOr<size_t> Next(ColumnBatch* batch) override {
      const size_t rows = std::min(std::exchange(next_rows_, kBatchRows), rest_.size());
      batch->columns.assign(3, {});
      for (const SampleRow& row : rest_.first(rows)) {
        for (size_t i = 0; i < row.size(); ++i) batch->columns[i].push_back(row[i]);
      }
      rest_ = rest_.subspan(rows);
      view_->rows_read += rows;
      return rows;
    }
    Status SeekTo(const std::vector<TermId>& key) override {
      rest_ = {std::lower_bound(rest_.begin(), rest_.end(), SampleRow{key[0]}), rest_.end()};
      return OkStatus();
    }

   private:
    const SortedRows* const view_;
    std::span<const SampleRow> rest_;
    size_t next_rows_;
  };

  std::vector<SampleRow> rows_;
};

// The first half of the subjects has one row of kEarly each, and the second three rows of kLate.
SortedRows Halves(uint64_t subjects, const std::function<TermId(uint64_t)>& id_of) {
  std::vector<SampleRow> rows;
  for (uint64_t i = 0; i < subjects; ++i) {
    const bool early = i < subjects / 2;
    const TermId subject = id_of(i);
    for (uint64_t k = 0; k < (early ? 1 : 3); ++k) {
      rows.push_back({subject, early ? kEarly : kLate, MakeTermId(IdTag::kInteger, k)});
    }
  }
  return SortedRows(std::move(rows));
}

TermId IriId(uint64_t sequence) { return MakeTermId(IdTag::kIri, 10 + sequence); }
uint64_t Scattered(uint64_t number) { return Fingerprint64(std::to_string(number)); }

struct IdLayout {
  std::string name;
  std::function<TermId(uint64_t)> id_of;
  // The factor by which an estimate may be wrong.
  double error;
};

std::vector<IdLayout> IdLayouts() {
  constexpr uint64_t kHalf = kSubjects / 2;
  return {
      {"no gaps", &IriId, 1.1},
      {"one of seven shards", [](uint64_t i) { return IriId(7 * i + Scattered(i) % 7); }, 1.1},
      {"far apart", [](uint64_t i) { return IriId(i + i / kHalf * 900'000'000); }, 1.3},
      {"sparse, then dense",
       [](uint64_t i) { return IriId(i < kHalf ? 500 * i : 500 * kHalf + i); }, 1.3},
      {"ten loads", [](uint64_t i) { return IriId(i + i / 4000 * 100'000); }, 1.5},
      {"literals between", [](uint64_t i) { return IriId(i + i / 200 * 200); }, 1.5},
      {"blank nodes",
       [](uint64_t i) { return i < kHalf ? IriId(i) : MakeTermId(IdTag::kBlank, i); }, 1.1},
      {"bucketed", [](uint64_t i) { return IriId(Scattered(i) % kBucketCount << 46 | i); }, 1.15},
  };
}

double ErrorOf(double estimate, double truth) {
  return std::max(estimate / truth, truth / estimate);
}

TEST(SubjectSampleTest, EstimatesBothHalves) {
  for (const IdLayout& layout : IdLayouts()) {
    SCOPED_TRACE(layout.name);
    const SortedRows view = Halves(kSubjects, layout.id_of);
    const QuadSample sample = *QuadSample::Collect(view, kDefaultGraphId);
    EXPECT_LT(view.scans, 400u);
    EXPECT_LT(view.rows_read, 5 * QuadSample::kGraphRows);
    const auto rows_of = [&sample](TermId predicate) {
      return static_cast<double>(sample.Rows({Permutation::kGpos, {kDefaultGraphId, predicate}}));
    };
    EXPECT_LT(ErrorOf(rows_of(kEarly), kSubjects * 0.5), layout.error);
    EXPECT_LT(ErrorOf(rows_of(kLate), kSubjects * 1.5), layout.error);
    const uint64_t subjects = sample.Distinct({Permutation::kGspo, {kDefaultGraphId}}).value_or(0);
    EXPECT_LT(ErrorOf(static_cast<double>(subjects), kSubjects), layout.error);
    EXPECT_EQ(sample.Distinct({Permutation::kGpos, {kDefaultGraphId, kLate}}), 3u);
  }
}

TEST(SubjectSampleTest, CharacteristicSetsHaveTheRightRatio) {
  for (const IdLayout& layout : IdLayouts()) {
    SCOPED_TRACE(layout.name);
    const auto sets = *SampleSets(Halves(kSubjects, layout.id_of), kDefaultGraphId, 8192);
    ASSERT_EQ(sets->size(), 2u);
    const auto early = sets->Having({kEarly})[0], late = sets->Having({kLate})[0];
    EXPECT_LT(ErrorOf(sets->subjects(early.set), sets->subjects(late.set)), layout.error);
    EXPECT_EQ(early.rows, sets->subjects(early.set));
    EXPECT_EQ(late.rows, 3 * sets->subjects(late.set));
  }
}

TEST(SubjectSampleTest, ReadsSmallDataCompletely) {
  for (const IdLayout& layout : IdLayouts()) {
    for (const uint64_t subjects : {0, 2, 100, 4000}) {
      const auto id_of = [&layout](uint64_t i) { return layout.id_of(10 * i); };
      const auto windows = SampleSubjects(Halves(subjects, id_of), {}, {.rows = 8192});
      ASSERT_TRUE(windows.ok());
      size_t rows = 0;
      for (const SubjectWindow& window : *windows) {
        EXPECT_EQ(window.weight, 1) << layout.name << " " << subjects;
        rows += window.rows.size();
      }
      EXPECT_EQ(rows, 2 * subjects) << layout.name;
    }
  }
}

TEST(SubjectSampleTest, SkipsTheRestOfAHugeSubject) {
  std::vector<SampleRow> rows = {{IriId(1), kLate, kLate}};
  for (uint64_t i = 0; i < 50'000; ++i) rows.push_back({IriId(0), kEarly, IriId(i)});
  const SortedRows view(std::move(rows));
  const auto sets = *CharacteristicSets::Collect(view, kDefaultGraphId);
  EXPECT_TRUE(sets->Having({kEarly}).empty());
  EXPECT_EQ(sets->Having({kLate}).size(), 1u);
  EXPECT_LT(view.rows_read, 2 * kSetSubjectRowsMax);
}

}  // namespace
}  // namespace quadraft::store
