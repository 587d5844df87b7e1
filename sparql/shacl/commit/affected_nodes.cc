#include "sparql/shacl/commit/affected_nodes.h"

#include <algorithm>

#include "core/base/mutant.h"

namespace quadraft::sparql::shacl {
namespace {

constexpr std::string_view kTypePredicate = "http://www.w3.org/1999/02/22-rdf-syntax-ns#type";

std::string_view PredicateOf(const WrittenQuad& written) { return written.quad->predicate.value; }
bool AnyChange(const WrittenQuad& written) {
  return written.inserted || !QR_MUTANT("deletion-not-followed");
}
bool IsInsertion(const WrittenQuad& written) { return written.inserted; }

void Unite(const IdSet& more, IdSet* ids) {
  if (more.empty()) return;
  ids->insert(ids->end(), more.begin(), more.end());
  SortAndDeduplicate(ids);
}

}  // namespace

void NodeSet::Add(const NodeSet& other) {
  all = all || other.all;
  Unite(other.ids, &ids);
}

AffectedNodes::AffectedNodes(const Scope& scope, const ClassHierarchy& old_hierarchy,
                             std::span<const WrittenQuad> written, DataGraph* data,
                             Validator* validator)
    : scope_(scope),
      old_hierarchy_(old_hierarchy),
      data_(*data),
      validator_(*validator),
      written_(written.begin(), written.end()) {
  std::ranges::stable_sort(written_, {}, PredicateOf);
}

std::span<const WrittenQuad> AffectedNodes::With(std::string_view predicate) const {
  const auto range = std::ranges::equal_range(written_, predicate, {}, PredicateOf);
  return {range.begin(), range.end()};
}

Status AffectedNodes::AddEnds(std::span<const WrittenQuad> quads, bool objects,
                              absl::FunctionRef<bool(const WrittenQuad&)> counts, IdSet* nodes) {
  for (const WrittenQuad& written : quads) {
    if (!counts(written)) continue;
    QR_ASSIGN_OR_RETURN(nodes->emplace_back(),
                        data_.IdOf(objects ? written.quad->object : written.quad->subject));
  }
  if (!quads.empty()) SortAndDeduplicate(nodes);
  return OkStatus();
}

StatusOr<IdSet> AffectedNodes::Retyped(const rdf::Term& type, bool gained) {
  const std::set<rdf::Term>&now = scope_.hierarchy.at(type), &before = old_hierarchy_.at(type);
  const std::set<rdf::Term>&with = gained ? now : before, &without = gained ? before : now;
  IdSet nodes;
  const auto counts = [&](const WrittenQuad& written) {
    return written.inserted == gained && with.contains(written.quad->object);
  };
  QR_RETURN_IF_ERROR(AddEnds(With(kTypePredicate), /*objects=*/false, counts, &nodes));
  if (&now == &before) return nodes;
  for (const rdf::Term& subclass : with) {
    if (without.contains(subclass)) continue;
    QR_ASSIGN_OR_RETURN(const IdSet instances, data_.DirectInstancesOf(subclass));
    Unite(instances, &nodes);
  }
  return nodes;
}

StatusOr<NodeSet> AffectedNodes::ReadBy(const Query& query) {
  const QueryReads& reads = scope_.compiled->dependencies.queries.at(&query);
  const auto matches = [&reads](const WrittenQuad& written) {
    return std::ranges::any_of(reads.patterns, [&written](const txn::ReadPattern& pattern) {
      return pattern.Matches(*written.quad);
    });
  };
  if (reads.star == QueryReads::Star::kNone)
    return NodeSet{.all = std::ranges::any_of(written_, matches)};
  NodeSet subjects;
  QR_RETURN_IF_ERROR(AddEnds(written_, /*objects=*/false, matches, &subjects.ids));
  return subjects;
}

StatusOr<NodeSet> AffectedNodes::NewTargetsOf(const Shape& shape) {
  const Targets& targets = shape.targets;
  NodeSet nodes;
  for (const rdf::Term& type : targets.classes) {
    QR_ASSIGN_OR_RETURN(const IdSet instances, Retyped(type, /*gained=*/true));
    Unite(instances, &nodes.ids);
  }
  for (const bool objects : {false, true}) {
    for (const rdf::Term& predicate : objects ? targets.objects_of : targets.subjects_of)
      QR_RETURN_IF_ERROR(AddEnds(With(predicate.value), objects, IsInsertion, &nodes.ids));
  }
  for (const Query& query : targets.queries) {
    QR_ASSIGN_OR_RETURN(const NodeSet selected, ReadBy(query));
    nodes.Add(selected);
  }
  return nodes;
}

StatusOr<IdSet> AffectedNodes::Origins(const Path& path, bool inverse) {
  IdSet origins;
  if (path.kind == PathKind::kLink) {
    QR_RETURN_IF_ERROR(AddEnds(With(path.iri.value), inverse, AnyChange, &origins));
    return origins;
  }
  if (path.kind == PathKind::kInverse) return Origins(*path.args[0], !inverse);
  // A sequence is taken from its far end.
  for (size_t i = 0; i < path.args.size(); ++i) {
    const Path& part = *path.args[inverse ? i : path.args.size() - 1 - i];
    if (path.kind == PathKind::kSequence && !origins.empty()) {
      QR_ASSIGN_OR_RETURN(origins, data_.Follow(part, origins, !inverse));
    }
    QR_ASSIGN_OR_RETURN(const IdSet more, Origins(part, inverse));
    Unite(more, &origins);
  }
  const bool repeats = path.kind == PathKind::kZeroOrMore || path.kind == PathKind::kOneOrMore;
  if (repeats && !origins.empty()) {
    QR_ASSIGN_OR_RETURN(const IdSet earlier, data_.Follow(path, origins, !inverse));
    Unite(earlier, &origins);
  }
  return origins;
}

StatusOr<NodeSet> AffectedNodes::Turned(ShapeId id, bool to_valid) {
  if (const auto known = turned_.find({id, to_valid}); known != turned_.end()) return known->second;
  const Shape& shape = scope_.compiled->shapes->all[id];
  NodeSet nodes;
  for (const Constraint& constraint : shape.constraints) {
    QR_ASSIGN_OR_RETURN(const NodeSet more, Turned(shape, constraint, to_valid));
    nodes.Add(more);
  }
  return turned_[{id, to_valid}] = std::move(nodes);
}

StatusOr<NodeSet> AffectedNodes::Turned(const Shape& shape, const Constraint& constraint,
                                        bool to_valid) {
  QR_ASSIGN_OR_RETURN(NodeSet nodes, TurnedValues(shape, constraint, to_valid));
  if (shape.path != nullptr) {
    if (QR_MUTANT("referrer-not-checked")) nodes.ids.clear();
    if (!nodes.all && !nodes.ids.empty()) {
      QR_ASSIGN_OR_RETURN(nodes.ids, data_.Follow(*shape.path, nodes.ids, /*inverse=*/true));
    }
    QR_ASSIGN_OR_RETURN(const IdSet origins, Origins(*shape.path, /*inverse=*/false));
    Unite(origins, &nodes.ids);
  }
  if (ComparesProperties(constraint.component)) {
    QR_RETURN_IF_ERROR(
        AddEnds(With(constraint.terms.front().value), /*objects=*/false, AnyChange, &nodes.ids));
  }
  if (constraint.component == Component::kSparql) {
    const Query& query = constraint.query->query;
    if (scope_.compiled->dependencies.queries.at(&query).star != QueryReads::Star::kOnValue) {
      QR_ASSIGN_OR_RETURN(const NodeSet focus, ReadBy(query));
      nodes.Add(focus);
    }
  }
  return nodes;
}

StatusOr<NodeSet> AffectedNodes::TurnedValues(const Shape& shape, const Constraint& constraint,
                                              bool to_valid) {
  if (AsksOtherShapes(constraint.component)) return TurnedByShapes(shape, constraint, to_valid);
  NodeSet values;
  if (constraint.component == Component::kClass) {
    QR_ASSIGN_OR_RETURN(values.ids, Retyped(constraint.terms.front(), to_valid));
  } else if (constraint.component == Component::kClosed) {
    const auto is_forbidden = [&](const WrittenQuad& written) {
      return written.inserted != to_valid &&
             std::ranges::count(constraint.terms, written.quad->predicate) == 0;
    };
    QR_RETURN_IF_ERROR(AddEnds(written_, /*objects=*/false, is_forbidden, &values.ids));
  } else if (constraint.component == Component::kSparql) {
    const Query& query = constraint.query->query;
    if (scope_.compiled->dependencies.queries.at(&query).star == QueryReads::Star::kOnValue)
      return ReadBy(query);
  }
  return values;
}

StatusOr<NodeSet> AffectedNodes::TurnedByShapes(const Shape& shape, const Constraint& constraint,
                                                bool to_valid) {
  const Component component = constraint.component;
  NodeSet values;
  for (size_t i = 0; i < constraint.shapes.size(); ++i) {
    // The siblings of a qualified shape exclude the values that conform to them.
    const bool is_sibling = i > 0 && component >= Component::kQualifiedMinCount;
    const bool negates =
        (component == Component::kNot || component == Component::kQualifiedMaxCount) != is_sibling;
    for (const bool direction : {false, true}) {
      if (component != Component::kXone && direction != (to_valid != negates)) continue;
      QR_ASSIGN_OR_RETURN(NodeSet turned, Turned(constraint.shapes[i], direction));
      // A node may have many referrers, so its verdict is looked at before the walk back to them.
      if (shape.path != nullptr && !turned.all && !turned.ids.empty()) {
        QR_ASSIGN_OR_RETURN(const std::vector<bool> conforms,
                            validator_.Conforming(constraint.shapes[i], turned.ids));
        IdSet confirmed;
        for (size_t n = 0; n < conforms.size(); ++n) {
          if (conforms[n] == direction) confirmed.push_back(turned.ids[n]);
        }
        turned.ids = std::move(confirmed);
      }
      values.Add(turned);
    }
  }
  return values;
}

}  // namespace quadraft::sparql::shacl
