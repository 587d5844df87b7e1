#include "node/merge/surveys.h"

#include <algorithm>
#include <set>
#include <string>

#include "core/merge/limits.h"
#include "node/backup/version_holds.h"

namespace quadraft::node::merging {
namespace {

using Toggles = std::optional<std::vector<Toggle>>;

Hash128 NetSumOf(const std::vector<Toggle>& toggles) {
  Hash128 sum;
  for (const Toggle& toggle : toggles) {
    const Hash128 dot = rdf::QuadFingerprint(toggle.quad);
    toggle.added ? sum.Add(dot) : sum.Subtract(dot);
  }
  return sum;
}

}  // namespace

bool Surveys::IsWanted(const Key& key, const EntryPtr& entry) const {
  const auto found = entries_.find(key);
  return found != entries_.end() && found->second == entry &&
         context_.Now() < entry->used + kIdleMax;
}

bool Surveys::MakeRoom() {
  if (entries_.size() < kSurveysMax) return true;
  const auto oldest =
      std::ranges::min_element(entries_, {}, [](const auto& one) { return one.second->used; });
  if (context_.Now() < oldest->second->used + kIdleBeforeEviction) return false;
  entries_.erase(oldest);
  changed_.Notify();
  return true;
}

void Surveys::Release(merge::SiteName site, uint64_t caller) {
  if (entries_.erase({site, caller}) > 0) changed_.Notify();
}

void Surveys::Clear() {
  entries_.clear();
  changed_.Notify();
}

void Surveys::NoteRoot(merge::SiteName site, const Root& root) {
  // The names of sites that have left would otherwise pile up.
  if (roots_.size() > 2 * merge::kGraphsMax) roots_.clear();
  Root& known = roots_[site];
  if (known.at <= root.at) known = root;
}

Task<Status> Surveys::Scan(Wish wish, EntryPtr entry) {
  const SiteStore store(context_, wish.graph);
  const Key key(wish.graph->site(), wish.caller);
  const std::shared_ptr<Survey> survey = entry->survey;
  SiteStore::BatchVisitor add = [&](std::vector<Toggle> dots) -> Task<StatusOr<bool>> {
    Closure work = [survey, dots = std::move(dots)] { survey->Add(dots); };
    co_await RunOffloaded(context_.env.executor(), std::move(work));
    co_return IsWanted(key, entry);
  };
  QR_CO_ASSIGN_OR_RETURN(
      const bool whole,
      co_await store.VisitShared(SiteStore::AllOf(store.dot_family(), wish.at), std::move(add)));
  if (!whole) co_return Unavailable("the scan of the mergeable graph was given up");
  Closure finish = [survey] { survey->Finish(); };
  co_await RunOffloaded(context_.env.executor(), std::move(finish));
  NoteRoot(key.first, {wish.at, survey->tree().root()});
  co_return OkStatus();
}

// Scans, and then keeps the survey and its versions for as long as the round goes on.
Task<void> Surveys::Keep(Wish wish, EntryPtr entry) {
  const Key key(wish.graph->site(), wish.caller);
  Clock& clock = context_.env.clock();
  const MonotonicTime hold_from = clock.Now() + SiteStore::kHoldAfter;
  entry->status = co_await Scan(wish, entry);
  entry->busy = false;
  changed_.Notify();
  while (IsWanted(key, entry)) {
    if (entry->used >= hold_from) (co_await context_.holds.Hold(wish.at)).IgnoreError();
    if (IsWanted(key, entry))
      co_await changed_.After(changed_.count(), clock.Now() + SiteStore::kHoldAfter);
  }
  if (const auto found = entries_.find(key); found != entries_.end() && found->second == entry)
    entries_.erase(found);
}

Task<StatusOr<Surveys::EntryPtr>> Surveys::Await(Wish wish, std::optional<uint32_t> leaf) {
  const Key key(wish.graph->site(), wish.caller);
  Env& env = context_.env;
  const MonotonicTime until = env.clock().Now() + kWait;
  // If another round of the same caller replaces the survey, this call does not take it back.
  for (bool began = false; env.clock().Now() < until;
       co_await changed_.After(changed_.count(), until)) {
    const auto found = entries_.find(key);
    EntryPtr entry = found == entries_.end() ? nullptr : found->second;
    const bool fits = entry != nullptr && entry->at == wish.at &&
                      (entry->busy || !leaf || entry->survey->CanList(*leaf));
    if (!fits) {
      if (began || (entry == nullptr && !MakeRoom())) continue;
      began = true;
      const store::SnapshotSortOptions sort{.disk = &env.disk(),
                                            .file_number = env.random("merge/sort").Next()};
      auto survey = std::make_shared<Survey>(wish.graph->shared.dot_family, sort, leaf.value_or(0));
      entries_[key] = entry =
          std::make_shared<Entry>(Entry{wish.at, std::move(survey), env.clock().Now()});
      context_.tasks.Spawn(Keep(wish, entry));
    }
    entry->used = env.clock().Now();
    if (entry->busy) continue;
    if (entry->status.ok()) co_return entry;
    Release(key.first, key.second);
    co_return entry->status;
  }
  co_return EntryPtr();
}

Task<StatusOr<std::optional<std::vector<Hash128>>>> Surveys::Children(Wish wish, uint32_t depth,
                                                                      std::vector<uint32_t> nodes) {
  std::optional<std::vector<Hash128>> hashes;
  QR_CO_ASSIGN_OR_RETURN(const EntryPtr entry, co_await Await(std::move(wish), std::nullopt));
  if (entry == nullptr) co_return hashes;
  hashes.emplace();
  for (const uint32_t node : nodes) {
    for (const Hash128& child : entry->survey->tree().Children(depth, node))
      hashes->push_back(child);
  }
  co_return hashes;
}

Task<StatusOr<std::optional<Survey::Page>>> Surveys::Subjects(Wish wish,
                                                              std::vector<uint32_t> leaves) {
  using Page = std::optional<Survey::Page>;
  QR_CO_ASSIGN_OR_RETURN(const EntryPtr entry, co_await Await(std::move(wish), leaves.front()));
  if (entry == nullptr) co_return Page();
  entry->busy = true;
  std::function<StatusOr<Survey::Page>()> take = [survey = entry->survey, leaves] {
    return survey->Take(leaves);
  };
  StatusOr<Survey::Page> page = co_await OnWorker(context_.env, std::move(take));
  entry->busy = false;
  changed_.Notify();
  QR_CO_RETURN_IF_ERROR(page.status());
  co_return page->leaves == 0 ? Page() : Page(*std::move(page));
}

Task<StatusOr<std::optional<Surveys::Changed>>> Surveys::ChangedSince(GraphPtr graph,
                                                                      Timestamp since,
                                                                      Timestamp at) {
  std::optional<Changed> changed;
  const auto found = roots_.find(graph->site());
  if (found == roots_.end() || since > at) co_return changed;
  const Root known = found->second;
  const SiteStore store(context_, graph);
  QR_CO_ASSIGN_OR_RETURN(const Toggles toggles,
                         co_await store.ReadFew(store.ChangedDots(since, at), kChangedDotsMax));
  if (!toggles) co_return changed;
  std::set<std::string> subjects;
  for (const Toggle& toggle : *toggles) subjects.insert(rdf::EncodeTerm(toggle.quad.subject));
  if (subjects.size() > merge::kChangedSubjectsMax) co_return changed;
  Hash128 root = known.sum;
  if (known.at == since) {
    root.Add(NetSumOf(*toggles));
  } else {
    ChangesRequest request = store.ChangedDots(std::min(known.at, at), std::max(known.at, at));
    QR_CO_ASSIGN_OR_RETURN(const Toggles between,
                           co_await store.ReadFew(std::move(request), kChangedDotsMax));
    if (!between) co_return changed;
    known.at < at ? root.Add(NetSumOf(*between)) : root.Subtract(NetSumOf(*between));
  }
  NoteRoot(graph->site(), {at, root});
  changed = Changed{root, {subjects.begin(), subjects.end()}};
  co_return changed;
}

}  // namespace quadraft::node::merging
