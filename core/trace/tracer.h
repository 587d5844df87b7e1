// The spans of OpenTelemetry: what a node did for one request, and for how long.
//
//   Span span(tracer, parent, "commit");   // Does nothing without a tracer or a sampled parent.
//   span.Set("quadraft.log_index", index);
//   span.End(status);                      // Or at the end of its scope.
//
// The tracer keeps ended spans until an exporter takes them. Loop only.
#ifndef QUADRAFT_CORE_TRACE_TRACER_H_
#define QUADRAFT_CORE_TRACE_TRACER_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/status.h"
#include "core/env/random.h"
#include "core/env/time.h"
#include "core/trace/context.h"

namespace quadraft::trace {

// The numbers are those of OTLP.
enum class SpanKind : uint8_t { kInternal = 1, kServer = 2, kClient = 3 };

// The keys are string literals.
using Attributes = std::vector<std::pair<const char*, std::variant<std::string, uint64_t>>>;

struct SpanRecord {
  Context context;
  uint64_t parent = 0;
  std::string name;
  SpanKind kind = SpanKind::kInternal;
  WallTime began;
  Duration took{0};
  Attributes attributes;
  bool failed = false;
};

// Must be owned by a shared_ptr: spans may outlive it, and are then dropped.
class Tracer : public std::enable_shared_from_this<Tracer> {
 public:
  // While this many spans wait, further ones are counted as lost and cost next to nothing.
  static constexpr size_t kWaitingMax = 8192;

  struct Stats {
    uint64_t sent = 0;
    uint64_t lost = 0;
  };

  // `sampled_ppm`: how many of a million requests without a context begin a trace.
  Tracer(const Clock& clock, Random& random, uint64_t sampled_ppm)
      : clock_(clock), random_(random), sampled_ppm_(sampled_ppm) {}

  // The parent for a request without a context. It is not valid when the request is not sampled.
  Context NewTrace();

  size_t waiting() const { return waiting_.size(); }
  // Removes the oldest spans. The caller counts them in stats() as sent or lost.
  std::vector<SpanRecord> Take(size_t count_max);
  Stats& stats() { return stats_; }

 private:
  friend class Span;
  uint64_t NewId();
  bool HasRoom();

  const Clock& clock_;
  Random& random_;
  const uint64_t sampled_ppm_;
  std::deque<SpanRecord> waiting_;
  Stats stats_;
};

class Span {
 public:
  // `tracer` may be null.
  Span(Tracer* tracer, Context parent, std::string_view name, SpanKind kind = SpanKind::kInternal);
  Span(const Span&) = delete;
  Span& operator=(const Span&) = delete;
  ~Span() { End(); }

  bool recording() const { return record_ != nullptr; }
  // The parent for work inside this span. A span that is not recorded passes on its own parent.
  const Context& context() const { return context_; }

  void Set(const char* key, std::string_view value);
  void Set(const char* key, uint64_t value);
  // `type` names the kind of error. Messages are never recorded, because they may quote data.
  void Fail(std::string_view type);
  // Only the first call counts.
  void End(const Status& status = OkStatus());

 private:
  Context context_;
  std::weak_ptr<Tracer> tracer_;
  std::unique_ptr<SpanRecord> record_;
  MonotonicTime began_;
};

}  // namespace quadraft::trace

#endif  // QUADRAFT_CORE_TRACE_TRACER_H_
