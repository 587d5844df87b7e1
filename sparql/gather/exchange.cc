#include "sparql/gather/exchange.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "sparql/fragment/fragment_limits.h"
#include "sparql/fragment/locality.h"

namespace quadraft::sparql {
namespace {

// The first pages of all units that have begun take at most a quarter of the query's memory.
constexpr size_t kPagesInBudget = 4 * Exchange::kUnitsBegunMax;
constexpr size_t kFragmentPageBytesMin = 4u << 10;
// The long units spill when they take as much together.
constexpr size_t kUnitsInBudget = 4 * Exchange::kLongUnitsMax;

Status Spool(std::string page, Exchange::Unit* unit) {
  unit->page_bytes += page.size();
  return unit->pages->Add(std::move(page)).status();
}

}  // namespace

Stage LocatedStageOf(const ShardSource& shards, const Pattern& fragment) {
  Stage stage = StageOf(shards.partitioner(), fragment);
  const LocatedKeys* const located = shards.located_keys();
  if (located == nullptr || !stage.family || stage.subjects) return stage;
  // Only a star has a family, and only patterns with one child stand above it.
  stage.buckets =
      BucketsOfStar(fragment, [located](const rdf::Term& predicate, const rdf::Term& object) {
        const auto found = located->find({predicate, object});
        return found == located->end() ? nullptr : &found->second;
      });
  return stage;
}

FragmentTargets TargetsOf(const ShardSource& shards, const Stage& stage) {
  FragmentTargets targets;
  if (stage.buckets) {
    for (const uint32_t bucket : *stage.buckets) targets[shards.ShardOfBucket(bucket)] = nullptr;
    return targets;
  }
  const auto add = [&](const std::optional<rdf::Term>& subject) {
    for (const size_t shard : shards.ShardsOf(subject, stage.family)) targets[shard] = nullptr;
  };
  if (stage.subjects) {
    std::ranges::for_each(*stage.subjects, add);
  } else {
    add(std::nullopt);
  }
  return targets;
}

Exchange::Exchange(const GatherOptions& options, ExecContext* budget, const Fragment& fragment,
                   const FragmentTargets& targets, bool stops_early,
                   std::span<const uint64_t> nodes)
    : options_(options),
      budget_(budget),
      fragment_(EncodeFragment(fragment)),
      window_(stops_early ? 1 : kUnitsBegunMax) {
  for (const bool remote : {false, true}) {
    std::map<uint64_t, Pending*> first_of_node;
    for (const auto& [shard, keys] : targets) {
      if (remote != (options_.shards->LocalView(shard) == nullptr)) continue;
      const uint64_t node = nodes.empty() ? 0 : nodes[shard];
      Pending*& first = first_of_node[node];
      if (node != 0 && first != nullptr && first->keys == keys) {
        if (first->site == nullptr)
          first->site =
              std::make_shared<ShardSource::Site>(ShardSource::Site{node, {first->shard}});
        first->site->shards.push_back(shard);
        first->unit.further_shards.push_back(options_.shards->IdOf(shard));
        if (!QR_MUTANT("cover-reads-shard-twice")) continue;
      }
      pending_.push_back({.shard = shard, .remote = remote, .keys = keys});
      first = &pending_.back();
      first->unit.report.id = options_.shards->IdOf(shard);
    }
  }
}

std::vector<ShardMessage> Exchange::Questions() {
  std::vector<ShardMessage> questions;
  size_t long_units = 0;
  for (size_t i = 0; i < std::min(window_, pending_.size()); ++i) {
    Pending& pending = pending_[i];
    const bool is_long = pending.next_page > (pending.complete ? 1 : 0);
    if ((is_long && ++long_units > kLongUnitsMax) || pending.complete) continue;
    std::string bytes = is_long
                            ? EncodeFragmentRequest({.page = pending.next_page, .run = pending.run})
                            : FirstRequest(&pending);
    if (pending.remote) pending.unit.report.bytes += bytes.size();
    questions.push_back({.shard = pending.shard, .bytes = std::move(bytes), .site = pending.site});
  }
  return questions;
}

std::string Exchange::FirstRequest(Pending* pending) {
  const QueryLimits& limits = budget_->limits();
  if (pending->unit.pages == nullptr)
    pending->unit.pages =
        std::make_unique<PageStore>(budget_, limits.memory_bytes_max / kUnitsInBudget);
  FragmentRequest request = RequestWithin(limits, fragment_,
                                          std::clamp(limits.memory_bytes_max / kPagesInBudget,
                                                     kFragmentPageBytesMin, kFragmentPageBytesMax));
  if (pending->keys != nullptr) request.keys = *pending->keys;
  if (options_.cache != nullptr) {
    std::string shards = StrCat(pending->unit.report.id);
    for (const uint64_t id : pending->unit.further_shards) StrAppend(&shards, ",", id);
    // An older program may have given other rows for the same data.
    if (options_.limits.has_older_nodes) shards += " older";
    pending->cache_key = Fingerprint(StrCat(shards, " ", fragment_, request.keys));
    pending->cached = options_.cache->Find(pending->cache_key);
    if (pending->cached != nullptr) request.cached_version = pending->cached->version;
  }
  return EncodeFragmentRequest(request);
}

Status Exchange::TakeReplies(const std::vector<ShardMessage>& replies, GatherCounts* counts) {
  for (const ShardMessage& reply : replies)
    QR_RETURN_IF_ERROR(
        TakeReply(reply, &*std::ranges::find(pending_, reply.shard, &Pending::shard), counts));
  return OkStatus();
}

Status Exchange::TakeReply(const ShardMessage& message, Pending* pending, GatherCounts* counts) {
  using Kind = FragmentReply::Kind;
  QR_ASSIGN_OR_RETURN(FragmentReply reply, message.bytes.empty()
                                               ? FragmentReply{.kind = Kind::kLost}
                                               : DecodeFragmentReply(message.bytes));
  Unit& unit = pending->unit;
  unit.time += reply.time;
  unit.report.node = message.route.node;
  // A run is mostly lost because of a retry, which counts only once.
  unit.report.retries += std::max<uint64_t>(message.route.retries, reply.kind == Kind::kLost);
  if (pending->remote) {
    unit.report.bytes += message.bytes.size();
    counts->rows += reply.rows;
  }
  // On its own, each shard can use another replica, and gets the whole memory limit.
  if (pending->site != nullptr &&
      (reply.kind == Kind::kLost || absl::IsResourceExhausted(reply.error))) {
    counts->restarts += pending->shard_count();
    Separate(pending->shard);
    return OkStatus();
  }
  if (pending->site != nullptr && reply.kind == Kind::kMoreRows && separates_long_sites_) {
    Separate(pending->shard);
    return OkStatus();
  }
  if (reply.kind == Kind::kFailed) return reply.error;
  if (reply.skipped_geometry && options_.limits.skipped_geometry != nullptr)
    *options_.limits.skipped_geometry = true;
  if (reply.kind == Kind::kLost) {
    ++counts->restarts;
    return Restart(pending);
  }
  if (reply.kind == Kind::kUnchanged) {
    if (pending->cached == nullptr || pending->next_page > 0)
      return DataLoss("shard ", unit.report.id, " has confirmed rows that this node lacks");
    SIM_SOMETIMES(true, "fragment-cached");
    unit.rows = pending->cached->rows;
    for (const auto& page : pending->cached->pages) QR_RETURN_IF_ERROR(Spool(*page, &unit));
  }
  if (reply.rows > 0) QR_RETURN_IF_ERROR(Spool(std::move(reply.page), &unit));
  unit.rows += reply.rows;
  pending->run = reply.run;
  ++pending->next_page;
  if (pending->restarts == 0 && SIM_MAYBE("fragment-lost-midway")) return Restart(pending);
  if (reply.kind == Kind::kMoreRows) return OkStatus();
  pending->complete = true;
  unit.version = reply.version;
  counts->units += pending->shard_count();
  if (options_.cache == nullptr) return OkStatus();
  options_.cache->CountUse(reply.kind == Kind::kUnchanged);
  return reply.version ? Remember(*pending, *reply.version) : OkStatus();
}

Status Exchange::Restart(Pending* pending) const {
  SIM_SOMETIMES(true, "fragment-restarted");
  Unit& unit = pending->unit;
  if (++pending->restarts > kRestartsMax)
    return ShardFailure(unit.report.id, "its replicas keep failing in the middle of the read");
  pending->next_page = 0;
  if (!QR_MUTANT("half-unit-counted"))
    unit = {.time = unit.time, .report = unit.report, .further_shards = unit.further_shards};
  return OkStatus();
}

void Exchange::Separate(size_t shard) {
  auto place = std::ranges::find(pending_, shard, &Pending::shard);
  const Pending all = std::move(*place);
  place = pending_.erase(place);
  for (const size_t member : all.site->shards) {
    place =
        pending_.insert(place, Pending{.shard = member, .remote = all.remote, .keys = all.keys});
    place->unit.report = {.id = options_.shards->IdOf(member), .retries = all.unit.report.retries};
    ++place;
  }
}

uint64_t Exchange::SpooledRows() const {
  uint64_t rows = 0;
  for (const Pending& pending : pending_) rows += pending.unit.rows;
  return rows;
}

std::pair<size_t, uint64_t> Exchange::LongestOpenUnit() const {
  std::pair<size_t, uint64_t> longest;
  for (const Pending& pending : pending_) {
    const uint64_t rows = pending.unit.rows / pending.shard_count();
    if (!pending.complete && rows > longest.second) longest = {pending.shard, rows};
  }
  return longest;
}

void Exchange::Rewind(size_t shard) {
  Pending& pending = *std::ranges::find(pending_, shard, &Pending::shard);
  if (pending.site != nullptr) return Separate(shard);
  pending.next_page = 0;
  pending.unit = {.time = pending.unit.time, .report = pending.unit.report};
}

Status Exchange::Remember(const Pending& pending, const Hash128& version) const {
  if (!options_.cache->HasRoomFor(pending.unit.page_bytes)) return OkStatus();
  FragmentCache::Entry entry{.version = version, .rows = pending.unit.rows};
  for (uint32_t page = 0; page < pending.unit.pages->size(); ++page) {
    QR_ASSIGN_OR_RETURN(entry.pages.emplace_back(), pending.unit.pages->Get(page));
  }
  options_.cache->Insert(pending.cache_key, std::move(entry));
  return OkStatus();
}

std::optional<Exchange::Unit> Exchange::TakeUnit() {
  if (pending_.empty() || !pending_.front().complete) return std::nullopt;
  Unit unit = std::move(pending_.front().unit);
  pending_.pop_front();
  window_ = std::min(window_ * kWindowGrowth, kUnitsBegunMax);
  return unit;
}

}  // namespace quadraft::sparql
