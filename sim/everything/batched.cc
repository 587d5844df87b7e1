// The batched updates of `everything`. Each replaces the copies in its dataset by one for every
// subject of a graph, with its own number as the object. Its insertions must be the subjects of one
// moment, each once, and none that an erasure has removed since.
#include <algorithm>
#include <set>

#include "core/rdf/dataset_graph.h"
#include "sim/everything/workload.h"

namespace quadraft::sim::everything {
namespace {

std::string PathOfCopy(const std::vector<BatchedCopy>& copies, size_t number) {
  return StrCat("/", copies[number].start.caller.dataset, "/update/batched/copy-", number);
}

}  // namespace

Task<void> Workload::CopyInBatches(Client& client) {
  if (IsUpgrading() || !metadata_.has_records()) co_return;
  Random& random = client.random();
  std::vector<BatchedCopy>& copies = judge_.copies();
  const size_t number = copies.size();
  const BatchedCopy copy{Begin({.dataset = DrawDataset(random)}), DrawNamedGraph(random)};
  copies.push_back(copy);
  http::Request request = SparqlRequest(
      copy.start.caller, "update",
      StrCat(
          kPrologue,
          "DELETE { GRAPH :copies { ?old :copy ?n } } INSERT { GRAPH :copies { ?s :copy ", number,
          " } } WHERE { { GRAPH :copies { ?old :copy ?n } } UNION { SELECT DISTINCT ?s { GRAPH <",
          copy.graph, "> { ?s ?p ?o } } } }"));
  request.query = StrCat("entailment=none&in-batches=copy-", number);
  const Answer started = co_await Send(client, std::move(request));
  if (!started.ok()) co_return CheckRefusal(copy.start, started);
  if (!random.OneIn(4)) co_return;
  co_await Sleep(client.env().executor(), milliseconds(random.Between(0, 200)));
  const Answer removed = co_await AsAdmin(client, "DELETE", PathOfCopy(copies, number), "");
  if (removed.ok()) copies[number].ended_by = committed().commit();
}

// An erasure or a client may have removed an update. All others must end.
Task<Status> Workload::FinishCopies(Client& client) {
  std::vector<BatchedCopy>& copies = judge_.copies();
  for (size_t number = 0; number < copies.size(); ++number) {
    if (copies[number].done) continue;
    const Answer shown = co_await AsAdmin(client, "POST", PathOfCopy(copies, number), "");
    if (shown.status == 404) continue;
    if (MemberIn(shown, "state") != "done")
      co_return Internal("progress: a batched update does not end: ", shown.body);
    copies[number].done = true;
    copies[number].insertions = std::stoull(MemberIn(shown, "insertions"));
    succeeded_.set(kBatchedUpdates);
  }
  co_return OkStatus();
}

Status Judge::CheckCopy(size_t number) const {
  const BatchedCopy& copy = copies_[number];
  std::vector<std::pair<LogIndex, rdf::Quad>> inserted;
  std::set<rdf::Term> subjects;
  for (const auto& known : versions_) {
    for (const rdf::Quad& quad : history_.at(known.first).inserted) {
      if (quad.predicate.value != kCopy || quad.object.value != StrCat(number)) continue;
      if (!subjects.insert(quad.subject).second)
        return Internal("done twice: a batch of copy ", number);
      if (copy.ended_by && known.first > *copy.ended_by)
        return Internal("effects: copy ", number, " went on after its removal");
      inserted.emplace_back(known.first, quad);
    }
  }
  if (copy.done && copy.insertions != inserted.size())
    return Internal("acknowledged write lost: a batch of copy ", number);
  if (inserted.empty()) return OkStatus();
  const rdf::Term source = rdf::StoredGraph(rdf::DatasetOfGraph(inserted.front().second.graph),
                                            rdf::Term::Iri(copy.graph));
  // The snapshot cannot precede an erasure whose subject has been inserted afterwards.
  Timestamp earliest = copy.start.acknowledged;
  for (const auto& [version, erasure] : erasures_) {
    for (const auto& [later, quad] : inserted) {
      if (later > version && erasure.Covers(quad))
        earliest = std::max(earliest, TimestampOf(version));
    }
  }
  oracle::Dataset stored = history_.data();
  for (auto next = versions_.rbegin();
       next != versions_.rend() && TimestampOf(next->first) > earliest; ++next) {
    history_.Undo(next->first, &stored);
    if (next->first > inserted.front().first) continue;
    std::set<rdf::Term> then;
    for (const rdf::Quad& quad : stored.Quads()) {
      if (quad.graph == source) then.insert(quad.subject);
    }
    if (copy.done ? then == subjects : std::ranges::includes(then, subjects)) return OkStatus();
  }
  return Internal("effects: copy ", number, " has the subjects of no single moment");
}

}  // namespace quadraft::sim::everything
