#include "node/indexes/index_request.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "core/rdf/checked_term.h"
#include "core/rdf/text.h"

namespace quadraft::node {
namespace {

using search::IndexDefinition;
using search::IndexKind;

struct IndexField {
  std::string_view name;
  // Only this kind of index has the field. Without a value, all kinds have it.
  std::optional<IndexKind> kind;
};
constexpr std::array<IndexField, 9> kIndexFields = {{{"name", std::nullopt},
                                                     {"kind", std::nullopt},
                                                     {"predicates", std::nullopt},
                                                     {"analyzer", IndexKind::kText},
                                                     {"fold_accents", IndexKind::kText},
                                                     {"mean_length", IndexKind::kText},
                                                     {"relations", IndexKind::kGeo},
                                                     {"dimensions", IndexKind::kVector},
                                                     {"metric", IndexKind::kVector}}};

// Returns null if the field is absent or null.
const nlohmann::json* FindIndexField(const nlohmann::json& object, const char* name) {
  const auto found = object.find(name);
  return found == object.end() || found->is_null() ? nullptr : &*found;
}

Status CheckIndexFields(const nlohmann::json& object, IndexKind kind) {
  for (const auto& item : object.items()) {
    const auto* const field = std::ranges::find(kIndexFields, item.key(), &IndexField::name);
    if (field == kIndexFields.end()) {
      std::string known;
      for (const IndexField& one : kIndexFields) {
        if (one.kind.value_or(kind) == kind) StrAppend(&known, known.empty() ? "" : ", ", one.name);
      }
      return InvalidArgument("an index has no field ", rdf::DescribeText(item.key()), "; a ",
                             NameOf(kind), " index has ", known);
    }
    if (const IndexKind owner = field->kind.value_or(kind);
        owner != kind && !item.value().is_null()) {
      return InvalidArgument("only a ", NameOf(owner), " index has the option ", field->name,
                             ", and this is a ", NameOf(kind), " index; leave it out");
    }
  }
  return OkStatus();
}

// Leaves *value as it is if the field is absent. `last` is the greatest value of the enum.
template <typename Enum>
Status ReadIndexWord(const nlohmann::json& object, const char* name, Enum last, Enum* value) {
  const nlohmann::json* const field = FindIndexField(object, name);
  if (field == nullptr) return OkStatus();
  std::string choices;
  for (int i = 0; i <= static_cast<int>(last); ++i) {
    const auto choice = static_cast<Enum>(i);
    if (field->is_string() && field->get_ref<const std::string&>() == NameOf(choice)) {
      *value = choice;
      return OkStatus();
    }
    StrAppend(&choices, i == 0 ? "" : (choice == last ? " or " : ", "), "\"", NameOf(choice), "\"");
  }
  return InvalidArgument("the ", name, " of an index must be ", choices);
}

Status ReadIndexFlag(const nlohmann::json& object, const char* name, bool* value) {
  const nlohmann::json* const field = FindIndexField(object, name);
  if (field == nullptr) return OkStatus();
  if (!field->is_boolean()) return InvalidArgument("the option ", name, " must be true or false");
  *value = field->get<bool>();
  return OkStatus();
}

Status ReadIndexPredicates(const nlohmann::json& object, std::vector<std::string>* predicates) {
  const nlohmann::json* const field = FindIndexField(object, "predicates");
  if (field == nullptr) return OkStatus();
  const auto is_text = [](const nlohmann::json& one) { return one.is_string(); };
  if (!field->is_array() || !std::all_of(field->begin(), field->end(), is_text))
    return InvalidArgument("the predicates must be an array of IRIs, each as a string");
  for (const nlohmann::json& one : *field) {
    const auto& iri = one.get_ref<const std::string&>();
    QR_RETURN_IF_ERROR(
        Annotate(rdf::CheckedIri(iri).status(), StrCat("predicate ", predicates->size() + 1)));
    predicates->push_back(iri);
  }
  std::ranges::sort(*predicates);
  predicates->erase(std::unique(predicates->begin(), predicates->end()), predicates->end());
  size_t bytes = 0;
  for (const std::string& iri : *predicates) bytes += iri.size();
  if (predicates->size() <= search::kIndexPredicatesMax && bytes <= kIndexPredicateBytesMax)
    return OkStatus();
  return InvalidArgument("an index has at most ", search::kIndexPredicatesMax, " predicates with ",
                         kIndexPredicateBytesMax, " bytes in all, and this one has ",
                         predicates->size(), " with ", bytes,
                         "; divide them among several indexes, or name none to cover all");
}

Status ReadTextIndexOptions(const nlohmann::json& object, IndexRequest* request) {
  IndexDefinition& index = request->definition;
  QR_RETURN_IF_ERROR(ReadIndexWord(object, "analyzer", search::Analyzer::kStems, &index.analyzer));
  QR_RETURN_IF_ERROR(ReadIndexFlag(object, "fold_accents", &index.fold_accents));
  if (const nlohmann::json* const length = FindIndexField(object, "mean_length")) {
    index.mean_length = length->is_number() ? length->get<double>() : 0;
    if (index.mean_length > 0 && index.mean_length <= kMeanLengthMax) return OkStatus();
    return InvalidArgument("the mean length must be a number of words above 0 and at most ",
                           kMeanLengthMax, "; leave it out to have it measured");
  }
  // This analyzer makes one word of each literal.
  if (index.analyzer == search::Analyzer::kKeyword) index.mean_length = 1;
  request->measures_mean_length = index.analyzer != search::Analyzer::kKeyword;
  return OkStatus();
}

Status ReadVectorIndexOptions(const nlohmann::json& object, IndexDefinition* index) {
  const nlohmann::json* const field = FindIndexField(object, "dimensions");
  const uint64_t count =
      field != nullptr && field->is_number_unsigned() ? field->get<uint64_t>() : 0;
  if (count == 0 || count > search::kDimensionsMax) {
    return InvalidArgument("a vector index needs its dimensions, as a whole number from 1 to ",
                           search::kDimensionsMax);
  }
  index->dimensions = static_cast<uint32_t>(count);
  return ReadIndexWord(object, "metric", search::Metric::kEuclidean, &index->metric);
}

Status ReadIndexOptions(const nlohmann::json& object, IndexRequest* request) {
  IndexDefinition& index = request->definition;
  if (index.kind == IndexKind::kText) return ReadTextIndexOptions(object, request);
  if (index.kind == IndexKind::kGeo) return ReadIndexFlag(object, "relations", &index.relations);
  if (index.kind == IndexKind::kVector) return ReadVectorIndexOptions(object, &index);
  if (!index.predicates.empty()) return OkStatus();
  return InvalidArgument("a key index needs predicates, because it slows all updates of them");
}

}  // namespace

bool IndexRequest::IsFulfilledBy(const IndexDefinition& existing) const {
  IndexDefinition wanted = definition;
  if (measures_mean_length) wanted.mean_length = existing.mean_length;
  wanted.analyzer_version = existing.analyzer_version;
  return wanted == existing;
}

Status CheckIndexName(std::string_view name) {
  const auto is_plain = [](char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)); };
  const auto is_allowed = [&](char c) { return is_plain(c) || c == '-' || c == '_'; };
  if (!name.empty() && name.size() <= search::kIndexNameBytesMax && is_plain(name.front()) &&
      std::ranges::all_of(name, is_allowed)) {
    return OkStatus();
  }
  return InvalidArgument("the name of an index has 1 to ", search::kIndexNameBytesMax,
                         " ASCII letters, digits, '-' or '_', and begins with a letter or a digit");
}

StatusOr<IndexRequest> ParseIndexRequest(std::string_view name, std::string_view body) {
  QR_RETURN_IF_ERROR(CheckIndexName(name));
  if (body.size() > kIndexRequestBytesMax) {
    return InvalidArgument("the definition of an index has at most ", kIndexRequestBytesMax,
                           " bytes, and this one has ", body.size());
  }
  const nlohmann::json object = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (!object.is_object() || FindIndexField(object, "kind") == nullptr) {
    return InvalidArgument(
        R"(the body must be a JSON object with the kind of the index, such as {"kind": "text"})");
  }
  IndexRequest request;
  IndexDefinition& index = request.definition;
  index.name = name;
  if (const nlohmann::json* const named = FindIndexField(object, "name");
      named != nullptr && *named != index.name) {
    return InvalidArgument("the body has another name than the path, which says ", name);
  }
  QR_RETURN_IF_ERROR(ReadIndexWord(object, "kind", IndexKind::kKey, &index.kind));
  QR_RETURN_IF_ERROR(CheckIndexFields(object, index.kind));
  QR_RETURN_IF_ERROR(ReadIndexPredicates(object, &index.predicates));
  QR_RETURN_IF_ERROR(ReadIndexOptions(object, &request));
  return request;
}

nlohmann::ordered_json IndexDefinitionJson(const IndexDefinition& definition) {
  nlohmann::ordered_json out = {{"name", definition.name},
                                {"kind", NameOf(definition.kind)},
                                {"predicates", definition.predicates}};
  switch (definition.kind) {
    case IndexKind::kText:
      out["analyzer"] = NameOf(definition.analyzer);
      out["fold_accents"] = definition.fold_accents;
      out["mean_length"] = definition.mean_length;
      break;
    case IndexKind::kGeo:
      out["relations"] = definition.relations;
      break;
    case IndexKind::kVector:
      out["dimensions"] = definition.dimensions;
      out["metric"] = NameOf(definition.metric);
      break;
    case IndexKind::kKey:
      break;
  }
  return out;
}

}  // namespace quadraft::node
