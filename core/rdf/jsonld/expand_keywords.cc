// Expansion, steps 13.4.3 to 13.4.16: the members that are keywords.
#include "core/rdf/jsonld/expand.h"
#include "core/rdf/reader_base.h"

namespace quadraft::rdf::jsonld {
namespace {

// Keywords that are kept as they are, with what their value must be.
Status CheckPlain(const std::string& keyword, const Json& value) {
  if (keyword == "@language" && !value.is_string()) {
    return InvalidArgument("invalid language-tagged string: @language is ",
                           DescribeText(value.dump()), ", expected a text");
  }
  if (keyword == "@direction" && value != "ltr" && value != "rtl") {
    return InvalidArgument("invalid base direction: ", DescribeText(value.dump()),
                           ", expected \"ltr\" or \"rtl\"");
  }
  if (keyword == "@index" && !value.is_string())
    return InvalidArgument("invalid @index value: ", DescribeText(value.dump()),
                           ", expected a text");
  return OkStatus();
}

}  // namespace

Status Expander::ExpandKeyword(Node* node, const std::string& keyword, const Json& value) {
  Json& result = node->result;
  if (node->property != nullptr && *node->property == "@reverse") {
    return InvalidArgument("invalid reverse property map: ", keyword,
                           " in it, expected properties");
  }
  if (result.contains(keyword) && keyword != "@included" && keyword != "@type") {
    return InvalidArgument("colliding keywords: ", keyword, " twice in one object");
  }
  if (keyword == "@type") return ExpandType(node, value);
  if (keyword == "@included") return ExpandIncluded(node, value);
  if (keyword == "@reverse") return ExpandReverse(node, value);
  if (keyword == "@value") return ExpandValueKeyword(node, value);
  if (keyword == "@id") {
    if (!value.is_string())
      return InvalidArgument("invalid @id value: ", DescribeText(value.dump()),
                             ", expected an IRI");
    const auto iri =
        node->active->Expand(value.get_ref<const std::string&>(), {.document_relative = true});
    result["@id"] = iri ? Json(*iri) : Json();
    return Charge(iri.value_or("").size());
  }
  if (keyword == "@language" || keyword == "@direction" || keyword == "@index") {
    QR_RETURN_IF_ERROR(CheckPlain(keyword, value));
    result[keyword] = value;
    return OkStatus();
  }
  if (keyword == "@graph") {
    static const std::string& graph = *new std::string("@graph");
    QR_ASSIGN_OR_RETURN(Json expanded, ExpandElement(node->active, &graph, value, false));
    result["@graph"] = expanded.is_null() ? Json::array() : ToArray(std::move(expanded));
    return OkStatus();
  }
  if (keyword == "@list") {
    if (node->property == nullptr || *node->property == "@graph")
      return OkStatus();  // It hangs in the air.
    QR_ASSIGN_OR_RETURN(Json expanded, ExpandElement(node->active, node->property, value, false));
    result["@list"] = expanded.is_null() ? Json::array() : ToArray(std::move(expanded));
    return OkStatus();
  }
  if (keyword == "@set") {
    QR_ASSIGN_OR_RETURN(Json expanded, ExpandElement(node->active, node->property, value, false));
    if (!expanded.is_null()) result["@set"] = std::move(expanded);
    return OkStatus();
  }
  return OkStatus();  // Keywords of contexts and frames say nothing here.
}

Status Expander::ExpandType(Node* node, const Json& value) {
  const auto expand = [&](const Json& type) {
    const auto iri = node->type_scoped->Expand(type.get_ref<const std::string&>(),
                                               {.document_relative = true, .vocab = true});
    return iri ? Json(*iri) : Json();
  };
  Json types;
  if (value.is_string()) {
    types = expand(value);
    QR_RETURN_IF_ERROR(Charge(WeightOf(types)));
  } else {
    types = Json::array();
    for (const Json& type : value) {
      if (!value.is_array() || !type.is_string())
        return InvalidArgument("invalid type value: ", DescribeText(value.dump()),
                               ", expected IRIs");
      Json iri = expand(type);
      QR_RETURN_IF_ERROR(Charge(WeightOf(iri)));
      if (!iri.is_null()) types.push_back(std::move(iri));
    }
    if (!value.is_array())
      return InvalidArgument("invalid type value: ", DescribeText(value.dump()), ", expected IRIs");
  }
  if (!node->result.contains("@type")) {
    node->result["@type"] = std::move(types);
    return OkStatus();
  }
  node->result["@type"] = ToArray(std::move(node->result["@type"]));
  AddValues(&node->result, "@type", std::move(types));
  return OkStatus();
}

Status Expander::ExpandIncluded(Node* node, const Json& value) {
  QR_ASSIGN_OR_RETURN(Json expanded, ExpandElement(node->active, nullptr, value, false));
  expanded = ToArray(std::move(expanded));
  for (const Json& item : expanded) {
    if (!item.is_object() || IsValueObject(item) || IsListObject(item) || item.contains("@set")) {
      return InvalidArgument("invalid @included value: expected nodes, found ",
                             DescribeText(item.dump()));
    }
  }
  AddValues(&node->result, "@included", std::move(expanded));
  return OkStatus();
}

Status Expander::ExpandReverse(Node* node, const Json& value) {
  if (!value.is_object())
    return InvalidArgument("invalid @reverse value: ", DescribeText(value.dump()),
                           ", expected an object");
  static const std::string& reverse = *new std::string("@reverse");
  QR_ASSIGN_OR_RETURN(Json expanded, ExpandElement(node->active, &reverse, value, false));
  if (!expanded.is_object()) return OkStatus();
  for (auto it = expanded.begin(); it != expanded.end(); ++it) {
    if (it.key() != "@reverse") {
      QR_RETURN_IF_ERROR(AddReverse(&node->result["@reverse"], it.key(), it.value()));
      continue;
    }
    // Reversed twice: forward again.
    for (auto property = it->begin(); property != it->end(); ++property)
      AddValues(&node->result, property.key(), property.value());
  }
  return OkStatus();
}

Status Expander::ExpandValueKeyword(Node* node, const Json& value) {
  if (node->input_type != "@json" && value.is_structured()) {
    return InvalidArgument("invalid value object value: @value is ", DescribeText(value.dump()),
                           ", expected a text, a number, true, false or null");
  }
  node->result["@value"] = value;
  return Charge(value.is_string() ? value.get_ref<const std::string&>().size() : 64);
}

}  // namespace quadraft::rdf::jsonld
