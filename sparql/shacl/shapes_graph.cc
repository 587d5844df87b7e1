#include "sparql/shacl/shapes_graph.h"

#include <algorithm>

#include "sparql/shacl/vocabulary.h"

namespace quadraft::sparql::shacl {

ShapesGraph::ShapesGraph(std::span<const rdf::Quad> quads, ReadingBudget* budget)
    : default_budget_(budget == nullptr ? std::make_shared<ReadingBudget>(QueryLimits()) : nullptr),
      budget_(budget == nullptr ? default_budget_.get() : budget) {
  for (const rdf::Quad& quad : quads) {
    Properties& properties = subjects_[quad.subject];
    const size_t of_subject = properties.empty() ? BytesOfTerm(quad.subject) : 0;
    if (!budget_->Charge(of_subject + BytesOfTerm(quad.predicate) + BytesOfTerm(quad.object)).ok())
      return;
    properties[quad.predicate].push_back(quad.object);
  }
  for (auto& [subject, properties] : subjects_) {
    for (auto& [predicate, objects] : properties) {
      std::ranges::sort(objects);
      objects.erase(std::unique(objects.begin(), objects.end()), objects.end());
    }
  }
}

const ShapesGraph::Properties& ShapesGraph::PropertiesOf(const rdf::Term& subject) const {
  const auto found = subjects_.find(subject);
  return found == subjects_.end() ? none_ : found->second;
}

std::span<const rdf::Term> ShapesGraph::Objects(const rdf::Term& subject,
                                                const rdf::Term& predicate) const {
  const Properties& properties = PropertiesOf(subject);
  const auto found = properties.find(predicate);
  if (found == properties.end()) return {};
  return found->second;
}

std::set<rdf::Term> ShapesGraph::InstancesOf(const rdf::Term& type) const {
  const rdf::Term subclass_of = Rdfs("subClassOf"), has_type = Rdf("type");
  std::multimap<rdf::Term, const rdf::Term*> subclasses;
  for (const auto& [subject, properties] : subjects_) {
    for (const rdf::Term& above : Objects(subject, subclass_of))
      subclasses.emplace(above, &subject);
  }
  std::set<rdf::Term> classes = {type};
  for (std::vector<const rdf::Term*> open = {&type}; !open.empty();) {
    const auto [first, last] = subclasses.equal_range(*open.back());
    open.pop_back();
    for (auto below = first; below != last; ++below) {
      if (classes.insert(*below->second).second) open.push_back(below->second);
    }
  }
  std::set<rdf::Term> instances;
  const auto is_below = [&classes](const rdf::Term& one) { return classes.contains(one); };
  for (const auto& [subject, properties] : subjects_) {
    if (std::ranges::any_of(Objects(subject, has_type), is_below)) instances.insert(subject);
  }
  return instances;
}

StatusOr<const rdf::Term*> ShapesGraph::AtMostOne(const rdf::Term& subject,
                                                  const rdf::Term& predicate) const {
  const std::span<const rdf::Term> values = Objects(subject, predicate);
  if (values.size() > 1)
    return InvalidArgument(Spell(predicate), " has ", values.size(), " values, expected one");
  return values.empty() ? nullptr : values.data();
}

StatusOr<bool> ShapesGraph::IsSwitchedOn(const rdf::Term& subject,
                                         const rdf::Term& predicate) const {
  QR_ASSIGN_OR_RETURN(const rdf::Term* const value, AtMostOne(subject, predicate));
  if (value == nullptr) return false;
  const std::string& text = value->value;
  if (value->datatype != rdf::kXsdBoolean ||
      (text != "true" && text != "false" && text != "1" && text != "0"))
    return WrongValue(predicate, *value, "true or false");
  return text == "true";
}

StatusOr<std::vector<rdf::Term>> ShapesGraph::Members(const rdf::Term& list) const {
  const rdf::Term first = Rdf("first"), rest = Rdf("rest"), nil = Rdf("nil");
  std::vector<rdf::Term> members;
  for (const rdf::Term* cell = &list; *cell != nil; cell = Objects(*cell, rest).data()) {
    if (Objects(*cell, first).size() != 1 || Objects(*cell, rest).size() != 1) {
      return InvalidArgument(cell->is_blank() ? "a blank node" : Spell(*cell),
                             " stands for a list, but has not one rdf:first and one rdf:rest");
    }
    if (members.size() == subjects_.size()) return InvalidArgument("a list never ends");
    members.push_back(Objects(*cell, first).front());
    QR_RETURN_IF_ERROR(budget_->Charge(BytesOfTerm(members.back())));
  }
  return members;
}

Status WrongValue(const rdf::Term& predicate, const rdf::Term& value, std::string_view expected) {
  return InvalidArgument(Spell(predicate), " is ", value.is_blank() ? "a blank node" : Spell(value),
                         ", expected ", expected);
}

}  // namespace quadraft::sparql::shacl
