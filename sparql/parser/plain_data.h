// Turns the most common updates straight into their write set, without building the algebra and
// evaluating it. They consist of PREFIX lines, INSERT DATA and DELETE DATA, with IRIs and literals.
//
// This is a fast path. It declines every text that it cannot decide, including all malformed ones,
// so the parser remains the only source of errors.
#ifndef QUADRAFT_SPARQL_PARSER_PLAIN_DATA_H_
#define QUADRAFT_SPARQL_PARSER_PLAIN_DATA_H_

#include <optional>
#include <string>
#include <string_view>

#include "core/rdf/interrupt_check.h"

namespace quadraft::sparql {

// Returns the same bytes as txn::EncodeWriteSet gives for the evaluated update. Returns nullopt for
// an update without quads, and for one with blank nodes, triple terms, relative IRIs, another
// operation or a quad that it names twice. It also declines when it is interrupted.
std::optional<std::string> WriteSetOfPlainData(
    std::string_view text, const rdf::InterruptCheck::Function& check_interrupted = nullptr);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PARSER_PLAIN_DATA_H_
