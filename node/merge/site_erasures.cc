#include "node/merge/site_erasures.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "node/privacy/cluster_quads.h"
#include "node/privacy/privacy.h"

namespace quadraft::node::merging {
namespace {

// One search of the dots serves at most this many hashes, unless a single erasure has more.
constexpr size_t kHashesPerSearch = 4096;

Task<StatusOr<SharedErasures::Summary>> ReadErasureSummary(const SiteStore& store, Timestamp at) {
  const SharedErasures shared(store.graph()->name);
  QR_CO_ASSIGN_OR_RETURN(std::vector<rdf::Quad> quads,
                         co_await store.Read(shared.PatternOfSummary(), at, 1));
  co_return SharedErasures::DecodeSummary(std::move(quads));
}

// Returns the stored entries that match, by their ids.
Task<StatusOr<std::map<Hash128, privacy::Erasure>>> ReadEntries(
    const SiteStore& store, std::vector<txn::ReadPattern> patterns, Timestamp at) {
  std::map<Hash128, privacy::Erasure> entries;
  ChangesRequest request = QuadsAt(std::move(patterns), at);
  QR_CO_ASSIGN_OR_RETURN(const auto toggles, co_await store.context().changes.ReadAll(
                                                 std::move(request), kErasuresMax));
  for (const Toggle& toggle : toggles) {
    QR_CO_ASSIGN_OR_RETURN(const privacy::Erasure entry,
                           privacy::DecodeErasure(toggle.quad.object.value));
    entries[entry.id] = entry;
  }
  co_return entries;
}

// Returns the first entries that share a key, so that one hash of each term serves them all.
privacy::ErasureList NextToPerform(const std::map<Hash128, privacy::Erasure>& pending) {
  privacy::ErasureList entries;
  size_t hashes = 0;
  for (const auto& [id, entry] : pending) {
    if (!entries.empty() &&
        (entry.key != entries.front().key || hashes + entry.terms.size() > kHashesPerSearch))
      continue;
    hashes += entry.terms.size();
    entries.push_back(entry);
  }
  return entries;
}

StatusOr<privacy::Erasure> DecodeSentErasure(const std::string& line) {
  StatusOr<privacy::Erasure> entry = privacy::DecodeErasure(line);
  const bool valid = entry.ok() && entry->kind == privacy::ErasureKind::kSubject &&
                     entry->only_in.empty() && !entry->dataset && entry->cluster == "-" &&
                     entry->terms.size() <= ClusterQuads::kQuadsMax + 1;
  if (valid) return entry;
  return InvalidArgument("an erasure is malformed");
}

// An erasure from a peer of `ds` has no limit, so that earlier programs can read its entry.
StatusOr<privacy::DatasetLimit> DatasetLimitOf(const SiteStore& store) {
  const std::string& id = store.graph()->name.dataset;
  if (id.empty()) return privacy::DatasetLimit();
  const std::string name = DatasetNameOf(store.context(), *store.graph());
  if (name.empty()) return NotFound("the dataset of the mergeable graph has been dropped");
  return privacy::DatasetLimit(privacy::ErasedDataset{name, id});
}

}  // namespace

bool AreEqual(const proto::MergeErasures& a, const proto::MergeErasures& b) {
  return a.count() == b.count() && a.digest() == b.digest();
}

Task<StatusOr<proto::MergeErasures>> SiteErasures::SummaryAt(const SiteStore& store, Timestamp at) {
  QR_CO_ASSIGN_OR_RETURN(const SharedErasures::Summary summary,
                         co_await ReadErasureSummary(store, at));
  proto::MergeErasures erasures;
  erasures.set_count(summary.count);
  if (summary.count != 0) erasures.set_digest(merge::EncodeHashes({&summary.digest, 1}));
  co_return erasures;
}

Task<Status> SiteErasures::Recount(const SiteStore& store) {
  const SharedErasures shared(store.graph()->name);
  OptimisticCommit commit = store.NewCommit();
  QR_CO_ASSIGN_OR_RETURN(commit.snapshot, co_await store.Now());
  QR_CO_ASSIGN_OR_RETURN(const SharedErasures::Summary stored,
                         co_await ReadErasureSummary(store, commit.snapshot));
  std::vector<txn::ReadPattern> patterns = {shared.PatternOfEntries(true),
                                            shared.PatternOfEntries(false)};
  QR_CO_ASSIGN_OR_RETURN(const auto entries,
                         co_await ReadEntries(store, std::move(patterns), commit.snapshot));
  SharedErasures::Summary actual{.count = entries.size(), .quads = stored.quads};
  for (const auto& one : entries) actual.digest.Add(one.first);
  if (actual.digest == stored.digest) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(shared.Add(actual, {}, /*pending=*/false, &commit));
  co_return (co_await store.Commit(commit)).status();
}

Task<SiteErasures::Answer> SiteErasures::ListIds(const SiteStore& store) {
  const SharedErasures shared(store.graph()->name);
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store.Now());
  std::vector<txn::ReadPattern> patterns = {shared.PatternOfEntries(true),
                                            shared.PatternOfEntries(false)};
  QR_CO_ASSIGN_OR_RETURN(const auto entries, co_await ReadEntries(store, std::move(patterns), now));
  std::vector<Hash128> ids;
  ids.reserve(entries.size());
  for (const auto& one : entries) ids.push_back(one.first);
  proto::MergeAnswer answer;
  answer.set_hashes(merge::EncodeHashes(ids));
  co_return answer;
}

Task<SiteErasures::Answer> SiteErasures::Get(const SiteStore& store,
                                             const proto::MergeRequest& request) {
  const size_t count =
      std::clamp<size_t>(request.ids().size() / sizeof(Hash128), 1, kErasuresPerRequestMax);
  QR_CO_ASSIGN_OR_RETURN(const std::vector<Hash128> ids, merge::DecodeHashes(request.ids(), count));
  const SharedErasures shared(store.graph()->name);
  std::vector<txn::ReadPattern> patterns;
  patterns.reserve(ids.size());
  for (const Hash128& id : ids) patterns.push_back(shared.PatternOfEntry(id));
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store.Now());
  QR_CO_ASSIGN_OR_RETURN(const auto entries, co_await ReadEntries(store, std::move(patterns), now));
  proto::MergeAnswer answer;
  size_t bytes = 0;
  for (size_t i = 0; i < ids.size() && bytes < kErasureBytesPerRequest; ++i) {
    const auto entry = entries.find(ids[i]);
    if (entry == entries.end()) co_return NotFound("the graph has no erasure ", ids[i].ToHex());
    answer.add_entries(privacy::EncodeErasure(entry->second));
    bytes += answer.entries().rbegin()->size();
  }
  co_return answer;
}

Task<SiteErasures::Answer> SiteErasures::Add(const SiteStore& store,
                                             const proto::MergeRequest& request) {
  if (request.entries().empty() ||
      static_cast<size_t>(request.entries_size()) > kErasuresPerRequestMax)
    co_return InvalidArgument("a request has 1 to ", kErasuresPerRequestMax, " erasures");
  const SharedErasures shared(store.graph()->name);
  std::map<Hash128, privacy::Erasure> sent;
  std::vector<txn::ReadPattern> patterns;
  for (const std::string& line : request.entries()) {
    QR_CO_ASSIGN_OR_RETURN(const privacy::Erasure entry, DecodeSentErasure(line));
    patterns.push_back(shared.PatternOfEntry(entry.id));
    sent[entry.id] = entry;
  }
  OptimisticCommit commit = store.NewCommit();
  QR_CO_ASSIGN_OR_RETURN(commit.snapshot, co_await store.Now());
  QR_CO_ASSIGN_OR_RETURN(const SharedErasures::Summary summary,
                         co_await ReadErasureSummary(store, commit.snapshot));
  QR_CO_ASSIGN_OR_RETURN(const auto known,
                         co_await ReadEntries(store, std::move(patterns), commit.snapshot));
  privacy::ErasureList added;
  for (const auto& one : sent) {
    if (!known.contains(one.first)) added.push_back(one.second);
  }
  proto::MergeAnswer answer;
  if (added.empty()) co_return answer;
  QR_CO_RETURN_IF_ERROR(shared.Add(summary, added, /*pending=*/true, &commit));
  const Status committed = (co_await store.Commit(commit)).status();
  // The caller repeats the request if another erasure was first.
  answer.set_pending(IsChangedRead(committed));
  if (answer.pending()) co_return answer;
  QR_CO_RETURN_IF_ERROR(committed);
  Begin(store.graph());
  co_return answer;
}

Task<StatusOr<bool>> SiteErasures::ArePerformed(const SiteStore& store,
                                                const proto::MergeErasures& summary, Timestamp at) {
  if (summary.count() == 0) co_return true;
  const SharedErasures shared(store.graph()->name);
  ChangesRequest request = QuadsAt(shared.PatternOfEntries(/*pending=*/true), at);
  QR_CO_ASSIGN_OR_RETURN(const auto none, co_await store.ReadFew(std::move(request), 0));
  if (none) co_return true;
  const std::shared_ptr<Work> work = Begin(store.graph());
  const Clock& clock = context_.env.clock();
  for (const MonotonicTime until = clock.Now() + kWait; work->running && clock.Now() < until;)
    co_await finished_.After(finished_.count(), until);
  QR_CO_RETURN_IF_ERROR(
      Annotate(work->status, "an erasure from another site could not be performed"));
  co_return false;
}

std::shared_ptr<SiteErasures::Work> SiteErasures::Begin(const GraphPtr& graph) {
  if (const auto found = running_.find(graph->site()); found != running_.end())
    return found->second;
  const auto work = std::make_shared<Work>();
  running_[graph->site()] = work;
  context_.tasks.Spawn(Run(graph, work));
  return work;
}

Task<void> SiteErasures::Run(GraphPtr graph, std::shared_ptr<Work> work) {
  const SiteStore store(context_, graph);
  StatusOr<bool> more = true;
  while (more.value_or(false)) more = co_await PerformSome(store);
  work->status = more.status();
  work->running = false;
  running_.erase(graph->site());
  finished_.Notify();
}

Task<StatusOr<bool>> SiteErasures::PerformSome(const SiteStore& store) {
  const SharedErasures shared(store.graph()->name);
  QR_CO_ASSIGN_OR_RETURN(const privacy::DatasetLimit limit, DatasetLimitOf(store));
  OptimisticCommit commit = store.NewCommit();
  QR_CO_ASSIGN_OR_RETURN(commit.snapshot, co_await store.Now());
  commit.reads.push_back(shared.PatternOfEntries(/*pending=*/true));
  QR_CO_ASSIGN_OR_RETURN(const auto pending,
                         co_await ReadEntries(store, commit.reads, commit.snapshot));
  if (pending.empty()) co_return false;
  QR_CO_ASSIGN_OR_RETURN(const SiteState state, co_await store.ReadState(commit.snapshot));
  QR_CO_ASSIGN_OR_RETURN(
      const auto no_dots,
      co_await store.ReadFew(SiteStore::AllOf(store.dot_family(), commit.snapshot), 0));
  privacy::ErasureList entries = NextToPerform(pending);
  Status performed;
  // A site that has only just joined has no traces, and so needs no compaction.
  if (no_dots && state.revision == 0 && state.head.tag.serial == 0 &&
      !store.graph()->record.rejoined()) {
    for (const privacy::Erasure& entry : entries) {
      commit.internal_writes.deletes.push_back(shared.QuadOf(entry, /*pending=*/true));
      commit.internal_writes.inserts.push_back(shared.QuadOf(entry, /*pending=*/false));
    }
    performed = (co_await store.Commit(commit)).status();
  } else {
    ClusterQuads quads(context_, nullptr, merge::GraphIdOf(store.graph()->iri()), limit);
    const privacy::ErasedTerms erased(entries);
    QR_CO_RETURN_IF_ERROR(co_await quads.MoveTo(commit.snapshot));
    // Only the terms that are found now are protected by the commit. To protect the others, it
    // would have to read the whole graph, and steady updates would never let it through.
    QR_CO_ASSIGN_OR_RETURN(privacy::TermSet found, co_await quads.FindErased(erased));
    if (QR_MUTANT("peer-erasure-finds-nothing")) found.clear();
    performed = co_await Perform(store, std::move(entries), std::move(found));
  }
  // Both mean that another node was first.
  if (!IsChangedRead(performed) && !absl::IsNotFound(performed)) QR_CO_RETURN_IF_ERROR(performed);
  co_return true;
}

Task<Status> SiteErasures::Perform(const SiteStore& store, privacy::ErasureList entries,
                                   privacy::TermSet found) {
  privacy::Erasure all;
  all.key = entries.front().key;
  QR_CO_ASSIGN_OR_RETURN(all.dataset, DatasetLimitOf(store));
  all.only_in = merge::GraphIdOf(store.graph()->iri());
  for (const privacy::Erasure& entry : entries)
    all.terms.insert(all.terms.end(), entry.terms.begin(), entry.terms.end());
  const size_t count = entries.size();
  EraseRequest request;
  request.repeats = &all;
  request.found = std::move(found);
  request.performs = std::move(entries);
  // The leader removes the traces by a compaction, for which it must know to look.
  Privacy& service = context_.services.Get<Privacy>();
  QR_CO_RETURN_IF_ERROR(co_await service.expiry().Announce());
  QR_CO_ASSIGN_OR_RETURN(const EraseOutcome outcome,
                         co_await service.eraser().Erase(std::move(request)));
  audit::Record record;
  record.by.dataset = DatasetNameOf(context_, *store.graph());
  record.method = "ERASE";
  record.path = "/erasures";
  record.rows = outcome.quads;
  record.graphs.push_back(store.graph()->iri());
  record.text = StrCat("erasure ", outcome.entry.number, " has performed ", count,
                       " erasures of other sites");
  service.store().Audit(std::move(record), outcome.committed);
  // If this fails, the leader finds the erasure by its second read.
  (co_await service.expiry().Announce()).IgnoreError();
  co_return OkStatus();
}

}  // namespace quadraft::node::merging
