// Writes quantities as an operator reads them in findings, forecasts and dry runs.
#ifndef QUADRAFT_CORE_DIAGNOSIS_TEXTS_H_
#define QUADRAFT_CORE_DIAGNOSIS_TEXTS_H_

#include <string>
#include <vector>

#include "core/base/ids.h"

namespace quadraft::diagnosis {

// Returns "node 2" or "nodes 1, 2 and 5". It names at most eight, and counts the others.
std::string NodesText(const std::vector<NodeId>& nodes);
// These return texts such as "0.4", "1.5 GB" and "12 ms" for numbers that are not negative.
std::string NumberText(double number);
std::string BytesText(double bytes);
std::string TimeText(double seconds);

}  // namespace quadraft::diagnosis

#endif  // QUADRAFT_CORE_DIAGNOSIS_TEXTS_H_
