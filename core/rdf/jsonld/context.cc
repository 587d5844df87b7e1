#include "core/rdf/jsonld/context.h"

#include <algorithm>
#include <tuple>

#include "core/rdf/chars.h"
#include "core/rdf/iri.h"
#include "core/rdf/jsonld/context_building.h"
#include "core/rdf/reader_base.h"

namespace quadraft::rdf::jsonld {
namespace {

constexpr size_t kRememberedContextsMax = 64;

constexpr std::string_view kKeywords[] = {
    "@base",     "@container", "@context",   "@default",   "@direction",  "@embed",
    "@explicit", "@graph",     "@id",        "@import",    "@included",   "@index",
    "@json",     "@language",  "@list",      "@nest",      "@none",       "@omitDefault",
    "@prefix",   "@preserve",  "@propagate", "@protected", "@requireAll", "@reverse",
    "@set",      "@type",      "@value",     "@version",   "@vocab"};

}  // namespace

bool IsKeyword(std::string_view text) {
  return text.starts_with('@') &&
         std::find(std::begin(kKeywords), std::end(kKeywords), text) != std::end(kKeywords);
}

bool LooksLikeKeyword(std::string_view text) {
  return text.size() > 1 && text[0] == '@' &&
         std::all_of(text.begin() + 1, text.end(), IsAsciiLetter);
}

bool TermDefinition::EqualButForProtection(const TermDefinition& other) const {
  const auto parts = [](const TermDefinition& t) {
    return std::tie(t.iri, t.type, t.language, t.direction, t.index, t.nest, t.container, t.prefix,
                    t.reverse);
  };
  if (parts(*this) != parts(other) || (context == nullptr) != (other.context == nullptr))
    return false;
  return context == nullptr || *context == *other.context;
}

const TermDefinition* Context::Find(std::string_view term) const {
  const auto found = terms.find(term);
  return found == terms.end() ? nullptr : found->second.get();
}

bool Context::HasProtectedTerms() const {
  return std::any_of(terms.begin(), terms.end(),
                     [](const auto& term) { return term.second->is_protected; });
}

std::optional<std::string> Context::Expand(std::string_view value, ExpandFlags flags) const {
  if (IsKeyword(value)) return std::string(value);
  if (LooksLikeKeyword(value)) return std::nullopt;
  const TermDefinition* const definition = Find(value);
  if (definition != nullptr && definition->iri && IsKeyword(*definition->iri))
    return definition->iri;
  if (flags.vocab && definition != nullptr) return definition->iri;
  const size_t colon = value.find(':', 1);
  if (colon != std::string_view::npos) {
    const std::string_view prefix = value.substr(0, colon), suffix = value.substr(colon + 1);
    if (prefix == "_" || suffix.starts_with("//")) return std::string(value);
    const TermDefinition* const of_prefix = Find(prefix);
    if (of_prefix != nullptr && of_prefix->iri && of_prefix->prefix)
      return StrCat(*of_prefix->iri, suffix);
    if (IsAbsoluteIri(value)) return std::string(value);
  }
  if (flags.vocab && vocab) return StrCat(*vocab, value);
  if (flags.document_relative && base) return ResolveIri(*base, value);
  return std::string(value);
}

ContextPtr ContextProcessor::Initial() const {
  auto context = std::make_shared<Context>();
  context->base = base_;
  return context;
}

Status ContextProcessor::Charge(size_t terms) {
  if (!interrupt_.Step(terms * kContextBytesPerTerm)) return interrupt_.status();
  terms_ += terms;
  if (terms_ <= kContextTermsMax) return OkStatus();
  return ResourceExhausted("the document's contexts define more than ", kContextTermsMax,
                           " terms, counted in every scope where they apply: use fewer, larger contexts");
}

// What a copy of the context costs, in terms.
size_t ContextProcessor::WeightOf(const Context& context) {
  const size_t bytes = context.base.value_or("").size() + context.vocab.value_or("").size();
  return 1 + context.terms.size() + bytes / kContextBytesPerTerm;
}

StatusOr<ContextPtr> ContextProcessor::Process(const ContextPtr& active, const Json& local,
                                               const std::string& base, Scope scope) {
  return ProcessNested(active, local, base, scope, {});
}

StatusOr<ContextPtr> ContextProcessor::ProcessScoped(const ContextPtr& active,
                                                     const TermDefinition& definition,
                                                     Scope scope) {
  for (const Remembered& row : remembered_) {
    if (row.active == active && row.local == definition.context &&
        row.override_protected == scope.override_protected && row.propagate == scope.propagate) {
      return row.made;
    }
  }
  QR_ASSIGN_OR_RETURN(ContextPtr made,
                      Process(active, *definition.context, definition.context_base, scope));
  if (remembered_.size() == kRememberedContextsMax) remembered_.pop_back();
  remembered_.push_front(
      {active, made, definition.context, scope.override_protected, scope.propagate});
  return made;
}

StatusOr<ContextPtr> ContextProcessor::ProcessNested(const ContextPtr& active, const Json& local,
                                                     const std::string& base, Scope scope,
                                                     const Remotes& remotes) {
  if (const Json* const propagate = local.is_object() ? Member(local, "@propagate") : nullptr) {
    if (!propagate->is_boolean())
      return InvalidArgument("invalid @propagate value: expected true or false");
    scope.propagate = propagate->get<bool>();
  }
  auto result = std::make_shared<Context>(*active);
  QR_RETURN_IF_ERROR(Charge(WeightOf(*result)));
  if (!scope.propagate && result->previous == nullptr) result->previous = active;
  const size_t count = local.is_array() ? local.size() : 1;
  for (size_t i = 0; i < count; ++i) {
    const Json& item = local.is_array() ? local[i] : local;
    if (item.is_null()) {
      if (!scope.override_protected && result->HasProtectedTerms()) {
        return InvalidArgument(
            "invalid context nullification: null would take away protected terms");
      }
      auto fresh = std::make_shared<Context>(*Initial());
      if (!scope.propagate) fresh->previous = result->previous;
      result = std::move(fresh);
    } else if (item.is_string()) {
      QR_ASSIGN_OR_RETURN(
          result, ProcessRemote(std::move(result), item.get_ref<const std::string&>(), base, scope,
                                remotes));
    } else if (item.is_object()) {
      const Json* definition = &item;
      if (item.contains("@import")) {
        QR_ASSIGN_OR_RETURN(definition, Import(item, base));
      }
      Building building{result, *definition, base, scope, remotes};
      QR_RETURN_IF_ERROR(ProcessDefinition(&building));
    } else {
      return InvalidArgument("invalid local context: expected an object, an IRI or null, found ",
                             DescribeText(item.dump()));
    }
  }
  return ContextPtr(std::move(result));
}

StatusOr<std::shared_ptr<Context>> ContextProcessor::ProcessRemote(std::shared_ptr<Context> result,
                                                                   const std::string& reference,
                                                                   const std::string& base,
                                                                   Scope scope,
                                                                   const Remotes& remotes) {
  const std::string iri = ResolveIri(base, reference);
  if (!scope.validate && std::find(remotes.begin(), remotes.end(), iri) != remotes.end())
    return result;
  if (remotes.size() >= kRemoteContextsMax) {
    return InvalidArgument("context overflow: more than ", kRemoteContextsMax,
                           " contexts load each other in a chain, ending with ", iri);
  }
  QR_ASSIGN_OR_RETURN(const Json* loaded, Load(iri));
  Remotes further = remotes;
  further.push_back(iri);
  QR_ASSIGN_OR_RETURN(const ContextPtr processed,
                      ProcessNested(result, *loaded, iri, {.validate = scope.validate}, further));
  return std::make_shared<Context>(*processed);
}

StatusOr<const Json*> ContextProcessor::Load(const std::string& iri) {
  auto found = loaded_.find(iri);
  if (found == loaded_.end()) {
    if (source_ == nullptr) {
      return InvalidArgument(
          "loading remote context failed: ", iri,
          " is not among the contexts that this reader was given, and nothing is "
          "fetched; write the context into the document, or name its file (quadraft load --context "
          "IRI=FILE)");
    }
    const auto text = source_->Load(iri);
    if (!text.ok()) return Annotate(text.status(), "loading remote context failed");
    auto document = ParseJson(*text);
    if (!document.ok())
      return Annotate(document.status(), StrCat("loading remote context failed: ", iri));
    found = loaded_.emplace(iri, *std::move(document)).first;
  }
  const Json* const context =
      found->second.is_object() ? Member(found->second, "@context") : nullptr;
  if (context == nullptr)
    return InvalidArgument("invalid remote context: ", iri, " is not an object with an @context");
  return context;
}

StatusOr<const Json*> ContextProcessor::Import(const Json& context, const std::string& base) {
  const Json& reference = context["@import"];
  if (!reference.is_string()) return InvalidArgument("invalid @import value: expected an IRI");
  const std::string iri = ResolveIri(base, reference.get_ref<const std::string&>());
  QR_ASSIGN_OR_RETURN(const Json* imported, Load(iri));
  if (!imported->is_object())
    return InvalidArgument("invalid remote context: the @context of ", iri,
                           ", which is imported, is not an object");
  if (imported->contains("@import"))
    return InvalidArgument("invalid context entry: ", iri,
                           ", which is imported, has an @import itself");
  QR_RETURN_IF_ERROR(Charge(imported->size()));
  Json merged = *imported;
  merged.update(context);
  merged.erase("@import");
  return &merged_.emplace_back(std::move(merged));
}

Status ContextProcessor::ProcessDefinition(Building* building) {
  QR_RETURN_IF_ERROR(SetDefaults(building));
  for (auto it = building->local.begin(); it != building->local.end(); ++it) {
    const std::string& key = it.key();
    if (key == "@base" || key == "@direction" || key == "@import" || key == "@language" ||
        key == "@propagate" || key == "@protected" || key == "@version" || key == "@vocab") {
      continue;
    }
    QR_RETURN_IF_ERROR(Define(building, key));
  }
  return OkStatus();
}

Status ContextProcessor::SetDefaults(Building* building) {
  const Json& local = building->local;
  Context& result = *building->result;
  if (const Json* const version = Member(local, "@version");
      version != nullptr && *version != 1.1) {
    return InvalidArgument("invalid @version value: expected 1.1, found ",
                           DescribeText(version->dump()));
  }
  if (const Json* const base = Member(local, "@base");
      base != nullptr && building->remotes.empty()) {
    if (base->is_null()) {
      result.base = std::nullopt;
    } else {
      const std::string text = base->is_string() ? ResolveIri(result.base.value_or(""),
                                                              base->get_ref<const std::string&>())
                                                 : "";
      if (!IsAbsoluteIri(text))
        return InvalidArgument("invalid base IRI: ", DescribeText(base->dump()));
      result.base = text;
    }
  }
  if (const Json* const vocab = Member(local, "@vocab")) {
    if (vocab->is_null()) {
      result.vocab = std::nullopt;
    } else {
      const auto iri = vocab->is_string()
                           ? result.Expand(vocab->get_ref<const std::string&>(),
                                           {.document_relative = true, .vocab = true})
                           : std::nullopt;
      if (!iri || (!IsAbsoluteIri(*iri) && !IsBlankId(*iri)))
        return InvalidArgument("invalid vocab mapping: ", DescribeText(vocab->dump()));
      result.vocab = iri;
    }
  }
  if (const Json* const language = Member(local, "@language")) {
    if (!language->is_null() && !language->is_string())
      return InvalidArgument("invalid default language: ", DescribeText(language->dump()));
    result.language = language->is_null() ? "" : language->get<std::string>();
  }
  if (const Json* const direction = Member(local, "@direction")) {
    if (!direction->is_null() && *direction != "ltr" && *direction != "rtl") {
      return InvalidArgument("invalid base direction: expected \"ltr\", \"rtl\" or null, found ",
                             DescribeText(direction->dump()));
    }
    result.direction = direction->is_null() ? "" : direction->get<std::string>();
  }
  if (const Json* const is_protected = Member(local, "@protected")) {
    if (!is_protected->is_boolean())
      return InvalidArgument("invalid @protected value: expected true or false");
    building->is_protected = is_protected->get<bool>();
  }
  if (const Json* const propagate = Member(local, "@propagate");
      propagate != nullptr && !propagate->is_boolean()) {
    return InvalidArgument("invalid @propagate value: expected true or false");
  }
  // Relative ones grow from item to item.
  return Charge(WeightOf(result) - result.terms.size());
}

}  // namespace quadraft::rdf::jsonld
