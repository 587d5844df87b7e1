#include "sparql/distributed/streamed_query.h"

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

#include "sparql/distributed/solution_writer.h"
#include "sparql/exec/context.h"
#include "sparql/exec/explain.h"
#include "sparql/gather/id_patterns.h"
#include "sparql/gather/messages.h"
#include "sparql/gather/quad_stream.h"
#include "sparql/results/result_writer.h"

namespace quadraft::sparql {
namespace {

// The cost of a pattern without a subject. No estimate is fetched for it.
constexpr double kUnknownCost = 1e9;

class StreamedQuery : public GatheredQuery {
 public:
  StreamedQuery(Query query, std::vector<SimplePattern> patterns, GatherOptions options,
                ResultFormat format)
      : query_(std::move(query)),
        patterns_(std::move(patterns)),
        options_(std::move(options)),
        format_(format),
        writer_(query_, options_.limits) {
    if (query_.pattern->kind != PatternKind::kSlice) return;
    to_skip_ = query_.pattern->offset;
    to_take_ = query_.pattern->limit.value_or(kAllRows);
    if (to_take_ == 0) reading_ = patterns_.size();
  }

  Status Open() { return writer_.Open(format_); }

  std::string_view content_type() const override { return ContentType(format_); }
  bool done() const override { return done_; }
  double cost() const override {
    const bool lookups = std::all_of(patterns_.begin(), patterns_.end(), [](const auto& pattern) {
      return pattern.selection.terms[kSubjectAt].has_value();
    });
    return lookups ? 0 : std::min(kUnknownCost, static_cast<double>(RowsWanted()));
  }

  std::string PlanText(const std::function<std::string(std::string_view)>& edit) override {
    std::string text;
    for (const SimplePattern& pattern : patterns_)
      StrAppend(&text, "stream ", edit(PatternText(pattern.selection)), "\n");
    return text;
  }
  void Describe(ReportedOperator* parent) override {
    parent->SetRowsWithoutEstimate(solutions_);
    DescribeStream(patterns_, parent);
  }

  Task<Status> Fill() override {
    while (waiting_ < kFilledQuads && reading_ < patterns_.size()) {
      if (stream_ == nullptr) {
        stream_ =
            std::make_unique<QuadStream>(options_, patterns_[reading_].selection, RowsWanted());
      }
      QR_CO_ASSIGN_OR_RETURN(std::vector<rdf::Quad> quads, co_await stream_->Next());
      if (quads.empty()) {
        stream_ = nullptr;
        ++reading_;
        continue;
      }
      Keep(std::move(quads));
    }
    co_return OkStatus();
  }

  StatusOr<std::string> NextPiece(size_t bytes_target) override {
    QR_RETURN_IF_ERROR(CheckInterrupted(options_.limits));
    while (!pages_.empty() && writer_.pending_bytes() < bytes_target) {
      Page& page = pages_.front();
      QR_RETURN_IF_ERROR(Write(patterns_[page.pattern], page.quads[page.next]));
      --waiting_;
      if (++page.next == page.quads.size()) pages_.pop_front();
    }
    if (!done_ && pages_.empty() && reading_ == patterns_.size()) {
      writer_.End();
      done_ = true;
    }
    return writer_.TakePending();
  }

 private:
  struct Page {
    size_t pattern = 0;
    std::vector<rdf::Quad> quads;
    size_t next = 0;
  };

  uint64_t RowsWanted() const { return to_skip_ + std::min(to_take_, kAllRows - to_skip_); }

  // Queues those of the current pattern's quads that lie between OFFSET and LIMIT.
  void Keep(std::vector<rdf::Quad> quads) {
    const size_t skipped = std::min<uint64_t>(to_skip_, quads.size());
    const size_t taken = std::min<uint64_t>(to_take_, quads.size() - skipped);
    to_skip_ -= skipped;
    if (taken == 0) return;
    if (to_take_ != kAllRows) to_take_ -= taken;
    waiting_ += taken;
    solutions_ += taken;
    quads.resize(skipped + taken);
    pages_.push_back({reading_, std::move(quads), skipped});
    if (to_take_ > 0) return;
    stream_ = nullptr;
    reading_ = patterns_.size();
  }

  Status Write(const SimplePattern& pattern, const rdf::Quad& quad) {
    const std::array terms = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
    solution_.clear();
    for (size_t i = 0; i < terms.size(); ++i) {
      if (pattern.variables[i])
        solution_.push_back({*pattern.variables[i], rdf::TermView::Of(*terms[i])});
    }
    return writer_.Write(solution_);
  }

  const Query query_;
  const std::vector<SimplePattern> patterns_;
  const GatherOptions options_;
  const ResultFormat format_;
  SolutionWriter writer_;

  // The pattern that `stream_` reads, or will read next.
  size_t reading_ = 0;
  std::unique_ptr<QuadStream> stream_;
  // What is left of OFFSET and of LIMIT.
  uint64_t to_skip_ = 0, to_take_ = kAllRows;
  // The pages that are not written yet, and the number of quads that are left in them.
  std::deque<Page> pages_;
  size_t waiting_ = 0;
  // The number of quads so far that lay between OFFSET and LIMIT.
  uint64_t solutions_ = 0;

  std::vector<SolutionWriter::Binding> solution_;
  bool done_ = false;
};

}  // namespace

void DescribeStream(const std::vector<SimplePattern>& patterns, ReportedOperator* parent) {
  parent->children.clear();
  ReportedOperator stream = *parent;
  stream.name = "stream";
  stream.details.clear();
  for (const SimplePattern& pattern : patterns)
    StrAppend(&stream.details, stream.details.empty() ? "" : " ", PatternText(pattern.selection));
  parent->children.push_back(std::move(stream));
}

StatusOr<std::shared_ptr<GatheredQuery>> StartStreamed(Query query,
                                                       std::vector<SimplePattern> patterns,
                                                       GatherOptions options, ResultFormat format) {
  auto streamed = std::make_shared<StreamedQuery>(std::move(query), std::move(patterns),
                                                  std::move(options), format);
  QR_RETURN_IF_ERROR(streamed->Open());
  return std::shared_ptr<GatheredQuery>(std::move(streamed));
}

}  // namespace quadraft::sparql
