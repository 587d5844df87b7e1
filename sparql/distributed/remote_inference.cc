#include "sparql/distributed/remote_inference.h"

#include <optional>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/algebra/clone.h"
#include "sparql/entailment/inferred_view.h"
#include "sparql/entailment/ontology_cache.h"
#include "sparql/gather/exchange.h"
#include "sparql/gather/layered_shards.h"

namespace quadraft::sparql {
namespace {

// Returns a value that stands for all quads that the read may see, unless a shard knows none. Each
// reply to a fragment has the version of its shards, so this sends one that has no rows.
Task<StatusOr<std::optional<Hash128>>> VersionOfShards(Gatherer& gatherer) {
  GatherOptions options = gatherer.options();
  options.cache = nullptr;
  Fragment fragment{.grants = options.grants, .pattern = NewPattern(PatternKind::kValues)};
  fragment.pattern->value_variables = fragment.columns = {AddHiddenVariable(&fragment.variables)};
  // The grants in the fragment say which graphs and which dataset the read sees.
  std::optional<Hash128> version = Fingerprint(EncodeFragment(fragment));
  FragmentTargets remote;
  for (size_t shard = 0; shard < options.shards->shard_count(); ++shard) {
    if (options.shards->LocalView(shard) == nullptr) {
      remote[shard] = nullptr;
    } else {
      version = AddVersion(version, options.shards->VersionOf(shard));
    }
  }
  ShardLink& link = gatherer.link();
  const std::shared_ptr<ExecContext> budget = gatherer.budget();
  Exchange exchange(options, budget.get(), fragment, remote, /*stops_early=*/false,
                    link.ChooseNodes());
  while (version && !exchange.ended()) {
    std::vector<ShardMessage> questions = exchange.Questions();
    QR_CO_ASSIGN_OR_RETURN(const auto replies, co_await link.Ask(std::move(questions)));
    GatherCounts counts;
    QR_CO_RETURN_IF_ERROR(exchange.TakeReplies(replies, &counts));
    link.Report(counts);
    while (const std::optional<Exchange::Unit> unit = exchange.TakeUnit()) {
      if (!QR_MUTANT("ontology-outlives-remote-write"))
        version = AddVersion(version, unit->version);
    }
  }
  co_return version;
}

}  // namespace

Task<StatusOr<std::shared_ptr<const RemoteInference>>> PrepareInference(
    std::shared_ptr<Query> query, std::shared_ptr<Gatherer> gatherer, bool explains) {
  const GatherOptions options = gatherer->options();
  const auto prepared = std::make_shared<RemoteInference>(options.limits.ontologies);
  // A transaction must read the axioms, in order to lock them.
  if (prepared->ontologies != nullptr && LayeredShards::Of(options.shards.get()) == nullptr) {
    OntologySource source = *prepared->ontologies;
    QR_CO_ASSIGN_OR_RETURN(source.version, co_await VersionOfShards(*gatherer));
    // Fetched terms get their ids as they arrive, and ids decide the order of rows. So that pages
    // fit together, the query's own runs never have the axioms, whether they were cached or not.
    if (source.version) gatherer = std::make_shared<Gatherer>(options);
    prepared->ontologies = std::make_shared<const OntologySource>(std::move(source));
  }
  Gatherer::Work unfold = [query, prepared, explains](const GatherRun& run) -> Status {
    QueryLimits limits = run.limits;
    limits.ontologies = prepared->ontologies;
    limits.measure = explains;
    Query copy = CloneQuery(*query);
    Dataset dataset = copy.dataset;
    QR_ASSIGN_OR_RETURN(
        const auto inferred,
        InferredView::Open(run.view, {copy.entailment, copy.pattern.get()}, &dataset, limits));
    QR_ASSIGN_OR_RETURN(const bool unfolded, inferred->UnfoldInto(&copy));
    if (!unfolded || run.missed()) return OkStatus();
    *query = std::move(copy);
    ReportedOperator report;
    inferred->DescribeAxioms(&report);
    prepared->axioms = std::move(report.children);
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await gatherer->Evaluate(std::move(unfold)));
  co_return std::shared_ptr<const RemoteInference>(prepared);
}

}  // namespace quadraft::sparql
