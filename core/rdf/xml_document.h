// One XML document, read with expat as core/rdf reads everything: in any cut, the first error final
// and with its position, memory bounded, and nothing fetched from anywhere. Internal to core/rdf.
//
//   class Names : public XmlDocument { Status OnStart(const XmlElement& element) override { ... }
//   ... }; Names names; names.Feed(bytes); ... names.Finish();
//
// Entities: those declared inside the document are replaced; one that stands outside of it, or that
// it does not declare, is an error, never left out. What bounds them: kXmlEntitiesMax declarations
// (each may name the one before: expat recurses), and the text may grow by them no more than
// kXmlGrowthMax-fold once it has passed kXmlGrowthFromBytes ("billion laughs"). expat knows the
// encodings UTF-8, UTF-16, ISO-8859-1 and US-ASCII; what the callbacks get is UTF-8.
#ifndef QUADRAFT_CORE_RDF_XML_DOCUMENT_H_
#define QUADRAFT_CORE_RDF_XML_DOCUMENT_H_

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/rdf/interrupt_check.h"

struct XML_ParserStruct;

namespace quadraft::rdf {

inline constexpr size_t kXmlEntitiesMax = 1024;
inline constexpr int kXmlGrowthMax = 20;
inline constexpr size_t kXmlGrowthFromBytes = 1u << 20;

struct XmlName {
  std::string_view space;  // The namespace's IRI; empty when none.
  std::string_view local;
  std::string_view prefix;  // As written; empty for the default namespace.
};
struct XmlAttribute {
  XmlName name;
  std::string_view value;
};
struct XmlElement {
  XmlName name;
  std::vector<XmlAttribute> attributes;  // Without those that declare namespaces.
};

class XmlDocument {
 public:
  XmlDocument();
  virtual ~XmlDocument();
  XmlDocument(const XmlDocument&) = delete;
  XmlDocument& operator=(const XmlDocument&) = delete;

  void InterruptWith(const InterruptCheck::Function& check) { interrupt_ = InterruptCheck(check); }
  Status Feed(std::string_view bytes);
  Status Finish();

 protected:
  // Each may end the reading with an error. Views are good during the call. Text comes in pieces of
  // any size.
  virtual Status OnStart(const XmlElement& element) = 0;
  virtual Status OnEnd(const XmlName& name) = 0;
  virtual Status OnText(std::string_view text) = 0;
  virtual Status OnComment(std::string_view text) = 0;
  virtual Status OnInstruction(std::string_view target, std::string_view data) = 0;
  virtual void OnNamespace(std::string_view prefix, std::string_view iri) {}

  // For the callbacks: "line L, column C: found F, expected E", of the piece being handed out, or
  // so many columns behind its start.
  Status ErrorHere(std::string_view found, std::string_view expected, size_t columns = 0) const;
  Status LimitHere(std::string_view what) const;  // ResourceExhausted.
  std::string PositionHere(size_t columns = 0) const;

 private:
  struct Callbacks;  // What expat calls.

  Status Parse(std::string_view bytes, bool final);
  Status ParserError() const;
  std::string InvalidCharacterHere() const;
  void Take(Status status);  // Keeps the first error and stops expat.
  bool TagNamesUnknownEntity() const;

  XML_ParserStruct* const parser_;
  InterruptCheck interrupt_;
  Status status_;
  bool finished_ = false;
  uint64_t fed_bytes_ = 0;  // Given to expat.
  std::string held_;        // Not yet given: see Feed.
  size_t hold_until_ = 0;
  bool has_doctype_ = false;
  std::set<std::string, std::less<>> entities_;  // Declared inside the document.
  std::set<std::string, std::less<>> named_;     // In the text of those.
  XmlElement element_;                           // Kept for its storage.
};

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_XML_DOCUMENT_H_
