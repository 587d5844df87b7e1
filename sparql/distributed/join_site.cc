#include "sparql/distributed/join_site.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/task_group.h"
#include "sparql/algebra/walk.h"
#include "sparql/distributed/page_cursor.h"
#include "sparql/distributed/step_output.h"
#include "sparql/fragment/fragment_limits.h"
#include "sparql/fragment/locality.h"
#include "sparql/gather/gathered_view.h"
#include "store/read/forwarding_view.h"
#include "store/read/restricted_view.h"

namespace quadraft::sparql {
namespace {

// The texts of a step's inputs spill when they take this part of the memory.
constexpr size_t kInputTextShare = 4;

// The site's quads, together with the terms that its inputs have brought.
class ViewWithInputs : public store::ForwardingView {
 public:
  ViewWithInputs(std::shared_ptr<const store::ReadView> quads, const GatheredTerms* terms,
                 bool spilled)
      : ForwardingView(std::move(quads)), terms_(terms), spilled_(spilled) {}

  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    return terms_->Find(term);
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override { return terms_->Lookup(id); }
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    return terms_->LookupAll(ids, out);
  }
  StatusOr<uint32_t> BucketOfSubject(TermId id) const override {
    return terms_->BucketOfSubject(id);
  }
  // Reading a spilled page changes a cache.
  bool is_thread_safe() const override { return !spilled_ && base()->is_thread_safe(); }
  std::vector<const ReadView*> Parts() const override { return {}; }

 private:
  const GatheredTerms* const terms_;
  const bool spilled_;
};

// Counts the mentions of each variable, except those that only project, group or sort it. With one
// such mention, its values are never compared with those of another variable or with a constant.
std::map<Var, int> CountBindingMentions(Pattern* pattern) {
  std::map<Var, int> mentions;
  VisitVariables(pattern, [&mentions](Var* variable) { ++mentions[*variable]; });
  AnyPattern(*pattern, [&mentions](const Pattern& part) {
    for (const Var variable : part.variables) --mentions[variable];
    for (const Var variable : part.group_keys) --mentions[variable];
    for (const OrderKey& key : part.order) {
      if (key.expression->kind == ExpressionKind::kVariable) --mentions[key.expression->variable];
    }
    return false;
  });
  return mentions;
}

// The tables of a step, which give their memory back to `budget`.
struct StepTables {
  StepTables(const QueryLimits& limits, const store::ReadView* dictionary, Fragment decoded)
      : budget(nullptr, limits),
        texts(&budget, budget.limits().memory_bytes_max / kInputTextShare),
        terms(dictionary, &budget, &texts),
        fragment(std::move(decoded)) {}

  ExecContext budget;
  PageStore texts;
  GatheredTerms terms;
  Fragment fragment;
  std::vector<std::shared_ptr<StageTable>> tables;
};

}  // namespace

// The event loop and a worker use this in turn.
class JoinSite::Step {
 public:
  Step(std::shared_ptr<const JoinSite> site, StepRequest request, QueryLimits limits)
      : site_(std::move(site)),
        request_(std::move(request)),
        limits_(std::move(limits)),
        earlier_outputs_(site_->outputs_) {}

  // Takes the fetched pages. The step has ended if it has failed, or has no cursors afterwards.
  void Advance() {
    const MonotonicTime begun = Now();
    status = inputs_ == nullptr ? Open() : TakePages();
    std::erase_if(cursors, [](const PageCursor& cursor) { return cursor.ended(); });
    if (status.ok() && cursors.empty()) status = Evaluate();
    if (!status.ok() || cursors.empty()) inputs_ = nullptr;
    time += Now() - begun;
  }

  bool Keeps(uint64_t step) const { return std::ranges::count(request_.kept_steps, step) > 0; }

  std::vector<PageCursor> cursors;
  // These are the answers to the requests of the cursors.
  std::vector<std::string> pages;
  TaskGroup fetches;
  Status status;
  std::shared_ptr<StepOutput> output;
  StepReply reply;
  Duration time{0};

 private:
  MonotonicTime Now() const {
    return limits_.clock == nullptr ? MonotonicTime() : limits_.clock->Now();
  }

  Status Open() {
    QR_ASSIGN_OR_RETURN(const FragmentRequest first,
                        DecodeFragmentRequest(request_.fragment_request));
    QR_ASSIGN_OR_RETURN(Fragment fragment, DecodeFragment(first.fragment));
    page_bytes_ = first.page_bytes;
    limits_ = LimitsOfFragment(limits_, first, fragment.now);
    limits_.cancelled = &site_->cancelled_;
    for (const auto& [step, earlier] : std::exchange(earlier_outputs_, {})) {
      if (Keeps(step)) SubtractUse(earlier->budget(), &limits_);
    }
    reads_quads_ = ReadsQuads(*fragment.pattern);
    const std::vector<Pattern*> slots = ValuesIn(fragment.pattern.get());
    std::map<Var, int> mentions = CountBindingMentions(fragment.pattern.get());
    inputs_ = std::make_shared<StepTables>(limits_, reads_quads_ ? site_->view_.get() : nullptr,
                                           std::move(fragment));
    for (const StepInput& input : request_.inputs) {
      if (input.position >= slots.size()) return DataLoss("an input of a join step has no table");
      const std::vector<Var>& columns = slots[input.position]->value_variables;
      const auto table = std::make_shared<StageTable>(&inputs_->budget, columns.size(), "", "");
      slots[input.position]->table = inputs_->tables.emplace_back(table);
      for (size_t i = 0; reads_quads_ && i < columns.size(); ++i) {
        if (mentions[columns[i]] == 1) table->Carry(i);
      }
      QR_RETURN_IF_ERROR(AddPagesToTable(input.pages, table.get(), &inputs_->terms).status());
      for (const StepInput::Source& source : input.sources) {
        cursors.push_back({source, input.request, table.get()});
        if (source.node != site_->node_) reply.fetched_rows += source.rows;
      }
    }
    return OkStatus();
  }

  Status TakePages() {
    for (size_t i = 0; i < cursors.size(); ++i) {
      if (cursors[i].source.node != site_->node_) reply.fetched_bytes += pages[i].size();
      QR_RETURN_IF_ERROR(cursors[i].Take(std::exchange(pages[i], {}), &inputs_->terms));
    }
    return OkStatus();
  }

  std::shared_ptr<const store::ReadView> View() const {
    std::shared_ptr<const store::ReadView> view = site_->view_;
    if (!reads_quads_) return NewTermsView({inputs_, &inputs_->terms}, view->timestamp());
    const ReadGrants& grants = inputs_->fragment.grants;
    if (grants && !QR_MUTANT("join-step-without-rights")) {
      view = store::Restrict(std::move(view), auth::GraphRights(*grants),
                             [this] { return CheckInterrupted(limits_); });
    }
    if (inputs_->tables.empty()) return view;
    return std::make_shared<ViewWithInputs>(std::move(view), &inputs_->terms,
                                            inputs_->budget.spilled_bytes() > 0);
  }

  Status Evaluate() {
    for (const auto& table : inputs_->tables) QR_RETURN_IF_ERROR(table->Finish());
    SubtractUse(inputs_->budget, &limits_);
    const Fragment& fragment = inputs_->fragment;
    // To resolve a dataset may take a list of the graphs.
    const Dataset dataset = reads_quads_ ? fragment.dataset : Dataset();
    QR_ASSIGN_OR_RETURN(const auto solutions,
                        Solutions::Open(*fragment.pattern, fragment.variables, dataset, View(),
                                        limits_, fragment.columns));
    const auto rows = std::make_shared<StepOutput>(limits_, page_bytes_);
    QR_RETURN_IF_ERROR(rows->Fill(solutions.get(), fragment.columns.size(), request_.routing,
                                  site_->partitioner_, request_.rows_max));
    reply.rows = rows->rows();
    reply.bytes = rows->bytes();
    QR_ASSIGN_OR_RETURN(reply.pages, rows->Read({}, request_.collects ? page_bytes_ : 0));
    output = rows;
    return OkStatus();
  }

  const std::shared_ptr<const JoinSite> site_;
  const StepRequest request_;
  QueryLimits limits_;
  // The worker frees those that the site has dropped.
  std::map<uint64_t, std::shared_ptr<StepOutput>> earlier_outputs_;
  size_t page_bytes_ = 0;
  bool reads_quads_ = false;
  std::shared_ptr<StepTables> inputs_;
};

JoinSite::JoinSite(Executor* executor, std::shared_ptr<const store::ReadView> view,
                   Partitioner partitioner, uint64_t node, Fetch fetch)
    : executor_(executor),
      view_(std::move(view)),
      partitioner_(std::move(partitioner)),
      node_(node),
      fetch_(std::move(fetch)) {}

Task<StatusOr<std::string>> JoinSite::RunStep(std::string question, QueryLimits limits) {
  QR_CO_ASSIGN_OR_RETURN(StepRequest request, DecodeStepRequest(question));
  const uint64_t number = request.step;
  if (number == last_step_) co_return last_reply_;
  if (number < last_step_) co_return Unavailable("the join has passed step ", number);
  const auto step =
      std::make_shared<Step>(shared_from_this(), std::move(request), std::move(limits));
  std::erase_if(outputs_, [&step](const auto& one) { return !step->Keeps(one.first); });
  const Status fetched = co_await Run(step);
  FragmentReply reply{.kind = FragmentReply::Kind::kLost, .time = step->time};
  if (IsErrorOfQuery(step->status)) {
    reply.kind = FragmentReply::Kind::kFailed;
    reply.error = step->status;
  } else if (fetched.ok()) {
    QR_CO_RETURN_IF_ERROR(step->status);
    outputs_[number] = step->output;
    reply.kind = FragmentReply::Kind::kLastRows;
    reply.page = EncodeStepReply(step->reply);
  }
  last_step_ = number;
  last_reply_ = EncodeFragmentReply(reply);
  co_return last_reply_;
}

// Returns the error of a fetch. The site asks for more pages only when it has stored the last ones.
Task<Status> JoinSite::Run(std::shared_ptr<Step> step) {
  while (true) {
    Closure advance = [step] { step->Advance(); };
    co_await RunOffloaded(*executor_, std::move(advance));
    if (!step->status.ok() || step->cursors.empty()) co_return OkStatus();
    step->pages.resize(step->cursors.size());
    step->fetches.Add(step->cursors.size());
    for (size_t i = 0; i < step->cursors.size(); ++i) {
      const PageCursor& cursor = step->cursors[i];
      fetch_(cursor.source.node, EncodePagesRequest(cursor.request),
             [step, i](StatusOr<std::string> pages) {
               if (pages.ok()) step->pages[i] = std::move(*pages);
               step->fetches.Finish(pages.status());
             });
    }
    co_await step->fetches.Wait();
    QR_CO_RETURN_IF_ERROR(step->fetches.status());
  }
}

Task<StatusOr<std::string>> JoinSite::ReadPages(std::string question) {
  QR_CO_ASSIGN_OR_RETURN(const PagesRequest request, DecodePagesRequest(question));
  const auto found = outputs_.find(request.step);
  if (found == outputs_.end())
    co_return Unavailable("node ", node_, " has lost the rows of a join");
  const std::shared_ptr<StepOutput> output = found->second;
  // Pages in memory do not wait for a worker, since all of those may be busy with long steps.
  if (output->budget().spilled_bytes() == 0) co_return output->Read(request, output->page_bytes());
  const auto pages = std::make_shared<StatusOr<std::string>>();
  Closure read = [pages, output, request] { *pages = output->Read(request, output->page_bytes()); };
  co_await RunOffloaded(*executor_, std::move(read));
  co_return std::move(*pages);
}

}  // namespace quadraft::sparql
