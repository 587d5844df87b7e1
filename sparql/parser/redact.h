// The text of a query or an update for people who may see what is asked, and not what the data are:
// logs, lists of slow queries.
//
//   Redact("SELECT * { ?s foaf:name \"Ada\" } # mine", 4096)   // SELECT * { ?s foaf:name "_" }
//
// Strings, numbers and booleans become placeholders, comments go. IRIs stay, as they say which data
// are meant, but for their query strings and the login in front of their host. Prefixed names whose
// prefix stands for a part of a query string lose their local part.
#ifndef QUADRAFT_SPARQL_PARSER_REDACT_H_
#define QUADRAFT_SPARQL_PARSER_REDACT_H_

#include <cstddef>
#include <string>
#include <string_view>

namespace quadraft::sparql {

// About `bytes_max` of it at most: " ..." at the end says that there was more, or something that no
// SPARQL has.
std::string Redact(std::string_view text, size_t bytes_max);

// An IRI without its login and its query string: "http://_@host/path?_".
std::string RedactIri(std::string_view iri);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PARSER_REDACT_H_
