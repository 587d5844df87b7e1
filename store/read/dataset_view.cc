#include "store/read/dataset_view.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <mutex>  // lint: allow determinism: the threads of one query share a view
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/auth/grants.h"
#include "core/rdf/dataset_graph.h"
#include "store/read/companion_request.h"
#include "store/read/full_batches.h"
#include "store/read/merged_scan.h"
#include "store/read/renamed_scan.h"
#include "store/read/visible_graphs.h"
#include "store/read/visible_scan.h"

namespace quadraft::store {
namespace {

// A view remembers this many verdicts on terms, and then forgets them all.
constexpr size_t kJudgedTermsMax = 1u << 16;

// Returns rights that allow reading the stored graphs of the dataset.
auth::GraphRights RightsToStoredGraphs(const std::string& dataset) {
  const auto below = [](bool deny, std::string prefix) {
    return auth::Grant{.deny = deny,
                       .actions = auth::kRead,
                       .scope = auth::Grant::Scope::kPrefix,
                       .iri = std::move(prefix)};
  };
  if (!dataset.empty()) return auth::GraphRights({below(false, rdf::StoredGraphPrefix(dataset))});
  return auth::GraphRights(
      {{.actions = auth::kRead}, below(true, std::string(rdf::kDatasetGraphPrefix))});
}

class FailingScan : public QuadScan {
 public:
  explicit FailingScan(Status error) : error_(std::move(error)) {}
  StatusOr<size_t> Next(ColumnBatch*) override { return error_; }
  Status SeekTo(const std::vector<TermId>&) override { return error_; }

 private:
  const Status error_;
};

// A VisibleGraphs belongs to one thread, so each scan borrows one. Later scans then profit from
// what earlier ones have found out.
class GraphListPool : public std::enable_shared_from_this<GraphListPool> {
 public:
  explicit GraphListPool(VisibleGraphs fresh) : fresh_(std::move(fresh)) {}

  std::shared_ptr<VisibleGraphs> Borrow() {
    const std::lock_guard lock(mutex_);
    if (idle_.empty()) idle_.push_back(std::make_unique<VisibleGraphs>(fresh_));
    std::unique_ptr<VisibleGraphs> graphs = std::move(idle_.back());
    idle_.pop_back();
    return {graphs.release(), [pool = shared_from_this()](VisibleGraphs* returned) {
              const std::lock_guard later(pool->mutex_);
              pool->idle_.emplace_back(returned);
            }};
  }

 private:
  const VisibleGraphs fresh_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<VisibleGraphs>> idle_;
};

class OneDatasetView : public ReadView {
 public:
  OneDatasetView(std::shared_ptr<const ReadView> store, std::shared_ptr<DatasetNames> names,
                 std::function<Status()> interrupted, bool hides_terms)
      : store_(std::move(store)),
        names_(std::move(names)),
        interrupted_(std::move(interrupted)),
        hides_terms_(hides_terms) {}

  Timestamp timestamp() const override { return store_->timestamp(); }
  bool has_column_scans() const override { return store_->has_column_scans(); }
  bool is_thread_safe() const override { return store_->is_thread_safe(); }
  // A scan across graphs may go on in the order that begins with the graph.
  bool HasOrder(Permutation order) const override {
    return store_->HasOrder(order) &&
           (order != Permutation::kPsog || store_->HasOrder(Permutation::kGpso));
  }

  std::unique_ptr<QuadScan> Scan(const ScanSpec& own) const override {
    const StatusOr<std::optional<ScanSpec>> translated = Translate(own);
    if (!translated.ok()) return std::make_unique<FailingScan>(translated.status());
    const std::optional<ScanSpec>& spec = *translated;
    if (!spec) return MergeScans({}, 4 - own.prefix.size());
    if (GraphOf(*spec)) return store_->Scan(*spec);
    if (!names_->renames()) return ScanAcrossGraphs(*spec);
    if (PermutationColumns(spec->permutation)[0] != Position::kGraph) {
      return InFullBatches(
          RenameLastColumn(ScanAcrossGraphs(*spec), 4 - spec->prefix.size(), names_), *spec);
    }
    auto lister = ScanAcrossGraphs({.permutation = spec->permutation, .first_rows = 1});
    return InFullBatches(RenameFirstColumn(std::move(lister), *store_, *spec, names_), *spec);
  }

  std::unique_ptr<QuadScan> ScanColumns(const ScanSpec& own,
                                        const ColumnNeed& need) const override {
    const std::optional<ScanSpec> spec = Translate(own).value_or(std::nullopt);
    return spec && GraphOf(*spec) ? store_->ScanColumns(*spec, need) : nullptr;
  }

  std::vector<TermId> SampleKeys(const ScanSpec& own, size_t count) const override {
    const std::optional<ScanSpec> spec = Translate(own).value_or(std::nullopt);
    return spec && GraphOf(*spec) ? store_->SampleKeys(*spec, count) : std::vector<TermId>();
  }

  StatusOr<uint64_t> EstimateRows(const ScanSpec& own) const override {
    QR_ASSIGN_OR_RETURN(const std::optional<ScanSpec> spec, Translate(own));
    if (!spec) return uint64_t{0};
    if (GraphOf(*spec)) return store_->EstimateRows(*spec);
    const std::lock_guard lock(mutex_);
    QR_ASSIGN_OR_RETURN(const ReadView* across, AcrossGraphs());
    return across->EstimateRows(*spec);
  }

  StatusOr<std::optional<uint64_t>> EstimateDistinct(const ScanSpec& own) const override {
    QR_ASSIGN_OR_RETURN(const std::optional<ScanSpec> spec, Translate(own));
    if (!spec) return std::optional<uint64_t>();
    if (GraphOf(*spec)) return store_->EstimateDistinct(*spec);
    const std::lock_guard lock(mutex_);
    QR_ASSIGN_OR_RETURN(const ReadView* across, AcrossGraphs());
    return across->EstimateDistinct(*spec);
  }

  StatusOr<std::shared_ptr<const CharacteristicSets>> SetsOf(TermId graph) const override {
    QR_ASSIGN_OR_RETURN(const TermId stored, names_->StoredId(graph));
    if (stored == kNoTerm) return std::shared_ptr<const CharacteristicSets>();
    return store_->SetsOf(stored);
  }

  // A term that only other datasets use is unknown, so that no plan reveals it.
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, names_->Find(term));
    if (!id || !hides_terms_ || term.is_blank() || InlineId(term)) return id;
    std::unique_lock lock(mutex_);
    if (const auto judged = judged_terms_.find(*id); judged != judged_terms_.end())
      return judged->second ? id : std::nullopt;
    lock.unlock();
    QR_ASSIGN_OR_RETURN(const bool used, IsUsed(*id));
    lock.lock();
    if (judged_terms_.size() >= kJudgedTermsMax) judged_terms_.clear();
    judged_terms_.emplace(*id, used);
    return used ? id : std::nullopt;
  }

  StatusOr<rdf::Term> Lookup(TermId id) const override {
    return DatasetNames::IsAlias(id) ? names_->Lookup(id) : store_->Lookup(id);
  }
  Status LookupAll(std::span<const TermId> ids, EncodedTerms* out) const override {
    return HasAlias(ids) ? ReadView::LookupAll(ids, out) : store_->LookupAll(ids, out);
  }
  Status SummarizeAll(std::span<const TermId> ids, LiteralSummarizer summarize,
                      std::vector<uint64_t>* out) const override {
    return HasAlias(ids) ? ReadView::SummarizeAll(ids, summarize, out)
                         : store_->SummarizeAll(ids, summarize, out);
  }
  StatusOr<uint32_t> BucketOfSubject(TermId id) const override {
    if (!DatasetNames::IsAlias(id)) return store_->BucketOfSubject(id);
    QR_ASSIGN_OR_RETURN(const rdf::Term term, names_->Lookup(id));
    return BucketOf(rdf::TermFingerprint(term));
  }

  // Companions also propose the literals of other datasets, which the caller's join drops.
  Status CompanionsOf(const CompanionRequest& request,
                      std::vector<std::shared_ptr<const search::Companion>>* out) const override {
    if (request.hides_graphs != nullptr) *request.hides_graphs = true;
    return store_->CompanionsOf(request, out);
  }

  std::vector<const ReadView*> Parts() const override {
    const std::lock_guard lock(mutex_);
    std::vector<const ReadView*> parts = store_->Parts();
    for (size_t i = 0; i < parts.size(); ++i) {
      if (i == parts_.size()) {
        parts_.push_back(std::make_unique<OneDatasetView>(
            std::shared_ptr<const ReadView>(store_, parts[i]), names_, interrupted_, hides_terms_));
      }
      parts[i] = parts_[i].get();
    }
    return parts;
  }

  std::shared_ptr<const ReadView> WithAllTerms() const {
    return DictionaryOfDataset(store_, names_);
  }

 private:
  bool HasAlias(std::span<const TermId> ids) const {
    return names_->renames() && std::ranges::any_of(ids, &DatasetNames::IsAlias);
  }

  // Returns the scan of the store, or nullopt if it would have no rows.
  StatusOr<std::optional<ScanSpec>> Translate(const ScanSpec& own) const {
    std::optional<ScanSpec> spec = own;
    for (size_t column = 0; column < own.prefix.size(); ++column) {
      TermId& id = spec->prefix[column];
      if (PermutationColumns(own.permutation)[column] == Position::kGraph) {
        QR_ASSIGN_OR_RETURN(id, names_->StoredId(id));
      }
      if (id == kNoTerm || DatasetNames::IsAlias(id)) return std::optional<ScanSpec>();
    }
    return spec;
  }

  // The caller holds the mutex.
  StatusOr<std::shared_ptr<VisibleGraphs>> BorrowGraphs() const {
    if (graph_lists_ == nullptr) {
      VisibleGraphs graphs(store_, RightsToStoredGraphs(names_->dataset()), interrupted_);
      QR_RETURN_IF_ERROR(graphs.ListDataset(names_->dataset()));
      graph_lists_ = std::make_shared<GraphListPool>(std::move(graphs));
    }
    return graph_lists_->Borrow();
  }

  std::unique_ptr<QuadScan> ScanAcrossGraphs(const ScanSpec& spec) const {
    std::unique_lock lock(mutex_);
    StatusOr<std::shared_ptr<VisibleGraphs>> graphs = BorrowGraphs();
    lock.unlock();
    if (!graphs.ok()) return std::make_unique<FailingScan>(graphs.status());
    return ScanVisible(*std::move(graphs), spec);
  }

  // The store's own estimates across graphs would count the rows of other datasets. The caller
  // holds the mutex.
  StatusOr<const ReadView*> AcrossGraphs() const {
    if (across_graphs_ == nullptr) {
      QR_ASSIGN_OR_RETURN(std::shared_ptr<VisibleGraphs> graphs, BorrowGraphs());
      across_graphs_ = ViewOfVisible(std::move(graphs));
    }
    return across_graphs_.get();
  }

  // Returns the stored graph of some row of the scan, or kNoTerm if it has none.
  StatusOr<TermId> GraphOfAnyRow(Permutation order, std::vector<TermId> prefix) const {
    const ScanSpec spec{.permutation = order, .prefix = std::move(prefix), .first_rows = 1};
    const std::optional<TermId> graph = GraphOf(spec);
    const auto scan = graph ? store_->Scan(spec) : ScanAcrossGraphs(spec);
    ColumnBatch batch;
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return kNoTerm;
    return graph ? *graph : batch.columns.back().front();
  }

  // Other datasets may have many rows with a common term, so this looks first into the graph of
  // the term before, and then into the default graph.
  StatusOr<bool> IsUsed(TermId id) const {
    using enum Permutation;
    const bool is_node = TagOf(id) == IdTag::kIri && !DatasetNames::IsAlias(id);
    std::vector<std::pair<Permutation, std::vector<TermId>>> scans;
    const auto add = [&](std::array<Permutation, 3> orders, const std::vector<TermId>& prefix) {
      for (size_t i = is_node ? 0 : 2; i < orders.size(); ++i)
        scans.emplace_back(orders[i], prefix);
    };
    QR_ASSIGN_OR_RETURN(const TermId default_graph, names_->StoredId(kDefaultGraphId));
    if (!DatasetNames::IsAlias(id)) {
      const TermId last = last_graph_.load(std::memory_order_relaxed);
      if (last != kNoTerm && last != default_graph) add({kGpos, kGspo, kGosp}, {last, id});
      if (default_graph != kNoTerm) add({kGpos, kGspo, kGosp}, {default_graph, id});
    }
    QR_ASSIGN_OR_RETURN(TermId graph, FirstGraphOf(std::exchange(scans, {})));
    if (graph != kNoTerm) return true;
    QR_ASSIGN_OR_RETURN(const TermId named, names_->StoredId(id));
    if (named != kNoTerm) scans.emplace_back(kGspo, std::vector{named});
    if (!DatasetNames::IsAlias(id)) add({kSpog, kPosg, kOspg}, {id});
    QR_ASSIGN_OR_RETURN(graph, FirstGraphOf(std::move(scans)));
    if (graph != kNoTerm) last_graph_.store(graph, std::memory_order_relaxed);
    return graph != kNoTerm;
  }

  StatusOr<TermId> FirstGraphOf(
      std::vector<std::pair<Permutation, std::vector<TermId>>> scans) const {
    for (auto& [order, prefix] : scans) {
      QR_ASSIGN_OR_RETURN(const TermId graph, GraphOfAnyRow(order, std::move(prefix)));
      if (graph != kNoTerm) return graph;
    }
    return kNoTerm;
  }

  const std::shared_ptr<const ReadView> store_;
  const std::shared_ptr<DatasetNames> names_;
  const std::function<Status()> interrupted_;
  const bool hides_terms_;
  mutable std::atomic<TermId> last_graph_ = kNoTerm;
  // This guards all members below, which are made when they are first needed.
  mutable std::mutex mutex_;
  mutable std::shared_ptr<GraphListPool> graph_lists_;
  mutable std::shared_ptr<const ReadView> across_graphs_;
  mutable absl::flat_hash_map<TermId, bool> judged_terms_;  // This is never iterated.
  mutable std::vector<std::unique_ptr<OneDatasetView>> parts_;
};

}  // namespace

std::shared_ptr<const ReadView> ViewOfDataset(std::shared_ptr<const ReadView> store,
                                              std::shared_ptr<DatasetNames> names,
                                              std::function<Status()> interrupted) {
  return std::make_shared<OneDatasetView>(std::move(store), std::move(names),
                                          std::move(interrupted), /*hides_terms=*/true);
}

std::shared_ptr<const ReadView> DictionaryOfDataset(std::shared_ptr<const ReadView> store,
                                                    std::shared_ptr<DatasetNames> names) {
  return std::make_shared<OneDatasetView>(std::move(store), std::move(names), nullptr,
                                          /*hides_terms=*/false);
}

std::shared_ptr<const ReadView> ViewForLookup(const ReadView* view) {
  const auto* const dataset = dynamic_cast<const OneDatasetView*>(view);
  return dataset == nullptr ? nullptr : dataset->WithAllTerms();
}

}  // namespace quadraft::store
