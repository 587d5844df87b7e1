#include "store/read/restricted_view.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "store/read/companion_request.h"
#include "store/read/dataset_view.h"
#include "store/read/full_batches.h"
#include "store/read/quad_sample.h"
#include "store/read/sampled_sets.h"
#include "store/read/subject_sample.h"
#include "store/read/term_id.h"
#include "store/read/visible_graphs.h"
#include "store/read/visible_scan.h"

namespace quadraft::store {
namespace {

// Terms, and estimates, that a view remembers; at so many it forgets all and begins anew.
constexpr size_t kKnownMax = 1u << 16;
// An estimate of the sample above which there are surely more than kExactCountRows.
constexpr uint64_t kRowsNotCounted = 8 * kExactCountRows;
// Graphs whose samples a view remembers; at so many it forgets all and begins anew.
constexpr size_t kSampledGraphsMax = 8;

// Every estimate is made from visible rows. The index's own estimates depend on hidden graphs even
// for a prefix that names a visible one: on where blocks begin, and on how many rows are outdated.
class RestrictedView : public ReadView {
 public:
  explicit RestrictedView(std::shared_ptr<VisibleGraphs> graphs)
      : graphs_(std::move(graphs)), all_(graphs_->view()) {}

  Timestamp timestamp() const override { return all_.timestamp(); }
  std::unique_ptr<QuadScan> Scan(const ScanSpec& spec) const override {
    return ScanVisible(graphs_, spec);
  }
  bool has_column_scans() const override { return all_.has_column_scans(); }
  // A scan across graphs must drop hidden rows, which only Scan does.
  std::unique_ptr<QuadScan> ScanColumns(const ScanSpec& spec,
                                        const ColumnNeed& need) const override {
    const std::optional<TermId> graph = GraphOf(spec);
    const bool visible = graph && graphs_->MayRead(*graph).value_or(false);
    if (!visible) return nullptr;
    // The index ends a batch with its block, and hidden graphs decide where blocks end.
    auto scan =
        all_.ScanColumns(spec, {.end = need.end, .order = need.order, .objects = need.objects});
    return scan == nullptr ? nullptr : InFullBatches(std::move(scan), spec);
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override { return all_.Lookup(id); }
  Status LookupAll(std::span<const TermId> ids, EncodedTerms* out) const override {
    return all_.LookupAll(ids, out);
  }
  Status SummarizeAll(std::span<const TermId> ids, LiteralSummarizer summarize,
                      std::vector<uint64_t>* out) const override {
    return all_.SummarizeAll(ids, summarize, out);
  }
  StatusOr<uint32_t> BucketOfSubject(TermId id) const override { return all_.BucketOfSubject(id); }
  // Companions also propose hidden literals, which the caller drops by joining them with this view.
  Status CompanionsOf(const CompanionRequest& request,
                      std::vector<std::shared_ptr<const search::Companion>>* out) const override {
    if (request.hides_graphs != nullptr) *request.hides_graphs = true;
    return all_.CompanionsOf(request, out);
  }
  // A scan across graphs may go on in the order that begins with the graph.
  bool HasOrder(Permutation order) const override {
    return all_.HasOrder(order) &&
           (order != Permutation::kPsog || all_.HasOrder(Permutation::kGpso));
  }

  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, all_.Find(term));
    if (!id) return id;
    QR_ASSIGN_OR_RETURN(const bool known, IsKnown(*id));
    return known ? id : std::nullopt;
  }

  StatusOr<uint64_t> EstimateRows(const ScanSpec& spec) const override {
    std::vector<TermId> key = spec.prefix;
    key.emplace_back(static_cast<uint64_t>(spec.permutation));
    if (const auto known = estimates_.find(key); known != estimates_.end()) return known->second;
    QR_ASSIGN_OR_RETURN(const uint64_t rows, CountOrGuess(spec));
    if (estimates_.size() >= kKnownMax) estimates_.clear();
    estimates_.emplace(std::move(key), rows);
    return rows;
  }

  StatusOr<std::optional<uint64_t>> EstimateDistinct(const ScanSpec& spec) const override {
    const size_t of_triple = spec.prefix.size() - (GraphOf(spec) ? 1 : 0);
    if (of_triple != 2) {
      QR_ASSIGN_OR_RETURN(const QuadSample* sample, SampleFor(spec));
      return sample->Distinct(spec);
    }
    // Two terms of a triple are given: the third is another one in nearly every row.
    QR_ASSIGN_OR_RETURN(const uint64_t rows, EstimateRows(spec));
    return rows == 0 ? std::optional<uint64_t>() : std::optional<uint64_t>(rows);
  }

  StatusOr<std::shared_ptr<const CharacteristicSets>> SetsOf(TermId graph) const override {
    if (const auto known = sets_.find(graph); known != sets_.end()) return known->second;
    QR_ASSIGN_OR_RETURN(const uint64_t rows, EstimateRows({Permutation::kGspo, {graph}}));
    if (rows == 0) return std::shared_ptr<const CharacteristicSets>();
    QR_ASSIGN_OR_RETURN(auto sets, SampleSets(*this, graph, QuadSample::kGraphRows));
    if (sets_.size() >= kSampledGraphsMax) sets_.clear();
    return sets_[graph] = std::move(sets);
  }

 private:
  StatusOr<uint64_t> CountOrGuess(const ScanSpec& spec) const {
    // Counting across graphs may have to pass over many hidden rows, which a sample can save.
    if (const auto sample = samples_.find(kNoTerm); sample != samples_.end() && !GraphOf(spec)) {
      const uint64_t rows = sample->second.Rows(spec);
      if (rows > kRowsNotCounted) return rows;
    }
    const auto scan = Scan(spec);
    ColumnBatch batch;
    uint64_t counted = 0;
    while (true) {
      QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
      if (rows == 0) return counted;
      if (counted + rows > kExactCountRows) break;
      counted += rows;
    }
    if (PermutationColumns(spec.permutation)[spec.prefix.size()] == Position::kSubject) {
      QR_ASSIGN_OR_RETURN(const std::vector<SubjectWindow> windows,
                          SampleSubjects(*this, spec, {}));
      double rows = 0;
      for (const SubjectWindow& window : windows) {
        rows += window.weight * static_cast<double>(window.rows.size());
      }
      return std::max(kExactCountRows + 1, static_cast<uint64_t>(rows));
    }
    QR_ASSIGN_OR_RETURN(const QuadSample* sample, SampleFor(spec));
    return std::max(kExactCountRows + 1, sample->Rows(spec));
  }

  // The sample of the graph that the prefix names, or of all graphs. Valid until the next call.
  StatusOr<const QuadSample*> SampleFor(const ScanSpec& spec) const {
    const TermId graph = GraphOf(spec).value_or(kNoTerm);
    if (const auto known = samples_.find(graph); known != samples_.end()) return &known->second;
    QR_ASSIGN_OR_RETURN(QuadSample sample, QuadSample::Collect(*this, graph));
    if (samples_.size() >= kSampledGraphsMax) samples_.clear();
    return &samples_.emplace(graph, std::move(sample)).first->second;
  }

  // Whether a visible quad has the term. Blank nodes always count as known: no query can name one.
  StatusOr<bool> IsKnown(TermId id) const {
    const IdTag tag = TagOf(id);
    if (tag != IdTag::kIri && tag != IdTag::kLiteral && tag != IdTag::kTriple) return true;
    if (const auto found = known_terms_.find(id); found != known_terms_.end()) return found->second;
    QR_ASSIGN_OR_RETURN(const bool known, IsUsed(id, tag == IdTag::kIri));
    if (known_terms_.size() >= kKnownMax) known_terms_.clear();
    known_terms_.emplace(id, known);
    return known;
  }

  StatusOr<bool> IsUsed(TermId id, bool is_iri) const {
    for (const Permutation permutation :
         {Permutation::kPosg, Permutation::kSpog, Permutation::kOspg, Permutation::kGspo}) {
      if (!is_iri && permutation != Permutation::kOspg) continue;  // It can only be an object.
      const auto scan = Scan({.permutation = permutation, .prefix = {id}, .first_rows = 1});
      ColumnBatch batch;
      QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
      if (rows > 0) return true;
    }
    return false;
  }

  const std::shared_ptr<VisibleGraphs> graphs_;
  const ReadView& all_;
  mutable absl::flat_hash_map<TermId, bool> known_terms_;      // Never iterated.
  mutable std::map<std::vector<TermId>, uint64_t> estimates_;  // By prefix and permutation.
  mutable std::map<TermId, QuadSample> samples_;  // By graph; kNoTerm stands for all graphs.
  mutable std::map<TermId, std::shared_ptr<const CharacteristicSets>> sets_;  // By graph.
};

std::shared_ptr<const ReadView> HideGraphs(std::shared_ptr<const ReadView> view,
                                           auth::GraphRights rights,
                                           std::function<Status()> interrupted) {
  if (rights.Everywhere(auth::kRead)) return view;
  return std::make_shared<RestrictedView>(
      std::make_shared<VisibleGraphs>(std::move(view), std::move(rights), std::move(interrupted)));
}

}  // namespace

std::shared_ptr<const ReadView> ViewOfVisible(std::shared_ptr<VisibleGraphs> graphs) {
  return std::make_shared<RestrictedView>(std::move(graphs));
}

std::shared_ptr<const ReadView> Restrict(std::shared_ptr<const ReadView> view,
                                         auth::GraphRights rights,
                                         std::function<Status()> interrupted) {
  if (const std::optional<std::string>& dataset = rights.dataset()) {
    auto names = std::make_shared<DatasetNames>(view, *dataset);
    view = ViewOfDataset(std::move(view), std::move(names), interrupted);
  }
  return HideGraphs(std::move(view), std::move(rights), std::move(interrupted));
}

Restriction::Restriction(std::shared_ptr<const ReadView> any,
                         const std::optional<std::vector<auth::Grant>>& grants)
    : dictionary_(std::move(any)) {
  if (!grants || dictionary_ == nullptr) return;
  const std::optional<std::string>& dataset = rights_.emplace(*grants).dataset();
  if (!dataset) return;
  names_ = std::make_shared<DatasetNames>(dictionary_, *dataset);
  if (names_->renames()) dictionary_ = DictionaryOfDataset(dictionary_, names_);
}

std::shared_ptr<const ReadView> Restriction::Of(std::shared_ptr<const ReadView> view,
                                                std::function<Status()> interrupted) const {
  if (!rights_) return view;
  if (names_ != nullptr) view = ViewOfDataset(std::move(view), names_, interrupted);
  return HideGraphs(std::move(view), *rights_, std::move(interrupted));
}

}  // namespace quadraft::store
