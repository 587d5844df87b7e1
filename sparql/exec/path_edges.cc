#include "sparql/exec/path_edges.h"

#include <algorithm>
#include <utility>

#include "sparql/exec/fetching_view.h"
#include "sparql/planner/plan_nodes.h"
#include "store/read/id_vectors.h"

namespace quadraft::sparql {
namespace {

// No query has these variables.
constexpr Var kEdgeSubject{UINT32_MAX}, kEdgeObject{UINT32_MAX - 1};

// A look-up in one shard takes as long as a scan needs for at least so many rows. An edge of the
// adjacency list is read and then hashed. That costs about two rows, or one in a column scan.
constexpr uint64_t kRowsPerLookUp = 64, kRowsPerListedEdge = 2, kRowsPerEdgeOfColumns = 1;
// A gathered view looks for an object in every local shard and in the fetched quads.
constexpr uint64_t kRowsPerGatheredLookUp = 4 * kRowsPerLookUp;
// A merge may read so many rows of each shard in vain, so the look-ups must cost more.
constexpr size_t kMergeWasteRows = 2 * kBatchRows, kEagerMergedNodesMin = 2;
// A node with more edges from several shards is looked up, which needs no buffer.
constexpr size_t kSortedEndsMax = 8 * kBatchRows;
// An estimate may count a thousand rows, so a search of fewer look-ups does not ask for one.
constexpr uint64_t kLookUpsBeforeEstimate = 32, kEagerLookUpsBeforeEstimate = 4;
// In PathWork, a node counts as so many edges. That lies between its cost in the list and that of
// a look-up.
constexpr uint64_t kPathWorkPerNode = 16;
// An edge counts as so many bytes for ExecContext::CountWork, which then looks at the clock after
// every 16,384 edges.
constexpr size_t kClockWorkPerEdge = 16;
// Look-ups are kept only while the query uses less than this part of its memory.
constexpr size_t kKeptLookUpsShare = 4;

bool IsQueryLocal(TermId id) { return id != kNoTerm && store::TagOf(id) == store::IdTag::kLocal; }

Status CountPathWork(ExecContext* context, uint64_t edges, PathWork* work) {
  work->done += edges;
  if (work->over_limit()) return Aborted("a step of a path has passed its limit of work");
  return context->CountWork(edges * kClockWorkPerEdge);
}

// A position in the edges of one shard, which are sorted by their starts.
struct EdgeCursor {
  // Passes over the edges of the batch up to those of `node`, and returns the ends of these.
  std::span<const TermId> Take(TermId node) {
    if (row == batch.rows) return {};
    const TermId* const starts = batch.columns[0].data();
    const size_t first = row = store::GallopTo(starts, row, batch.rows, node);
    while (row < batch.rows && starts[row] == node) ++row;
    return {batch.columns[1].data() + first, row - first};
  }

  Status Load() {
    QR_ASSIGN_OR_RETURN(const size_t rows, source.Next(&batch));
    row = 0;
    ended = rows == 0;
    return OkStatus();
  }

  QuadSource source;
  Batch batch;
  size_t row = 0;
  bool ended = false;
};

std::vector<const store::ReadView*> PartsOrWhole(const store::ReadView& view) {
  std::vector<const store::ReadView*> parts = view.Parts();
  if (parts.empty()) parts.push_back(&view);
  return parts;
}

}  // namespace

PathEdges::PathEdges(ExecContext* context, const QuadPattern& quad)
    : context_(context),
      quad_(quad),
      gathered_(context->view().is_gathered()),
      parts_(PartsOrWhole(context->view())),
      list_cost_(kRowsPerLookUp * (context->limits().fast_paths.eager ? kEagerLookUpsBeforeEstimate
                                                                      : kLookUpsBeforeEstimate)) {}

std::optional<store::Permutation> PathEdges::OrderByStart(bool forward) const {
  using enum store::Permutation;
  const bool one_graph = quad_.slots[3].id != kNoTerm;
  if (predicate() == kNoTerm && forward) return one_graph ? kGspo : kSpog;
  if (predicate() == kNoTerm) return one_graph ? kGosp : kOspg;
  if (!forward) return one_graph ? kGpos : kPosg;
  const store::Permutation order = one_graph ? kGpso : kPsog;
  return context_->view().HasOrder(order) ? std::optional(order) : std::nullopt;
}

QuadSource PathEdges::OpenScan(store::Permutation order, const store::ReadView* part) const {
  QuadPattern quad = quad_;
  quad.slots[0].var = kEdgeSubject;
  quad.slots[2].var = kEdgeObject;
  const ScanOptions options{.by_column = context_->limits().fast_paths.column_scans,
                            .part = {.view = part},
                            .fully_ordered = true};
  return QuadSource(context_, quad, order, ScanVars(quad, order), options);
}

uint64_t PathEdges::LookUpCost(bool forward) const {
  if (forward) return kRowsPerLookUp;
  return gathered_ ? kRowsPerGatheredLookUp : parts_.size() * kRowsPerLookUp;
}

Status PathEdges::AddEnds(std::span<const TermId> ends, PathWork* work, KeySet* out) {
  for (const TermId& end : ends) QR_RETURN_IF_ERROR(out->Insert(&end).status());
  return CountPathWork(context_, ends.size(), work);
}

Status PathEdges::Follow(std::span<const TermId> nodes, bool forward, PathWork* work, KeySet* out) {
  QR_RETURN_IF_ERROR(CountPathWork(context_, kPathWorkPerNode * nodes.size(), work));
  if (IsQueryLocal(predicate())) return OkStatus();
  const size_t column = forward ? 0 : 1;
  const bool eager = context_->limits().fast_paths.eager;
  const size_t merged_min =
      eager ? kEagerMergedNodesMin : parts_.size() * kMergeWasteRows / LookUpCost(forward);
  bool merges = !gathered_ && nodes.size() >= merged_min;
  while (!nodes.empty()) {
    QR_RETURN_IF_ERROR(UpdateList(column, nodes.size() * LookUpCost(forward)));
    if (list_) return FollowList(nodes, column, work, out);
    size_t served = 1;
    if (const auto order = std::exchange(merges, false) ? OrderByStart(forward) : std::nullopt) {
      QR_ASSIGN_OR_RETURN(served, Merge(nodes, forward, *order, work, out));
    } else {
      QR_RETURN_IF_ERROR(LookUp(nodes.front(), forward, work, out));
    }
    nodes = nodes.subspan(served);
  }
  return OkStatus();
}

Status PathEdges::LookUp(TermId node, bool forward, PathWork* work, KeySet* out) {
  if (IsQueryLocal(node)) return OkStatus();
  std::optional<KeptLookUps>& kept = kept_[forward ? 0 : 1];
  if (const uint32_t number = kept ? kept->nodes.NumberOf(&node) : kNoRow; number != kNoRow) {
    const TermId* const ends = kept->ends.data();
    return AddEnds({ends + kept->offsets[number], ends + kept->offsets[number + 1]}, work, out);
  }
  QR_RETURN_IF_ERROR(context_->CheckInterrupted());
  QuadPattern quad = quad_;
  quad.slots[forward ? 0 : 2].id = node;
  quad.slots[forward ? 2 : 0].var = forward ? kEdgeObject : kEdgeSubject;
  QuadSource source(context_, quad, BestPermutation(quad));
  read_cost_ += LookUpCost(forward);
  // Without a list, searches from many starts would repeat their look-ups. Reading more than a
  // batch of edges costs far more than finding them, so those are not kept.
  bool keeps = gathered_ && list_cost_ == UINT64_MAX;
  std::vector<TermId> ends;
  Batch batch;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t rows, source.Next(&batch));
    if (rows == 0) break;
    read_cost_ += rows;
    QR_RETURN_IF_ERROR(AddEnds(batch.columns[0], work, out));
    keeps = keeps && ends.size() + rows <= kBatchRows;
    if (keeps) ends.insert(ends.end(), batch.columns[0].begin(), batch.columns[0].end());
  }
  if (keeps) Keep(node, ends, &kept);
  return OkStatus();
}

void PathEdges::Keep(TermId node, std::span<const TermId> ends, std::optional<KeptLookUps>* kept) {
  if (context_->used_bytes() > context_->limits().memory_bytes_max / kKeptLookUpsShare)
    return kept->reset();
  KeptLookUps& all = *kept ? **kept : kept->emplace(context_);
  // The vectors may be half empty.
  const size_t bytes = 2 * (ends.size_bytes() + sizeof(size_t));
  if (!all.charge.Add(bytes).ok() || !all.nodes.Insert(&node).ok()) return kept->reset();
  all.ends.insert(all.ends.end(), ends.begin(), ends.end());
  all.offsets.push_back(all.ends.size());
}

// Each shard is probed on its own, so only the edges that are followed must be put in order.
StatusOr<size_t> PathEdges::Merge(std::span<const TermId> nodes, bool forward,
                                  store::Permutation order, PathWork* work, KeySet* out) {
  std::vector<EdgeCursor> cursors;
  cursors.reserve(parts_.size());
  for (const store::ReadView* const part : parts_) cursors.push_back({OpenScan(order, part)});
  read_cost_ += parts_.size() * kRowsPerLookUp;
  uint64_t unused_rows = 0, allowed_rows = parts_.size() * kBatchRows;
  // Only the edges that lead to a node can lie in several shards.
  const bool sorts = !forward && parts_.size() > 1;
  std::vector<TermId> ends;
  for (size_t served = 0; served < nodes.size(); ++served, allowed_rows += LookUpCost(forward)) {
    ends.clear();
    for (EdgeCursor& cursor : cursors) {
      while (!cursor.ended) {
        const std::span<const TermId> found = cursor.Take(nodes[served]);
        unused_rows -= found.size();
        if (sorts) {
          ends.insert(ends.end(), found.begin(), found.end());
        } else if (!found.empty()) {
          QR_RETURN_IF_ERROR(AddEnds(found, work, out));
        }
        if (cursor.row < cursor.batch.rows) break;
        if (ends.size() > kSortedEndsMax) return served;
        // Otherwise the node's edges may go on in the next batch.
        if (found.empty()) {
          if (unused_rows > allowed_rows) return served;
          QR_RETURN_IF_ERROR(cursor.source.SkipTo(nodes[served]));
        }
        QR_RETURN_IF_ERROR(context_->CheckInterrupted());
        QR_RETURN_IF_ERROR(cursor.Load());
        read_cost_ += cursor.batch.rows;
        unused_rows += cursor.batch.rows;
      }
    }
    if (ends.empty()) continue;
    std::ranges::sort(ends);
    QR_RETURN_IF_ERROR(AddEnds(ends, work, out));
  }
  return nodes.size();
}

Status PathEdges::FollowList(std::span<const TermId> nodes, size_t column, PathWork* work,
                             KeySet* out) {
  const JoinIndex& index = *list_->indexes[column];
  const TermId* const starts = list_->edges.column(column).data();
  const TermId* const ends = list_->edges.column(1 - column).data();
  // The list has one shard after the other, and the edges that lead to a node can lie in several.
  const bool sorts = column == 1 && parts_.size() > 1;
  std::vector<TermId> found;
  for (const TermId node : nodes) {
    found.clear();
    for (uint32_t row = index.First(HashStep(0, node));
         row != kNoRow && found.size() <= kSortedEndsMax; row = index.Next(row)) {
      if (starts[row] != node) continue;
      if (sorts) {
        found.push_back(ends[row]);
      } else {
        QR_RETURN_IF_ERROR(AddEnds({&ends[row], 1}, work, out));
      }
    }
    if (found.empty()) continue;
    std::ranges::sort(found);
    QR_RETURN_IF_ERROR(found.size() > kSortedEndsMax ? LookUp(node, /*forward=*/false, work, out)
                                                     : AddEnds(found, work, out));
  }
  return OkStatus();
}

bool PathEdges::IsListed(TermId node) const {
  if (!list_) return false;
  for (const std::optional<JoinIndex>& index : list_->indexes) {
    if (!index) continue;
    for (uint32_t row = index->First(HashStep(0, node)); row != kNoRow; row = index->Next(row)) {
      if (index->key_column(0)[row] == node) return true;
    }
  }
  return false;
}

Status PathEdges::UpdateList(size_t column, uint64_t cost_ahead) {
  const uint64_t cost = read_cost_ + cost_ahead;
  if (!list_ && cost < list_cost_) return OkStatus();
  if (!estimated_edges_) {
    QR_ASSIGN_OR_RETURN(estimated_edges_, EstimateEdges());
    const uint64_t rows_per_edge =
        context_->view().has_column_scans() ? kRowsPerEdgeOfColumns : kRowsPerListedEdge;
    list_cost_ = estimated_edges_ ? *estimated_edges_ * rows_per_edge : UINT64_MAX;
    if (cost < list_cost_) return OkStatus();
  }
  if (!list_) QR_RETURN_IF_ERROR(ReadList());
  // Operators begin to spill at half of the memory, and the list is easier to do without.
  if (context_->used_bytes() > context_->limits().memory_bytes_max / 2) GiveUpList();
  if (!list_ || list_->indexes[column]) return OkStatus();
  JoinIndex& index = list_->indexes[column].emplace(context_);
  return GiveUpListIfExhausted(index.Build(&list_->edges, {column}));
}

StatusOr<std::optional<uint64_t>> PathEdges::EstimateEdges() const {
  const store::ScanSpec spec = SpecFor(quad_, BestPermutation(quad_));
  if (const FetchingView* const fetching = FetchingView::Of(context_->view()))
    return fetching->EstimateIfFetched(spec);
  if (gathered_) return std::optional<uint64_t>();
  QR_ASSIGN_OR_RETURN(const uint64_t edges, context_->view().EstimateRows(spec));
  return std::optional(edges);
}

Status PathEdges::ReadList() {
  const size_t edges = *estimated_edges_;
  if (!context_->HasRoomFor(2 * edges * sizeof(TermId) + JoinIndex::BytesFor(edges))) {
    GiveUpList();
    return OkStatus();
  }
  const std::optional<store::Permutation> by_subject = OrderByStart(/*forward=*/true);
  const store::Permutation order = by_subject ? *by_subject : *OrderByStart(/*forward=*/false);
  Batch batch;
  list_.emplace(context_);
  for (const store::ReadView* const part : parts_) {
    for (QuadSource source = OpenScan(order, part); list_;) {
      QR_RETURN_IF_ERROR(context_->CheckInterrupted());
      QR_ASSIGN_OR_RETURN(const size_t rows, source.Next(&batch));
      if (rows == 0) break;
      if (!by_subject) batch.columns[0].swap(batch.columns[1]);
      // The estimate may have been too low.
      if (context_->HasRoomFor(list_->edges.BytesToAppend(rows))) {
        QR_RETURN_IF_ERROR(GiveUpListIfExhausted(list_->edges.Append(batch)));
      } else {
        GiveUpList();
      }
    }
  }
  return OkStatus();
}

void PathEdges::GiveUpList() {
  list_.reset();
  list_cost_ = UINT64_MAX;
}

Status PathEdges::GiveUpListIfExhausted(const Status& status) {
  if (!absl::IsResourceExhausted(status)) return status;
  GiveUpList();
  return OkStatus();
}

Status PathEdges::AddStarts(bool forward, KeySet* out) {
  if (IsQueryLocal(predicate())) return OkStatus();
  QuadPattern quad = quad_;
  quad.slots[forward ? 0 : 2].var = forward ? kEdgeSubject : kEdgeObject;
  QuadSource source(context_, quad, BestPermutation(quad));
  Batch batch;
  while (true) {
    QR_RETURN_IF_ERROR(context_->CheckInterrupted());
    QR_ASSIGN_OR_RETURN(const size_t rows, source.Next(&batch));
    if (rows == 0) return OkStatus();
    read_cost_ += rows;
    for (const TermId& node : batch.columns[0]) QR_RETURN_IF_ERROR(out->Insert(&node).status());
  }
}

}  // namespace quadraft::sparql
