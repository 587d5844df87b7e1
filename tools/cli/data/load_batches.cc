#include "tools/cli/data/load_batches.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/check.h"
#include "core/base/hash.h"

namespace quadraft::cli {

std::vector<uint32_t> FirstBucketsIn(std::string_view shards) {
  const auto rows = nlohmann::json::parse(shards, nullptr, /*allow_exceptions=*/false);
  const nlohmann::json::json_pointer first("/buckets/0");
  if (!rows.is_array() || rows.empty()) return {0};
  std::vector<uint32_t> begins;
  for (const nlohmann::json& row : rows) {
    if (!row.contains(first) || !row[first].is_number_unsigned()) return {0};
    const auto begin = row[first].get<uint64_t>();
    if (begin >= kShardBucketCount || (begins.empty() ? begin != 0 : begin <= begins.back()))
      return {0};
    begins.push_back(static_cast<uint32_t>(begin));
  }
  return begins;
}

LoadBatches::LoadBatches(size_t batch_bytes, std::string blank_prefix,
                         std::vector<uint32_t> first_buckets, Partitioner partitioner)
    : batch_bytes_wanted_(batch_bytes),
      blank_prefix_(std::move(blank_prefix)),
      map_({0}, std::move(partitioner)) {
  sample_.serial = ++last_serial_;
  SetShards(std::move(first_buckets));
}

void LoadBatches::SetShards(std::vector<uint32_t> first_buckets) {
  if (first_buckets == first_buckets_) return;
  CloseAll();
  first_buckets_ = std::move(first_buckets);
  batch_bytes_ = std::min(batch_bytes_wanted_, kOpenBytesMax / first_buckets_.size());
  map_ = node::ShardMap(first_buckets_, map_.partitioner());
  open_ = std::vector<OpenBatch>(map_.size());
  for (OpenBatch& batch : open_) batch.serial = ++last_serial_;
}

void LoadBatches::BeginFile(std::optional<uint64_t> identity, std::vector<QuadRange> stored) {
  file_ = identity;
  position_ = 0;
  sampled_graphs_.clear();
  for (OpenBatch& batch : open_) batch.range_is_open = false;
  stored_ = std::move(stored);
  std::sort(stored_.begin(), stored_.end(),
            [](const QuadRange& a, const QuadRange& b) { return a.first > b.first; });
  stored_until_.assign(stored_.empty() ? 0 : kShardBucketCount, 0);
}

bool LoadBatches::BeginStoredRanges(uint64_t position) {
  bool begun = false;
  for (; !stored_.empty() && stored_.back().first <= position; stored_.pop_back()) {
    const QuadRange& range = stored_.back();
    const uint32_t end = std::min(range.buckets.end, kShardBucketCount);
    for (uint32_t bucket = range.buckets.begin; bucket < end; ++bucket)
      stored_until_[bucket] = std::max(stored_until_[bucket], range.end);
    begun = true;
  }
  return begun;
}

void LoadBatches::Add(const txn::WriteSetBuilder& chunk) {
  known_.assign(chunk.term_count(), {});
  for (const Numbers& quad : chunk.inserts()) {
    const uint64_t position = position_++;
    const uint32_t bucket = BucketOf(chunk, quad);
    size_t bytes = 0;
    for (const uint32_t term : quad) bytes += chunk.term(term).size();

    const bool begins_range = BeginStoredRanges(position);
    if (!stored_until_.empty() && position < stored_until_[bucket]) {
      ++skipped_;
      const bool is_edge = begins_range || position + 1 == stored_until_[bucket];
      Sample(chunk, quad, bytes, is_edge);
      continue;
    }

    const size_t shard = map_.OfBucket(bucket);
    OpenBatch& batch = open_[shard];
    if (!Fits(batch, bytes)) Close(&batch);
    Copy(chunk, quad, bytes, &batch);
    if (!file_) continue;
    if (!std::exchange(batch.range_is_open, true))
      batch.ranges.push_back({.file = *file_, .buckets = map_.RangeAt(shard), .first = position});
    batch.ranges.back().end = position + 1;
  }
}

void LoadBatches::Sample(const txn::WriteSetBuilder& chunk, const Numbers& quad,
                         size_t expanded_bytes, bool is_edge) {
  if (!samples_are_complete()) return;
  const bool has_new_graph = !std::exchange(known_[quad[3]].is_sampled_graph, true) &&
                             sampled_graphs_.insert(Fingerprint64(chunk.term(quad[3]))).second;
  if (!is_edge && !has_new_graph) return;
  if (!Fits(sample_, expanded_bytes)) {
    sample_bytes_ += samples_.emplace_back(sample_.quads.Encode()).size();
    sample_ = {.serial = ++last_serial_};
  }
  Copy(chunk, quad, expanded_bytes, &sample_);
}

std::vector<std::string> LoadBatches::SamplesOfSkipped() const {
  std::vector<std::string> samples = samples_;
  if (!sample_.quads.inserts().empty()) samples.push_back(SampleOfSkipped());
  return samples;
}

std::vector<LoadBatch> LoadBatches::TakeAll() {
  CloseAll();
  return TakeFull();
}

void LoadBatches::CloseAll() {
  for (OpenBatch& batch : open_) {
    if (!batch.quads.inserts().empty()) Close(&batch);
  }
}

uint32_t LoadBatches::BucketOf(const txn::WriteSetBuilder& chunk, const Numbers& quad) {
  if (open_.size() == 1 && stored_until_.empty()) return 0;
  const Partitioner& partitioner = map_.partitioner();
  uint32_t& position = known_[quad[0]].position;
  if (position == 0) {
    StatusOr<rdf::Term> term = rdf::DecodeTerm(chunk.term(quad[0]));
    QR_CHECK(term.ok()) << ToString(term.status());
    if (term->is_blank()) term->value.insert(0, blank_prefix_);
    position = partitioner.PositionOfEncoded(rdf::EncodeTerm(*term)) + 1;
  }
  return partitioner.BucketAt(position - 1, partitioner.FamilyOfEncoded(chunk.term(quad[1])));
}

bool LoadBatches::Fits(const OpenBatch& batch, size_t expanded_bytes) const {
  const size_t quads = batch.quads.inserts().size();
  // A caller that limits the expanded size gets batches of that size, however short the quads are.
  const bool may_grow = quads < kQuadsMax || expanded_bytes_max_ < kExpandedBytesMax;
  return quads == 0 || (may_grow && batch.quads.encoded_bytes_max() < batch_bytes_ &&
                        batch.expanded_bytes + expanded_bytes <= expanded_bytes_max_);
}

void LoadBatches::Copy(const txn::WriteSetBuilder& chunk, const Numbers& quad,
                       size_t expanded_bytes, OpenBatch* batch) {
  Numbers numbers{};
  for (size_t i = 0; i < quad.size(); ++i) {
    Known& known = known_[quad[i]];
    if (std::exchange(known.serial, batch->serial) != batch->serial)
      known.number = batch->quads.AddTermOf(chunk, quad[i]);
    numbers[i] = known.number;
  }
  batch->quads.Insert(numbers);
  batch->expanded_bytes += expanded_bytes;
}

void LoadBatches::Close(OpenBatch* batch) {
  full_.push_back({.write_set = batch->quads.Encode(),
                   .quads = batch->quads.inserts().size(),
                   .ranges = std::exchange(batch->ranges, {})});
  // The memory is kept for the next batch, unless a very long term has inflated it.
  if (full_.back().write_set.size() > 2 * batch_bytes_) batch->quads = {};
  batch->quads.Clear();
  batch->expanded_bytes = 0;
  batch->serial = ++last_serial_;
  batch->range_is_open = false;
}

}  // namespace quadraft::cli
