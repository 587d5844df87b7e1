#include "sparql/dialect/graph_names.h"

#include <vector>

#include "sparql/algebra/graph_sets.h"

namespace quadraft::sparql {
namespace {

enum class NameMeaning : uint8_t {
  kOrdinary,
  kDefaultGraph,
  kNamedGraphs,
  kNoInference,  // In FROM it limits inference (dialect.cc).
  kUnsupported,
};

struct SpecialName {
  std::string_view iri;
  Vendor vendor;
  NameMeaning meaning;
};

constexpr SpecialName kSpecialNames[] = {
    {kRdf4jNil, Vendor::kRdf4j, NameMeaning::kDefaultGraph},
    {"http://www.openrdf.org/schema/sesame#nil", Vendor::kRdf4j, NameMeaning::kDefaultGraph},
    {"http://www.ontotext.com/explicit", Vendor::kRdf4j, NameMeaning::kNoInference},
    {"http://www.ontotext.com/disable-sameAs", Vendor::kRdf4j, NameMeaning::kNoInference},
    {"http://www.ontotext.com/skip-redundant-implicit", Vendor::kRdf4j, NameMeaning::kNoInference},
    {"http://www.ontotext.com/count", Vendor::kRdf4j, NameMeaning::kUnsupported},
    {"http://www.ontotext.com/explain", Vendor::kRdf4j, NameMeaning::kUnsupported},
    {"urn:x-arq:DefaultGraph", Vendor::kFuseki, NameMeaning::kDefaultGraph},
    {"urn:x-arq:DefaultGraphNode", Vendor::kFuseki, NameMeaning::kDefaultGraph},
    {kFusekiUnionGraph, Vendor::kFuseki, NameMeaning::kNamedGraphs},
};

NameMeaning MeaningOfName(Vendor vendor, const rdf::Term& graph) {
  if (!graph.is_iri()) return NameMeaning::kOrdinary;
  for (const SpecialName& name : kSpecialNames) {
    if (name.vendor == vendor && name.iri == graph.value) return name.meaning;
  }
  return NameMeaning::kOrdinary;
}

}  // namespace

StatusOr<bool> TranslateGraphName(Vendor vendor, GraphUse use, rdf::Term* graph) {
  switch (MeaningOfName(vendor, *graph)) {
    case NameMeaning::kOrdinary:
      return false;
    case NameMeaning::kDefaultGraph:
      *graph = rdf::Term::DefaultGraph();
      return true;
    case NameMeaning::kNamedGraphs:
      if (use != GraphUse::kMatch) {
        return InvalidArgument("<", graph->value,
                               "> is the merge of all named graphs, which only patterns can read; "
                               "name a single graph here");
      }
      *graph = MergedNamedGraphs();
      return true;
    case NameMeaning::kNoInference:
      return Unimplemented("the pseudo-graph <", graph->value, "> is supported only in FROM");
    case NameMeaning::kUnsupported:
      break;
  }
  return Unimplemented("the pseudo-graph <", graph->value, "> is not supported");
}

StatusOr<bool> TranslateDataset(Vendor vendor, Dataset* dataset) {
  for (const rdf::Term& graph : dataset->named_graphs) {
    const NameMeaning meaning = MeaningOfName(vendor, graph);
    if (meaning == NameMeaning::kOrdinary) continue;
    return Unimplemented(
        "<", graph.value,
        "> is not supported as a named graph of the dataset; use it without NAMED");
  }
  std::vector<rdf::Term>& graphs = dataset->default_graphs;
  const size_t removed = std::erase_if(graphs, [vendor](const rdf::Term& graph) {
    return MeaningOfName(vendor, graph) == NameMeaning::kNoInference;
  });
  bool changed = removed > 0;
  for (rdf::Term& graph : graphs) {
    QR_ASSIGN_OR_RETURN(const bool special, TranslateGraphName(vendor, GraphUse::kMatch, &graph));
    changed |= special;
  }
  if (removed == 0 || !graphs.empty()) return changed;
  // Pseudo-graphs alone do not narrow the default graph.
  if (dataset->named_graphs.empty()) {
    dataset->set = false;
    dataset->union_default_graph = true;
  } else {
    graphs = {rdf::Term::DefaultGraph(), MergedNamedGraphs()};
  }
  return true;
}

}  // namespace quadraft::sparql
