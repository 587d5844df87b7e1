// The recursive descent behind parser.h: one class, its methods spread over one file per part of
// the grammar.
//
//   parser_impl.cc  tokens, errors, names, prologue, the two entry points
//   terms.cc        IRIs, literals, variables, blank nodes
//   triples.cc      triples blocks and templates, collections      paths.cc        property paths
//   triple_terms.cc triple terms, reified triples, annotations
//   patterns.cc     group graph patterns to algebra                expressions.cc  operators,
//   functions, aggregates select.cc       SELECT clause, solution modifiers              forms.cc
//   the four query forms, FROM update.cc       the update operations
//
// The extensions are in lateral.cc, named_subqueries.cc, label_service.cc, place_services.cc and
// sampling_services.cc.
//
// State: 1. `token_` is the next token, not yet consumed; 2. every Parse* method consumes exactly
// its rule; 3. after an error nothing but destruction follows.
#ifndef QUADRAFT_SPARQL_PARSER_PARSER_IMPL_H_
#define QUADRAFT_SPARQL_PARSER_PARSER_IMPL_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "sparql/algebra/algebra.h"
#include "sparql/parser/parser.h"
#include "sparql/parser/source.h"
#include "sparql/parser/tokenizer.h"

namespace quadraft::sparql {

using PatternPtr = std::unique_ptr<Pattern>;
using ExpressionPtr = std::unique_ptr<Expression>;
using PathPtr = std::unique_ptr<Path>;

// Bytes of terms that a text may unfold to: so many, and so many times its own length.
inline constexpr size_t kTermBytesMax = 64u << 20;
inline constexpr size_t kTermBytesPerTextByteMax = 64;

PatternPtr MakePattern(PatternKind kind, PatternPtr first = nullptr, PatternPtr second = nullptr);
ExpressionPtr MakeExpression(ExpressionKind kind, ExpressionPtr first = nullptr,
                             ExpressionPtr second = nullptr);
ExpressionPtr MakeVariable(Var variable);
// The conjunction of the conditions; null when there are none.
ExpressionPtr Conjunction(std::vector<ExpressionPtr> conditions);

// Returns `pattern` itself if there is no filter.
PatternPtr WithFilters(PatternPtr pattern, std::vector<ExpressionPtr> filters);
// Returns the empty group for null.
PatternPtr OrUnit(PatternPtr pattern);
ExpressionPtr MakeOperand(const VarOrTerm& position);
PatternPtr MakeProjection(PatternPtr pattern, std::vector<Var> variables);
std::set<Var> ScopeOf(const Pattern& pattern);
bool Mentions(Expression* expression, const std::set<Var>& variables);

inline constexpr std::string_view kWikibaseNamespace = "http://wikiba.se/ontology#";
inline constexpr std::string_view kBlazegraphNamespace = "http://www.bigdata.com/rdf#";
// Returns NAME for the triple `bd:serviceParam <space + NAME> ...`, and an empty text for any other.
std::string_view WikibaseParameterOf(const TriplePattern& triple, std::string_view space = kWikibaseNamespace);
// Turns a call of Wikibase's distance into one of GeoSPARQL's, and leaves other calls as they are.
void TranslateWikibaseDistance(Expression* call);
// Moves the label service of a SELECT above its LIMIT, if that gives the same answer.
void LabelAfterLimit(PatternPtr* select);

// Where triples stand: what may be written there.
enum class TripleContext : uint8_t {
  kPattern,     // Variables, paths; blank nodes become variables.
  kTemplate,    // Variables, blank nodes.
  kNoBlanks,    // DELETE templates, DELETE WHERE: variables.
  kData,        // INSERT DATA: blank nodes.
  kGroundData,  // DELETE DATA: neither.
};

class Parser {
 public:
  Parser(const Source* source, const ParseOptions& options);
  StatusOr<Query> ParseQueryUnit();
  StatusOr<Update> ParseUpdateUnit();

 private:
  // What one SELECT, CONSTRUCT, ... gathers while its clauses are read.
  struct Selection {
    bool star = false, distinct = false, reduced = false;
    struct Item {
      Var variable;
      ExpressionPtr expression;  // Null: a plain variable.
      size_t at = 0;             // For errors.
    };
    std::vector<Item> items, group;
    std::vector<std::pair<Var, ExpressionPtr>> aggregates;
    bool grouped = false;  // GROUP BY was there.
    std::vector<ExpressionPtr> having;
    std::vector<OrderKey> order;
    PatternPtr values;
    uint64_t offset = 0;
    std::optional<uint64_t> limit;
    size_t begin = 0;  // Where the clause stands, for errors.
  };
  // A group's translation, its filters still apart: OPTIONAL wants them as its condition.
  struct Group {
    PatternPtr pattern;
    std::vector<ExpressionPtr> filters;
    // The label rules from this index on were written inside the group.
    size_t first_label = 0;
    // The group's spatial services compute these distances at its end.
    std::vector<Selection::Item> distances;
    // These are the variables among the arguments of those services, with their offsets.
    std::vector<std::pair<Var, size_t>> place_arguments;
  };
  // One variable that Wikibase's label service fills.
  struct LabelRule {
    VarOrTerm subject;
    rdf::Term predicate;
    std::string languages;
    Var target;
  };
  struct NamedSubquery {
    // These are the offsets of its braces.
    size_t begin = 0, end = 0;
    // Two evaluations may give different rows.
    bool varies = false;
    bool is_being_read = false, is_in_context = false;
    size_t inclusions = 0;
  };

  // Undoes, at the end of its scope, what Deepen and Lengthen counted there.
  class Depth {
   public:
    explicit Depth(Parser* parser) : parser_(parser), depth_(parser->depth_), links_(parser->links_) {}
    ~Depth() {
      parser_->depth_ = depth_;
      parser_->links_ = links_;
    }
    Depth(const Depth&) = delete;
    Depth& operator=(const Depth&) = delete;

   private:
    Parser* const parser_;
    const int depth_, links_;
  };
  Status Deepen();    // One thing inside another; InvalidArgument past kNestingMax.
  Status Lengthen();  // One more of a row that becomes a deep tree (OPTIONALs, summands); past kChainMax.

  // Accounts for bytes of terms, which prefixes and object lists multiply; ResourceExhausted past
  // the bound.
  Status Spend(size_t bytes);
  // Returns ResourceExhausted once the algebra is too large. Advance then yields an error token.
  Status CheckMemory() const;

  // parser_impl.cc
  void Advance();
  const Token& PeekNext();  // The token after token_.
  bool AtPunctuation(std::string_view mark) const;
  bool AtWord(std::string_view upper) const;
  bool AcceptPunctuation(std::string_view mark);
  bool AcceptWord(std::string_view upper);
  Status ExpectPunctuation(std::string_view mark);
  Status ExpectWord(std::string_view upper);
  Status Unexpected(std::string_view expected) const;  // About token_.
  Status ErrorAt(size_t offset, std::string_view text) const;
  std::string Describe(const Token& token) const;
  Status ParsePrologue();
  // Returns an error in the strict mode. The extension stands at token_.
  Status AllowExtension(std::string_view name, std::string_view standard_form) const;
  Status ParseEntailment();
  void ResetNames();  // A new query or operation: no variables yet.
  Var NamedVariable(const std::string& name);
  Var InternalVariable();
  std::string NameOf(Var variable) const { return variables_[variable.index]; }

  // terms.cc
  bool AtIri() const {
    return token_.kind == TokenKind::kIri || token_.kind == TokenKind::kPrefixed;
  }
  bool AtNumber() const;
  bool AtLiteral() const;
  bool AtVariable() const { return token_.kind == TokenKind::kVariable; }
  bool AtA() const;  // The keyword 'a', lower case only.
  StatusOr<rdf::Term> ParseIri();
  // Returns null for a prefix that is neither declared nor implied.
  const std::string* FindPrefix(const std::string& prefix);
  StatusOr<std::string> ResolveIriToken(const Token& token);
  StatusOr<rdf::Term> ParseLiteral();
  StatusOr<Var> ParseVariable();
  StatusOr<VarOrTerm> ParseVarOrIri();
  StatusOr<VarOrTerm> BlankNode(const std::string& label, size_t offset, TripleContext context);
  VarOrTerm FreshBlank(TripleContext context);

  // triples.cc
  bool AtTriples() const;
  bool AtVerb() const;
  Status ParseTriplesSameSubject(TripleContext context, std::vector<TriplePattern>* out);
  Status ParseTriplesTemplate(TripleContext context, std::vector<TriplePattern>* out);
  Status ParsePropertyList(const VarOrTerm& subject, TripleContext context,
                           std::vector<TriplePattern>* out);
  Status ParseObjectList(const VarOrTerm& subject, TriplePattern* verb, TripleContext context,
                         std::vector<TriplePattern>* out);
  Status ParseVerb(TripleContext context, TriplePattern* verb);
  // What a node brings besides its term.
  struct NodeParts {
    bool has_triples = false;              // It may stand alone.
    std::vector<TripleTermPattern> terms;  // For the triple that it stands in.
  };
  StatusOr<VarOrTerm> ParseGraphNode(TripleContext context, std::vector<TriplePattern>* out,
                                     NodeParts* parts);
  StatusOr<VarOrTerm> ParseCollection(TripleContext context, std::vector<TriplePattern>* out);

  // triple_terms.cc
  using TermPatterns = std::vector<TripleTermPattern>;
  StatusOr<VarOrTerm> ParseTripleTerm(TripleContext context, TermPatterns* terms);
  StatusOr<VarOrTerm> ParseReifiedTriple(TripleContext context, std::vector<TriplePattern>* out);
  // Behind the object of `triple`, whose nested triple terms are `terms`.
  Status ParseAnnotations(const TriplePattern& triple, TripleContext context,
                          std::vector<TriplePattern>* out);
  StatusOr<VarOrTerm> ParseTriplePart(TripleContext context, TermPatterns* terms);
  StatusOr<VarOrTerm> ParseSimpleVerb(TripleContext context);
  StatusOr<VarOrTerm> ParseReifier(TripleContext context);  // Behind '~'.
  StatusOr<VarOrTerm> FreshReifier(TripleContext context);
  // The triple term of the three, or a variable that `terms` explains.
  StatusOr<VarOrTerm> MakeTripleTerm(const TriplePattern& triple, TripleContext context, size_t at,
                                     TermPatterns* terms);
  StatusOr<ExpressionPtr> ParseTripleExpression();
  // `position` with a variable for each blank node.
  VarOrTerm WithoutBlanks(const VarOrTerm& position, std::map<std::string, Var>* blanks,
                          TermPatterns* terms);

  // paths.cc
  StatusOr<PathPtr> ParsePath();
  StatusOr<PathPtr> ParsePathSequence();
  StatusOr<PathPtr> ParsePathElement();
  StatusOr<PathPtr> ParsePathPrimary();
  StatusOr<PathPtr> ParseNegatedSet();

  // patterns.cc
  // With its braces. The filters of an OPTIONAL also see the variables to its left.
  StatusOr<Group> ParseGroup(bool is_optional = false);
  StatusOr<PatternPtr> ParseGroupPattern();  // The same with its filters applied.
  Status ParseGroupElements(Group* group);
  Status ParseGroupElement(Group* group, bool* known);  // *known: false when token_ starts none.
  // Clears *fresh_block once the block has a triple or a join hint; other stores' hints do not count.
  Status ParseTriplesInto(Group* group, bool* fresh_block);
  Status ParseOptional(Group* group);
  Status ParseBind(Group* group);
  StatusOr<PatternPtr> ParseGroupOrUnion();
  StatusOr<PatternPtr> ParseGraphPattern();
  // Returns null for a service that has changed the group itself.
  StatusOr<PatternPtr> ParseService(Group* group);
  // Reads a group whose variables do not reach the surrounding one: that of EXISTS or MINUS.
  StatusOr<PatternPtr> ParseClosedGroup();
  StatusOr<PatternPtr> ParseGraphService(const rdf::Term& name);
  StatusOr<std::string> ServiceText(size_t begin, size_t end);
  StatusOr<PatternPtr> ParseValues();
  StatusOr<std::optional<rdf::Term>> ParseDataValue();
  Status JoinInto(Group* group, PatternPtr pattern);

  // lateral.cc
  Status ParseLateral(Group* group);

  // named_subqueries.cc
  // Reads the definitions and the WHERE of a query or an update operation.
  StatusOr<PatternPtr> ParseOutermostWhere(bool needs_keyword = false);
  Status ParseSubqueryDefinition();
  StatusOr<PatternPtr> ParseInclude();
  StatusOr<PatternPtr> ReadNamedSubquery(const std::string& name, size_t at);
  StatusOr<PatternPtr> EvaluateOnce(const std::string& name, PatternPtr where);

  // label_service.cc
  Status ParseWikibaseService(const rdf::Term& name, Group* group);
  Status AddLabelRules(const std::vector<TriplePattern>& triples, size_t at);
  // Applies and removes those rules from `first` on whose subjects *pattern has in its scope.
  // The filters that need no label are taken out of *filters, which may be null, and run before.
  Status ApplyLabels(size_t first, PatternPtr* pattern, std::vector<ExpressionPtr>* filters);
  StatusOr<PatternPtr> CallLabelService(std::span<const LabelRule> rules, PatternPtr input);

  // place_services.cc
  Status AddPlaceService(std::string_view name, std::vector<TriplePattern> triples, size_t at,
                         Group* group);
  Status FinishPlaceServices(Group* group, bool is_optional);

  // sampling_services.cc
  Status AddSamplingService(std::string_view name, std::vector<TriplePattern> triples, size_t at, Group* group);

  // expressions.cc
  StatusOr<ExpressionPtr> ParseExpression(int level = 0);
  StatusOr<ExpressionPtr> ParseUnary();
  StatusOr<ExpressionPtr> ParsePrimary();
  StatusOr<ExpressionPtr> ParseBracketted();
  StatusOr<ExpressionPtr> ParseIn(ExpressionPtr left, ExpressionKind kind);
  bool AtConstraint() const;
  StatusOr<ExpressionPtr> ParseConstraint();  // Bracketted, built-in or function call.
  StatusOr<ExpressionPtr> ParseIriOrFunction();
  bool AtBuiltIn() const;
  StatusOr<ExpressionPtr> ParseBuiltIn();
  StatusOr<ExpressionPtr> ParseExists(bool negated);
  // The aggregate's name, which stood at the offset `at`, has been consumed. `function` is its
  // name in the algebra.
  StatusOr<ExpressionPtr> ParseAggregate(size_t at, std::string_view function);
  Status ParseArguments(Expression* call);  // With its parentheses.

  // select.cc
  Status ParseSelectClause(Selection* selection);
  Status ParseSolutionModifiers(Selection* selection);
  Status ParseGroupBy(Selection* selection);
  Status ParseOrderBy(Selection* selection);
  Status ParseLimits(Selection* selection);
  Status ParseTrailingValues(Selection* selection);
  // Section 18.2.4 and 18.2.5 on top of `where`. With a projection (SELECT): what it lists, or all
  // for '*'.
  StatusOr<PatternPtr> ApplyModifiers(Selection selection, PatternPtr where,
                                      std::vector<Var>* projection);
  StatusOr<PatternPtr> ApplyGrouping(Selection* selection, PatternPtr pattern);
  StatusOr<PatternPtr> ApplyAliases(Selection* selection, PatternPtr pattern);
  StatusOr<PatternPtr> Extend(PatternPtr pattern, Var variable, ExpressionPtr expression,
                              size_t at);
  Status CheckGrouped(const Selection& selection);
  StatusOr<std::vector<Var>> ProjectionOf(const Selection& selection, const Pattern& pattern);
  StatusOr<PatternPtr> ParseSubSelect();
  StatusOr<PatternPtr> ParseWhere();

  // forms.cc
  StatusOr<Query> ParseSelectQuery();
  StatusOr<Query> ParseConstructQuery();
  Status ParseConstructWhere(Query* query);
  // Reads a template with its braces, as one block for each graph that it names.
  struct TemplateBlock {
    VarOrTerm graph = rdf::Term::DefaultGraph();
    std::vector<TriplePattern> triples;
  };
  StatusOr<std::vector<TemplateBlock>> ParseConstructTemplate(std::string_view expected);
  StatusOr<Query> ParseDescribeQuery();
  StatusOr<Query> ParseAskQuery();
  Status ParseDatasetClauses(Dataset* dataset);

  // update.cc
  StatusOr<UpdateOperation> ParseOperation();
  StatusOr<UpdateOperation> ParseData(UpdateKind kind, TripleContext context);
  StatusOr<UpdateOperation> ParseDeleteWhere();
  StatusOr<UpdateOperation> ParseModify();
  StatusOr<UpdateOperation> ParseLoad();
  StatusOr<UpdateOperation> ParseClearOrDrop(UpdateKind kind);
  StatusOr<UpdateOperation> ParseCreate();
  StatusOr<UpdateOperation> ParseGraphToGraph(UpdateKind kind);
  Status ParseQuads(TripleContext context, std::vector<QuadTemplate>* out);  // With its braces.
  StatusOr<rdf::Term> ParseGraphOrDefault();
  StatusOr<rdf::Term> ParseGraphRef();
  // Moves complete triples into the data block.
  Status KeepData(std::vector<TriplePattern>* triples);
  Status ParseUsing(Dataset* dataset, bool* any);

  const Source* const source_;
  const ParseOptions& options_;
  Tokenizer tokens_;
  Token token_;
  std::optional<Token> next_;
  std::string base_;
  std::map<std::string, std::string> prefixes_;
  int depth_ = 0, links_ = 0;
  Entailment entailment_;
  bool triple_terms_ = false;  // There was one, or a call of TRIPLE.
  bool stored_ = false;        // What is being read goes into the store: terms that are no RDF are errors.
  bool in_service_ = false;  // The endpoint reads what is inside; a SERVICE there is its own affair.
  bool has_procedures_ = false;  // The query or the operation calls a graph service.
  // A triple exists twice while its vector grows, and while it is evaluated.
  static constexpr size_t kTripleBytes = 2 * sizeof(rdf::Quad);
  size_t term_bytes_left_;
  // An estimate of the algebra's size. In data, only the quads count, and elsewhere the tokens too.
  size_t held_bytes_ = 0;
  rdf::InterruptCheck interrupt_{options_.check_interrupted};
  Update update_;
  // The INSERT DATA or DELETE DATA that is being read.
  struct DataBlock {
    UpdateOperation* operation = nullptr;
    size_t begin = 0;
    rdf::Term graph;
    // This is `held_bytes_` without the quads that were read since the last KeepData.
    size_t held_bytes = 0;
  };
  DataBlock* data_ = nullptr;
  // These describe the next part for ParseOptions::take_data.
  bool has_only_data_ = true;
  size_t part_quads_ = 0, part_bytes_ = 0;

  std::vector<std::string> variables_;
  std::map<std::string, Var> names_;  // Of the innermost SELECT.
  uint64_t internal_variables_ = 0;
  uint64_t blank_labels_ = 0;  // Made for [] and ( ).
  // Blank node labels of patterns: which basic graph pattern each belongs to.
  struct BlankUse {
    uint64_t block;
    Var variable;
  };
  std::map<std::string, BlankUse> blanks_;
  uint64_t block_ = 0, blocks_ = 0;         // The current basic graph pattern; how many there were.
  std::set<std::string> data_labels_;       // Labels of the operation's INSERT DATA.
  std::set<std::string> used_data_labels_;  // Those of earlier operations.
  Selection* aggregates_to_ = nullptr;      // Where aggregates are allowed; null: they are not.

  // This is the innermost SELECT whose WHERE is being read, or null.
  const Selection* selection_ = nullptr;
  // These rules of that SELECT wait for the end of a group that binds their subjects.
  std::vector<LabelRule> labels_;
  std::map<std::string, NamedSubquery> subqueries_;
  // This has the names of the subqueries that were read, each after those that it includes.
  std::vector<std::string> read_subqueries_;
  size_t included_bytes_ = 0;
  // GRAPH, EXISTS or LATERAL would give a subquery here its graph or its values.
  bool in_context_ = false;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PARSER_PARSER_IMPL_H_
