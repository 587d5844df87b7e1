#include "store/index/union_view.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "store/read/characteristic_sets.h"
#include "store/read/merged_scan.h"
#include "store/read/shard_scans.h"
#include "store/read/term_id.h"

namespace quadraft::store {
namespace {

// Returns kNoTerm if the prefix has no id for the position.
TermId IdInPrefix(const ScanSpec& spec, Position position) {
  const auto columns = PermutationColumns(spec.permutation);
  for (size_t i = 0; i < spec.prefix.size(); ++i) {
    if (columns[i] == position) return spec.prefix[i];
  }
  return kNoTerm;
}

// The fences of so few rows say little about their values, so those are counted.
constexpr size_t kCountedPartRows = 2048;
// Parts are compared in so many places to find how many values they share.
constexpr size_t kOverlapPlaces = 2;

// Returns ReadView::EstimateDistinct of one part, or zero if that is not known.
StatusOr<uint64_t> DistinctInPart(const ReadView& view, const ScanSpec& spec) {
  QR_ASSIGN_OR_RETURN(const std::optional<uint64_t> estimate, view.EstimateDistinct(spec));
  const uint64_t values = estimate.value_or(0);
  const auto scan = values < kCountedPartRows ? view.ScanColumns(spec, {.columns = 1}) : nullptr;
  ColumnBatch batch;
  uint64_t counted = 0;
  TermId last = kNoTerm;
  for (size_t read = 0; scan != nullptr && read < kCountedPartRows; read += batch.rows()) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return counted;
    for (const TermId id : batch.columns[0]) counted += id != std::exchange(last, id) ? 1 : 0;
  }
  return std::max(values, counted);
}

// Appends the first values above `place` to *found, each once for every part that has it.
Status AppendValuesAbove(TermId place, const std::vector<std::unique_ptr<QuadScan>>& scans,
                         std::vector<TermId>* found) {
  ColumnBatch batch;
  // All parts have been read up to this value.
  TermId last(UINT64_MAX);
  const ptrdiff_t first = std::ssize(*found);
  for (const auto& scan : scans) {
    QR_RETURN_IF_ERROR(scan->SeekTo({place.Next()}));
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) continue;
    last = std::min(last, batch.columns[0].back());
    std::ranges::unique_copy(batch.columns[0], std::back_inserter(*found));
  }
  found->erase(
      std::remove_if(found->begin() + first, found->end(), [last](TermId id) { return id > last; }),
      found->end());
  return OkStatus();
}

// Returns about how many parts have each value of the column after the prefix. A sampled key is
// likely to be a frequent one, so this looks at the values that follow it.
StatusOr<double> PartsPerValue(const std::vector<UnionView::Part>& parts, const ScanSpec& spec,
                               std::vector<TermId> places) {
  const auto all = static_cast<double>(parts.size());
  std::vector<std::unique_ptr<QuadScan>> scans;
  scans.reserve(parts.size());
  for (const UnionView::Part& part : parts) {
    if (scans.emplace_back(part.view->ScanColumns(spec, {.columns = 1})) == nullptr) return all;
  }
  if (places.empty()) places.push_back(kNoTerm);
  std::vector<TermId> found;
  for (const TermId place : places) {
    const TermId from = found.empty() ? place : std::max(place, std::ranges::max(found));
    QR_RETURN_IF_ERROR(AppendValuesAbove(from, scans, &found));
  }
  if (found.empty()) return all;
  std::ranges::sort(found);
  const ptrdiff_t distinct = std::unique(found.begin(), found.end()) - found.begin();
  return static_cast<double>(found.size()) / static_cast<double>(distinct);
}

}  // namespace

StatusOr<QuadBucket> BucketInView(const ReadView& view, const Partitioner& partitioner,
                                  TermId subject, TermId predicate) {
  if (partitioner.is_hash()) {
    QR_ASSIGN_OR_RETURN(const uint32_t bucket, view.BucketOfSubject(subject));
    return QuadBucket{bucket};
  }
  QR_ASSIGN_OR_RETURN(const rdf::Term subject_term, view.Lookup(subject));
  QR_ASSIGN_OR_RETURN(const rdf::Term predicate_term,
                      partitioner.has_families() ? view.Lookup(predicate) : rdf::Term());
  return QuadBucket{partitioner.BucketOf(subject_term, predicate_term), partitioner.has_families()};
}

UnionView::UnionView(std::vector<Part> parts, Timestamp timestamp, Partitioner partitioner)
    : parts_(std::move(parts)), timestamp_(timestamp), partitioner_(std::move(partitioner)) {
  QR_CHECK(!parts_.empty() && parts_[0].first_bucket == 0);
}

bool UnionView::HasOrder(Permutation order) const {
  return std::all_of(parts_.begin(), parts_.end(),
                     [order](const Part& part) { return part.view->HasOrder(order); });
}

const ReadView* UnionView::OwnerOf(const ScanSpec& spec) const {
  const TermId subject = IdInPrefix(spec, Position::kSubject);
  if (subject == kNoTerm) return nullptr;
  // No part has a quad with any other kind of subject, so one can answer for all.
  const IdTag tag = TagOf(subject);
  if (parts_.size() == 1 || (tag != IdTag::kIri && tag != IdTag::kBlank))
    return parts_[0].view.get();
  const TermId predicate = IdInPrefix(spec, Position::kPredicate);
  if (predicate == kNoTerm && partitioner_.has_families()) return nullptr;
  // This fails for the ids that an overlay or a gathering read has made up.
  const StatusOr<QuadBucket> found = BucketInView(*this, partitioner_, subject, predicate);
  if (!found.ok()) return nullptr;
  const auto behind = std::upper_bound(
      parts_.begin(), parts_.end(), found->bucket,
      [](uint32_t wanted, const Part& part) { return wanted < part.first_bucket; });
  return std::prev(behind)->view.get();
}

std::unique_ptr<QuadScan> UnionView::Scan(const ScanSpec& spec) const {
  if (const ReadView* const owner = OwnerOf(spec)) return owner->Scan(spec);
  std::vector<std::unique_ptr<QuadScan>> scans;
  scans.reserve(parts_.size());
  for (const Part& part : parts_) scans.push_back(part.view->Scan(spec));
  return MergeScans(std::move(scans), 4 - spec.prefix.size());
}

bool UnionView::has_column_scans() const {
  return std::all_of(parts_.begin(), parts_.end(),
                     [](const Part& part) { return part.view->has_column_scans(); });
}

bool UnionView::is_thread_safe() const {
  return std::all_of(parts_.begin(), parts_.end(),
                     [](const Part& part) { return part.view->is_thread_safe(); });
}

std::vector<const ReadView*> UnionView::Parts() const {
  std::vector<const ReadView*> views;
  if (partitioner_.has_families()) return views;
  views.reserve(parts_.size());
  for (const Part& part : parts_) views.push_back(part.view.get());
  return views;
}

std::unique_ptr<QuadScan> UnionView::ScanColumns(const ScanSpec& spec,
                                                 const ColumnNeed& need) const {
  const ReadView* const owner = parts_.size() == 1 ? parts_[0].view.get() : OwnerOf(spec);
  if (owner != nullptr) return owner->ScanColumns(spec, need);
  ColumnNeed of_part = need;
  if (need.order == ColumnNeed::Order::kFirstColumn) of_part.columns |= 1;
  if (need.order == ColumnNeed::Order::kAllColumns) of_part.columns = ColumnNeed().columns;
  std::vector<std::unique_ptr<QuadScan>> scans;
  scans.reserve(parts_.size());
  for (const Part& part : parts_) {
    if (scans.emplace_back(part.view->ScanColumns(spec, of_part)) == nullptr) return nullptr;
  }
  if (need.order == ColumnNeed::Order::kNone) return ConcatenateScans(std::move(scans));
  // The rows of a subject lie in one part, so merging by subject keeps the order of all columns.
  const bool by_subject =
      !partitioner_.has_families() &&
      PermutationColumns(spec.permutation)[spec.prefix.size()] == Position::kSubject;
  if (need.order == ColumnNeed::Order::kFirstColumn || by_subject)
    return MergeByFirstColumn(std::move(scans));
  return MergeScans(std::move(scans), 4 - spec.prefix.size());
}

// Parts of any size count alike. That is exact for hashed buckets, and close enough for others.
std::vector<TermId> UnionView::SampleKeys(const ScanSpec& spec, size_t count) const {
  std::vector<TermId> keys;
  for (const Part& part : parts_) {
    const std::vector<TermId> more = part.view->SampleKeys(spec, count);
    keys.insert(keys.end(), more.begin(), more.end());
  }
  ThinOutKeys(count, &keys);
  return keys;
}

// Two parts may share a run. The second then finds that run's companion in *out, and leaves it out.
StatusOr<bool> UnionView::ListGraphs(std::string_view dataset, DatasetGraphs* out) const {
  for (const Part& part : parts_) {
    QR_ASSIGN_OR_RETURN(const bool listed, part.view->ListGraphs(dataset, out));
    if (!listed) return false;
  }
  return true;
}

Status UnionView::CompanionsOf(const CompanionRequest& request,
                               std::vector<std::shared_ptr<const search::Companion>>* out) const {
  for (const Part& part : parts_) QR_RETURN_IF_ERROR(part.view->CompanionsOf(request, out));
  return OkStatus();
}

StatusOr<uint64_t> UnionView::EstimateRows(const ScanSpec& spec) const {
  if (const ReadView* const owner = OwnerOf(spec)) return owner->EstimateRows(spec);
  uint64_t rows = 0;
  for (const Part& part : parts_) {
    QR_ASSIGN_OR_RETURN(const uint64_t more, part.view->EstimateRows(spec));
    rows += more;
  }
  return rows;
}

// Subjects differ from part to part. A sample says how often other values repeat.
StatusOr<std::optional<uint64_t>> UnionView::EstimateDistinct(const ScanSpec& spec) const {
  if (const ReadView* const owner = OwnerOf(spec)) return owner->EstimateDistinct(spec);
  const bool subjects =
      PermutationColumns(spec.permutation)[spec.prefix.size()] == Position::kSubject;
  uint64_t most = 0, sum = 0;
  for (const Part& part : parts_) {
    QR_ASSIGN_OR_RETURN(const uint64_t values, DistinctInPart(*part.view, spec));
    most = std::max(most, values);
    sum += values;
  }
  if (!subjects && sum > most) {
    QR_ASSIGN_OR_RETURN(const double repeats,
                        PartsPerValue(parts_, spec, SampleKeys(spec, kOverlapPlaces)));
    sum = static_cast<uint64_t>(static_cast<double>(sum) / repeats);
  }
  const uint64_t distinct = std::max(most, sum);
  return distinct == 0 ? std::optional<uint64_t>() : std::optional<uint64_t>(distinct);
}

StatusOr<std::shared_ptr<const CharacteristicSets>> UnionView::SetsOf(TermId graph) const {
  if (!partitioner_.is_hash() && parts_.size() > 1) return ReadView::SetsOf(graph);
  for (const Part& part : parts_) {
    QR_ASSIGN_OR_RETURN(auto sets, part.view->SetsOf(graph));
    if (sets != nullptr && sets->size() > 0) return sets;
  }
  return std::shared_ptr<const CharacteristicSets>();
}

}  // namespace quadraft::store
