#include "sparql/fragment/fragment_server.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "sparql/algebra/clone.h"
#include "sparql/exec/solutions.h"
#include "sparql/fragment/fragment_limits.h"
#include "sparql/fragment/outward_links.h"
#include "sparql/fragment/row_encoder.h"
#include "sparql/fragment/row_page.h"
#include "sparql/fragment/stages.h"
#include "sparql/planner/plan_nodes.h"
#include "sparql/planner/planner.h"

namespace quadraft::sparql {
namespace {

using ReplyKind = FragmentReply::Kind;

constexpr double kEstimateMax = 1e15;
// A shard follows its edges while a level has at most so many nodes, and up to so many edges. A
// wide level gains little from a saved round trip, and a later request may repeat the same edges.
constexpr size_t kFollowedNodesMax = 256, kFollowedEdgesMax = 4096;

// Returns the share of the first rows of a projection that link to other shards.
StatusOr<double> OutwardShare(const Fragment& fragment, size_t part,
                              const std::shared_ptr<const store::ReadView>& view,
                              const QueryLimits& limits) {
  if (part >= fragment.links.size() || fragment.links[part].empty()) return 1.0;
  const std::vector<Var>& links = fragment.links[part];
  QR_ASSIGN_OR_RETURN(const auto solutions,
                      Solutions::Open(*fragment.pattern->children[part], fragment.variables,
                                      fragment.dataset, view, limits, links));
  Batch batch;
  QR_ASSIGN_OR_RETURN(const size_t rows, solutions->Next(&batch));
  QR_RETURN_IF_ERROR(OutwardLinks(*view, links, links).Filter(&batch));
  return rows == 0 ? 0.0 : static_cast<double>(batch.rows) / static_cast<double>(rows);
}

StatusOr<FragmentReply> EstimateParts(const Fragment& fragment,
                                      const std::shared_ptr<const store::ReadView>& view,
                                      const QueryLimits& limits) {
  ExecContext context(view, limits);
  QR_ASSIGN_OR_RETURN(ResolvedDataset dataset,
                      ResolvedDataset::Resolve(fragment.dataset, &context));
  SIM_SOMETIMES(true, "pattern-planned");
  Planner planner(&context, fragment.variables.size(), std::move(dataset));
  RowPageWriter page(1);
  const auto add = [&page](double value) {
    const auto rounded = static_cast<int64_t>(std::min(kEstimateMax, value));
    page.TryAdd(0, store::MakeTermId(store::IdTag::kInteger, store::kInlineBias + rounded));
    page.EndRow();
  };
  for (size_t number = 0; const OwnedPattern& part : fragment.pattern->children) {
    QR_ASSIGN_OR_RETURN(const PlanPtr plan, planner.Plan(*part, {}, /*compare_cost=*/true));
    QR_ASSIGN_OR_RETURN(const double share, OutwardShare(fragment, number++, view, limits));
    add(plan->rows * share);
    for (const Var variable : part->variables) add(DistinctOf(*plan, variable));
  }
  return FragmentReply{.kind = ReplyKind::kLastRows, .rows = page.rows(), .page = page.Finish()};
}

StatusOr<std::vector<rdf::Term>> DecodeKeys(std::string_view bytes) {
  QR_ASSIGN_OR_RETURN(const RowPage page, RowPage::Decode(bytes, 1));
  std::vector<rdf::Term> keys(page.rows());
  for (size_t row = 0; row < keys.size(); ++row) {
    if (page.cell(row, 0) == kNoTerm) return DataLoss("a key of a fragment is unbound");
    rdf::TermView key;
    QR_RETURN_IF_ERROR(page.Read(page.cell(row, 0), &keys[row], &key));
    keys[row] = key.ToTerm();
  }
  return keys;
}

}  // namespace

class FragmentServer::Run {
 public:
  Run(Fragment fragment, size_t page_bytes)
      : fragment_(std::move(fragment)), page_bytes_(page_bytes) {}

  Status Open(std::shared_ptr<const store::ReadView> view, std::string_view keys,
              const QueryLimits& limits) {
    view_ = std::move(view);
    limits_ = limits;
    limits_.skipped_geometry = std::make_shared<std::atomic<bool>>();
    follows_ = fragment_.follows_edges;
    if (!fragment_.key_column) return Start({});
    QR_ASSIGN_OR_RETURN(std::vector<rdf::Term> terms, DecodeKeys(keys));
    return Start(std::move(terms));
  }

  StatusOr<FragmentReply> NextPage(uint64_t rows_max) {
    RowPageWriter page(fragment_.columns.size());
    while (!ended_ && !page.IsFull(page_bytes_) && page.rows() < rows_max) {
      QR_RETURN_IF_ERROR(next_row_ < batch_.rows ? encoder_->AddRow(next_row_++, &page)
                                                 : NextBatch(rows_max - page.rows()));
    }
    FragmentReply reply{.kind = ended_ ? ReplyKind::kLastRows : ReplyKind::kMoreRows,
                        .rows = page.rows(),
                        .page = page.Finish(),
                        .skipped_geometry = *limits_.skipped_geometry && !limits_.has_older_nodes};
    QR_RETURN_IF_ERROR(CheckPageSize(reply.page));
    return reply;
  }

 private:
  Status Start(std::vector<rdf::Term> keys) {
    encoder_ = nullptr;
    batches_.reset();
    solutions_ = nullptr;
    pattern_ = follows_ ? ClonePattern(*fragment_.pattern) : std::move(fragment_.pattern);
    if (fragment_.key_column)
      JoinWithKeys(fragment_.columns[*fragment_.key_column], std::move(keys), &pattern_);
    QR_ASSIGN_OR_RETURN(solutions_,
                        Solutions::Open(*pattern_, fragment_.variables, fragment_.dataset, view_,
                                        limits_, fragment_.columns));
    if (!fragment_.links.empty())
      outward_.emplace(solutions_->context().view(), fragment_.columns, fragment_.links.front());
    batches_.emplace(solutions_.get());
    encoder_ =
        std::make_unique<RowEncoder>(&solutions_->context(), &batch_, fragment_.columns.size());
    return OkStatus();
  }

  // Notes the ends of the batch's edges. After the last batch, it begins the next level at them.
  Status FollowEdges() {
    for (size_t row = 0; row < batch_.rows && follows_; ++row) {
      reached_.Add(batch_.columns[0][row]);
      const TermId end = batch_.columns[1][row];
      if (reached_.Add(end).second) level_.push_back(end);
      follows_ = ++edges_ <= kFollowedEdgesMax && level_.size() <= kFollowedNodesMax;
    }
    if (!ended_ || level_.empty()) return OkStatus();
    std::vector<rdf::Term> keys;
    for (const TermId node : std::exchange(level_, {})) {
      QR_ASSIGN_OR_RETURN(keys.emplace_back(), solutions_->Lookup(node));
    }
    ended_ = false;
    return Start(std::move(keys));
  }

  // A cell takes at least one byte, so this reads no more rows ahead than one page can have.
  Status NextBatch(uint64_t rows_max) {
    const uint64_t page_rows = page_bytes_ / std::max<size_t>(1, fragment_.columns.size());
    QR_RETURN_IF_ERROR(batches_->Next(&batch_, std::min(rows_max, page_rows)));
    ended_ = batch_.rows == 0;
    next_row_ = 0;
    if (outward_) QR_RETURN_IF_ERROR(outward_->Filter(&batch_));
    for (const KeyFilter& filter : fragment_.filters) QR_RETURN_IF_ERROR(Apply(filter));
    encoder_->Reset();
    return follows_ ? FollowEdges() : OkStatus();
  }

  Status Apply(const KeyFilter& filter) {
    const std::vector<TermId>& ids = batch_.columns[filter.column];
    encoder_->Reset();
    std::vector<uint32_t> kept;
    bool passes = false;
    for (uint32_t row = 0; row < batch_.rows; ++row) {
      if (ids[row] != kNoTerm && (row == 0 || ids[row] != ids[row - 1])) {
        QR_RETURN_IF_ERROR(encoder_->Encode(filter.column, row));
        passes = filter.MayContain(encoder_->encoded());
      }
      if (passes || ids[row] == kNoTerm) kept.push_back(row);
    }
    batch_.Keep(kept);
    return OkStatus();
  }

  Fragment fragment_;
  const size_t page_bytes_;
  std::shared_ptr<const store::ReadView> view_;
  QueryLimits limits_;
  // This is the fragment's pattern, joined with the keys.
  OwnedPattern pattern_;
  std::unique_ptr<Solutions> solutions_;
  std::optional<WideBatches> batches_;
  std::optional<OutwardLinks> outward_;
  Batch batch_;
  size_t next_row_ = 0;
  bool ended_ = false;
  std::unique_ptr<RowEncoder> encoder_;

  // These serve Fragment::follows_edges.
  bool follows_ = false;
  Numbering<TermId> reached_;
  std::vector<TermId> level_;
  size_t edges_ = 0;
};

FragmentServer::FragmentServer(ViewFor view_for, uint64_t id, std::optional<Hash128> version)
    : view_for_(std::move(view_for)), version_(version), run_id_(id) {}

FragmentServer::~FragmentServer() = default;

StatusOr<std::string> FragmentServer::Answer(std::string_view bytes, const QueryLimits& limits,
                                             uint64_t rows_max) {
  const Hash128 fingerprint = Fingerprint(bytes);
  if (last_request_ == fingerprint) return last_reply_;
  QR_ASSIGN_OR_RETURN(const FragmentRequest request, DecodeFragmentRequest(bytes));
  if (request.page > 0 && (run_ == nullptr || request.run != run_id_ || request.page != next_page_))
    return EncodeFragmentReply({.kind = ReplyKind::kLost});
  const MonotonicTime begun = limits.clock == nullptr ? MonotonicTime() : limits.clock->Now();
  StatusOr<FragmentReply> reply = Serve(request, limits, rows_max);
  if (IsErrorOfQuery(reply.status()))
    reply = FragmentReply{.kind = ReplyKind::kFailed, .error = reply.status()};
  if (!reply.ok() || reply->kind != ReplyKind::kMoreRows) run_ = nullptr;
  QR_RETURN_IF_ERROR(reply.status());
  next_page_ = request.page + 1;
  if (reply->kind == ReplyKind::kMoreRows) reply->run = run_id_;
  // Rows without a version are not cached, so a repeated query gets its warning again.
  if (reply->kind == ReplyKind::kLastRows && !reply->skipped_geometry) reply->version = version_;
  if (limits.clock != nullptr) reply->time = limits.clock->Now() - begun;
  last_request_ = fingerprint;
  last_reply_ = EncodeFragmentReply(*reply);
  return last_reply_;
}

StatusOr<FragmentReply> FragmentServer::Serve(const FragmentRequest& request,
                                              const QueryLimits& limits, uint64_t rows_max) {
  if (request.page > 0) return run_->NextPage(rows_max);
  run_ = nullptr;
  ++run_id_;
  last_request_.reset();
  if (request.cached_version &&
      (request.cached_version == version_ || QR_MUTANT("cached-rows-outlive-write")))
    return FragmentReply{.kind = ReplyKind::kUnchanged};
  QR_ASSIGN_OR_RETURN(Fragment fragment, DecodeFragment(request.fragment));
  if (QR_MUTANT("fragment-without-rights")) fragment.grants.reset();
  std::shared_ptr<const store::ReadView> view = view_for_(fragment.grants);
  const QueryLimits allowed = LimitsOfFragment(limits, request, fragment.now);
  if (fragment.estimates) return EstimateParts(fragment, view, allowed);
  run_ = std::make_unique<Run>(std::move(fragment), request.page_bytes);
  QR_RETURN_IF_ERROR(run_->Open(std::move(view), request.keys, allowed));
  return run_->NextPage(rows_max);
}

}  // namespace quadraft::sparql
