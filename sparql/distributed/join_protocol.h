// The messages of a distributed join (docs/adr/0031-distributed-joins.md).
//
// The asking node sends each STEP to all sites. A site fetches its inputs from the outputs of
// earlier steps, evaluates a fragment, and keeps the rows in one PARTITION for each site. A step
// may pause when its output has reached a size. The next step then reads that SLICE of the rows.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_JOIN_PROTOCOL_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_JOIN_PROTOCOL_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sparql/fragment/protocol.h"

namespace quadraft::sparql {

inline constexpr uint64_t kJoinSitesMax = 4096;
inline constexpr uint64_t kNeverPauses = UINT64_MAX;

// Says to which partition a row belongs.
struct RowRouting {
  struct Owner {
    uint64_t first_bucket = 0, partition = 0;
  };

  uint64_t partitions = 1;
  std::vector<uint64_t> key_columns;
  // If there are none, the keys are hashed. Otherwise the only key is taken for a subject of
  // `family`, and its bucket decides. The buckets ascend from zero.
  std::vector<Owner> owners;
  uint64_t family = 0;
  // Sites send each other ids in place of terms (page_translator.h). With the hash partitioner, the
  // hash of an IRI or a blank node is then its bucket, which a dictionary knows without the text.
  bool by_ids = false;
};

// Asks a site for the next pages of a step's output.
struct PagesRequest {
  uint64_t step = 0;
  // A broadcast reads all partitions, and leaves this unset.
  std::optional<uint64_t> partition;
  uint64_t first_page = 0;
  // If there are any, the site sends one page with the terms of the first of these ids instead. An
  // empty page says that it needs more time, and the request is repeated.
  std::vector<TermId> ids;
};

// The rows of one table in a step's pattern.
struct StepInput {
  struct Source {
    uint64_t node = 0, rows = 0;
  };

  // The index of the table in the result of ValuesIn.
  uint64_t position = 0;
  PagesRequest request;
  std::vector<Source> sources;
  // These pages come from the asking node itself.
  std::string pages;
};

struct StepRequest {
  enum class Action : uint8_t {
    // The site fetches the inputs and evaluates the fragment. This is repeated for each slice.
    kBegin,
    // The site continues the evaluation, if that has paused.
    kResume,
    // The site sends a page with the terms of `tickets`, or of the first ones (late_texts.h).
    kTexts,
  };

  // This counts the requests to one site, which can thus tell a repeated one and a gap.
  uint64_t sequence = 0;
  Action action = Action::kBegin;
  uint64_t step = 0;
  // The consumers have read the step's output, so a new one begins. Otherwise it is extended.
  bool drops_output = false;
  // The step pauses when its output has so many bytes.
  uint64_t pause_bytes = kNeverPauses;
  // After a pause, the site computes the next slice while this one is being read.
  bool works_ahead = false;
  // These columns get tickets in place of their texts. Each ticket has the number of the site.
  std::vector<uint64_t> late_columns;
  uint64_t site = 0;
  std::vector<uint64_t> tickets;
  // This is an encoded FragmentRequest, which has the pattern, the grants and the limits.
  std::string fragment_request;
  std::vector<StepInput> inputs;
  RowRouting routing;
  // The site may drop the outputs of all other steps.
  std::vector<uint64_t> kept_steps;
  // The step fails with ResourceExhausted if the site has more rows.
  uint64_t rows_max = UINT64_MAX;
  // The asking node is the consumer, so the reply brings the first pages.
  bool collects = false;
};

// This is the page of a FragmentReply. That has the kind kLost if an input could not be fetched.
struct StepReply {
  // The rows of each partition of the present output, and the bytes of all.
  std::vector<uint64_t> rows;
  uint64_t bytes = 0;
  // What the site has fetched from other nodes.
  uint64_t fetched_rows = 0, fetched_bytes = 0;
  std::string pages;
  bool paused = false;
};

// Wherever several pages of rows travel together, each has its length in front. The answer to a
// PagesRequest consists of such pages.
std::string EncodePagesRequest(const PagesRequest& request);
std::string EncodeStepRequest(const StepRequest& request);
std::string EncodeStepReply(const StepReply& reply);
bool IsPagesRequest(std::string_view bytes);

// The decoders return DataLoss for malformed bytes.
StatusOr<PagesRequest> DecodePagesRequest(std::string_view bytes);
StatusOr<StepRequest> DecodeStepRequest(std::string_view bytes);
StatusOr<StepReply> DecodeStepReply(std::string_view bytes);

// Returns the nodes of the kind kValues, including those in EXISTS, in a fixed order.
std::vector<Pattern*> ValuesIn(Pattern* pattern);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_JOIN_PROTOCOL_H_
