#include "node/base/metrics.h"

#include <charconv>

#include "core/base/strings.h"

namespace quadraft::node {
namespace {

struct CounterRow {
  std::string_view name, help;
  Counter Metrics::*counter;
  std::string_view labels = {};
};
constexpr CounterRow kCounters[] = {
#define QR_COUNTER(field, name, labels, help) {name, help, &Metrics::field, labels},
#define QR_HISTOGRAM(field, name, help)
#include "node/base/metric_table.inc"
#undef QR_COUNTER
#undef QR_HISTOGRAM
};

struct HistogramRow {
  std::string_view name, help;
  Histogram Metrics::*histogram;
};
constexpr HistogramRow kHistograms[] = {
#define QR_COUNTER(field, name, labels, help)
#define QR_HISTOGRAM(field, name, help) {name, help, &Metrics::field},
#include "node/base/metric_table.inc"
#undef QR_COUNTER
#undef QR_HISTOGRAM
};

void AppendHeader(std::string* out, std::string_view name, std::string_view help, std::string_view type) {
  StrAppend(out, "# HELP ", name, " ", help, "\n# TYPE ", name, " ", type, "\n");
}

// Without an exponent: "0.0001".
std::string Seconds(int64_t micros) {
  char text[32];
  const auto end = std::to_chars(text, text + sizeof(text), static_cast<double>(micros) / 1e6, std::chars_format::fixed);
  return std::string(text, end.ptr);
}

// `label` is empty, or one pair such as phase="plan".
using HistogramSink = absl::FunctionRef<void(std::string_view name, std::string_view help, std::string_view label, const Histogram&)>;
void EachHistogram(const Metrics& metrics, HistogramSink sink) {
  for (const HistogramRow& row : kHistograms) sink(row.name, row.help, "", metrics.*row.histogram);
  for (size_t i = 0; i < kQueryPhaseNames.size(); ++i) {
    sink("quadraft_query_phase_duration_seconds", "Time of each phase of the queries that reach it.",
         StrCat("phase=\"", kQueryPhaseNames[i], "\""), metrics.phase_seconds[i]);
  }
  for (size_t i = 0; i < kOperatorClassNames.size(); ++i) {
    sink("quadraft_query_operator_duration_seconds", "Time that each large plan or fragment on this node spent in the operators of one class.",
         StrCat("operator=\"", kOperatorClassNames[i], "\""), (*metrics.operator_seconds)[i].Read());
  }
}

void EachValueOf(std::string_view name, std::string_view label, const Histogram& histogram, ValueSink sink) {
  const std::string bucket = StrCat(name, "_bucket"), start = StrCat("{", label, label.empty() ? "" : ",", "le=\"");
  uint64_t cumulative = 0;
  for (size_t i = 0; i < Histogram::kBoundsMicros.size(); ++i) {
    cumulative += histogram.buckets()[i];
    sink(bucket, StrCat(start, Seconds(Histogram::kBoundsMicros[i]), "\"}"), static_cast<double>(cumulative));
  }
  sink(bucket, StrCat(start, "+Inf\"}"), static_cast<double>(histogram.count()));
  const std::string labels = label.empty() ? "" : StrCat("{", label, "}");
  sink(StrCat(name, "_sum"), labels, static_cast<double>(histogram.sum_ns()) / 1e9);
  sink(StrCat(name, "_count"), labels, static_cast<double>(histogram.count()));
}

}  // namespace

Counter& Metrics::OutcomesOf(std::string_view outcome) {
  if (outcome == "done") return outcomes_done;
  if (outcome == "repeated") return outcomes_repeated;
  return outcome == "none" ? outcomes_none : outcomes_unknown;
}

Counter& Metrics::ProposalsFailed(absl::StatusCode code) {
  switch (code) {
    case absl::StatusCode::kUnavailable:
      return failed_not_leader;
    case absl::StatusCode::kResourceExhausted:
      return failed_overload;
    case absl::StatusCode::kInvalidArgument:
      return failed_too_large;
    case absl::StatusCode::kDeadlineExceeded:
      return failed_unknown;
    default:
      return failed_other;
  }
}

size_t Histogram::BucketOf(Duration duration) {
  const int64_t micros = duration.count() / 1000;
  size_t bucket = 0;
  while (bucket < kBoundsMicros.size() && micros > kBoundsMicros[bucket]) ++bucket;
  return bucket;
}

void Histogram::Observe(Duration duration) {
  ++buckets_[BucketOf(duration)];
  ++count_;
  sum_ns_ += duration.count();
}

void SharedHistogram::Observe(Duration duration) {
  buckets_[Histogram::BucketOf(duration)].fetch_add(1, std::memory_order_relaxed);
  sum_ns_.fetch_add(duration.count(), std::memory_order_relaxed);
}

Histogram SharedHistogram::Read() const {
  Histogram copy;
  for (size_t i = 0; i < buckets_.size(); ++i) {
    copy.buckets_[i] = buckets_[i].load(std::memory_order_relaxed);
    copy.count_ += copy.buckets_[i];
  }
  copy.sum_ns_ = sum_ns_.load(std::memory_order_relaxed);
  return copy;
}

std::string PrometheusText(const Metrics& metrics, const std::vector<Gauge>& gauges) {
  std::string out;
  std::string_view last;
  for (const CounterRow& row : kCounters) {  // Rows of one name stand together.
    if (row.name != last) AppendHeader(&out, row.name, row.help, "counter");
    last = row.name;
    StrAppend(&out, row.name, row.labels, " ", (metrics.*row.counter).value(), "\n");
  }
  EachHistogram(metrics, [&](std::string_view name, std::string_view help, std::string_view label, const Histogram& histogram) {
    if (name != last) AppendHeader(&out, name, help, "histogram");
    last = name;
    EachValueOf(name, label, histogram, [&out](std::string_view series, std::string_view labels, double value) {
      if (series.ends_with("_sum")) return StrAppend(&out, series, labels, " ", value, "\n");
      StrAppend(&out, series, labels, " ", static_cast<uint64_t>(value), "\n");
    });
  });
  for (const Gauge& gauge : gauges) {
    if (gauge.name != last) AppendHeader(&out, gauge.name, gauge.help, gauge.type);
    last = gauge.name;
    StrAppend(&out, gauge.name, gauge.labels, " ", gauge.value, "\n");
  }
  return out;
}

void EachValue(const Metrics& metrics, ValueSink sink) {
  for (const CounterRow& row : kCounters) sink(row.name, row.labels, static_cast<double>((metrics.*row.counter).value()));
  EachHistogram(metrics, [&](std::string_view name, std::string_view, std::string_view label, const Histogram& histogram) {
    EachValueOf(name, label, histogram, sink);
  });
}

}  // namespace quadraft::node
