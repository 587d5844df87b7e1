#include "sparql/gather/request_batch.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kWindowMin = 16;

}  // namespace

Task<Status> RequestBatch::Run(std::shared_ptr<RequestBatch> batch, ShardLink& link) {
  batch->grants_ = link.options().grants;
  batch->source_ = link.options().shards;
  while (true) {
    Closure advance = [batch] { batch->status_ = batch->Advance(); };
    co_await RunOffloaded(*link.options().executor, std::move(advance));
    link.Report({.quads = std::exchange(batch->quads_, 0)});
    if (!batch->status_.ok() || batch->messages_.empty()) co_return batch->status_;
    std::vector<ShardMessage> questions = std::exchange(batch->messages_, {});
    QR_CO_ASSIGN_OR_RETURN(batch->messages_, co_await link.Ask(std::move(questions)));
  }
}

Status RequestBatch::Advance() {
  if (!std::exchange(planned_, true)) QR_RETURN_IF_ERROR(Plan());
  for (const ShardMessage& page : messages_) QR_RETURN_IF_ERROR(TakePage(page));
  messages_.clear();
  for (auto& [shard, queue] : queues_) {
    if (messages_.size() == kShardsAtOnce) break;
    QR_ASSIGN_OR_RETURN(std::string question, NextQuestion(shard, &queue));
    messages_.push_back({shard, std::move(question)});
  }
  return messages_.empty() ? End() : OkStatus();
}

StatusOr<std::string> RequestBatch::NextQuestion(size_t shard, Queue* queue) {
  ShardQuestion question{.grants = grants_};
  queue->asked.clear();
  const size_t end = std::min(queue->numbers.size(), queue->next + queue->window);
  size_t bytes = 0;
  for (size_t i = queue->next; i < end && bytes < kQuestionBytes; ++i) {
    QR_ASSIGN_OR_RETURN(ShardRequest request, RequestOf(shard, queue->numbers[i]));
    queue->asked.push_back(request.rows_max);
    if (i == queue->next && queue->cursor) {
      request.cursor = queue->cursor;
      if (request.rows_max != kAllRows) request.rows_max -= queue->rows;
    }
    for (const std::optional<rdf::Term>& term : request.selection.terms) {
      if (term) bytes += term->value.size() + term->datatype.size();
    }
    question.requests.push_back(std::move(request));
  }
  return EncodeQuestion(question);
}

Status RequestBatch::TakePage(const ShardMessage& message) {
  QR_ASSIGN_OR_RETURN(const ShardPage page, DecodePage(message.bytes));
  const size_t shard = message.shard;
  Queue& queue = queues_[shard];
  if (page.results.size() > queue.asked.size()) {
    return DataLoss("shard ", source_->IdOf(shard),
                    " has answered more requests than it was asked");
  }
  const auto largest = std::max_element(page.results.begin(), page.results.end(),
                                        [](auto& a, auto& b) { return a.rows < b.rows; });
  const size_t largest_at = queue.next + static_cast<size_t>(largest - page.results.begin());
  QR_RETURN_IF_ERROR(TakeQuads(shard, page, queue.numbers[largest_at]));
  quads_ += page.quads.size();
  if (page.results.front().restarted && ++queue.restarts > kRestartsMax) {
    return ShardFailure(source_->IdOf(shard),
                        "its replicas keep failing in the middle of the read");
  }
  for (size_t i = 0; i < page.results.size(); ++i) {
    const ShardResult& result = page.results[i];
    if (result.restarted && !QR_MUTANT("range-read-twice")) queue.rows = 0;
    queue.rows += result.rows;
    queue.cursor = result.rest;
    // The page was full before the request had what it wants.
    if (result.rest && queue.rows < queue.asked[i]) break;
    QR_RETURN_IF_ERROR(Finish(shard, queue.numbers[queue.next++], queue.rows, result.rest));
    queue.rows = 0;
    queue.cursor.reset();
  }
  queue.window = std::clamp(2 * page.results.size(), kWindowMin, kRequestsMax);
  if (queue.next == queue.numbers.size()) queues_.erase(shard);
  return OkStatus();
}

}  // namespace quadraft::sparql
