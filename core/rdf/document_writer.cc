#include "core/rdf/document_writer.h"

#include "core/base/check.h"
#include "core/rdf/jsonld/stream_writer.h"
#include "core/rdf/rdf_xml_writer.h"

namespace quadraft::rdf {
namespace {

// N-Triples, N-Quads, and Turtle without its short forms.
class LineWriter : public Writer {
 public:
  LineWriter(Syntax syntax, std::string* out) : syntax_(syntax), out_(out) {}
  Status Write(const Quad& quad) override {
    if (syntax_ != Syntax::kNQuads && !quad.graph.is_default_graph()) {
      return InvalidArgument(MediaType(syntax_),
                             " has no graphs: write application/n-quads or application/trig");
    }
    AppendNQuad(out_, quad);
    return OkStatus();
  }
  void Finish() override {}

 private:
  const Syntax syntax_;
  std::string* const out_;
};

// TriG: quads of one graph that come one after the other stand in one pair of braces.
class TriGWriter : public Writer {
 public:
  explicit TriGWriter(std::string* out) : out_(out) {}
  Status Write(const Quad& quad) override {
    if (quad.graph != graph_) {
      Finish();
      graph_ = quad.graph;
      if (!graph_.is_default_graph()) {
        AppendNTerm(out_, graph_);
        out_->append(" {\n");
      }
    }
    AppendNQuad(out_, {quad.subject, quad.predicate, quad.object, {}});
    return OkStatus();
  }
  void Finish() override {
    if (!graph_.is_default_graph()) out_->append("}\n");
    graph_ = Term::DefaultGraph();
  }

 private:
  std::string* const out_;
  Term graph_;  // Whose braces are open.
};

}  // namespace

std::unique_ptr<Writer> NewWriter(Syntax syntax, std::string* out) {
  switch (syntax) {
    case Syntax::kNTriples:
    case Syntax::kNQuads:
    case Syntax::kTurtle:
      return std::make_unique<LineWriter>(syntax, out);
    case Syntax::kTriG:
      return std::make_unique<TriGWriter>(out);
    case Syntax::kRdfXml:
      return std::make_unique<RdfXmlWriter>(out);
    case Syntax::kJsonLd:
      return std::make_unique<jsonld::StreamWriter>(out);
    case Syntax::kBinary:
      break;
  }
  QR_CHECK(false) << "not a syntax with a writer: " << static_cast<int>(syntax);
  return nullptr;
}

}  // namespace quadraft::rdf
