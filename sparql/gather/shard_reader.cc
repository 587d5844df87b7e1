#include "sparql/gather/shard_reader.h"

#include <algorithm>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "core/base/sim_points.h"
#include "sparql/exec/context.h"
#include "sparql/gather/id_patterns.h"
#include "sparql/gather/messages.h"
#include "store/read/restricted_view.h"

namespace quadraft::sparql {
namespace {

// The simulator's datasets are small, and take several pages only if those are this short.
constexpr uint64_t kShortAnswerRows = ShardReader::kRowsPerRequest + 4;
constexpr size_t kBytesPerPageQuad = 8;

// Makes one page.
class PageMaker {
 public:
  PageMaker(const store::ReadView& view, uint64_t reader, uint64_t rows_max)
      : view_(view), reader_(reader), rows_max_(rows_max) {}

  bool full() const {
    return bytes_ >= ShardReader::kPageBytes ||
           unfolded_bytes_ >= ShardReader::kUnfoldedPageBytes || rows_seen_ >= rows_max_;
  }
  const ShardPage& page() const { return page_; }

  Status Add(const ShardRequest& request) {
    rows_seen_ += ShardReader::kRowsPerRequest;
    ShardResult& result = page_.results.emplace_back();
    result.restarted = request.cursor && request.cursor->reader != reader_;
    IdQuad pattern;
    for (size_t i = 0; i < pattern.size(); ++i) {
      const std::optional<rdf::Term>& term = request.selection.terms[i];
      if (!term) continue;
      auto& [last, id] = last_terms_[i];
      if (last == nullptr || *last != *term) {
        last = &*term;
        id = store::InlineId(*term);
        if (!id) {
          QR_ASSIGN_OR_RETURN(id, view_.Find(*term));
        }
      }
      if (!id) return OkStatus();
      pattern[i] = *id;
    }
    if (request.operation != ShardOperation::kEstimate) return Read(request, pattern, &result);
    QR_ASSIGN_OR_RETURN(result.rows, view_.EstimateRows(ScanOfPattern(pattern)));
    return OkStatus();
  }

 private:
  // Returns true if `quad` stands for the same row of the result as `last`, which came before it.
  static bool Repeats(const ShardRequest& request, const IdQuad& last, const IdQuad& quad) {
    if (request.operation == ShardOperation::kGraphs) return last[kGraphAt] == quad[kGraphAt];
    if (request.selection.graphs != GraphScope::kMerged) return last == quad;
    return std::equal(last.begin(), last.begin() + kGraphAt, quad.begin());
  }

  static store::ScanSpec SpecOf(const ShardRequest& request, const IdQuad& pattern) {
    store::ScanSpec spec = ScanOfPattern(pattern);
    // Merging needs the copies of a triple side by side. Otherwise each graph comes in one piece.
    if (spec.prefix.empty() && request.selection.graphs != GraphScope::kMerged) {
      spec.permutation = store::Permutation::kGspo;
    }
    if (request.rows_max < store::kBatchRows) spec.first_rows = request.rows_max + 1;
    return spec;
  }

  static Status SeekToStart(const ShardRequest& request, const store::ScanSpec& spec,
                            const std::optional<IdQuad>& last, store::QuadScan* scan) {
    std::vector<TermId> key;
    if (last) {
      for (size_t column = spec.prefix.size(); column < last->size(); ++column) {
        key.push_back((*last)[PositionOfColumn(spec.permutation, column)]);
      }
    } else if (spec.prefix.empty() && request.selection.graphs == GraphScope::kNamed) {
      key.push_back(store::kDefaultGraphId.Next());
    }
    return key.empty() ? OkStatus() : scan->SeekTo(key);
  }

  Status Read(const ShardRequest& request, const IdQuad& pattern, ShardResult* result) {
    const store::ScanSpec spec = SpecOf(request, pattern);
    const auto columns = store::PermutationColumns(spec.permutation);
    const size_t prefix = spec.prefix.size();
    std::optional<IdQuad> last;
    if (request.cursor && !result->restarted) last = request.cursor->last;
    const auto scan = view_.Scan(spec);
    QR_RETURN_IF_ERROR(SeekToStart(request, spec, last, scan.get()));
    // Each request that a page answers moves on by at least one row.
    bool moved = false;
    IdQuad quad = pattern;
    while (true) {
      QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch_));
      if (rows == 0) return OkStatus();
      for (size_t row = 0; row < rows; ++row, ++rows_seen_) {
        for (size_t column = prefix; column < columns.size(); ++column) {
          quad[static_cast<size_t>(columns[column])] = batch_.columns[column - prefix][row];
        }
        if (last && Repeats(request, *last, quad)) continue;
        if (last && moved && (result->rows >= request.rows_max || full())) {
          result->rest = ShardCursor{reader_, *last};
          return OkStatus();
        }
        last = quad;
        moved = true;
        QR_RETURN_IF_ERROR(Take(request, quad, result));
      }
      if (prefix == columns.size()) return OkStatus();
      if (request.operation == ShardOperation::kGraphs) {
        QR_RETURN_IF_ERROR(scan->SeekTo({quad[kGraphAt].Next()}));
      }
    }
  }

  Status Take(const ShardRequest& request, IdQuad quad, ShardResult* result) {
    const GraphScope graphs = request.selection.graphs;
    if (graphs == GraphScope::kNamed && quad[kGraphAt] == store::kDefaultGraphId) return OkStatus();
    ++result->rows;
    if (request.operation == ShardOperation::kCount) return OkStatus();
    if (graphs == GraphScope::kMerged) quad[kGraphAt] = store::kDefaultGraphId;
    std::array<uint32_t, 4> indexes{};
    for (size_t i = 0; i < quad.size(); ++i) {
      QR_ASSIGN_OR_RETURN(indexes[i], IndexOf(quad[i]));
    }
    page_.quads.push_back(indexes);
    bytes_ += kBytesPerPageQuad;
    return OkStatus();
  }

  StatusOr<uint32_t> IndexOf(TermId id) {
    const auto [known, added] = indexes_.try_emplace(id, static_cast<uint32_t>(indexes_.size()));
    if (added) {
      QR_ASSIGN_OR_RETURN(page_.terms.emplace_back(), view_.Lookup(id));
    }
    const rdf::Term& term = page_.terms[known->second];
    const size_t bytes = term.value.size() + term.datatype.size() + term.language.size();
    if (added) bytes_ += bytes;
    unfolded_bytes_ += sizeof(term) + bytes;
    return known->second;
  }

  const store::ReadView& view_;
  const uint64_t reader_, rows_max_;
  ShardPage page_;
  absl::flat_hash_map<TermId, uint32_t> indexes_;  // Into page_.terms. Never iterated.
  // Successive requests mostly share their predicate and graph. This points into the question.
  std::array<std::pair<const rdf::Term*, std::optional<TermId>>, 4> last_terms_{};
  store::ColumnBatch batch_;
  size_t bytes_ = 0, unfolded_bytes_ = 0;
  uint64_t rows_seen_ = 0;
};

}  // namespace

ShardReader::ShardReader(std::shared_ptr<const store::ReadView> view, uint64_t id,
                         uint64_t rows_per_answer, std::optional<Hash128> version)
    : view_(std::move(view)),
      id_(id),
      rows_per_answer_(rows_per_answer),
      fragments_([this](const ReadGrants& grants) { return ViewFor(grants); }, id, version) {}

const std::shared_ptr<const store::ReadView>& ShardReader::ViewFor(const ReadGrants& grants) {
  if (!grants) return view_;
  if (restricted_ == nullptr || *grants != grants_) {
    grants_ = *grants;
    restricted_ = store::Restrict(view_, auth::GraphRights(grants_),
                                  [this] { return CheckInterrupted({.cancelled = &cancelled_}); });
  }
  return restricted_;
}

StatusOr<std::string> ShardReader::Answer(std::string_view question, QueryLimits limits) {
  const uint64_t rows_max = SIM_MAYBE("short-shard-page") ? kShortAnswerRows : rows_per_answer_;
  if (IsFragmentRequest(question)) {
    limits.cancelled = &cancelled_;
    return fragments_.Answer(question, limits,
                             std::max(rows_max, kRowsPerRequest + 1) - kRowsPerRequest);
  }
  QR_ASSIGN_OR_RETURN(const ShardQuestion decoded, DecodeQuestion(question));
  PageMaker maker(*ViewFor(decoded.grants), id_, rows_max);
  for (const ShardRequest& request : decoded.requests) {
    QR_RETURN_IF_ERROR(maker.Add(request));
    if (maker.full()) break;
  }
  quads_sent_.fetch_add(maker.page().quads.size(), std::memory_order_relaxed);
  return EncodePage(maker.page());
}

}  // namespace quadraft::sparql
