#include "core/rdf/jsonld/expand.h"

#include <algorithm>
#include <set>

#include "core/rdf/iri.h"
#include "core/rdf/jsonld/context_building.h"
#include "core/rdf/reader_base.h"

namespace quadraft::rdf::jsonld {
namespace {

constexpr std::string_view kPlaceBegin = " (at ", kPlaceEnd = ")";

// Puts `step` before the place that the error already names.
Status AtStep(const Status& status, std::string_view step) {
  std::string message = Message(status);
  const size_t place = message.rfind(kPlaceBegin);
  if (place != std::string::npos && message.ends_with(kPlaceEnd)) {
    message.insert(place + kPlaceBegin.size(), StrCat("/", step));
  } else {
    StrAppend(&message, kPlaceBegin, "/", step, kPlaceEnd);
  }
  return Status(status.code(), Absl(message));
}

}  // namespace

void AddValues(Json* object, const std::string& name, Json values) {
  Json& all = (*object)[name];
  if (all.is_null()) all = Json::array();
  if (!values.is_array()) return all.push_back(std::move(values));
  for (Json& value : values) all.push_back(std::move(value));
}

size_t WeightOf(const Json& value) {
  size_t bytes = 64;
  if (value.is_string()) return bytes + value.get_ref<const std::string&>().size();
  if (!value.is_structured()) return bytes;
  for (const Json& member : value) {
    if (member.is_string()) bytes += member.get_ref<const std::string&>().size();
  }
  return bytes;
}

StatusOr<Json> Expand(const Json& document, const std::string& base,
                      const ContextSource* contexts) {
  return Expander(base, contexts).Run(document);
}

StatusOr<Json> Expander::Run(const Json& document) {
  QR_ASSIGN_OR_RETURN(Json result, ExpandElement(contexts_.Initial(), nullptr, document, false));
  if (result.is_object() && result.size() == 1 && result.contains("@graph"))
    result = Json(std::move(result["@graph"]));
  if (result.is_null()) return Json::array();
  return ToArray(std::move(result));
}

Status Expander::Charge(size_t bytes) {
  if (!contexts_.interrupt().Step(bytes)) return contexts_.interrupt().status();
  bytes_ += bytes;
  if (bytes_ <= kExpandedBytesMax) return OkStatus();
  return ResourceExhausted("the document's terms and IRIs amount to more than ",
                           kExpandedBytesMax >> 20, " MiB when expanded: send it in parts");
}

StatusOr<Json> Expander::ExpandElement(const ContextPtr& active, const std::string* property,
                                       const Json& element, bool from_map) {
  if (element.is_null()) return Json();
  if (element.is_array()) return ExpandArray(active, property, element, from_map);
  if (element.is_object()) return ExpandObject(active, property, element, from_map);
  return ExpandScalar(active, property, element);
}

StatusOr<Json> Expander::ExpandScalar(const ContextPtr& active, const std::string* property,
                                      const Json& element) {
  if (property == nullptr || *property == "@graph") {
    dropped_ = true;
    return Json();
  }
  const TermDefinition* const definition = active->Find(*property);
  ContextPtr inner = active;
  if (definition != nullptr && definition->context != nullptr) {
    QR_ASSIGN_OR_RETURN(inner,
                        contexts_.ProcessScoped(active, *definition, {.override_protected = true}));
  }
  Json value = ExpandValue(*inner, *property, element);
  QR_RETURN_IF_ERROR(Charge(WeightOf(value)));
  return value;
}

StatusOr<Json> Expander::ExpandArray(const ContextPtr& active, const std::string* property,
                                     const Json& element, bool from_map) {
  const TermDefinition* const definition = property == nullptr ? nullptr : active->Find(*property);
  const bool lists = definition != nullptr && definition->Has(kListContainer);
  Json result = Json::array();
  for (size_t i = 0; i < element.size(); ++i) {
    auto expanded = ExpandElement(active, property, element[i], from_map);
    if (!expanded.ok()) return AtStep(expanded.status(), StrCat(i));
    if (expanded->is_null()) continue;
    if (!expanded->is_array()) {
      result.push_back(*std::move(expanded));
    } else if (lists) {
      result.push_back(Json{{"@list", *std::move(expanded)}});
    } else {
      for (Json& item : *expanded) result.push_back(std::move(item));
    }
  }
  return result;
}

// Steps 7 to 9.
StatusOr<ContextPtr> Expander::EnterObject(ContextPtr active, const std::string* property,
                                           const Json& element, bool from_map) {
  const TermDefinition* const definition = property == nullptr ? nullptr : active->Find(*property);
  const ContextPtr outer = active;  // Owns the definition.
  if (active->previous != nullptr && !from_map) {
    bool revert = true;
    for (auto it = element.begin(); it != element.end() && revert; ++it) {
      const auto name = active->Expand(it.key(), {.vocab = true});
      revert = !(name == "@value" || (name == "@id" && element.size() == 1));
    }
    if (revert) active = ContextPtr(active->previous);
  }
  if (definition != nullptr && definition->context != nullptr) {
    QR_ASSIGN_OR_RETURN(active,
                        contexts_.ProcessScoped(active, *definition, {.override_protected = true}));
  }
  if (const Json* const context = Member(element, "@context")) {
    auto processed = contexts_.Process(active, *context, base_, {});
    if (!processed.ok()) return AtStep(processed.status(), "@context");
    active = *std::move(processed);
  }
  return active;
}

// Steps 10 to 12: the scoped contexts of the types, in the order of their names.
Status Expander::EnterTypes(Node* node, const Json& element) {
  node->type_scoped = node->active;
  const Json* first = nullptr;
  for (auto it = element.begin(); it != element.end(); ++it) {
    if (node->type_scoped->Expand(it.key(), {.vocab = true}) != "@type") continue;
    if (first == nullptr) first = &it.value();
    std::set<std::string> types;
    for (const Json& type : it->is_array() ? *it : Json::array({*it})) {
      if (type.is_string()) types.insert(type.get<std::string>());
    }
    for (const std::string& type : types) {
      const TermDefinition* const definition = node->type_scoped->Find(type);
      if (definition == nullptr || definition->context == nullptr) continue;
      QR_ASSIGN_OR_RETURN(node->active,
                          contexts_.ProcessScoped(node->active, *definition, {.propagate = false}));
    }
  }
  if (first == nullptr || (first->is_array() && first->empty())) return OkStatus();
  const Json& last = first->is_array() ? first->back() : *first;
  if (last.is_string())
    node->input_type =
        node->active
            ->Expand(last.get_ref<const std::string&>(), {.document_relative = true, .vocab = true})
            .value_or("");
  return OkStatus();
}

StatusOr<Json> Expander::ExpandObject(const ContextPtr& active, const std::string* property,
                                      const Json& element, bool from_map) {
  Node node;
  node.property = property;
  QR_ASSIGN_OR_RETURN(node.active, EnterObject(active, property, element, from_map));
  QR_RETURN_IF_ERROR(EnterTypes(&node, element));
  QR_RETURN_IF_ERROR(ExpandMembers(&node, element));
  return Finish(&node);
}

// Steps 13 and 14.
Status Expander::ExpandMembers(Node* node, const Json& element) {
  std::vector<std::string> nests;
  for (auto it = element.begin(); it != element.end(); ++it) {
    const std::string& key = it.key();
    if (key == "@context") continue;
    const auto name = node->active->Expand(key, {.vocab = true});
    if (!name || (!IsKeyword(*name) && name->find(':') == std::string::npos)) {
      dropped_ = true;
      continue;
    }
    has_property_ |= !IsKeyword(*name);
    if (*name == "@nest") {
      nests.push_back(key);
      continue;
    }
    const Status status =
        IsKeyword(*name) ? ExpandKeyword(node, *name, *it) : ExpandMember(node, key, *name, *it);
    if (!status.ok()) return AtStep(status, key);
  }
  return ExpandNests(node, element, nests);
}

Status Expander::ExpandNests(Node* node, const Json& element,
                             const std::vector<std::string>& nests) {
  for (const std::string& key : nests) {
    const Json& value = element[key];
    const size_t count = value.is_array() ? value.size() : 1;
    // The scoped context of the name under which they are gathered holds for them.
    const ContextPtr outer = node->active;
    const TermDefinition* const definition = outer->Find(key);
    if (definition != nullptr && definition->context != nullptr) {
      QR_ASSIGN_OR_RETURN(
          node->active, contexts_.ProcessScoped(outer, *definition, {.override_protected = true}));
    }
    for (size_t i = 0; i < count; ++i) {
      const Json& nested = value.is_array() ? value[i] : value;
      bool fits = nested.is_object();
      for (auto it = nested.begin(); fits && it != nested.end(); ++it)
        fits = node->active->Expand(it.key(), {.vocab = true}) != "@value";
      if (!fits)
        return AtStep(InvalidArgument("invalid @nest value: expected an object that is not a value object"),
                      key);
      const Status status = ExpandMembers(node, nested);
      if (!status.ok()) return AtStep(status, key);
    }
    node->active = outer;
  }
  return OkStatus();
}

// Steps 13.5 to 13.14: a property.
Status Expander::ExpandMember(Node* node, const std::string& key, const std::string& expanded_key,
                              const Json& value) {
  const TermDefinition* const definition = node->active->Find(key);
  static const TermDefinition& none = *new TermDefinition();
  const TermDefinition& of_key = definition == nullptr ? none : *definition;
  QR_RETURN_IF_ERROR(Charge(expanded_key.size()));
  Json expanded;
  if (of_key.type == "@json") {
    expanded = Json{{"@value", value}, {"@type", "@json"}};
  } else if (of_key.Has(kLanguageContainer) && value.is_object()) {
    QR_ASSIGN_OR_RETURN(expanded, ExpandLanguageMap(*node, of_key, value));
  } else if ((of_key.container & (kIndexContainer | kTypeContainer | kIdContainer)) != 0 &&
             value.is_object()) {
    QR_ASSIGN_OR_RETURN(expanded, ExpandIndexMap(*node, key, of_key, value));
  } else {
    QR_ASSIGN_OR_RETURN(expanded, ExpandElement(node->active, &key, value, false));
  }
  if (expanded.is_null()) return OkStatus();
  if (of_key.Has(kListContainer) && !IsListObject(expanded))
    expanded = Json{{"@list", ToArray(std::move(expanded))}};
  if (of_key.Has(kGraphContainer) && !of_key.Has(kIdContainer) && !of_key.Has(kIndexContainer)) {
    expanded = ToArray(std::move(expanded));
    for (Json& item : expanded) item = Json{{"@graph", ToArray(std::move(item))}};
  }
  if (of_key.reverse)
    return AddReverse(&node->result["@reverse"], expanded_key, ToArray(std::move(expanded)));
  AddValues(&node->result, expanded_key, std::move(expanded));
  return OkStatus();
}

Status Expander::AddReverse(Json* map, const std::string& property, const Json& values) {
  for (const Json& value : values) {
    if (IsValueObject(value) || IsListObject(value)) {
      return InvalidArgument("invalid reverse property value: only a node can be the subject of ",
                             DescribeText(property));
    }
    AddValues(map, property, value);
  }
  return OkStatus();
}

Status Expander::CheckValueObject(const Json& result) const {
  for (auto it = result.begin(); it != result.end(); ++it) {
    const std::string& key = it.key();
    if (key != "@direction" && key != "@index" && key != "@language" && key != "@type" &&
        key != "@value") {
      return InvalidArgument("invalid value object: ", DescribeText(key), " beside @value");
    }
  }
  const bool has_language = result.contains("@language") || result.contains("@direction");
  const Json* const type = Member(result, "@type");
  if (type != nullptr && has_language)
    return InvalidArgument("invalid value object: @type beside @language or @direction");
  const Json& value = result["@value"];
  if (value.is_null() || (type != nullptr && *type == "@json")) return OkStatus();
  if (value.is_structured())
    return InvalidArgument("invalid value object value: @value is ", DescribeText(value.dump()),
                           ", which needs the @type @json");
  if (has_language && !value.is_string())
    return InvalidArgument("invalid language-tagged value: ", DescribeText(value.dump()),
                           " is not a string");
  if (type != nullptr &&
      (!type->is_string() || !IsAbsoluteIri(type->get_ref<const std::string&>()) ||
       FindForbiddenInIri(type->get_ref<const std::string&>()) != std::string::npos)) {
    return InvalidArgument("invalid typed value: @type ", DescribeText(type->dump()), " is not an IRI");
  }
  return OkStatus();
}

// Steps 15 to 20.
StatusOr<Json> Expander::Finish(Node* node) {
  Json& result = node->result;
  if (result.contains("@value")) {
    QR_RETURN_IF_ERROR(CheckValueObject(result));
    const Json* const type = Member(result, "@type");
    if (result["@value"].is_null() && !(type != nullptr && *type == "@json")) return Json();
  } else if (result.contains("@type")) {
    result["@type"] = ToArray(std::move(result["@type"]));
  } else if (result.contains("@list") || result.contains("@set")) {
    if (result.size() > (result.contains("@index") ? 2u : 1u))
      return InvalidArgument(
          "invalid set or list object: only @index may stand beside @list or @set");
    if (result.contains("@set")) return Json(std::move(result["@set"]));
  }
  if (result.size() == 1 && result.contains("@language")) return Json();
  if (node->property == nullptr || *node->property == "@graph") {
    // What says nothing of its own.
    if (result.empty() || result.contains("@value") || result.contains("@list")) return Json();
    if (result.size() == 1 && result.contains("@id")) return Json();
  }
  return std::move(result);
}

// Section 5.3.
Json Expander::ExpandValue(const Context& active, const std::string& property,
                           const Json& value) const {
  const TermDefinition* const definition = active.Find(property);
  const std::string type = definition == nullptr ? "" : definition->type;
  if (value.is_string() && (type == "@id" || type == "@vocab")) {
    const auto iri = active.Expand(value.get_ref<const std::string&>(),
                                   {.document_relative = true, .vocab = type == "@vocab"});
    return Json{{"@id", iri ? Json(*iri) : Json()}};
  }
  Json result{{"@value", value}};
  if (!type.empty() && type != "@id" && type != "@vocab" && type != "@none") {
    result["@type"] = type;
  } else if (value.is_string()) {
    const std::string& language =
        definition != nullptr && definition->language ? *definition->language : active.language;
    const std::string& direction =
        definition != nullptr && definition->direction ? *definition->direction : active.direction;
    if (!language.empty()) result["@language"] = language;
    if (!direction.empty()) result["@direction"] = direction;
  }
  return result;
}

}  // namespace quadraft::rdf::jsonld
