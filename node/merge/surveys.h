// What a node remembers of the hash trees of its mergeable graphs. All of it is a cache, so any
// node of a site can answer any step of a round.
//
// - A survey (survey.h) serves one caller's round. It is scanned in the background, so that no
//   request has to wait for long.
// - The root of each graph is kept after its survey has gone, and follows the changes. It is never
//   stored, so a folder that was set back cannot have the root of a later state.
#ifndef QUADRAFT_NODE_MERGE_SURVEYS_H_
#define QUADRAFT_NODE_MERGE_SURVEYS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "node/base/signal.h"
#include "node/merge/site_store.h"
#include "node/merge/survey.h"

namespace quadraft::node::merging {

class Surveys {
 public:
  // A survey takes up to about 40 MiB of memory.
  static constexpr size_t kSurveysMax = 8;
  // A call waits this long for its survey.
  static constexpr Duration kWait = seconds(5);
  // A survey that no call has used for this long is dropped. After the shorter time it gives way to
  // another caller's.
  static constexpr Duration kIdleMax = seconds(120), kIdleBeforeEviction = seconds(15);
  // A root follows at most this many changed dots.
  static constexpr size_t kChangedDotsMax = 100'000;

  struct Wish {
    GraphPtr graph;
    Timestamp at;
    // A caller has at most one survey of each graph.
    uint64_t caller = 0;
  };

  explicit Surveys(const FeatureContext& context) : context_(context), changed_(context.env) {}

  // These return nullopt if the survey is not ready yet, and the caller should ask again.
  Task<StatusOr<std::optional<std::vector<Hash128>>>> Children(Wish wish, uint32_t depth,
                                                               std::vector<uint32_t> nodes);
  Task<StatusOr<std::optional<Survey::Page>>> Subjects(Wish wish, std::vector<uint32_t> leaves);
  void Release(merge::SiteName site, uint64_t caller);
  void Clear();

  struct Changed {
    Hash128 root;
    // These are encoded terms, in sorted order.
    std::vector<std::string> subjects;
  };
  // Returns the root at `at` and the subjects whose dots differ between `since` and `at`, or
  // nullopt if that takes a scan.
  Task<StatusOr<std::optional<Changed>>> ChangedSince(GraphPtr graph, Timestamp since,
                                                      Timestamp at);

 private:
  using Key = std::pair<merge::SiteName, uint64_t>;
  struct Entry {
    Timestamp at;
    std::shared_ptr<Survey> survey;
    MonotonicTime used;
    // A worker has the survey.
    bool busy = true;
    Status status = {};
  };
  using EntryPtr = std::shared_ptr<Entry>;
  struct Root {
    Timestamp at;
    Hash128 sum;
  };

  // Returns null if no survey is ready within kWait. `leaf` is one that it must be able to list.
  Task<StatusOr<EntryPtr>> Await(Wish wish, std::optional<uint32_t> leaf);
  bool MakeRoom();
  bool IsWanted(const Key& key, const EntryPtr& entry) const;
  Task<void> Keep(Wish wish, EntryPtr entry);
  Task<Status> Scan(Wish wish, EntryPtr entry);
  void NoteRoot(merge::SiteName site, const Root& root);

  const FeatureContext& context_;
  Signal changed_;
  std::map<Key, EntryPtr> entries_;
  std::map<merge::SiteName, Root> roots_;
};

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_SURVEYS_H_
