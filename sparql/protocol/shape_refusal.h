// The error of an update that would leave data which does not conform to the stored shapes. Clients
// get it as 409, with a validation report as the body.
#ifndef QUADRAFT_SPARQL_PROTOCOL_SHAPE_REFUSAL_H_
#define QUADRAFT_SPARQL_PROTOCOL_SHAPE_REFUSAL_H_

#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::sparql {

// RDF4J's client recognizes a refusal by this media type.
inline constexpr std::string_view kRefusalReportType =
    "application/shacl-validation-report+n-quads";

// `summary` is one line, and `report` is N-Quads. Both are empty if no result may be shown.
Status ShapeRefusal(std::string_view summary, std::string_view report);
// A session keeps only the code and the message of an error, so these tell its kind.
bool IsShapeRefusal(const Status& status);

// The report is empty for any other error, and for a refusal that a session has kept.
std::string ReportOfRefusal(const Status& status);
Status WithReportOfRefusal(Status status, std::string_view report);

// Returns the body of the response. Its first line is a comment with the message of the status.
std::string BodyOfRefusal(const Status& status);
// Returns that message.
std::string_view MessageInRefusalBody(std::string_view body);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PROTOCOL_SHAPE_REFUSAL_H_
