#include "sparql/gather/gathered_data.h"

#include <algorithm>
#include <utility>

#include "absl/strings/cord.h"
#include "sparql/gather/id_patterns.h"
#include "store/read/dataset_names.h"
#include "store/read/gathered_ids.h"

namespace quadraft::sparql {
namespace {

std::shared_ptr<const store::ReadView> FirstLocalView(const ShardSource& shards) {
  for (size_t shard = 0; shard < shards.shard_count(); ++shard) {
    if (auto view = shards.LocalView(shard)) return view;
  }
  return nullptr;
}

std::map<size_t, std::shared_ptr<const store::ReadView>> LocalViews(
    const GatherOptions& options, const store::Restriction& restriction) {
  std::map<size_t, std::shared_ptr<const store::ReadView>> views;
  for (size_t shard = 0; shard < options.shards->shard_count(); ++shard) {
    auto view = options.shards->LocalView(shard);
    if (view == nullptr) continue;
    views.emplace(shard, restriction.Of(std::move(view)));
  }
  return views;
}

std::vector<size_t> RemoteShards(const ShardSource& shards) {
  std::vector<size_t> remote;
  for (size_t shard = 0; shard < shards.shard_count(); ++shard) {
    if (shards.LocalView(shard) == nullptr) remote.push_back(shard);
  }
  return remote;
}

// The runs of the query write its progress.
QueryLimits WithoutProgress(QueryLimits limits) {
  limits.progress = nullptr;
  return limits;
}

}  // namespace

GatheredData::GatheredData(const GatherOptions& options)
    : shards(options.shards),
      owner(options.owner),
      restriction(FirstLocalView(*shards), options.grants),
      local(LocalViews(options, restriction)),
      remote(RemoteShards(*shards)),
      dictionary(restriction.dictionary()),
      budget(nullptr, WithoutProgress(options.limits)),
      pages(&budget, budget.limits().memory_bytes_max / 2),
      terms(dictionary.get(), &budget, &pages),
      quads(&budget, &pages),
      coverage(&budget, remote.size()),
      searches_at_shards(options.searches_at_shards) {}

StatusOr<QuadSelection> GatheredData::SelectionOf(const IdQuad& pattern) const {
  QuadSelection selection;
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] == kNoTerm) continue;
    QR_ASSIGN_OR_RETURN(selection.terms[i], terms.Lookup(pattern[i]));
  }
  return selection;
}

StatusOr<std::vector<size_t>> GatheredData::ShardsOf(const IdQuad& pattern) const {
  // Only the dictionary is sure to hash as the partitioner does (Partitioner::WithFingerprint).
  if (shards->partitioner().is_hash() && store::TagOf(pattern[kSubjectAt]) == store::IdTag::kIri &&
      !store::IsGatheredId(pattern[kSubjectAt]) &&
      !store::DatasetNames::IsAlias(pattern[kSubjectAt])) {
    QR_ASSIGN_OR_RETURN(const uint32_t bucket, terms.BucketOfSubject(pattern[kSubjectAt]));
    return std::vector<size_t>{shards->ShardOfBucket(bucket)};
  }
  const TermId predicate = shards->partitioner().has_families() ? pattern[kPredicateAt] : kNoTerm;
  QR_ASSIGN_OR_RETURN(const QuadSelection selection, SelectionOf({pattern[kSubjectAt], predicate}));
  return ShardsOfSelection(*shards, selection);
}

StatusOr<uint64_t> GatheredData::EstimateFromLocal(const store::ScanSpec& spec) const {
  uint64_t rows = 0, sampled = 0;
  for (const auto& [shard, view] : local) {
    QR_ASSIGN_OR_RETURN(const uint64_t more, view->EstimateRows(spec));
    rows += more;
    if (++sampled == kSampledShards && has_local_sample()) break;
  }
  return sampled == 0 || !has_local_sample() ? rows : rows * shards->shard_count() / sampled;
}

std::optional<uint64_t> GatheredData::ExpectedRemoteRows(const IdQuad& pattern) const {
  if (const auto known = estimates.find(pattern); known != estimates.end()) return known->second;
  // A fetch that has stopped at its limit may have disproved the guess.
  if (!has_local_sample() || coverage.RestsOf(pattern) != nullptr) return std::nullopt;
  // A shard that cannot be read fails the run that scans it.
  const uint64_t rows = EstimateFromLocal(ScanOfPattern(pattern)).value_or(0);
  if (rows == 0) return std::nullopt;
  return 1 + rows * remote.size() / shards->shard_count();
}

Status GatheredData::NamePattern(Status status, const IdQuad& pattern) const {
  if (!absl::IsResourceExhausted(status)) return status;
  const StatusOr<QuadSelection> selection = SelectionOf(pattern);
  if (!selection.ok()) return status;
  return NameWhatDoesNotFit(status,
                            StrCat("quads of other nodes that match ", PatternText(*selection)));
}

std::vector<size_t> SampleOfShards(const std::vector<size_t>& shards, size_t count,
                                   uint64_t first) {
  std::vector<size_t> sample(std::min(count, shards.size()));
  for (size_t i = 0; i < sample.size(); ++i)
    sample[i] = shards[(first % shards.size() + i * shards.size() / sample.size()) % shards.size()];
  return sample;
}

Status NameWhatDoesNotFit(const Status& status, std::string_view what) {
  if (!absl::IsResourceExhausted(status)) return status;
  Status named = ResourceExhausted("the ", what, " do not fit: ", status.message(),
                                   "; make that pattern more selective");
  status.ForEachPayload(
      [&named](absl::string_view url, const absl::Cord& value) { named.SetPayload(url, value); });
  return named;
}

}  // namespace quadraft::sparql
