// Follows the pages that a consumer fetches from one site's output (step_output.h) into a table.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_PAGE_CURSOR_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_PAGE_CURSOR_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "sparql/distributed/join_protocol.h"
#include "sparql/distributed/stage_table.h"

namespace quadraft::sparql {

// Adds pages, each with its length in front, to a table. Returns their number.
inline StatusOr<uint64_t> AddPagesToTable(std::string_view pages, StageTable* table,
                                          GatheredTerms* terms) {
  uint64_t count = 0;
  for (std::string_view page; !pages.empty(); ++count) {
    if (!GetLengthPrefixed(&pages, &page)) return DataLoss("a page of a distributed join is cut");
    QR_RETURN_IF_ERROR(table->AddPage(page, terms));
  }
  return count;
}

struct PageCursor {
  // Takes the answer to `request`, and advances. Returns DataLoss if the site sends fewer or more
  // rows than it has announced.
  Status Take(std::string_view pages, GatheredTerms* terms) {
    const uint64_t before = table->rows();
    QR_ASSIGN_OR_RETURN(const uint64_t count, AddPagesToTable(pages, table, terms));
    const uint64_t rows = table->rows() - before;
    if (rows > source.rows || (rows == 0 && source.rows > 0))
      return DataLoss("node ", source.node, " has not sent the rows that it announced for a join");
    request.first_page += count;
    source.rows -= rows;
    return OkStatus();
  }
  bool ended() const { return source.rows == 0; }

  // Its rows are those that have yet to come.
  StepInput::Source source;
  PagesRequest request;
  StageTable* table = nullptr;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_PAGE_CURSOR_H_
