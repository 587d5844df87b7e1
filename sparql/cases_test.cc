// One feature at a time, from text to text: the cases of testdata/cases.txt, whose head says how they are written.
#include <algorithm>
#include <fstream>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/whole_answer.h"

namespace quadraft::sparql {
namespace {

struct Case {
  std::string name, query;
  std::vector<std::string> updates, rows;
};

StatusOr<std::shared_ptr<const MemoryView>> DataOf(const Case& test) {
  std::shared_ptr<const MemoryView> view = MemoryView::Of({});
  for (size_t i = 0; i < test.updates.size(); ++i) {
    QR_ASSIGN_OR_RETURN(const Update update, ParseUpdate(test.updates[i], {}));
    QR_ASSIGN_OR_RETURN(const UpdateEffect effect, EvaluateUpdate(update, view, StrCat("u", i), {}));
    view = view->With(effect.writes);
  }
  return view;
}

StatusOr<std::vector<std::string>> RowsOf(const Case& test) {
  QR_ASSIGN_OR_RETURN(auto view, DataOf(test));
  QR_ASSIGN_OR_RETURN(Query query, ParseQuery(test.query, {}));
  QR_ASSIGN_OR_RETURN(const std::string text, WholeAnswer(StartQuery(std::move(query), view, ResultFormat::kTsv, {})));
  std::vector<std::string> rows;
  for (size_t at = text.find('\n') + 1; at < text.size();) {  // Behind the names of the columns.
    const size_t end = text.find('\n', at);
    rows.push_back(text.substr(at, end - at));
    at = end + 1;
  }
  return rows;
}

std::vector<Case> Cases() {
  std::ifstream file("sparql/testdata/cases.txt");
  std::vector<Case> cases;
  for (std::string line; std::getline(file, line);) {
    const std::string rest = line.size() > 2 ? line.substr(2) : "";
    if (line.starts_with("= ")) cases.push_back({rest, {}, {}, {}});
    if (cases.empty()) continue;  // The head.
    if (line.starts_with("+ ")) cases.back().updates.push_back("INSERT DATA { " + rest + " }");
    if (line.starts_with("! ")) cases.back().updates.push_back(rest);
    if (line.starts_with("? ")) cases.back().query = rest;
    if (line.starts_with(">")) cases.back().rows.push_back(rest);
  }
  return cases;
}

TEST(CasesTest, AnswersAreAsWritten) {
  const std::vector<Case> cases = Cases();
  ASSERT_GE(cases.size(), 3u);
  for (const Case& test : cases) {
    auto rows = RowsOf(test);
    ASSERT_TRUE(rows.ok()) << test.name << ": " << ToString(rows.status());
    std::vector<std::string> expected = test.rows;
    if (test.query.find("ORDER BY") == std::string::npos) {
      std::sort(rows->begin(), rows->end());
      std::sort(expected.begin(), expected.end());
    }
    EXPECT_EQ(*rows, expected) << test.name << "\n" << test.query;
  }
}

}  // namespace
}  // namespace quadraft::sparql
