#include "tools/cli/data/load_batches.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/rdf/syntax.h"

namespace quadraft::cli {
namespace {

// Returns nothing unless `shards` lists ascending ranges. Only elastic shards have "voters".
std::vector<uint32_t> ElasticBucketsIn(std::string_view shards) {
  const auto rows = nlohmann::json::parse(shards, nullptr, /*allow_exceptions=*/false);
  const nlohmann::json::json_pointer first("/buckets/0");
  std::vector<uint32_t> begins;
  if (!rows.is_array()) return begins;
  for (const nlohmann::json& row : rows) {
    if (!row.contains("voters") || !row.contains(first) || !row[first].is_number_unsigned())
      return {};
    const auto begin = row[first].get<uint32_t>();
    if (begins.empty() ? begin != 0 : begin <= begins.back()) return {};
    begins.push_back(begin);
  }
  return begins;
}

}  // namespace

LoadBatches::LoadBatches(size_t batch_bytes, std::string blank_prefix)
    : batch_bytes_(std::max<size_t>(batch_bytes, 1)), blank_prefix_(std::move(blank_prefix)) {}

void LoadBatches::SortBy(std::string_view shards) {
  std::vector<uint32_t> begins = ElasticBucketsIn(shards);
  if (begins.size() < 2) return;
  open_.resize(begins.size());
  batch_bytes_ = std::min(batch_bytes_, kOpenBytesMax / begins.size());
  map_.emplace(std::move(begins), store::GraphState::Options().dictionary.fingerprint);
}

void LoadBatches::Add(const rdf::Quad& quad) {
  if (map_ && quad.subject != subject_) {
    subject_ = quad.subject;
    position_ = subject_.is_blank() ? map_->Of(rdf::Term::Blank(blank_prefix_ + subject_.value))
                                    : map_->Of(subject_);
  }
  rdf::AppendNQuad(&open_[position_], quad);
}

std::vector<std::string> LoadBatches::Take(size_t bytes_min) {
  std::vector<std::string> taken;
  for (std::string& batch : open_) {
    if (batch.size() >= bytes_min) taken.push_back(std::exchange(batch, {}));
  }
  return taken;
}

}  // namespace quadraft::cli
