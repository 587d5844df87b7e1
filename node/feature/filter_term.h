// The terms in the filters of diffs and feeds.
#ifndef QUADRAFT_NODE_FEATURE_FILTER_TERM_H_
#define QUADRAFT_NODE_FEATURE_FILTER_TERM_H_

#include <string_view>

#include "core/rdf/checked_term.h"
#include "core/rdf/patch.h"
#include "core/rdf/text.h"

namespace quadraft::node {

// Reads the value of a filter's parameter: an absolute IRI, or any term as in N-Triples. A blank
// node label is read as answers show it.
inline StatusOr<rdf::Term> DecodeFilterTerm(std::string_view parameter, std::string_view text) {
  if (StatusOr<rdf::Term> iri = rdf::CheckedIri(text); iri.ok()) return iri;
  // The value of a patch's header is exactly one term.
  const auto rows = rdf::ParsePatch(StrCat("H term ", text, " ."));
  if (rows.ok() && rows->size() == 1) return rows->front().value;
  return InvalidArgument("the parameter ", parameter, " is ", rdf::DescribeText(text),
                         ", expected an absolute IRI, or a term as in N-Triples");
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEATURE_FILTER_TERM_H_
