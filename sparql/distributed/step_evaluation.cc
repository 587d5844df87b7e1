#include "sparql/distributed/step_evaluation.h"

#include <map>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/algebra/walk.h"
#include "sparql/fragment/fragment_limits.h"
#include "sparql/fragment/locality.h"
#include "sparql/gather/gathered_view.h"
#include "store/read/forwarding_view.h"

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

}  // namespace

StatusOr<std::unique_ptr<StepEvaluation>> StepEvaluation::Open(SiteData* site,
                                                               const StepRequest& request,
                                                               QueryLimits limits,
                                                               HeldBytes others) {
  QR_ASSIGN_OR_RETURN(const FragmentRequest first, DecodeFragmentRequest(request.fragment_request));
  QR_ASSIGN_OR_RETURN(Fragment fragment, DecodeFragment(first.fragment));
  if (request.routing.by_ids && site->dictionary.translations == nullptr)
    return DataLoss("node ", site->node, " cannot take part in a join that exchanges ids");
  limits = LimitsOfFragment(limits, first, fragment.now);
  limits.cancelled = &site->cancelled;
  others.SubtractFrom(&limits);
  std::unique_ptr<StepEvaluation> evaluation(
      new StepEvaluation(site, request, limits, std::move(fragment), first.page_bytes));
  QR_RETURN_IF_ERROR(evaluation->AddInputs(request.inputs));
  return evaluation;
}

StepEvaluation::StepEvaluation(SiteData* site, const StepRequest& request,
                               const QueryLimits& limits, Fragment fragment, size_t page_bytes)
    : site_(site),
      routing_(request.routing),
      late_columns_(request.late_columns),
      site_number_(request.site),
      rows_max_(request.rows_max),
      page_bytes_(page_bytes),
      reads_quads_(ReadsQuads(*fragment.pattern)),
      collects_(request.collects),
      limits_(limits),
      budget_(nullptr, limits),
      texts_(&budget_, budget_.limits().memory_bytes_max / kInputTextShare),
      restriction_(reads_quads_ || routing_.by_ids ? site->view : nullptr, fragment.grants),
      terms_(restriction_.dictionary().get(), &budget_, &texts_),
      fragment_(std::move(fragment)) {}

Status StepEvaluation::AddInputs(const std::vector<StepInput>& inputs) {
  const std::vector<Pattern*> slots = ValuesIn(fragment_.pattern.get());
  std::map<Var, int> mentions = CountBindingMentions(fragment_.pattern.get());
  const std::string dataset =
      fragment_.grants ? auth::GraphRights(*fragment_.grants).dataset().value_or("") : "";
  for (const StepInput& input : inputs) {
    if (input.position >= slots.size()) return DataLoss("an input of a join step has no table");
    const std::vector<Var>& columns = slots[input.position]->value_variables;
    const auto table = std::make_shared<StageTable>(&budget_, columns.size(), "", "");
    slots[input.position]->table = tables_.emplace_back(table);
    for (size_t i = 0; reads_quads_ && !routing_.by_ids && i < columns.size(); ++i) {
      if (mentions[columns[i]] == 1) table->Carry(i);
    }
    const auto add = [this, table](std::string_view page) { return table->AddPage(page, &terms_); };
    PageCursor uploaded{.source = {.rows = UINT64_MAX}, .add_page = add};
    if (!input.pages.empty()) QR_RETURN_IF_ERROR(uploaded.Take(input.pages));
    for (const StepInput::Source& source : input.sources) {
      cursors_.push_back({source, input.request, add});
      if (!routing_.by_ids) continue;
      cursors_.back().translator = std::make_shared<PageTranslator>(
          site_->dictionary, dataset, &terms_, table.get(), columns.size());
    }
  }
  return OkStatus();
}

std::shared_ptr<const store::ReadView> StepEvaluation::View() {
  std::shared_ptr<const store::ReadView> view = site_->view;
  if (!reads_quads_) return NewTermsView({std::shared_ptr<void>(), &terms_}, view->timestamp());
  if (!QR_MUTANT("join-step-without-rights"))
    view = restriction_.Of(std::move(view), [this] { return CheckInterrupted(); });
  if (tables_.empty()) return view;
  return std::make_shared<ViewWithInputs>(std::move(view), &terms_, budget_.spilled_bytes() > 0);
}

Status StepEvaluation::StartEngine() {
  for (const auto& table : tables_) QR_RETURN_IF_ERROR(table->Finish());
  held().SubtractFrom(&limits_);
  // To resolve a dataset may take a list of the graphs.
  if (!reads_quads_) fragment_.dataset = {};
  QR_ASSIGN_OR_RETURN(solutions_,
                      Solutions::Open(*fragment_.pattern, fragment_.variables, fragment_.dataset,
                                      View(), limits_, fragment_.columns));
  rows_.emplace(solutions_.get(), fragment_.columns.size(), routing_, site_->partitioner,
                [this](Batch* batch) { return Prepare(batch); });
  // The asking node needs the texts of the rows that it collects.
  if (routing_.by_ids && !collects_)
    rows_->SendIdsOf(site_->view.get(), site_->dictionary.version.incarnation);
  return OkStatus();
}

Status StepEvaluation::Prepare(Batch* batch) {
  row_count_ += batch->rows;
  if (row_count_ > rows_max_) return ResourceExhausted("a step has more than ", rows_max_, " rows");
  for (const uint64_t column : late_columns_) {
    if (column >= batch->columns.size()) return DataLoss("a join step has no column ", column);
    QR_RETURN_IF_ERROR(site_->tickets.Issue(site_number_, limits_, &batch->columns[column]));
  }
  return OkStatus();
}

Status StepEvaluation::Fill(std::shared_ptr<StepOutput>* output, uint64_t pause_bytes) {
  if (!rows_) QR_RETURN_IF_ERROR(StartEngine());
  if (*output == nullptr)
    *output = std::make_shared<StepOutput>(limits_, routing_.partitions, page_bytes_);
  return rows_.value().Fill(output->get(), pause_bytes);
}

HeldBytes StepEvaluation::held() const {
  HeldBytes bytes;
  if (solutions_ != nullptr) bytes.Add(solutions_->context());
  return bytes.Add(budget_);
}

}  // namespace quadraft::sparql
