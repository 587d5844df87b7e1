// Blank node labels as the store shows them to clients. The grammars of Turtle and N-Triples allow
// two dots in a row inside a label, but N3.js refuses a whole document that has such a label.
//
//   PortableLabel("a..b")    -> "a._.b"
//   PortableLabel("a._.b")   -> "a.__.b"
//
// One underscore is added wherever only underscores, or nothing, stand between two dots. Different
// labels therefore stay different. The mapping is not idempotent, so it is applied in one place,
// where terms leave the query engine (sparql/engine.cc), and all formats show the same label.
#ifndef QUADRAFT_CORE_RDF_PORTABLE_LABELS_H_
#define QUADRAFT_CORE_RDF_PORTABLE_LABELS_H_

#include <string>
#include <string_view>

#include "core/rdf/term.h"
#include "core/rdf/term_view.h"

namespace quadraft::rdf {

std::string PortableLabel(std::string_view stored);
// The inverse of PortableLabel. Two dots in a row, which PortableLabel never returns, are kept.
std::string StoredLabel(std::string_view portable);

// A quick test: when it is false, MakeLabelsPortable would change nothing.
bool MayNeedPortableLabels(const Term& term);
bool MayNeedPortableLabels(const TermView& term);
// Applies PortableLabel to a blank node, or to the blank nodes inside a triple term.
void MakeLabelsPortable(Term* term);

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_PORTABLE_LABELS_H_
