// Answers the steps of rounds for this site (core/proto/merge.proto). The node that drives a round
// asks its own site through this class as well, so a pull and a push run the same code.
//
// Every request is checked as a client's input. A refusal changes nothing.
#ifndef QUADRAFT_NODE_MERGE_SITE_H_
#define QUADRAFT_NODE_MERGE_SITE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "node/merge/lifecycle.h"
#include "node/merge/meetings.h"
#include "node/merge/site_erasures.h"
#include "node/merge/surveys.h"

namespace quadraft::node::merging {

// A site refuses requests of any other version.
inline constexpr uint32_t kRoundVersion = 1;
// A request names at most this many nodes of the hash tree.
inline constexpr size_t kNodesPerRequestMax = 4096;

struct Caller {
  // This is false for the node's own rounds.
  bool is_visitor = false;
  std::string user;
  // This is the refusal for a caller that may only pull.
  Status may_push;
  // The id of the dataset that the caller has addressed.
  std::string dataset = {};
};

class Site {
 public:
  // A node serves this many requests of visitors at a time.
  static constexpr size_t kRequestsMax = 256;
  // A receiver keeps other senders waiting while its round's requests are at most this far apart.
  // That only prevents wasted work, because the revision decides.
  static constexpr Duration kTurnLease = seconds(15), kTurnWait = seconds(20);
  // A sender logs a new tag, instead of looking for its own dots among more changes than this.
  static constexpr size_t kChangesBeforeTagMax = 4096;

  Site(const FeatureContext& context, Lifecycle& lifecycle, Surveys& surveys, Meetings& meetings)
      : context_(context),
        lifecycle_(lifecycle),
        surveys_(surveys),
        meetings_(meetings),
        turn_ended_(context.env) {}

  using Answer = StatusOr<proto::MergeAnswer>;
  Task<Answer> Serve(proto::MergeRequest request, Caller caller);

 private:
  struct Call {
    proto::MergeRequest request;
    Caller caller;
    SiteStore store;
  };
  struct Turn {
    merge::SiteName sender = 0;
    MonotonicTime until;
  };

  Task<StatusOr<GraphPtr>> Admit(const proto::MergeRequest& request, const Caller& caller);
  Task<Answer> Step(Call& call);
  Task<Answer> Dispatch(Call& call);
  Task<Answer> Look(const Call& call);
  Task<Answer> Check(const Call& call);
  Task<Answer> Read(Call& call);
  Task<Answer> Send(const Call& call);
  Task<Answer> Receive(const Call& call);
  Task<Status> CheckTags(const Call& call);
  Task<Answer> Merge(Call& call);
  Task<Answer> End(const Call& call);
  void KeepTurn(const Call& call, Duration lease);
  Task<void> NoteVisit(const Call& call, bool pushed, uint64_t erasures);
  // Adds the erasures at the answer's timestamp, and marks the answer as pending if any of them is.
  Task<Answer> WithErasures(const Call& call, proto::MergeAnswer answer);

  const FeatureContext& context_;
  Lifecycle& lifecycle_;
  Surveys& surveys_;
  Meetings& meetings_;
  SiteErasures erasures_{context_};
  size_t requests_ = 0;
  // The key is the receiver's name.
  std::map<merge::SiteName, Turn> turns_;
  Signal turn_ended_;
};

void AddTags(const std::vector<merge::Tag>& tags,
             google::protobuf::RepeatedPtrField<proto::MergeTag>* to);

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_SITE_H_
