#include "sim/oracle/knowledge/knowledge_bed.h"

#include <utility>

#include "core/base/check.h"
#include "core/shard/testing.h"
#include "sparql/gather/gatherer.h"
#include "sparql/parser/parser.h"
#include "sparql/results/json_reader.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/w3c.h"
#include "sparql/testing/whole_answer.h"
#include "store/read/restricted_view.h"

namespace quadraft::sim::oracle {
namespace {

constexpr std::string_view kExampleSpace = "urn:q:";
constexpr std::string_view kDeclarations =
    "PREFIX : <urn:q:> PREFIX sh: <http://www.w3.org/ns/shacl#> "
    "PREFIX rdf: <http://www.w3.org/1999/02/22-rdf-syntax-ns#> "
    "PREFIX rdfs: <http://www.w3.org/2000/01/rdf-schema#> "
    "PREFIX owl: <http://www.w3.org/2002/07/owl#> PREFIX onto: <http://www.ontotext.com/> "
    "PREFIX xsd: <http://www.w3.org/2001/XMLSchema#> PREFIX qr: <urn:quadraft:> "
    "PREFIX path: <http://www.ontotext.com/path#> PREFIX gas: <http://www.bigdata.com/rdf/gas#> ";

std::string_view CellOf(const std::optional<rdf::Term>& term) {
  if (!term) return "-";
  const std::string_view value = term->value;
  return value.starts_with(kExampleSpace) ? value.substr(kExampleSpace.size()) : value;
}

}  // namespace

std::vector<rdf::Quad> Trig(std::string_view text) {
  auto quads = sparql::ParseRdf(StrCat(kDeclarations, text), "text.trig",
                                "urn:q:", rdf::Term::DefaultGraph(), "t");
  QR_CHECK(quads.ok()) << quads.status() << " in " << text;
  return *std::move(quads);
}

KnowledgeBed::KnowledgeBed(const std::vector<rdf::Quad>& quads, const BedOptions& options)
    : dialect_{.union_default_graph = options.union_default_graph,
               .entailment = options.entailment} {
  limits_.fast_paths.eager = options.eager;
  limits_.memory_bytes_max = options.memory_bytes_max;
  if (options.hides_graph) {
    grants_ = {{*auth::Grant::Parse("allow read dataset"),
                *auth::Grant::Parse("deny read graph urn:q:hidden")}};
  }
  const uint64_t seed = options.seed;
  if (options.shards == 0) {
    view_ = seed % 2 == 0 ? sparql::MemoryView::Of(quads) : sparql::MemoryView::Dense(quads);
    if (grants_) view_ = store::Restrict(view_, auth::GraphRights(*grants_));
    return;
  }
  shards_ = std::make_shared<sparql::MemoryShards>(
      quads, sparql::ShardLayout{.shards = options.shards,
                                 .local = seed % 2,
                                 .fails_one_in = seed % 3 == 0 ? 9u : 0u,
                                 .seed = seed,
                                 .partitioner = ExamplePartitioner((seed - 1) % kPartitionerKinds),
                                 .nodes = seed % 5 == 0 ? 2u : 0u});
}

StatusOr<std::string> KnowledgeBed::Answer(sparql::Query query, sparql::ResultFormat format) {
  if (shards_ != nullptr) {
    sparql::GatherOptions options = shards_->Options(limits_);
    options.grants = grants_;
    options.pushes = true;
    return shards_->Answer(std::move(query), options, format);
  }
  return sparql::WholeAnswer(sparql::StartQuery(std::move(query), view_, format, limits_));
}

StatusOr<sparql::Query> KnowledgeBed::Parse(std::string_view text) const {
  QR_ASSIGN_OR_RETURN(sparql::Query query, sparql::ParseQuery(StrCat(kDeclarations, text),
                                                              {.entailment = dialect_.entailment}));
  QR_RETURN_IF_ERROR(sparql::ApplyDialect(dialect_, &query));
  return query;
}

StatusOr<std::string> KnowledgeBed::Explain(std::string_view text) {
  QR_ASSIGN_OR_RETURN(sparql::Query query, Parse(text));
  return sparql::WholeAnswer(
      sparql::StartExplain(std::move(query), view_, sparql::ExplainForm::kText, limits_));
}

StatusOr<Rows> KnowledgeBed::Select(std::string_view text) {
  QR_ASSIGN_OR_RETURN(sparql::Query query, Parse(text));
  QR_ASSIGN_OR_RETURN(const std::string json,
                      Answer(std::move(query), sparql::ResultFormat::kJson));
  QR_ASSIGN_OR_RETURN(const sparql::JsonResults results, sparql::ReadJsonResults(json));
  Rows rows;
  for (const auto& row : results.rows) {
    std::string& line = rows.emplace_back();
    for (const auto& term : row) StrAppend(&line, line.empty() ? "" : " ", CellOf(term));
  }
  return rows;
}

StatusOr<sparql::UpdateEffect> KnowledgeBed::Evaluate(std::string_view update) {
  QR_ASSIGN_OR_RETURN(sparql::Update parsed,
                      sparql::ParseUpdate(StrCat(kDeclarations, update), {}));
  QR_RETURN_IF_ERROR(sparql::ApplyDialect(dialect_, &parsed).status());
  if (shards_ == nullptr) return sparql::EvaluateUpdate(parsed, view_, "new", limits_);
  sparql::GatherOptions options = shards_->Options(limits_);
  options.grants = grants_;
  sparql::Gatherer gatherer(std::move(options));
  StatusOr<sparql::UpdateEffect> effect;
  QR_RETURN_IF_ERROR(shards_->Await(gatherer.Evaluate([&](const sparql::GatherRun& run) {
    effect = sparql::EvaluateUpdate(parsed, run.view, "new", run.limits);
    return effect.status();
  })));
  return effect;
}

StatusOr<sparql::shacl::CommitVerdict> KnowledgeBed::CheckCommit(
    const sparql::shacl::CommitToCheck& commit) {
  StatusOr<sparql::shacl::CommitVerdict> verdict;
  const auto check = [&](const sparql::GatherRun& run) {
    QR_ASSIGN_OR_RETURN(const auto schema, sparql::shacl::ReadSchema(*run.view, run.limits));
    verdict = sparql::shacl::CheckCommit(*schema, run.view, commit, run.limits);
    return OkStatus();
  };
  if (shards_ == nullptr) {
    QR_RETURN_IF_ERROR(check({.view = view_, .limits = limits_}));
  } else {
    sparql::Gatherer gatherer(shards_->Options(limits_));
    QR_RETURN_IF_ERROR(shards_->Await(gatherer.Evaluate(check)));
  }
  return verdict;
}

StatusOr<std::vector<rdf::Quad>> KnowledgeBed::Validate(const std::vector<rdf::Quad>& shapes,
                                                        sparql::shacl::ValidationOptions options) {
  QR_ASSIGN_OR_RETURN(auto read, sparql::shacl::ReadShapes(shapes));
  QR_ASSIGN_OR_RETURN(const std::string report,
                      Answer(sparql::shacl::ValidationQuery(std::move(read), std::move(options)),
                             sparql::ResultFormat::kNTriples));
  return sparql::ParseRdf(report, "report.nt", "urn:q:", rdf::Term::DefaultGraph(), "r");
}

}  // namespace quadraft::sim::oracle
