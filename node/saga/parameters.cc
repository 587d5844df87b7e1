#include "node/saga/parameters.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/rdf/portable_labels.h"
#include "core/rdf/syntax.h"
#include "core/rdf/text.h"
#include "node/base/json_text.h"
#include "node/base/json_value.h"

namespace quadraft::node::saga {
namespace {

constexpr size_t kParameterNameBytesMax = 64;

bool LooksLikeTerm(std::string_view text) {
  return text.starts_with('<') || text.starts_with('"') || text.starts_with("_:");
}

bool IsParameterName(std::string_view name) {
  return !name.empty() && name.size() <= kParameterNameBytesMax &&
         std::ranges::all_of(name, [](char c) { return absl::ascii_isalnum(c) || c == '_'; });
}

StatusOr<rdf::Term> TermOfJson(const JsonValue& value) {
  if (value.kind == JsonValue::Kind::kBoolean)
    return rdf::Term::Literal(value.text, rdf::kXsdBoolean);
  if (value.kind == JsonValue::Kind::kNumber) {
    if (value.text.find_first_of("eE") != std::string::npos)
      return rdf::Term::Literal(value.text, rdf::kXsdDouble);
    const bool whole = value.text.find('.') == std::string::npos;
    return rdf::Term::Literal(value.text, whole ? rdf::kXsdInteger : rdf::kXsdDecimal);
  }
  if (value.kind != JsonValue::Kind::kString)
    return InvalidArgument("expected a string, a number or a boolean");
  if (LooksLikeTerm(value.text)) return TermOfText(value.text);
  return rdf::Term::Literal(value.text);
}

StatusOr<Parameter> ParameterOf(const JsonValue& member) {
  if (!IsParameterName(member.name)) {
    return InvalidArgument("a name has 1 to ", kParameterNameBytesMax,
                           " letters, digits and underscores");
  }
  QR_ASSIGN_OR_RETURN(rdf::Term term, TermOfJson(member));
  return Parameter{member.name, TextOfTerm(std::move(term))};
}

// Returns the shortest JSON that TermOfJson reads as the same term.
std::string JsonOfValue(const std::string& text) {
  const StatusOr<rdf::Term> term = TermOfText(text);
  if (!term.ok() || !term->is_literal() || !term->language.empty()) return JsonText(text);
  if (term->datatype.empty()) return JsonText(LooksLikeTerm(term->value) ? text : term->value);
  const StatusOr<JsonValue> bare = ParseJson(term->value, kParameterBytesMax);
  if (!bare.ok() || bare->text != term->value) return JsonText(text);
  return TermOfJson(*bare) == term ? term->value : JsonText(text);
}

}  // namespace

std::string TextOfTerm(rdf::Term term) {
  rdf::MakeLabelsPortable(&term);
  std::string text;
  rdf::AppendNTerm(&text, term);
  return text;
}

StatusOr<rdf::Term> TermOfText(std::string_view text) {
  std::vector<rdf::Quad> quads;
  const auto reader = rdf::NewReader(rdf::Syntax::kNTriples, {});
  reader->OnQuad([&quads](rdf::Quad&& quad) {
    quads.push_back(std::move(quad));
    return OkStatus();
  });
  Status status = reader->Feed(StrCat("<urn:s> <urn:p> ", text, " .\n"));
  if (status.ok()) status = reader->Finish();
  if (!status.ok() || quads.size() != 1) {
    return InvalidArgument("found ", rdf::DescribeText(text),
                           ", expected a term as in N-Triples: <IRI>, _:label or \"text\"");
  }
  rdf::RenameBlanks(&quads[0].object,
                    [](std::string_view label) { return rdf::StoredLabel(label); });
  return std::move(quads[0].object);
}

bool HasParameter(const Parameters& parameters, std::string_view name) {
  return std::ranges::find(parameters, name, &Parameter::name) != parameters.end();
}

Status CheckParameterBounds(const Parameters& parameters) {
  size_t bytes = 0;
  for (const Parameter& one : parameters) bytes += one.name.size() + one.value.size();
  if (parameters.size() <= kParametersMax && bytes <= kParameterBytesMax) return OkStatus();
  return InvalidArgument("the saga would have ", parameters.size(), " parameters of ", bytes,
                         " bytes, and may have ", kParametersMax, " of ", kParameterBytesMax,
                         " bytes together");
}

StatusOr<Parameters> ParseParameters(std::string_view json) {
  Parameters parameters;
  if (json.empty()) return parameters;
  QR_ASSIGN_OR_RETURN(const JsonValue object, ParseJson(json, kParameterJsonBytesMax));
  if (object.kind != JsonValue::Kind::kObject)
    return InvalidArgument("the parameters must be a JSON object, such as {\"item\": \"<urn:7>\"}");
  for (const JsonValue& member : object.children) {
    StatusOr<Parameter> parameter = ParameterOf(member);
    if (!parameter.ok())
      return Annotate(parameter.status(), StrCat("the parameter ", rdf::DescribeText(member.name)));
    parameters.push_back(*std::move(parameter));
  }
  QR_RETURN_IF_ERROR(CheckParameterBounds(parameters));
  std::ranges::sort(parameters);
  return parameters;
}

Parameters ParametersInAnswer(std::string_view body) {
  Parameters parameters;
  const StatusOr<JsonValue> object = ParseJson(body, kParameterJsonBytesMax);
  if (!object.ok() || object->kind != JsonValue::Kind::kObject) return parameters;
  for (const JsonValue& member : object->children) {
    if (StatusOr<Parameter> parameter = ParameterOf(member); parameter.ok()) {
      parameters.push_back(*std::move(parameter));
    } else if (member.kind == JsonValue::Kind::kString && IsParameterName(member.name)) {
      // A service cannot be asked to quote a text that only begins like a term.
      parameters.push_back({member.name, TextOfTerm(rdf::Term::Literal(member.text))});
    }
  }
  return parameters;
}

std::string ParametersJson(std::span<const Parameter> parameters) {
  std::string members;
  for (const Parameter& one : parameters)
    StrAppend(&members, members.empty() ? "" : ", ", JsonText(one.name), ": ",
              JsonOfValue(one.value));
  return StrCat("{", members, "}");
}

}  // namespace quadraft::node::saga
