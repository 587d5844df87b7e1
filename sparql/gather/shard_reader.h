// Answers the questions (messages.h) that readers on other nodes ask of one shard at one timestamp.
//
//   ShardReader reader(view, random.Next());
//   QR_ASSIGN_OR_RETURN(std::string page, reader.Answer(question));   // On a worker.
//
// A cursor travels with each question, so the reader keeps none and a repeated question gets the
// same page. A cursor of another reader restarts its request, and the page says so. The reader
// also runs fragments (sparql/fragment/protocol.h).
#ifndef QUADRAFT_SPARQL_GATHER_SHARD_READER_H_
#define QUADRAFT_SPARQL_GATHER_SHARD_READER_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/auth/grants.h"
#include "core/base/status.h"
#include "sparql/fragment/fragment_server.h"
#include "store/read/read_view.h"

namespace quadraft::sparql {

class ShardReader {
 public:
  // A page ends with the first row that takes it beyond this size.
  static constexpr size_t kPageBytes = 256u << 10;
  // The same holds for the size that its quads have when each gets its own copies of its terms.
  static constexpr size_t kUnfoldedPageBytes = 4u << 20;
  // One answer looks at about this many rows at most.
  static constexpr uint64_t kRowsPerAnswer = 1u << 19;

  // Opening a scan, or estimating one, counts as looking at this many rows.
  static constexpr uint64_t kRowsPerRequest = 64;

  // `id` is random, and names this reader in cursors. For `version`, see ShardSource::VersionOf.
  ShardReader(std::shared_ptr<const store::ReadView> view, uint64_t id,
              uint64_t rows_per_answer = kRowsPerAnswer,
              std::optional<Hash128> version = std::nullopt);

  // Call it from one worker at a time. A fragment that the question starts runs within `limits`.
  // Returns DataLoss for a malformed question, and never an empty answer.
  StatusOr<std::string> Answer(std::string_view question, QueryLimits limits = {});

  // Ends the work on a fragment, now and for good. Any thread may call it.
  void Cancel() { cancelled_ = true; }
  // Returns true if a fragment has more rows to send. Call it between two answers.
  bool has_fragment() const { return fragments_.running(); }

  // Returns how many quads all pages have held. Any thread may call it.
  uint64_t quads_sent() const { return quads_sent_.load(std::memory_order_relaxed); }

 private:
  const std::shared_ptr<const store::ReadView>& ViewFor(const ReadGrants& grants);

  const std::shared_ptr<const store::ReadView> view_;
  const uint64_t id_;
  const uint64_t rows_per_answer_;
  // The view under the grants of the last restricted question. It keeps its verdicts and samples.
  std::shared_ptr<const store::ReadView> restricted_;
  std::vector<auth::Grant> grants_;
  std::atomic<uint64_t> quads_sent_ = 0;
  std::atomic<bool> cancelled_ = false;
  FragmentServer fragments_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_SHARD_READER_H_
