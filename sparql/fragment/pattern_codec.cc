#include "sparql/fragment/pattern_codec.h"

#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "core/text/text_search.h"
#include "sparql/algebra/search_pattern.h"

namespace quadraft::sparql {
namespace {

// This is above the parser's limits on nesting and on chains of operators together.
constexpr int kDecodedDepthMax = 4096;

class PatternEncoder {
 public:
  explicit PatternEncoder(std::string* out) : out_(out) {}

  bool calls_now() const { return calls_now_; }

  void Put(const Pattern& pattern) {
    PutAll(static_cast<uint64_t>(pattern.kind), pattern.children, pattern.condition);
    switch (pattern.kind) {
      case PatternKind::kBasic:
        return Put(pattern.triples);
      case PatternKind::kExtend:
        return Put(pattern.variable);
      case PatternKind::kGraph:
        return Put(pattern.graph);
      case PatternKind::kValues:
        return PutAll(pattern.value_variables, pattern.value_rows);
      case PatternKind::kGroup:
        return PutAll(pattern.group_keys, pattern.aggregates);
      case PatternKind::kOrderBy:
        return Put(pattern.order);
      case PatternKind::kProject:
        return Put(pattern.variables);
      case PatternKind::kSlice:
        return PutAll(pattern.offset, pattern.limit);
      case PatternKind::kSearch:
        return Put(*pattern.search);
      default:
        return;
    }
  }

  template <typename T>
  void Put(const std::vector<T>& items) {
    Put(items.size());
    for (const T& item : items) Put(item);
  }

 private:
  template <typename... Fields>
  void PutAll(const Fields&... fields) {
    (Put(fields), ...);
  }
  template <typename T>
  void Put(const std::unique_ptr<T>& item) {
    item == nullptr ? Put(false) : PutAll(true, *item);
  }
  template <typename T>
  void Put(const std::optional<T>& item) {
    item ? PutAll(true, *item) : Put(false);
  }
  void Put(uint64_t number) { PutVarint(out_, number); }
  void Put(const std::string& text) { PutLengthPrefixed(out_, text); }
  void Put(Var variable) { Put(variable.index); }
  void Put(const rdf::Term& term) { Put(rdf::EncodeTerm(term)); }
  void Put(const VarOrTerm& position) {
    std::visit([&](const auto& value) { PutAll(position.index(), value); }, position);
  }
  void Put(const OrderKey& key) { PutAll(key.expression, key.descending); }
  void Put(const std::pair<Var, OwnedExpression>& named) { PutAll(named.first, named.second); }
  void Put(const TripleTermPattern& term) {
    PutAll(term.term, term.subject, term.predicate, term.object);
  }
  void Put(const TriplePattern& triple) {
    PutAll(triple.subject, triple.object, triple.terms, triple.path);
    if (triple.path == nullptr) Put(triple.predicate);
  }
  void Put(const Path& path) {
    PutAll(static_cast<uint64_t>(path.kind), path.iri, path.args, path.negated);
  }

  void Put(const SearchPattern& search) {
    Put(static_cast<uint64_t>(search.kind));
    for (const std::optional<VarOrTerm>& output : search.outputs) Put(output);
    // Older programs know only the first analyzer. Another travels as an index without a name.
    std::vector<search::IndexDefinition> indexes = search.indexes.indexes;
    if (search.kind == SearchKind::kText && search.analyzer_version > search::kFirstAnalyzerVersion)
      indexes.push_back({.analyzer_version = search.analyzer_version});
    PutAll(search.arguments, search.predicates, search.syntax, search.function,
           search.indexed_first, search.inclusive, search.rows, search.separable, indexes,
           search.part);
  }
  void Put(const search::IndexDefinition& index) { Put(search::EncodeDefinition(index)); }
  void Put(const ShardPart& part) {
    PutAll(part.counts, part.graphs.listed, part.graphs.named_only, part.graphs.merged,
           part.graphs.each, part.ignored);
  }
  void Put(const rdf::Quad& quad) { PutAll(quad.subject, quad.predicate, quad.object, quad.graph); }

  void Put(const Expression& expression) {
    PutAll(static_cast<uint64_t>(expression.kind), expression.args);
    calls_now_ = calls_now_ || absl::EqualsIgnoreCase(expression.function, "NOW") ||
                 absl::StrContains(expression.function, "#current-");
    switch (expression.kind) {
      case ExpressionKind::kTerm:
        return Put(expression.term);
      case ExpressionKind::kVariable:
        return Put(expression.variable);
      case ExpressionKind::kFunction:
        return PutAll(expression.function, expression.term);
      case ExpressionKind::kExists:
      case ExpressionKind::kNotExists:
        return Put(expression.pattern);
      case ExpressionKind::kAggregate:
        return PutAll(expression.function, expression.distinct, expression.separator);
      default:
        return;
    }
  }

  std::string* const out_;
  bool calls_now_ = false;
};

bool HasItsOperands(const Pattern& pattern) {
  const size_t children = pattern.children.size();
  const bool has_condition = pattern.condition != nullptr;
  switch (pattern.kind) {
    case PatternKind::kBasic:
    case PatternKind::kValues:
      return children == 0 && !has_condition;
    case PatternKind::kJoin:
    case PatternKind::kMinus:
      return children == 2 && !has_condition;
    case PatternKind::kLeftJoin:
      return children == 2;
    case PatternKind::kUnion:
      return children >= 1 && !has_condition;
    case PatternKind::kFilter:
    case PatternKind::kExtend:
      return children == 1 && has_condition;
    default:
      return children == 1 && !has_condition;
  }
}

// The engine checks the arguments of functions and aggregates itself.
bool HasItsOperands(const Expression& expression) {
  switch (expression.kind) {
    case ExpressionKind::kFunction:
    case ExpressionKind::kAggregate:
      return true;
    case ExpressionKind::kTerm:
    case ExpressionKind::kVariable:
    case ExpressionKind::kExists:
    case ExpressionKind::kNotExists:
      return expression.args.empty();
    case ExpressionKind::kNot:
    case ExpressionKind::kNegate:
    case ExpressionKind::kUnaryPlus:
      return expression.args.size() == 1;
    case ExpressionKind::kOr:
    case ExpressionKind::kAnd:
    case ExpressionKind::kIn:
    case ExpressionKind::kNotIn:
      return !expression.args.empty();
    default:
      return expression.args.size() == 2;
  }
}

class PatternDecoder {
 public:
  PatternDecoder(FieldReader* in, size_t variable_count)
      : in_(*in), variable_count_(variable_count) {}

  void Get(Pattern* pattern) {
    pattern->kind = in_.Choice(PatternKind::kSearch);
    in_.Require(pattern->kind != PatternKind::kService);
    Get(&pattern->children);
    GetIfPresent(&pattern->condition);
    in_.Require(HasItsOperands(*pattern));
    switch (pattern->kind) {
      case PatternKind::kBasic:
        return Get(&pattern->triples);
      case PatternKind::kExtend:
        return Get(&pattern->variable);
      case PatternKind::kGraph:
        return Get(&pattern->graph);
      case PatternKind::kValues:
        GetAll(&pattern->value_variables, &pattern->value_rows);
        for (const auto& row : pattern->value_rows)
          in_.Require(row.size() == pattern->value_variables.size());
        return;
      case PatternKind::kGroup:
        return GetAll(&pattern->group_keys, &pattern->aggregates);
      case PatternKind::kOrderBy:
        Get(&pattern->order);
        return in_.Require(!pattern->order.empty());
      case PatternKind::kProject:
        return Get(&pattern->variables);
      case PatternKind::kSlice:
        return GetAll(&pattern->offset, &pattern->limit);
      case PatternKind::kSearch:
        return Get(&pattern->search);
      default:
        return;
    }
  }

  template <typename T>
  void Get(std::vector<T>* items) {
    for (size_t left = in_.Length(); left > 0 && in_.ok(); --left) Get(&items->emplace_back());
  }

 private:
  template <typename... Fields>
  void GetAll(Fields*... fields) {
    (Get(fields), ...);
  }
  template <typename T>
  void GetIfPresent(std::unique_ptr<T>* item) {
    in_.Require(depth_ < kDecodedDepthMax);
    if (!in_.Flag()) return;
    *item = std::make_unique<T>();
    ++depth_;
    Get(item->get());
    --depth_;
  }
  template <typename T>
  void Get(std::unique_ptr<T>* item) {
    GetIfPresent(item);
    in_.Require(*item != nullptr);
  }
  template <typename T>
  void Get(std::optional<T>* item) {
    if (in_.Flag()) Get(&item->emplace());
  }
  void Get(uint64_t* number) { *number = in_.Number(); }
  void Get(bool* flag) { *flag = in_.Flag(); }
  void Get(std::string* text) { *text = in_.Bytes(); }
  void Get(rdf::Term* term) { *term = in_.Term(); }
  void Get(Var* variable) {
    variable->index = static_cast<uint32_t>(in_.Number(UINT32_MAX));
    in_.Require(variable->index < variable_count_);
  }
  void Get(VarOrTerm* position) {
    in_.Flag() ? Get(&position->emplace<rdf::Term>()) : Get(&position->emplace<Var>());
  }
  void Get(OrderKey* key) { GetAll(&key->expression, &key->descending); }
  void Get(std::pair<Var, OwnedExpression>* named) { GetAll(&named->first, &named->second); }
  void Get(TripleTermPattern* term) {
    GetAll(&term->term, &term->subject, &term->predicate, &term->object);
  }
  void Get(TriplePattern* triple) {
    GetAll(&triple->subject, &triple->object, &triple->terms);
    GetIfPresent(&triple->path);
    if (triple->path == nullptr) Get(&triple->predicate);
  }
  // The paths of a star have one step.
  void Get(Path* path) {
    path->kind = in_.Choice(PathKind::kNegatedSet);
    GetAll(&path->iri, &path->args, &path->negated);
    in_.Require(path->args.empty()
                    ? path->kind == PathKind::kLink || path->kind == PathKind::kNegatedSet
                    : path->kind == PathKind::kAlternative);
  }

  void Get(std::shared_ptr<const SearchPattern>* result) {
    const auto search = std::make_shared<SearchPattern>();
    *result = search;
    search->kind = in_.Choice(SearchKind::kRank);
    for (std::optional<VarOrTerm>& output : search->outputs) Get(&output);
    GetAll(&search->arguments, &search->predicates);
    search->syntax = static_cast<uint8_t>(in_.Choice(text::TextSyntax::kAllWords));
    GetAll(&search->function, &search->indexed_first, &search->inclusive, &search->rows,
           &search->separable, &search->indexes.indexes, &search->part);
    std::vector<search::IndexDefinition>& indexes = search->indexes.indexes;
    search->analyzer_version = search::kFirstAnalyzerVersion;
    if (search->kind != SearchKind::kText || indexes.empty() || !indexes.back().name.empty())
      return;
    search->analyzer_version = indexes.back().analyzer_version;
    indexes.pop_back();
  }
  void Get(search::IndexDefinition* index) {
    StatusOr<search::IndexDefinition> decoded = search::DecodeDefinition(in_.Bytes());
    in_.Require(decoded.ok());
    if (decoded.ok()) *index = *std::move(decoded);
  }
  void Get(ShardPart* part) {
    GetAll(&part->counts, &part->graphs.listed, &part->graphs.named_only, &part->graphs.merged,
           &part->graphs.each, &part->ignored);
  }
  void Get(rdf::Quad* quad) {
    GetAll(&quad->subject, &quad->predicate, &quad->object, &quad->graph);
  }

  void Get(Expression* expression) {
    expression->kind = in_.Choice(ExpressionKind::kAggregate);
    Get(&expression->args);
    in_.Require(HasItsOperands(*expression));
    switch (expression->kind) {
      case ExpressionKind::kTerm:
        return Get(&expression->term);
      case ExpressionKind::kVariable:
        return Get(&expression->variable);
      case ExpressionKind::kFunction:
        return GetAll(&expression->function, &expression->term);
      case ExpressionKind::kExists:
      case ExpressionKind::kNotExists:
        return Get(&expression->pattern);
      case ExpressionKind::kAggregate:
        return GetAll(&expression->function, &expression->distinct, &expression->separator);
      default:
        return;
    }
  }

  FieldReader& in_;
  const size_t variable_count_;
  int depth_ = 0;
};

}  // namespace

bool PutPattern(std::string* out, const Pattern& pattern) {
  PatternEncoder encoder(out);
  encoder.Put(pattern);
  return encoder.calls_now();
}

void PutVariables(std::string* out, const std::vector<Var>& variables) {
  PatternEncoder(out).Put(variables);
}

OwnedPattern GetPattern(FieldReader* in, size_t variable_count) {
  OwnedPattern pattern = NewPattern(PatternKind::kBasic);
  PatternDecoder(in, variable_count).Get(pattern.get());
  return pattern;
}

std::vector<Var> GetVariables(FieldReader* in, size_t variable_count) {
  std::vector<Var> variables;
  PatternDecoder(in, variable_count).Get(&variables);
  return variables;
}

}  // namespace quadraft::sparql
