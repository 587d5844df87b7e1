// A reader for RDF4J's binary format, application/x-binary-rdf, in its versions 1 and 2. RDF4J's
// Java client sends statements in it.
//
//   document    "BRDF", the version (4 bytes), in version 2 the name of a charset, records, 127
//   record      0 prefix namespace | 1 value value value value | 2 comment | 3 id value
//   value       0 (none) | 1 iri | 2 label | 3 text | 4 text language | 5 text datatype | 6 id |
//               7 value value value
//
// Record 1 is a quad. Record 3 declares a value, to which value 6 refers; an id may be declared
// again. In version 1 an id is 4 bytes, big-endian, and a string is such a count of UTF-16BE code
// units followed by them. In version 2 both numbers are varints, and a string is a count of UTF-8
// bytes followed by them.
//
// Errors begin with "byte N", the offset of the record. A record has at most kStatementBytesMax.
#ifndef QUADRAFT_CORE_RDF_BINARY_READER_H_
#define QUADRAFT_CORE_RDF_BINARY_READER_H_

#include <cstddef>
#include <memory>

#include "core/rdf/syntax.h"

namespace quadraft::rdf {

// The most memory that the declared values of one document may hold at a time.
inline constexpr size_t kBinaryDeclaredBytesMax = size_t{256} << 20;
// References may expand to kStatementBytesMax plus this many bytes for each byte of the document.
inline constexpr size_t kBinaryExpansionMax = 32;

std::unique_ptr<Reader> NewBinaryReader(const ReaderOptions& options);

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_BINARY_READER_H_
