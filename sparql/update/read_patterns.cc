#include "sparql/update/read_patterns.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "core/txn/read_patterns.h"
#include "sparql/algebra/foreign_vocabulary.h"
#include "sparql/algebra/graph_sets.h"
#include "sparql/algebra/procedure_call.h"
#include "sparql/algebra/search_vocabulary.h"

namespace quadraft::sparql {
namespace {

using Graphs = std::vector<std::optional<rdf::Term>>;  // nullopt: any graph.

// Finding the predicates of a search takes a pass over its group. More searches count as reading all.
constexpr size_t kExaminedSearchesMax = 64;

std::optional<rdf::Term> TermOf(const VarOrTerm& position) {
  const auto* term = std::get_if<rdf::Term>(&position);
  return term != nullptr ? std::optional<rdf::Term>(*term) : std::nullopt;
}

// Whether the path may have length zero: then it links every node of the graph with itself.
bool MayBeEmpty(const Path& path) {
  switch (path.kind) {
    case PathKind::kZeroOrMore:
    case PathKind::kZeroOrOne:
      return true;
    case PathKind::kLink:
    case PathKind::kNegatedSet:
      return false;
    case PathKind::kAlternative:
      return std::any_of(path.args.begin(), path.args.end(),
                         [](const auto& arg) { return MayBeEmpty(*arg); });
    default:
      return std::all_of(path.args.begin(), path.args.end(),
                         [](const auto& arg) { return MayBeEmpty(*arg); });
  }
}

}  // namespace

class WhereReader {
 public:
  WhereReader(const Dataset& dataset, ReadPatterns* out) : dataset_(dataset), out_(out) {}

  Graphs DefaultGraphs() const {
    if (dataset_.MergesAll()) return {std::nullopt};
    if (!dataset_.set) return {rdf::Term::DefaultGraph()};
    return Graphs(dataset_.default_graphs.begin(), dataset_.default_graphs.end());
  }

  void Read(const Pattern& pattern, const Graphs& active) {
    if (pattern.kind == PatternKind::kService) return;  // Reads elsewhere.
    if (pattern.kind == PatternKind::kGraph) return ReadGraph(pattern);
    if (pattern.call != nullptr && pattern.call->procedure != nullptr) AddAnyOf(active);
    for (const TriplePattern& triple : pattern.triples) {
      ReadTriple(triple, active);
      ReadSearch(pattern, triple, active);
    }
    for (const auto& child : pattern.children) {
      if (QR_MUTANT("optional-part-not-latched") && pattern.kind == PatternKind::kLeftJoin &&
          child != pattern.children.front()) {
        continue;
      }
      Read(*child, active);
    }
    if (pattern.condition != nullptr) Read(*pattern.condition, active);
    for (const auto& [variable, aggregate] : pattern.aggregates) Read(*aggregate, active);
    for (const OrderKey& key : pattern.order) Read(*key.expression, active);
  }

 private:
  void Read(const Expression& expression, const Graphs& active) {
    if (SearchFormOf(expression.function) == SearchForm::kVirtuosoContains) out_->AddAll();
    for (const auto& arg : expression.args) Read(*arg, active);
    if (expression.pattern != nullptr) Read(*expression.pattern, active);
  }

  void ReadGraph(const Pattern& pattern) {
    Graphs graphs;
    if (auto name = TermOf(pattern.graph)) {
      graphs = {std::move(name)};
    } else if (dataset_.set) {
      graphs.assign(dataset_.named_graphs.begin(), dataset_.named_graphs.end());
    } else {
      graphs = {std::nullopt};
    }
    // A child that reads nothing by itself still asks whether the graph is there.
    const Pattern& child = *pattern.children[0];
    if (child.kind != PatternKind::kBasic || child.triples.empty()) AddAnyOf(graphs);
    Read(child, graphs);
  }

  void ReadTriple(const TriplePattern& triple, const Graphs& active) {
    // Whether such a predicate is refused depends on its quads in all graphs and shards.
    for (const ComputedPredicate& computed : ComputedPredicatesOf(triple)) {
      out_->Add({std::nullopt, *computed.iri, std::nullopt, std::nullopt});
    }
    if (triple.path != nullptr) {
      const bool open =
          std::holds_alternative<Var>(triple.subject) && std::holds_alternative<Var>(triple.object);
      if (open && MayBeEmpty(*triple.path)) return AddAnyOf(active);
      return ReadPath(*triple.path, active);
    }
    for (const auto& graph : active) {
      out_->Add({TermOf(triple.subject), TermOf(triple.predicate), TermOf(triple.object), graph});
    }
  }

  void ReadSearch(const Pattern& basic, const TriplePattern& search, const Graphs& active) {
    const SearchForm form = SearchFormIn(search);
    if (form == SearchForm::kNone) return;
    if (form != SearchForm::kRelation && ++searches_ > kExaminedSearchesMax) return out_->AddAll();
    // The scores of a text search depend on its predicates in all graphs of the dataset.
    const Graphs graphs = IsTextSearch(form) ? Graphs{std::nullopt} : active;
    const auto predicates = PredicatesReadBy(basic.triples, search);
    if (!predicates) return AddAnyOf(graphs);
    for (const rdf::Term& predicate : *predicates) {
      for (const auto& graph : graphs) out_->Add({std::nullopt, predicate, std::nullopt, graph});
    }
  }

  void ReadPath(const Path& path, const Graphs& active) {
    if (path.kind == PathKind::kNegatedSet || MayBeEmpty(path)) return AddAnyOf(active);
    if (path.kind == PathKind::kLink) {
      for (const auto& graph : active) out_->Add({std::nullopt, path.iri, std::nullopt, graph});
    }
    for (const auto& arg : path.args) ReadPath(*arg, active);
  }

  void AddAnyOf(const Graphs& graphs) {
    for (const auto& graph : graphs) out_->Add({std::nullopt, std::nullopt, std::nullopt, graph});
  }

  const Dataset& dataset_;
  ReadPatterns* const out_;
  size_t searches_ = 0;
};

void ReadPatterns::AddWhere(const Pattern& pattern, const Dataset& dataset) {
  WhereReader reader(dataset, this);
  reader.Read(pattern, reader.DefaultGraphs());
}

void ReadPatterns::AddGraph(const rdf::Term& graph) {
  Add({std::nullopt, std::nullopt, std::nullopt, graph});
}

void ReadPatterns::AddTriple(const rdf::Quad& quad) {
  if (!all_) Add({quad.subject, quad.predicate, quad.object, std::nullopt});
}

void ReadPatterns::AddAll() { Add({}); }

bool HasPattern(const std::vector<txn::ReadPattern>& patterns, const txn::ReadPattern& pattern) {
  return std::ranges::any_of(patterns, [&pattern](const txn::ReadPattern& one) {
    return one.subject == pattern.subject && one.predicate == pattern.predicate &&
           one.object == pattern.object && one.graph == pattern.graph;
  });
}

Hash128 PatternFingerprint(const txn::ReadPattern& pattern) {
  std::string bytes;
  txn::PutReadPattern(&bytes, pattern);
  return Fingerprint(bytes);
}

bool MatchesNoQuad(const txn::ReadPattern& pattern) {
  // The second planted bug needs a participant that the update has not read.
  if (QR_MUTANT("literal-subject-makes-participant") || QR_MUTANT("prepared-beside-lost-shard")) return false;
  return pattern.subject && !pattern.subject->is_iri() && !pattern.subject->is_blank();
}

void ReadPatterns::Add(txn::ReadPattern pattern) {
  if (all_) return;
  if (pattern.graph && IsMergedNamedGraphs(*pattern.graph)) pattern.graph.reset();
  const bool is_all = !pattern.subject && !pattern.predicate && !pattern.object && !pattern.graph;
  if (is_all || patterns_.size() == kReadPatternsMax) {
    all_ = true;
    patterns_.assign(1, {});
    return;
  }
  if (!HasPattern(patterns_, pattern)) patterns_.push_back(std::move(pattern));
}

std::vector<txn::ReadPattern> ReadPatterns::Take() {
  all_ = false;
  return std::exchange(patterns_, {});
}

}  // namespace quadraft::sparql
