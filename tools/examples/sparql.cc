// The SPARQL engine runs an update and a query on a dataset in memory.
#include <iostream>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/status.h"
#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"

namespace sparql = quadraft::sparql;

constexpr std::string_view kUpdate = R"(
  PREFIX : <http://example.org/>
  INSERT DATA { :alice :knows :bob . :bob :knows :carol ; :name "Bob" . :carol :name "Carol" })";

constexpr std::string_view kQuery = R"(
  PREFIX : <http://example.org/>
  SELECT ?person ?name { :alice :knows+ ?person . ?person :name ?name } ORDER BY ?name)";

quadraft::Status UpdateAndQuery() {
  const sparql::QueryLimits limits;
  const auto empty = sparql::MemoryView::Of({});

  // An update changes nothing by itself. It returns a write set, which the caller applies.
  QR_ASSIGN_OR_RETURN(const auto update, sparql::ParseUpdate(kUpdate, {}));
  QR_ASSIGN_OR_RETURN(const auto effect,
                      sparql::EvaluateUpdate(update, empty, /*blank_prefix=*/"b", limits));
  const auto view = empty->With(effect.writes);

  QR_ASSIGN_OR_RETURN(auto query, sparql::ParseQuery(kQuery, {}));
  QR_ASSIGN_OR_RETURN(const auto running, sparql::StartQuery(std::move(query), view,
                                                             sparql::ResultFormat::kCsv, limits));
  while (!running->done()) {
    QR_ASSIGN_OR_RETURN(const std::string piece, running->NextPiece(/*bytes_target=*/65536));
    std::cout << piece;
  }
  return absl::OkStatus();
}

int main() {
  const quadraft::Status status = UpdateAndQuery();
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
