// The prefixes that a dataset stores, and IRIs that are shortened by them.
//
//   QR_CO_ASSIGN_OR_RETURN(const PrefixTable stored, co_await FetchPrefixes(client, timeout));
//   ShortenIris("<http://xmlns.com/foaf/0.1/name>", stored)   // foaf:name
#ifndef QUADRAFT_TOOLS_CLI_COMMON_PREFIXES_H_
#define QUADRAFT_TOOLS_CLI_COMMON_PREFIXES_H_

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "tools/cli/common/cluster_client.h"

namespace quadraft::cli {

// Maps a prefix without its colon to its namespace.
using PrefixTable = std::map<std::string, std::string, std::less<>>;

// Both work in the selected dataset (login.h).
Task<StatusOr<PrefixTable>> FetchPrefixes(ClusterClient& client, Duration timeout);
// Stores those of `prefixes` whose names the dataset does not have yet. It goes on after one
// that the node finds malformed, and returns that error in the end. Any other refusal stops it.
// AlreadyExists names the prefixes that have another namespace in the dataset.
Task<Status> AddPrefixes(ClusterClient& client, PrefixTable prefixes, Duration timeout);

// Writes the IRIs of a term in Turtle's syntax as prefixed names, where that needs no escapes. The
// longest namespace of `prefixes` is preferred, and a well-known one comes last.
std::string ShortenIris(std::string_view term, const PrefixTable& prefixes);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_PREFIXES_H_
