#include "tools/cli/data/load_batches.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/check.h"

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
                         std::vector<uint32_t> first_buckets)
    : batch_bytes_(std::min(batch_bytes, kOpenBytesMax / first_buckets.size())),
      blank_prefix_(std::move(blank_prefix)),
      map_(std::move(first_buckets), store::GraphState::Options().dictionary.fingerprint),
      shards_(map_.size()) {
  sample_.serial = ++last_serial_;
  for (ShardState& shard : shards_) shard.batch.serial = ++last_serial_;
}

void LoadBatches::BeginFile(std::optional<uint64_t> identity, std::vector<QuadRange> stored) {
  file_ = identity;
  position_ = 0;
  for (ShardState& shard : shards_) {
    shard.batch.range_is_open = false;
    shard.stored.clear();
    shard.stored_until = 0;
  }
  std::sort(stored.begin(), stored.end(),
            [](const QuadRange& a, const QuadRange& b) { return a.first > b.first; });
  for (const QuadRange& range : stored) {
    if (range.shard < shards_.size()) shards_[range.shard].stored.push_back(range);
  }
}

void LoadBatches::Add(const txn::WriteSetBuilder& chunk) {
  known_.assign(chunk.term_count(), {});
  for (const Numbers& quad : chunk.inserts()) {
    const uint64_t position = position_++;
    const size_t number = ShardOf(chunk, quad[0]);
    ShardState& shard = shards_[number];
    size_t bytes = 0;
    for (const uint32_t term : quad) bytes += chunk.term(term).size();

    bool begins_range = false;
    for (; !shard.stored.empty() && shard.stored.back().first <= position;
         shard.stored.pop_back()) {
      shard.stored_until = std::max(shard.stored_until, shard.stored.back().end);
      begins_range = true;
    }
    if (position < shard.stored_until) {
      ++skipped_;
      const bool is_edge = begins_range || position + 1 == shard.stored_until;
      if (is_edge && Fits(sample_, bytes)) Copy(chunk, quad, bytes, &sample_);
      continue;
    }

    OpenBatch& batch = shard.batch;
    if (!Fits(batch, bytes)) Close(&batch);
    Copy(chunk, quad, bytes, &batch);
    if (!file_) continue;
    if (!std::exchange(batch.range_is_open, true))
      batch.ranges.push_back({.file = *file_, .shard = number, .first = position});
    batch.ranges.back().end = position + 1;
  }
}

std::vector<LoadBatch> LoadBatches::TakeAll() {
  for (ShardState& shard : shards_) {
    if (!shard.batch.quads.inserts().empty()) Close(&shard.batch);
  }
  return TakeFull();
}

size_t LoadBatches::ShardOf(const txn::WriteSetBuilder& chunk, uint32_t subject) {
  if (shards_.size() == 1) return 0;
  uint32_t& shard = known_[subject].shard;
  if (shard == 0) {
    StatusOr<rdf::Term> term = rdf::DecodeTerm(chunk.term(subject));
    QR_CHECK(term.ok()) << ToString(term.status());
    if (term->is_blank()) term->value.insert(0, blank_prefix_);
    shard = static_cast<uint32_t>(map_.Of(*term) + 1);
  }
  return shard - 1;
}

bool LoadBatches::Fits(const OpenBatch& batch, size_t expanded_bytes) const {
  const size_t quads = batch.quads.inserts().size();
  return quads == 0 || (quads < kQuadsMax && batch.quads.encoded_bytes_max() < batch_bytes_ &&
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
