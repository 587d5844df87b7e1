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

void EachBucket(const Histogram& histogram, absl::FunctionRef<void(std::string_view labels, uint64_t count)> sink) {
  uint64_t cumulative = 0;
  for (size_t i = 0; i < Histogram::kBoundsMicros.size(); ++i) {
    cumulative += histogram.buckets()[i];
    sink(StrCat("{le=\"", Seconds(Histogram::kBoundsMicros[i]), "\"}"), cumulative);
  }
  sink("{le=\"+Inf\"}", histogram.count());
}

void AppendHistogram(std::string* out, std::string_view name, const Histogram& histogram) {
  EachBucket(histogram, [&](std::string_view labels, uint64_t count) { StrAppend(out, name, "_bucket", labels, " ", count, "\n"); });
  StrAppend(out, name, "_sum ", static_cast<double>(histogram.sum_ns()) / 1e9, "\n");
  StrAppend(out, name, "_count ", histogram.count(), "\n");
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

void Histogram::Observe(Duration duration) {
  const int64_t micros = duration.count() / 1000;
  size_t bucket = 0;
  while (bucket < kBoundsMicros.size() && micros > kBoundsMicros[bucket]) ++bucket;
  ++buckets_[bucket];
  ++count_;
  sum_ns_ += duration.count();
}

std::string PrometheusText(const Metrics& metrics, const std::vector<Gauge>& gauges) {
  std::string out;
  std::string_view last;
  for (const CounterRow& row : kCounters) {  // Rows of one name stand together.
    if (row.name != last) AppendHeader(&out, row.name, row.help, "counter");
    last = row.name;
    StrAppend(&out, row.name, row.labels, " ", (metrics.*row.counter).value(), "\n");
  }
  for (const HistogramRow& row : kHistograms) {
    AppendHeader(&out, row.name, row.help, "histogram");
    AppendHistogram(&out, row.name, metrics.*row.histogram);
  }
  for (const Gauge& gauge : gauges) {
    if (gauge.name != last) AppendHeader(&out, gauge.name, gauge.help, gauge.type);
    last = gauge.name;
    StrAppend(&out, gauge.name, gauge.labels, " ", gauge.value, "\n");
  }
  return out;
}

void EachValue(const Metrics& metrics, ValueSink sink) {
  for (const CounterRow& row : kCounters) sink(row.name, row.labels, static_cast<double>((metrics.*row.counter).value()));
  for (const HistogramRow& row : kHistograms) {
    const Histogram& histogram = metrics.*row.histogram;
    const std::string bucket = StrCat(row.name, "_bucket");
    EachBucket(histogram, [&](std::string_view labels, uint64_t count) { sink(bucket, labels, static_cast<double>(count)); });
    sink(StrCat(row.name, "_count"), "", static_cast<double>(histogram.count()));
    sink(StrCat(row.name, "_sum"), "", static_cast<double>(histogram.sum_ns()) / 1e9);
  }
}

}  // namespace quadraft::node
