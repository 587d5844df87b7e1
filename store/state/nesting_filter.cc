#include "store/state/nesting_filter.h"

#include <algorithm>

namespace quadraft::store {

NestingFilter::NestingFilter(const Nesting& nesting, const Dictionary& dictionary,
                             const DatatypeFilter& stored)
    : nesting_(nesting), dictionary_(dictionary) {
  const auto may_be_used = [&stored](const std::string& iri) { return stored.MayHave(iri); };
  if (std::ranges::none_of(nesting.datatypes, may_be_used)) excluded_ = stored;
}

StatusOr<TermId> NestingFilter::FirstObjectFrom(TermId object) {
  if (object == accepted_object_) return object;
  const IdTag tag = TagOf(object);
  if (tag == IdTag::kLiteral && excluded_.Covers(SequenceOf(object)))
    return MakeTermId(tag, excluded_.end());
  rdf::Quad quad;
  QR_ASSIGN_OR_RETURN(quad.object, dictionary_.Lookup(object));
  if (nesting_.accepts(quad)) return accepted_object_ = object;
  if (tag == IdTag::kLiteral || tag == IdTag::kTriple) return object.Next();
  // All terms of any other tag have the same datatype, or none.
  return MakeTermId(tag, kIdValueMask).Next();
}

StatusOr<TermId> NestingFilter::FirstGraphFrom(TermId graph) {
  if (graph == accepted_graph_) return graph;
  if (TagOf(graph) != IdTag::kIri) return MakeTermId(TagOf(graph), kIdValueMask).Next();
  rdf::Quad quad;
  QR_ASSIGN_OR_RETURN(quad.graph, dictionary_.Lookup(graph));
  if (!nesting_.accepts(quad)) return graph.Next();
  return accepted_graph_ = graph;
}

}  // namespace quadraft::store
