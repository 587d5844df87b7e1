#include "sparql/distributed/star_estimates.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/algebra/clone.h"
#include "sparql/fragment/pattern_codec.h"

namespace quadraft::sparql {
namespace {

// This interpolates between whole exponents, since std::pow differs between C libraries.
double PowerOf(double base, double exponent) {
  auto whole = static_cast<uint64_t>(exponent);
  double power = 1 - (exponent - static_cast<double>(whole)) * (1 - base);
  for (; whole > 0; whole /= 2) {
    if (whole % 2 == 1) power *= base;
    base *= base;
  }
  return power;
}

// A sample of `rows` has `values` different ones. This returns how many `weight` such samples have
// together, if all values are equally frequent.
double ValuesOfAllSamples(double rows, double values, double weight) {
  constexpr int kBisections = 30;
  double low = values, high = rows * weight;
  for (int i = 0; i < kBisections && low < high; ++i) {
    const double middle = std::sqrt(low * high);
    // A value is missing from the sample if all of its rows lie elsewhere.
    const double missing = PowerOf(1 - 1 / weight, rows * weight / middle);
    (middle * (1 - missing) < values ? low : high) = middle;
  }
  return std::max(values, high);
}

}  // namespace

std::optional<StageEstimate> EstimateCache::Find(const Hash128& key, MonotonicTime now) const {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(key);
  if (found == entries_.end() || now - found->second.first > kAgeMax) return std::nullopt;
  return found->second.second;
}

void EstimateCache::Add(const Hash128& key, MonotonicTime now, StageEstimate estimate) {
  const std::lock_guard lock(mutex_);
  if (entries_.size() >= kEntriesMax) entries_.clear();
  entries_[key] = {now, std::move(estimate)};
}

StarEstimates::StarEstimates(const GatherOptions& options, GatheredData* data,
                             const Dataset& dataset, const ShapeMemory* memory)
    : options_(options), data_(data), dataset_(dataset), memory_(memory) {
  if (!QR_MUTANT("statistics-ignore-rights")) PutGrants(&key_prefix_, options.grants);
  PutTerms(&key_prefix_, dataset.default_graphs);
  PutTerms(&key_prefix_, dataset.named_graphs);
  StrAppend(&key_prefix_, dataset.set ? "s" : "", dataset.union_default_graph ? "u" : "", " ");
}

MonotonicTime StarEstimates::Now() const {
  return options_.limits.clock == nullptr ? MonotonicTime() : options_.limits.clock->Now();
}

Hash128 StarEstimates::KeyOf(const Pattern& star) const {
  std::string bytes = key_prefix_;
  PutPattern(&bytes, star);
  return Fingerprint(bytes);
}

const StageEstimate& StarEstimates::Keep(const Hash128& key, const Pattern& star,
                                         StageEstimate estimate) {
  const double sampled = estimate.rows;
  if (memory_ != nullptr)
    estimate.rows = memory_->PredictRows(TraitsOfQuery(star, {}).shape, sampled).value_or(sampled);
  return (known_[key] = {std::move(estimate), sampled}).estimate;
}

std::optional<StageEstimate> StarEstimates::Of(const Pattern& star, bool asks) {
  if (const ShardSource& shards = *options_.shards; shards.located_keys() != nullptr) {
    if (const auto buckets = LocatedStageOf(shards, star).buckets) {
      const double subjects = std::max(1.0, static_cast<double>(buckets->size()));
      return StageEstimate{subjects, std::vector<double>(InScope(star).size(), subjects)};
    }
  }
  const Hash128 key = KeyOf(star);
  if (const auto known = known_.find(key); known != known_.end()) return known->second.estimate;
  if (!asks || std::ranges::count(open_, key, &OpenStar::key) > 0) return std::nullopt;
  if (options_.estimates != nullptr) {
    if (auto cached = options_.estimates->Find(key, Now()))
      return Keep(key, star, *std::move(cached));
  }
  open_.push_back({key, ClonePattern(star)});
  return std::nullopt;
}

void StarEstimates::Ask(std::vector<std::string> variables, std::optional<Exchange>* exchange) {
  const ShardSource& shards = *options_.shards;
  Fragment fragment{.variables = std::move(variables),
                    .dataset = dataset_,
                    .grants = options_.grants,
                    .pattern = NewPattern(PatternKind::kUnion),
                    .estimates = true,
                    .now = options_.limits.now};
  // If buckets are hashes, one shard is a sample of all. A local one costs no round trip.
  // All stars have the same sample, so that their estimates can be compared.
  const uint64_t first = data_->local.empty() ? 0 : data_->local.begin()->first;
  const size_t wanted = shards.partitioner().is_hash() ? 1 : GatheredData::kSampledUnevenShards;
  FragmentTargets sample;
  for (OpenStar& open : open_) {
    const VarSet columns = InScope(*open.star);
    fragment.pattern->children.push_back(NewProjection(ClonePattern(*open.star), columns));
    const Stage stage = StageOf(shards.partitioner(), *open.star);
    const std::vector<size_t> all = shards.ShardsOf(std::nullopt, stage.family);
    for (const size_t shard : SampleOfShards(all, wanted, first)) {
      sample[shard] = nullptr;
      open.shards.insert(shards.IdOf(shard));
    }
    open.center = stage.center;
    open.weight = static_cast<double>(all.size()) / static_cast<double>(open.shards.size());
    open.estimate.distinct.resize(columns.size());
  }
  uncached_.emplace(options_).cache = nullptr;
  exchange->emplace(*uncached_, &data_->budget, fragment, sample, /*stops_early=*/false);
}

Status StarEstimates::Add(const Exchange::Unit& unit) {
  const auto malformed = [&unit] {
    return DataLoss("the estimates of shard ", unit.report.id, " are malformed");
  };
  if (unit.pages->size() != 1) return malformed();
  QR_ASSIGN_OR_RETURN(const PageStore::Bytes bytes, unit.pages->Get(0));
  QR_ASSIGN_OR_RETURN(const RowPage page, RowPage::Decode(*bytes, 1));
  const auto number_at = [&page](size_t row) {
    return std::max(1.0,
                    static_cast<double>(store::IdValueOf(page.cell(row, 0)) - store::kInlineBias));
  };
  size_t end = 0;
  for (OpenStar& open : open_) {
    const VarSet columns = InScope(*open.star);
    const size_t begin = std::exchange(end, end + 1 + columns.size());
    if (end > page.rows()) return malformed();
    if (!open.shards.contains(unit.report.id)) continue;
    const double rows = number_at(begin), samples = static_cast<double>(open.shards.size());
    open.estimate.rows += rows * open.weight;
    for (size_t i = 0; i < columns.size(); ++i) {
      const double values = std::min(rows, number_at(begin + 1 + i));
      // Subjects differ from shard to shard. For other values, each sample has its own opinion.
      open.estimate.distinct[i] +=
          open.center == columns[i]
              ? values * open.weight
              : ValuesOfAllSamples(rows, values, open.weight * samples) / samples;
    }
  }
  return OkStatus();
}

void StarEstimates::Finish() {
  for (OpenStar& open : std::exchange(open_, {})) {
    if (options_.estimates != nullptr) options_.estimates->Add(open.key, Now(), open.estimate);
    Keep(open.key, *open.star, std::move(open.estimate));
  }
}

void StarEstimates::Observe(const Pattern& star, double rows) const {
  if (memory_ == nullptr) return;
  if (const auto known = known_.find(KeyOf(star)); known != known_.end())
    memory_->LearnRows(TraitsOfQuery(star, {}).shape, known->second.sampled_rows, rows);
}

}  // namespace quadraft::sparql
