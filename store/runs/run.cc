#include "store/runs/run.h"

#include <algorithm>
#include <cstdlib>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "store/runs/shared_runs.h"

namespace quadraft::store {
namespace {

constexpr uint32_t kRunFormatPacked = 4, kRunFormat = 3, kRunFormatOnePiece = 2;
constexpr uint64_t kFilterPiecesMax = 1u << 20;  // This allows a lazy filter of 256 GiB.
constexpr uint64_t kFencesReservedMax = 1u << 22;  // A damaged count of rows must not exhaust the memory.
constexpr uint64_t kKeysPerWord = 5;  // 12.8 bits a key, 5 of them set: about 1 % false answers.

template <typename T>
Status GetAll(const KvStore& kv, const std::string& key, std::string_view what, std::vector<T>* out) {
  std::string value;
  QR_ASSIGN_OR_RETURN(const bool found, kv.Get(key, &value));
  if (!found) return DataLoss("index: a run without its ", what);
  if (value.size() % sizeof(T) != 0) return DataLoss("index: malformed ", what);
  out->resize(value.size() / sizeof(T));
  if (!value.empty()) __builtin_memcpy(out->data(), value.data(), value.size());
  return OkStatus();
}

// All pieces but the last are as long as the first. 0 words: the filter is in one, without a number.
StatusOr<RowFilter> LoadFilter(const KvStore& kv, SpaceId space, RunId id, uint64_t words, uint32_t* pieces) {
  std::vector<uint64_t> piece;
  QR_RETURN_IF_ERROR(GetAll(kv, words == 0 ? FilterKey(space, id) : FilterPieceKey(space, id, 0), "filter", &piece));
  if (piece.empty()) return DataLoss("index: run ", id, " of space ", space, " has an empty filter");
  if (words == 0) {
    words = piece.size();
  } else {
    const uint64_t count = (words - 1) / piece.size() + 1;
    if (count > UINT32_MAX) return DataLoss("index: run ", id, " of space ", space, " has no filter of ", words, " words");
    *pieces = static_cast<uint32_t>(count);
    // Before memory is taken for whatever number stands there.
    std::vector<uint64_t> last;
    QR_RETURN_IF_ERROR(GetAll(kv, FilterPieceKey(space, id, *pieces - 1), "whole filter", &last));
  }
  RowFilter filter = RowFilter::OfWords(words);
  const auto out = filter.mutable_words();
  uint64_t at = 0;
  for (uint32_t next = 1;; ++next) {
    if (piece.empty() || piece.size() > words - at) return DataLoss("index: malformed filter");
    std::copy(piece.begin(), piece.end(), out.begin() + static_cast<ptrdiff_t>(at));
    at += piece.size();
    if (at == words) return filter;
    QR_RETURN_IF_ERROR(GetAll(kv, FilterPieceKey(space, id, next), "whole filter", &piece));
  }
}

// Appends the fences under `key`, straight from the store's block, and returns their number.
StatusOr<size_t> AppendFences(KvIterator& it, const std::string& key, std::vector<KeyIds>* fences) {
  it.Seek(key);
  QR_RETURN_IF_ERROR(it.status());
  if (!it.Valid() || it.key() != key) return DataLoss("index: a run without its fences");
  const std::string_view value = it.value();
  if (value.size() % sizeof(KeyIds) != 0) return DataLoss("index: malformed fences");
  const size_t before = fences->size(), count = value.size() / sizeof(KeyIds);
  fences->resize(before + count);
  if (count > 0) __builtin_memcpy(fences->data() + before, value.data(), value.size());
  return count;
}

// A start reads the fences of all runs, and most of that time goes into touching new memory. So
// they bypass the cache, and their vectors do not grow.
Status LoadFences(const KvStore& kv, const RunShape& shape, StoredRun* run) {
  const uint64_t blocks = (run->rows + run->block_rows - 1) / run->block_rows;
  const int slots = run->graph == 0 ? shape.permutations : static_cast<int>(kGraphFirstOrders.size());
  const auto it = kv.NewIterator(/*fill_cache=*/false);
  for (int slot = 0; slot < slots; ++slot) {
    const int order = run->graph == 0 ? slot : static_cast<int>(kGraphFirstOrders[static_cast<size_t>(slot)]);
    std::vector<KeyIds>& fences = run->fences[static_cast<size_t>(order)];
    fences.reserve(std::min(blocks, kFencesReservedMax));
    uint32_t number = 0;
    size_t appended = 0;
    do {
      QR_ASSIGN_OR_RETURN(appended, AppendFences(*it, FencePieceKey(run->space, run->id, slot, number++), &fences));
    } while (run->packed && appended == kFencesPerPiece && fences.size() < blocks);
    if (fences.size() != blocks) {
      return DataLoss("index: run ", run->id, " of space ", run->space, " has ", fences.size(),
                      " fences for ", blocks, " blocks");
    }
  }
  run->DeriveFences();
  return OkStatus();
}

bool DecodePackedRunMeta(std::string_view* in, const RunShape& shape, StoredRun* run) {
  uint8_t filter_whole = 0;
  if (!GetFixed(in, &run->filter_piece_words) || !GetFixed(in, &run->graph) || !GetFixed(in, &run->subjects) ||
      !GetFixed(in, &filter_whole) || filter_whole > 1 || run->filter_piece_words == 0 ||
      run->filter_words > UINT32_MAX || run->subjects > run->rows ||
      (run->graph != 0 && shape.permutations != kOrderCount)) {
    return false;
  }
  const uint64_t pieces = (run->filter_words - 1) / run->filter_piece_words + 1;
  run->filter_pieces = static_cast<uint32_t>(pieces);
  run->filter_whole = filter_whole == 1;
  return pieces <= kFilterPiecesMax;
}

}  // namespace

Status DecodeRunMeta(std::string_view bytes, const RunShape& shape, StoredRun* run) {
  uint32_t format = 0;
  uint64_t horizon = 0, newest = 0;
  run->packed = shape.packed;
  if (!GetFixed(&bytes, &format) || format < 1 || format > kRunFormatPacked || (format == kRunFormatPacked) != shape.packed ||
      !GetFixed(&bytes, &run->level) || !GetFixed(&bytes, &run->block_rows) || !GetFixed(&bytes, &run->rows) ||
      !GetFixed(&bytes, &horizon) || !GetFixed(&bytes, &newest) ||
      (format > kRunFormatOnePiece && (!GetFixed(&bytes, &run->filter_words) || run->filter_words == 0)) ||
      (shape.packed && !DecodePackedRunMeta(&bytes, shape, run)) || !bytes.empty() || run->block_rows == 0) {
    return DataLoss("index: malformed run ", run->id, " of space ", run->space);
  }
  run->horizon = Timestamp(horizon);
  run->newest = Timestamp(newest);
  run->filter_first = shape.filter_first && format > 1;
  return OkStatus();
}

void StoredRun::DeriveFences() {
  if (graph == 0) return;
  for (const Permutation order : kGraphLastOrders) {
    std::vector<KeyIds>& derived = fences[static_cast<size_t>(order)];
    const std::vector<KeyIds>& stored = fences[static_cast<size_t>(WithGraphFirst(order))];
    derived.clear();
    derived.reserve(stored.size());
    for (const KeyIds& fence : stored) derived.push_back(GraphToEnd(fence));
  }
}

void RowFilter::Free::operator()(uint64_t* words) const { std::free(words); }

RowFilter RowFilter::OfWords(uint64_t words) {
  RowFilter filter;
  filter.size_ = words;
  filter.words_.reset(static_cast<uint64_t*>(std::calloc(words, sizeof(uint64_t))));
  QR_CHECK(filter.words_ != nullptr) << "no memory for a filter of " << words << " words";
  return filter;
}

RowFilter RowFilter::ForKeys(uint64_t keys) { return OfWords(keys / kKeysPerWord + 1); }

void RowFilter::Add(std::span<const uint64_t> key) {
  const FilterProbe probe = ProbeOf(key, size_);
  words_[probe.word] |= probe.bits;
}

bool RowFilter::MayHave(std::span<const uint64_t> key) const { return !Excludes(HashForFilters(key)); }

std::string EncodeRunMeta(const StoredRun& run) {
  std::string out;
  // Of small runs an older program knows the format.
  PutFixed<uint32_t>(&out, run.packed ? kRunFormatPacked : run.filter_pieces > 0 ? kRunFormat : kRunFormatOnePiece);
  PutFixed<uint32_t>(&out, run.level);
  PutFixed<uint32_t>(&out, run.block_rows);
  PutFixed<uint64_t>(&out, run.rows);
  PutFixed<uint64_t>(&out, run.horizon.value());
  PutFixed<uint64_t>(&out, run.newest.value());
  if (run.filter_pieces > 0) PutFixed<uint64_t>(&out, run.packed ? run.filter_words : run.filter.words().size());
  if (!run.packed) return out;
  PutFixed<uint32_t>(&out, run.filter_piece_words);
  PutFixed<uint64_t>(&out, run.graph);
  PutFixed<uint64_t>(&out, run.subjects);
  out.push_back(run.filter_whole ? 1 : 0);
  return out;
}

std::string EncodeRunExtent(const StoredRun& run) {
  const auto has_rows = [](const auto& fences) { return !fences.empty(); };
  std::string out;
  const auto orders = static_cast<size_t>(std::count_if(run.fences.begin(), run.fences.end(), has_rows));
  PutFixed<uint32_t>(&out, static_cast<uint32_t>(run.graph == 0 ? orders : kGraphFirstOrders.size()));
  PutFixed<uint32_t>(&out, static_cast<uint32_t>(run.fences[0].size()));
  PutFixed<uint32_t>(&out, run.filter_pieces);
  return out;
}

std::optional<RunExtent> DecodeRunExtent(std::string_view bytes) {
  RunExtent extent;
  if (!GetFixed(&bytes, &extent.permutations) || !GetFixed(&bytes, &extent.blocks) ||
      !GetFixed(&bytes, &extent.filter_pieces) || !bytes.empty() || extent.permutations > kOrderCount) {
    return std::nullopt;
  }
  return extent;
}

StatusOr<std::shared_ptr<const StoredRun>> LoadRun(const KvStore& kv, SpaceId space, RunId id,
                                                   std::string_view meta, const RunShape& shape, GroupId group) {
  auto run = std::make_shared<StoredRun>();
  run->space = space;
  run->id = id;
  run->cache_owner = kv.cache()->NewOwner(group);
  QR_RETURN_IF_ERROR(DecodeRunMeta(meta, shape, run.get()));
  QR_RETURN_IF_ERROR(LoadFences(kv, shape, run.get()));
  if (run->packed) {
    std::string files;
    QR_ASSIGN_OR_RETURN(const bool has_table, kv.GetUncached(RunTableKey(space, id), &files));
    if (has_table && !kv.HasRunTable(space, id)) return DataLoss("index: the files of run ", id, " of space ", space, " are missing");
    run->lazy_filter = std::make_unique<LazyFilter>(space, id, run->filter_words, run->filter_piece_words);
  } else {
    QR_ASSIGN_OR_RETURN(run->filter, LoadFilter(kv, space, id, run->filter_words, &run->filter_pieces));
    run->filter_words = run->filter.words().size();
  }
  return std::shared_ptr<const StoredRun>(std::move(run));
}

StatusOr<std::vector<std::shared_ptr<const StoredRun>>> LoadRuns(const KvStore& kv, SpaceId space,
                                                                 const RunShape& shape, char kind, SharedRuns* shared, GroupId group) {
  std::vector<std::shared_ptr<const StoredRun>> runs;
  const std::string prefix = SpacePrefix(kind, space);
  const auto it = kv.NewIterator();
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    if (it->key().size() != prefix.size() + sizeof(RunId))
      return DataLoss("index: malformed key of a run");
    const RunId id = LoadBigEndian32(it->key().data() + prefix.size());
    const bool is_share = shared != nullptr && IsShareMeta(it->value());
    QR_ASSIGN_OR_RETURN(auto run, is_share ? shared->Load(kv, {space, id}, it->value(), shape)
                                           : LoadRun(kv, space, id, it->value(), shape, group));
    runs.push_back(std::move(run));
  }
  QR_RETURN_IF_ERROR(it->status());
  return runs;
}

}  // namespace quadraft::store
