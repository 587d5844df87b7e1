#include "core/rdf/rdf_xml_writer.h"

#include "core/rdf/chars.h"
#include "core/rdf/rdf_xml_names.h"
#include "core/rdf/text.h"
#include "core/rdf/vocabulary.h"

namespace quadraft::rdf {
namespace {

constexpr std::string_view kOthers = "ask for text/turtle or application/n-triples";

// A name for every label, another one for another label.
std::string NodeId(std::string_view label) {
  std::string id = "b";
  for (const char c : label) {
    if (IsAsciiLetter(c) || IsAsciiDigit(c) || c == '.' || c == '-') {
      id.push_back(c);
    } else {
      StrAppend(&id, "_", HexEncode({&c, 1}));
    }
  }
  return id;
}

}  // namespace

void RdfXmlWriter::Begin() {
  if (begun_) return;
  begun_ = true;
  StrAppend(out_, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<rdf:RDF xmlns:rdf=\"", kRdf,
            "\">\n");
}

void RdfXmlWriter::Finish() {
  Begin();
  if (!subject_.is_default_graph()) out_->append("</rdf:Description>\n");
  subject_ = Term::DefaultGraph();
  out_->append("</rdf:RDF>\n");
}

Status RdfXmlWriter::Write(const Quad& quad) {
  if (!quad.graph.is_default_graph()) {
    return InvalidArgument(
        "application/rdf+xml has no graphs: write application/n-quads or application/trig");
  }
  QR_RETURN_IF_ERROR(CheckTerms(quad));
  Begin();
  if (quad.subject != subject_) {
    if (!subject_.is_default_graph()) out_->append("</rdf:Description>\n");
    subject_ = quad.subject;
    out_->append("<rdf:Description");
    QR_RETURN_IF_ERROR(AppendNode("rdf:about", subject_));
    out_->append(">\n");
  }
  return WriteProperty(quad.predicate, quad.object);
}

Status RdfXmlWriter::WriteProperty(const Term& predicate, const Term& object) {
  const std::string_view iri = predicate.value;
  const size_t split = FindLocalName(iri);
  const std::string_view rdf_name = iri.starts_with(kRdf) ? iri.substr(kRdf.size()) : "";
  if (split == std::string_view::npos || IsReservedRdfName(rdf_name) || rdf_name == "Description" ||
      rdf_name == "li") {
    return InvalidArgument("RDF/XML has no name for the property <", iri, ">: ", kOthers);
  }
  const bool of_rdf = split == kRdf.size() && !rdf_name.empty();
  const std::string name = StrCat(of_rdf ? "rdf:" : "p:", iri.substr(split));
  StrAppend(out_, "  <", name);
  if (!of_rdf) QR_RETURN_IF_ERROR(AppendAttribute("xmlns:p", iri.substr(0, split)));
  if (object.is_triple()) return WriteTripleTerm(name, object.Parts());
  if (!object.is_literal()) {
    QR_RETURN_IF_ERROR(AppendNode("rdf:resource", object));
    out_->append("/>\n");
    return OkStatus();
  }
  if (!object.language.empty()) {
    QR_RETURN_IF_ERROR(AppendAttribute("xml:lang", object.LanguageTag()));
    if (const std::string_view direction = object.BaseDirection(); !direction.empty()) {
      StrAppend(out_,
                " rdf:version=\"1.2\" xmlns:its=\"http://www.w3.org/2005/11/its\" "
                "its:version=\"2.0\" its:dir=\"",
                direction, "\"");
    }
  } else if (!object.datatype.empty()) {
    QR_RETURN_IF_ERROR(AppendAttribute("rdf:datatype", object.datatype));
  }
  out_->push_back('>');
  QR_RETURN_IF_ERROR(AppendText(object.value, XmlPlace::kContent));
  StrAppend(out_, "</", name, ">\n");
  return OkStatus();
}

// As deep as triple terms are: kTripleDepthMax.
Status RdfXmlWriter::WriteTripleTerm(std::string_view name, const TripleParts& parts) {
  out_->append(" rdf:version=\"1.2\" rdf:parseType=\"Triple\"><rdf:Description");
  QR_RETURN_IF_ERROR(AppendNode("rdf:about", parts.subject));
  out_->append(">\n");
  QR_RETURN_IF_ERROR(WriteProperty(parts.predicate, parts.object));
  StrAppend(out_, "  </rdf:Description></", name, ">\n");
  return OkStatus();
}

Status RdfXmlWriter::AppendNode(std::string_view iri_attribute, const Term& node) {
  return node.is_blank() ? AppendAttribute("rdf:nodeID", NodeId(node.value))
                         : AppendAttribute(iri_attribute, node.value);
}

Status RdfXmlWriter::AppendAttribute(std::string_view name, std::string_view value) {
  StrAppend(out_, " ", name, "=\"");
  QR_RETURN_IF_ERROR(AppendText(value, XmlPlace::kAttribute));
  out_->push_back('"');
  return OkStatus();
}

Status RdfXmlWriter::AppendText(std::string_view text, XmlPlace place) {
  const size_t at = AppendXmlText(out_, text, place);
  if (at == std::string_view::npos) return OkStatus();
  return InvalidArgument("a text holds ", DescribeCharacter(text.data() + at, text.data() + text.size()),
                         ", which XML does not allow: ", kOthers);
}

}  // namespace quadraft::rdf
