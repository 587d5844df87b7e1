// The names of datasets, and the requests that create, change and drop them.
//
//   QR_RETURN_IF_ERROR(CheckDatasetArgument(name));
//   const auto response = co_await client.Send(DatasetCreation(name, "rdfs"), timeout);
#ifndef QUADRAFT_TOOLS_CLI_COMMON_DATASETS_H_
#define QUADRAFT_TOOLS_CLI_COMMON_DATASETS_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "core/auth/grants.h"
#include "core/base/status.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"

namespace quadraft::cli {

inline constexpr const char* kDatasetVariable = "QUADRAFT_DATASET";
inline constexpr size_t kDatasetArgumentBytesMax = auth::kDatasetNameBytesMax;

// Returns InvalidArgument unless a dataset can have this name. Such a name needs no escaping in a
// path, a header or a form.
Status CheckDatasetArgument(std::string_view name);

// Returns the dataset that the paths of the comma-separated URLs name, such as /books/sparql or
// /repositories/books. The result is empty for URLs without a path, or with one of the node's own
// such as /sparql. InvalidArgument means another path, or URLs that name different datasets.
StatusOr<std::string> DatasetInEndpoints(std::string_view endpoints);

// An empty name makes this a request about all datasets.
http::Request DatasetRequest(std::string method, std::string_view name);
// With an empty `entailment`, the cluster's setting applies to the dataset.
http::Request DatasetCreation(std::string_view name, std::string_view entailment);
http::Request DatasetChange(std::string_view name, std::string_view entailment);

// A node of an earlier release ignores the header that selects a dataset, and would read or write
// `ds` instead. This returns an error if a node lacks the selected dataset or refuses the login.
// Other failures are left to the command's own requests. It sends nothing if `ds` is selected.
Task<Status> CheckSelectedDataset(Env& env, std::string endpoints, Duration timeout);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_DATASETS_H_
