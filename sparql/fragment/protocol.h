// The messages with which a query has a shard run a fragment, and pulls its rows page by page.
//
// The request for page 0 starts a RUN, and each later request names that run. A replica that does
// not have the run at that page answers kLost. The query then drops the shard's rows and starts
// again, because another replica has them in another order.
#ifndef QUADRAFT_SPARQL_FRAGMENT_PROTOCOL_H_
#define QUADRAFT_SPARQL_FRAGMENT_PROTOCOL_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/status.h"
#include "core/env/time.h"
#include "sparql/fragment/algebra_builders.h"
#include "sparql/fragment/fields.h"
#include "sparql/fragment/key_filter.h"

namespace quadraft::sparql {

// What all shards get alike.
struct Fragment {
  std::vector<std::string> variables;
  Dataset dataset;
  ReadGrants grants;
  OwnedPattern pattern;
  std::vector<Var> columns;
  // The keys of a request are values of this column.
  std::optional<size_t> key_column;
  std::vector<KeyFilter> filters;
  // If this is set, nothing runs, and `pattern` is a union of projections. The answer has one
  // column of integers: for each projection its expected rows, and then the expected number of
  // different values of each of its variables.
  bool estimates = false;
  // These are Stage::links. There is one list, or with `estimates` one for each projection.
  std::vector<std::vector<Var>> links;
  // The value of NOW. It is encoded only if the pattern calls that.
  WallTime now;
  // The rows are edges from the keys in the first of two columns. The shard goes on from the ends
  // of its edges while those are few, and sends all edges of each node that it goes on from.
  bool follows_edges = false;
};

inline constexpr size_t kFragmentPageBytesMax = 256u << 10;

struct FragmentRequest {
  uint64_t page = 0;
  uint64_t run = 0;

  // The other fields are encoded only for page 0.
  std::string_view fragment;
  // This is a page with one column (row_page.h), if the fragment has a key column.
  std::string_view keys;
  // The sender has this unit's rows for this version of the shard.
  std::optional<Hash128> cached_version;
  std::optional<Duration> timeout;
  uint64_t memory_bytes_max = 0, spill_bytes_max = 0;
  uint64_t page_bytes = kFragmentPageBytesMax;
  // See FastPaths::eager.
  bool eager = false;
};

struct FragmentReply {
  enum class Kind : uint8_t {
    kMoreRows,
    kLastRows,
    // The sender's cached rows are current.
    kUnchanged,
    kLost,
    // The fragment has failed as it would on any replica.
    kFailed,
  };

  Kind kind = Kind::kLost;
  uint64_t run = 0;
  // Two views of a shard with the same version have the same quads. Only kLastRows may have one.
  std::optional<Hash128> version;
  // How long the shard has worked on this page.
  Duration time{0};
  uint64_t rows = 0;
  std::string page;
  Status error;
  // This is QueryLimits::skipped_geometry of the run. Nodes before wire version 17 refuse it.
  bool skipped_geometry = false;
};

// Equal bytes stand for equal rows from equal quads.
std::string EncodeFragment(const Fragment& fragment);
std::string EncodeFragmentRequest(const FragmentRequest& request);
std::string EncodeFragmentReply(const FragmentReply& reply);

// Tells these requests from the questions of sparql/gather/messages.h.
bool IsFragmentRequest(std::string_view bytes);

// The decoders return DataLoss for malformed bytes. A request points into them.
StatusOr<Fragment> DecodeFragment(std::string_view bytes);
StatusOr<FragmentRequest> DecodeFragmentRequest(std::string_view bytes);
StatusOr<FragmentReply> DecodeFragmentReply(std::string_view bytes);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_PROTOCOL_H_
