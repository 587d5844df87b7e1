// Finds the quads that name a term where no pattern can: as a datatype, inside a triple term, or
// inside the stored name of a graph.
//
// A RangeReader scans first by object and then by graph, and asks the filter how far it may seek.
// It thus reads each distinct triple term and graph name once, and reads literals only where the
// DatatypeFilter cannot exclude them.
#ifndef QUADRAFT_STORE_STATE_NESTING_FILTER_H_
#define QUADRAFT_STORE_STATE_NESTING_FILTER_H_

#include <functional>
#include <string>
#include <vector>

#include "core/base/status.h"
#include "core/rdf/term.h"
#include "store/dictionary/datatype_filter.h"
#include "store/dictionary/dictionary.h"

namespace quadraft::store {

struct Nesting {
  // This gets a quad with only an object or only a graph. It may accept only graphs that are IRIs,
  // and objects that are triple terms or literals of `datatypes`. Workers call it.
  std::function<bool(const rdf::Quad&)> accepts;
  std::vector<std::string> datatypes;
};

class NestingFilter {
 public:
  // The first two arguments must outlive the filter.
  NestingFilter(const Nesting& nesting, const Dictionary& dictionary, const DatatypeFilter& stored);

  // These return their argument if it is accepted, and otherwise the next id that may be.
  StatusOr<TermId> FirstObjectFrom(TermId object);
  StatusOr<TermId> FirstGraphFrom(TermId graph);

 private:
  const Nesting& nesting_;
  const Dictionary& dictionary_;
  // No literal that this covers is accepted.
  DatatypeFilter excluded_;
  TermId accepted_object_, accepted_graph_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_NESTING_FILTER_H_
