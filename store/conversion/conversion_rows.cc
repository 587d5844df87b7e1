#include "store/conversion/conversion_rows.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "store/read/read_view.h"
#include "store/runs/run_cursor.h"
#include "store/state/keyed_table.h"
#include "store/state/quad_sums.h"
#include "store/state/retired_spaces.h"

namespace quadraft::store {
namespace {

constexpr size_t kCopiedTableBytesMax = 4u << 20;  // In one step.
// The terms of so many quads are looked up together.
constexpr size_t kCheckedQuadsTogether = 1024;

TermId DenseIdOf(TermId id) { return HasSequence(id) ? MakeTermId(TagOf(id), SequenceOf(id)) : id; }

// These keys hold terms and no ids, so they are copied as they are.
std::vector<std::string> SideTablePrefixes(const GraphMeta& meta) {
  std::vector<std::string> prefixes = {SpacePrefix(kSessionKind, meta.space),
                                       SpacePrefix(kTransactionKind, meta.space),
                                       SpacePrefix(kRecordKind, meta.space)};
  if (meta.keyed.count > 0) prefixes.push_back(KeyedTablesPrefix(meta.space));
  return prefixes;
}

}  // namespace

void ItemSum::AddBytes(std::string_view bytes, uint64_t seed) {
  ++count;
  hash += Fingerprint64(bytes, seed);
}

void ItemSum::AddRow(const Row& row) {
  AddBytes({reinterpret_cast<const char*>(row.ids.data()), sizeof(row.ids)}, row.at);
}

StatusOr<bool> RowPass::Next(const KvStore& kv, const StoredRuns& runs, size_t rows_max,
                             Visitor visit) {
  const std::shared_ptr<const KvSnapshot> snapshot = kv.Snapshot();
  RunMerge merge;
  for (const auto& run : runs) merge.Add(RunCursor(*run, *snapshot, Permutation::kSpog, {}));
  QR_RETURN_IF_ERROR(merge.SeekTo(from_));
  for (size_t rows = 0;; rows += merge.toggles().size()) {
    QR_ASSIGN_OR_RETURN(const bool found, merge.Next());
    if (!found) return true;
    if (rows >= rows_max) break;
    QR_RETURN_IF_ERROR(visit(merge.ids(), merge.toggles()));
  }
  if (merge.ids() <= from_) return DataLoss("index: rows out of order");
  from_ = merge.ids();
  return false;
}

StatusOr<std::unique_ptr<GroupConversion>> GroupConversion::Begin(KvStore& kv, GroupId group,
                                                                  const GraphMeta& old,
                                                                  QuadIndex::Options options,
                                                                  const Dictionary& terms,
                                                                  Sweeper& sweeper) {
  std::unique_ptr<GroupConversion> conversion(new GroupConversion(kv, old, terms));
  GraphMeta& meta = conversion->meta_;
  meta.quad_count = 0;
  meta.digest = {};
  meta.internal = {};
  QR_RETURN_IF_ERROR(conversion->LoadOldSpaces(options.shared_runs.get()));

  KvBatch batch;
  QR_ASSIGN_OR_RETURN(meta.space, AllocateSpaceIn(kv, &batch));
  batch.Put(OldSpaceKey(group, meta.space), {});
  QR_RETURN_IF_ERROR(kv.Write(&batch, /*sync=*/false));
  options.layout = Layout::kDense;
  const auto sweep = [&sweeper](SpaceId space, RunId run) { sweeper.AddRun(space, run); };
  QR_ASSIGN_OR_RETURN(conversion->index_, QuadIndex::Open(kv, group, meta.space, options, sweep));
  return conversion;
}

// The rows of retired spaces become ordinary versions of the new space.
Status GroupConversion::LoadOldSpaces(SharedRuns* shared) {
  QR_ASSIGN_OR_RETURN(const RetiredSpaces retired, ReadRetiredSpaces(kv_, old_.space));
  if (!retired.spaces.empty() && old_.horizon <= retired.present_horizon) {
    meta_.horizon = retired.oldest;
    for (const RetiredSpace& space : retired.spaces) {
      QR_ASSIGN_OR_RETURN(StoredRuns runs,
                          LoadRuns(kv_, space.space, kQuadShape, kRunKind, shared));
      old_spaces_.push_back({std::move(runs), space.until.Next().value()});
    }
  }
  QR_ASSIGN_OR_RETURN(StoredRuns runs, LoadRuns(kv_, old_.space, kQuadShape, kRunKind, shared));
  for (const auto& run : runs) meta_.horizon = std::max(meta_.horizon, run->horizon);
  old_spaces_.push_back({std::move(runs), std::nullopt});
  return OkStatus();
}

StatusOr<bool> GroupConversion::Step(size_t items) {
  QR_RETURN_IF_ERROR(index_->failed());
  if (stage_ == Stage::kCopyTables) return CopyTables(items);
  QR_RETURN_IF_ERROR(stage_ == Stage::kCopyRows ? CopyRows(items) : CheckRows(items));
  return false;
}

// Rows are toggles, which may lie in any runs. So each piece becomes a run, whatever the order of
// its new ids, and the index merges these. It is never allowed to drop a version.
Status GroupConversion::CopyRows(size_t rows_max) {
  const OldSpace& space = old_spaces_.back();
  std::vector<QuadChange> changes;
  const auto copy = [&](const KeyIds& old_ids, std::span<const uint64_t> toggles) {
    IdQuad quad = QuadOf(old_ids, Permutation::kSpog);
    for (TermId& id : quad) id = DenseIdOf(id);
    const auto add = [&](uint64_t at) {
      if (QR_MUTANT("conversion-loses-timestamps")) at = 1;
      changes.push_back({quad, Timestamp(at)});
      written_.AddRow({KeyOf(quad, Permutation::kSpog), at});
    };
    for (const uint64_t at : toggles) add(std::min(at, space.end.value_or(at)));
    if (space.end && toggles.size() % 2 == 1) add(*space.end);
    rows_read_ += toggles.size();
    return OkStatus();
  };
  QR_ASSIGN_OR_RETURN(const bool ended, pass_.Next(kv_, space.runs, rows_max, copy));
  index_->Add(changes);
  KvBatch nothing;
  QR_RETURN_IF_ERROR(index_->Fold(&nothing));
  if (!ended) return OkStatus();

  // How many rows a share has is not known, so only the content vouches for those.
  uint64_t expected = 0, shared_max = 0;
  for (const auto& run : space.runs)
    (run->share == nullptr ? expected : shared_max) += run->whole().rows;
  const uint64_t read = std::exchange(rows_read_, 0);
  if (read < expected || read > expected + shared_max)
    return DataLoss("index: the runs have ", read, " rows, expected ", expected);
  pass_ = {};
  old_spaces_.pop_back();
  if (old_spaces_.empty()) stage_ = Stage::kCheckRows;
  return OkStatus();
}

Status GroupConversion::CheckRows(size_t rows_max) {
  std::vector<TermId> live;
  const auto check = [&](const KeyIds& ids, std::span<const uint64_t> toggles) {
    for (const uint64_t at : toggles) read_back_.AddRow({ids, at});
    if (toggles.size() % 2 == 0) return OkStatus();
    for (const uint64_t id : ids) live.emplace_back(id);
    if (live.size() < kCheckedQuadsTogether * kIdsPerQuad) return OkStatus();
    return AddToContent(std::exchange(live, {}));
  };
  const std::shared_ptr<const RunSet> runs = index_->runs();
  QR_ASSIGN_OR_RETURN(const bool ended, pass_.Next(kv_, runs->stored, rows_max, check));
  QR_RETURN_IF_ERROR(AddToContent(live));
  if (!ended) return OkStatus();
  stage_ = Stage::kCopyTables;
  return CompareContent();
}

Status GroupConversion::AddToContent(std::span<const TermId> ids) {
  QR_ASSIGN_OR_RETURN(const RangeSum sum, SumOfQuads(terms_, ids));
  meta_.quad_count += sum.quads;
  meta_.digest.Add(sum.digest);
  meta_.internal.Add(sum.internal);
  meta_.literal_bytes += sum.literal_bytes;
  return OkStatus();
}

Status GroupConversion::CompareContent() const {
  if (read_back_ != written_) {
    return DataLoss("index: ", written_.count, " rows were written, and ", read_back_.count,
                    " others were read back");
  }
  if (meta_.quad_count == old_.quad_count && meta_.digest == old_.digest) return OkStatus();
  return DataLoss("state: ", meta_.quad_count, " quads with digest ", meta_.digest.ToHex(),
                  ", expected ", old_.quad_count, " with ", old_.digest.ToHex());
}

StatusOr<bool> GroupConversion::CopyTables(size_t keys_max) {
  const std::vector<std::string> sources = SideTablePrefixes(old_),
                                 copies = SideTablePrefixes(meta_);
  for (; table_ < sources.size(); ++table_) {
    const std::string &from = sources[table_], &to = copies[table_];
    KvBatch batch;
    const auto it = kv_.NewIterator(/*fill_cache=*/false);
    for (it->Seek(from + table_from_); it->Valid() && it->key().starts_with(from); it->Next()) {
      table_from_ = it->key().substr(from.size());
      if (batch.count() >= keys_max || batch.bytes() >= kCopiedTableBytesMax) {
        QR_RETURN_IF_ERROR(it->status());
        QR_RETURN_IF_ERROR(kv_.Write(&batch, /*sync=*/false));
        return false;
      }
      batch.Put(to + table_from_, it->value());
      table_sum_.AddBytes(it->value(), Fingerprint64(table_from_));
    }
    QR_RETURN_IF_ERROR(it->status());
    QR_RETURN_IF_ERROR(kv_.Write(&batch, /*sync=*/false));
    QR_RETURN_IF_ERROR(CompareTable(to));
    table_from_.clear();
    table_sum_ = {};
  }
  return true;
}

// GraphState::Open has compared the original with its digest, and holds it in memory as a whole.
Status GroupConversion::CompareTable(const std::string& prefix) const {
  ItemSum sum;
  const auto it = kv_.NewIterator(/*fill_cache=*/false);
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next())
    sum.AddBytes(it->value(), Fingerprint64(it->key().substr(prefix.size())));
  QR_RETURN_IF_ERROR(it->status());
  if (sum == table_sum_) return OkStatus();
  return DataLoss("state: ", table_sum_.count, " keys of kind ", prefix.substr(0, 1),
                  " were written, and ", sum.count, " others were read back");
}

}  // namespace quadraft::store
