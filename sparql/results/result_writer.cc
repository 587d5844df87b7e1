#include "sparql/results/result_writer.h"

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "sparql/results/encoded_rows.h"
#include "sparql/results/writers.h"

namespace quadraft::sparql {
namespace {

std::string_view FormName(QueryForm form) {
  switch (form) {
    case QueryForm::kSelect:
      return "SELECT";
    case QueryForm::kConstruct:
      return "CONSTRUCT";
    case QueryForm::kAsk:
      return "ASK";
    case QueryForm::kDescribe:
      return "DESCRIBE";
  }
  return "unknown";
}

bool IsTripleFormat(ResultFormat format) {
  return format == ResultFormat::kNTriples || format == ResultFormat::kNQuads ||
         format == ResultFormat::kTurtle || format == ResultFormat::kTriG ||
         format == ResultFormat::kRdfXml || format == ResultFormat::kJsonLd;
}

class EncodedRowWriter : public TableWriter {
 public:
  explicit EncodedRowWriter(std::string* out) : out_(out) {}

  void Begin(const std::vector<std::string>&) override {}
  void RowOfViews(std::span<const rdf::TermView* const> terms) override {
    cells_.clear();
    for (const rdf::TermView* const term : terms) PutLengthPrefixed(&cells_, term == nullptr ? "" : rdf::EncodeTerm(term->ToTerm()));
    PutLengthPrefixed(out_, cells_);
  }
  void End() override {}
  void Ask(bool) override {}

 private:
  std::string* const out_;
  std::string cells_;
};

}  // namespace

std::string_view ContentType(ResultFormat format) {
  switch (format) {
    case ResultFormat::kJson:
      return "application/sparql-results+json";
    case ResultFormat::kXml:
      return "application/sparql-results+xml";
    case ResultFormat::kCsv:
      return "text/csv; charset=utf-8";
    case ResultFormat::kTsv:
      return "text/tab-separated-values; charset=utf-8";
    case ResultFormat::kNTriples:
      return "application/n-triples";
    case ResultFormat::kNQuads:
      return "application/n-quads";
    case ResultFormat::kTurtle:
      return "text/turtle; charset=utf-8";
    case ResultFormat::kTriG:
      return "application/trig";
    case ResultFormat::kRdfXml:
      return "application/rdf+xml";
    case ResultFormat::kJsonLd:
      return "application/ld+json";
    case ResultFormat::kBinaryTable:
      return "application/x-binary-rdf-results-table";
  }
  return "application/octet-stream";
}

std::string_view FormatName(ResultFormat format) {
  switch (format) {
    case ResultFormat::kJson:
      return "json";
    case ResultFormat::kXml:
      return "xml";
    case ResultFormat::kCsv:
      return "csv";
    case ResultFormat::kTsv:
      return "tsv";
    case ResultFormat::kNTriples:
      return "nt";
    case ResultFormat::kNQuads:
      return "nq";
    case ResultFormat::kTurtle:
      return "ttl";
    case ResultFormat::kTriG:
      return "trig";
    case ResultFormat::kRdfXml:
      return "rdf";
    case ResultFormat::kJsonLd:
      return "jsonld";
    case ResultFormat::kBinaryTable:
      return "brt";
  }
  return "unknown";
}

bool FormatFits(ResultFormat format, QueryForm form) {
  if (format == ResultFormat::kBinaryTable || format == kEncodedRows) return form == QueryForm::kSelect;
  const bool triples = form == QueryForm::kConstruct || form == QueryForm::kDescribe;
  return triples == IsTripleFormat(format);
}

void ResultWriter::RowOfViews(std::span<const rdf::TermView* const> terms) {
  std::vector<rdf::Term> copies(terms.size());
  std::vector<const rdf::Term*> row(terms.size());
  for (size_t i = 0; i < terms.size(); ++i) {
    if (terms[i] == nullptr) continue;
    copies[i] = terms[i]->ToTerm();
    row[i] = &copies[i];
  }
  Row(row);
}

void TableWriter::Row(std::span<const rdf::Term* const> terms) {
  views_.resize(terms.size());
  row_.assign(terms.size(), nullptr);
  for (size_t i = 0; i < terms.size(); ++i) {
    if (terms[i] == nullptr) continue;
    views_[i] = rdf::TermView::Of(*terms[i]);
    row_[i] = &views_[i];
  }
  RowOfViews(row_);
}

StatusOr<std::unique_ptr<ResultWriter>> ResultWriter::New(ResultFormat format, QueryForm form,
                                                          std::string* out) {
  QR_CHECK(out != nullptr) << "a result writer needs a buffer";
  if (!FormatFits(format, form)) {
    return InvalidArgument("the answer of a ", FormName(form), " query cannot be written as ",
                           FormatName(format));
  }
  if (format == kEncodedRows) return std::unique_ptr<ResultWriter>(std::make_unique<EncodedRowWriter>(out));
  switch (format) {
    case ResultFormat::kJson:
      return NewJsonWriter(out);
    case ResultFormat::kXml:
      return NewXmlWriter(out);
    case ResultFormat::kCsv:
      return NewCsvWriter(out);
    case ResultFormat::kTsv:
      return NewTsvWriter(out);
    case ResultFormat::kBinaryTable:
      return NewBinaryTableWriter(out);
    case ResultFormat::kNQuads:
      return NewTripleWriter(out, /*with_graph=*/true);
    case ResultFormat::kNTriples:
    case ResultFormat::kTurtle:
      return NewTripleWriter(out, /*with_graph=*/false);
    case ResultFormat::kTriG:
      return NewDocumentWriter(out, rdf::Syntax::kTriG);
    case ResultFormat::kRdfXml:
      return NewDocumentWriter(out, rdf::Syntax::kRdfXml);
    case ResultFormat::kJsonLd:
      return NewDocumentWriter(out, rdf::Syntax::kJsonLd);
  }
  return Internal("unknown result format ", static_cast<int>(format));
}

}  // namespace quadraft::sparql
