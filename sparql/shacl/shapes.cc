#include "sparql/shacl/shapes.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "sparql/federation/virtual_graph.h"
#include "sparql/own_limit.h"
#include "sparql/shacl/components.h"
#include "sparql/shacl/paths.h"
#include "sparql/shacl/post_order.h"
#include "sparql/shacl/shapes_graph.h"
#include "sparql/shacl/sparql_constraints.h"
#include "sparql/shacl/vocabulary.h"

namespace quadraft::sparql::shacl {
namespace {

// A shape may have these besides the parameters of SHACL Core.
constexpr std::string_view kOtherProperties[] = {
    "ask",           "deactivated",     "declare",
    "defaultValue",  "description",     "group",
    "labelTemplate", "message",         "name",
    "optional",      "order",           "path",
    "prefixes",      "select",          "severity",
    "sparql",        "target",          "targetClass",
    "targetNode",    "targetObjectsOf", "targetSubjectsOf"};

constexpr std::string_view kSparqlProperties[] = {
    "deactivated", "declare", "description", "message", "name", "prefixes", "select"};

constexpr std::string_view kRsx = "http://rdf4j.org/shacl-extensions#";
constexpr std::string_view kDash = "http://datashapes.org/dash#";
constexpr std::string_view kDashConstraints[] = {
    "closedByTypes", "coExistsWith", "hasValueWithClass", "indexed",
    "nonRecursive",  "reifiableBy",  "rootClass",         "singleLine",
    "stem",          "subSetOf",     "symmetric",         "uniqueValueForClass"};

// These would change the result of a validation, so a shapes graph that has one is refused.
struct Unsupported {
  std::string_view space, names, feature;
};
constexpr Unsupported kUnsupported[] = {
    {kNamespace, "rule expression values", "SHACL's rules and node expressions"},
    {kNamespace, "js jsFunctionName", "SHACL's JavaScript extension"},
    {kNamespace, "entailment", "validation under an entailment regime"},
    {kNamespace,
     "memberShape minListLength maxListLength uniqueMembers singleLine reifierShape "
     "reificationRequired nodeByExpression targetWhere someValue subsetOf rootClass "
     "uniqueValuesFor ShapeClass",
     "SHACL 1.2"},
    {kRsx, "targetShape", "RDF4J's extensions of SHACL"},
    {kDash, "hasValueIn", "the DASH vocabulary"},
};

Status CheckSupported(const rdf::Term& predicate) {
  for (const auto& [space, names, feature] : kUnsupported) {
    if (!predicate.value.starts_with(space)) continue;
    const std::string word = StrCat(" ", predicate.value.substr(space.size()), " ");
    if (StrCat(" ", names, " ").find(word) == std::string::npos) continue;
    return Unimplemented(Spell(predicate), " is not supported, because it belongs to ", feature,
                         "; remove it, or ",
                         predicate == Sh("rule") ? "validate on request with skip-rules"
                                                 : "write the constraint with sh:sparql");
  }
  return OkStatus();
}

class ShapesReader {
 public:
  ShapesReader(std::span<const rdf::Quad> triples, ReadingBudget* budget)
      : triples_(triples), graph_(triples, budget), sparql_(graph_) {}

  StatusOr<std::shared_ptr<const Shapes>> Read() {
    ReadingBudget& budget = graph_.budget();
    QR_RETURN_IF_ERROR(budget.status());
    const size_t bytes_before = budget.used_bytes();
    QR_RETURN_IF_ERROR(sparql_.ReadComponents());
    QR_RETURN_IF_ERROR(FindRoots());
    // Reading a shape adds those that it refers to.
    for (ShapeId id = 0; id < nodes_.size(); ++id) {
      Shape shape{.node = nodes_[id]};
      const Status read = ReadShape(&shape);
      QR_RETURN_IF_ERROR(budget.Charge(sizeof(Shape) + BytesOfTerm(shape.node)));
      if (!read.ok()) return AsOwnLimit(Annotate(read, StrCat("in ", Describe(id))));
      shapes_->all.push_back(std::move(shape));
      referrers_.resize(nodes_.size(), id);
    }
    QR_RETURN_IF_ERROR(FindCycles());
    if (sparql_.reads_shapes_graph()) {
      QR_ASSIGN_OR_RETURN(shapes_->view, ViewOfTriples({triples_.begin(), triples_.end()}));
    }
    AddWarnings();
    shapes_->bytes = budget.used_bytes() - bytes_before;
    return std::shared_ptr<const Shapes>(shapes_);
  }

 private:
  static constexpr ShapeId kNoReferrer = UINT32_MAX;

  ShapeId NumberOf(const rdf::Term& node) {
    const auto [found, is_new] = numbers_.try_emplace(node, static_cast<ShapeId>(nodes_.size()));
    if (is_new) nodes_.push_back(node);
    return found->second;
  }

  // A blank node has no name that its author knows, so its path and its owner stand for it.
  std::string Describe(ShapeId id) const {
    if (!nodes_[id].is_blank()) return StrCat("the shape ", Spell(nodes_[id]));
    const std::span<const rdf::Term> path = graph_.Objects(nodes_[id], Sh("path"));
    std::string text = "a shape";
    if (!path.empty() && path.front().is_iri()) StrAppend(&text, " for ", Spell(path.front()));
    while (id != kNoReferrer && nodes_[id].is_blank()) id = referrers_[id];
    return id == kNoReferrer ? text : StrCat(text, " of ", Spell(nodes_[id]));
  }

  // The shapes with names come first, so that errors can name the owner of a blank one.
  Status FindRoots() {
    std::set<rdf::Term> roots = graph_.InstancesOf(Sh("NodeShape"));
    declared_ = graph_.InstancesOf(Sh("PropertyShape"));
    declared_.insert(roots.begin(), roots.end());
    classes_ = graph_.InstancesOf(Rdfs("Class"));
    if (!graph_.InstancesOf(Sh("ShapeClass")).empty()) return CheckSupported(Sh("ShapeClass"));
    for (const auto& [subject, properties] : graph_.subjects()) {
      for (const auto& [predicate, objects] : properties) {
        QR_RETURN_IF_ERROR(CheckSupported(predicate));
        if (ShaclNameOf(predicate).starts_with("target")) roots.insert(subject);
      }
      if (subject.is_iri() && declared_.contains(subject)) roots.insert(subject);
    }
    for (const rdf::Term& root : roots) NumberOf(root);
    referrers_.resize(nodes_.size(), kNoReferrer);
    return OkStatus();
  }

  Status ReadShape(Shape* shape) {
    const rdf::Term& node = shape->node;
    QR_ASSIGN_OR_RETURN(const rdf::Term* const path, graph_.AtMostOne(node, Sh("path")));
    if (path != nullptr) {
      QR_ASSIGN_OR_RETURN(shape->path, ReadPath(graph_, *path));
    }
    QR_ASSIGN_OR_RETURN(const bool deactivated, graph_.IsSwitchedOn(node, Sh("deactivated")));
    if (deactivated) return OkStatus();
    if (path == nullptr &&
        std::ranges::count(graph_.Objects(node, Rdf("type")), Sh("PropertyShape")))
      return InvalidArgument("a sh:PropertyShape needs sh:path");
    QR_ASSIGN_OR_RETURN(const rdf::Term* const severity, graph_.AtMostOne(node, Sh("severity")));
    shape->severity = severity != nullptr ? *severity : Sh("Violation");
    if (!shape->severity.is_iri()) return WrongValue(Sh("severity"), shape->severity, "an IRI");
    for (const rdf::Term& message : graph_.Objects(node, Sh("message"))) {
      if (!message.is_literal()) return WrongValue(Sh("message"), message, "a string");
      shape->messages.push_back(message);
    }
    QR_RETURN_IF_ERROR(ReadTargets(node, &shape->targets));
    const ShapeNumbering number_of = [this](const rdf::Term& other) { return NumberOf(other); };
    QR_ASSIGN_OR_RETURN(shape->constraints, ReadCoreConstraints(graph_, *shape, number_of));
    return sparql_.AddConstraints(shape, &shapes_->warnings);
  }

  Status ReadTargets(const rdf::Term& node, Targets* targets) const {
    const std::pair<std::string_view, std::vector<rdf::Term>*> lists[] = {
        {"targetNode", &targets->nodes},
        {"targetClass", &targets->classes},
        {"targetSubjectsOf", &targets->subjects_of},
        {"targetObjectsOf", &targets->objects_of}};
    for (const auto& [name, list] : lists) {
      for (const rdf::Term& value : graph_.Objects(node, Sh(name))) {
        if (list == &targets->nodes ? value.is_blank() : !value.is_iri())
          return WrongValue(Sh(name), value,
                            list == &targets->nodes ? "an IRI or a literal" : "an IRI");
        list->push_back(value);
      }
    }
    if (declared_.contains(node) && classes_.contains(node)) targets->classes.push_back(node);
    for (const rdf::Term& target : graph_.Objects(node, Sh("target"))) {
      QR_ASSIGN_OR_RETURN(targets->queries.emplace_back(), sparql_.ReadTarget(target));
    }
    return OkStatus();
  }

  // This is Kosaraju's algorithm, which finds the components with the referring ones first.
  Status FindCycles() {
    std::vector<Shape>& all = shapes_->all;
    Successors referred(all.size());
    for (ShapeId id = 0; id < all.size(); ++id) {
      for (const Constraint& constraint : all[id].constraints)
        referred[id].insert(referred[id].end(), constraint.shapes.begin(), constraint.shapes.end());
    }
    const Successors referring = Reversed(referred);
    const std::vector<ShapeId> order = PostOrder(referred);
    // A shape has the depth of its component, which is zero until that is found.
    std::vector<size_t> depths(all.size());
    for (auto root = order.rbegin(); root != order.rend(); ++root) {
      if (depths[*root] > 0) continue;
      std::vector<ShapeId> members = {*root};
      size_t depth = depths[*root] = 1;
      bool is_cycle = std::ranges::count(referred[*root], *root) > 0;
      for (size_t next = 0; next < members.size(); ++next) {
        for (const ShapeId other : referring[members[next]]) {
          if (depths[other] == 0) members.push_back(other);
          is_cycle = is_cycle || depths[other] == 0;
          depths[other] = std::max<size_t>(depths[other], 1);
          depth = std::max(depth, depths[other] + 1);
        }
      }
      if (depth > kShapeNestingMax)
        return OverOwnLimit("shapes refer to each other in a chain of more than ",
                            kShapeNestingMax);
      for (const ShapeId member : members) {
        depths[member] = depth;
        if (is_cycle) all[member].cycle = *root;
      }
    }
    return OkStatus();
  }

  void WarnOfIgnoredParts(const Shape& shape, std::set<std::string>* warnings) const {
    const auto has = [&](std::string_view name) {
      return !graph_.Objects(shape.node, Sh(name)).empty();
    };
    if (shape.node.is_iri() && graph_.PropertiesOf(shape.node).empty())
      warnings->insert(StrCat("The shape ", Spell(shape.node),
                              " is not defined, so every node conforms to it."));
    if (has("qualifiedValueShape") != (has("qualifiedMinCount") || has("qualifiedMaxCount")))
      warnings->insert(
          "sh:qualifiedValueShape and its counts are ignored unless a shape has both.");
    for (const auto& [predicate, objects] : graph_.PropertiesOf(shape.node)) {
      const std::string_view name = ShaclNameOf(predicate);
      if (!name.empty() && !IsCoreParameter(name) &&
          std::ranges::count(kOtherProperties, name) == 0)
        warnings->insert(StrCat(Spell(predicate), " is no property of a shape, and is ignored."));
    }
    for (const rdf::Term& constraint : graph_.Objects(shape.node, Sh("sparql"))) {
      for (const auto& [predicate, objects] : graph_.PropertiesOf(constraint)) {
        if (!graph_.budget().CountWork(BytesOfTerm(predicate)).ok()) return;
        const std::string_view name = ShaclNameOf(predicate);
        if (!name.empty() && std::ranges::count(kSparqlProperties, name) == 0)
          warnings->insert(
              StrCat(Spell(predicate), " is no property of sh:sparql, and is ignored."));
      }
    }
  }

  void NoteUnenforced(std::string what, std::set<std::string>* warnings) {
    shapes_->unenforced.Update(Unimplemented(what));
    warnings->insert(std::move(what) + ".");
  }

  void FindUnenforcedParts(std::set<std::string>* warnings) {
    const std::set<rdf::Term> owl_classes = graph_.InstancesOf(Owl("Class"));
    for (const Shape& shape : shapes_->all) {
      if (owl_classes.contains(shape.node) && declared_.contains(shape.node) &&
          !classes_.contains(shape.node)) {
        shapes_->needs_owl_class_axiom = true;
        warnings->insert(
            StrCat(Spell(shape.node), " targets its instances only if it is also an rdfs:Class."));
      }
      if (graph_.IsSwitchedOn(shape.node, Sh("deactivated")).value_or(false)) continue;
      for (const auto& [predicate, objects] : graph_.PropertiesOf(shape.node)) {
        if (!predicate.value.starts_with(kDash) || objects == std::vector{Boolean(false)}) continue;
        const std::string_view name = std::string_view(predicate.value).substr(kDash.size());
        if (std::ranges::count(kDashConstraints, name) == 0 || sparql_.Defines(predicate)) continue;
        NoteUnenforced(StrCat("dash:", name,
                              " is not checked without its definition; send DASH "
                              "together with the shapes, or remove the constraint"),
                       warnings);
      }
    }
    if (!graph_.InstancesOf(rdf::Term::Iri(StrCat(kRsx, "DataAndShapesGraphLink"))).empty()) {
      NoteUnenforced(
          "rsx:DataAndShapesGraphLink is not supported; link a graph to its shapes with "
          "sh:shapesGraph instead",
          warnings);
    }
  }

  bool RecursesThroughNegation(const Shape& shape) const {
    const auto is_in_cycle = [&](ShapeId other) {
      return shapes_->all[other].cycle == shape.cycle;
    };
    return shape.cycle && std::ranges::any_of(shape.constraints, [&](const Constraint& one) {
             const bool negates = one.component == Component::kNot ||
                                  one.component == Component::kXone ||
                                  one.component == Component::kQualifiedMaxCount;
             return negates && std::ranges::any_of(one.shapes, is_in_cycle);
           });
  }

  void AddWarnings() {
    std::set<std::string> warnings(shapes_->warnings.begin(), shapes_->warnings.end());
    for (const auto& [subject, properties] : graph_.subjects()) {
      for (const rdf::Term& imported : graph_.Objects(subject, Owl("imports"))) {
        if (graph_.PropertiesOf(imported).empty())
          warnings.insert(StrCat("The import ", Spell(imported),
                                 " is missing; send its triples together with the shapes."));
      }
    }
    FindUnenforcedParts(&warnings);
    for (const Shape& shape : shapes_->all) {
      WarnOfIgnoredParts(shape, &warnings);
      if (RecursesThroughNegation(shape))
        warnings.insert(
            "A shape refers to itself through a negation, so its results are arbitrary.");
    }
    if (std::ranges::all_of(shapes_->all, [](const Shape& one) { return one.targets.empty(); }))
      warnings.insert("No shape has a target, so nothing was validated.");
    shapes_->warnings.assign(warnings.begin(), warnings.end());
  }

  const std::span<const rdf::Quad> triples_;
  const ShapesGraph graph_;
  SparqlReader sparql_;
  // A node that is in both sets targets its own instances.
  std::set<rdf::Term> declared_, classes_;
  std::map<rdf::Term, ShapeId> numbers_;
  std::vector<rdf::Term> nodes_;
  // For each shape, this is the first one that has referred to it.
  std::vector<ShapeId> referrers_;
  const std::shared_ptr<Shapes> shapes_ = std::make_shared<Shapes>();
};

}  // namespace

rdf::Quad OwlClassAxiom(rdf::Term graph) {
  return {Owl("Class"), Rdfs("subClassOf"), Rdfs("Class"), std::move(graph)};
}

StatusOr<std::shared_ptr<const Shapes>> ReadShapes(std::span<const rdf::Quad> triples) {
  return ReadShapes(triples, QueryLimits());
}

StatusOr<std::shared_ptr<const Shapes>> ReadShapes(std::span<const rdf::Quad> triples,
                                                   const QueryLimits& limits) {
  ReadingBudget budget(limits);
  return ReadShapes(triples, &budget);
}

StatusOr<std::shared_ptr<const Shapes>> ReadShapes(std::span<const rdf::Quad> triples,
                                                   ReadingBudget* budget) {
  StatusOr<std::shared_ptr<const Shapes>> shapes = ShapesReader(triples, budget).Read();
  QR_RETURN_IF_ERROR(budget->status());
  return shapes;
}

}  // namespace quadraft::sparql::shacl
