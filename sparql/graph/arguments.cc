#include "sparql/graph/arguments.h"

#include <string>

#include "core/rdf/syntax.h"
#include "sparql/functions/value.h"

namespace quadraft::sparql::graph {

Status Arguments::Error(std::string_view problem) const {
  return InvalidArgument("SERVICE <", procedure_.name.value, "> ", problem);
}

Status Arguments::Refuse(size_t position, std::string_view option,
                         std::string_view expected) const {
  std::string value = "an unbound variable";
  if (Id(position) != kNoTerm) {
    QR_ASSIGN_OR_RETURN(const rdf::Term term, host_->context().Lookup(Id(position)));
    value.clear();
    rdf::AppendNTerm(&value, term);
  }
  return Error(StrCat("has ", value, " for ", option, ", expected ", expected));
}

StatusOr<int64_t> Arguments::Integer(size_t position, std::string_view option, int64_t least,
                                     int64_t greatest, int64_t otherwise) const {
  if (!host_->Uses(position)) return otherwise;
  if (Id(position) != kNoTerm) {
    QR_ASSIGN_OR_RETURN(const rdf::Term term, host_->context().Lookup(Id(position)));
    const Value value = ValueFromTerm(term);
    if (value.kind == ValueKind::kInteger && value.AsDouble() >= static_cast<double>(least) &&
        value.AsDouble() <= static_cast<double>(greatest))
      return static_cast<int64_t>(value.AsDouble());
  }
  return Refuse(position, option, StrCat("an integer from ", least, " to ", greatest));
}

StatusOr<double> Arguments::Fraction(size_t position, std::string_view option,
                                     double otherwise) const {
  if (!host_->Uses(position)) return otherwise;
  if (Id(position) != kNoTerm) {
    QR_ASSIGN_OR_RETURN(const rdf::Term term, host_->context().Lookup(Id(position)));
    const Value value = ValueFromTerm(term);
    if (value.is_numeric() && value.AsDouble() >= 0 && value.AsDouble() <= 1)
      return value.AsDouble();
  }
  return Refuse(position, option, "a number from 0 to 1");
}

StatusOr<bool> Arguments::Flag(size_t position, std::string_view option) const {
  if (!host_->Uses(position)) return false;
  if (Id(position) != kNoTerm) {
    QR_ASSIGN_OR_RETURN(const rdf::Term term, host_->context().Lookup(Id(position)));
    const Value value = ValueFromTerm(term);
    if (value.kind == ValueKind::kBoolean) return value.boolean();
  }
  return Refuse(position, option, "true or false");
}

}  // namespace quadraft::sparql::graph
