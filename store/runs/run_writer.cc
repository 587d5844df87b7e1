#include "store/runs/run_writer.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "store/kv/run_table.h"
#include "store/runs/block.h"
#include "store/runs/packed_block.h"

namespace quadraft::store {
namespace {

constexpr size_t kShortFilterPiece = 4;  // Words; in the simulator.
constexpr size_t kFilterPiecesPerSlice = 16;

template <typename T>
std::string_view BytesOf(std::span<const T> items) {
  return {reinterpret_cast<const char*>(items.data()), items.size_bytes()};
}

}  // namespace

RunWriter::RunWriter(KvStore& kv, const Place& place, const RunShape& shape, uint64_t rows_max,
                     uint32_t block_rows)
    : kv_(&kv),
      group_(place.group),
      shape_(shape),
      staged_(place.staged),
      run_(std::make_shared<StoredRun>()),
      filter_piece_(SIM_MAYBE("short-filter-pieces") ? kShortFilterPiece : kRunBatchBytes / sizeof(uint64_t)),
      rows_max_(rows_max) {
  QR_CHECK(block_rows > 0 && block_rows <= kBlockRowsMax) << block_rows;
  run_->space = place.space;
  run_->id = place.id;
  run_->level = place.level;
  run_->horizon = place.horizon;
  run_->block_rows = block_rows;
  run_->filter_first = shape.filter_first;
  run_->packed = shape.packed;
  run_->cache_owner = kv.cache()->NewOwner(place.group);
  run_->filter_whole = shape.filter_whole;
  uint64_t keys = rows_max * (shape.filter_whole && shape.filter_first ? 2 : 1);
  if (shape.packed) {
    run_->graph = place.graph;
    if (place.graph != 0) orders_ = static_cast<int>(kGraphFirstOrders.size());
    if (SIM_MAYBE("filter-of-subjects")) run_->filter_whole = false;
    keys = std::min(rows_max, place.subjects_max) + (run_->filter_whole ? rows_max : 0);
  }
  run_->filter = RowFilter::ForKeys(keys);
  run_->filter_words = run_->filter.words().size();
  run_->filter_piece_words = static_cast<uint32_t>(filter_piece_);
  block_.reserve(block_rows);
}

Status RunWriter::Begin() {
  const bool large = rows_max_ * static_cast<uint64_t>(orders_) >= kRunTableRowsMin;
  if (run_->packed && (large || SIM_MAYBE("small-run-table"))) table_ = kv_->NewRunTable(run_->space, run_->id);
  KvBatch batch;
  batch.Put(OldRunKey(group_, run_->space, run_->id), {});
  return kv_->Write(&batch, false);
}

Status RunWriter::Add(const Row& row) { return AddAll({&row, 1}); }

Status RunWriter::AddAll(std::span<const Row> rows) {
  rows_ += rows.size();
  while (!rows.empty()) {
    const std::span<const Row> some = rows.first(std::min<size_t>(rows.size(), run_->block_rows - block_.size()));
    block_.insert(block_.end(), some.begin(), some.end());
    rows = rows.subspan(some.size());
    if (block_.size() == run_->block_rows) QR_RETURN_IF_ERROR(FlushBlock());
  }
  return OkStatus();
}

// The keys of the filter are in the order SPOG.
void RunWriter::AddToFilter() {
  for (const Row& row : block_) {
    run_->newest = std::max(run_->newest, Timestamp(row.at));
    if (&row == &block_.back() && block_.size() == run_->block_rows && QR_MUTANT("filter-misses-last-of-block")) return;
    const KeyIds ids = run_->graph == 0 ? row.ids : GraphToEnd(row.ids);
    if (run_->filter_whole) run_->filter.Add(ids);
    if (!shape_.filter_first || (run_->subjects > 0 && ids[0] == subject_)) continue;
    run_->filter.Add({ids.data(), 1});
    subject_ = ids[0];
    ++run_->subjects;
  }
}

Status RunWriter::FlushBlock() {
  if (permutation_ == 0) AddToFilter();
  auto& fences = run_->fences[static_cast<size_t>(order())];
  if (permutation_ == 0 && shape_.permutations > 1) run_->block_times.Note(fences.size(), block_);
  const CodedColumns coded = shape_.permutations == 1 ? CodedColumns() : CodedColumnsOf(order());
  PutValue(BlockKey(run_->space, run_->id, permutation_, static_cast<uint32_t>(fences.size())),
           run_->packed ? EncodePackedBlock(block_, coded) : EncodeBlock(block_));
  fences.push_back(block_.front().ids);
  block_.clear();
  if (run_->packed && fences.size() % kFencesPerPiece == 0) PutFences();
  return holds_writes_ ? OkStatus() : WriteFullBatch();
}

void RunWriter::PutValue(const std::string& key, std::string_view value) {
  table_ != nullptr ? table_->Put(key, value) : batch_.Put(key, value);
}

// Writes all fences of the order, or only their last piece if the run is packed.
void RunWriter::PutFences() {
  const std::span<const KeyIds> fences = run_->fences[static_cast<size_t>(order())];
  const size_t piece = run_->packed ? (fences.size() - 1) / kFencesPerPiece : 0;
  batch_.Put(FencePieceKey(run_->space, run_->id, permutation_, static_cast<uint32_t>(piece)),
             BytesOf(fences.subspan(piece * kFencesPerPiece)));
}

Status RunWriter::WriteFullBatch() {
  if (table_ != nullptr) QR_RETURN_IF_ERROR(table_->status());
  if (batch_.bytes() < kRunBatchBytes) return OkStatus();
  QR_RETURN_IF_ERROR(kv_->Write(&batch_, false));
  batch_.Clear();
  return OkStatus();
}

Status RunWriter::EndPermutation() {
  if (!block_.empty()) QR_RETURN_IF_ERROR(FlushBlock());
  if (permutation_ == 0) run_->rows = rows_;
  if (rows_ != run_->rows) {
    return DataLoss("index: permutation ", permutation_, " comes to ", rows_, " rows, permutation 0 to ",
                    run_->rows);
  }
  if (rows_ > 0) PutFences();
  rows_ = 0;
  ++permutation_;
  return holds_writes_ ? OkStatus() : WriteFullBatch();
}

void RunWriter::PutFilterPiece() {
  const std::span<const uint64_t> words = run_->filter.words();
  const auto piece = words.subspan(filter_written(), std::min(filter_piece_, words.size() - filter_written()));
  PutValue(FilterPieceKey(run_->space, run_->id, run_->filter_pieces++), BytesOf(piece));
}

StatusOr<bool> RunWriter::WriteFilterSlice() {
  if (run_->rows == 0 || !filter_in_pieces() || !filter_left()) return false;
  PutFilterPiece();
  QR_RETURN_IF_ERROR(WriteFullBatch());
  return filter_left();
}

bool RunWriter::sealed() const { return complete() && (table_ == nullptr || table_->sealed()); }

Status RunWriter::SealSlice() {
  if (table_ == nullptr) return OkStatus();
  for (size_t i = 0; i < kFilterPiecesPerSlice && run_->rows > 0; ++i) {
    if (filter_left()) PutFilterPiece();
  }
  return run_->rows > 0 && filter_left() ? table_->status() : table_->Seal();
}

std::shared_ptr<const StoredRun> RunWriter::Finish(KvBatch* batch) {
  QR_CHECK(complete() && run_->rows > 0);
  if (filter_in_pieces()) {
    SIM_SOMETIMES(run_->filter_words > filter_piece_, "filter-in-pieces");
    while (filter_left()) PutFilterPiece();
  } else {
    batch_.Put(FilterKey(run_->space, run_->id), BytesOf(run_->filter.words()));
  }
  run_->DeriveFences();
  *batch = std::move(batch_);
  SIM_SOMETIMES(table_ != nullptr, "run-table-written");
  if (table_ != nullptr) batch->AddRunTable(std::move(table_));
  if (staged_) {
    batch->Put(StagedRunKey(run_->space, run_->id), EncodeRunMeta(*run_));
    batch->Put(OldRunKey(group_, run_->space, run_->id), EncodeRunExtent(*run_));
  } else {
    batch->Put(RunKey(run_->space, run_->id), EncodeRunMeta(*run_));
    batch->Delete(OldRunKey(group_, run_->space, run_->id));
  }
  return std::move(run_);
}

}  // namespace quadraft::store
