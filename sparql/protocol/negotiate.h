// Content negotiation (RFC 9110, section 12.5.1): the media ranges of Accept against what we can
// write.
//
//   NegotiateFormat(QueryForm::kSelect, "text/csv;q=0.5, application/sparql-results+xml")  -> kXml
//   NegotiateFormat(QueryForm::kSelect, "")                                                -> kJson
//   NegotiateFormat(QueryForm::kSelect, "application/json")  -> kJson, to be sent as application/json
#ifndef QUADRAFT_SPARQL_PROTOCOL_NEGOTIATE_H_
#define QUADRAFT_SPARQL_PROTOCOL_NEGOTIATE_H_

#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "core/base/status.h"
#include "sparql/algebra/algebra.h"
#include "sparql/engine.h"

namespace quadraft::sparql {

inline constexpr size_t kMediaRangesMax =
    64;  // Of one Accept header; what follows is not looked at.

struct Agreed {
  ResultFormat format = ResultFormat::kJson;
  std::string_view media_type;  // The one of the format's names that the client takes.
};

// The format that the client likes best; among equals, ours first: JSON, XML, CSV, TSV, binary; Turtle,
// N-Triples, N-Quads, TriG, RDF/XML, JSON-LD. An empty header accepts anything. NotAcceptable (406) when nothing fits.
// A graph also goes to who asks for a table in JSON or XML alone: as RDF/XML, for application/json as JSON-LD.
StatusOr<Agreed> NegotiateFormat(QueryForm form, std::string_view accept);

// Prefers the media types in `output` to those in `accept`. Clients send one `format` with every
// form of query, so `accept` decides if none of them fits the answer.
StatusOr<Agreed> NegotiateOutput(std::string_view output, std::string_view accept,
                                 absl::FunctionRef<StatusOr<Agreed>(std::string_view)> negotiate);

// Returns the media types that a value of the parameter `format` or `output` asks for, in the form
// of an Accept header. The value is a media type or a short name such as "csv". The result is empty
// for an unknown name.
std::string TypesOfOutput(std::string_view value);

// NegotiateFormat for a Graph Store GET: any of the triples' formats of a graph; N-Quads, TriG or JSON-LD
// for the whole dataset.
StatusOr<Agreed> NegotiateGraphFormat(bool whole_dataset, std::string_view accept);

// The part of a Content-Type before ';', in lower case, without blanks: "text/turtle".
std::string MediaTypeOf(std::string_view content_type);
// A parameter of a Content-Type or the like, as written but without its quotes; nullopt when absent.
std::optional<std::string> MediaTypeParameter(std::string_view content_type, std::string_view lower_name);
// False when a charset other than UTF-8 (or ASCII) is named.
bool CharsetIsUtf8(std::string_view content_type);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PROTOCOL_NEGOTIATE_H_
