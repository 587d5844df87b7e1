// Errors in the form in which the clients of other stores recognize them.
//
//   RespondError(writer, AsMalformedQuery(request.dialect.vendor, parsed.status()), accept);
//
// RDF4J's client chooses its exception by a label at the start of the body, and by the status 503.
// Each function returns any other error, and any error of another vendor, unchanged.
#ifndef QUADRAFT_SPARQL_PROTOCOL_VENDOR_ERRORS_H_
#define QUADRAFT_SPARQL_PROTOCOL_VENDOR_ERRORS_H_

#include "core/base/status.h"
#include "sparql/dialect/graph_names.h"

namespace quadraft::sparql {

// Labels a 400 that the text of a query or an update has caused.
Status AsMalformedQuery(Vendor vendor, Status status);
// Labels a 400 that the RDF in a request's body has caused.
Status AsMalformedData(Vendor vendor, Status status);
// Makes the timeout of a read 503. An update must not use this: its timeout leaves the outcome
// unknown, whereas 503 says that nothing was done.
Status AsReadError(Vendor vendor, Status status);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PROTOCOL_VENDOR_ERRORS_H_
