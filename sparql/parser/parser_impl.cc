#include "sparql/parser/parser_impl.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/rdf/iri.h"
#include "core/rdf/text.h"
#include "sparql/algebra/walk.h"
#include "sparql/entailment/regimes.h"
#include "sparql/parser/graph_services.h"

namespace quadraft::sparql {
namespace {

// A token adds about one node to the algebra, unless it only separates or closes something.
size_t BytesBuiltFor(const Token& token) {
  if (token.kind != TokenKind::kPunctuation) return sizeof(Expression);
  if (token.text == "{") return sizeof(Pattern);
  return std::string_view(",;.()}]").find(token.text[0]) == std::string_view::npos ? sizeof(Expression) : 0;
}

}  // namespace

PatternPtr MakePattern(PatternKind kind, PatternPtr first, PatternPtr second) {
  auto pattern = std::make_unique<Pattern>();
  pattern->kind = kind;
  if (first != nullptr) pattern->children.push_back(std::move(first));
  if (second != nullptr) pattern->children.push_back(std::move(second));
  return pattern;
}

ExpressionPtr MakeExpression(ExpressionKind kind, ExpressionPtr first, ExpressionPtr second) {
  auto expression = std::make_unique<Expression>();
  expression->kind = kind;
  if (first != nullptr) expression->args.push_back(std::move(first));
  if (second != nullptr) expression->args.push_back(std::move(second));
  return expression;
}

ExpressionPtr MakeVariable(Var variable) {
  auto expression = MakeExpression(ExpressionKind::kVariable);
  expression->variable = variable;
  return expression;
}

ExpressionPtr Conjunction(std::vector<ExpressionPtr> conditions) {
  if (conditions.empty()) return nullptr;
  if (conditions.size() == 1) return std::move(conditions[0]);
  auto conjunction = MakeExpression(ExpressionKind::kAnd);
  conjunction->args = std::move(conditions);
  return conjunction;
}

PatternPtr WithFilters(PatternPtr pattern, std::vector<ExpressionPtr> filters) {
  if (filters.empty()) return pattern;
  pattern = MakePattern(PatternKind::kFilter, std::move(pattern));
  pattern->condition = Conjunction(std::move(filters));
  return pattern;
}

PatternPtr OrUnit(PatternPtr pattern) {
  return pattern != nullptr ? std::move(pattern) : MakePattern(PatternKind::kBasic);
}

ExpressionPtr MakeOperand(const VarOrTerm& position) {
  if (const Var* const variable = std::get_if<Var>(&position)) return MakeVariable(*variable);
  ExpressionPtr constant = MakeExpression(ExpressionKind::kTerm);
  constant->term = std::get<rdf::Term>(position);
  return constant;
}

PatternPtr MakeProjection(PatternPtr pattern, std::vector<Var> variables) {
  pattern = MakePattern(PatternKind::kProject, std::move(pattern));
  pattern->variables = std::move(variables);
  return pattern;
}

std::set<Var> ScopeOf(const Pattern& pattern) {
  std::set<Var> scope;
  CollectInScope(pattern, &scope);
  return scope;
}

bool Mentions(Expression* expression, const std::set<Var>& variables) {
  bool found = false;
  VisitVariables(expression, [&](Var* variable) { found = found || variables.contains(*variable); });
  return found;
}

Parser::Parser(const Source* source, const ParseOptions& options)
    : source_(source),
      options_(options),
      tokens_(source->text(), options.version == SparqlVersion::k12),
      base_(options.base),
      entailment_(options.entailment),
      term_bytes_left_(kTermBytesMax + kTermBytesPerTextByteMax * source->text().size()) {
  Advance();
}

Status Parser::Deepen() {
  if (++depth_ <= kNestingMax) return OkStatus();
  return ErrorAt(token_.begin,
                 StrCat("found nesting deeper than ", kNestingMax, " levels, expected less"));
}

Status Parser::Lengthen() {
  if (++links_ <= kChainMax) return OkStatus();
  return ErrorAt(token_.begin, StrCat("found more than ", kChainMax, " patterns, expressions or operators in a row, ",
                                      "expected fewer: send the query in parts, or combine similar parts with VALUES"));
}

Status Parser::Spend(size_t bytes) {
  if (bytes > term_bytes_left_) {
    return ResourceExhausted(source_->Where(token_.begin),
                             ": the terms of this text expand to more than ", kTermBytesMax,
                             " bytes and ", kTermBytesPerTextByteMax,
                             " times its length: shorten the prefixes or send it in parts");
  }
  term_bytes_left_ -= bytes;
  held_bytes_ += bytes;
  interrupt_.Step(bytes);
  return CheckMemory();
}

Status Parser::CheckMemory() const {
  const size_t bytes_max = std::max(options_.memory_bytes_max, kAlgebraBytesMin);
  if (held_bytes_ <= bytes_max) return interrupt_.status();
  return ResourceExhausted(source_->Where(token_.begin), ": this text needs more than ", bytes_max >> 20,
                           " MB of memory to be read; send it in parts",
                           options_.memory_bytes_max == 0 ? "" : ", or raise query-memory-mb");
}

void Parser::Advance() {
  if (data_ == nullptr) held_bytes_ += BytesBuiltFor(token_);
  if ((held_bytes_ > kAlgebraBytesMin && held_bytes_ > options_.memory_bytes_max) || !interrupt_.Step(0)) {
    token_.kind = TokenKind::kError;
    next_.reset();
  } else if (next_.has_value()) {
    token_ = *std::move(next_);
    next_.reset();
  } else if (token_.kind != TokenKind::kError) {
    token_ = tokens_.Next();
  }
}

const Token& Parser::PeekNext() {
  if (!next_.has_value()) {
    next_ = token_.kind == TokenKind::kError ? token_ : tokens_.Next();
  }
  return *next_;
}

bool Parser::AtPunctuation(std::string_view mark) const {
  return token_.kind == TokenKind::kPunctuation && token_.text == mark;
}
bool Parser::AtWord(std::string_view upper) const {
  return token_.kind == TokenKind::kWord && token_.text == upper;
}
bool Parser::AcceptPunctuation(std::string_view mark) {
  if (!AtPunctuation(mark)) return false;
  Advance();
  return true;
}
bool Parser::AcceptWord(std::string_view upper) {
  if (!AtWord(upper)) return false;
  Advance();
  return true;
}
Status Parser::ExpectPunctuation(std::string_view mark) {
  if (AcceptPunctuation(mark)) return OkStatus();
  return Unexpected(StrCat("'", mark, "'"));
}
Status Parser::ExpectWord(std::string_view upper) {
  if (AcceptWord(upper)) return OkStatus();
  return Unexpected(upper);
}

std::string Parser::Describe(const Token& token) const {
  constexpr size_t kShownBytesMax = 60;
  if (token.kind == TokenKind::kEnd) return "the end of the text";
  std::string_view text = source_->text().substr(token.begin, token.end - token.begin);
  if (text.size() <= kShownBytesMax) return StrCat("'", rdf::Visible(text), "'");
  text = text.substr(0, kShownBytesMax);
  while (!text.empty() && (static_cast<unsigned char>(text.back()) & 0xC0) == 0x80)
    text.remove_suffix(1);
  if (!text.empty() && static_cast<unsigned char>(text.back()) >= 0x80) text.remove_suffix(1);
  return StrCat("'", rdf::Visible(text), "...'");
}

Status Parser::Unexpected(std::string_view expected) const {
  if (token_.kind == TokenKind::kError) return ErrorAt(token_.begin, token_.text);
  if (AtWord("OPTION")) {
    return ErrorAt(token_.begin, "found Virtuoso's OPTION, which is not supported; remove it, write OPTIONAL if that was meant, "
                                 "or get a score with (?s ?score) text:query \"words\"");
  }
  return ErrorAt(token_.begin, StrCat("found ", Describe(token_), ", expected ", expected));
}

Status Parser::ErrorAt(size_t offset, std::string_view text) const {
  QR_RETURN_IF_ERROR(CheckMemory());
  return InvalidArgument(source_->Where(offset), ": ", text);
}

Status Parser::AllowExtension(std::string_view name, std::string_view standard_form) const {
  if (!options_.strict) return OkStatus();
  return ErrorAt(token_.begin, StrCat("found ", name, ", which is an extension, expected standard SPARQL because of `strict`: ", standard_form));
}

Status Parser::ParsePrologue() {
  while (true) {
    if (AcceptWord("BASE")) {
      if (token_.kind != TokenKind::kIri) return Unexpected("an IRI in <> after BASE");
      QR_ASSIGN_OR_RETURN(base_, ResolveIriToken(token_));
      Advance();
    } else if (AcceptWord("PREFIX")) {
      if (token_.kind != TokenKind::kPrefixed || !token_.local.empty()) {
        return Unexpected("a prefix and ':' after PREFIX");
      }
      const std::string prefix = token_.text;
      Advance();
      if (token_.kind != TokenKind::kIri) return Unexpected("an IRI in <> for the prefix");
      QR_ASSIGN_OR_RETURN(prefixes_[prefix], ResolveIriToken(token_));
      Advance();
    } else if (AcceptWord("VERSION")) {  // Any version is read, as far as the text is one.
      const std::string_view text = source_->text().substr(token_.begin, token_.end - token_.begin);
      if (token_.kind != TokenKind::kString || (text.size() > 2 && text[0] == text[1])) {
        return Unexpected("a version such as \"1.2\"");
      }
      Advance();
    } else if (AtWord("ENTAILMENT")) {
      QR_RETURN_IF_ERROR(ParseEntailment());
    } else {
      return OkStatus();
    }
  }
}

// ENTAILMENT <http://www.w3.org/ns/entailment/RDFS>, which SPARQL does not have: a query says by itself under which regime it is
// answered, by whichever way it comes.
Status Parser::ParseEntailment() {
  const size_t begin = token_.begin;
  QR_RETURN_IF_ERROR(AllowExtension("ENTAILMENT", "use the parameter entailment"));
  Advance();
  QR_ASSIGN_OR_RETURN(const rdf::Term regime, ParseIri());
  std::string names;
  for (const auto& [name, entailment] : kRegimes) {
    if (regime.value == StrCat(kRegimeNamespace, name)) {
      entailment_ = entailment;
      return OkStatus();
    }
    StrAppend(&names, names.empty() ? "" : ", ", name);
  }
  return ErrorAt(begin, StrCat("found the entailment regime <", regime.value, ">, expected one of ", kRegimeNamespace, ": ", names));
}

void Parser::ResetNames() {
  variables_.clear();
  names_.clear();
  blanks_.clear();
  labels_.clear();
  internal_variables_ = 0;
}

Var Parser::NamedVariable(const std::string& name) {
  const auto [it, fresh] = names_.try_emplace(name, Var{static_cast<uint32_t>(variables_.size())});
  if (fresh) variables_.push_back(name);
  return it->second;
}

Var Parser::InternalVariable() {
  variables_.push_back(StrCat(".", internal_variables_++));
  return Var{static_cast<uint32_t>(variables_.size() - 1)};
}

StatusOr<Query> Parser::ParseQueryUnit() {
  QR_RETURN_IF_ERROR(ParsePrologue());
  StatusOr<Query> query = [&]() -> StatusOr<Query> {
    if (AtWord("SELECT")) return ParseSelectQuery();
    if (AtWord("CONSTRUCT")) return ParseConstructQuery();
    if (AtWord("DESCRIBE")) return ParseDescribeQuery();
    if (AtWord("ASK")) return ParseAskQuery();
    if (AtWord("DEFINE")) return ErrorAt(token_.begin, "found Virtuoso's DEFINE, which is not supported; remove it, and ask for inference with the parameter entailment");
    return Unexpected("SELECT, CONSTRUCT, DESCRIBE or ASK");
  }();
  QR_RETURN_IF_ERROR(query.status());
  if (token_.kind != TokenKind::kEnd) return Unexpected("the end of the query");
  if (has_procedures_) QR_RETURN_IF_ERROR(BindProcedureArguments(&query->pattern));
  query->variables = std::move(variables_);
  query->entailment = entailment_;
  if (options_.dataset.set) query->dataset = options_.dataset;
  return query;
}

StatusOr<Update> Parser::ParseUpdateUnit() {
  QR_RETURN_IF_ERROR(ParsePrologue());
  while (token_.kind != TokenKind::kEnd) {
    ResetNames();
    data_labels_.clear();
    QR_ASSIGN_OR_RETURN(UpdateOperation operation, ParseOperation());
    if (std::exchange(has_procedures_, false)) QR_RETURN_IF_ERROR(BindProcedureArguments(&operation.where));
    // Each operation has its own copy of the request's graphs.
    for (const auto* graphs : {&operation.dataset.default_graphs, &operation.dataset.named_graphs}) {
      for (const rdf::Term& graph : *graphs) QR_RETURN_IF_ERROR(Spend(sizeof(graph) + graph.value.size()));
    }
    operation.variables = std::move(variables_);
    has_only_data_ &= operation.kind == UpdateKind::kInsertData || operation.kind == UpdateKind::kDeleteData;
    update_.operations.push_back(std::move(operation));
    used_data_labels_.merge(data_labels_);
    if (!AcceptPunctuation(";")) break;
    QR_RETURN_IF_ERROR(ParsePrologue());
  }
  if (token_.kind != TokenKind::kEnd) return Unexpected("';' or the end of the update");
  if (entailment_ != Entailment::kSimple) return ErrorAt(0, "found ENTAILMENT in an update, expected it in queries only");
  update_.triple_terms = triple_terms_;
  return std::move(update_);
}

StatusOr<Query> ParseQuery(std::string_view text, const ParseOptions& options) {
  QR_ASSIGN_OR_RETURN(const Source source, Source::Make(text, options.version == SparqlVersion::k11));
  return Parser(&source, options).ParseQueryUnit();
}

StatusOr<Update> ParseUpdate(std::string_view text, const ParseOptions& options) {
  QR_ASSIGN_OR_RETURN(const Source source, Source::Make(text, options.version == SparqlVersion::k11));
  return Parser(&source, options).ParseUpdateUnit();
}

}  // namespace quadraft::sparql
