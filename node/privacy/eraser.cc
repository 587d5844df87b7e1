#include "node/privacy/eraser.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "core/rdf/internal_graph.h"
#include "net/http/percent.h"
#include "node/base/service.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/dataset_records.h"
#include "node/privacy/cluster_quads.h"
#include "node/privacy/erasure_copies.h"
#include "node/update/mutations.h"
#include "node/update/shape_checks.h"
#include "node/update/stored_names.h"
#include "sparql/protocol/errors.h"
#include "sparql/protocol/shape_refusal.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kAdviceOnLargeSubject =
    "If the IRI names a graph, erase it as a graph. Otherwise first delete a part of those quads "
    "with an update.";
constexpr std::string_view kAdviceOnLargeGraph =
    "The quads that name the graph from outside count, so first delete a part of them with an "
    "update. In an erasure for all datasets, the graph's own quads count too, except in ds: first "
    "erase it with --dataset and --no-compact in each other dataset where it is large.";

Task<Status> CompleteInCluster(ClusterQuads& source, privacy::Selection* selection,
                               bool drops_graph) {
  const Status completed = co_await privacy::CompleteSelection(source, selection);
  if (!absl::IsResourceExhausted(completed)) co_return completed;
  co_return sparql::WithAdvice(
      sparql::UnprocessableContent(StrCat("nothing was done: ", completed.message())),
      drops_graph ? kAdviceOnLargeGraph : kAdviceOnLargeSubject);
}

std::string_view ScopeOf(const EraseRequest& request) {
  return request.repeats == nullptr ? std::string_view() : request.repeats->only_in;
}

Status CheckListTakesLimits(PrivacyStore& store) {
  return CheckApplicationFormats(store.context().system.formats(), "erasures in one dataset",
                                 replica::kWireVersionDatasetErasures);
}

// Returns an entry with the kind and the scope of the request. A repetition that finds only blank
// nodes drops no graph, but keeps the scope of its original.
privacy::Erasure OutlineOf(const EraseRequest& request) {
  if (request.repeats == nullptr) return {.kind = request.kind, .dataset = request.dataset};
  const privacy::Erasure& original = *request.repeats;
  return {.kind = original.kind == privacy::ErasureKind::kExpiry ? original.kind : request.kind,
          .only_in = original.only_in,
          .dataset = original.dataset};
}

// Returns the stored name of the graph that the erasure drops without reading it.
std::optional<rdf::Term> DroppedGraphOf(const EraseRequest& request) {
  if (request.kind == privacy::ErasureKind::kSubject) return std::nullopt;
  const privacy::DatasetLimit limit = OutlineOf(request).dataset;
  return rdf::StoredGraph(limit ? limit->id : "", rdf::Term::Iri(request.iri));
}

std::vector<std::string> DatasetsCoveredBy(const privacy::Erasure& entry,
                                           const txn::RecordTable& records) {
  if (!entry.only_in.empty()) return {};
  if (const privacy::DatasetLimit limit = privacy::LimitOf(entry)) return {limit->id};
  std::vector<std::string> ids;
  for (const auto& [id, name] : DatasetNamesIn(records)) ids.push_back(id);
  return ids;
}

// Returns true for the IRI itself, for a namespace below it, and for the document of a WebID.
bool NamespaceShows(std::string_view space, std::string_view iri) {
  if (space.starts_with(iri))
    return space == iri || space[iri.size()] == '/' || space[iri.size()] == '#';
  if (!space.ends_with('#') || !iri.starts_with(space)) return false;
  const std::string_view fragment = iri.substr(space.size());
  return fragment == "me" || fragment == "i" || fragment == "this";
}

// A load stores the prefixes of its files, so the operator may not know of them.
std::vector<std::string> PrefixesThatShow(const EraseRequest& request,
                                          const txn::RecordTable& records) {
  std::vector<std::string> paths;
  for (const auto& dataset : DatasetNamesIn(records)) {
    if (request.iri.empty() || (request.dataset && request.dataset->id != dataset.first)) continue;
    const std::string folder = dataset.first.empty()
                                   ? std::string(kPrefixRecords)
                                   : StrCat(kDatasetPrefixRecords, dataset.first, "/");
    VisitRecords(records, folder, [&](std::string_view name, const std::string& space) {
      if (NamespaceShows(space, request.iri))
        paths.push_back(
            StrCat("/repositories/", dataset.second, "/namespaces/", http::PercentEncode(name)));
    });
  }
  return paths;
}

// Adds the losses to the error, and replaces the general advice, which says that nothing changed.
Status WithErasureLosses(const Status& error, std::vector<std::string> losses,
                         uint64_t graph_quads) {
  if (graph_quads > 0) losses.push_back(StrCat("quads of the graph (", graph_quads, ")"));
  if (losses.empty()) return error;
  Status told = sparql::WithAdvice(
      Status(error.code(), StrCat(error.message(), ". However, the erasure had already destroyed ",
                                  absl::StrJoin(losses, " and "))),
      "That cannot be undone. Repeat the erasure to finish it.");
  error.ForEachPayload([&told](auto type, const auto& value) { told.SetPayload(type, value); });
  return told;
}

}  // namespace

Status CheckNotMergeable(std::string_view iri) {
  if (!iri.starts_with(rdf::kMergeablePrefix)) return OkStatus();
  return InvalidArgument(
      "nothing was done: a mergeable graph can neither expire nor be erased as a whole, because "
      "other "
      "sites have it too; run `quadraft merge leave` and then `quadraft compact --erase` at each "
      "site");
}

// One transaction of an erasure, with its attempts.
struct Eraser::Round {
  privacy::TermSet roots;
  const ReportLoss& report_loss;
  // A graph that is too large for one transaction is deleted in parts beforehand. All rounds of an
  // erasure count those quads here.
  uint64_t& graph_quads;
  privacy::Selected selected = {};
  privacy::Erasure entry = {};
  uint64_t sagas = 0;
  Timestamp committed = {};
  std::vector<ViolatedShapes> violations = {};
};

Task<StatusOr<privacy::Selected>> Eraser::Select(std::string iri, std::function<bool()> given_up,
                                                 Timestamp* at, privacy::DatasetLimit limit) {
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen("the export of a subject"));
  ClusterQuads source(store_.context(), std::move(given_up), {}, limit);
  privacy::Selected selected;
  std::function<Task<Status>(Timestamp)> select = [&](Timestamp now) -> Task<Status> {
    *at = now;
    QR_CO_RETURN_IF_ERROR(co_await source.MoveTo(now));
    privacy::Selection selection({rdf::Term::Iri(iri)}, ClusterQuads::kQuadsMax);
    QR_CO_RETURN_IF_ERROR(co_await CompleteInCluster(source, &selection, /*drops_graph=*/false));
    selected = selection.Finish();
    co_return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await store_.quads().ReadPresent(std::move(select)));
  co_return selected;
}

Task<StatusOr<EraseOutcome>> Eraser::Erase(EraseRequest request) {
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen("erasures of an IRI"));
  if (ScopeOf(request).empty()) QR_CO_RETURN_IF_ERROR(CheckNotMergeable(request.iri));
  if (request.dataset) {
    if (store_.records().Find(kHasDatasetsRecord) != nullptr)
      QR_CO_RETURN_IF_ERROR(CheckListTakesLimits(store_));
    if (request.iri.starts_with(rdf::kDatasetGraphPrefix))
      co_return InvalidArgument("nothing was done: name the graph as its dataset does");
  }
  EraseOutcome outcome;
  outcome.prefixes = PrefixesThatShow(request, store_.records());
  // The client's absence must not stop an erasure whose first transaction has committed.
  const auto given_up = [&] {
    return outcome.committed == Timestamp() && request.given_up != nullptr && request.given_up();
  };
  ClusterQuads source(store_.context(), given_up, ScopeOf(request),
                      privacy::LimitOf(OutlineOf(request)));
  source.Skip(DroppedGraphOf(request));
  privacy::TermSet roots = std::move(request.found);
  if (!request.iri.empty()) roots.insert(rdf::Term::Iri(request.iri));
  const ReportLoss report_loss = [&](std::string loss) {
    // Each attempt of a dry run finds the same work again.
    if (!request.dry_run || !std::ranges::contains(outcome.losses, loss))
      outcome.losses.push_back(std::move(loss));
  };
  uint64_t graph_quads = 0;
  for (int rounds = 0; rounds < kAttemptsMax; ++rounds) {
    Round round{.roots = std::move(roots), .report_loss = report_loss, .graph_quads = graph_quads};
    const Status ran = co_await RunRound(request, source, &round);
    if (!ran.ok() && request.dry_run) co_return ran;
    if (!ran.ok() && rounds == 0) co_return WithErasureLosses(ran, outcome.losses, graph_quads);
    if (!ran.ok()) break;
    if (rounds == 0) outcome.entry = round.entry;
    outcome.committed = round.committed;
    outcome.quads += round.selected.quads.size();
    if (request.kind != privacy::ErasureKind::kSubject) {
      outcome.in_graph +=
          std::ranges::count(round.selected.quads, rdf::Term::Iri(request.iri),
                             [](const rdf::Quad& quad) { return rdf::OwnGraphName(quad.graph); });
    }
    outcome.blank_nodes = std::ranges::count_if(round.selected.terms, &rdf::Term::is_blank);
    outcome.sagas += round.sagas;
    outcome.violations.insert(outcome.violations.end(), round.violations.begin(),
                              round.violations.end());
    if (request.dry_run) co_return outcome;
    const Status followed = co_await source.MoveTo(Timestamp(round.committed.value() - 1));
    const Status copied = co_await CopyErasure(store_, round.entry);
    if (!copied.ok()) {
      store_.context().env.Log(
          LogLevel::kWarning,
          StrCat("until the next `compact --erase`, the recovery of a shard could lose erasure ",
                 round.entry.number, ": ", Message(copied)));
    }
    if (!followed.ok()) break;
    const auto has_slipped_in = [&](const rdf::Quad& quad) {
      return privacy::NestsAny(quad, round.selected.terms) &&
             !std::ranges::binary_search(round.selected.quads, quad);
    };
    if (std::ranges::none_of(source.Nested(), has_slipped_in)) co_return outcome;
    roots = std::move(round.selected.terms);
    request.rule.reset();
    request.performs.clear();
  }
  const Status unfinished = Aborted(
      "the quads were deleted, but updates in the meantime may have put the IRI into triple terms; "
      "erase it again");
  co_return WithErasureLosses(sparql::WithAdvice(unfinished, "A repetition deletes what is left."),
                              outcome.losses, graph_quads);
}

Task<Status> Eraser::RunRound(const EraseRequest& request, ClusterQuads& source, Round* round) {
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    const Status status = co_await Attempt(request, source, round);
    if (sparql::IsShapeRefusal(status)) {
      QR_CO_RETURN_IF_ERROR(co_await FindViolations(request, round));
      if (round->violations.empty()) continue;
      const ViolatedShapes& first = round->violations.front();
      co_return sparql::ShapeRefusal(
          StrCat("those of the dataset ", first.dataset,
                 " need data that the erasure would delete; --dry-run shows the violations, and "
                 "--force erases all the same"),
          sparql::ReportOfRefusal(first.refusal));
    }
    if (!IsOutdated(status)) co_return status;
    co_await Sleep(store_.context().env.executor(), kConflictPause * attempt);
  }
  co_return Aborted("nothing was erased: other updates changed the quads of that IRI during ",
                    kAttemptsMax, " attempts; stop the application that writes them");
}

Task<Status> Eraser::Attempt(const EraseRequest& request, ClusterQuads& source, Round* round) {
  OptimisticCommit commit;
  QR_CO_ASSIGN_OR_RETURN(commit.snapshot, co_await store_.quads().Now());
  round->entry = OutlineOf(request);
  const std::vector<std::string> datasets = DatasetsCoveredBy(round->entry, store_.records());
  const std::vector<std::string> expiring = ExpiringDatasetsIn(store_.records());
  for (const std::string& id : datasets) {
    if (!request.iri.empty() && (request.rule || std::ranges::binary_search(expiring, id)))
      QR_CO_RETURN_IF_ERROR(co_await AddRule(request, id, &commit));
  }

  QR_CO_RETURN_IF_ERROR(co_await source.MoveTo(commit.snapshot));
  const std::optional<rdf::Term> dropped = DroppedGraphOf(request);
  privacy::Selection selection(round->roots, ClusterQuads::kQuadsMax, dropped);
  QR_CO_RETURN_IF_ERROR(co_await CompleteInCluster(source, &selection, dropped.has_value()));
  round->selected = selection.Finish();
  if (!request.dry_run) QR_CO_RETURN_IF_ERROR(co_await AddEntry(request, round, &commit));
  const FeatureContext& context = store_.context();
  ErasureAttempt attempt{.context = context,
                         .selected = round->selected,
                         .entry = round->entry,
                         .datasets = datasets,
                         .repeats = request.repeats != nullptr,
                         .performs = request.performs,
                         .until = context.Now() + request.saga_wait,
                         .force = request.force,
                         .dry_run = request.dry_run,
                         .commit = commit,
                         .report_loss = round->report_loss};
  for (TermHolder* const holder : TermHoldersIn(context.services.hooks()))
    QR_CO_RETURN_IF_ERROR(co_await holder->AddToErasure(attempt));
  round->sagas = attempt.sagas;
  if (request.dry_run || request.force)
    QR_CO_RETURN_IF_ERROR(co_await FindViolations(request, round));
  if (request.dry_run) co_return OkStatus();
  if (request.force) commit.set_origin(Origin::kForcedErasure);
  for (txn::ReadPattern& pattern : source.copies().Widen(selection.AllPatterns()))
    commit.reads.push_back(std::move(pattern));
  commit.writes.deletes = round->selected.quads;
  const std::string limited_to = round->entry.dataset.value_or(privacy::ErasedDataset()).id;
  Task<StatusOr<Timestamp>> run = dropped ? store_.CommitWithDrop(std::move(commit), limited_to,
                                                                  request.iri, &round->graph_quads)
                                          : store_.Commit(std::move(commit));
  QR_CO_ASSIGN_OR_RETURN(round->committed, co_await std::move(run));
  co_return OkStatus();
}

Task<Status> Eraser::FindViolations(const EraseRequest& request, Round* round) {
  round->violations.clear();
  ShapeChecks& shapes = *store_.context().mutations.evaluation().shapes();
  if (!shapes.enabled()) co_return OkStatus();
  Evaluated erasure;
  erasure.effect.writes.deletes = round->selected.quads;
  if (const std::optional<rdf::Term> dropped = DroppedGraphOf(request))
    erasure.clear = {.target = txn::GraphClear::Target::kGraph, .graph = *dropped};
  std::map<std::string, std::string> names = DatasetNamesIn(store_.records());
  const MonotonicTime deadline = store_.context().Now() + PrivacyStore::kCommitTimeout;
  for (const std::string& id : DatasetsWrittenBy(erasure)) {
    if (!names.contains(id)) continue;
    Status verdict = co_await shapes.DryRun(PartInDataset(id, erasure), /*strict=*/true,
                                            AllRightsIn(id), deadline);
    if (absl::IsUnavailable(verdict)) co_return verdict;
    // Shapes that are too costly to check must not stop a forced erasure either.
    if (!verdict.ok()) round->violations.push_back({names[id], std::move(verdict)});
  }
  co_return OkStatus();
}

Task<Status> Eraser::AddRule(const EraseRequest& request, const std::string& dataset,
                             OptimisticCommit* commit) {
  commit->reads.push_back(PatternOfExpiryRule(request.iri, dataset));
  QR_CO_ASSIGN_OR_RETURN(std::vector<rdf::Quad> quads,
                         co_await store_.Read(commit->reads.back(), commit->snapshot));
  if (request.rule && quads != std::vector{ExpiryQuad(*request.rule)})
    co_return NotFound("the graph's expiry rule has changed");
  for (rdf::Quad& quad : quads) commit->internal_writes.deletes.push_back(std::move(quad));
  co_return OkStatus();
}

Task<StatusOr<Eraser::ListEnd>> Eraser::FindListEnd(Timestamp at) {
  std::string epoch = store_.Epoch();
  ListEnd end = known_end_;
  for (int probe = 0; end.epoch == epoch && probe < kProbesMax; ++probe) {
    QR_CO_ASSIGN_OR_RETURN(const std::vector<rdf::Quad> next,
                           co_await store_.Read(PatternOfErasure(end.last_number + 1), at));
    if (next.empty()) co_return end;
    ++end.last_number;
    ++end.entries;
  }
  QR_CO_ASSIGN_OR_RETURN(const StoredErasures stored, co_await store_.ReadErasures(at));
  co_return ListEnd{std::move(epoch), stored.last_number(), stored.list.size()};
}

Task<Status> Eraser::AddEntry(const EraseRequest& request, Round* round, OptimisticCommit* commit) {
  privacy::Erasure& entry = round->entry;
  // Erase has made sure that no earlier backup has another dataset, which the entry would cover.
  if (request.dataset && !CheckListTakesLimits(store_).ok()) entry.dataset.reset();
  QR_CO_ASSIGN_OR_RETURN(entry.key, co_await store_.EnsureKey());
  QR_CO_ASSIGN_OR_RETURN(known_end_, co_await FindListEnd(commit->snapshot));
  if (known_end_.entries >= kErasuresMax) {
    co_return FailedPrecondition("nothing was erased: the erasure list has its ", kErasuresMax,
                                 " entries; use an update and `quadraft compact --erase`");
  }
  Env& env = store_.context().env;
  entry.number = known_end_.last_number + 1;
  entry.id = Fingerprint(env.Secret(sizeof(Hash128)));
  entry.cluster = store_.cluster_id();
  entry.at = commit->snapshot;
  entry.unix_ms = static_cast<uint64_t>(env.clock().WallNow().unix_us / 1000);
  entry.quads = round->selected.quads.size();
  if (request.repeats != nullptr) {
    entry.key = request.repeats->key;
    entry.terms = request.repeats->terms;
    if (entry.only_in.empty()) entry.terms.resize(1);
  } else {
    entry.terms = {privacy::KeyedHashOfTerm(entry.key, rdf::Term::Iri(request.iri))};
  }
  for (const rdf::Term& term : round->selected.terms) {
    if (term.is_blank()) entry.terms.push_back(privacy::KeyedHashOfTerm(entry.key, term));
  }
  // If two erasures choose the same number, this read lets only one of them commit.
  commit->reads.push_back(PatternOfErasure(entry.number));
  commit->internal_writes.inserts.push_back(ErasureQuad(entry));
  co_return OkStatus();
}

}  // namespace quadraft::node
