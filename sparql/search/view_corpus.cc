// The corpus over a view: it merges ascending literals with the orders that begin with the object.
#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/search/quad_corpus.h"
#include "store/read/companion_request.h"

namespace quadraft::sparql {
namespace {

constexpr TermId kFirstLiteralId = store::MakeTermId(store::IdTag::kLiteral, 0);
constexpr TermId kBehindLiteralIds = store::MakeTermId(store::IdTag::kTriple, 0);

// One scan whose first free column is the object.
class ObjectScan {
 public:
  // Without `whole`, only the objects are read.
  ObjectScan(const store::ReadView& view, const store::ScanSpec& spec, bool whole)
      : columns_(store::PermutationColumns(spec.permutation)), prefix_(spec.prefix.size()) {
    for (size_t i = 0; i < prefix_; ++i) quad_[static_cast<size_t>(columns_[i])] = spec.prefix[i];
    if (view.has_column_scans())
      scan_ = view.ScanColumns(spec, {.columns = static_cast<uint8_t>(whole ? 0xf : 1)});
    if (scan_ == nullptr) scan_ = view.Scan(spec);
  }

  // Reads the next rows whose objects are not below `first`, and returns those objects.
  StatusOr<std::span<const TermId>> Next(TermId first) {
    if (first > last_) {
      key_[0] = first;
      QR_RETURN_IF_ERROR(scan_->SeekTo(key_));
    }
    QR_ASSIGN_OR_RETURN(const size_t rows, scan_->Next(&batch_));
    if (rows == 0) return std::span<const TermId>();
    last_ = batch_.columns[0][rows - 1];
    return std::span<const TermId>(batch_.columns[0]).first(rows);
  }

  const SearchedQuad& QuadAt(size_t row) {
    for (size_t i = prefix_; i < quad_.size(); ++i)
      quad_[static_cast<size_t>(columns_[i])] = batch_.columns[i - prefix_][row];
    return quad_;
  }

 private:
  const std::array<store::Position, 4> columns_;
  const size_t prefix_;
  std::unique_ptr<store::QuadScan> scan_;
  store::ColumnBatch batch_;
  std::vector<TermId> key_ = {kNoTerm};
  SearchedQuad quad_;
  TermId last_;
};

class ViewCorpus final : public QuadCorpus {
 public:
  ViewCorpus(ExecContext* context, std::optional<std::vector<TermId>> predicates,
             const SearchedGraphs<TermId>& graphs, const std::set<SearchedQuad>& ignored)
      : QuadCorpus(context, std::move(predicates)), graphs_(graphs), ignored_(ignored) {
    std::vector<TermId> graph;
    if (graphs.listed && graphs.listed->size() <= 1) {
      graph = *graphs.listed;
      if (graph.empty() || store::TagOf(graph[0]) == store::IdTag::kLocal) return;
    }
    using enum store::Permutation;
    if (!predicates_) specs_.push_back({graph.empty() ? kOspg : kGosp, graph});
    for (const TermId predicate : predicates_.value_or(std::vector<TermId>())) {
      specs_.push_back({graph.empty() ? kPosg : kGpos, graph});
      specs_.back().prefix.push_back(predicate);
    }
    takes_all_ = ignored.empty() &&
                 (!graph.empty() || (!graphs.listed && !graphs.named_only && !graphs.merged));
  }

  Status Join(std::span<const TermId> literals, QuadVisitor visit) override {
    return Merge(literals, /*whole=*/true, [&](size_t index, ObjectScan* scan, size_t row) {
      if (const SearchedQuad& quad = scan->QuadAt(row); takes_all_ || Takes(quad))
        visit(index, quad);
    });
  }

  Status CountQuads(std::span<const TermId> literals, std::vector<uint32_t>* counts) override {
    if (QR_MUTANT("limit-before-rights")) {
      counts->assign(literals.size(), 1);
      return OkStatus();
    }
    if (!takes_all_) return QuadCorpus::CountQuads(literals, counts);
    counts->assign(literals.size(), 0);
    return Merge(literals, /*whole=*/false,
                 [counts](size_t index, ObjectScan*, size_t) { ++(*counts)[index]; });
  }

  StatusOr<uint64_t> CountAll() override {
    uint64_t quads = 0;
    QR_RETURN_IF_ERROR(ScanAll([&quads](std::span<const TermId> some) { quads += some.size(); }));
    return quads;
  }

  StatusOr<std::vector<TermId>> AllLiterals() override {
    std::vector<TermId> literals;
    QR_RETURN_IF_ERROR(ScanAll([&literals](std::span<const TermId> some) {
      literals.insert(literals.end(), some.begin(), some.end());
    }));
    if (specs_.size() > 1) std::ranges::sort(literals);
    literals.erase(std::ranges::unique(literals).begin(), literals.end());
    return literals;
  }

 private:
  // The copies of a triple come one after the other, because the graph is the last column.
  bool Takes(const SearchedQuad& quad) {
    if (!Admits(graphs_, quad[kQuadGraph]) || ignored_.contains(quad)) return false;
    if (!graphs_.merged) return true;
    const SearchedQuad triple = {quad[kQuadSubject], quad[kQuadPredicate], quad[kQuadLiteral]};
    return std::exchange(last_triple_, triple) != triple;
  }

  template <typename Visit>
  Status Merge(std::span<const TermId> literals, bool whole, Visit visit) {
    for (const store::ScanSpec& spec : specs_) {
      if (literals.empty()) break;
      last_triple_ = {};
      ObjectScan scan(context_->view(), spec, whole);
      for (size_t next = 0; next < literals.size();) {
        QR_ASSIGN_OR_RETURN(const std::span<const TermId> objects, scan.Next(literals[next]));
        if (objects.empty()) break;
        QR_RETURN_IF_ERROR(CountWork(objects.size_bytes()));
        for (size_t row = 0; row < objects.size() && next < literals.size();) {
          if (objects[row] == literals[next]) {
            visit(next, &scan, row++);
          } else if (objects[row] < literals[next]) {
            row = Gallop(objects, row, literals[next]);
          } else {
            next = Gallop(literals, next, objects[row]);
          }
        }
      }
    }
    return OkStatus();
  }

  // Returns the first position behind `from` whose id is not below `wanted`.
  static size_t Gallop(std::span<const TermId> ids, size_t from, TermId wanted) {
    size_t step = 1;
    for (; from + step < ids.size() && ids[from + step] < wanted; step *= 2) from += step;
    const auto within = ids.subspan(from + 1, std::min(step, ids.size() - from) - 1);
    return from + 1 +
           static_cast<size_t>(std::ranges::lower_bound(within, wanted) - within.begin());
  }

  // Visits the objects of all quads that have a literal, in ascending pieces for each predicate.
  Status ScanAll(absl::FunctionRef<void(std::span<const TermId>)> visit) {
    std::vector<TermId> taken;
    for (const store::ScanSpec& spec : specs_) {
      last_triple_ = {};
      ObjectScan scan(context_->view(), spec, /*whole=*/!takes_all_);
      while (true) {
        QR_ASSIGN_OR_RETURN(std::span<const TermId> objects, scan.Next(kFirstLiteralId));
        QR_RETURN_IF_ERROR(CountWork(objects.size_bytes()));
        objects = {objects.begin(), std::ranges::lower_bound(objects, kBehindLiteralIds)};
        if (objects.empty()) break;
        taken.clear();
        for (size_t row = 0; !takes_all_ && row < objects.size(); ++row) {
          if (Takes(scan.QuadAt(row))) taken.push_back(objects[row]);
        }
        visit(takes_all_ ? objects : taken);
      }
    }
    return OkStatus();
  }

  const SearchedGraphs<TermId>& graphs_;
  const std::set<SearchedQuad>& ignored_;
  std::vector<store::ScanSpec> specs_;
  // Every row of the scans belongs to the corpus.
  bool takes_all_ = false;
  SearchedQuad last_triple_;
};

}  // namespace

std::unique_ptr<QuadCorpus> NewViewCorpus(ExecContext* context,
                                          std::optional<std::vector<TermId>> predicates,
                                          const SearchedGraphs<TermId>* graphs,
                                          const std::set<SearchedQuad>* ignored) {
  return std::make_unique<ViewCorpus>(context, std::move(predicates), *graphs, *ignored);
}

}  // namespace quadraft::sparql
