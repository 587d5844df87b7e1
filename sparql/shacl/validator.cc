#include "sparql/shacl/validator.h"

#include <algorithm>
#include <map>

#include "absl/container/flat_hash_set.h"

namespace quadraft::sparql::shacl {
namespace {

// So many focus nodes are checked together.
constexpr size_t kFocusNodesPerStep = 1024;
// The cache of verdicts is dropped between two steps when it has more entries than this.
constexpr size_t kCachedVerdictsMax = 1u << 18;
constexpr size_t kBytesPerVerdict = 48, kBytesPerVisit = 160;
constexpr size_t kWorkPerFocusNode = 64;

// Returns true if a value that conforms to so many of the constraint's shapes is valid.
bool IsValid(const Constraint& constraint, size_t conforming) {
  switch (constraint.component) {
    case Component::kNot:
      return conforming == 0;
    case Component::kOr:
      return conforming > 0;
    case Component::kXone:
      return conforming == 1;
    default:
      return conforming == constraint.shapes.size();
  }
}

}  // namespace

Validator::Validator(const Shapes& shapes, DataGraph* data)
    : shapes_(shapes),
      data_(data),
      context_(data->context()),
      core_(data, &context_),
      sparql_(shapes, data),
      charge_(&context_) {}

void Validator::Reset() {
  cached_.clear();
  recursive_.clear();
  results_.clear();
  result_bytes_ = 0;
}

Status Validator::UpdateCharge() {
  return charge_.Set((cached_.size() + recursive_.size()) * kBytesPerVerdict + result_bytes_);
}

Status Validator::Validate(ShapeId shape, const Constraint& constraint,
                           std::span<const TermId> focus) {
  // A recursive property shape reports each node once. Any other does so for each way to the node.
  absl::flat_hash_set<Visit> reported;  // It is never iterated.
  for (size_t begin = 0; begin < focus.size(); begin += kFocusNodesPerStep) {
    const auto step = focus.subspan(begin, std::min(kFocusNodesPerStep, focus.size() - begin));
    if (shapes_.all[shape].cycle) {
      for (const TermId node : step) reported.insert({shape, node});
    }
    std::vector<Pending> pending;
    QR_RETURN_IF_ERROR(Report(shapes_.all[shape], {&constraint, 1}, step, &pending));
    while (!pending.empty()) {
      Pending next = std::move(pending.back());
      pending.pop_back();
      const Shape& property = shapes_.all[next.shape];
      std::erase_if(next.focus, [&](TermId node) {
        return property.cycle && !reported.insert({next.shape, node}).second;
      });
      if (!next.focus.empty())
        QR_RETURN_IF_ERROR(Report(property, property.constraints, next.focus, &pending));
    }
    if (cached_.size() > kCachedVerdictsMax) cached_ = {};
  }
  return OkStatus();
}

Status Validator::Report(const Shape& shape, std::span<const Constraint> constraints,
                         std::span<const TermId> focus, std::vector<Pending>* pending) {
  MemoryCharge charge(&context_);
  QR_ASSIGN_OR_RETURN(const ValueNodes nodes, ValueNodesOf(shape, focus, &charge));
  for (const Constraint& constraint : constraints) {
    if (constraint.component == Component::kProperty) {
      pending->push_back({constraint.shapes.front(), nodes.values});
      continue;
    }
    Failures failures;
    QR_RETURN_IF_ERROR(Check(shape, constraint, nodes, &failures));
    for (Failure& failure : failures) {
      result_bytes_ += 2 * sizeof(Result);
      for (const rdf::Term& message : failure.messages)
        result_bytes_ += sizeof(message) + message.value.size();
      results_.push_back({&shape, &constraint, focus[failure.focus], failure.value, failure.path,
                          std::move(failure.messages)});
    }
    QR_RETURN_IF_ERROR(UpdateCharge());
  }
  return OkStatus();
}

StatusOr<ValueNodes> Validator::ValueNodesOf(const Shape& shape, std::span<const TermId> focus,
                                             MemoryCharge* charge) {
  ValueNodes nodes{.focus = focus};
  for (const TermId node : focus) {
    QR_RETURN_IF_ERROR(context_.CountWork(kWorkPerFocusNode));
    if (shape.path == nullptr) {
      nodes.values.push_back(node);
    } else {
      QR_ASSIGN_OR_RETURN(const IdSet values, data_->Follow(*shape.path, {node}));
      nodes.values.insert(nodes.values.end(), values.begin(), values.end());
    }
    nodes.begins.push_back(nodes.values.size());
    QR_RETURN_IF_ERROR(charge->Set(2 * nodes.values.capacity() * sizeof(TermId)));
  }
  return nodes;
}

Status Validator::Check(const Shape& shape, const Constraint& constraint, const ValueNodes& nodes,
                        Failures* failures) {
  if (constraint.component == Component::kSparql)
    return sparql_.Check(shape, *constraint.query, nodes, failures);
  return AsksOtherShapes(constraint.component) ? CheckShapes(constraint, nodes, failures)
                                               : core_.Check(constraint, nodes, failures);
}

Status Validator::CheckShapes(const Constraint& constraint, const ValueNodes& nodes,
                              Failures* failures) {
  std::vector<uint32_t> conforming(nodes.values.size());
  std::vector<bool> conforms_to_first;
  for (size_t i = 0; i < constraint.shapes.size(); ++i) {
    QR_ASSIGN_OR_RETURN(const auto conforms, Conforming(constraint.shapes[i], nodes.values));
    for (size_t value = 0; value < conforms.size(); ++value) conforming[value] += conforms[value];
    if (i == 0) conforms_to_first = conforms;
  }
  const bool is_least = constraint.component == Component::kQualifiedMinCount;
  const bool counts = is_least || constraint.component == Component::kQualifiedMaxCount;
  for (size_t i = 0; i < nodes.focus.size(); ++i) {
    uint64_t qualified = 0;
    for (size_t value = nodes.begins[i]; value < nodes.begins[i + 1]; ++value) {
      if (counts) {
        qualified += conforms_to_first[value] && conforming[value] == 1;
      } else if (!IsValid(constraint, conforming[value])) {
        failures->push_back({i, nodes.values[value]});
      }
    }
    if (counts && (is_least ? qualified < constraint.number : qualified > constraint.number))
      failures->push_back({i});
  }
  return OkStatus();
}

StatusOr<std::vector<bool>> Validator::Conforming(ShapeId shape, std::span<const TermId> nodes) {
  const bool is_recursive = shapes_.all[shape].cycle.has_value();
  Verdicts& verdicts = is_recursive ? recursive_ : cached_;
  IdSet unknown;
  for (const TermId node : nodes) {
    if (!verdicts.contains({shape, node})) unknown.push_back(node);
  }
  SortAndDeduplicate(&unknown);
  if (is_recursive && !unknown.empty()) {
    QR_RETURN_IF_ERROR(Solve(shape, unknown));
  } else if (!unknown.empty()) {
    QR_ASSIGN_OR_RETURN(const std::vector<bool> found, Evaluate(shape, unknown));
    for (size_t i = 0; i < unknown.size(); ++i) verdicts[{shape, unknown[i]}] = found[i];
  }
  QR_RETURN_IF_ERROR(UpdateCharge());
  std::vector<bool> conforms(nodes.size());
  for (size_t i = 0; i < nodes.size(); ++i) conforms[i] = verdicts[{shape, nodes[i]}];
  return conforms;
}

StatusOr<std::vector<bool>> Validator::Evaluate(ShapeId id, std::span<const TermId> focus) {
  const Shape& shape = shapes_.all[id];
  std::vector<bool> conforms(focus.size(), true);
  if (shape.constraints.empty()) return conforms;
  MemoryCharge charge(&context_);
  QR_ASSIGN_OR_RETURN(const ValueNodes nodes, ValueNodesOf(shape, focus, &charge));
  for (const Constraint& constraint : shape.constraints) {
    Failures failures;
    QR_RETURN_IF_ERROR(Check(shape, constraint, nodes, &failures));
    for (const Failure& failure : failures) conforms[failure.focus] = false;
  }
  return conforms;
}

StatusOr<Validator::Web> Validator::Discover(ShapeId first, std::span<const TermId> nodes,
                                             MemoryCharge* charge) {
  const std::optional<uint32_t> cycle = shapes_.all[first].cycle;
  Web web;
  absl::flat_hash_map<Visit, uint32_t> numbers;  // It is never iterated.
  // Returns nullopt for a visit whose verdict was known before.
  const auto number_of = [&](const Visit& visit) -> std::optional<uint32_t> {
    if (recursive_.try_emplace(visit, true).second) {
      numbers[visit] = static_cast<uint32_t>(web.visits.size());
      web.visits.push_back(visit);
    }
    const auto found = numbers.find(visit);
    return found == numbers.end() ? std::nullopt : std::optional(found->second);
  };
  for (const TermId node : nodes) number_of({first, node});
  while (web.needs.size() < web.visits.size()) {
    const auto [id, node] = web.visits[web.needs.size()];
    std::vector<uint32_t>& needs = web.needs.emplace_back();
    MemoryCharge of_values(&context_);
    QR_ASSIGN_OR_RETURN(const ValueNodes own,
                        ValueNodesOf(shapes_.all[id], {&node, 1}, &of_values));
    for (const Constraint& constraint : shapes_.all[id].constraints) {
      for (const ShapeId other : constraint.shapes) {
        if (shapes_.all[other].cycle != cycle) continue;
        for (const TermId value : own.values) {
          if (const auto number = number_of({other, value})) needs.push_back(*number);
        }
      }
    }
    QR_RETURN_IF_ERROR(charge->Add(kBytesPerVisit + 4 * needs.size() * sizeof(uint32_t)));
  }
  return web;
}

StatusOr<std::vector<bool>> Validator::EvaluateAll(std::span<const Visit> visits) {
  std::map<ShapeId, std::vector<size_t>> by_shape;
  for (size_t i = 0; i < visits.size(); ++i) by_shape[visits[i].first].push_back(i);
  std::vector<bool> conforms(visits.size());
  for (const auto& [shape, indexes] : by_shape) {
    std::vector<TermId> nodes(indexes.size());
    for (size_t i = 0; i < indexes.size(); ++i) nodes[i] = visits[indexes[i]].second;
    QR_ASSIGN_OR_RETURN(const std::vector<bool> found, Evaluate(shape, nodes));
    for (size_t i = 0; i < indexes.size(); ++i) conforms[indexes[i]] = found[i];
  }
  return conforms;
}

// All visits are first evaluated as if those that they need conformed. They are then decided with
// the needed ones first, and a visit is evaluated again only if a needed one has failed. A failure
// is final, so this ends.
Status Validator::Solve(ShapeId shape, std::span<const TermId> nodes) {
  MemoryCharge charge(&context_);
  QR_ASSIGN_OR_RETURN(const Web web, Discover(shape, nodes, &charge));
  QR_ASSIGN_OR_RETURN(const std::vector<bool> tentative, EvaluateAll(web.visits));
  const Successors dependents = Reversed(web.needs);
  std::vector<bool> is_stale(web.visits.size()), is_decided(web.visits.size());
  for (const uint32_t next : PostOrder(web.needs)) {
    is_decided[next] = true;
    for (std::vector<uint32_t> open = {next}; !open.empty();) {
      const uint32_t number = open.back();
      open.pop_back();
      const Visit& visit = web.visits[number];
      bool conforms = tentative[number];
      if (is_stale[number]) {
        is_stale[number] = false;
        QR_ASSIGN_OR_RETURN(const auto again, Evaluate(visit.first, {&visit.second, 1}));
        conforms = again.front();
      }
      if (conforms) continue;
      recursive_[visit] = false;
      for (const uint32_t dependent : dependents[number]) {
        if (is_stale[dependent] || !recursive_[web.visits[dependent]]) continue;
        is_stale[dependent] = true;
        if (is_decided[dependent]) open.push_back(dependent);
      }
    }
  }
  return OkStatus();
}

}  // namespace quadraft::sparql::shacl
