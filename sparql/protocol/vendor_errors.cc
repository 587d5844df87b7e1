#include "sparql/protocol/vendor_errors.h"

#include <string_view>
#include <utility>

#include "sparql/protocol/errors.h"

namespace quadraft::sparql {
namespace {

Status LabelBadRequest(Vendor vendor, Status status, std::string_view label) {
  if (vendor != Vendor::kRdf4j || HttpStatusFor(status) != 400) return status;
  return WithLabel(std::move(status), label);
}

}  // namespace

Status AsMalformedQuery(Vendor vendor, Status status) {
  return LabelBadRequest(vendor, std::move(status), "MALFORMED QUERY");
}

Status AsMalformedData(Vendor vendor, Status status) {
  return LabelBadRequest(vendor, std::move(status), "MALFORMED DATA");
}

Status AsReadError(Vendor vendor, Status status) {
  if (vendor != Vendor::kRdf4j || HttpStatusFor(status) != 504) return status;
  return WithHttpStatus(std::move(status), 503);
}

}  // namespace quadraft::sparql
