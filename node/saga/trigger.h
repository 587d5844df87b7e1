// One trigger: it reads the inserts that match its pattern, and starts a saga for each.
//
// Its cursor is a quad of the internal graph. The starts and the new cursor are one transaction,
// which reads the old cursor, so each insert starts one saga even if two nodes run the trigger. The
// trigger's record has a second, older cursor, which holds the versions and advances without
// starts.
#ifndef QUADRAFT_NODE_SAGA_TRIGGER_H_
#define QUADRAFT_NODE_SAGA_TRIGGER_H_

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/saga/saga_store.h"
#include "node/saga/smallest.h"

namespace quadraft::node::saga {

// The members of a trigger's JSON, and the parameters that its sagas get.
inline constexpr std::array<std::string_view, 4> kQuadParts = {"subject", "predicate", "object",
                                                               "graph"};
inline constexpr size_t kTriggerJsonBytesMax = 16u << 10;

// Returns a record with the saga and the pattern of `json`, or InvalidArgument.
StatusOr<TriggerRecord> ParseTrigger(std::string_view json);
rdf::Term SubjectOfTrigger(std::string_view name);
// Returns true if the changes after the trigger's cursor are gone, or belong to another epoch.
bool HasLostHistory(const TriggerRecord& trigger, Catalog& catalog);
// Returns an error that says why the trigger can start no saga now.
Status CheckMayFire(const TriggerRecord& trigger, const FeatureContext& context, Catalog& catalog);

class Trigger {
 public:
  // One read selects at most so many matches, and one transaction starts at most so many sagas.
  static constexpr size_t kWindowMax = 16'384, kWindowBytesMax = 32u << 20;
  static constexpr size_t kBatchMax = 128, kBatchBytesMax = 256u << 10;
  // A scan must know the matches that have a saga, and fails beyond this many.
  static constexpr size_t kKnownMatchesMax = 4'000'000;
  static constexpr Duration kRenewInterval = CursorHolds::kRenewIntervalMax;

  // `key` is that of the trigger's record.
  Trigger(const FeatureContext& context, Catalog& catalog, SagaStore& store, std::string_view key)
      : context_(context),
        catalog_(catalog),
        store_(store),
        dataset_(rdf::SplitDatasetKey(key).dataset),
        name_(rdf::SplitDatasetKey(key).name) {}

  // Starts the sagas of all inserts that were acknowledged before the call. With `renew` it also
  // advances the hold past them. It returns NotFound if the trigger has been dropped, and notes in
  // the record if the history is gone.
  Task<Status> CatchUp(bool renew);
  // Removes the trigger. No saga is started once this has returned OK.
  Task<Status> Drop();

  // Returns the words by which messages name the trigger.
  std::string Title() const;
  uint64_t started() const { return started_; }

 private:
  // The matches are ordered by their timestamps, and then by their digests.
  struct Position {
    Timestamp at;
    // "~" comes after every digest, and so stands for all matches of the timestamp.
    std::string digest = "~";
    friend auto operator<=>(const Position&, const Position&) = default;
  };
  using Window = Smallest<Position, rdf::Quad>;

  // Reads the record and the cursor at a fresh timestamp.
  Task<Status> Load();
  // Starts the sagas up to `until`, or those of the present matches that have none.
  Task<Status> Follow(Timestamp until);
  Task<Status> ScanMatches();
  Task<StatusOr<std::vector<Hash128>>> KnownMatches();
  // Returns the first matches of `request` that lie behind `after`, and are not among `known`.
  Task<StatusOr<Window>> Select(ChangesRequest request, Position after,
                                const std::vector<Hash128>& known);
  Task<Status> Start(const Window& window, bool advances);
  SagaState SagaFor(const DefinitionVersion& defined, const Position& at, const rdf::Quad& quad);
  Task<Status> CommitWithCursor(txn::WriteSet starts, Position cursor, bool dropped);
  std::string DigestOf(const rdf::Quad& quad) const;

  const FeatureContext& context_;
  Catalog& catalog_;
  SagaStore& store_;
  const std::string dataset_, name_;
  TriggerRecord record_;
  // The cursor's quad, if there is one, as it was at `read_at_`.
  std::optional<rdf::Quad> cursor_quad_;
  Timestamp read_at_;
  uint64_t cursor_revision_ = 0;
  bool dropped_ = false;
  // Every match up to here has its saga. This may be ahead of both stored cursors.
  Position position_;
  uint64_t started_ = 0;
};

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_TRIGGER_H_
