#include "sparql/parser/graph_services.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sparql/algebra/procedure_call.h"
#include "sparql/algebra/walk.h"
#include "sparql/parser/parser_impl.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kPathNamespace = "http://www.ontotext.com/path#";
constexpr std::string_view kGasNamespace = "http://www.bigdata.com/rdf/gas#";
constexpr std::string_view kOwnNamespace = "urn:quadraft:";
constexpr std::string_view kBreadthFirstClass = "com.bigdata.rdf.graph.analytics.BFS";
// Without the weights of gas:linkAttrType, which is refused, shortest paths are breadth-first.
constexpr std::string_view kShortestPathsClass = "com.bigdata.rdf.graph.analytics.SSSP";

struct NamedService {
  std::string_view name;
  GraphService service;
};
constexpr NamedService kPathModes[] = {{"shortestPath", GraphService::kShortestPaths},
                                       {"allPaths", GraphService::kAllPaths},
                                       {"distance", GraphService::kDistance},
                                       {"cycle", GraphService::kCycles}};
constexpr NamedService kAlgorithms[] = {{"pageRank", GraphService::kPageRank},
                                        {"components", GraphService::kComponents},
                                        {"communities", GraphService::kCommunities},
                                        {"clustering", GraphService::kClustering},
                                        {"hops", GraphService::kHops},
                                        {"distances", GraphService::kDistances}};

// Returns the rest of an IRI in the namespace, and an empty text for anything else.
std::string_view NameIn(std::string_view space, const VarOrTerm& position) {
  const auto* const term = std::get_if<rdf::Term>(&position);
  if (term == nullptr || !term->is_iri() || !term->value.starts_with(space)) return {};
  return std::string_view(term->value).substr(space.size());
}

std::optional<GraphService> ServiceNamed(std::span<const NamedService> services,
                                         std::string_view name) {
  const auto found = std::ranges::find(services, name, &NamedService::name);
  return found == services.end() ? std::nullopt : std::optional(found->service);
}

bool IsEmptyGroup(const Pattern& pattern) {
  return pattern.kind == PatternKind::kBasic && pattern.triples.empty();
}

bool HasInScope(const Pattern& pattern, Var variable) {
  std::set<Var> scope;
  CollectInScope(pattern, &scope);
  return scope.contains(variable);
}

// The options of one service. Reading an option removes it, so that those left over are unknown.
class Options {
 public:
  Options(std::string_view space, std::string_view prefix) : space_(space), prefix_(prefix) {}

  // Removes the options from the body, and the SERVICE that GraphDB wants around the edges.
  void TakeFrom(PatternPtr* body) {
    TakeTriples(body);
    if ((*body)->kind == PatternKind::kService) return Unwrap(body);
    // A filter that is meant for the paths would otherwise be applied to the edges.
    if (space_ == kPathNamespace && !IsEmptyGroup(**body)) {
      Refuse("may contain only options, and one SERVICE <urn:path> with the pattern of the edges; ",
             "put VALUES and BIND before the search, and a FILTER for the paths behind it");
    }
  }

  std::vector<VarOrTerm> All(std::string_view name) {
    StrAppend(&known_, known_.empty() ? "" : ", ", name);
    auto found = values_.extract(std::string(name));
    return found.empty() ? std::vector<VarOrTerm>() : std::move(found.mapped());
  }
  std::optional<VarOrTerm> Optional(std::string_view name) {
    const std::vector<VarOrTerm> all = All(name);
    if (all.size() > 1) Refuse("has ", prefix_, name, " ", all.size(), " times, expected it once");
    return all.empty() ? std::nullopt : std::optional(all.front());
  }
  VarOrTerm Required(std::string_view name) {
    std::optional<VarOrTerm> value = Optional(name);
    if (!value) Refuse("lacks the option ", prefix_, name);
    return value.value_or(Var());
  }
  std::optional<Var> Variable(std::string_view name, const std::optional<VarOrTerm>& value) {
    if (value && std::holds_alternative<Var>(*value)) return std::get<Var>(*value);
    if (value) Refuse("has a constant for ", prefix_, name, ", expected a variable");
    return std::nullopt;
  }
  // Returns a variable that `edges` must bind.
  Var Column(std::string_view name, const VarOrTerm& value, const Pattern& edges) {
    const Var variable = Variable(name, value).value_or(Var());
    if (!HasInScope(edges, variable))
      Refuse("has a variable for ", prefix_, name, " that the pattern of its edges does not bind");
    return variable;
  }
  std::string Text(std::string_view name) {
    const std::optional<VarOrTerm> value = Optional(name);
    const rdf::Term* const term = value ? std::get_if<rdf::Term>(&*value) : nullptr;
    if (value && term == nullptr) Refuse("has a variable for ", prefix_, name, ", expected a text");
    return term == nullptr ? "" : term->value;
  }

  template <typename... Pieces>
  void Refuse(const Pieces&... pieces) {
    status_.Update(InvalidArgument(pieces...));
  }
  // A misspelled option is the likely cause of any other problem, so it is reported first.
  Status Finish() const {
    if (values_.empty()) return status_;
    return InvalidArgument("has no option ", prefix_, values_.begin()->first, "; it takes ",
                           known_);
  }

 private:
  void TakeTriples(PatternPtr* slot) {
    Pattern& pattern = **slot;
    std::erase_if(pattern.triples, [this](const TriplePattern& triple) {
      const std::string_view name = triple.path ? "" : NameIn(space_, triple.predicate);
      if (name.empty()) return false;
      values_[std::string(name)].push_back(triple.object);
      subjects_.push_back(triple.subject);
      return true;
    });
    using enum PatternKind;
    const PatternKind kind = pattern.kind;
    if (kind == kJoin || kind == kLeftJoin || kind == kMinus || kind == kFilter || kind == kExtend)
      TakeTriples(pattern.children.data());
    if (kind != kJoin) return;
    TakeTriples(&pattern.children[1]);
    const bool keeps_right = IsEmptyGroup(*pattern.children[0]);
    if (keeps_right || IsEmptyGroup(*pattern.children[1]))
      *slot = PatternPtr(std::move(pattern.children[keeps_right ? 1 : 0]));
  }

  void Unwrap(PatternPtr* slot) {
    Pattern& pattern = **slot;
    if (std::ranges::count(subjects_, pattern.graph) == 0 &&
        NameIn("urn:", pattern.graph) != "path")
      return Refuse("contains a SERVICE that is not named after the subject of its options");
    *slot = PatternPtr(std::move(pattern.children[0]));
  }

  const std::string_view space_, prefix_;
  std::map<std::string, std::vector<VarOrTerm>> values_;
  std::vector<VarOrTerm> subjects_;
  std::string known_;
  Status status_;
};

// A call while it is read.
struct Draft {
  ProcedureCall call;
  PatternPtr edges;
  std::vector<Var> columns;
};

PatternPtr OneTriple(VarOrTerm subject, VarOrTerm predicate, VarOrTerm object) {
  PatternPtr basic = MakePattern(PatternKind::kBasic);
  basic->triples.push_back({std::move(subject), std::move(predicate), std::move(object)});
  return basic;
}

// Without path:propertyBinding, an edge that is one triple still has that triple's predicate.
Var PropertyColumn(const std::function<Var()>& new_variable, Draft* draft) {
  std::vector<std::optional<VarOrTerm>>& positions = draft->call.positions;
  const auto& named = positions[path_position::kProperty];
  const Var* const variable = named ? std::get_if<Var>(&*named) : nullptr;
  if (variable != nullptr && HasInScope(*draft->edges, *variable)) return *variable;
  const Pattern* inner = draft->edges.get();
  while (inner->kind == PatternKind::kFilter || inner->kind == PatternKind::kGraph)
    inner = inner->children[0].get();
  if (inner->triples.size() == 1 && inner->triples[0].path == nullptr)
    positions[path_position::kFixedProperty] = inner->triples[0].predicate;
  const Var* const predicate = std::get_if<Var>(&*positions[path_position::kFixedProperty]);
  if (predicate == nullptr) return new_variable();
  // The column is a copy, because a preceding pattern may bind the predicate itself.
  draft->edges = MakePattern(PatternKind::kExtend, std::move(draft->edges));
  draft->edges->condition = MakeVariable(*predicate);
  positions[path_position::kFixedProperty].reset();
  return draft->edges->variable = new_variable();
}

void ReadPathSearch(Options& options, const std::function<Var()>& new_variable, Draft* draft) {
  namespace at = path_position;
  const auto mode = ServiceNamed(kPathModes, NameIn(kPathNamespace, options.Required("findPath")));
  if (!mode)
    options.Refuse("needs path:shortestPath, allPaths, distance or cycle as its path:findPath");
  draft->call.service = mode.value_or(GraphService::kShortestPaths);
  std::vector<std::optional<VarOrTerm>>& positions = draft->call.positions;
  constexpr std::pair<at::Position, std::string_view> kNames[] = {
      {at::kSource, "sourceNode"},
      {at::kDestination, "destinationNode"},
      {at::kMinLength, "minPathLength"},
      {at::kMaxLength, "maxPathLength"},
      {at::kBidirectional, "bidirectional"},
      {at::kPathIndex, "pathIndex"},
      {at::kEdgeIndex, "resultBindingIndex"},
      {at::kEdge, "resultBinding"},
      {at::kLength, "distanceBinding"},
      {at::kStart, "startNode"},
      {at::kEnd, "endNode"},
      {at::kProperty, "propertyBinding"}};
  for (const auto& [position, name] : kNames) positions[position] = options.Optional(name);
  positions[at::kFixedProperty] = rdf::Term::Iri(StrCat(kPathNamespace, "connectedTo"));
  // This one only tunes GraphDB's threads.
  options.Optional("poolSize");
  if (IsEmptyGroup(*draft->edges)) {
    draft->columns = {new_variable(), new_variable(), new_variable()};
    draft->edges = OneTriple(draft->columns[0], draft->columns[2], draft->columns[1]);
  } else if (!positions[at::kStart] || !positions[at::kEnd]) {
    options.Refuse("has a pattern for its edges, and so needs path:startNode and path:endNode");
  } else {
    draft->columns = {options.Column("startNode", *positions[at::kStart], *draft->edges),
                      options.Column("endNode", *positions[at::kEnd], *draft->edges)};
    draft->columns.push_back(PropertyColumn(new_variable, draft));
  }
  for (const VarOrTerm& exported : options.All("exportBinding")) {
    const Var variable = options.Column("exportBinding", exported, *draft->edges);
    if (std::ranges::count(draft->columns, variable) > 0) continue;
    draft->columns.push_back(variable);
    positions.emplace_back(variable);
  }
}

void ReadBreadthFirst(Options& options, const std::function<Var()>& new_variable, Draft* draft) {
  namespace at = path_position;
  draft->call.service = GraphService::kBreadthFirst;
  const std::string program = options.Text("gasClass");
  if (program != kBreadthFirstClass && program != kShortestPathsClass) {
    options.Refuse("needs the gas:gasClass \"", kBreadthFirstClass,
                   "\"; the services in <urn:quadraft:> have the other algorithms");
  }
  std::vector<std::optional<VarOrTerm>>& positions = draft->call.positions;
  positions[at::kSource] = options.Required("in");
  constexpr std::pair<at::Position, std::string_view> kNames[] = {
      {at::kDestination, "target"},    {at::kMaxLength, "maxIterations"},
      {at::kMaxVisited, "maxVisited"}, {at::kEnd, "out"},
      {at::kLength, "out1"},           {at::kStart, "out2"}};
  for (const auto& [position, name] : kNames) positions[position] = options.Optional(name);
  options.Optional("nthreads");
  if (!IsEmptyGroup(*draft->edges))
    options.Refuse("takes only options; name the edges with gas:linkType");
  const Var subject = new_variable(), object = new_variable();
  const std::optional<VarOrTerm> link = options.Optional("linkType");
  draft->edges =
      MakePattern(PatternKind::kFilter, OneTriple(subject, link ? *link : new_variable(), object));
  ExpressionPtr is_literal = MakeExpression(ExpressionKind::kFunction, MakeVariable(object));
  is_literal->function = "ISLITERAL";
  draft->edges->condition = MakeExpression(ExpressionKind::kNot, std::move(is_literal));
  draft->columns = {subject, object, new_variable()};
  const std::string direction = options.Text("traversalDirection");
  if (direction == "Reverse") {
    std::swap(draft->columns[0], draft->columns[1]);
  } else if (direction == "Undirected") {
    positions[at::kBidirectional] = rdf::Term::Literal("true", rdf::kXsdBoolean);
  } else if (!direction.empty() && direction != "Forward") {
    options.Refuse(
        "needs \"Forward\", \"Reverse\" or \"Undirected\" as its gas:traversalDirection");
  }
}

// One operand or one condition of a group.
struct Conjunct {
  PatternPtr pattern;
  ExpressionPtr condition;
  std::set<Var> variables = {};
  bool is_about_vertices = false;
};

void AddConjuncts(PatternPtr pattern, std::vector<Conjunct>* conjuncts) {
  if (pattern->kind == PatternKind::kJoin) {
    for (PatternPtr& child : pattern->children) AddConjuncts(std::move(child), conjuncts);
  } else if (pattern->kind != PatternKind::kBasic) {
    conjuncts->push_back({std::move(pattern), nullptr});
  } else {
    for (TriplePattern& triple : pattern->triples) {
      conjuncts->push_back({MakePattern(PatternKind::kBasic), nullptr});
      conjuncts->back().pattern->triples.push_back(std::move(triple));
    }
  }
}

std::vector<Conjunct> ConjunctsOf(PatternPtr group) {
  std::vector<Conjunct> conjuncts;
  if (group->kind == PatternKind::kFilter) {
    std::vector<ExpressionPtr> conditions;
    if (group->condition->kind == ExpressionKind::kAnd) conditions.swap(group->condition->args);
    if (conditions.empty()) conditions.push_back(std::move(group->condition));
    for (ExpressionPtr& condition : conditions)
      conjuncts.push_back({nullptr, std::move(condition)});
    group = PatternPtr(std::move(group->children[0]));
  }
  AddConjuncts(std::move(group), &conjuncts);
  for (Conjunct& one : conjuncts) {
    const auto add = [&one](const Var* variable) { one.variables.insert(*variable); };
    one.pattern ? VisitVariables(one.pattern.get(), add) : VisitVariables(one.condition.get(), add);
  }
  return conjuncts;
}

// Returns null if no operand is of that kind.
PatternPtr GroupOf(std::vector<Conjunct>& conjuncts, bool about_vertices) {
  PatternPtr group;
  std::vector<ExpressionPtr> conditions;
  for (Conjunct& one : conjuncts) {
    if (one.is_about_vertices != about_vertices) continue;
    if (one.condition != nullptr) {
      conditions.push_back(std::move(one.condition));
    } else if (group == nullptr) {
      group = std::move(one.pattern);
    } else if (group->kind == PatternKind::kBasic && one.pattern->kind == PatternKind::kBasic) {
      group->triples.push_back(std::move(one.pattern->triples.front()));
    } else {
      group = MakePattern(PatternKind::kJoin, std::move(group), std::move(one.pattern));
    }
  }
  if (group == nullptr || conditions.empty()) return group;
  group = MakePattern(PatternKind::kFilter, std::move(group));
  group->condition = Conjunction(std::move(conditions));
  return group;
}

// `?a :cites ?b . ?v a :Paper` means the edges and the vertices, and not their cross product. So
// the part that is connected with the vertex becomes a branch of a union, unless it is all.
PatternPtr SeparateVertices(PatternPtr body, Var vertex, Var source) {
  std::vector<Conjunct> conjuncts = ConjunctsOf(std::move(body));
  std::set<Var> connected = {vertex};
  const auto is_connected = [&connected](Var variable) { return connected.contains(variable); };
  for (bool grows = true; std::exchange(grows, false);) {
    for (Conjunct& one : conjuncts) {
      if (one.is_about_vertices || std::ranges::none_of(one.variables, is_connected)) continue;
      connected.insert(one.variables.begin(), one.variables.end());
      grows = one.is_about_vertices = true;
    }
  }
  if (connected.contains(source)) {
    for (Conjunct& one : conjuncts) one.is_about_vertices = false;
  }
  PatternPtr edges = GroupOf(conjuncts, false), vertices = GroupOf(conjuncts, true);
  if (edges == nullptr || vertices == nullptr) return std::move(edges ? edges : vertices);
  return MakePattern(PatternKind::kUnion, std::move(edges), std::move(vertices));
}

Status ReadAlgorithm(GraphService service, Options& options, Draft* draft) {
  namespace at = algorithm_position;
  using enum GraphService;
  draft->call.service = service;
  for (const std::string_view name : {"source", "target"})
    draft->columns.push_back(options.Column(name, options.Required(name), *draft->edges));
  std::vector<std::optional<VarOrTerm>>& positions = draft->call.positions;
  positions[at::kNode] = options.Required("node");
  positions[at::kValue] = options.Optional("value");
  positions[at::kUndirected] = options.Optional("undirected");
  if (service == kHops || service == kDistances) positions[at::kFrom] = options.Required("from");
  if (service == kPageRank || service == kCommunities)
    positions[at::kIterations] = options.Optional("iterations");
  if (service == kPageRank) positions[at::kDamping] = options.Optional("damping");
  if (service == kDistances)
    draft->columns.push_back(options.Column("weight", options.Required("weight"), *draft->edges));
  const std::optional<VarOrTerm> named = options.Optional("vertex");
  const Var vertex = named ? options.Column("vertex", *named, *draft->edges) : draft->columns[0];
  QR_RETURN_IF_ERROR(options.Finish());
  if (std::ranges::count(draft->columns, vertex) > 0) return OkStatus();
  draft->edges = SeparateVertices(std::move(draft->edges), vertex, draft->columns[0]);
  draft->columns.push_back(vertex);
  return OkStatus();
}

}  // namespace

bool IsGraphService(const VarOrTerm& name) {
  return !NameIn(kPathNamespace, name).empty() || !NameIn(kGasNamespace, name).empty() ||
         !NameIn(kOwnNamespace, name).empty();
}

StatusOr<std::unique_ptr<Pattern>> ReadGraphService(const rdf::Term& name,
                                                    std::unique_ptr<Pattern> body,
                                                    const std::function<Var()>& new_variable) {
  const auto algorithm = ServiceNamed(kAlgorithms, NameIn(kOwnNamespace, name));
  const bool is_path = NameIn(kPathNamespace, name) == "search";
  if (!algorithm && !is_path && NameIn(kGasNamespace, name) != "service") {
    std::string known = "path:search, gas:service";
    for (const NamedService& one : kAlgorithms) StrAppend(&known, ", qr:", one.name);
    return InvalidArgument("is not built in, expected one of ", known);
  }
  Options options = algorithm ? Options(kOwnNamespace, "qr:")
                    : is_path ? Options(kPathNamespace, "path:")
                              : Options(kGasNamespace, "gas:");
  options.TakeFrom(&body);
  Draft draft{.call = {.name = name}, .edges = std::move(body)};
  if (algorithm) {
    draft.call.argument_count = algorithm_position::kArguments;
    draft.call.positions.resize(algorithm_position::kCount);
    QR_RETURN_IF_ERROR(ReadAlgorithm(*algorithm, options, &draft));
  } else {
    draft.call.argument_count = path_position::kArguments;
    draft.call.positions.resize(path_position::kFirstExport);
    (is_path ? ReadPathSearch : ReadBreadthFirst)(options, new_variable, &draft);
    QR_RETURN_IF_ERROR(options.Finish());
  }
  if (std::set(draft.columns.begin(), draft.columns.end()).size() < draft.columns.size())
    return InvalidArgument("has one variable for two parts of an edge, expected one for each");
  PatternPtr projection = MakePattern(PatternKind::kProject, std::move(draft.edges));
  projection->variables = std::move(draft.columns);
  PatternPtr procedure =
      MakePattern(PatternKind::kProcedure, MakePattern(PatternKind::kBasic), std::move(projection));
  procedure->call = std::make_shared<const ProcedureCall>(std::move(draft.call));
  return procedure;
}

}  // namespace quadraft::sparql
