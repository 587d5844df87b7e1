#include "node/feed/rounds.h"

#include <algorithm>
#include <utility>

#include "core/rdf/internal_graph.h"
#include "core/rdf/patch.h"
#include "sparql/update/read_patterns.h"

namespace quadraft::node {
namespace {

size_t SharedToggleBytes(const Toggle& toggle) {
  const rdf::Quad& quad = toggle.quad;
  return sizeof(Toggle) + quad.subject.value.size() + quad.predicate.value.size() +
         quad.object.value.size() + quad.object.datatype.size() + quad.graph.value.size();
}

}  // namespace

const std::string& Round::Row(size_t i) const {
  rows.resize(toggles.size());
  if (rows[i].empty()) rdf::AppendPatchChange(&rows[i], toggles[i].added, toggles[i].quad);
  return rows[i];
}

Rounds::Subscription::Subscription(Rounds& rounds, std::vector<txn::ReadPattern> patterns,
                                   std::shared_ptr<Wakeup> wakeup)
    : rounds_(rounds),
      id_(++rounds.last_id_),
      patterns_(std::move(patterns)),
      wakeup_(std::move(wakeup)),
      taken_(rounds.count_) {
  rounds_.subscriptions_[id_] = this;
  if (!std::exchange(rounds_.running_, true)) rounds_.context_.tasks.Spawn(rounds_.Run());
}

RoundPtr Rounds::Subscription::TakeRound() {
  if (rounds_.latest_ == nullptr || rounds_.latest_->number == taken_) return nullptr;
  taken_ = rounds_.latest_->number;
  return rounds_.latest_;
}

void Rounds::Forget() {
  latest_ = nullptr;
  if (running_) hints_.Nudge();
}

Task<void> Rounds::Run() {
  const Clock& clock = context_.env.clock();
  MonotonicTime next_beat = clock.Now() + kBeatInterval;
  std::optional<Cursor> position;
  while (!subscriptions_.empty()) {
    const uint64_t seen = hints_.count();
    const MonotonicTime began = clock.Now();
    if (began >= next_beat) {
      ++beat_;
      next_beat = began + kBeatInterval;
    }
    auto round = std::make_shared<Round>();
    const StatusOr<Cursor> until = co_await PresentCursor(context_);
    round->status = until.status();
    if (until.ok()) {
      const bool continues = position && position->epoch == until->epoch;
      round->since = continues ? position->at : until->at;
      round->until = *until;
      round->covered = last_id_;
      const bool shared = co_await ReadToggles(round.get());
      if (!shared) {
        round->toggles = {};
        round->covered = 0;
      }
      position = *until;
    }
    round->number = ++count_;
    round->beat = beat_;
    latest_ = std::move(round);
    for (const auto& [id, subscription] : subscriptions_) subscription->wakeup_->Wake();
    if (until.ok()) co_await hints_.After(seen, next_beat);
    const Duration early = began + kIntervalMin - clock.Now();
    if (early > Duration(0)) co_await Sleep(context_.env.executor(), early);
  }
  latest_ = nullptr;
  running_ = false;
}

std::vector<txn::ReadPattern> Rounds::Patterns() const {
  std::vector<txn::ReadPattern> patterns;
  for (const auto& [id, subscription] : subscriptions_) {
    for (const txn::ReadPattern& pattern : subscription->patterns_) {
      if (pattern.graph && rdf::IsInternalGraph(*pattern.graph)) continue;
      const bool all = !pattern.subject && !pattern.predicate && !pattern.object && !pattern.graph;
      if (all || patterns.size() == kPatternsMax) return {txn::ReadPattern()};
      if (!sparql::HasPattern(patterns, pattern)) patterns.push_back(pattern);
    }
  }
  return patterns;
}

Task<bool> Rounds::ReadToggles(Round* round) {
  ChangesRequest request{.since = round->since,
                         .until = round->until.at,
                         .patterns = Patterns(),
                         .shard_timeout = kShardTimeout};
  if (request.since >= request.until || request.patterns.empty()) co_return true;
  // The round sorts by itself, so that it can give up early instead of spilling.
  const std::unique_ptr<ChangeStream> stream = context_.changes.Read(std::move(request));
  size_t bytes = 0;
  while (true) {
    StatusOr<std::vector<Toggle>> batch = co_await stream->Next();
    if (!batch.ok()) co_return false;
    if (batch->empty()) break;
    for (Toggle& toggle : *batch) {
      bytes += SharedToggleBytes(toggle);
      round->toggles.push_back(std::move(toggle));
    }
    if (bytes > kSharedBytesMax) co_return false;
  }
  const auto earlier = [](const Toggle& a, const Toggle& b) { return a.at < b.at; };
  if (!std::ranges::is_sorted(round->toggles, earlier))
    std::ranges::stable_sort(round->toggles, earlier);
  co_return true;
}

}  // namespace quadraft::node
