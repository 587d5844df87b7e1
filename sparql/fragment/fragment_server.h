// Runs the fragments of one query on one shard, one after the other (protocol.h).
//
// The shard plans each fragment itself, with its own statistics. A run pauses after each page until
// the next is asked for, so a slow query holds up nothing but its own fragments.
#ifndef QUADRAFT_SPARQL_FRAGMENT_FRAGMENT_SERVER_H_
#define QUADRAFT_SPARQL_FRAGMENT_FRAGMENT_SERVER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sparql/engine.h"
#include "sparql/fragment/protocol.h"

namespace quadraft::sparql {

class FragmentServer {
 public:
  // Returns the shard without the graphs that the grants hide.
  using ViewFor = std::function<std::shared_ptr<const store::ReadView>(const ReadGrants&)>;

  // `id` is random, so that the runs of two servers differ. For `version`, see FragmentReply.
  FragmentServer(ViewFor view_for, uint64_t id, std::optional<Hash128> version);
  ~FragmentServer();

  // Answers a request with at most `rows_max` rows, and a repeated request as before. A fragment
  // gets the lower of the node's `limits` and the request's. An error means that another replica
  // may do better. Call it from one worker at a time.
  StatusOr<std::string> Answer(std::string_view bytes, const QueryLimits& limits,
                               uint64_t rows_max);

  // Returns true while a fragment has more rows, and so holds memory.
  bool running() const { return run_ != nullptr; }

 private:
  class Run;

  StatusOr<FragmentReply> Serve(const FragmentRequest& request, const QueryLimits& limits,
                                uint64_t rows_max);

  const ViewFor view_for_;
  const std::optional<Hash128> version_;
  std::unique_ptr<Run> run_;
  uint64_t run_id_, next_page_ = 0;
  // This is the fingerprint of the request that last_reply_ answers.
  std::optional<Hash128> last_request_;
  std::string last_reply_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_FRAGMENT_SERVER_H_
