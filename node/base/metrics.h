// What a node counts, and its Prometheus text form (exposition format 0.0.4). One row in metric_table.inc per metric;
// the names, types and help texts there also make the documentation.
//
//   metrics.updates_total.Add();
//   metrics.query_seconds.Observe(duration);
#ifndef QUADRAFT_NODE_BASE_METRICS_H_
#define QUADRAFT_NODE_BASE_METRICS_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "core/env/time.h"

namespace quadraft::node {

class Counter {
 public:
  void Add(uint64_t n = 1) { value_ += n; }
  uint64_t value() const { return value_; }

 private:
  uint64_t value_ = 0;
};

// Seconds, in fixed buckets (upper bounds below, then +Inf).
class Histogram {
 public:
  static constexpr std::array<int64_t, 14> kBoundsMicros = {100,    250,    500,     1000,    2500,    5000,    10000,
                                                           25000, 50000, 100000, 250000, 1000000, 5000000, 30000000};
  void Observe(Duration duration);
  uint64_t count() const { return count_; }
  const std::array<uint64_t, 15>& buckets() const { return buckets_; }
  int64_t sum_ns() const { return sum_ns_; }

 private:
  friend class SharedHistogram;
  static size_t BucketOf(Duration duration);

  std::array<uint64_t, 15> buckets_{};
  uint64_t count_ = 0;
  int64_t sum_ns_ = 0;
};

// A histogram that any thread may use.
class SharedHistogram {
 public:
  void Observe(Duration duration);
  Histogram Read() const;

 private:
  std::array<std::atomic<uint64_t>, 15> buckets_{};
  std::atomic<int64_t> sum_ns_{0};
};

// The phases of a query, in their order. kEvaluate ends with the first piece of the answer, and
// kStream makes the other pieces, not counting the time in which it waits for the client.
enum class QueryPhase : uint8_t { kParse, kSnapshot, kPlan, kEvaluate, kStream };
inline constexpr std::array<std::string_view, 5> kQueryPhaseNames = {"parse", "snapshot", "plan", "evaluate", "stream"};
// These are in the order of sparql::OperatorClass.
inline constexpr std::array<std::string_view, 7> kOperatorClassNames = {"scan", "join", "path", "expression", "aggregate", "sort", "other"};
using OperatorHistograms = std::array<SharedHistogram, kOperatorClassNames.size()>;

struct Metrics {
#define QR_COUNTER(field, name, labels, help) Counter field;
#define QR_HISTOGRAM(field, name, help) Histogram field;
#include "node/base/metric_table.inc"
#undef QR_COUNTER
#undef QR_HISTOGRAM

  std::array<Histogram, kQueryPhaseNames.size()> phase_seconds;
  // Workers share the ownership, because they may end after the node.
  std::shared_ptr<OperatorHistograms> operator_seconds = std::make_shared<OperatorHistograms>();

  Histogram& SecondsOf(QueryPhase phase) { return phase_seconds[static_cast<size_t>(phase)]; }
  // By the word of Quadraft-Outcome.
  Counter& OutcomesOf(std::string_view outcome);
  Counter& ProposalsFailed(absl::StatusCode code);
};

// Values that are read when asked for, not counted as they happen.
struct Gauge {
  std::string_view name, help;
  std::string_view type;  // "gauge" or "counter".
  std::string labels;     // "", or "{peer=\"2\"}".
  double value = 0;
};

std::string PrometheusText(const Metrics& metrics, const std::vector<Gauge>& gauges);

// Each counter, and of each histogram NAME_bucket, NAME_count and NAME_sum, which are counters as well. The texts are valid during the call.
using ValueSink = absl::FunctionRef<void(std::string_view name, std::string_view labels, double value)>;
void EachValue(const Metrics& metrics, ValueSink sink);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_METRICS_H_
