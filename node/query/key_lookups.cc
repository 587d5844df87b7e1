#include "node/query/key_lookups.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/mutant.h"
#include "node/query/read_set.h"
#include "sparql/algebra/walk.h"
#include "sparql/update/read_patterns.h"

namespace quadraft::node {
namespace {

// Returns at most one value more than a query may locate.
std::vector<rdf::Term> ObjectsListedFor(const sparql::Pattern& where,
                                        const sparql::VarOrTerm& object) {
  if (const auto* const term = std::get_if<rdf::Term>(&object)) return {*term};
  const sparql::Var variable = std::get<sparql::Var>(object);
  std::vector<rdf::Term> values;
  sparql::AnyPattern(where, [&](const sparql::Pattern& part) {
    if (part.kind == sparql::PatternKind::kExtend && part.variable == variable &&
        part.condition->kind == sparql::ExpressionKind::kTerm)
      values.push_back(part.condition->term);
    const auto found = std::ranges::find(part.value_variables, variable);
    if (found == part.value_variables.end()) return false;
    const auto column = static_cast<size_t>(found - part.value_variables.begin());
    return std::ranges::any_of(part.value_rows, [&](const auto& row) {
      if (row[column]) values.push_back(row[column].value());
      return values.size() > kLocatedKeysMax;
    });
  });
  return values;
}

bool IsReadyAt(const proto::KeyBuildRecord& build, Timestamp at) {
  if (QR_MUTANT("key-index-used-before-ready")) return true;
  return build.state() == proto::KeyBuildRecord::READY && Timestamp(build.ready_at()) <= at;
}

}  // namespace

std::vector<KeyLookups::Key> KeysToLocate(const sparql::Query& query, const KeyBuilds& builds,
                                          std::string_view dataset, Timestamp at) {
  if (query.pattern == nullptr) return {};
  std::map<std::pair<rdf::Term, rdf::Term>, const KeyBuild*> wanted;
  const auto add = [&](const sparql::TriplePattern& triple) {
    const auto* const predicate = std::get_if<rdf::Term>(&triple.predicate);
    if (predicate == nullptr || triple.path != nullptr ||
        std::holds_alternative<rdf::Term>(triple.subject))
      return false;
    const auto build = std::ranges::find_if(builds, [&](const KeyBuild& one) {
      return one.record().dataset() == dataset && IsReadyAt(one.record(), at) &&
             one.Covers(*predicate);
    });
    if (build == builds.end()) return false;
    for (rdf::Term& object : ObjectsListedFor(*query.pattern, triple.object))
      wanted[{*predicate, std::move(object)}] = &*build;
    return wanted.size() > kLocatedKeysMax;
  };
  const bool has_too_many = sparql::AnyPattern(*query.pattern, [&add](const sparql::Pattern& part) {
    return std::ranges::any_of(part.triples, add);
  });
  if (has_too_many) return {};
  std::vector<KeyLookups::Key> keys;
  keys.reserve(wanted.size());
  for (const auto& [key, build] : wanted)
    keys.push_back({key.first, key.second, build->EntriesOf(key.first, key.second)});
  return keys;
}

std::vector<txn::ReadPattern> PatternsToCopy(const std::vector<txn::ReadPattern>& reads,
                                             const std::vector<KeyLookups::Key>& keys) {
  std::vector<txn::ReadPattern> patterns;
  for (txn::ReadPattern pattern : reads) {
    const auto is_its_key = [&pattern](const KeyLookups::Key& key) {
      return pattern.predicate == key.predicate && pattern.object == key.object;
    };
    if (!pattern.subject && std::ranges::none_of(keys, is_its_key)) return {};
    pattern.graph.reset();
    if (!sparql::HasPattern(patterns, pattern)) patterns.push_back(std::move(pattern));
    if (patterns.size() > kReadSetSubjectsMax) return {};
  }
  return patterns;
}

}  // namespace quadraft::node
