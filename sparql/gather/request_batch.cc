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
  batch->nodes_ = link.nodes();
  while (true) {
    Closure advance = [batch] { batch->status_ = batch->Advance(); };
    co_await RunOffloaded(*link.options().executor, std::move(advance));
    link.Report({.quads = std::exchange(batch->quads_, 0)});
    if (!batch->status_.ok() || batch->messages_.empty()) co_return batch->status_;
    std::vector<ShardMessage> questions = std::exchange(batch->messages_, {});
    QR_CO_ASSIGN_OR_RETURN(batch->messages_, co_await link.Ask(std::move(questions)));
  }
}

// A site has all remote shards of its node, so that each batch of a read finds the same site open.
void RequestBatch::FindSites() {
  for (size_t shard = 0; shard < nodes_.size(); ++shard) {
    if (nodes_[shard] != 0 && source_->LocalView(shard) == nullptr)
      sites_[nodes_[shard]].push_back(shard);
  }
  std::erase_if(sites_, [](const auto& site) { return site.second.size() == 1; });
}

void RequestBatch::AddByNode(std::span<const size_t> shards, uint32_t number) {
  for (const size_t shard : shards) {
    const uint64_t node = nodes_.empty() ? 0 : nodes_[shard];
    if (!sites_.contains(node) || !node_questions_[node].Join(shard, number)) Add(shard, number);
  }
}

bool RequestBatch::NodeQuestion::Join(size_t shard, uint32_t number) {
  if (queue.numbers.empty() || queue.numbers.back() != number) {
    if (queue.numbers.size() == kRequestsMax) return false;
    queue.numbers.push_back(number);
    shards.emplace_back();
  }
  shards.back().push_back(shard);
  return true;
}

Status RequestBatch::AskNodes() {
  for (auto& [node, question] : node_questions_) {
    if (messages_.size() == kShardsAtOnce) break;
    const auto site = std::make_shared<ShardSource::Site>(ShardSource::Site{node, sites_.at(node)});
    const size_t first = site->shards.front();
    QR_ASSIGN_OR_RETURN(std::string bytes, NextQuestion(first, &question.queue));
    messages_.push_back({.shard = first, .bytes = std::move(bytes), .site = site});
  }
  return OkStatus();
}

Status RequestBatch::TakePageOfNode(const ShardMessage& message) {
  const NodeQuestion question = std::move(node_questions_.extract(message.site->node).mapped());
  ShardPage page;
  if (!message.bytes.empty()) {
    QR_ASSIGN_OR_RETURN(page, DecodeAndTakeQuads(message, question.queue));
  }
  for (size_t i = 0; i < question.shards.size(); ++i) {
    const uint32_t number = question.queue.numbers[i];
    const bool has_ended = i < page.results.size() && !page.results[i].rest;
    for (const size_t shard : question.shards[i]) {
      if (has_ended) {
        QR_RETURN_IF_ERROR(Finish(shard, number, std::exchange(page.results[i].rows, 0), {}));
      } else {
        Add(shard, number);
      }
    }
  }
  return OkStatus();
}

Status RequestBatch::Advance() {
  if (!std::exchange(planned_, true)) {
    FindSites();
    QR_RETURN_IF_ERROR(Plan());
  }
  for (const ShardMessage& page : messages_)
    QR_RETURN_IF_ERROR(page.site != nullptr ? TakePageOfNode(page) : TakePage(page));
  messages_.clear();
  QR_RETURN_IF_ERROR(AskNodes());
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

StatusOr<ShardPage> RequestBatch::DecodeAndTakeQuads(const ShardMessage& message,
                                                     const Queue& queue) {
  QR_ASSIGN_OR_RETURN(ShardPage page, DecodePage(message.bytes));
  const size_t shard = message.shard;
  if (page.results.size() > queue.asked.size()) {
    return DataLoss("shard ", source_->IdOf(shard),
                    " has answered more requests than it was asked");
  }
  const auto largest = std::max_element(page.results.begin(), page.results.end(),
                                        [](auto& a, auto& b) { return a.rows < b.rows; });
  const size_t largest_at = queue.next + static_cast<size_t>(largest - page.results.begin());
  QR_RETURN_IF_ERROR(TakeQuads(shard, page, queue.numbers[largest_at]));
  quads_ += page.quads.size();
  return page;
}

Status RequestBatch::TakePage(const ShardMessage& message) {
  const size_t shard = message.shard;
  Queue& queue = queues_[shard];
  QR_ASSIGN_OR_RETURN(const ShardPage page, DecodeAndTakeQuads(message, queue));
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
