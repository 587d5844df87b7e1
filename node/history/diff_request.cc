#include "node/history/diff_request.h"

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/rdf/text.h"
#include "sparql/protocol/form.h"
#include "sparql/protocol/parameters.h"

namespace quadraft::node {
namespace {

// The filter of a request, before it is multiplied by the graphs.
struct DiffFilter {
  txn::ReadPattern pattern;
  std::set<rdf::Term> graphs;
};

// Returns false if the parameter does not belong to the filter.
StatusOr<bool> AddToDiffFilter(const std::string& name, const std::string& value,
                               DiffFilter* filter) {
  if (name == "default" || (name == "graph" && value == "default")) {
    if (name == "default" && !value.empty() && value != "true")
      return InvalidArgument("the parameter default has a value, expected it without one");
    filter->graphs.insert(rdf::Term::DefaultGraph());
    return true;
  }
  if (name != "graph" && name != "subj" && name != "pred" && name != "obj") return false;
  QR_ASSIGN_OR_RETURN(rdf::Term term, DecodeFilterTerm(name, value));
  if (name != "obj" && !term.is_iri() && (name == "pred" || !term.is_blank())) {
    return InvalidArgument("the parameter ", name, " is ", rdf::DescribeText(value),
                           ", expected an IRI", name == "pred" ? "" : " or a blank node");
  }
  if (name == "graph") filter->graphs.insert(term);
  if (name == "subj") filter->pattern.subject = term;
  if (name == "pred") filter->pattern.predicate = term;
  if (name == "obj") filter->pattern.object = term;
  return true;
}

}  // namespace

StatusOr<DiffRequest> DecodeDiffRequest(const http::Request& request) {
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(request.query));
  DiffRequest diff;
  DiffFilter filter;
  std::set<std::string_view> seen;
  for (const auto& [name, value] : fields) {
    if (!seen.insert(name).second && name != "graph") {
      return InvalidArgument("the parameter ", rdf::DescribeText(name),
                             " is given twice, expected it once");
    }
    QR_ASSIGN_OR_RETURN(const bool filters, AddToDiffFilter(name, value, &filter));
    if (name == "from" || name == "to") {
      QR_ASSIGN_OR_RETURN((name == "from" ? diff.from : diff.to),
                          sparql::DecodeMoment(name, value));
    } else if (name == "timeout") {
      QR_ASSIGN_OR_RETURN(diff.options.timeout_ms, sparql::DecodeTimeout(value));
    } else if (name == "blank-nodes") {
      QR_ASSIGN_OR_RETURN(diff.bracketed_blanks, sparql::DecodeBracketedBlanks(value));
    } else if (!filters) {
      return InvalidArgument("a diff has no parameter ", rdf::DescribeText(name),
                             "; it takes from, to, graph, default, subj, pred, obj, blank-nodes, "
                             "timeout");
    }
  }
  if (!seen.contains("from")) {
    return InvalidArgument(
        "a diff needs the parameter from: a timestamp such as the log_index of an update, a time "
        "such as 2027-01-05T10:00:00Z, or now");
  }
  if (filter.graphs.size() > kDiffGraphsMax) {
    return InvalidArgument("the diff names ", filter.graphs.size(), " graphs, expected at most ",
                           kDiffGraphsMax);
  }
  if (filter.graphs.empty()) diff.patterns.push_back(filter.pattern);
  for (const rdf::Term& graph : filter.graphs)
    diff.patterns.emplace_back(filter.pattern).graph = graph;
  diff.options.coding = http::NegotiateCoding(request.headers);
  return diff;
}

}  // namespace quadraft::node
