// Expansion, steps 13.7 and 13.8: objects whose names are languages, identifiers, types or indexes.
#include "core/rdf/jsonld/expand.h"
#include "core/rdf/reader_base.h"

namespace quadraft::rdf::jsonld {
namespace {

// @graph, and nothing that is said of it beside its name and index.
bool IsGraphObject(const Json& json) {
  return json.is_object() && json.contains("@graph") &&
         json.size() == 1 + json.count("@id") + json.count("@index");
}

}  // namespace

StatusOr<Json> Expander::ExpandLanguageMap(const Node& node, const TermDefinition& definition,
                                           const Json& value) {
  const std::string& direction =
      definition.direction ? *definition.direction : node.active->direction;
  Json result = Json::array();
  for (auto it = value.begin(); it != value.end(); ++it) {
    for (const Json& item : it->is_array() ? *it : Json::array({*it})) {
      if (item.is_null()) continue;
      if (!item.is_string())
        return InvalidArgument("invalid language map value: ", DescribeText(item.dump()),
                               ", expected texts");
      Json text{{"@value", item}};
      if (it.key() != "@none" && node.active->Expand(it.key(), {.vocab = true}) != "@none")
        text["@language"] = it.key();
      if (!direction.empty()) text["@direction"] = direction;
      QR_RETURN_IF_ERROR(Charge(WeightOf(text)));
      result.push_back(std::move(text));
    }
  }
  return result;
}

StatusOr<Json> Expander::ExpandIndexMap(const Node& node, const std::string& key,
                                        const TermDefinition& definition, const Json& value) {
  Json result = Json::array();
  for (auto it = value.begin(); it != value.end(); ++it) {
    ContextPtr map_context = node.active;
    if (definition.Has(kTypeContainer)) {
      // The names are types: their scoped contexts start from where this object's own types did not
      // reach.
      const ContextPtr outer =
          node.active->previous != nullptr ? node.active->previous : node.active;
      const TermDefinition* const of_index = outer->Find(it.key());
      if (of_index != nullptr && of_index->context != nullptr) {
        QR_ASSIGN_OR_RETURN(map_context,
                            contexts_.ProcessScoped(outer, *of_index, {.propagate = false}));
      }
    }
    QR_ASSIGN_OR_RETURN(Json expanded, ExpandElement(map_context, &key, *it, true));
    if (expanded.is_null()) continue;
    expanded = ToArray(std::move(expanded));
    for (Json& item : expanded) {
      if (definition.Has(kGraphContainer) && !IsGraphObject(item))
        item = Json{{"@graph", Json::array({std::move(item)})}};
      QR_RETURN_IF_ERROR(AddIndex(node, definition, it.key(), &item));
      result.push_back(std::move(item));
    }
  }
  return result;
}

// Steps 13.8.3.7.2 to 13.8.3.7.5.
Status Expander::AddIndex(const Node& node, const TermDefinition& definition,
                          const std::string& index, Json* item) {
  if (node.active->Expand(index, {.vocab = true}) == "@none") return OkStatus();
  const bool plain = definition.Has(kIndexContainer) && definition.index.empty();
  if (!plain && (IsValueObject(*item) || IsListObject(*item))) {
    return InvalidArgument("invalid value object: ", DescribeText(item->dump()),
                           " in a map whose keys describe nodes");
  }
  if (definition.Has(kIndexContainer) && !definition.index.empty()) {
    const auto property = node.active->Expand(definition.index, {.vocab = true});
    if (!property) return OkStatus();
    QR_RETURN_IF_ERROR(Charge(property->size()));
    Json values = Json::array({ExpandValue(*node.active, definition.index, index)});
    if (const auto found = item->find(*property); found != item->end()) {
      for (Json& value : *found) values.push_back(std::move(value));
    }
    (*item)[*property] = std::move(values);
  } else if (definition.Has(kIndexContainer)) {
    if (!item->contains("@index")) (*item)["@index"] = index;
  } else if (definition.Has(kIdContainer)) {
    if (!item->contains("@id")) {
      const auto iri = node.active->Expand(index, {.document_relative = true});
      (*item)["@id"] = iri ? Json(*iri) : Json();
      QR_RETURN_IF_ERROR(Charge(WeightOf((*item)["@id"])));
    }
  } else if (definition.Has(kTypeContainer)) {
    Json types = Json::array({node.active->Expand(index, {.vocab = true}).value_or("")});
    QR_RETURN_IF_ERROR(Charge(WeightOf(types)));
    if (const auto found = item->find("@type"); found != item->end()) {
      for (Json& type : *found) types.push_back(std::move(type));
    }
    (*item)["@type"] = std::move(types);
  }
  return Charge(index.size() + 64);
}

}  // namespace quadraft::rdf::jsonld
