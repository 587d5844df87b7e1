// JSON as JSON-LD needs it: parsed with a position in every error and everything bounded, and
// written canonically (RFC 8785, JCS).
//
//   QR_ASSIGN_OR_RETURN(const Json json, ParseJson(R"({"b":1.0,"a":"x"})"));
//   CanonicalJson(json)   -> {"a":"x","b":1}
#ifndef QUADRAFT_CORE_RDF_JSONLD_JSON_H_
#define QUADRAFT_CORE_RDF_JSONLD_JSON_H_

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/rdf/interrupt_check.h"

namespace quadraft::rdf::jsonld {

using Json = nlohmann::json;  // Members are sorted by name.

inline constexpr size_t kJsonNestingMax = 512;  // Arrays and objects inside each other.
inline constexpr size_t kJsonValuesMax =
    4u << 20;  // Of one document: each costs up to a hundred bytes.

// InvalidArgument "line L, column C: ..." for what is not JSON (RFC 8259) in UTF-8, and for a name
// that an object has twice, which JSON-LD forbids (JSON-LD 1.1, section 9). ResourceExhausted
// beyond the limits above.
StatusOr<Json> ParseJson(std::string_view text);
StatusOr<Json> ParseJson(std::string_view text, InterruptCheck::Function check_interrupted);

std::string CanonicalJson(const Json& json);
void AppendJsonString(std::string* out,
                      std::string_view text);  // With its quotes, as JCS writes it.

// As ECMAScript writes it (ECMA-262, Number::toString), which JCS takes over. `number` must be
// finite.
std::string EcmaNumber(double number);

}  // namespace quadraft::rdf::jsonld

#endif  // QUADRAFT_CORE_RDF_JSONLD_JSON_H_
