#include "node/update/dot_writes.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/merge/or_set.h"
#include "core/rdf/internal_graph.h"
#include "node/auth/write_rights.h"
#include "node/base/service.h"
#include "node/txn/changes.h"
#include "node/update/dot_reads.h"
#include "node/update/mergeable_graphs.h"
#include "node/update/prepared_commit.h"
#include "node/update/stored_names.h"
#include "sparql/own_limit.h"

namespace quadraft::node {
namespace {

// The event loop handles an update of up to this many bytes itself.
constexpr size_t kDotsOnLoopBytesMax = 4u << 10;
// One update reads at most this many dots from other nodes.
constexpr size_t kDotsReadMax = 4'000'000;

bool IsInMergeableGraph(const rdf::Quad& quad) { return IsStoredMergeableGraph(quad.graph); }

bool EmptiesNamedGraphs(const Evaluated& done) {
  return done.clear && done.clear->target != txn::GraphClear::Target::kGraph;
}

template <typename T>
void MoveToEnd(std::vector<T> more, std::vector<T>* all) {
  if (all->empty()) return all->swap(more);
  all->insert(all->end(), std::make_move_iterator(more.begin()),
              std::make_move_iterator(more.end()));
}

Status MixedUpdate(std::string_view mergeable) {
  return InvalidArgument("nothing was done: the update writes the mergeable graph <", mergeable,
                         "> and a graph that is not mergeable, and only a part of it would reach "
                         "other sites; send two updates");
}

}  // namespace

bool WritesMergeableGraph(const txn::WriteSet& writes) {
  return std::ranges::any_of(writes.inserts, IsInMergeableGraph) ||
         std::ranges::any_of(writes.deletes, IsInMergeableGraph);
}

bool DataNamesMergeableGraph(const Change& change) {
  const auto names = [](const sparql::UpdateOperation& operation) {
    return std::ranges::any_of(operation.quads, IsInMergeableGraph);
  };
  return change.request->write_set().find(rdf::kMergeablePrefix) != std::string::npos ||
         std::ranges::any_of(change.update.operations, names);
}

// A worker shares this. Its three steps are Plan, the reading of each part's dots, and Finish.
struct DotWrites::Job {
  // What the update does in one mergeable graph. It has either `write`, or the two copies of a
  // join.
  struct Part {
    MergeableGraphs::Ptr graph;
    std::optional<merge::LocalWrite> write = std::nullopt;
    merge::Copy receiver = {}, sender = {};
    std::vector<txn::ReadPattern> reads = {};
    std::vector<rdf::Quad> present = {};
  };

  ChangePtr change;
  Evaluated done;
  Source source;
  MergeableGraphs::Map graphs;
  MergeableGraphs::Errors damaged;
  merge::Writer writer;
  std::vector<Part> parts = {};
  Status status = {};

  Status Plan() {
    const bool merges = change->optimistic != nullptr && !change->optimistic->commit.merge.empty();
    return merges ? PlanJoin(change->optimistic->commit.merge) : PlanWrites();
  }

  Status PlanJoin(const std::string& bytes) {
    proto::MergeBatch batch;
    if (!batch.ParseFromString(bytes)) return InvalidArgument("a round's transaction is malformed");
    const auto found = graphs.find(batch.graph());
    if (found == graphs.end() || found->second->site() != batch.site() ||
        found->second->record.state() == proto::MergeableGraphRecord::STOPPED)
      return TransactionAborted("the site has left the mergeable graph, or has stopped");
    QR_RETURN_IF_ERROR(found->second->CheckUsable());
    Part& part = parts.emplace_back(Part{found->second});
    const merge::Definition& definition = part.graph->definition;
    std::vector<rdf::Term> subjects;
    for (const std::string& subject : batch.subjects()) {
      QR_ASSIGN_OR_RETURN(subjects.emplace_back(), merge::DecodeSubject(subject));
    }
    std::ranges::sort(subjects);
    if (std::ranges::adjacent_find(subjects) != subjects.end())
      return InvalidArgument("the round lists a subject twice");
    QR_ASSIGN_OR_RETURN(part.sender.dots,
                        merge::DecodeDots(batch.dots(), part.graph->shared.dot_family));
    QR_ASSIGN_OR_RETURN(part.sender.vector, merge::VersionVector::Decode(batch.sender_vector()));
    QR_ASSIGN_OR_RETURN(part.receiver.vector,
                        merge::VersionVector::Decode(batch.receiver_vector()));
    QR_RETURN_IF_ERROR(
        merge::CheckSent(definition, subjects, part.sender.dots, part.sender.vector));
    part.reads = PatternsOfDots(subjects, definition.dot_family);
    return OkStatus();
  }

  // A client may delete from a graph that was not created, which a backup of an earlier release may
  // have brought.
  Status CheckUncreated(const rdf::Term& graph, bool inserts) const {
    const MergeableName name = MergeableName::OfStored(graph);
    if (const auto found = damaged.find(name.Key()); found != damaged.end())
      return Annotate(found->second, "nothing was done");
    if (!inserts) return OkStatus();
    return InvalidArgument("nothing was done: the mergeable graph <", name.iri,
                           "> does not exist at this site; run `quadraft merge create` or "
                           "`quadraft merge join` first");
  }

  // Leaves only the quads of other graphs in `done`.
  StatusOr<std::map<std::string, txn::WriteSet>> TakeMergeableWrites() {
    if (done.abridged) {
      QR_ASSIGN_OR_RETURN(done.effect.writes, DecodeWithin(change->request->write_set(),
                                                           sparql::QueryLimits().memory_bytes_max));
    }
    std::map<std::string, txn::WriteSet> taken;
    for (const auto quads : {&txn::WriteSet::deletes, &txn::WriteSet::inserts}) {
      for (rdf::Quad& quad : std::exchange(done.effect.writes.*quads, {})) {
        const bool named = IsInMergeableGraph(quad);
        const bool created = named && graphs.contains(quad.graph.value);
        if (named && !created)
          QR_RETURN_IF_ERROR(CheckUncreated(quad.graph, quads == &txn::WriteSet::inserts));
        txn::WriteSet& to = created ? taken[quad.graph.value] : done.effect.writes;
        (to.*quads).push_back(std::move(quad));
      }
    }
    return taken;
  }

  Status PlanWrites() {
    QR_ASSIGN_OR_RETURN(auto taken, TakeMergeableWrites());
    const auto of_user = [](const rdf::Quad& quad) { return !rdf::IsInternalGraph(quad.graph); };
    const bool mixed = done.clear || std::ranges::any_of(done.effect.writes.deletes, of_user) ||
                       std::ranges::any_of(done.effect.writes.inserts, of_user);
    for (auto& [iri, writes] : taken) {
      if (mixed && !writer.erases && !QR_MUTANT("mixed-update-accepted"))
        return MixedUpdate(graphs.at(iri)->iri());
      Part& part = parts.emplace_back(Part{graphs.find(iri)->second});
      QR_RETURN_IF_ERROR(part.graph->CheckUsable());
      QR_ASSIGN_OR_RETURN(part.write,
                          merge::LocalWrite::Make(part.graph->definition, std::move(writes)));
      part.reads = part.write->Reads();
    }
    return OkStatus();
  }

  Status Read(const store::ReadView& view) {
    for (Part& part : parts) {
      QR_ASSIGN_OR_RETURN(part.present, ReadDotsInView(view, part.reads));
    }
    return OkStatus();
  }

  StatusOr<txn::WriteSet> WritesOf(Part& part) {
    const merge::Definition& definition = part.graph->definition;
    QR_ASSIGN_OR_RETURN(std::vector<merge::Dot> present,
                        DotsOf(std::move(part.present), definition.dot_family));
    if (!part.write) {
      part.receiver.dots = std::move(present);
      return merge::Join(definition, part.graph->site(), std::move(part.receiver), part.sender);
    }
    writer.site = part.graph->site();
    QR_ASSIGN_OR_RETURN(txn::WriteSet writes, part.write->Apply(std::move(present), writer));
    // Under a policy, an insert deletes the value that it replaces.
    const bool replaces = !writes.deletes.empty() && IsInMergeableGraph(writes.deletes.front());
    if (!replaces || source.rights == nullptr) return writes;
    txn::WriteSet own;
    own.deletes.emplace_back(writes.deletes.front()).graph = part.graph->shared.graph;
    QR_RETURN_IF_ERROR(CheckWrites(own, std::nullopt, source.rights->graphs));
    return writes;
  }

  // Dropping the fence locks it in every shard, so the read may lie in one that the update has
  // anyway.
  void AddReadOfFence(const Part& part) {
    const std::vector<txn::ReadPattern>& near = part.reads.empty() ? done.effect.reads : part.reads;
    if (near.empty()) return;
    txn::ReadPattern read = near.front();
    read.object.reset();
    read.graph = part.graph->fence;
    done.effect.reads.push_back(std::move(read));
  }

  Status Finish() {
    for (Part& part : parts) {
      QR_ASSIGN_OR_RETURN(txn::WriteSet writes, WritesOf(part));
      MoveToEnd(std::move(writes.deletes), &done.effect.writes.deletes);
      MoveToEnd(std::move(writes.inserts), &done.effect.writes.inserts);
      AddReadOfFence(part);
      if (part.write || !QR_MUTANT("merge-does-not-read"))
        MoveToEnd(std::move(part.reads), &done.effect.reads);
    }
    parts.clear();
    const std::optional<txn::GraphClear> clear = std::move(done.clear);
    done = WithPayload(std::move(done.effect), clear);
    done.keeps_dots = true;
    return OkStatus();
  }

  Status RunOver(const store::ReadView& view) {
    QR_RETURN_IF_ERROR(Plan());
    QR_RETURN_IF_ERROR(Read(view));
    return Finish();
  }
};

DotWrites::DotWrites(Env& env, Shards& shards, Changes* changes)
    : env_(env),
      shards_(shards),
      changes_(changes),
      graphs_(std::make_unique<MergeableGraphs>(shards.system().state().records())) {}

DotWrites::~DotWrites() = default;

bool DotWrites::HasGraphs() { return !graphs_->All().empty(); }

bool DotWrites::Concerns(const Change& change, const Evaluated& done) const {
  const OptimisticCommit* const commit =
      change.optimistic == nullptr ? nullptr : &change.optimistic->commit;
  if (commit != nullptr && !commit->merge.empty()) return true;
  if (!EmptiesNamedGraphs(done) && !WritesMergeableGraph(done.effect.writes)) return false;
  // A restore brings the dots with their quads.
  return !change.exempt.dots && !change.request->restores() &&
         shards_.system().formats() >= kFormatsWithApplications;
}

bool DotWrites::SparesAll(const Evaluated& done) {
  if (!done.keeps_dots || !EmptiesNamedGraphs(done)) return true;
  const auto is_emptied = [&](const auto& one) {
    return done.clear->Empties(one.second->definition.graph);
  };
  return std::ranges::none_of(graphs_->All(), is_emptied);
}

Evaluated DotWrites::Spare(Evaluated done) {
  done.keeps_dots = true;
  done.effect.reads.push_back(PatternOfCreations());
  std::string_view writes;
  if (!done.clear || graphs_->All().empty() || !txn::DecodeClear(done.encoded, &writes).ok())
    return done;
  for (const auto& [iri, graph] : graphs_->All()) {
    if (done.clear->Empties(graph->definition.graph))
      done.clear->spared.push_back(graph->definition.graph);
  }
  done.encoded = txn::EncodeClear(*done.clear, writes);
  return done;
}

Task<Status> DotWrites::Run(std::shared_ptr<Job> job, Shard* shard) {
  const proto::MutationRequest& request = *job->change->request;
  const bool on_loop =
      job->done.encoded.size() + request.optimistic().size() <= kDotsOnLoopBytesMax;
  const auto step = [&](Closure work) -> Task<void> {
    if (on_loop) co_return work();
    co_await RunOffloaded(env_.executor(), std::move(work));
  };
  if (shard != nullptr) {
    if (!shard->holds_data()) co_return Unavailable("the shard has left this node");
    Closure all = [job, view = shard->state().WholeView()] { job->status = job->RunOver(*view); };
    co_await step(std::move(all));
    co_return job->status;
  }
  Closure plan = [job] { job->status = job->Plan(); };
  co_await step(std::move(plan));
  QR_CO_RETURN_IF_ERROR(job->status);
  for (Job::Part& part : job->parts) {
    auto present = co_await ReadDotsAt(*changes_, part.reads, job->source.at, kDotsReadMax);
    if (absl::IsResourceExhausted(present.status()))
      co_return sparql::OverOwnLimit("nothing was done: ", present.status().message(),
                                     "; send several smaller updates");
    // DeadlineExceeded would say that the outcome is unknown, and nothing was proposed.
    if (!present.ok())
      co_return Unavailable("the dots could not be read: ", present.status().message());
    part.present = *std::move(present);
  }
  Closure finish = [job] { job->status = job->Finish(); };
  co_await step(std::move(finish));
  co_return job->status;
}

Task<StatusOr<Evaluated>> DotWrites::Complete(ChangePtr change, Evaluated done, Source source,
                                              MonotonicTime deadline) {
  // The leader of the system shard has the records in the log whose order decides the commit.
  if (source.shard != &shards_.system()) {
    const Status fresh = co_await shards_.system().Freshen(deadline);
    if (!fresh.ok()) co_return Unavailable(fresh.message());
  }
  if (EmptiesNamedGraphs(done)) QR_CO_RETURN_IF_ERROR(graphs_->CheckAllIntact());
  if (EmptiesNamedGraphs(done) && !WritesMergeableGraph(done.effect.writes))
    co_return Spare(std::move(done));
  merge::Writer writer;
  writer.wall_us = static_cast<uint64_t>(std::max<int64_t>(env_.clock().WallNow().unix_us, 1));
  writer.erases = change->exempt.rights;
  if (QR_MUTANT("dot-is-the-grant"))
    writer.at = source.shard == nullptr ? source.at : source.shard->state().newest();
  Shard* const shard = source.shard;
  const auto job = std::make_shared<Job>(Job{std::move(change), std::move(done), std::move(source),
                                             graphs_->All(), graphs_->Damaged(), writer});
  QR_CO_RETURN_IF_ERROR(co_await Run(job, shard));
  if (EmptiesNamedGraphs(job->done)) co_return Spare(std::move(job->done));
  co_return std::move(job->done);
}

}  // namespace quadraft::node
