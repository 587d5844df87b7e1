#include "sparql/distributed/streamed_fragment.h"

#include <algorithm>
#include <deque>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sparql/distributed/solution_writer.h"
#include "sparql/distributed/stage_table.h"
#include "sparql/fragment/summary.h"
#include "sparql/gather/gathered_data.h"

namespace quadraft::sparql {
namespace {

// Fill fetches until it has this much, so that a short answer comes in one piece.
constexpr uint64_t kFilledPageBytes = 64u << 10;

class StreamedFragment : public GatheredQuery,
                         public std::enable_shared_from_this<StreamedFragment> {
 public:
  StreamedFragment(Query residual, Stage stage, std::shared_ptr<Gatherer> gatherer,
                   ResultFormat format, bool explains)
      : gatherer_(std::move(gatherer)),
        explained_(explains ? std::make_unique<Explained>(gatherer_->options()) : nullptr),
        query_(std::move(residual)),
        format_(format),
        columns_(stage.slot->value_variables),
        summary_(SummaryOf(*stage.pattern, query_.variables)),
        to_skip_(query_.pattern->offset),
        to_take_(query_.pattern->limit.value_or(kAllRows)),
        to_fetch_(stage.enough_rows.value_or(kAllRows)),
        exchange_(options(), &gatherer_->data().budget, TakeFragment(query_, options(), &stage),
                  TargetsOf(*options().shards, stage), stage.enough_rows.has_value(),
                  NodesFor(stage)),
        writer_(query_, options().limits),
        inline_terms_(columns_.size()) {}

  Status Open() {
    exchange_.SeparateLongSites();
    questions_ = WantsMore() ? exchange_.Questions() : std::vector<ShardMessage>();
    return writer_.Open(format_);
  }

  std::string_view content_type() const override { return ContentType(format_); }
  bool done() const override { return done_; }
  std::string PlanText(const std::function<std::string(std::string_view)>& edit) override {
    return StrCat("fragment ", edit(summary_), "\n");
  }
  void Describe(ReportedOperator* parent) override {
    if (!explained_) return;
    ReportedOperator fragment{.name = "fragment", .details = "[", .children = explained_->units};
    for (size_t i = 0; i < columns_.size(); ++i)
      StrAppend(&fragment.details, i == 0 ? "?" : " ?", query_.variables[columns_[i].index]);
    StrAppend(&fragment.details, "] ", summary_);
    for (const ReportedOperator& unit : fragment.children) fragment.rows += unit.rows;
    fragment.SetRowsWithoutEstimate(fragment.rows);
    parent->children.push_back(std::move(fragment));
    parent->SetRowsWithoutEstimate(query_.pattern->limit.value_or(kAllRows) - to_take_);
  }

  Task<Status> Fill() override {
    while (WantsMore() && waiting_bytes_ < kFilledPageBytes) {
      std::vector<ShardMessage> questions = std::exchange(questions_, {});
      QR_CO_ASSIGN_OR_RETURN(auto replies, co_await gatherer_->link().Ask(std::move(questions)));
      quadraft::Closure take = [self = shared_from_this(), replies = std::move(replies)] {
        self->status_ = self->Take(replies);
      };
      co_await RunOffloaded(*options().executor, std::move(take));
      gatherer_->link().Report(std::exchange(counts_, {}));
      gatherer_->ShowProgress();
      QR_CO_RETURN_IF_ERROR(NameWhatDoesNotFit(status_, "rows of " + summary_));
    }
    co_return OkStatus();
  }

  StatusOr<std::string> NextPiece(size_t bytes_target) override {
    QR_RETURN_IF_ERROR(CheckInterrupted(options().limits));
    while (HasRows() && writer_.pending_bytes() < bytes_target)
      QR_RETURN_IF_ERROR(next_row_ < page_.rows() ? WriteRow(next_row_++) : ReadPage());
    if (!done_ && !HasRows() && !WantsMore()) {
      writer_.End();
      done_ = true;
    }
    return writer_.TakePending();
  }

 private:
  struct Explained {
    explicit Explained(GatherOptions given) : options(std::move(given)) { options.cache = nullptr; }

    GatherOptions options;
    std::vector<ReportedOperator> units;
  };

  const GatherOptions& options() const {
    return explained_ ? explained_->options : gatherer_->options();
  }
  // The pages of a query with OFFSET or LIMIT fit together only if all ask shard by shard. The two
  // parts of a local join must agree on which subjects lie together.
  std::span<const uint64_t> NodesFor(const Stage& stage) const {
    if (query_.pattern->kind == PatternKind::kSlice || !stage.links.empty()) return {};
    return gatherer_->link().nodes();
  }
  bool WantsMore() const { return to_fetch_ > 0 && to_take_ > 0 && !exchange_.ended(); }
  bool HasRows() const { return to_take_ > 0 && (next_row_ < page_.rows() || !units_.empty()); }

  Status Take(const std::vector<ShardMessage>& replies) {
    QR_RETURN_IF_ERROR(exchange_.TakeReplies(replies, &counts_));
    while (std::optional<Exchange::Unit> unit = exchange_.TakeUnit()) {
      if (explained_) explained_->units.push_back(ReportOfUnit(*unit));
      to_fetch_ -= std::min(to_fetch_, unit->rows);
      waiting_bytes_ += unit->page_bytes;
      if (unit->pages->size() > 0) units_.push_back(std::move(unit->pages));
    }
    if (WantsMore()) questions_ = exchange_.Questions();
    return OkStatus();
  }

  Status ReadPage() {
    QR_RETURN_IF_ERROR(CheckInterrupted(options().limits));
    QR_ASSIGN_OR_RETURN(const PageStore::Bytes bytes, units_.front()->Get(next_page_));
    QR_ASSIGN_OR_RETURN(page_, RowPage::Decode(*bytes, columns_.size()));
    waiting_bytes_ -= bytes->size();
    next_row_ = std::min<uint64_t>(to_skip_, page_.rows());
    to_skip_ -= next_row_;
    if (++next_page_ == units_.front()->size()) {
      units_.pop_front();
      next_page_ = 0;
    }
    return OkStatus();
  }

  Status WriteRow(size_t row) {
    solution_.clear();
    for (size_t column = 0; column < columns_.size(); ++column) {
      const TermId cell = page_.cell(row, column);
      if (cell == kNoTerm) continue;
      solution_.push_back({.variable = columns_[column]});
      QR_RETURN_IF_ERROR(page_.Read(cell, &inline_terms_[column], &solution_.back().term));
    }
    --to_take_;
    return writer_.Write(solution_);
  }

  const std::shared_ptr<Gatherer> gatherer_;
  // This is null unless the query is being explained.
  const std::unique_ptr<Explained> explained_;
  const Query query_;
  const ResultFormat format_;
  const std::vector<Var> columns_;
  const std::string summary_;
  // What is left of OFFSET, of LIMIT, and of the rows that the shards must send for both.
  uint64_t to_skip_, to_take_, to_fetch_;

  Exchange exchange_;
  std::vector<ShardMessage> questions_;
  GatherCounts counts_;
  Status status_;

  // The complete units that are not written yet, and the position in the first of them.
  std::deque<std::unique_ptr<PageStore>> units_;
  uint64_t waiting_bytes_ = 0;
  uint32_t next_page_ = 0;
  RowPage page_;
  size_t next_row_ = 0;

  SolutionWriter writer_;
  std::vector<SolutionWriter::Binding> solution_;
  std::vector<rdf::Term> inline_terms_;
  bool done_ = false;
};

}  // namespace

Fragment TakeFragment(const Query& query, const GatherOptions& options, Stage* stage) {
  Fragment fragment{.variables = query.variables,
                    .dataset = query.dataset,
                    .grants = options.grants,
                    .pattern = std::move(stage->pattern),
                    .columns = stage->slot->value_variables,
                    .now = options.limits.now};
  if (!stage->links.empty()) fragment.links = {stage->links};
  return fragment;
}

bool StreamsFromFragment(const Query& residual, const Stage& root) {
  if (root.kind != Stage::Kind::kFragment || !SolutionWriter::CanWrite(residual)) return false;
  const Pattern& top = *residual.pattern;
  return root.slot == (top.kind == PatternKind::kSlice ? top.children[0].get() : &top);
}

StatusOr<std::shared_ptr<GatheredQuery>> StartStreamedFragment(Query residual, Stage root,
                                                               std::shared_ptr<Gatherer> gatherer,
                                                               ResultFormat format, bool explains) {
  auto streamed = std::make_shared<StreamedFragment>(std::move(residual), std::move(root),
                                                     std::move(gatherer), format, explains);
  QR_RETURN_IF_ERROR(streamed->Open());
  return std::shared_ptr<GatheredQuery>(std::move(streamed));
}

}  // namespace quadraft::sparql
