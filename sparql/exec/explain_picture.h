// A plan as a picture (SVG) or as a page with nothing but it (HTML): one line for each operator, children below and to the right,
// with its rows, time, memory and disk. Neither needs anything from elsewhere, runs scripts or trusts a name in it.
// A plan that was not run has its expected rows and cost instead.
#ifndef QUADRAFT_SPARQL_EXEC_EXPLAIN_PICTURE_H_
#define QUADRAFT_SPARQL_EXEC_EXPLAIN_PICTURE_H_

#include <string>

#include "sparql/exec/explain.h"

namespace quadraft::sparql {

std::string PlanPicture(const ReportedOperator& root);
std::string PlanPage(const ReportedOperator& root);

std::string Milliseconds(Duration time);  // "12.345"
std::string ShortBytes(uint64_t bytes);   // "999 B", "1.5 kB", "12 MB"
// Returns the seconds with six places, such as "0.001250".
std::string SecondsText(Duration time);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_EXPLAIN_PICTURE_H_
