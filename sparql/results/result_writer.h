// Answers as text, streaming: SPARQL 1.1 Query Results JSON, XML, CSV and TSV (W3C Recommendations
// of 2013), and triples as N-Triples, N-Quads, Turtle, TriG, RDF/XML or JSON-LD. Nothing is held
// back: every call appends final bytes to *out.
//
//   QR_ASSIGN_OR_RETURN(auto writer, ResultWriter::New(ResultFormat::kJson, QueryForm::kSelect,
//   &out)); writer->Begin({"s", "o"}); const rdf::Term* row[] = {&subject, nullptr};   // Null:
//   unbound. writer->Row(row); ... writer->End();
//
// Calls: SELECT: Begin Row* End. ASK: Ask. CONSTRUCT, DESCRIBE: Begin({}) Triple* End. The caller
// may take or clear *out between any two calls; it must outlive the writer.
#ifndef QUADRAFT_SPARQL_RESULTS_RESULT_WRITER_H_
#define QUADRAFT_SPARQL_RESULTS_RESULT_WRITER_H_

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/rdf/term.h"
#include "core/rdf/term_view.h"
#include "sparql/algebra/algebra.h"
#include "sparql/engine.h"

namespace quadraft::sparql {

// The media type, with its charset where the format's registration has one: "text/csv;
// charset=utf-8".
std::string_view ContentType(ResultFormat format);
// The name users type: "json", "xml", "csv", "tsv", "nt", "nq", "ttl", "trig", "rdf", "jsonld",
// "brt".
std::string_view FormatName(ResultFormat format);
// Whether an answer of that form can be written so: SELECT and ASK as JSON, XML, CSV, TSV; the
// others as triples. Only SELECT fits RDF4J's binary table.
bool FormatFits(ResultFormat format, QueryForm form);

class ResultWriter {
 public:
  // InvalidArgument when the format does not fit the form.
  static StatusOr<std::unique_ptr<ResultWriter>> New(ResultFormat format, QueryForm form,
                                                     std::string* out);
  virtual ~ResultWriter() = default;

  // `variables` are names without '?', in column order.
  virtual void Begin(const std::vector<std::string>& variables) = 0;
  // One term per variable of Begin; null where unbound.
  virtual void Row(std::span<const rdf::Term* const> terms) = 0;
  // Returns InvalidArgument once a row held a character that the format does not have, as XML lacks
  // most control characters. That row is not in *out, and the caller must break the answer off.
  virtual Status status() const { return OkStatus(); }
  // The graph is written where the format has graphs. InvalidArgument: RDF/XML cannot say it
  // (core/rdf/document_writer.h); the answer is broken off then.
  virtual Status Triple(const rdf::Quad& quad) = 0;
  virtual void End() = 0;
  virtual void Ask(bool answer) = 0;  // The whole document.

  // Row and Triple for terms that lie elsewhere. The formats that can be written without copying
  // the terms override these.
  virtual void RowOfViews(std::span<const rdf::TermView* const> terms);
  virtual Status TripleOfViews(const rdf::QuadView& quad) { return Triple(quad.ToQuad()); }
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_RESULTS_RESULT_WRITER_H_
