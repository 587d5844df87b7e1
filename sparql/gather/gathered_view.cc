#include "sparql/gather/gathered_view.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "sparql/exec/fetching_view.h"
#include "sparql/gather/id_patterns.h"
#include "store/read/forwarding_view.h"
#include "store/read/gathered_ids.h"
#include "store/read/merged_scan.h"
#include "store/read/shard_search.h"
#include "store/read/visible_scan.h"

namespace quadraft::sparql {
namespace {

// Estimates are fetched in this many rounds at most, since a query may plan anew for each row.
constexpr int kEstimateRoundsMax = 6;
constexpr size_t kEstimatesMax = 4096;

// Returns false if no stored quad can have such ids, as with a literal for a subject.
bool MayMatch(const store::ScanSpec& spec) {
  for (size_t column = 0; column < spec.prefix.size(); ++column) {
    const TermId id = spec.prefix[column];
    const store::IdTag tag = store::TagOf(id);
    const size_t position = PositionOfColumn(spec.permutation, column);
    const bool fits = position == kObjectAt
                          ? tag != store::IdTag::kSpecial && tag != store::IdTag::kLocal
                          : tag == store::IdTag::kIri ||
                                (tag == store::IdTag::kBlank && position != kPredicateAt) ||
                                (id == store::kDefaultGraphId && position == kGraphAt);
    if (!fits) return false;
  }
  return true;
}

// Returns the rows that a pattern is taken to have when no shard is asked.
uint64_t GuessRows(const IdQuad& pattern) {
  const bool predicate = pattern[kPredicateAt] != kNoTerm, object = pattern[kObjectAt] != kNoTerm;
  if (pattern[kSubjectAt] != kNoTerm) return object ? 1 : predicate ? 4 : 16;
  if (object) return 100;
  return predicate ? 100'000 : 1'000'000;
}

// Returns the local shard that has all rows of a scan with a subject, or null.
StatusOr<const store::ReadView*> LocalOwner(const GatheredData& data, const store::ScanSpec& spec) {
  const IdQuad pattern = PatternOfScan(spec);
  if (pattern[kSubjectAt] == kNoTerm || data.local.empty()) return nullptr;
  QR_ASSIGN_OR_RETURN(const std::vector<size_t> shards, data.ShardsOf(pattern));
  const auto local = shards.size() == 1 ? data.local.find(shards.front()) : data.local.end();
  return local == data.local.end() ? nullptr : local->second.get();
}

// A scan that needs remote quads. It notes the miss when it turns out that they are not there.
class WatchedScan : public store::QuadScan {
 public:
  WatchedScan(StatusOr<std::unique_ptr<store::QuadScan>> rows, const store::ScanSpec& spec,
              Coverage* coverage)
      : rows_(std::move(rows)),
        coverage_(coverage),
        pattern_(PatternOfScan(spec)),
        need_(spec.need),
        first_rows_(spec.first_rows) {}

  StatusOr<size_t> Next(store::ColumnBatch* batch) override {
    QR_RETURN_IF_ERROR(rows_.status());
    if (!std::exchange(begun_, true)) {
      QR_RETURN_IF_ERROR(coverage_->CountRows(1));
      Begin();
    }
    // Small data never reaches the bounds at which Coverage ends a run.
    if (coverage_->missed() && SIM_MAYBE("run-ends-at-a-miss"))
      return Aborted("the run needs quads of other nodes before it can go on");
    QR_ASSIGN_OR_RETURN(const size_t rows, (*rows_)->Next(batch));
    // If the rows have led to other misses, they may be enough once those are fetched.
    if (rows == 0 && partial_ && coverage_->misses() == misses_before_) {
      coverage_->Note(ShardOperation::kQuads, pattern_, first_rows_);
    }
    QR_RETURN_IF_ERROR(coverage_->CountRows(rows));
    return rows;
  }

  Status SeekTo(const std::vector<TermId>& key) override {
    return rows_.ok() ? (*rows_)->SeekTo(key) : rows_.status();
  }

 private:
  void Begin() {
    if (coverage_->Has(pattern_)) return;
    if (need_ == store::ScanNeed::kAnyRows) {
      partial_ = true;
      misses_before_ = coverage_->misses();
    } else if (need_ == store::ScanNeed::kAllRows) {
      coverage_->Note(ShardOperation::kQuads, pattern_, kAllRows);
    } else if (!coverage_->has_graphs()) {
      coverage_->Note(ShardOperation::kGraphs, {}, kAllRows);
    }
  }

  const StatusOr<std::unique_ptr<store::QuadScan>> rows_;
  Coverage* const coverage_;
  const IdQuad pattern_;
  const store::ScanNeed need_;
  const size_t first_rows_;
  bool begun_ = false;
  // True if reaching the end is a miss.
  bool partial_ = false;
  size_t misses_before_ = 0;
};

// Returns the scans of the local shards, none of which has a term that the node does not know.
std::vector<std::unique_ptr<store::QuadScan>> LocalScans(const GatheredData& data,
                                                         const store::ScanSpec& spec) {
  std::vector<std::unique_ptr<store::QuadScan>> scans;
  if (std::ranges::any_of(spec.prefix, &store::IsGatheredId)) return scans;
  for (const auto& [shard, view] : data.local) scans.push_back(view->Scan(spec));
  return scans;
}

class LocalPartView : public store::RowScanView {
 public:
  LocalPartView(std::shared_ptr<const store::ReadView> whole, std::shared_ptr<GatheredData> data)
      : RowScanView(std::move(whole)), data_(std::move(data)) {}

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override {
    return store::MergeScans(LocalScans(*data_, spec), 4 - spec.prefix.size());
  }

 private:
  const std::shared_ptr<GatheredData> data_;
};

class GatheredView : public FetchingView, public SearchableShards {
 public:
  // Without `rights`, no graph is hidden.
  explicit GatheredView(std::shared_ptr<GatheredData> data,
                        std::optional<auth::GraphRights> rights = std::nullopt)
      : data_(std::move(data)),
        rights_(std::move(rights)),
        visible_(rights_ ? std::make_shared<store::VisibleGraphs>(
                               std::make_shared<GatheredView>(data_), *rights_, nullptr)
                         : nullptr) {}

  std::shared_ptr<const store::ReadView> LocalPart() const override {
    auto all = std::make_shared<LocalPartView>(std::make_shared<GatheredView>(data_), data_);
    if (!rights_) return all;
    return store::ViewOfVisible(std::make_shared<store::VisibleGraphs>(all, *rights_, nullptr));
  }

  Timestamp timestamp() const override { return data_->shards->timestamp(); }
  size_t misses() const override { return data_->coverage.misses(); }
  void Announce(const Pattern& pattern) const override { data_->look_ahead.Add(pattern); }
  StatusOr<rdf::Term> Lookup(TermId id) const override { return data_->terms.Lookup(id); }
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    return data_->terms.LookupAll(ids, out);
  }
  StatusOr<uint32_t> BucketOfSubject(TermId id) const override {
    return data_->terms.BucketOfSubject(id);
  }

  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    if (QR_MUTANT("unknown-term-matches-nothing")) return data_->terms.Find(term);
    QR_ASSIGN_OR_RETURN(const TermId id, data_->terms.Intern(term, /*assumed=*/true));
    return std::optional<TermId>(id);
  }

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override {
    if (visible_ != nullptr) return store::ScanVisible(visible_, spec);
    if (!MayMatch(spec) || IsTakenForAbsent(spec)) {
      return store::MergeScans({}, 4 - spec.prefix.size());
    }
    const StatusOr<const store::ReadView*> owner = LocalOwner(*data_, spec);
    if (!owner.ok()) return std::make_unique<WatchedScan>(owner.status(), spec, &data_->coverage);
    if (*owner != nullptr) return (*owner)->Scan(spec);
    return std::make_unique<WatchedScan>(RowsAtHand(spec), spec, &data_->coverage);
  }

  StatusOr<uint64_t> EstimateRows(const store::ScanSpec& spec) const override {
    if (!MayMatch(spec)) return uint64_t{0};
    QR_ASSIGN_OR_RETURN(const store::ReadView* const owner, LocalOwner(*data_, spec));
    if (owner != nullptr) return owner->EstimateRows(spec);
    const IdQuad pattern = PatternOfScan(spec);
    // To ask would take as long as to fetch the rows.
    if (pattern[kSubjectAt] != kNoTerm) return GuessRows(pattern);
    QR_ASSIGN_OR_RETURN(const uint64_t rows, data_->EstimateFromLocal(spec));
    if (data_->has_local_sample()) return std::max<uint64_t>(rows, 1);
    const auto known = data_->estimates.find(pattern);
    if (known != data_->estimates.end()) return std::max<uint64_t>(rows + known->second, 1);
    if (data_->estimate_rounds < kEstimateRoundsMax && data_->estimates.size() < kEstimatesMax) {
      data_->coverage.Note(ShardOperation::kEstimate, pattern, kAllRows);
    }
    return GuessRows(pattern);
  }

  StatusOr<std::optional<uint64_t>> EstimateIfFetched(const store::ScanSpec& spec) const override {
    if (!data_->coverage.Has(PatternOfScan(spec))) return std::optional<uint64_t>();
    QR_ASSIGN_OR_RETURN(const uint64_t rows, data_->EstimateFromLocal(spec));
    return std::optional<uint64_t>(data_->has_local_sample() ? rows : rows + data_->fetched_quads);
  }

  // Subjects differ from shard to shard. Other values are taken to differ as far as they differ
  // from row to row.
  StatusOr<std::optional<uint64_t>> EstimateDistinct(const store::ScanSpec& spec) const override {
    if (!data_->has_local_sample() || PatternOfScan(spec)[kSubjectAt] != kNoTerm) {
      return std::optional<uint64_t>();
    }
    const store::ReadView& sample = *data_->local.begin()->second;
    QR_ASSIGN_OR_RETURN(const std::optional<uint64_t> values, sample.EstimateDistinct(spec));
    QR_ASSIGN_OR_RETURN(const uint64_t rows, sample.EstimateRows(spec));
    if (!values || rows == 0) return std::optional<uint64_t>();
    const bool subjects = PositionOfColumn(spec.permutation, spec.prefix.size()) == kSubjectAt;
    const uint64_t own = subjects ? *values : *values * std::min(*values, rows) / rows;
    return std::optional<uint64_t>(std::max(*values, own * data_->shards->shard_count()));
  }

  // Only ratios are read off the sets, so those of one shard are a sample of all.
  StatusOr<std::shared_ptr<const store::CharacteristicSets>> SetsOf(TermId graph) const override {
    if (!data_->has_local_sample() || store::IsGatheredId(graph)) return ReadView::SetsOf(graph);
    return data_->local.begin()->second->SetsOf(graph);
  }

  Status SearchShards(store::ShardSearch* search) const override {
    if (!data_->searches_at_shards) return ReadView::SearchShards(search);
    search->gathered = this;
    return OkStatus();
  }

  StatusOr<std::vector<const Rows*>> RowsOfSearch(
      const SearchPattern& part, std::span<const std::vector<rdf::Term>> arguments) const override {
    StatusOr<std::vector<const Rows*>> rows = data_->searches.Find(part, arguments);
    if (data_->searches.missed()) data_->coverage.NoteSearch();
    return rows;
  }

 private:
  StatusOr<std::unique_ptr<store::QuadScan>> RowsAtHand(const store::ScanSpec& spec) const {
    const IdQuad pattern = PatternOfScan(spec);
    StatusOr<std::unique_ptr<store::QuadScan>> fetched = data_->quads.Scan(spec);
    if (!fetched.ok()) return data_->NamePattern(fetched.status(), pattern);
    const bool spans_families =
        pattern[kPredicateAt] == kNoTerm && data_->shards->partitioner().has_families();
    if (pattern[kSubjectAt] != kNoTerm && !spans_families) return fetched;
    std::vector<std::unique_ptr<store::QuadScan>> scans = LocalScans(*data_, spec);
    if (scans.empty()) return fetched;
    scans.insert(scans.begin(), *std::move(fetched));
    return store::MergeScans(std::move(scans), 4 - spec.prefix.size());
  }

  bool IsTakenForAbsent(const store::ScanSpec& spec) const {
    return QR_MUTANT("graph-absent-by-estimate") && spec.prefix.size() == 1 &&
           spec.permutation == store::Permutation::kGspo && spec.first_rows == 1 &&
           data_->EstimateFromLocal(spec).value_or(0) == 0;
  }

  const std::shared_ptr<GatheredData> data_;
  const std::optional<auth::GraphRights> rights_;
  const std::shared_ptr<store::VisibleGraphs> visible_;
};

class TermsView : public store::ReadView {
 public:
  TermsView(std::shared_ptr<const GatheredTerms> terms, Timestamp timestamp)
      : terms_(std::move(terms)), timestamp_(timestamp) {}

  Timestamp timestamp() const override { return timestamp_; }
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    return terms_->Find(term);
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override { return terms_->Lookup(id); }
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    return terms_->LookupAll(ids, out);
  }

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override {
    return std::make_unique<WatchedScan>(NoQuads(), spec, nullptr);
  }
  StatusOr<uint64_t> EstimateRows(const store::ScanSpec&) const override { return NoQuads(); }
  StatusOr<std::optional<uint64_t>> EstimateDistinct(const store::ScanSpec&) const override {
    return NoQuads();
  }

 private:
  static Status NoQuads() {
    return Internal("a query whose patterns ran at the shards reads quads");
  }

  const std::shared_ptr<const GatheredTerms> terms_;
  const Timestamp timestamp_;
};

}  // namespace

StatusOr<bool> IsAtHand(const GatheredData& data, const IdQuad& pattern) {
  if (data.coverage.Has(pattern)) return true;
  const store::ScanSpec spec = ScanOfPattern(pattern);
  if (!MayMatch(spec)) return true;
  QR_ASSIGN_OR_RETURN(const store::ReadView* const owner, LocalOwner(data, spec));
  return owner != nullptr;
}

std::shared_ptr<const store::ReadView> NewTermsView(std::shared_ptr<const GatheredTerms> terms,
                                                    Timestamp timestamp) {
  return std::make_shared<TermsView>(std::move(terms), timestamp);
}

std::shared_ptr<const store::ReadView> NewGatheredView(
    std::shared_ptr<GatheredData> data, const std::optional<std::vector<auth::Grant>>& grants) {
  std::optional<auth::GraphRights> rights;
  if (grants) rights.emplace(*grants);
  // The shards have applied the dataset already.
  if (rights && rights->Everywhere(auth::kRead)) rights.reset();
  return std::make_shared<GatheredView>(std::move(data), std::move(rights));
}

}  // namespace quadraft::sparql
