#include "sparql/shacl/components.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "sparql/functions/environment.h"
#include "sparql/functions/value.h"
#include "sparql/shacl/java_regex.h"
#include "sparql/shacl/paths.h"
#include "sparql/shacl/vocabulary.h"

namespace quadraft::sparql::shacl {
namespace {

// A reference to a shape is held by its constraint, and twice by the search for cycles.
constexpr size_t kBytesPerReference = 6 * sizeof(ShapeId);

// What the value of a parameter must be.
enum class ValueForm : uint8_t {
  kAnyTerm,
  kIri,
  kLiteral,
  kCount,
  kSwitch,
  kNodeKind,
  kPattern,
  kTerms,
  kStrings,
  kShape,
  kShapes,
};

struct Parameter {
  std::string_view name;
  Component component;
  ValueForm form;
  bool repeats = false;
  bool needs_path = false;
};
constexpr bool kOnce = false, kRepeats = true, kNeedsPath = true;

constexpr Parameter kCoreParameters[] = {
    {"class", Component::kClass, ValueForm::kIri, kRepeats},
    {"datatype", Component::kDatatype, ValueForm::kIri},
    {"nodeKind", Component::kNodeKind, ValueForm::kNodeKind},
    {"minCount", Component::kMinCount, ValueForm::kCount, kOnce, kNeedsPath},
    {"maxCount", Component::kMaxCount, ValueForm::kCount, kOnce, kNeedsPath},
    {"minExclusive", Component::kMinExclusive, ValueForm::kLiteral},
    {"minInclusive", Component::kMinInclusive, ValueForm::kLiteral},
    {"maxExclusive", Component::kMaxExclusive, ValueForm::kLiteral},
    {"maxInclusive", Component::kMaxInclusive, ValueForm::kLiteral},
    {"minLength", Component::kMinLength, ValueForm::kCount},
    {"maxLength", Component::kMaxLength, ValueForm::kCount},
    {"pattern", Component::kPattern, ValueForm::kPattern},
    {"languageIn", Component::kLanguageIn, ValueForm::kStrings},
    {"uniqueLang", Component::kUniqueLang, ValueForm::kSwitch, kOnce, kNeedsPath},
    {"equals", Component::kEquals, ValueForm::kIri, kRepeats},
    {"disjoint", Component::kDisjoint, ValueForm::kIri, kRepeats},
    {"lessThan", Component::kLessThan, ValueForm::kIri, kRepeats, kNeedsPath},
    {"lessThanOrEquals", Component::kLessThanOrEquals, ValueForm::kIri, kRepeats, kNeedsPath},
    {"not", Component::kNot, ValueForm::kShape, kRepeats},
    {"and", Component::kAnd, ValueForm::kShapes, kRepeats},
    {"or", Component::kOr, ValueForm::kShapes, kRepeats},
    {"xone", Component::kXone, ValueForm::kShapes, kRepeats},
    {"node", Component::kNode, ValueForm::kShape, kRepeats},
    {"property", Component::kProperty, ValueForm::kShape, kRepeats},
    {"qualifiedMinCount", Component::kQualifiedMinCount, ValueForm::kCount},
    {"qualifiedMaxCount", Component::kQualifiedMaxCount, ValueForm::kCount},
    {"closed", Component::kClosed, ValueForm::kSwitch},
    {"hasValue", Component::kHasValue, ValueForm::kAnyTerm, kRepeats},
    {"in", Component::kIn, ValueForm::kTerms},
};
// These only modify one of the parameters above.
constexpr std::string_view kModifiers[] = {"flags", "ignoredProperties", "qualifiedValueShape",
                                           "qualifiedValueShapesDisjoint"};
constexpr std::string_view kNodeKinds[] = {"BlankNode",      "IRI",          "Literal",
                                           "BlankNodeOrIRI", "IRIOrLiteral", "BlankNodeOrLiteral"};

bool IsString(const rdf::Term& term) {
  return term.is_literal() && term.datatype.empty() && term.language.empty();
}

rdf::Term NameOfComponent(std::string_view parameter) {
  std::string name = StrCat(parameter, "ConstraintComponent");
  name.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(name.front())));
  return Sh(name);
}

class CoreReader {
 public:
  CoreReader(const ShapesGraph& graph, const Shape& shape, const ShapeNumbering& number_of)
      : graph_(graph), shape_(shape), number_of_(number_of) {}

  Status Add(const Parameter& parameter, std::vector<Constraint>* constraints) {
    const rdf::Term predicate = Sh(parameter.name);
    if (!parameter.repeats) QR_RETURN_IF_ERROR(graph_.AtMostOne(shape_.node, predicate).status());
    for (const rdf::Term& value : graph_.Objects(shape_.node, predicate)) {
      if (parameter.needs_path && shape_.path == nullptr)
        return InvalidArgument(Spell(predicate), " is allowed only in a shape with sh:path");
      Constraint constraint{parameter.component, NameOfComponent(parameter.name), {value}};
      QR_RETURN_IF_ERROR(ReadValue(parameter.form, predicate, value, &constraint));
      QR_ASSIGN_OR_RETURN(const bool applies, Complete(predicate, &constraint));
      QR_RETURN_IF_ERROR(graph_.budget().Charge(sizeof(Constraint) + BytesOfTerm(value)));
      if (applies) constraints->push_back(std::move(constraint));
    }
    return OkStatus();
  }

 private:
  Status ReadValue(ValueForm form, const rdf::Term& predicate, const rdf::Term& value,
                   Constraint* constraint) {
    const auto expect = [&](bool holds, std::string_view expected) {
      return holds ? OkStatus() : WrongValue(predicate, value, expected);
    };
    switch (form) {
      case ValueForm::kAnyTerm:
      case ValueForm::kSwitch:
        return OkStatus();
      case ValueForm::kIri:
        return expect(value.is_iri(), "an IRI");
      case ValueForm::kLiteral:
        return expect(value.is_literal(), "a literal");
      case ValueForm::kNodeKind:
        return expect(std::ranges::count(kNodeKinds, ShaclNameOf(value)) > 0,
                      "sh:IRI, sh:BlankNode, sh:Literal, sh:BlankNodeOrIRI, sh:BlankNodeOrLiteral "
                      "or sh:IRIOrLiteral");
      case ValueForm::kCount:
        return expect(ReadCount(value, constraint), "an integer");
      case ValueForm::kPattern:
        QR_RETURN_IF_ERROR(expect(IsString(value), "a string"));
        return ReadPattern(constraint);
      case ValueForm::kShape:
        return AddShape(predicate, value, constraint);
      case ValueForm::kTerms:
      case ValueForm::kStrings:
      case ValueForm::kShapes:
        break;
    }
    QR_ASSIGN_OR_RETURN(constraint->terms, ListAt(predicate, value));
    for (const rdf::Term& member : constraint->terms) {
      if (form == ValueForm::kShapes) QR_RETURN_IF_ERROR(AddShape(predicate, member, constraint));
      if (form == ValueForm::kStrings && !IsString(member))
        return WrongValue(predicate, member, "a list of strings");
    }
    return OkStatus();
  }

  StatusOr<std::vector<rdf::Term>> ListAt(const rdf::Term& predicate, const rdf::Term& list) const {
    auto members = graph_.Members(list);
    if (!members.ok()) return Annotate(members.status(), Spell(predicate));
    return members;
  }

  // No set of values is as large as a number that a double does not hold exactly.
  // Nothing is within a negative maximum, so it becomes a minimum that nothing reaches.
  static bool ReadCount(const rdf::Term& term, Constraint* constraint) {
    constexpr double kCountMax = 1e15;
    const Value value = ValueFromTerm(term);
    if (value.kind != ValueKind::kInteger) return false;
    constraint->number = static_cast<uint64_t>(std::clamp(value.AsDouble(), 0.0, kCountMax));
    for (const auto& [most, least] :
         {std::pair(Component::kMaxCount, Component::kMinCount),
          std::pair(Component::kMaxLength, Component::kMinLength),
          std::pair(Component::kQualifiedMaxCount, Component::kQualifiedMinCount)}) {
      if (constraint->component != most || value.AsDouble() >= 0) continue;
      constraint->component = least;
      constraint->number = kUnreachableCount;
    }
    return true;
  }

  Status ReadPattern(Constraint* constraint) const {
    QR_ASSIGN_OR_RETURN(const rdf::Term* const flags, graph_.AtMostOne(shape_.node, Sh("flags")));
    if (flags != nullptr && !IsString(*flags)) return WrongValue(Sh("flags"), *flags, "a string");
    constraint->terms.push_back(flags != nullptr ? *flags : rdf::Term::Literal(""));
    RewriteJavaRegex(&constraint->terms[0].value, &constraint->terms[1].value);
    QR_RETURN_IF_ERROR(graph_.budget().CountWork(kWorkPerLook));
    ExecContext context(nullptr, QueryLimits());
    const Status valid = EvaluationEnvironment(&context).CheckRegex(constraint->terms[0].value,
                                                                    constraint->terms[1].value);
    return valid.ok() ? valid : Annotate(valid, "sh:pattern");
  }

  Status AddShape(const rdf::Term& predicate, const rdf::Term& node, Constraint* constraint) {
    if (!node.is_iri() && !node.is_blank()) return WrongValue(predicate, node, "a shape");
    const bool has_path = !graph_.Objects(node, Sh("path")).empty();
    if (constraint->component == Component::kProperty && !has_path)
      return WrongValue(predicate, node, "a shape with sh:path");
    constraint->shapes.push_back(number_of_(node));
    return graph_.budget().Charge(kBytesPerReference);
  }

  // Adds what the modifiers say, and returns false if the constraint is switched off.
  StatusOr<bool> Complete(const rdf::Term& predicate, Constraint* constraint) {
    switch (constraint->component) {
      case Component::kUniqueLang:
        return graph_.IsSwitchedOn(shape_.node, predicate);
      case Component::kClosed:
        QR_RETURN_IF_ERROR(ReadAllowedProperties(constraint));
        return graph_.IsSwitchedOn(shape_.node, predicate);
      case Component::kQualifiedMinCount:
      case Component::kQualifiedMaxCount:
        QR_RETURN_IF_ERROR(ReadQualifiedShapes(constraint));
        return !constraint->shapes.empty();
      default:
        return true;
    }
  }

  Status ReadAllowedProperties(Constraint* constraint) const {
    const rdf::Term ignored = Sh("ignoredProperties");
    QR_ASSIGN_OR_RETURN(const rdf::Term* const list, graph_.AtMostOne(shape_.node, ignored));
    QR_ASSIGN_OR_RETURN(constraint->terms, ListAt(ignored, list != nullptr ? *list : Rdf("nil")));
    for (const rdf::Term& member : constraint->terms) {
      if (!member.is_iri()) return WrongValue(ignored, member, "a list of IRIs");
    }
    for (const rdf::Term& property : graph_.Objects(shape_.node, Sh("property"))) {
      for (const rdf::Term& node : graph_.Objects(property, Sh("path"))) {
        // The property's own shape reports an ill-formed path.
        const StatusOr<std::unique_ptr<Path>> path = ReadPath(graph_, node);
        QR_RETURN_IF_ERROR(graph_.budget().status());
        if (path.ok() && (*path)->kind == PathKind::kLink)
          constraint->terms.push_back((*path)->iri);
      }
    }
    return OkStatus();
  }

  Status ReadQualifiedShapes(Constraint* constraint) {
    const rdf::Term qualified = Sh("qualifiedValueShape"), property = Sh("property");
    QR_ASSIGN_OR_RETURN(const rdf::Term* const own, graph_.AtMostOne(shape_.node, qualified));
    QR_ASSIGN_OR_RETURN(const bool disjoint,
                        graph_.IsSwitchedOn(shape_.node, Sh("qualifiedValueShapesDisjoint")));
    if (own == nullptr) return OkStatus();
    if (shape_.path == nullptr)
      return InvalidArgument("sh:qualifiedValueShape is allowed only in a shape with sh:path");
    QR_RETURN_IF_ERROR(AddShape(qualified, *own, constraint));
    if (!disjoint) return OkStatus();
    for (const auto& [parent, properties] : graph_.subjects()) {
      QR_RETURN_IF_ERROR(graph_.budget().CountWork(sizeof(parent)));
      const auto siblings = properties.find(property);
      if (siblings == properties.end() ||
          !std::ranges::binary_search(siblings->second, shape_.node))
        continue;
      for (const rdf::Term& sibling : siblings->second) {
        QR_RETURN_IF_ERROR(graph_.budget().CountWork(BytesOfTerm(sibling)));
        for (const rdf::Term& other : graph_.Objects(sibling, qualified)) {
          if (other != *own) QR_RETURN_IF_ERROR(AddShape(qualified, other, constraint));
        }
      }
    }
    return OkStatus();
  }

  const ShapesGraph& graph_;
  const Shape& shape_;
  const ShapeNumbering& number_of_;
};

}  // namespace

StatusOr<std::vector<Constraint>> ReadCoreConstraints(const ShapesGraph& graph, const Shape& shape,
                                                      const ShapeNumbering& number_of) {
  std::vector<Constraint> constraints;
  CoreReader reader(graph, shape, number_of);
  for (const Parameter& parameter : kCoreParameters)
    QR_RETURN_IF_ERROR(reader.Add(parameter, &constraints));
  return constraints;
}

bool IsCoreParameter(std::string_view name) {
  return std::ranges::count(kCoreParameters, name, &Parameter::name) > 0 ||
         std::ranges::count(kModifiers, name) > 0;
}

}  // namespace quadraft::sparql::shacl
