#include "sparql/protocol/shape_refusal.h"

#include <utility>

#include "absl/strings/cord.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kReportPayload = "quadraft/validation-report";
constexpr std::string_view kRefusalMessage = "nothing was done: the data would violate the shapes";
constexpr std::string_view kCommentMark = "# ";
constexpr std::string_view kReportWithoutResults =
    "_:report <http://www.w3.org/1999/02/22-rdf-syntax-ns#type> "
    "<http://www.w3.org/ns/shacl#ValidationReport> .\n"
    "_:report <http://www.w3.org/ns/shacl#conforms> "
    "\"false\"^^<http://www.w3.org/2001/XMLSchema#boolean> .\n"
    "_:report <http://rdf4j.org/schema/rdf4j#truncated> "
    "\"true\"^^<http://www.w3.org/2001/XMLSchema#boolean> .\n";

}  // namespace

Status ShapeRefusal(std::string_view summary, std::string_view report) {
  if (summary.empty()) {
    return FailedPrecondition(kRefusalMessage,
                              "; the results are too long, or need the right to read the shapes "
                              "and further graphs");
  }
  return WithReportOfRefusal(FailedPrecondition(kRefusalMessage, ": ", summary), report);
}

bool IsShapeRefusal(const Status& status) {
  return absl::IsFailedPrecondition(status) && Std(status.message()).starts_with(kRefusalMessage);
}

std::string ReportOfRefusal(const Status& status) {
  return std::string(status.GetPayload(Absl(kReportPayload)).value_or(absl::Cord()));
}

Status WithReportOfRefusal(Status status, std::string_view report) {
  if (!report.empty()) status.SetPayload(Absl(kReportPayload), absl::Cord(Absl(report)));
  return status;
}

std::string BodyOfRefusal(const Status& status) {
  const std::string report = ReportOfRefusal(status);
  return StrCat(kCommentMark, status.message(), "\n",
                report.empty() ? kReportWithoutResults : std::string_view(report));
}

std::string_view MessageInRefusalBody(std::string_view body) {
  if (body.starts_with(kCommentMark)) body.remove_prefix(kCommentMark.size());
  return body.substr(0, body.find('\n'));
}

}  // namespace quadraft::sparql
