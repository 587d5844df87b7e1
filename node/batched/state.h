// The state of a batched update, which lies in the internal graph "batched" of its dataset:
//
//   <urn:NAME>          <urn:progress>    "the fields of Progress"
//   <urn:NAME>          <urn:text>        "the packed MutationRequest"
//   <urn:NAME/delete/N> <urn:batch/NAME>  "a packed write set"       and likewise for insert
//
// Every commit reads the progress and replaces it, so only one of two competing commits succeeds.
#ifndef QUADRAFT_NODE_BATCHED_STATE_H_
#define QUADRAFT_NODE_BATCHED_STATE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/auth/principal.h"
#include "node/auth/request_scope.h"
#include "node/feature/internal_quads.h"

namespace quadraft::node::batched {

// The cluster must have agreed on these formats.
inline constexpr uint32_t kFormats = 17;
// Each update has a record with this prefix, whose changes wake its runner.
inline constexpr std::string_view kRecords = "batched/";
// A cluster keeps at most so many updates, including the finished ones.
inline constexpr size_t kUpdatesMax = 1024;

enum class Phase : uint8_t { kEvaluating, kCommitting, kDone, kRemoving };

// An error that begins with this does not stop an update.
inline constexpr std::string_view kWaits = "the update waits, and will go on by itself: ";

struct Progress {
  Phase phase = Phase::kEvaluating;
  // Unless this is empty or begins with kWaits, the update has stopped in its phase.
  std::string error = {};
  auth::Principal owner = {};
  uint64_t owner_generation = 0;
  // This tells a repeated request from another one with the same name.
  uint64_t fingerprint = 0;
  uint64_t operation = 0, operations = 0;
  // These count the batches and the staged quads of the present operation.
  uint64_t delete_batches = 0, insert_batches = 0, next_batch = 0, staged_quads = 0;
  // These count the quads of all committed batches.
  uint64_t deletions = 0, insertions = 0;
  // The recovery of a shard has lost so many batches, of which only the first stops the update.
  uint64_t lost_batches = 0;
  // Each commit sets these two, so no two states are equal.
  uint64_t version = 0;
  WallTime changed = {};

  bool stopped() const { return !error.empty() && !error.starts_with(kWaits); }
  bool has_committed() const { return deletions + insertions > 0; }
};

// An update as it was at a timestamp.
struct Head {
  std::string dataset, name;
  Timestamp at = {};
  // This is absent if there is no such update.
  std::optional<rdf::Quad> quad = std::nullopt;
  Progress progress = {};

  std::string record() const { return StrCat(kRecords, rdf::KeyInDataset(dataset, name)); }
  txn::ReadPattern ProgressPattern() const;
  txn::ReadPattern TextPattern() const;
  txn::ReadPattern BatchesPattern() const;
  txn::ReadPattern BatchPattern(bool inserts, uint64_t number) const;
};

rdf::Term GraphOf(std::string_view dataset);
txn::ReadPattern PatternOfAllProgress(std::string_view dataset);
bool IsTextQuad(const rdf::Quad& quad);
bool IsBatchQuad(const rdf::Quad& quad);
// Completes a pattern that lacks only its object.
rdf::Quad QuadAt(const txn::ReadPattern& place, std::string_view literal);

// A literal must be UTF-8, so bytes are compressed and then written in Base64.
std::string Pack(std::string_view bytes);
StatusOr<std::string> Unpack(std::string_view literal);
StatusOr<txn::WriteSet> UnpackBatch(const rdf::Quad& quad);
// Returns the literal of a progress quad with another text for its error, which may name terms.
StatusOr<std::string> ProgressWithoutTerms(const rdf::Quad& quad);
// Returns true for the progress of an unfinished update that has committed a batch, and false for
// any other literal of the graph.
bool SaysHalfDone(std::string_view literal);

class Heads {
 public:
  explicit Heads(const FeatureContext& context) : context_(context) {}

  const InternalQuads& quads() const { return quads_; }
  Task<StatusOr<Head>> Load(std::string dataset, std::string name) const;
  Task<StatusOr<std::vector<Head>>> LoadAll(std::vector<std::string> datasets, Timestamp at) const;

  // Commits `commit` together with the next progress, or with the removal of the progress, and
  // updates *head. IsChangedRead recognizes the error if *head is outdated.
  Task<StatusOr<proto::MutationResponse>> Replace(Head* head, std::optional<Progress> next,
                                                  OptimisticCommit commit,
                                                  RequestScope scope) const;
  // Does the same without other writes, which a nearly full disk does not refuse. It also deletes
  // the text once that is no longer needed.
  Task<Status> Set(Head* head, std::optional<Progress> next) const;

 private:
  // Shapes may have to judge a whole batch.
  static constexpr Duration kCommitTimeout = seconds(300);

  const FeatureContext& context_;
  const InternalQuads quads_{context_};
  const InternalQuads with_users_quads_{context_, kCommitTimeout};
};

}  // namespace quadraft::node::batched

#endif  // QUADRAFT_NODE_BATCHED_STATE_H_
