// Create Term Definition (JSON-LD 1.1 API, section 4.2).
#include <algorithm>

#include "core/rdf/iri.h"
#include "core/rdf/jsonld/context_building.h"
#include "core/rdf/reader_base.h"

namespace quadraft::rdf::jsonld {
namespace {

std::string Name(const std::string& term) { return DescribeText(term); }

// ':' is what makes an IRI of a term; at the start or end it does not.
bool LooksLikeIri(std::string_view term) {
  const size_t colon = term.find(':', 1);
  return (colon != std::string_view::npos && colon + 1 < term.size()) ||
         term.find('/') != std::string_view::npos;
}

bool MayEndPrefix(const std::string& iri) {
  return !iri.empty() && std::string_view(":/?#[]@").find(iri.back()) != std::string_view::npos;
}

uint8_t ContainerOf(const Json& value) {
  constexpr std::pair<const char*, Container> kNames[] = {
      {"@graph", kGraphContainer},       {"@id", kIdContainer},     {"@index", kIndexContainer},
      {"@language", kLanguageContainer}, {"@list", kListContainer}, {"@set", kSetContainer},
      {"@type", kTypeContainer}};
  for (const auto& [name, container] : kNames) {
    if (value == name) return container;
  }
  return kNoContainer;
}

// Which of them may stand together (step 19.1).
bool FitTogether(uint8_t containers) {
  const uint8_t without_set = containers & ~kSetContainer;
  if ((without_set & (without_set - 1)) == 0)
    return without_set != kListContainer || containers == kListContainer;
  return without_set == (kGraphContainer | kIdContainer) ||
         without_set == (kGraphContainer | kIndexContainer);
}

}  // namespace

StatusOr<std::optional<std::string>> ContextProcessor::ExpandWhileBuilding(Building* building,
                                                                           std::string_view value,
                                                                           ExpandFlags flags) {
  if (IsKeyword(value)) return std::optional<std::string>(value);
  const auto define = [&](std::string_view term) -> Status {
    const auto known = building->defined.find(term);
    if (!building->local.contains(std::string(term)) ||
        (known != building->defined.end() && known->second))
      return OkStatus();
    return Define(building, std::string(term));
  };
  if (LooksLikeKeyword(value)) return std::optional<std::string>();
  QR_RETURN_IF_ERROR(define(value));
  const size_t colon = value.find(':', 1);
  if (colon != std::string_view::npos && value.substr(0, colon) != "_" &&
      !value.substr(colon + 1).starts_with("//")) {
    QR_RETURN_IF_ERROR(define(value.substr(0, colon)));
  }
  return building->result->Expand(value, flags);
}

Status ContextProcessor::Define(Building* building, const std::string& term) {
  const auto [state, is_new] = building->defined.emplace(term, false);
  if (!is_new)
    return state->second ? OkStatus()
                         : InvalidArgument("cyclic IRI mapping: the term ", Name(term),
                                           " is defined by itself");
  if (term.empty()) return InvalidArgument("invalid term definition: a term without a name");
  if (building->depth >= kTermChainMax) {
    return ResourceExhausted("more than ", kTermChainMax,
                             " terms depend on each other in a chain, ending with ", Name(term));
  }
  QR_RETURN_IF_ERROR(Charge(1));
  const Json& value = building->local[term];
  if (term == "@type") {
    const bool known =
        value.is_object() && !value.empty() &&
        std::all_of(value.items().begin(), value.items().end(), [](const auto& item) {
          return (item.key() == "@container" && item.value() == "@set") ||
                 item.key() == "@protected";
        });
    if (!known)
      return InvalidArgument(
          "keyword redefinition: @type may have \"@container\": \"@set\" and @protected only");
  } else if (IsKeyword(term)) {
    return InvalidArgument("keyword redefinition: ", term);
  } else if (LooksLikeKeyword(term)) {
    building->defined[term] = true;
    return OkStatus();
  }
  if (!value.is_null() && !value.is_string() && !value.is_object()) {
    return InvalidArgument("invalid term definition: ", Name(term), " is ",
                           DescribeText(value.dump()), ", expected an IRI, an object or null");
  }
  std::shared_ptr<const TermDefinition> previous;
  if (const auto found = building->result->terms.find(term);
      found != building->result->terms.end()) {
    previous = std::move(found->second);
    building->result->terms.erase(found);
  }
  auto definition = std::make_shared<TermDefinition>();
  definition->is_protected = building->is_protected;
  const Json short_form = value.is_object() ? Json() : Json{{"@id", value}};
  const Json& whole =
      value.is_object() ? value : short_form;  // What stands in `value` is kept by reference.
  bool ignored = false;
  ++building->depth;
  Status status = DefineIri(building, term, whole, value.is_string(), definition.get(), &ignored);
  if (status.ok() && !ignored && !definition->reverse)
    status = DefineDetails(building, term, whole, definition.get());
  --building->depth;
  QR_RETURN_IF_ERROR(status);
  building->defined[term] = true;
  if (ignored) return OkStatus();
  if (!building->scope.override_protected && previous != nullptr && previous->is_protected) {
    if (!definition->EqualButForProtection(*previous)) {
      return InvalidArgument("protected term redefinition: ", Name(term),
                             " is protected by an outer context");
    }
    definition->is_protected = true;
  }
  // A prefix may itself begin with a prefix, and so on: IRIs grow from term to term.
  const size_t bytes = definition->iri.value_or("").size() + definition->type.size();
  QR_RETURN_IF_ERROR(Charge(bytes / kContextBytesPerTerm));
  if (definition->iri) definition->iri->shrink_to_fit();
  building->result->terms[term] = std::move(definition);
  return OkStatus();
}

Status ContextProcessor::DefineIri(Building* building, const std::string& term, const Json& value,
                                   bool simple, TermDefinition* definition, bool* ignored) {
  if (const Json* const is_protected = Member(value, "@protected")) {
    if (!is_protected->is_boolean())
      return InvalidArgument("invalid @protected value: expected true or false, of the term ",
                             Name(term));
    definition->is_protected = is_protected->get<bool>();
  }
  if (const Json* const type = Member(value, "@type")) {
    if (!type->is_string())
      return InvalidArgument("invalid type mapping: of the term ", Name(term), ", expected an IRI");
    QR_ASSIGN_OR_RETURN(
        const auto iri,
        ExpandWhileBuilding(building, type->get_ref<const std::string&>(), {.vocab = true}));
    if (!iri || (*iri != "@id" && *iri != "@json" && *iri != "@none" && *iri != "@vocab" &&
                 !IsAbsoluteIri(*iri))) {
      return InvalidArgument("invalid type mapping: of the term ", Name(term), ": ",
                             DescribeText(type->dump()));
    }
    definition->type = *iri;
  }
  if (value.contains("@reverse")) return DefineReverse(building, value, definition, ignored);
  const Json* const id = Member(value, "@id");
  if (id != nullptr && id->is_null()) return OkStatus();
  if (id != nullptr && *id != term) {
    if (!id->is_string())
      return InvalidArgument("invalid IRI mapping: @id of the term ", Name(term), " is ",
                             DescribeText(id->dump()));
    const std::string& text = id->get_ref<const std::string&>();
    *ignored = !IsKeyword(text) && LooksLikeKeyword(text);
    return *ignored ? OkStatus() : DefineAsId(building, term, text, simple, definition);
  }
  return DefineByItsName(building, term, definition);
}

Status ContextProcessor::DefineAsId(Building* building, const std::string& term, const std::string& id, bool simple,
                                    TermDefinition* definition) {
  QR_ASSIGN_OR_RETURN(definition->iri, ExpandWhileBuilding(building, id, {.vocab = true}));
  const auto& iri = definition->iri;
  if (!iri || (!IsKeyword(*iri) && !IsAbsoluteIri(*iri) && !IsBlankId(*iri))) {
    return InvalidArgument("invalid IRI mapping: ", DescribeText(id), " of the term ", Name(term), " is not an IRI");
  }
  if (*iri == "@context") return InvalidArgument("invalid keyword alias: ", Name(term), " for @context");
  if (LooksLikeIri(term)) {
    building->defined[term] = true;
    QR_ASSIGN_OR_RETURN(const auto itself, ExpandWhileBuilding(building, term, {.vocab = true}));
    if (itself != iri)
      return InvalidArgument("invalid IRI mapping: the term ", Name(term), " is an IRI and mapped to another one, <", *iri, ">");
  }
  definition->prefix =
      simple && term.find_first_of(":/") == std::string::npos && (MayEndPrefix(*iri) || IsBlankId(*iri));
  return OkStatus();
}

Status ContextProcessor::DefineByItsName(Building* building, const std::string& term, TermDefinition* definition) {
  if (const size_t colon = term.find(':', 1); colon != std::string::npos) {
    // Any term may be the prefix here, also one that is none elsewhere.
    const std::string prefix = term.substr(0, colon);
    const auto known = building->defined.find(prefix);
    if (building->local.contains(prefix) && (known == building->defined.end() || !known->second))
      QR_RETURN_IF_ERROR(Define(building, prefix));
    const TermDefinition* const of_prefix = building->result->Find(prefix);
    definition->iri = of_prefix != nullptr && of_prefix->iri
                          ? StrCat(*of_prefix->iri, term.substr(colon + 1))
                          : term;
  } else if (term.find('/') != std::string::npos) {
    definition->iri = building->result->Expand(term, {.vocab = true});
  } else if (term == "@type") {
    definition->iri = term;
  } else if (building->result->vocab) {
    definition->iri = StrCat(*building->result->vocab, term);
  }
  if (definition->iri && (IsKeyword(*definition->iri) || IsAbsoluteIri(*definition->iri) ||
                          IsBlankId(*definition->iri)))
    return OkStatus();
  return InvalidArgument("invalid IRI mapping: the term ", Name(term),
                         " has no @id, and there is no @vocab");
}

Status ContextProcessor::DefineReverse(Building* building, const Json& value,
                                       TermDefinition* definition, bool* ignored) {
  const Json& reverse = value["@reverse"];
  if (value.contains("@id") || value.contains("@nest"))
    return InvalidArgument("invalid reverse property: @reverse beside @id or @nest");
  if (!reverse.is_string())
    return InvalidArgument("invalid IRI mapping: @reverse is ", DescribeText(reverse.dump()),
                           ", expected an IRI");
  const std::string& text = reverse.get_ref<const std::string&>();
  *ignored = LooksLikeKeyword(text);
  if (*ignored) return OkStatus();
  QR_ASSIGN_OR_RETURN(definition->iri, ExpandWhileBuilding(building, text, {.vocab = true}));
  if (!definition->iri || (!IsAbsoluteIri(*definition->iri) && !IsBlankId(*definition->iri))) {
    return InvalidArgument("invalid IRI mapping: @reverse ", DescribeText(text), " is not an IRI");
  }
  if (const Json* const container = Member(value, "@container");
      container != nullptr && !container->is_null()) {
    definition->container = ContainerOf(*container);
    if (definition->container != kSetContainer && definition->container != kIndexContainer) {
      return InvalidArgument("invalid reverse property: its @container may be @set or @index, not ",
                             DescribeText(container->dump()));
    }
  }
  definition->reverse = true;
  return OkStatus();
}

Status ContextProcessor::DefineContainer(const std::string& term, const Json& value,
                                         TermDefinition* definition) {
  const Json& container = value["@container"];
  const size_t count = container.is_array() ? container.size() : 1;
  for (size_t i = 0; i < count; ++i) {
    const uint8_t one = ContainerOf(container.is_array() ? container[i] : container);
    if (one == kNoContainer) {
      return InvalidArgument("invalid container mapping: of the term ", Name(term), ": ",
                             DescribeText(container.dump()));
    }
    definition->container |= one;
  }
  if (count == 0 || !FitTogether(definition->container)) {
    return InvalidArgument("invalid container mapping: of the term ", Name(term), ": ",
                           DescribeText(container.dump()), " do not go together");
  }
  if (!definition->Has(kTypeContainer)) return OkStatus();
  if (definition->type.empty()) definition->type = "@id";
  if (definition->type == "@id" || definition->type == "@vocab") return OkStatus();
  return InvalidArgument("invalid type mapping: the term ", Name(term),
                         " is a map by @type: its @type may be @id or @vocab");
}

Status ContextProcessor::DefineDetails(Building* building, const std::string& term,
                                       const Json& value, TermDefinition* definition) {
  if (value.contains("@container")) QR_RETURN_IF_ERROR(DefineContainer(term, value, definition));
  if (const Json* const index = Member(value, "@index")) {
    if (!definition->Has(kIndexContainer) || !index->is_string()) {
      return InvalidArgument("invalid term definition: @index of ", Name(term),
                             " needs a property, and \"@container\": \"@index\" beside it");
    }
    QR_ASSIGN_OR_RETURN(
        const auto iri,
        ExpandWhileBuilding(building, index->get_ref<const std::string&>(), {.vocab = true}));
    if (!iri || !IsAbsoluteIri(*iri))
      return InvalidArgument("invalid term definition: @index of ", Name(term), " is not an IRI");
    definition->index = index->get<std::string>();
  }
  if (const Json* const context = Member(value, "@context")) {
    const auto checked =
        ProcessNested(building->result, *context, building->base,
                      {.override_protected = true, .validate = false}, building->remotes);
    if (!checked.ok())
      return Annotate(checked.status(), StrCat("invalid scoped context: of the term ", Name(term)));
    definition->context = context;
    definition->context_base = building->base;
  }
  if (const Json* const language = Member(value, "@language");
      language != nullptr && !value.contains("@type")) {
    if (!language->is_null() && !language->is_string())
      return InvalidArgument("invalid language mapping: of the term ", Name(term));
    definition->language = language->is_null() ? "" : language->get<std::string>();
  }
  if (const Json* const direction = Member(value, "@direction");
      direction != nullptr && !value.contains("@type")) {
    if (!direction->is_null() && *direction != "ltr" && *direction != "rtl") {
      return InvalidArgument("invalid base direction: of the term ", Name(term),
                             ", expected \"ltr\", \"rtl\" or null");
    }
    definition->direction = direction->is_null() ? "" : direction->get<std::string>();
  }
  if (const Json* const nest = Member(value, "@nest")) {
    if (!nest->is_string() ||
        (IsKeyword(nest->get_ref<const std::string&>()) && *nest != "@nest")) {
      return InvalidArgument("invalid @nest value: of the term ", Name(term), ": ",
                             DescribeText(nest->dump()));
    }
    definition->nest = nest->get<std::string>();
  }
  if (const Json* const prefix = Member(value, "@prefix")) {
    if (term.find_first_of(":/") != std::string::npos)
      return InvalidArgument("invalid term definition: @prefix of the IRI ", Name(term));
    if (!prefix->is_boolean())
      return InvalidArgument("invalid @prefix value: of the term ", Name(term),
                             ", expected true or false");
    definition->prefix = prefix->get<bool>();
    if (definition->prefix && definition->iri && IsKeyword(*definition->iri)) {
      return InvalidArgument("invalid term definition: the keyword alias ", Name(term),
                             " as a prefix");
    }
  }
  for (auto it = value.begin(); it != value.end(); ++it) {
    const std::string& key = it.key();
    if (key != "@id" && key != "@reverse" && key != "@container" && key != "@context" &&
        key != "@direction" && key != "@index" && key != "@language" && key != "@nest" &&
        key != "@prefix" && key != "@protected" && key != "@type") {
      return InvalidArgument("invalid term definition: ", Name(term), " has ", DescribeText(key));
    }
  }
  return OkStatus();
}

}  // namespace quadraft::rdf::jsonld
