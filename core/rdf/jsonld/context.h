// What the terms of a JSON-LD document mean at one place of it: the active context (JSON-LD 1.1
// API, sections 4 and 5).
//
//   ContextProcessor contexts(options);
//   QR_ASSIGN_OR_RETURN(ContextPtr inner, contexts.Process(outer, element["@context"], base, {}));
//   inner->Expand("foaf:name", {.vocab = true})   -> "http://xmlns.com/foaf/0.1/name"
//
// A context never changes once made; those that hold at several places are shared. Errors begin
// with the code that the specification gives them ("invalid term definition: ...").
#ifndef QUADRAFT_CORE_RDF_JSONLD_CONTEXT_H_
#define QUADRAFT_CORE_RDF_JSONLD_CONTEXT_H_

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/rdf/jsonld/json.h"
#include "core/rdf/syntax.h"

namespace quadraft::rdf::jsonld {

inline constexpr size_t kRemoteContextsMax =
    32;                                       // Loaded one through the other ("context overflow").
inline constexpr size_t kTermChainMax = 256;  // Terms defined each by the next.
inline constexpr size_t kContextBytesPerTerm = 16;  // So many bytes of an IRI count as a term.
inline constexpr size_t kContextTermsMax =
    16u << 20;  // Defined or taken over from an outer context, over a whole document.

enum Container : uint8_t {
  kNoContainer = 0,
  kGraphContainer = 1,
  kIdContainer = 2,
  kIndexContainer = 4,
  kLanguageContainer = 8,
  kListContainer = 16,
  kSetContainer = 32,
  kTypeContainer = 64,
};

struct TermDefinition {
  std::optional<std::string> iri;  // None: the term is left out.
  std::string type;                // Empty: none.
  std::optional<std::string> language,
      direction;            // None: the context's default holds; empty: neither.
  std::string index, nest;  // The property of @index; the name of @nest.
  const Json* context =
      nullptr;  // Of its values (a scoped context), which relative IRIs in it start from...
  std::string context_base;  // ... here.
  uint8_t container = kNoContainer;
  bool prefix = false;
  bool is_protected = false;
  bool reverse = false;

  bool Has(Container wanted) const { return (container & wanted) != 0; }
  bool EqualButForProtection(const TermDefinition& other) const;
};

struct ExpandFlags {
  bool document_relative = false;
  bool vocab = false;
};

struct Context {
  std::map<std::string, std::shared_ptr<const TermDefinition>, std::less<>> terms;
  std::optional<std::string> base;
  std::optional<std::string> vocab;
  std::string language, direction;          // Empty: none.
  std::shared_ptr<const Context> previous;  // To go back to where this one does not propagate.

  const TermDefinition* Find(std::string_view term) const;
  // IRI expansion (section 5.2) without a local context. None: to be left out.
  std::optional<std::string> Expand(std::string_view value, ExpandFlags flags) const;
  bool HasProtectedTerms() const;
};
using ContextPtr = std::shared_ptr<const Context>;

bool IsKeyword(std::string_view text);
bool LooksLikeKeyword(std::string_view text);  // '@' and letters: kept free for later versions.
inline bool IsBlankId(std::string_view text) { return text.starts_with("_:"); }

class ContextProcessor {
 public:
  // `source` may be null: then no context is remote. It must outlive this.
  ContextProcessor(const ContextSource* source, std::string base)
      : source_(source), base_(std::move(base)) {}

  ContextPtr Initial() const;

  struct Scope {
    bool override_protected = false;
    bool propagate = true;
    bool validate = true;  // False while scoped contexts are only looked at for errors.
  };
  // Context processing (section 4.1). `local` must outlive all contexts.
  StatusOr<ContextPtr> Process(const ContextPtr& active, const Json& local, const std::string& base,
                               Scope scope);
  // The scoped context of `definition`, which has one. What was made last is remembered: documents
  // use the same ones over and over.
  StatusOr<ContextPtr> ProcessScoped(const ContextPtr& active, const TermDefinition& definition,
                                     Scope scope);
  InterruptCheck& interrupt() { return interrupt_; }

 private:
  struct Building;  // One local context on its way.
  using Remotes = std::vector<std::string>;

  StatusOr<ContextPtr> ProcessNested(const ContextPtr& active, const Json& local,
                                     const std::string& base, Scope scope, const Remotes& remotes);
  StatusOr<std::shared_ptr<Context>> ProcessRemote(std::shared_ptr<Context> result,
                                                   const std::string& reference,
                                                   const std::string& base, Scope scope,
                                                   const Remotes& remotes);
  StatusOr<const Json*> Load(const std::string& iri);  // Its @context.
  StatusOr<const Json*> Import(const Json& context, const std::string& base);
  Status ProcessDefinition(Building* building);
  Status SetDefaults(Building* building);
  Status Charge(size_t terms);
  static size_t WeightOf(const Context& context);

  // term_definition.cc: section 4.2.
  Status Define(Building* building, const std::string& term);
  Status DefineIri(Building* building, const std::string& term, const Json& value, bool simple,
                   TermDefinition* definition, bool* ignored);
  // By its @id, which is not the term itself; and when it has none.
  Status DefineAsId(Building* building, const std::string& term, const std::string& id, bool simple, TermDefinition* definition);
  Status DefineByItsName(Building* building, const std::string& term, TermDefinition* definition);
  Status DefineReverse(Building* building, const Json& value, TermDefinition* definition,
                       bool* ignored);
  Status DefineContainer(const std::string& term, const Json& value, TermDefinition* definition);
  Status DefineDetails(Building* building, const std::string& term, const Json& value,
                       TermDefinition* definition);
  // IRI expansion while `building` is under way: defines first what the value names.
  StatusOr<std::optional<std::string>> ExpandWhileBuilding(Building* building,
                                                           std::string_view value,
                                                           ExpandFlags flags);

  const ContextSource* const source_;
  const std::string base_;
  std::map<std::string, Json> loaded_;
  std::deque<Json> merged_;  // Contexts with what they @import.
  size_t terms_ = 0;         // Against kContextTermsMax.

  struct Remembered {
    ContextPtr active, made;
    const Json* local;
    bool override_protected, propagate;
  };
  std::deque<Remembered> remembered_;
  InterruptCheck interrupt_;
};

}  // namespace quadraft::rdf::jsonld

#endif  // QUADRAFT_CORE_RDF_JSONLD_CONTEXT_H_
