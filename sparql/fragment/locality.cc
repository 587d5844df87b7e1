#include "sparql/fragment/locality.h"

#include <algorithm>

#include "sparql/algebra/foreign_vocabulary.h"
#include "sparql/algebra/search_pattern.h"
#include "sparql/algebra/walk.h"
#include "sparql/functions/registry.h"
#include "sparql/planner/planner.h"

namespace quadraft::sparql {
namespace {

using Center = std::optional<StarCenter>;

// Returns true if the path follows exactly one edge forwards.
bool IsOneStep(const Path& path) {
  if (path.kind == PathKind::kNegatedSet) return path.negated_inverse.empty();
  return (path.kind == PathKind::kLink || path.kind == PathKind::kAlternative) &&
         std::ranges::all_of(path.args, [](const auto& arg) { return IsOneStep(*arg); });
}

Center CenterOfTriple(const Partitioner& partitioner, const TriplePattern& triple) {
  // Whether a computed predicate is refused depends on the quads of all shards.
  if (!ComputedPredicatesOf(triple).empty() || (triple.path != nullptr && !IsOneStep(*triple.path)))
    return std::nullopt;
  if (!partitioner.has_families()) return StarCenter{triple.subject};
  const auto* const predicate = std::get_if<rdf::Term>(&triple.predicate);
  if (predicate == nullptr || triple.path != nullptr) return std::nullopt;
  return StarCenter{triple.subject, partitioner.FamilyOf(*predicate)};
}

Center CenterOfTriples(const Partitioner& partitioner, const std::vector<TriplePattern>& triples) {
  if (triples.empty()) return std::nullopt;
  const Center first = CenterOfTriple(partitioner, triples.front());
  const auto is_same = [&](const TriplePattern& triple) {
    return CenterOfTriple(partitioner, triple) == first;
  };
  return std::all_of(triples.begin() + 1, triples.end(), is_same) ? first : std::nullopt;
}

// A search belongs to its subject's star unless its limit or its scores depend on other shards.
Center CenterOfSearch(const Partitioner& partitioner, const Pattern& pattern) {
  const std::optional<VarOrTerm>& subject = pattern.search->outputs[kFoundSubject];
  if (!pattern.search->separable || !subject || partitioner.has_families() ||
      !IsConstant(*pattern.children[0]))
    return std::nullopt;
  return StarCenter{*subject};
}

// Returns true if each solution is one quad, whatever its predicate is.
bool MatchesSingleQuads(const Pattern& pattern) {
  const Pattern& basic = pattern.kind == PatternKind::kGraph ? *pattern.children[0] : pattern;
  return basic.triples.size() == 1 && basic.triples[0].path == nullptr &&
         ComputedPredicatesOf(basic.triples[0]).empty();
}

bool ExpressionsRunAtShard(const Partitioner& partitioner, const Pattern& pattern,
                           const Center& center) {
  return std::ranges::all_of(ExpressionsOf(pattern), [&](const Expression* expression) {
    return RunsAtShard(partitioner, *expression, center);
  });
}

bool KeepsCenter(const std::vector<Var>& variables, const StarCenter& center) {
  const Var* const variable = center.variable();
  return variable == nullptr || std::ranges::count(variables, *variable) > 0;
}

// The first child of `pattern` is a star around `center`.
bool StaysStar(const Partitioner& partitioner, const Pattern& pattern, const StarCenter& center) {
  const auto is_same = [&](const auto& child) { return CenterOf(partitioner, *child) == center; };
  switch (pattern.kind) {
    case PatternKind::kJoin:
    case PatternKind::kLeftJoin:
    case PatternKind::kMinus:
      return IsConstant(*pattern.children[1]) || is_same(pattern.children[1]);
    case PatternKind::kUnion:
      return std::all_of(pattern.children.begin() + 1, pattern.children.end(), is_same);
    case PatternKind::kGraph:
      // Around another GRAPH it asks only whether its graph exists, which no single shard knows.
      return !AnyPattern(*pattern.children[0],
                         [](const Pattern& inner) { return inner.kind == PatternKind::kGraph; });
    case PatternKind::kGroup:
      return !pattern.group_keys.empty() && KeepsCenter(pattern.group_keys, center);
    case PatternKind::kProject:
      return KeepsCenter(pattern.variables, center);
    case PatternKind::kFilter:
    case PatternKind::kExtend:
    case PatternKind::kDistinct:
    case PatternKind::kReduced:
      return true;
    default:
      return false;
  }
}

// Appends all values that `variable` can have, if a VALUES or a BIND in the pattern lists them.
bool AddListedValues(const Pattern& pattern, Var variable, std::vector<rdf::Term>* values) {
  if (pattern.kind == PatternKind::kValues) {
    const auto found = std::ranges::find(pattern.value_variables, variable);
    const auto column = static_cast<size_t>(found - pattern.value_variables.begin());
    const auto is_bound = [column](const auto& row) { return row[column].has_value(); };
    if (found == pattern.value_variables.end() ||
        !std::ranges::all_of(pattern.value_rows, is_bound))
      return false;
    for (const auto& row : pattern.value_rows) values->push_back(*row[column]);
    return true;
  }
  if (pattern.kind == PatternKind::kExtend && pattern.variable == variable) {
    if (pattern.condition->kind != ExpressionKind::kTerm) return false;
    values->push_back(pattern.condition->term);
    return true;
  }
  if (pattern.children.empty() || pattern.kind == PatternKind::kUnion) return false;
  if ((pattern.kind == PatternKind::kProject && !std::ranges::count(pattern.variables, variable)) ||
      (pattern.kind == PatternKind::kGroup && !std::ranges::count(pattern.group_keys, variable)))
    return false;
  return AddListedValues(*pattern.children[0], variable, values) ||
         (pattern.kind == PatternKind::kJoin &&
          AddListedValues(*pattern.children[1], variable, values));
}

bool AddListedSubjects(const Partitioner& partitioner, const Pattern& pattern,
                       std::vector<rdf::Term>* subjects) {
  // The subject of a single quad counts even if its family is open.
  if (const Center center =
          CenterOf(MatchesSingleQuads(pattern) ? Partitioner() : partitioner, pattern)) {
    if (const Var* const variable = center->variable())
      return AddListedValues(pattern, *variable, subjects);
    subjects->push_back(std::get<rdf::Term>(center->subject));
    return true;
  }
  return std::ranges::all_of(pattern.children, [&](const auto& child) {
    return AddListedSubjects(partitioner, *child, subjects);
  });
}

using Buckets = std::optional<std::vector<uint32_t>>;

// Returns the buckets of all objects that a triple can have, according to one of the `scopes`.
Buckets BucketsOfTriple(const TriplePattern& triple, const std::vector<const Pattern*>& scopes,
                        LocateKey locate) {
  const auto* const predicate = std::get_if<rdf::Term>(&triple.predicate);
  if (predicate == nullptr || triple.path != nullptr || !triple.terms.empty()) return std::nullopt;
  std::vector<rdf::Term> objects;
  const Var* const variable = std::get_if<Var>(&triple.object);
  const auto lists = [&](const Pattern* scope) {
    return AddListedValues(*scope, *variable, &objects);
  };
  if (variable == nullptr) objects.push_back(std::get<rdf::Term>(triple.object));
  if (variable != nullptr && !std::ranges::any_of(scopes, lists)) return std::nullopt;
  std::vector<uint32_t> buckets;
  for (const rdf::Term& object : objects) {
    const std::vector<uint32_t>* const located = locate(*predicate, object);
    if (located == nullptr) return std::nullopt;
    buckets.insert(buckets.end(), located->begin(), located->end());
  }
  return buckets;
}

// `scopes` are the patterns around `part` whose listed values restrict its variables.
Buckets BucketsOfPart(const Pattern& part, std::vector<const Pattern*> scopes, LocateKey locate) {
  // A subquery may use the name of an outer variable for another one.
  if (part.kind == PatternKind::kProject || part.kind == PatternKind::kGroup) scopes.clear();
  scopes.push_back(&part);
  Buckets fewest;
  if (part.kind == PatternKind::kUnion) {
    fewest.emplace();
    for (const auto& branch : part.children) {
      const Buckets more = BucketsOfPart(*branch, scopes, locate);
      if (!more) return std::nullopt;
      fewest->insert(fewest->end(), more->begin(), more->end());
    }
    return fewest;
  }
  const auto consider = [&fewest](Buckets other) {
    if (other && (!fewest || other->size() < fewest->size())) fewest = std::move(other);
  };
  for (const TriplePattern& triple : part.triples)
    consider(BucketsOfTriple(triple, scopes, locate));
  // A solution needs no match of the second child of OPTIONAL or MINUS.
  if (!part.children.empty()) consider(BucketsOfPart(*part.children[0], scopes, locate));
  if (part.kind == PatternKind::kJoin) consider(BucketsOfPart(*part.children[1], scopes, locate));
  return fewest;
}

// Returns true if several triples have an object that nothing else reads. A fragment would list all
// combinations of their values, while a test for each outer row stops at the first one.
bool ListsUnreadObjects(const Pattern& pattern, const VarSet& outer) {
  const auto is_unread = [&](const TriplePattern& triple) {
    const Var* const object = std::get_if<Var>(&triple.object);
    const auto reads = [&](const TriplePattern& other) {
      return other.subject == triple.object || other.object == triple.object;
    };
    return object != nullptr && !Contains(outer, *object) &&
           std::ranges::count_if(pattern.triples, reads) == 1;
  };
  return std::ranges::count_if(pattern.triples, is_unread) > 1;
}

}  // namespace

Center CenterOf(const Partitioner& partitioner, const Pattern& pattern) {
  if (pattern.children.empty()) return CenterOfTriples(partitioner, pattern.triples);
  if (pattern.kind == PatternKind::kSearch) return CenterOfSearch(partitioner, pattern);
  if (pattern.kind == PatternKind::kJoin && IsConstant(*pattern.children[0]))
    return CenterOf(partitioner, *pattern.children[1]);
  Center center = CenterOf(partitioner, *pattern.children[0]);
  if (center && StaysStar(partitioner, pattern, *center) &&
      ExpressionsRunAtShard(partitioner, pattern, center))
    return center;
  return std::nullopt;
}

bool IsDistributive(const Partitioner& partitioner, const Pattern& pattern) {
  if (MatchesSingleQuads(pattern) || CenterOf(partitioner, pattern)) return true;
  switch (pattern.kind) {
    case PatternKind::kUnion:
    case PatternKind::kFilter:
    case PatternKind::kExtend:
    case PatternKind::kProject:
      return ExpressionsRunAtShard(partitioner, pattern, std::nullopt) &&
             std::ranges::all_of(pattern.children, [&](const auto& child) {
               return IsDistributive(partitioner, *child);
             });
    default:
      return false;
  }
}

bool IsConstant(const Pattern& pattern) {
  switch (pattern.kind) {
    case PatternKind::kBasic:
      return pattern.triples.empty();
    case PatternKind::kValues:
      return pattern.table == nullptr && pattern.value_rows.size() <= kCopiedValuesMax;
    case PatternKind::kJoin:
    case PatternKind::kUnion:
    case PatternKind::kFilter:
    case PatternKind::kExtend:
      return std::ranges::all_of(pattern.children,
                                 [](const auto& child) { return IsConstant(*child); }) &&
             ExpressionsRunAtShard(Partitioner(), pattern, std::nullopt);
    default:
      return false;
  }
}

bool RunsAtShard(const Partitioner& partitioner, const Expression& expression,
                 const Center& center) {
  if (expression.pattern != nullptr)
    return center && CenterOf(partitioner, *expression.pattern) == center;
  if (expression.kind == ExpressionKind::kFunction) {
    // The asking node reports an unknown function, even if no shard needs to be asked.
    const auto function = ResolveFunction(expression.function, expression.args.size());
    if (!function.ok() || !(*function)->deterministic) return false;
  }
  return std::ranges::all_of(
      expression.args, [&](const auto& arg) { return RunsAtShard(partitioner, *arg, center); });
}

std::optional<std::vector<rdf::Term>> ListedSubjects(const Partitioner& partitioner,
                                                     const Pattern& pattern) {
  std::vector<rdf::Term> subjects;
  if (!AddListedSubjects(partitioner, pattern, &subjects)) return std::nullopt;
  return subjects;
}

std::optional<std::vector<uint32_t>> BucketsOfStar(const Pattern& star, LocateKey locate) {
  return BucketsOfPart(star, {}, locate);
}

bool RunsAsSemiJoin(const Expression& conjunct, const VarSet& outer) {
  const Expression& test = conjunct.kind == ExpressionKind::kNot ? *conjunct.args[0] : conjunct;
  return IsDeterministic(conjunct) && Planner::IsSemiJoin(conjunct, outer) &&
         !ListsUnreadObjects(*test.pattern, outer);
}

bool ReadsQuads(const Pattern& pattern) {
  return AnyPattern(pattern, [](const Pattern& part) {
    return !part.triples.empty() || part.kind == PatternKind::kGraph ||
           part.kind == PatternKind::kSearch;
  });
}

}  // namespace quadraft::sparql
