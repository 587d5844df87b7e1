#include "core/rdf/rdf_xml_reader.h"

#include "core/rdf/iri.h"
#include "core/rdf/rdf_xml_names.h"
#include "core/rdf/reader_base.h"
#include "core/rdf/scan.h"
#include "core/rdf/vocabulary.h"

namespace quadraft::rdf {
namespace {

constexpr std::string_view kXmlSpace = "http://www.w3.org/XML/1998/namespace";
constexpr std::string_view kItsSpace = "http://www.w3.org/2005/11/its";

constexpr std::string_view kSpace = " \t\r\n";

bool IsSpace(std::string_view text) {
  return text.find_first_not_of(kSpace) == std::string_view::npos;
}

std::string Quoted(std::string_view iri) { return StrCat("<", iri, ">"); }

}  // namespace

RdfXmlReader::RdfXmlReader(const ReaderOptions& options)
    : graph_(options.graph),
      on_prefix_(options.on_prefix),
      blanks_(options.blank_prefix),
      frames_(1) {
  top().base = options.base;
  InterruptWith(options.check_interrupted);
}

Status RdfXmlReader::OnStart(const XmlElement& element) {
  const Kind kind = top().kind;
  if (depth_ + literal_.depth() >= kReaderNestingMax) {
    return LimitHere(StrCat("more than ", kReaderNestingMax, " elements inside each other"));
  }
  if (kind == Kind::kLiteral) {
    // Each element of the literal repeats the namespaces that it uses.
    literal_.Start(element);
    if (literal_.text().size() <= kStatementBytesMax) return OkStatus();
    return LimitHere("a literal of more than 64 MiB");
  }
  QR_RETURN_IF_ERROR(ReadAttributes(element));
  if (kind == Kind::kClosed)
    return ErrorHere(Quoted(attributes_.element), "the end of the property: its value is known");
  QR_RETURN_IF_ERROR(Push());
  if (kind == Kind::kNode) return StartProperty();
  if (kind == Kind::kDocument && attributes_.element == StrCat(kRdf, "RDF")) return StartRoot();
  return StartNode();
}

Status RdfXmlReader::OnEnd(const XmlName& name) {
  Frame& frame = top();
  if (frame.kind == Kind::kLiteral && literal_.depth() > 0) {
    literal_.End(name);
    return OkStatus();
  }
  if (frame.kind == Kind::kLiteral) {
    Term object{TermKind::kLiteral, literal_.text(), std::string(kRdfXmlLiteral), {}};
    literal_.Clear();
    if (!frame.predicate.is_default_graph())
      QR_RETURN_IF_ERROR(EmitProperty(frame, around().subject, std::move(object)));
  } else if (frame.kind == Kind::kProperty) {
    Term object;
    if (frame.datatype.empty()) {
      QR_ASSIGN_OR_RETURN(object, TextLiteral(text_));
    } else {
      object = Term::Literal(text_, frame.datatype);
    }
    QR_RETURN_IF_ERROR(EmitProperty(frame, around().subject, std::move(object)));
  } else if (frame.kind == Kind::kCollection) {
    QR_RETURN_IF_ERROR(EndCollection(frame));
  } else if (frame.kind == Kind::kTriple) {
    QR_RETURN_IF_ERROR(EndTriple());
  }
  --depth_;
  return OkStatus();
}

Status RdfXmlReader::OnText(std::string_view text) {
  const Kind kind = top().kind;
  if (kind != Kind::kProperty && kind != Kind::kLiteral) {
    const size_t at = text.find_first_not_of(kSpace);
    if (at == std::string_view::npos) return OkStatus();
    return ErrorHere(DescribeCharacter(text.data() + at, text.data() + text.size()),
                     kind == Kind::kClosed ? "the end of the property" : "an element", at);
  }
  std::string& whole = kind == Kind::kProperty ? text_ : literal_.text();
  if (whole.size() + text.size() > kStatementBytesMax)
    return LimitHere("a literal of more than 64 MiB");
  if (kind == Kind::kProperty) {
    text_.append(text);
  } else {
    literal_.Text(text);
  }
  return OkStatus();
}

Status RdfXmlReader::OnComment(std::string_view text) {
  if (top().kind == Kind::kLiteral) literal_.Comment(text);
  return OkStatus();
}

Status RdfXmlReader::OnInstruction(std::string_view target, std::string_view data) {
  if (top().kind == Kind::kLiteral) literal_.Instruction(target, data);
  return OkStatus();
}

Status RdfXmlReader::Push() {
  if (++depth_ == frames_.size()) frames_.emplace_back();
  Frame& frame = top();
  const Frame& outer = around();
  frame.kind = Kind::kClosed;
  frame.items = 0;
  frame.reified.clear();
  frame.reifier = Term::DefaultGraph();
  frame.datatype.clear();
  frame.version_12 =
      attributes_.version ? attributes_.version->starts_with("1.2") : outer.version_12;
  frame.direction = attributes_.direction.value_or(outer.direction);
  frame.language = attributes_.language.value_or(outer.language);
  frame.base = outer.base;
  if (attributes_.base) frame.base = ResolveIri(outer.base, *attributes_.base);
  // Every level has its own copy of these.
  const size_t bytes = attributes_.element.size() + frame.base.size() + frame.language.size();
  if (depth_ * bytes <= kStatementBytesMax) return OkStatus();
  return LimitHere("nested names and bases of more than 64 MiB");
}

Status RdfXmlReader::ReadRdfAttribute(std::string_view local, const XmlAttribute& attribute) {
  Attributes& a = attributes_;
  const std::pair<std::string_view, std::optional<std::string_view>*> known[] = {
      {"about", &a.about},
      {"resource", &a.resource},
      {"datatype", &a.datatype},
      {"ID", &a.id},
      {"nodeID", &a.node_id},
      {"parseType", &a.parse_type},
      {"type", &a.type},
      {"version", &a.version},
      {"annotation", &a.annotation},
      {"annotationNodeID", &a.annotation_node}};
  for (const auto& [name, value] : known) {
    if (local != name) continue;
    if (value->has_value()) return ErrorHere(StrCat("rdf:", local, " twice"), "it once");
    *value = attribute.value;
    return OkStatus();
  }
  if (IsReservedRdfName(local) || local == "Description" || local == "li") {
    return ErrorHere(StrCat("the attribute rdf:", local),
                     "another one: no statement has that name");
  }
  a.properties.emplace_back(StrCat(kRdf, local), attribute.value);
  return OkStatus();
}

Status RdfXmlReader::ReadAttributes(const XmlElement& element) {
  attributes_.Clear();
  attributes_.element.assign(element.name.space).append(element.name.local);
  for (const XmlAttribute& attribute : element.attributes) {
    const XmlName& name = attribute.name;
    if (name.space == kXmlSpace) {
      if (name.local == "lang") attributes_.language = attribute.value;
      if (name.local == "base") attributes_.base = attribute.value;
    } else if (name.space == kItsSpace) {
      if (name.local == "dir") attributes_.direction = attribute.value;
    } else if (name.space == kRdf) {
      QR_RETURN_IF_ERROR(ReadRdfAttribute(name.local, attribute));
    } else if (!name.space.empty()) {
      attributes_.properties.emplace_back(StrCat(name.space, name.local), attribute.value);
    } else if (name.local == "ID" || name.local == "about" || name.local == "resource" ||
               name.local == "parseType" || name.local == "type") {
      QR_RETURN_IF_ERROR(
          ReadRdfAttribute(name.local, attribute));  // Section 6.1.4: as in RDF's first syntax.
    } else if (!name.local.starts_with("xml")) {
      return ErrorHere(StrCat("the attribute ", name.local, " without a namespace"),
                       "a prefix before it");
    }
  }
  return OkStatus();
}

Status RdfXmlReader::StartRoot() {
  const Attributes& a = attributes_;
  if (a.id || a.about || a.node_id || a.resource || a.datatype || a.parse_type ||
      a.has_properties()) {
    return ErrorHere("an attribute of rdf:RDF that describes a resource", "it on a node");
  }
  top().kind = Kind::kNodes;
  return OkStatus();
}

Status RdfXmlReader::StartNode() {
  const Attributes& a = attributes_;
  const std::string_view local = std::string_view(a.element).starts_with(kRdf)
                                     ? std::string_view(a.element).substr(kRdf.size())
                                     : "";
  if (IsReservedRdfName(local) || local == "li")
    return ErrorHere(StrCat("the element rdf:", local), "a node");
  if (a.resource || a.datatype || a.parse_type || a.annotation || a.annotation_node) {
    return ErrorHere(
        "an attribute of properties (rdf:resource, rdf:datatype, rdf:parseType, rdf:annotation)",
        "a node");
  }
  if (int{a.id.has_value()} + int{a.about.has_value()} + int{a.node_id.has_value()} > 1) {
    return ErrorHere("more than one of rdf:ID, rdf:about and rdf:nodeID", "one name of the node");
  }
  if (around().kind == Kind::kProperty) {
    if (!IsSpace(text_))
      return ErrorHere("an element after text",
                       "the end of the property, or rdf:parseType=\"Literal\"");
    if (!around().datatype.empty())
      return ErrorHere("an element", "text, as there is an rdf:datatype");
  }
  if (around().kind == Kind::kTriple && ++around().items > 1)
    return ErrorHere("a second node", "the end of the triple term, which has only one node");
  Frame& frame = top();
  frame.kind = Kind::kNode;
  if (a.about) {
    QR_ASSIGN_OR_RETURN(frame.subject, Resolve(*a.about));
  } else if (a.id) {
    QR_ASSIGN_OR_RETURN(const std::string iri, TakeId(*a.id));
    frame.subject = Term::Iri(iri);
  } else if (a.node_id) {
    QR_ASSIGN_OR_RETURN(frame.subject, BlankOf(*a.node_id, "rdf:nodeID"));
  } else {
    frame.subject = blanks_.Fresh();
  }
  QR_RETURN_IF_ERROR(LinkNode(frame.subject));
  if (local != "Description") {
    static const Term& has_type = *new Term(Term::Iri(kRdfType));
    QR_ASSIGN_OR_RETURN(Term type, Resolve(a.element));
    QR_RETURN_IF_ERROR(Emit(frame.subject, has_type, std::move(type)));
  }
  return EmitAttributes(frame.subject);
}

Status RdfXmlReader::LinkNode(const Term& node) {
  Frame& outer = around();
  if (outer.kind == Kind::kProperty) {
    outer.kind = Kind::kClosed;
    return EmitProperty(outer, frames_[depth_ - 2].subject, node);
  }
  if (outer.kind != Kind::kCollection) return OkStatus();
  const Term cell = blanks_.Fresh();
  if (outer.subject.is_default_graph()) {
    QR_RETURN_IF_ERROR(EmitProperty(outer, frames_[depth_ - 2].subject, cell));
  } else {
    QR_RETURN_IF_ERROR(Emit(outer.subject, Term::Iri(kRdfRest), cell));
  }
  outer.subject = cell;
  return Emit(cell, Term::Iri(kRdfFirst), node);
}

Status RdfXmlReader::EndCollection(const Frame& frame) {
  const Term nil = Term::Iri(kRdfNil);
  if (frame.subject.is_default_graph())
    return EmitProperty(frame, frames_[depth_ - 1].subject, nil);
  return Emit(frame.subject, Term::Iri(kRdfRest), nil);
}

Status RdfXmlReader::EmitAttributes(const Term& subject) {
  if (attributes_.type) {
    QR_ASSIGN_OR_RETURN(const Term type, Resolve(*attributes_.type));
    QR_RETURN_IF_ERROR(Emit(subject, Term::Iri(kRdfType), type));
  }
  for (const auto& [iri, value] : attributes_.properties) {
    QR_ASSIGN_OR_RETURN(const Term predicate, Resolve(iri));
    QR_ASSIGN_OR_RETURN(Term object, TextLiteral(value));
    QR_RETURN_IF_ERROR(Emit(subject, predicate, std::move(object)));
  }
  return OkStatus();
}

Status RdfXmlReader::StartProperty() {
  const Attributes& a = attributes_;
  Frame& frame = top();
  const std::string_view local = std::string_view(a.element).starts_with(kRdf)
                                     ? std::string_view(a.element).substr(kRdf.size())
                                     : "";
  if (IsReservedRdfName(local) || local == "Description")
    return ErrorHere(StrCat("the element rdf:", local), "a property");
  if (a.about) return ErrorHere("rdf:about", "a property: it is for nodes");
  if (local == "li") {
    frame.predicate = Term::Iri(StrCat(kRdf, "_", ++around().items));
  } else {
    QR_ASSIGN_OR_RETURN(frame.predicate, Resolve(a.element));
  }
  if (a.id) {
    QR_ASSIGN_OR_RETURN(frame.reified, TakeId(*a.id));
  }
  QR_RETURN_IF_ERROR(ReadAnnotation());
  if (a.parse_type) return StartParseType();
  if (a.resource || a.node_id || a.has_properties()) return StartClosed();
  frame.kind = Kind::kProperty;
  text_.clear();
  if (a.datatype) {
    QR_ASSIGN_OR_RETURN(Term datatype, Resolve(*a.datatype));
    if (IsLanguageDatatype(datatype.value)) return ErrorHere(DescribeText(*a.datatype), kDatatypeExpected);
    frame.datatype = std::move(datatype.value);
  }
  return OkStatus();
}

Status RdfXmlReader::ReadAnnotation() {
  const Attributes& a = attributes_;
  if (a.annotation && a.annotation_node)
    return ErrorHere("rdf:annotation and rdf:annotationNodeID", "one of them");
  if (a.annotation) {
    QR_ASSIGN_OR_RETURN(top().reifier, Resolve(*a.annotation));
  } else if (a.annotation_node) {
    QR_ASSIGN_OR_RETURN(top().reifier, BlankOf(*a.annotation_node, "rdf:annotationNodeID"));
  }
  return OkStatus();
}

Status RdfXmlReader::StartParseType() {
  const Attributes& a = attributes_;
  Frame& frame = top();
  if (a.resource || a.node_id || a.datatype || a.has_properties()) {
    return ErrorHere("rdf:parseType together with an attribute that describes the object",
                     "rdf:ID or rdf:annotation at most");
  }
  if (*a.parse_type == "Resource") {
    frame.subject = blanks_.Fresh();
    frame.kind = Kind::kNode;
    return EmitProperty(frame, around().subject, frame.subject);
  }
  if (*a.parse_type == "Collection") {
    frame.subject = Term::DefaultGraph();
    frame.kind = Kind::kCollection;
    return OkStatus();
  }
  if (*a.parse_type == "Triple") {
    if (frame.version_12) {
      statements_.emplace_back();
      frame.kind = Kind::kTriple;
      return OkStatus();
    }
    frame.predicate = Term::DefaultGraph();  // Without rdf:version="1.2" it says nothing.
  }
  frame.kind = Kind::kLiteral;  // "Literal", and every other one (section 7.2.20).
  literal_.Clear();
  return OkStatus();
}

Status RdfXmlReader::EndTriple() {
  const TripleParts said = std::move(statements_.back());
  statements_.pop_back();
  if (said.predicate.is_default_graph())
    return ErrorHere("a triple term without a statement", "a node with one property inside it");
  QR_ASSIGN_OR_RETURN(Term object, TripleTerm(said.subject, said.predicate, said.object));
  return EmitProperty(top(), around().subject, std::move(object));
}

StatusOr<Term> RdfXmlReader::TripleTerm(const Term& subject, const Term& predicate,
                                        const Term& object) const {
  if (Term::MayBeTriple(subject, predicate, object))
    return Term::Triple(subject, predicate, object);
  return LimitHere(StrCat("more than ", kTripleDepthMax, " triple terms inside each other"));
}

Status RdfXmlReader::StartClosed() {
  const Attributes& a = attributes_;
  if (a.datatype)
    return ErrorHere("rdf:datatype beside an attribute that names a resource", "one of them");
  if (a.resource && a.node_id) return ErrorHere("rdf:resource and rdf:nodeID", "one of them");
  Term object;
  if (a.resource) {
    QR_ASSIGN_OR_RETURN(object, Resolve(*a.resource));
  } else if (a.node_id) {
    QR_ASSIGN_OR_RETURN(object, BlankOf(*a.node_id, "rdf:nodeID"));
  } else {
    object = blanks_.Fresh();
  }
  QR_RETURN_IF_ERROR(EmitProperty(top(), around().subject, object));
  return EmitAttributes(object);
}

StatusOr<Term> RdfXmlReader::Resolve(std::string_view reference) const {
  if (IsAbsoluteIri(reference) && FindForbiddenInIri(reference) == std::string_view::npos) {
    return Term{TermKind::kIri, std::string(reference), {}, {}};
  }
  Term term{TermKind::kIri, ResolveIri(top().base, reference), {}, {}};
  if (!IsAbsoluteIri(term.value))
    return ErrorHere(DescribeText(reference), "an absolute IRI, as there is no base");
  if (const size_t at = FindForbiddenInIri(term.value); at != std::string_view::npos) {
    return ErrorHere(StrCat(DescribeText(std::string_view(term.value).substr(at, 1)), " in ",
                            DescribeText(reference)),
                     "an IRI");
  }
  return term;
}

StatusOr<std::string> RdfXmlReader::TakeId(std::string_view id) {
  if (!IsXmlName(id)) return ErrorHere(DescribeText(id), "an XML name as rdf:ID");
  QR_ASSIGN_OR_RETURN(Term term, Resolve(StrCat("#", id)));
  if (ids_.size() < kRdfXmlIdsMax && !ids_.insert(Fingerprint(term.value)).second) {
    return ErrorHere(StrCat("rdf:ID ", DescribeText(id), " again"),
                     "another one: each rdf:ID must be unique");
  }
  return std::move(term.value);
}

StatusOr<Term> RdfXmlReader::BlankOf(std::string_view label, std::string_view attribute) const {
  if (!IsXmlName(label))
    return ErrorHere(DescribeText(label), StrCat("an XML name as ", attribute));
  return blanks_.Labelled(label);
}

StatusOr<Term> RdfXmlReader::TextLiteral(std::string_view text) const {
  const Frame& frame = top();
  if (!frame.language.empty() && !IsLanguageTag(frame.language))
    return ErrorHere(DescribeText(frame.language), "a language tag as xml:lang");
  // A direction goes with a language only (RDF 1.2 Concepts, section 3.3).
  if (frame.language.empty() || frame.direction.empty() || !frame.version_12)
    return Term::Literal(text, {}, frame.language);
  if (frame.direction != "ltr" && frame.direction != "rtl")
    return ErrorHere(DescribeText(frame.direction), "ltr or rtl as its:dir");
  return Term::Literal(text, {}, StrCat(frame.language, "--", frame.direction));
}

Status RdfXmlReader::Emit(const Term& subject, const Term& predicate, Term object) {
  if (!statements_.empty()) {
    TripleParts& said = statements_.back();
    if (!said.predicate.is_default_graph())
      return ErrorHere("a second statement in a triple term", "its end: it is one statement");
    said = {subject, predicate, std::move(object)};
    return OkStatus();
  }
  if (!handler_) return OkStatus();
  quad_.subject = subject;
  quad_.predicate = predicate;
  quad_.object = std::move(object);
  quad_.graph = graph_;
  return handler_(std::move(quad_));
}

Status RdfXmlReader::EmitProperty(const Frame& property, const Term& subject, Term object) {
  if (property.reified.empty() && property.reifier.is_default_graph())
    return Emit(subject, property.predicate, std::move(object));
  QR_RETURN_IF_ERROR(Emit(subject, property.predicate, object));
  if (!property.reifier.is_default_graph()) {
    QR_ASSIGN_OR_RETURN(Term said, TripleTerm(subject, property.predicate, object));
    QR_RETURN_IF_ERROR(Emit(property.reifier, Term::Iri(kRdfReifies), std::move(said)));
  }
  if (property.reified.empty()) return OkStatus();
  const Term statement = Term::Iri(property.reified);
  QR_RETURN_IF_ERROR(Emit(statement, Term::Iri(kRdfType), Term::Iri(StrCat(kRdf, "Statement"))));
  QR_RETURN_IF_ERROR(Emit(statement, Term::Iri(StrCat(kRdf, "subject")), subject));
  QR_RETURN_IF_ERROR(Emit(statement, Term::Iri(StrCat(kRdf, "predicate")), property.predicate));
  return Emit(statement, Term::Iri(StrCat(kRdf, "object")), std::move(object));
}

}  // namespace quadraft::rdf
