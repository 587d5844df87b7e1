#include "core/trace/tracer.h"

#include <algorithm>

namespace quadraft::trace {

uint64_t Tracer::NewId() { return std::max<uint64_t>(random_.Next(), 1); }

bool Tracer::HasRoom() {
  if (waiting_.size() < kWaitingMax) return true;
  ++stats_.lost;
  return false;
}

Context Tracer::NewTrace() {
  Context context;
  context.sampled = random_.Chance(sampled_ppm_, 1'000'000);
  if (!context.sampled) return context;
  context.trace.high = NewId();
  context.trace.low = NewId();
  return context;
}

std::vector<SpanRecord> Tracer::Take(size_t count_max) {
  std::vector<SpanRecord> spans;
  for (; !waiting_.empty() && spans.size() < count_max; waiting_.pop_front())
    spans.push_back(std::move(waiting_.front()));
  return spans;
}

Span::Span(Tracer* tracer, Context parent, std::string_view name, SpanKind kind)
    : context_(std::move(parent)) {
  if (tracer == nullptr || !context_.sampled) return;
  if (!tracer->HasRoom()) {
    if (context_.span == 0) context_ = {};  // A trace without its root is not begun at all.
    return;
  }
  tracer_ = tracer->weak_from_this();
  began_ = tracer->clock_.Now();
  record_ = std::make_unique<SpanRecord>();
  record_->parent = std::exchange(context_.span, tracer->NewId());
  record_->context = context_;
  record_->name = name;
  record_->kind = kind;
  record_->began = tracer->clock_.WallNow();
}

void Span::Set(const char* key, std::string_view value) {
  if (recording()) record_->attributes.emplace_back(key, std::string(value));
}

void Span::Set(const char* key, uint64_t value) {
  if (recording()) record_->attributes.emplace_back(key, value);
}

void Span::Fail(std::string_view type) {
  if (recording() && !std::exchange(record_->failed, true)) Set("error.type", type);
}

void Span::End(const Status& status) {
  if (!recording()) return;
  if (!status.ok()) Fail(absl::StatusCodeToString(status.code()));
  const std::unique_ptr<SpanRecord> record = std::move(record_);
  const std::shared_ptr<Tracer> tracer = tracer_.lock();
  if (tracer == nullptr || !tracer->HasRoom()) return;
  record->took = tracer->clock_.Now() - began_;
  tracer->waiting_.push_back(std::move(*record));
}

}  // namespace quadraft::trace
