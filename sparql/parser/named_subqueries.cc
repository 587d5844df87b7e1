// Blazegraph's named subqueries: WITH { SELECT ... } AS %name WHERE { INCLUDE %name }.
//
// Each INCLUDE reads the text of its definition again, so the planner sees an ordinary subquery. If
// the copies could give different rows, a procedure evaluates the definition once for all of them.
#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "sparql/algebra/procedure_call.h"
#include "sparql/parser/parser_impl.h"

namespace quadraft::sparql {
namespace {

// Definitions that include each other twice would double the text with each of them. All copies
// may have so many bytes, and so many times the length of the text.
constexpr size_t kIncludedBytesMax = 1u << 20, kIncludedBytesPerTextByteMax = 4;
constexpr size_t kNamedSubqueriesMax = 64;

// A subquery with one of these words may give other rows when it is evaluated again.
constexpr std::string_view kVaryingWords[] = {
    "BNODE", "GROUP_CONCAT", "LIMIT", "OFFSET", "RAND", "REDUCED", "SAMPLE", "STRUUID", "UUID"};

bool IsSubqueryName(const Token& token) {
  return token.kind == TokenKind::kWord && token.text.starts_with('%');
}

}  // namespace

StatusOr<PatternPtr> Parser::ParseOutermostWhere(bool needs_keyword) {
  while (AtWord("WITH")) QR_RETURN_IF_ERROR(ParseSubqueryDefinition());
  if (needs_keyword && !AtWord("WHERE")) return Unexpected("WHERE");
  if (subqueries_.empty()) return ParseWhere();
  QR_ASSIGN_OR_RETURN(PatternPtr where, ParseWhere());
  // A definition is wrapped around those that include it, because it must run before them.
  for (size_t i = read_subqueries_.size(); i-- > 0;) {
    const std::string name = read_subqueries_[i];
    const NamedSubquery& subquery = subqueries_.at(name);
    if (!subquery.is_in_context && !(subquery.varies && subquery.inclusions > 1)) continue;
    QR_ASSIGN_OR_RETURN(where, EvaluateOnce(name, std::move(where)));
  }
  // A definition that nothing includes is only checked.
  std::map<std::string, Var> names = std::exchange(names_, {});
  for (const auto& [name, subquery] : subqueries_) {
    if (subquery.inclusions == 0) QR_RETURN_IF_ERROR(ReadNamedSubquery(name, 0).status());
  }
  names_ = std::move(names);
  subqueries_.clear();
  read_subqueries_.clear();
  return where;
}

Status Parser::ParseSubqueryDefinition() {
  QR_RETURN_IF_ERROR(AllowExtension("a named subquery", "write { SELECT ... } where it is used"));
  Advance();
  NamedSubquery subquery{.begin = token_.begin};
  QR_RETURN_IF_ERROR(ExpectPunctuation("{"));
  if (!AtWord("SELECT")) return Unexpected("SELECT after WITH {");
  for (size_t open = 1; open > 0; Advance()) {
    if (token_.kind == TokenKind::kEnd || token_.kind == TokenKind::kError)
      return Unexpected("'}' at the end of the named subquery");
    if (AtPunctuation("{")) ++open;
    if (AtPunctuation("}")) --open;
    subquery.varies |=
        token_.kind == TokenKind::kWord && std::ranges::count(kVaryingWords, token_.text) > 0;
    subquery.end = token_.begin;
  }
  QR_RETURN_IF_ERROR(ExpectWord("AS"));
  if (!IsSubqueryName(token_)) return Unexpected("a name such as %result");
  if (!subqueries_.emplace(token_.text, subquery).second)
    return Unexpected("a name that no other subquery has");
  if (subqueries_.size() > kNamedSubqueriesMax)
    return Unexpected(StrCat("at most ", kNamedSubqueriesMax, " named subqueries"));
  Advance();
  return OkStatus();
}

StatusOr<PatternPtr> Parser::ParseInclude() {
  if (in_service_) {
    return ErrorAt(token_.begin,
                   "found INCLUDE inside SERVICE, whose endpoint does not get the definition, "
                   "expected it before the SERVICE");
  }
  Advance();
  if (!IsSubqueryName(token_)) return Unexpected("a name such as %result");
  const std::string name = token_.text;
  const size_t at = token_.begin;
  if (!subqueries_.contains(name))
    return Unexpected(StrCat("a name that is defined: add WITH { SELECT ... } AS ", name));
  Advance();
  subqueries_.at(name).is_in_context |= in_context_;
  QR_ASSIGN_OR_RETURN(PatternPtr pattern, ReadNamedSubquery(name, at));
  pattern->service_text = name;
  return pattern;
}

// `at` is the offset of the INCLUDE. Afterwards the parser stands where it stood.
StatusOr<PatternPtr> Parser::ReadNamedSubquery(const std::string& name, size_t at) {
  NamedSubquery& subquery = subqueries_.at(name);
  if (std::exchange(subquery.is_being_read, true))
    return ErrorAt(at, StrCat("found ", name, " inside its own definition, expected no cycle"));
  included_bytes_ += subquery.end - subquery.begin;
  const size_t most = kIncludedBytesMax + kIncludedBytesPerTextByteMax * source_->text().size();
  if (included_bytes_ > most) {
    return ResourceExhausted(source_->Where(at), ": the named subqueries expand to more than ",
                             most, " bytes; include each of them less often");
  }
  const auto go_to = [this](size_t offset) {
    tokens_.Seek(offset);
    next_.reset();
    token_ = tokens_.Next();
  };
  const size_t resume = token_.begin;
  auto blanks = std::exchange(blanks_, {});
  const bool was_in_context = std::exchange(in_context_, false);
  go_to(subquery.begin);
  QR_ASSIGN_OR_RETURN(PatternPtr pattern, ParseGroupPattern());
  go_to(resume);
  in_context_ = was_in_context;
  blanks_ = std::move(blanks);
  subquery.is_being_read = false;
  if (subquery.inclusions++ == 0) read_subqueries_.push_back(name);
  return pattern;
}

StatusOr<PatternPtr> Parser::EvaluateOnce(const std::string& name, PatternPtr where) {
  std::map<std::string, Var> names = std::exchange(names_, {});
  QR_ASSIGN_OR_RETURN(PatternPtr definition, ReadNamedSubquery(name, 0));
  names_ = std::move(names);
  const Pattern* select = definition.get();
  while (select->kind != PatternKind::kProject) select = select->children[0].get();
  const std::set<Var> scope = ScopeOf(*where);
  ProcedureCall call{.name = rdf::Term::Iri(name), .service = GraphService::kNamedSubquery};
  call.positions.assign(scope.begin(), scope.end());
  PatternPtr procedure = MakePattern(PatternKind::kProcedure, OrUnit(nullptr));
  std::vector<Var> columns = select->variables;
  procedure->children.push_back(MakeProjection(std::move(definition), std::move(columns)));
  procedure->children.push_back(MakeProjection(std::move(where), {scope.begin(), scope.end()}));
  procedure->call = std::make_shared<const ProcedureCall>(std::move(call));
  has_procedures_ = true;
  return procedure;
}

}  // namespace quadraft::sparql
