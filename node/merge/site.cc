#include "node/merge/site.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "core/base/hash.h"
#include "core/base/mutant.h"
#include "core/merge/limits.h"
#include "node/merge/site_reads.h"

namespace quadraft::node::merging {
namespace {

using Request = proto::MergeRequest;

bool IsPushStep(Request::Step step) {
  return step == Request::RECEIVE || step == Request::MERGE || step == Request::ADD_ERASURES;
}

Status CheckTakesPart(const MergeableGraph& graph) {
  if (graph.record.state() != GraphRecord::STOPPED) return OkStatus();
  return Conflict(StrCat("site ", merge::HexOf(graph.site()), " has stopped merging <", graph.iri(),
                         ">, because ", graph.record.reason(),
                         "; run `quadraft merge rejoin` there"));
}

Status CheckRangeOfMerge(const Request& request) {
  const merge::LeafRange range{request.first_leaf(), request.end_leaf()};
  if (range.first >= range.end || range.end > merge::kLeaves)
    return InvalidArgument("the range of leaves is invalid");
  if (static_cast<uint64_t>(request.subjects_size()) > merge::kLeafDotsMax)
    return InvalidArgument("one transaction merges at most ", merge::kLeafDotsMax, " subjects");
  for (const std::string& subject : request.subjects()) {
    if (!range.Contains(merge::LeafOfEncoded(subject)))
      return InvalidArgument("a subject lies outside the range of leaves");
  }
  return OkStatus();
}

// The result is never zero, which stands for a comparison that merges nothing.
uint64_t FingerprintOf(const SiteState& state) {
  return Fingerprint64(state.vector.Encode(), state.head.tag.random + state.revision) | 1;
}

// Two copies of a folder have the same name and may reach the same timestamps. If one of them gave
// the vector and the other the dots, the round would delete the writes of third sites.
Task<Status> CheckSameState(const SiteStore& store, const Request& request, Timestamp now) {
  // Reading at a later timestamp would close it, and push the site's writes ahead of its oracle.
  if (Timestamp(request.at()) > now)
    co_return InvalidArgument("the round's timestamp lies in this site's future");
  if (request.state() == 0 || QR_MUTANT("round-spans-two-copies")) co_return OkStatus();
  QR_CO_ASSIGN_OR_RETURN(const SiteState state, co_await store.ReadState(Timestamp(request.at())));
  if (FingerprintOf(state) == request.state()) co_return OkStatus();
  co_return Aborted("the round began with another copy of the folder of site ",
                    merge::HexOf(store.graph()->site()),
                    "; check that only one copy runs at that address, and begin a new round");
}

// Returns the leaves whose entries the transaction raises.
merge::LeafRange RaisedRange(const Request& request) {
  const bool last = request.end_leaf() == merge::kLeaves;
  if (QR_MUTANT("vector-before-dots")) return {};
  if (QR_MUTANT("vector-after-dots")) return {0, last ? merge::kLeaves : 0};
  return {request.first_leaf(), request.end_leaf()};
}

}  // namespace

void AddTags(const std::vector<merge::Tag>& tags,
             google::protobuf::RepeatedPtrField<proto::MergeTag>* to) {
  for (const merge::Tag& tag : tags) {
    proto::MergeTag* const added = to->Add();
    added->set_serial(tag.serial);
    added->set_tag(tag.random);
  }
}

Task<StatusOr<GraphPtr>> Site::Admit(const Request& request, const Caller& caller) {
  if (request.version() != kRoundVersion) {
    co_return InvalidArgument("the round has the version ", request.version(),
                              ", and this site speaks ", kRoundVersion,
                              "; upgrade the older of the two sites");
  }
  const MergeableName name{caller.dataset, request.graph()};
  QR_CO_ASSIGN_OR_RETURN(const GraphPtr graph, co_await FindFresh(context_, name));
  const bool is_intact = graph->record.state() == GraphRecord::LEAVING &&
                         !graph->record.removing() && !graph->restored;
  const bool only_looks =
      request.only_looks() && request.step() != Request::SEND && !IsPushStep(request.step());
  if (!is_intact || !only_looks) QR_CO_RETURN_IF_ERROR(graph->CheckUsable());
  if (!only_looks) QR_CO_RETURN_IF_ERROR(CheckTakesPart(*graph));
  if (request.step() == Request::HELLO) co_return graph;
  if (request.site() != graph->site())
    co_return Aborted(
        "the site has a new name, because it was restored or has rejoined; begin a new round");
  if (request.policies() != graph->definition.policies.fingerprint() &&
      !QR_MUTANT("policies-not-compared"))
    co_return Conflict(StrCat("the two sites have different policies for <", graph->iri(), ">"));
  if (request.caller() == 0) co_return InvalidArgument("the request does not name its site");
  co_return graph;
}

Task<Site::Answer> Site::Serve(Request request, Caller caller) {
  if (caller.is_visitor && requests_ >= kRequestsMax)
    co_return ResourceExhausted("this node serves ", kRequestsMax,
                                " requests of other sites; retry later");
  ++requests_;
  const absl::Cleanup leave = [this] { --requests_; };
  QR_CO_ASSIGN_OR_RETURN(GraphPtr graph, co_await Admit(request, caller));
  Call call{std::move(request), std::move(caller), SiteStore(context_, std::move(graph))};
  KeepTurn(call, SiteStore::kCommitTimeout);
  Answer answer = co_await Step(call);
  const bool merged = call.request.step() == Request::MERGE;
  const bool over =
      !answer.ok() || answer->superseded() || (merged && call.request.end_leaf() == merge::kLeaves);
  KeepTurn(call, over || call.request.step() == Request::END ? Duration(0) : kTurnLease);
  co_return answer;
}

Task<Site::Answer> Site::Step(Call& call) {
  const Request::Step step = call.request.step();
  if (IsPushStep(step) && !QR_MUTANT("push-without-right"))
    QR_CO_RETURN_IF_ERROR(call.caller.may_push);
  const MergeableGraph& graph = *call.store.graph();
  if ((IsPushStep(step) || step == Request::SEND) && call.request.caller() == graph.site())
    co_return SameName(graph.site());
  if (step != Request::HELLO) co_return co_await Dispatch(call);
  proto::MergeAnswer answer;
  answer.set_site(graph.site());
  *answer.mutable_policies() = graph.record.policies();
  co_return answer;
}

Task<Site::Answer> Site::Dispatch(Call& call) {
  switch (call.request.step()) {
    case Request::LOOK:
      return Look(call);
    case Request::CHECK:
      return Check(call);
    case Request::SEND:
      return Send(call);
    case Request::RECEIVE:
      return Receive(call);
    case Request::MERGE:
      return Merge(call);
    case Request::END:
      return End(call);
    case Request::ERASURE_IDS:
      return SiteErasures::ListIds(call.store);
    case Request::GET_ERASURES:
      return SiteErasures::Get(call.store, call.request);
    case Request::ADD_ERASURES:
      return erasures_.Add(call.store, call.request);
    default:
      return Read(call);
  }
}

Task<Site::Answer> Site::Look(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await call.store.Now());
  proto::MergeAnswer answer;
  answer.set_at(now.value());
  co_return answer;
}

Task<Site::Answer> Site::Check(const Call& call) {
  QR_CO_RETURN_IF_ERROR(co_await CheckTags(call));
  co_return proto::MergeAnswer();
}

Task<Site::Answer> Site::WithErasures(const Call& call, proto::MergeAnswer answer) {
  const Timestamp at(answer.at());
  QR_CO_ASSIGN_OR_RETURN(*answer.mutable_erasures(),
                         co_await SiteErasures::SummaryAt(call.store, at));
  QR_CO_ASSIGN_OR_RETURN(const bool performed,
                         co_await erasures_.ArePerformed(call.store, answer.erasures(), at));
  answer.set_pending(!performed);
  co_return answer;
}

Task<Site::Answer> Site::Read(Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await call.store.Now());
  QR_CO_RETURN_IF_ERROR(co_await CheckSameState(call.store, call.request, now));
  QR_CO_ASSIGN_OR_RETURN(proto::MergeAnswer answer,
                         co_await AnswerRead(call.store, surveys_, call.request));
  // A shard that was recovered during the read may lack dots that the sent vector covers.
  QR_CO_RETURN_IF_ERROR((co_await Admit(call.request, call.caller)).status());
  co_return answer;
}

// The site's own entry is the timestamp of its last tag, after which it has inserted nothing. The
// read closes that timestamp, so every later insert is above the entry.
Task<Site::Answer> Site::Send(const Call& call) {
  const SiteStore& store = call.store;
  const merge::SiteName own = store.graph()->site();
  QR_CO_ASSIGN_OR_RETURN(Timestamp at, co_await store.Now());
  QR_CO_ASSIGN_OR_RETURN(SiteState state, co_await store.ReadState(at));
  std::optional<std::vector<Toggle>> changed;
  if (state.head.tag.serial != 0) {
    QR_CO_ASSIGN_OR_RETURN(changed, co_await store.ReadFew(store.ChangedDots(state.head.at, at),
                                                           kChangesBeforeTagMax));
  }
  const auto is_own_insert = [&](const Toggle& toggle) {
    return toggle.added && merge::SiteOfDot(toggle.quad.graph, store.shared_family()) == own;
  };
  if (!changed || std::ranges::any_of(*changed, is_own_insert)) {
    StatusOr<Timestamp> logged = co_await store.LogTag(state, at);
    // The tag that another round has logged in the meantime serves as well.
    if (IsChangedRead(logged.status())) logged = co_await store.Now();
    QR_CO_RETURN_IF_ERROR(logged.status());
    QR_CO_ASSIGN_OR_RETURN(state, co_await store.ReadState(*logged));
    if (state.head.at <= at) co_return Unavailable("the site could not log a tag for the round");
    at = state.head.at;
    if (at != *logged) {
      QR_CO_ASSIGN_OR_RETURN(state, co_await store.ReadState(at));
    }
  }
  if (QR_MUTANT("export-without-closing")) state.head.at = Timestamp(at.value() + merge::kChildren);
  proto::MergeAnswer answer;
  answer.set_state(FingerprintOf(state));
  QR_CO_RETURN_IF_ERROR(state.vector.Raise(own, state.head));
  answer.set_at(at.value());
  answer.set_vector(state.vector.Encode());
  co_return co_await WithErasures(call, std::move(answer));
}

Task<Status> Site::CheckTags(const Call& call) {
  if (call.request.tags().empty() || QR_MUTANT("clone-not-noticed")) co_return OkStatus();
  if (static_cast<size_t>(call.request.tags_size()) > merge::kRangesMax)
    co_return InvalidArgument("the request has too many tags");
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await call.store.Now());
  for (const proto::MergeTag& shown : call.request.tags()) {
    const merge::Tag tag{shown.serial(), shown.tag()};
    QR_CO_ASSIGN_OR_RETURN(const bool known, co_await call.store.KnowsTag(tag, now));
    if (known) continue;
    const GraphPtr& graph = call.store.graph();
    const std::string reason = StrCat(
        "site ", merge::HexOf(call.request.caller()), " has seen writes under the name ",
        merge::HexOf(graph->site()),
        " that the site of that name has not made, so the latter's folder was copied or set back");
    // A caller that may only read must not be able to stop the site.
    if (call.caller.may_push.ok()) QR_CO_RETURN_IF_ERROR(co_await lifecycle_.Stop(graph, reason));
    co_return Conflict(StrCat("site ", merge::HexOf(graph->site()), " cannot merge <", graph->iri(),
                              ">, because ", reason, "; run `quadraft merge rejoin` there"));
  }
  co_return OkStatus();
}

void Site::KeepTurn(const Call& call, Duration lease) {
  const auto turn = turns_.find(call.store.graph()->site());
  if (turn == turns_.end() || turn->second.sender != call.request.caller()) return;
  turn->second.until = context_.Now() + lease;
  if (lease > Duration(0)) return;
  turns_.erase(turn);
  turn_ended_.Notify();
}

Task<Site::Answer> Site::Receive(const Call& call) {
  if (!QR_MUTANT("receiver-ignores-tags")) QR_CO_RETURN_IF_ERROR(co_await CheckTags(call));
  const Clock& clock = context_.env.clock();
  const merge::SiteName own = call.store.graph()->site();
  const MonotonicTime deadline = clock.Now() + kTurnWait;
  while (!QR_MUTANT("two-rounds-at-once")) {
    Turn& turn = turns_[own];
    if (turn.sender == call.request.caller() || turn.until <= clock.Now()) {
      turn = {call.request.caller(), clock.Now() + kTurnLease};
      break;
    }
    if (clock.Now() >= deadline)
      co_return Unavailable("the site is merging another round of that graph; retry later");
    co_await turn_ended_.After(turn_ended_.count(), std::min(deadline, turn.until));
  }
  QR_CO_ASSIGN_OR_RETURN(const Timestamp at, co_await call.store.Now());
  QR_CO_ASSIGN_OR_RETURN(const SiteState state, co_await call.store.ReadState(at));
  proto::MergeAnswer answer;
  answer.set_at(at.value());
  answer.set_revision(state.revision);
  answer.set_state(FingerprintOf(state));
  AddTags(state.vector.TagsOf(call.request.caller()), answer.mutable_tags());
  co_return co_await WithErasures(call, std::move(answer));
}

Task<Site::Answer> Site::Merge(Call& call) {
  Request& request = call.request;
  const SiteStore& store = call.store;
  const MergeableGraph& graph = *store.graph();
  QR_CO_RETURN_IF_ERROR(CheckRangeOfMerge(request));
  QR_CO_ASSIGN_OR_RETURN(const merge::VersionVector sent,
                         merge::VersionVector::Decode(request.vector()));
  QR_CO_ASSIGN_OR_RETURN(const Timestamp at, co_await store.Now());
  QR_CO_RETURN_IF_ERROR(co_await CheckSameState(store, request, at));
  QR_CO_ASSIGN_OR_RETURN(const SiteState state, co_await store.ReadState(at));
  proto::MergeAnswer answer;
  answer.set_revision(state.revision);
  QR_CO_ASSIGN_OR_RETURN(const proto::MergeErasures erasures,
                         co_await SiteErasures::SummaryAt(store, at));
  answer.set_superseded(
      (state.revision != request.revision() && !QR_MUTANT("two-rounds-at-once")) ||
      !AreEqual(erasures, request.erasures()));
  if (answer.superseded()) co_return answer;
  merge::VersionVector raised = state.vector;
  QR_CO_RETURN_IF_ERROR(raised.Raise(sent, RaisedRange(request), graph.site()));
  if (raised != state.vector || !request.subjects().empty() || !request.dots().empty()) {
    proto::MergeBatch batch;
    batch.set_graph(graph.definition.graph.value);
    batch.set_site(graph.site());
    batch.mutable_subjects()->Swap(request.mutable_subjects());
    batch.set_dots(request.dots().empty() ? merge::EncodeDots({})
                                          : std::move(*request.mutable_dots()));
    batch.set_sender_vector(request.vector());
    batch.set_receiver_vector(state.vector.Encode());
    OptimisticCommit commit = store.Replacing(state, at, raised);
    commit.reads.push_back(SharedErasures(graph.name).PatternOfSummary());
    commit.merge = batch.SerializeAsString();
    const StatusOr<proto::MutationResponse> done = co_await store.Run(MutationOf(commit));
    answer.set_superseded(IsChangedRead(done.status()));
    if (answer.superseded()) co_return answer;
    QR_CO_RETURN_IF_ERROR(done.status());
    answer.set_revision(state.revision + 1);
    answer.set_committed(true);
    answer.set_at(done->log_index());
    answer.set_inserted(done->inserted());
    answer.set_deleted(done->deleted());
  }
  if (request.end_leaf() < merge::kLeaves) co_return answer;
  surveys_.Release(graph.site(), request.caller());
  KeepTurn(call, Duration(0));
  co_await NoteVisit(call, /*pushed=*/true, erasures.count());
  co_return answer;
}

Task<Site::Answer> Site::End(const Call& call) {
  surveys_.Release(call.store.graph()->site(), call.request.caller());
  if (call.request.completed())
    co_await NoteVisit(call, /*pushed=*/false, call.request.erasures().count());
  co_return proto::MergeAnswer();
}

Task<void> Site::NoteVisit(const Call& call, bool pushed, uint64_t erasures) {
  if (!call.caller.is_visitor) co_return;
  proto::MergeMeeting visit;
  visit.set_site(call.request.caller());
  visit.set_user(call.caller.user);
  visit.set_erasures(erasures);
  const int64_t now = context_.WallNow().unix_us;
  pushed ? visit.set_pushed_us(now) : visit.set_pulled_us(now);
  co_await meetings_.Note(call.store.graph(), std::move(visit), /*at_once=*/false);
}

}  // namespace quadraft::node::merging
