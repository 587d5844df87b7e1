// RDF/XML (RDF 1.2 XML Syntax), streaming: a triple is handed out as soon as its element says it.
// Internal to core/rdf; NewReader makes it.
//
// A pushdown machine over elements: what an element means follows from the kind of the one around
// it (section 7.2). Of RDF 1.2: rdf:annotation and rdf:annotationNodeID name a reifier of the
// statement; under rdf:version="1.2" its:dir gives texts a base direction, and
// rdf:parseType="Triple" makes a triple term of the one statement inside it, which is not handed
// out.
#ifndef QUADRAFT_CORE_RDF_RDF_XML_READER_H_
#define QUADRAFT_CORE_RDF_RDF_XML_READER_H_

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/rdf/blank_labels.h"
#include "core/rdf/syntax.h"
#include "core/rdf/xml_document.h"
#include "core/rdf/xml_literal.h"

namespace quadraft::rdf {

// rdf:ID names a thing once in a document (section 7.2.14, constraint-id): looked at among the
// first so many.
inline constexpr size_t kRdfXmlIdsMax = 4u << 20;

class RdfXmlReader : public Reader, private XmlDocument {
 public:
  explicit RdfXmlReader(const ReaderOptions& options);
  void OnQuad(QuadHandler handler) override { handler_ = std::move(handler); }
  Status Feed(std::string_view bytes) override { return XmlDocument::Feed(bytes); }
  Status Finish() override { return XmlDocument::Finish(); }

 private:
  // What an open element is to those inside it.
  enum class Kind : uint8_t {
    kDocument,    // Above the root.
    kNodes,       // rdf:RDF: nodes.
    kNode,        // A node, or a property with parseType="Resource": properties.
    kProperty,    // One node or text.
    kCollection,  // Nodes, the items of a list.
    kLiteral,     // parseType="Literal": anything.
    kTriple,      // parseType="Triple": one node that says one statement.
    kClosed,      // Nothing more: the object is known.
  };
  struct Frame {
    Kind kind = Kind::kDocument;
    bool version_12 = false;  // rdf:version="1.2" is in force.
    Term subject;    // Of kNode; of kCollection its last cell, kDefaultGraph while there is none.
    Term predicate;  // Of a property whose object is not known yet.
    std::string datatype;  // Of kProperty.
    std::string reified;   // The IRI that rdf:ID gave the statement, or empty.
    Term reifier;          // Whom rdf:annotation makes the statement's reifier, or kDefaultGraph.
    std::string base, language, direction;
    uint64_t items = 0;  // rdf:li seen so far; of kTriple the nodes.
  };
  // What a start tag says, in the terms of the grammar. Views into the tag.
  struct Attributes {
    std::string element;  // Its IRI.
    std::optional<std::string_view> id, about, node_id, resource, datatype, parse_type, type;
    std::optional<std::string_view> base, language, version, direction;
    std::optional<std::string_view> annotation, annotation_node;
    std::vector<std::pair<std::string, std::string_view>> properties;
    void Clear() {
      id = about = node_id = resource = datatype = parse_type = type = std::nullopt;
      base = language = version = direction = std::nullopt;
      annotation = annotation_node = std::nullopt;
      properties.clear();
    }
    bool has_properties() const { return type.has_value() || !properties.empty(); }
  };

  Status OnStart(const XmlElement& element) override;
  Status OnEnd(const XmlName& name) override;
  Status OnText(std::string_view text) override;
  Status OnComment(std::string_view text) override;
  Status OnInstruction(std::string_view target, std::string_view data) override;
  void OnNamespace(std::string_view prefix, std::string_view iri) override {
    if (on_prefix_) on_prefix_(prefix, iri);
  }

  Status ReadAttributes(const XmlElement& element);  // Into attributes_.
  Status ReadRdfAttribute(std::string_view local, const XmlAttribute& attribute);
  Status Push();  // A frame for the element of attributes_, with what holds inside it.
  Status StartRoot();
  Status StartNode();
  Status StartProperty();
  Status StartParseType();
  Status StartClosed();               // The object is all in the attributes.
  Status LinkNode(const Term& node);  // To the property or list around it.
  Status EmitAttributes(const Term& subject);
  Status EndCollection(const Frame& frame);
  Status ReadAnnotation();  // Into the reifier of the property that begins.
  Status EndTriple();       // Of kTriple: its statement becomes the property's object.

  // Of the innermost element: against its base, in its language.
  StatusOr<Term> Resolve(std::string_view reference) const;
  StatusOr<std::string> TakeId(std::string_view id);
  StatusOr<Term> BlankOf(std::string_view label, std::string_view attribute) const;
  StatusOr<Term> TripleTerm(const Term& subject, const Term& predicate, const Term& object) const;
  StatusOr<Term> TextLiteral(std::string_view text) const;

  Status Emit(const Term& subject, const Term& predicate, Term object);
  // The statement of a property, and what rdf:ID and rdf:annotation say of it.
  Status EmitProperty(const Frame& property, const Term& subject, Term object);

  Frame& top() { return frames_[depth_]; }
  const Frame& top() const { return frames_[depth_]; }
  Frame& around() { return frames_[depth_ - 1]; }

  const Term graph_;
  const decltype(ReaderOptions::on_prefix) on_prefix_;
  QuadHandler handler_;
  BlankLabels blanks_;
  std::vector<Frame> frames_;  // Up to depth_ in use; the rest is kept for its storage.
  size_t depth_ = 0;
  Attributes attributes_;  // Of the tag at hand.
  std::string text_;       // Of the innermost kProperty.
  XmlLiteral literal_;
  absl::flat_hash_set<Hash128> ids_;
  // Of each open kTriple, the statement inside it; its predicate is kDefaultGraph until it came.
  std::vector<TripleParts> statements_;
  Quad quad_;
};

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_RDF_XML_READER_H_
