#include "tools/cli/partition/planner.h"

#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "tools/cli/partition/locality_plan.h"
#include "tools/cli/partition/subject_plans.h"

namespace quadraft::cli {
namespace {

using PartitionerKind = PartitionPlan::Kind;

constexpr uint32_t kTriedSegmentsMax = 3;
// A shard can be halved five times before a split divides a range.
constexpr size_t kRangesPerShard = 32, kRangesMax = 4096;
constexpr size_t kSplitterBytesMax = 200;

// The share of a total weight that is cut.
class CutShare {
 public:
  void Add(double weight, bool is_cut) {
    all_ += weight;
    cut_ += is_cut ? weight : 0;
  }
  double value() const { return all_ == 0 ? 0 : cut_ / all_; }

 private:
  double all_ = 0, cut_ = 0;
};

// Without queries, the predicates that follow each other in the data stand for the stars.
double StarCut(const PlanningInput& input, const Partitioner& partitioner) {
  CutShare cut;
  const auto add = [&](const std::string& one, const std::string& other, double weight) {
    cut.Add(weight, partitioner.FamilyOfEncoded(one) != partitioner.FamilyOfEncoded(other));
  };
  for (const auto& [pair, uses] : input.workload.stars) add(pair.first, pair.second, uses);
  if (input.workload.queries > 0) return cut.value();
  for (const DataSample::Quad& quad : input.sample.quads()) {
    if (!quad.sibling.empty() && quad.sibling != quad.predicate)
      add(quad.sibling, quad.predicate, 1);
  }
  return cut.value();
}

// Returns a splitter between the two neighbours that differ earliest, or the empty text if all of
// the ascending `iris` are equal. An erasure cannot remove a splitter, so it has only the beginning
// that all of them share, and one more character. A final space marks it as no subject's IRI.
std::string ShortestSplitter(std::span<const std::string_view> iris) {
  const std::string_view first = iris.front();
  if (first == iris.back()) return "";
  const size_t shared = std::ranges::mismatch(first, iris.back()).in1 - first.begin();
  const auto is_below = [&](std::string_view iri) {
    return iri.starts_with(first.substr(0, shared + 1));
  };
  const std::string_view iri =
      shared == first.size() ? first : *std::ranges::partition_point(iris, is_below);
  // A splitter must not end within a character of UTF-8.
  size_t bytes = std::min({iri.size(), shared + 1, kSplitterBytesMax});
  while (bytes < iri.size() && (iri[bytes] & 0xc0) == 0x80) ++bytes;
  return StrCat(iri.substr(0, bytes), bytes < iri.size() ? " " : "");
}

StatusOr<PartitionPlan> RangePlan(const PlanningInput& input) {
  std::vector<std::string_view> iris;
  for (const DataSample::Quad& quad : input.sample.quads()) {
    if (const std::string_view iri = IriOfEncoded(quad.subject); !iri.empty()) iris.push_back(iri);
  }
  PartitionPlan plan{.kind = PartitionerKind::kRange};
  const size_t ranges = std::min(kRangesPerShard * input.shards, kRangesMax);
  if (iris.empty()) return FailedPrecondition("no subject is an IRI");
  // A border may shift by half a range, which changes the size of a shard by at most 3 %.
  const auto middle_of = [&](size_t range) { return (2 * range + 1) * iris.size() / (2 * ranges); };
  for (size_t i = 1; i < ranges; ++i) {
    std::string splitter = ShortestSplitter({&iris[middle_of(i - 1)], &iris[middle_of(i)] + 1});
    if (!splitter.empty() && (plan.splitters.empty() || plan.splitters.back() < splitter))
      plan.splitters.push_back(std::move(splitter));
  }
  // One subject has nearly all quads, but a plan needs a splitter.
  if (plan.splitters.empty()) plan.splitters.push_back(StrCat(iris.front().substr(0, 1), " "));
  return plan;
}

// Gives each family buckets in proportion to its quads. A part of the buckets is spread evenly, so
// that a family without quads can still be split once it grows.
StatusOr<PartitionPlan> WithSizedFamilies(const PlanningInput& input, PartitionPlan plan) {
  constexpr uint64_t kEvenBuckets = kShardBucketCount / 16;
  const size_t count = plan.families.size();
  for (size_t i = 0; i < count; ++i)
    plan.families[i].buckets = EvenBucketRange(i, count).end - EvenBucketRange(i, count).begin;
  QR_ASSIGN_OR_RETURN(const Partitioner even, Partitioner::Parse(EncodePartitionPlan(plan)));
  std::vector<uint64_t> quads(count);
  for (const DataSample::Quad& quad : input.sample.quads())
    ++quads[even.FamilyOfEncoded(quad.predicate)];
  uint64_t sum = 0, begin = 0;
  for (size_t i = 0; i < count; ++i) {
    sum += quads[i];
    const uint64_t end = kEvenBuckets * (i + 1) / count +
                         (kShardBucketCount - kEvenBuckets) * sum / input.sample.quads().size();
    plan.families[i].buckets = static_cast<uint32_t>(end - std::exchange(begin, end));
  }
  return plan;
}

// A predicate gets a family if it fills half a shard, and no query has it in a star with another.
StatusOr<PartitionPlan> HybridPlan(const PlanningInput& input) {
  std::map<std::string, size_t> quads;
  for (const DataSample::Quad& quad : input.sample.quads()) ++quads[quad.predicate];
  for (const auto& [pair, uses] : input.workload.stars) {
    if (pair.first != pair.second) quads[pair.first] = quads[pair.second] = 0;
  }
  const size_t parts = std::min(2 * input.shards, PartitionPlan::kFamiliesMax - 1);
  PartitionPlan plan{.kind = PartitionerKind::kHybrid, .families = {{}}};
  for (const auto& [predicate, count] : quads) {
    if (count * parts >= input.sample.quads().size())
      plan.families.push_back({.predicates = {std::string(IriOfEncoded(predicate))}});
  }
  if (plan.families.size() == 1)
    return FailedPrecondition("no large predicate is queried only by itself");
  return WithSizedFamilies(input, std::move(plan));
}

// The largest family, and those with less than an even share of the most families, are not named.
StatusOr<PartitionPlan> FamiliesPlan(const PlanningInput& input) {
  if (input.predicates == nullptr) return FailedPrecondition("no predicates were read");
  std::map<std::string_view, size_t> quads;
  for (const DataSample::Quad& quad : input.sample.quads()) ++quads[quad.predicate];
  std::multimap<size_t, PartitionPlan::Family, std::greater<>> by_size;
  for (const std::vector<std::string>& predicates : input.predicates->Families(input.workload)) {
    PartitionPlan::Family family;
    size_t size = 0;
    for (const std::string& predicate : predicates) {
      family.predicates.emplace_back(IriOfEncoded(predicate));
      size += quads[predicate];
    }
    if (size * PartitionPlan::kFamiliesMax >= input.sample.quads().size())
      by_size.emplace(size, std::move(family));
  }
  if (by_size.size() < 2)
    return FailedPrecondition("the subjects and the queries do not divide the predicates");
  PartitionPlan plan{.kind = PartitionerKind::kHybrid};
  for (auto& [size, family] : by_size) plan.families.push_back(std::move(family));
  plan.families.front().predicates.clear();
  return WithSizedFamilies(input, std::move(plan));
}

StatusOr<PartitionPlan> PlanOfKind(const PlanningInput& input, PartitionerKind kind,
                                   uint32_t segments) {
  PartitionPlan plan{.kind = kind, .segments = segments};
  switch (kind) {
    case PartitionerKind::kRange:
      return RangePlan(input);
    case PartitionerKind::kLocality:
      return LocalityPlan(input, segments);
    case PartitionerKind::kPredicate:
      plan.families.resize(std::min(input.shards, PartitionPlan::kFamiliesMax));
      return WithSizedFamilies(input, std::move(plan));
    case PartitionerKind::kHybrid:
      return HybridPlan(input);
    case PartitionerKind::kSubjects:
      return CommunitiesPlan(input);
    default:
      return plan;
  }
}

StatusOr<PlannedPartitioner> PredictPlan(const PlanningInput& input,
                                         const StatusOr<PartitionPlan>& plan) {
  QR_RETURN_IF_ERROR(plan.status());
  QR_ASSIGN_OR_RETURN(const Partitioner partitioner,
                      Partitioner::Parse(EncodePartitionPlan(*plan)));
  return PredictPartitioner(input, partitioner);
}

StatusOr<PlannedPartitioner> PlanWithSegments(const PlanningInput& input, PartitionerKind kind,
                                              uint32_t segments) {
  return PredictPlan(input, PlanOfKind(input, kind, segments));
}

StatusOr<PlannedPartitioner> PlanAndPredict(const PlanningInput& input, std::string_view method) {
  if (method == "families") return PredictPlan(input, FamiliesPlan(input));
  if (method == "communities") return PlanPartitioner(input, PartitionerKind::kSubjects);
  if (method == "similarity") return PredictPlan(input, SimilarityPlan(input));
  if (method == "classes") {
    std::string notes;
    QR_ASSIGN_OR_RETURN(PlannedPartitioner planned, PredictPlan(input, ClassesPlan(input, &notes)));
    planned.notes = std::move(notes);
    return planned;
  }
  const auto* const name = std::ranges::find(PartitionPlan::kKindNames, method);
  if (name == std::end(PartitionPlan::kKindNames))
    return InvalidArgument("there is no way to plan that is called ", method);
  return PlanPartitioner(input, static_cast<PartitionerKind>(name - PartitionPlan::kKindNames));
}

}  // namespace

// The two cuts add up to at most 2.
double PlannedPartitioner::Cost() const {
  return balance <= kBalanceMax ? link_cut + star_cut : 2 + balance;
}

PlannedPartitioner PredictPartitioner(const PlanningInput& input, const Partitioner& partitioner) {
  std::vector<uint32_t> shard_of;
  for (uint32_t shard = 0; shard < input.shards; ++shard)
    shard_of.resize(EvenBucketRange(shard, input.shards).end, shard);
  std::vector<double> in_bucket(kShardBucketCount), in_shard(input.shards);
  CutShare links;
  size_t listed = 0;
  const bool only_held_out =
      partitioner.plan().kind == PartitionerKind::kLocality && !input.sample.is_complete();
  for (const DataSample::Quad& quad : input.sample.quads()) {
    const uint32_t bucket = partitioner.BucketOfEncoded(quad.subject, quad.predicate);
    listed += partitioner.plan().prefixes.count(IriOfEncoded(quad.subject));
    ++in_bucket[bucket];
    ++in_shard[shard_of[bucket]];
    if (quad.target.empty() || (only_held_out && !quad.held_out)) continue;
    // Without a query that tells, some other predicate of the data is read next.
    const auto link = input.workload.links.find(quad.predicate);
    const auto& quads = input.sample.quads();
    const std::string& next = link == input.workload.links.end()
                                  ? quads[Fingerprint64(quad.target) % quads.size()].predicate
                                  : link->second.next;
    links.Add(input.workload.WeightOfLink(quad.predicate),
              shard_of[bucket] != shard_of[partitioner.BucketOfEncoded(quad.target, next)]);
  }
  const auto all = static_cast<double>(input.sample.quads().size());
  return {.partitioner = partitioner,
          .balance = std::ranges::max(in_shard) * input.shards / all,
          .largest_bucket = std::ranges::max(in_bucket) / all,
          .link_cut = links.value(),
          .star_cut = StarCut(input, partitioner),
          .lists_subjects = 2 * listed > input.sample.quads().size()};
}

StatusOr<PlannedPartitioner> PlanPartitioner(const PlanningInput& input, PartitionerKind kind) {
  StatusOr<PlannedPartitioner> best = PlanWithSegments(input, kind, input.segments.value_or(0));
  if (input.segments || (kind != PartitionerKind::kPrefix && kind != PartitionerKind::kLocality))
    return best;
  for (uint32_t segments = 1; segments <= kTriedSegmentsMax; ++segments) {
    StatusOr<PlannedPartitioner> other = PlanWithSegments(input, kind, segments);
    if (other.ok() && (!best.ok() || other->Cost() < best->Cost())) best = std::move(other);
  }
  return best;
}

StatusOr<PlannedPartitioner> PlanByMethod(const PlanningInput& input, std::string_view method) {
  QR_ASSIGN_OR_RETURN(PlannedPartitioner planned, PlanAndPredict(input, method));
  planned.method = method;
  return planned;
}

const PlannedPartitioner& BestPlan(std::span<const PlannedPartitioner> plans) {
  const PlannedPartitioner* best = &plans.front();
  for (const bool with_table : {false, true}) {
    const double cost_max = best->Cost() - PlannedPartitioner::kGainMin;
    for (const PlannedPartitioner& plan : plans) {
      const bool has_table = plan.partitioner.plan().kind == PartitionerKind::kSubjects;
      if (has_table != with_table || plan.lists_subjects) continue;
      if (plan.balance <= PlannedPartitioner::kBalanceMax && plan.Cost() <= cost_max &&
          plan.Cost() < best->Cost())
        best = &plan;
    }
  }
  return *best;
}

}  // namespace quadraft::cli
