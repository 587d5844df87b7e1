// SPARQL TSV results as an aligned table for a terminal, streaming: the widths come from the first rows; later cells that are
// wider push their row to the right. Nothing is cut. Control characters in cells are escaped (terminal.h).
//
//   TablePrinter printer(std::cout); printer.Feed(bytes); ... printer.Finish();
#ifndef QUADRAFT_TOOLS_CLI_COMMON_TABLE_H_
#define QUADRAFT_TOOLS_CLI_COMMON_TABLE_H_

#include <functional>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quadraft::cli {

class TablePrinter {
 public:
  static constexpr size_t kMeasuredRows = 1000;

  // If `rewrite` is set, a cell shows what it returns for the cell's term.
  using Rewrite = std::function<std::string(std::string_view term)>;
  explicit TablePrinter(std::ostream& out, Rewrite rewrite = nullptr) : out_(out), rewrite_(std::move(rewrite)) {}
  void Feed(std::string_view bytes);
  void Finish();  // With a line that counts the rows, unless the answer is that of an ASK query.
  // Returns true if Finish has printed a table without rows.
  bool was_empty() const { return flushed_ && rows_ == 0; }

 private:
  using Row = std::vector<std::string>;
  void AddLine(std::string_view line);
  void FlushMeasured();
  void PrintRow(const Row& row);

  std::ostream& out_;
  const Rewrite rewrite_;
  std::string partial_;
  std::vector<Row> measured_;  // Header first; until the widths are known.
  std::vector<size_t> widths_;
  bool flushed_ = false;
  size_t rows_ = 0;
};

// Aligned columns of rows that are all at hand; the first row is the header.
void PrintTable(std::ostream& out, const std::vector<std::vector<std::string>>& rows);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_TABLE_H_
