#include "sparql/distributed/join_site.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/task_group.h"
#include "sparql/distributed/step_evaluation.h"
#include "sparql/fragment/fragment_limits.h"

namespace quadraft::sparql {
namespace {

// All workers may be busy with long steps. After this time a request for texts gets an empty page,
// so that its sender can tell a busy site from a dead one.
constexpr Duration kTextWaitMax = milliseconds(400);

}  // namespace

// The work for one request for texts, which its repetitions share.
struct JoinSite::TextJob {
  void Wake() {
    for (Callback<bool>::Done& resume : std::exchange(waiting, {})) resume(true);
  }

  // A worker sets the page. Only the event loop uses the other fields.
  StatusOr<std::string> page;
  bool done = false;
  std::vector<Callback<bool>::Done> waiting;
};

// What a site keeps of a step between two requests.
struct JoinSite::Step {
  MonotonicTime Now() const { return clock == nullptr ? MonotonicTime() : clock->Now(); }

  void Fill(uint64_t pause_bytes) {
    const MonotonicTime begun = Now();
    status = evaluation->Fill(&filling, pause_bytes);
    if (!status.ok() || evaluation->ended()) evaluation = nullptr;
    time += Now() - begun;
  }

  std::shared_ptr<SiteData> site;
  const Clock* clock = nullptr;

  // Only the event loop uses these. The output is null if it is empty or being extended.
  std::shared_ptr<StepOutput> output;
  HeldBytes held;
  TaskGroup work_ahead;

  // A worker uses these during a call, and while it works ahead.
  std::unique_ptr<StepEvaluation> evaluation;
  std::shared_ptr<StepOutput> filling;
  Status status;
  Duration time{0};
};

// The work for one request. The event loop and a worker use this in turn.
class JoinSite::Call {
 public:
  // Takes the fetched pages. The call has ended if it needs no more.
  void Advance() {
    dropped.clear();
    if (!step->status.ok()) return;
    const MonotonicTime begun = step->Now();
    step->status = TakeInputs();
    step->time += step->Now() - begun;
    if (step->status.ok() && !NeedsPages()) step->status = MakeReply();
    if (!step->status.ok()) step->evaluation = nullptr;
  }

  bool NeedsPages() const {
    return step->evaluation != nullptr && !step->evaluation->cursors().empty();
  }

  StepRequest request;
  QueryLimits limits;
  HeldBytes held_by_others;
  std::shared_ptr<Step> step;
  // The worker frees these, since they may have large tables and files.
  std::vector<std::shared_ptr<void>> dropped;
  // These are the answers to the requests of the evaluation's cursors.
  std::vector<std::string> pages;
  TaskGroup fetches;
  StepReply reply;

 private:
  Status TakeInputs() {
    if (request.action != StepRequest::Action::kBegin) return OkStatus();
    if (pages.empty()) {
      QR_ASSIGN_OR_RETURN(step->evaluation,
                          StepEvaluation::Open(step->site.get(), request, limits, held_by_others));
    }
    QR_RETURN_IF_ERROR(step->evaluation->CheckInterrupted());
    std::vector<PageCursor>& cursors = step->evaluation->cursors();
    for (size_t i = 0; i < pages.size(); ++i) {
      const StepInput::Source before = cursors[i].source;
      const std::string bytes = std::exchange(pages[i], {});
      QR_RETURN_IF_ERROR(cursors[i].Take(bytes));
      if (before.node == step->site->node) continue;
      reply.fetched_bytes += bytes.size();
      reply.fetched_rows += before.rows - cursors[i].source.rows;
    }
    std::erase_if(cursors, [](const PageCursor& cursor) { return cursor.ended(); });
    return OkStatus();
  }

  Status MakeReply() {
    if (request.action == StepRequest::Action::kTexts) {
      QR_ASSIGN_OR_RETURN(reply.pages,
                          step->site->tickets.Redeem(request.tickets, *step->site->view));
      return OkStatus();
    }
    if (step->evaluation != nullptr) step->Fill(request.pause_bytes);
    QR_RETURN_IF_ERROR(step->status);
    reply.paused = step->evaluation != nullptr;
    reply.rows.resize(request.routing.partitions);
    if (step->filling == nullptr) return OkStatus();
    StepOutput& output = *step->filling;
    reply.rows = output.rows();
    reply.bytes = output.bytes();
    QR_ASSIGN_OR_RETURN(reply.pages, output.Read({}, request.collects ? output.page_bytes() : 0));
    return OkStatus();
  }
};

JoinSite::JoinSite(Executor* executor, std::shared_ptr<const store::ReadView> view,
                   Partitioner partitioner, uint64_t node, Fetch fetch, SiteDictionary dictionary)
    : executor_(executor),
      data_(new SiteData{std::move(view), std::move(partitioner), node}),
      fetch_(std::move(fetch)) {
  if (dictionary.translations != nullptr)
    data_->view = WithTermsOf(dictionary.version, std::move(data_->view));
  data_->dictionary = std::move(dictionary);
}

void JoinSite::Cancel() { data_->cancelled = true; }

Task<StatusOr<std::string>> JoinSite::RunStep(std::string question, QueryLimits limits) {
  const auto call = std::make_shared<Call>();
  QR_CO_ASSIGN_OR_RETURN(call->request, DecodeStepRequest(question));
  const StepRequest& request = call->request;
  if (request.sequence + 1 == next_sequence_ && !last_reply_.empty()) co_return last_reply_;
  // A node that has restarted would otherwise answer without the rows of its earlier slices.
  if (request.sequence != next_sequence_)
    co_return Unavailable("node ", data_->node, " has missed or passed this request of a join");
  ++next_sequence_;
  last_reply_.clear();
  for (auto& [number, other] : steps_) {
    if (std::ranges::count(request.kept_steps, number) == 0) {
      call->dropped.push_back(std::exchange(other, nullptr));
      continue;
    }
    call->held_by_others.memory += other->held.memory;
    call->held_by_others.spilled += other->held.spilled;
  }
  std::erase_if(steps_, [](const auto& one) { return one.second == nullptr; });
  if (!steps_.contains(request.step)) steps_[request.step].reset(new Step{data_, limits.clock});
  const std::shared_ptr<Step> step = call->step = steps_[request.step];
  call->limits = std::move(limits);
  call->limits.skipped_geometry = skipped_geometry_;

  const Status fetched = co_await Run(call);
  FragmentReply reply{.kind = FragmentReply::Kind::kLost, .time = std::exchange(step->time, {})};
  if (IsErrorOfQuery(step->status)) {
    reply.kind = FragmentReply::Kind::kFailed;
    reply.error = step->status;
  } else if (fetched.ok()) {
    QR_CO_RETURN_IF_ERROR(step->status);
    step->output = std::exchange(step->filling, nullptr);
    step->held = step->evaluation != nullptr ? step->evaluation->held() : HeldBytes();
    if (step->output != nullptr) step->held.Add(step->output->budget());
    if (call->reply.paused && request.works_ahead) WorkAhead(step, request.pause_bytes);
    reply.kind = FragmentReply::Kind::kLastRows;
    reply.page = EncodeStepReply(call->reply);
    reply.skipped_geometry = *skipped_geometry_ && !call->limits.has_older_nodes;
  }
  last_reply_ = EncodeFragmentReply(reply);
  co_return last_reply_;
}

// The site gets at most one slice ahead of its consumers.
void JoinSite::WorkAhead(const std::shared_ptr<Step>& step, uint64_t pause_bytes) {
  step->work_ahead.Add();
  executor_->Offload([step, pause_bytes] { step->Fill(pause_bytes); },
                     [step] { step->work_ahead.Finish(); });
}

// Returns the error of a fetch. The site asks for more pages only when it has stored the last ones.
Task<Status> JoinSite::Run(std::shared_ptr<Call> call) {
  Step& step = *call->step;
  co_await step.work_ahead.Wait();
  if (!call->request.drops_output || QR_MUTANT("slice-read-twice")) step.filling = step.output;
  call->dropped.push_back(std::exchange(step.output, nullptr));
  while (true) {
    quadraft::Closure advance = [call] { call->Advance(); };
    co_await RunOffloaded(*executor_, std::move(advance));
    if (!call->NeedsPages()) co_return OkStatus();
    const std::vector<PageCursor>& cursors = step.evaluation->cursors();
    call->pages.resize(cursors.size());
    call->fetches.Add(cursors.size());
    for (size_t i = 0; i < cursors.size(); ++i) {
      fetch_(cursors[i].source.node, EncodePagesRequest(cursors[i].request),
             [call, i](StatusOr<std::string> pages) {
               if (pages.ok()) call->pages[i] = std::move(*pages);
               call->fetches.Finish(pages.status());
             });
    }
    co_await call->fetches.Wait();
    QR_CO_RETURN_IF_ERROR(call->fetches.status());
  }
}

Task<StatusOr<std::string>> JoinSite::ReadPages(std::string question) {
  QR_CO_ASSIGN_OR_RETURN(const PagesRequest request, DecodePagesRequest(question));
  if (!request.ids.empty()) co_return co_await ReadTexts(Fingerprint(question), request.ids);
  const auto found = steps_.find(request.step);
  if (found == steps_.end() || found->second->output == nullptr)
    co_return Unavailable("node ", data_->node, " has lost the rows of a join");
  const std::shared_ptr<StepOutput> output = found->second->output;
  // Pages in memory do not wait for a worker, since all of those may be busy with long steps.
  if (output->budget().spilled_bytes() == 0) co_return output->Read(request, output->page_bytes());
  const auto pages = std::make_shared<StatusOr<std::string>>();
  quadraft::Closure read = [pages, site = data_, output, request] {
    *pages = output->Read(request, output->page_bytes());
  };
  co_await RunOffloaded(*executor_, std::move(read));
  co_return std::move(*pages);
}

Task<StatusOr<std::string>> JoinSite::ReadTexts(Hash128 question, std::vector<TermId> ids) {
  const auto [place, added] = text_jobs_.try_emplace(question, std::make_shared<TextJob>());
  const std::shared_ptr<TextJob> job = place->second;
  if (added) {
    executor_->Offload(
        [job, site = data_, ids = std::move(ids)] { job->page = TextsOfIds(ids, *site->view); },
        [job] {
          job->done = true;
          job->Wake();
        });
  }
  if (!job->done) {
    const TimerId timer = executor_->RunAfter(kTextWaitMax, [job] { job->Wake(); });
    const auto wait = [&job](Callback<bool>::Done done) {
      job->waiting.push_back(std::move(done));
    };
    Callback<bool> woken(wait);
    co_await woken;
    executor_->Cancel(timer);
  }
  if (!job->done) co_return RowPageWriter(1).Finish();
  text_jobs_.erase(question);
  co_return job->page;
}

}  // namespace quadraft::sparql
