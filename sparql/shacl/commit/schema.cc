#include "sparql/shacl/commit/schema.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/rdf/internal_graph.h"
#include "sparql/own_limit.h"
#include "sparql/shacl/commit/graph_views.h"
#include "sparql/shacl/reading_budget.h"
#include "sparql/shacl/vocabulary.h"
#include "sparql/update/read_patterns.h"

namespace quadraft::sparql::shacl {
namespace {

constexpr std::string_view kSubclassOf = "http://www.w3.org/2000/01/rdf-schema#subClassOf";
// RDF4J names the default graph by this IRI.
constexpr std::string_view kNilGraph = "http://rdf4j.org/schema/rdf4j#nil";

auto KeyOfScope(const Scope& scope) { return std::tie(scope.source, scope.graph); }

bool AnyWrittenQuad(const txn::WriteSet& writes, absl::FunctionRef<bool(const rdf::Quad&)> test) {
  return std::ranges::any_of(writes.inserts, test) || std::ranges::any_of(writes.deletes, test);
}

class SchemaReader {
 public:
  SchemaReader(const store::ReadView& view, const QueryLimits& limits)
      : view_(view), budget_(limits) {}

  StatusOr<std::shared_ptr<const Schema>> Read() {
    const Status read = ReadAll();
    // The schema is shared, so the limits of one request must not become its fault.
    QR_RETURN_IF_ERROR(budget_.status());
    if (quads_ > kSchemaQuadsMax) {
      schema_->fault = read;
    } else {
      QR_RETURN_IF_ERROR(read);
    }
    return std::shared_ptr<const Schema>(schema_);
  }

 private:
  Status ReadAll() {
    const rdf::Term root = rdf::Term::Iri(kShapesRoot), link = Sh("shapesGraph");
    QR_ASSIGN_OR_RETURN(std::vector<rdf::Quad> triples, Match({.graph = root}));
    if (triples.empty()) return OkStatus();
    schema_->sources.insert(root);
    for (const rdf::Quad& triple : triples) {
      if (triple.predicate == link) AddLink(triple);
    }
    std::erase_if(triples, [&link](const rdf::Quad& triple) { return triple.predicate == link; });
    std::vector<Scope>& scopes = schema_->scopes;
    if (!triples.empty() && std::ranges::count(scopes, root, &Scope::source) == 0)
      scopes.push_back({.source = root});
    std::ranges::sort(scopes, {}, KeyOfScope);

    std::map<rdf::Term, std::shared_ptr<const CompiledShapes>> compiled;
    for (Scope& scope : scopes) scope.compiled = std::make_shared<const CompiledShapes>();
    for (Scope& scope : scopes) {
      std::shared_ptr<const CompiledShapes>& shared = compiled[scope.source];
      if (shared == nullptr && scope.source == root) shared = Compile(root, triples);
      if (shared == nullptr) {
        QR_ASSIGN_OR_RETURN(const auto own, Match({.graph = scope.source}));
        shared = Compile(scope.source, own);
      }
      scope.compiled = shared;
      for (const rdf::Term& type : shared->dependencies.classes)
        QR_RETURN_IF_ERROR(AddSubclasses(type, &scope));
    }
    return OkStatus();
  }

  Status Count(const rdf::Quad& quad) {
    if (++quads_ > kSchemaQuadsMax) {
      return OverOwnLimit("the shapes and the subclasses of their classes have more than ",
                          kSchemaQuadsMax, " quads");
    }
    return budget_.Charge(sizeof(quad) + HeapBytes(quad.subject) + HeapBytes(quad.predicate) +
                          HeapBytes(quad.object) + HeapBytes(quad.graph));
  }

  StatusOr<std::vector<rdf::Quad>> Match(const txn::ReadPattern& pattern) {
    std::vector<rdf::Quad> quads;
    QR_RETURN_IF_ERROR(ForEachQuad(view_, pattern, [&](rdf::Quad quad) {
      quads.push_back(std::move(quad));
      return Count(quads.back());
    }));
    return quads;
  }

  void AddLink(const rdf::Quad& link) {
    std::vector<rdf::Term> graphs;
    for (const rdf::Term* name : {&link.subject, &link.object}) {
      if (!name->is_iri() || rdf::IsMergeableGraph(*name)) {
        return schema_->fault.Update(InvalidArgument(
            "sh:shapesGraph must link the IRIs of two graphs that are not mergeable, unlike ",
            Spell(*name)));
      }
      graphs.push_back(name->value == kNilGraph ? rdf::Term::DefaultGraph() : *name);
    }
    schema_->sources.insert(graphs[1]);
    schema_->scopes.push_back({.source = graphs[1], .graph = graphs[0]});
  }

  std::shared_ptr<const CompiledShapes> Compile(const rdf::Term& source,
                                                const std::vector<rdf::Quad>& triples) {
    const auto compiled = std::make_shared<CompiledShapes>();
    for (const rdf::Quad& triple : triples) compiled->fingerprint.Add(rdf::QuadFingerprint(triple));
    StatusOr<std::shared_ptr<const Shapes>> shapes = ReadShapes(triples, &budget_);
    for (size_t i = 0; shapes.ok() && i < (*shapes)->all.size(); ++i) {
      const Shape& shape = (*shapes)->all[i];
      if (!shape.cycle) continue;
      shapes = Unimplemented(
          shape.node.is_iri() ? StrCat("the shape ", Spell(shape.node)) : "a shape",
          " refers to itself, and commits cannot be validated against recursive shapes; replace "
          "the reference with sh:class, or validate on request");
    }
    if (!shapes.ok()) {
      const std::string name = source.is_default_graph() ? "the default graph" : Spell(source);
      schema_->fault.Update(Annotate(shapes.status(), StrCat("the shapes in ", name)));
      return compiled;
    }
    compiled->shapes = *std::move(shapes);
    compiled->dependencies = Dependencies::Of(*compiled->shapes);
    return compiled;
  }

  Status AddSubclasses(const rdf::Term& type, Scope* scope) {
    std::set<rdf::Term>& all = scope->hierarchy[type] = {type};
    for (std::vector<rdf::Term> open = {type}; !open.empty();) {
      const rdf::Term above = std::move(open.back());
      open.pop_back();
      QR_RETURN_IF_ERROR(budget_.Charge(BytesOfTerm(above)));
      if (schema_->classes.insert(above).second) {
        QR_ASSIGN_OR_RETURN(links_[above],
                            Match({.predicate = rdf::Term::Iri(kSubclassOf), .object = above}));
      }
      for (const rdf::Quad& link : links_[above]) {
        QR_RETURN_IF_ERROR(budget_.CountWork(sizeof(link)));
        if (!schema_->Constrains(*scope, link.graph)) continue;
        schema_->graphs_of_classes.insert(link.graph);
        if (all.insert(link.subject).second) open.push_back(link.subject);
      }
    }
    return OkStatus();
  }

  const store::ReadView& view_;
  ReadingBudget budget_;
  const std::shared_ptr<Schema> schema_ = std::make_shared<Schema>();
  // For each class, these are the quads that name its direct subclasses.
  std::map<rdf::Term, std::vector<rdf::Quad>> links_;
  size_t quads_ = 0;
};

}  // namespace

bool Schema::IsData(const rdf::Term& graph) const {
  return !rdf::IsInternalGraph(graph) && !rdf::IsMergeableGraph(graph) && !sources.contains(graph);
}

const Scope* Schema::SameScopeIn(const Schema& other, const Scope& scope) const {
  if (!scope.graph && sources != other.sources) return nullptr;
  const auto found = std::ranges::lower_bound(other.scopes, KeyOfScope(scope), {}, KeyOfScope);
  const bool is_same = found != other.scopes.end() && KeyOfScope(*found) == KeyOfScope(scope) &&
                       found->compiled->fingerprint == scope.compiled->fingerprint;
  return is_same ? &*found : nullptr;
}

Hash128 Schema::Digest() const {
  Hash128 digest;
  for (const Scope& scope : scopes) {
    digest.Add(scope.compiled->fingerprint);
    if (scope.graph)
      digest.Add(rdf::QuadFingerprint({.subject = *scope.graph, .object = scope.source}));
  }
  return digest;
}

bool Schema::IsChangedBy(const txn::WriteSet& writes,
                         const std::optional<txn::GraphClear>& clear) const {
  const auto is_emptied = [&clear](const rdf::Term& graph) { return clear->Empties(graph); };
  if (clear && (std::ranges::any_of(sources, is_emptied) ||
                std::ranges::any_of(graphs_of_classes, is_emptied)))
    return true;
  return InsertsIntoShapesRoot(writes) || AnyWrittenQuad(writes, [this](const rdf::Quad& quad) {
           if (sources.contains(quad.graph)) return true;
           return quad.predicate.value == kSubclassOf && classes.contains(quad.object) &&
                  IsData(quad.graph);
         });
}

bool Schema::IsConcernedBy(const rdf::Term& predicate, const rdf::Term& graph) const {
  if (IsShapesRoot(graph) || sources.contains(graph)) return true;
  if (!IsData(graph)) return false;
  if (!fault.ok() || (predicate.value == kSubclassOf && !classes.empty())) return true;
  return std::ranges::any_of(scopes, [&](const Scope& scope) {
    return (!scope.graph || *scope.graph == graph) && scope.compiled->dependencies.Has(predicate);
  });
}

bool Schema::IsConcernedBy(const txn::WriteSet& writes,
                           const std::optional<txn::GraphClear>& clear) const {
  return (clear && !sources.empty()) || AnyWrittenQuad(writes, [this](const rdf::Quad& quad) {
           return IsConcernedBy(quad.predicate, quad.graph);
         });
}

StatusOr<std::shared_ptr<const Schema>> ReadSchema(const store::ReadView& view,
                                                   const QueryLimits& limits) {
  return SchemaReader(view, limits).Read();
}

std::vector<txn::ReadPattern> PatternsOfSchema(const Schema& schema) {
  ReadPatterns patterns;
  patterns.AddGraph(rdf::Term::Iri(kShapesRoot));
  for (const rdf::Term& source : schema.sources) patterns.AddGraph(source);
  std::vector<txn::ReadPattern> all = patterns.Take();
  if (!schema.classes.empty()) all.push_back({.predicate = rdf::Term::Iri(kSubclassOf)});
  return all;
}

}  // namespace quadraft::sparql::shacl
