// One factory per family of formats, for ResultWriter::New alone.
#ifndef QUADRAFT_SPARQL_RESULTS_WRITERS_H_
#define QUADRAFT_SPARQL_RESULTS_WRITERS_H_

#include <memory>
#include <string>
#include <vector>

#include "core/rdf/syntax.h"
#include "sparql/results/result_writer.h"

namespace quadraft::sparql {

// The base of the formats for solutions, which write every row from views.
class TableWriter : public ResultWriter {
 public:
  void Row(std::span<const rdf::Term* const> terms) final;
  void RowOfViews(std::span<const rdf::TermView* const> terms) override = 0;
  Status Triple(const rdf::Quad&) final { return Internal("triples in a table of solutions"); }

 private:
  std::vector<rdf::TermView> views_;
  std::vector<const rdf::TermView*> row_;
};

std::unique_ptr<ResultWriter> NewJsonWriter(std::string* out);
std::unique_ptr<ResultWriter> NewXmlWriter(std::string* out);
std::unique_ptr<ResultWriter> NewCsvWriter(std::string* out);
std::unique_ptr<ResultWriter> NewTsvWriter(std::string* out);
std::unique_ptr<ResultWriter> NewBinaryTableWriter(std::string* out);
std::unique_ptr<ResultWriter> NewTripleWriter(std::string* out, bool with_graph);
std::unique_ptr<ResultWriter> NewDocumentWriter(std::string* out, rdf::Syntax syntax);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_RESULTS_WRITERS_H_
