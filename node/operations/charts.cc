#include "node/operations/charts.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <tuple>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/env/executor.h"

namespace quadraft::node {
namespace {

using ChartValues = std::vector<double>;

constexpr double kNoPoint = std::numeric_limits<double>::quiet_NaN();
constexpr int64_t kChartSampleSeconds = kSampleInterval / seconds(1);
constexpr std::string_view kBucketSuffix = "_bucket", kSumSuffix = "_sum";
constexpr size_t kChartBuckets = Histogram::kBoundsMicros.size() + 1;

// `samples` are those of one point, after the last sample of the point before it.
double PointOf(std::span<const double> samples, bool is_counter) {
  double sum = 0, count = 0;
  for (size_t i = 1; i < samples.size(); ++i) {
    const double value =
        is_counter ? (samples[i] - samples[i - 1]) / kChartSampleSeconds : samples[i];
    if (std::isnan(value)) continue;
    sum += is_counter ? std::max(value, 0.0) : value;
    count += 1;
  }
  return count == 0 ? kNoPoint : sum / count;
}

// Adds `values` to `into`, or keeps the larger of each two. A missing point changes nothing.
template <typename Values>
void CombinePoints(const Values& values, bool adds, ChartValues* into) {
  into->resize(std::max<size_t>(into->size(), values.size()), kNoPoint);
  auto point = into->begin();
  for (const double value : values) {
    if (std::isnan(*point)) {
      *point = value;
    } else if (!std::isnan(value)) {
      *point = adds ? *point + value : std::max(*point, value);
    }
    ++point;
  }
}

proto::OperationsReply SeriesOfRange(const HistoryRange& range, size_t points, size_t step) {
  std::map<std::tuple<std::string, std::string, bool>, ChartValues> all;
  for (HistoryRange::Series& series : range.Samples()) {
    ChartValues& samples = series.values;
    const size_t wanted = points * step + 1;
    if (samples.size() < wanted) samples.insert(samples.begin(), wanted - samples.size(), kNoPoint);
    const std::span<const double> last = std::span(samples).last(wanted);
    const bool is_counter = series.type == "counter";
    ChartValues values;
    for (size_t i = 0; i < points; ++i)
      values.push_back(PointOf(last.subspan(i * step, step + 1), is_counter));
    // The series of all peers become one, because their number grows with the square of the nodes.
    if (series.labels.starts_with("{peer=")) series.labels.clear();
    CombinePoints(values, is_counter, &all[{series.name, series.labels, is_counter}]);
  }
  proto::OperationsReply reply;
  for (const auto& [key, values] : all) {
    const auto& [name, labels, is_rate] = key;
    const bool empty = std::ranges::none_of(values, [](double value) { return value > 0; });
    if (empty && name.ends_with(kBucketSuffix) && labels.find("+Inf") == std::string::npos)
      continue;
    proto::ChartSeries& series = *reply.add_series();
    series.set_name(name);
    series.set_labels(labels);
    series.set_is_rate(is_rate);
    for (const double value : values) series.add_values(static_cast<float>(value));
  }
  return reply;
}

// Removes the label `le`, which is the last one, and returns the position of its bucket.
size_t TakeBucket(std::string* labels) {
  constexpr std::string_view kLabel = "le=\"";
  const size_t at = labels->rfind(kLabel);
  if (at == std::string::npos || at == 0) return kChartBuckets - 1;
  const size_t begin = at + kLabel.size();
  double bound = 0;
  const bool parsed =
      absl::SimpleAtod(labels->substr(begin, labels->find('"', begin) - begin), &bound);
  *labels = at == 1 ? "" : StrCat(labels->substr(0, at - 1), "}");
  if (!parsed || std::isinf(bound)) return kChartBuckets - 1;
  return static_cast<size_t>(
      std::ranges::lower_bound(Histogram::kBoundsMicros, std::llround(bound * 1e6)) -
      Histogram::kBoundsMicros.begin());
}

// What the nodes have sent for one metric with one set of labels.
struct ChartSums {
  ChartValues total, most, busy;
  bool is_rate = false;
  // These rates are cumulative, as the buckets of Prometheus are.
  std::array<ChartValues, kChartBuckets> buckets;
};
// The name, the labels, and the node, which is zero for the totals.
using ChartKey = std::tuple<std::string, std::string, NodeId>;

void AddChartSeries(const proto::ChartSeries& series, NodeId node,
                    const std::vector<std::string>& asked, std::map<ChartKey, ChartSums>* all) {
  std::string name = series.name(), labels = series.labels();
  const bool is_asked = std::ranges::find(asked, name) != asked.end();
  if (!is_asked && name.ends_with(kBucketSuffix)) {
    name.resize(name.size() - kBucketSuffix.size());
    const size_t bucket = TakeBucket(&labels);
    CombinePoints(series.values(), true, &(*all)[{name, labels, node}].buckets.at(bucket));
  } else if (!is_asked && name.ends_with(kSumSuffix)) {
    name.resize(name.size() - kSumSuffix.size());
    CombinePoints(series.values(), true, &(*all)[{name, labels, node}].busy);
  } else {
    ChartSums& sums = (*all)[{name, labels, node}];
    sums.is_rate = series.is_rate();
    CombinePoints(series.values(), true, &sums.total);
    CombinePoints(series.values(), false, &sums.most);
  }
}

// It interpolates within a bucket, as histogram_quantile of Prometheus does.
double PercentileAt(const ChartSums& sums, size_t point, double share) {
  const auto below = [&](size_t bucket) {
    const ChartValues& rates = sums.buckets.at(bucket);
    return point < rates.size() && !std::isnan(rates[point]) ? rates[point] : 0.0;
  };
  const double rank = share * below(kChartBuckets - 1);
  if (rank <= 0) return kNoPoint;
  double lower = 0, lower_rank = 0;
  for (size_t bucket = 0; bucket + 1 < kChartBuckets; ++bucket) {
    const double upper = static_cast<double>(Histogram::kBoundsMicros.at(bucket)) / 1e6;
    if (below(bucket) >= rank)
      return lower + (upper - lower) * (rank - lower_rank) / (below(bucket) - lower_rank);
    lower = upper;
    lower_rank = below(bucket);
  }
  return lower;
}

void AddChartRows(const ChartKey& key, const ChartSums& sums, Json* rows) {
  const auto add = [&](std::string_view statistic, const ChartValues& values) {
    if (values.empty()) return;
    const auto& [name, labels, node] = key;
    std::vector<std::string> numbers;
    numbers.reserve(values.size());
    for (const double value : values) numbers.push_back(JsonNumber(value));
    Json row = {{"name", name}, {"labels", RawJson(LabelsJson(labels))}};
    if (node != NodeId()) row["node"] = node;
    row["statistic"] = statistic;
    row["values"] = RawJson(JsonRows(numbers, ","));
    rows->push_back(std::move(row));
  };
  add(sums.is_rate ? "rate" : "sum", sums.total);
  if (std::get<NodeId>(key) == NodeId()) add("max", sums.most);
  add("rate", sums.buckets.back());
  add("busy", sums.busy);
  for (const auto& [statistic, share] :
       {std::pair("p50", 0.5), std::pair("p90", 0.9), std::pair("p99", 0.99)}) {
    ChartValues values;
    for (size_t point = 0; point < sums.buckets.back().size(); ++point)
      values.push_back(PercentileAt(sums, point, share));
    add(statistic, values);
  }
}

Json CombinedSeriesJson(const MemberCalls::Replies& replies, const ChartRequest& request) {
  std::map<ChartKey, ChartSums> all;
  for (const auto& [node, reply] : replies) {
    if (!reply.ok()) continue;
    for (const proto::ChartSeries& series : reply->series())
      AddChartSeries(series, request.by_node ? node : NodeId(), request.names, &all);
  }
  Json rows;
  for (const auto& [key, sums] : all) AddChartRows(key, sums, &rows);
  return JsonLines(rows);
}

}  // namespace

Charts::Charts(const OperationsContext& context, MemberCalls& calls)
    : context_(context), calls_(calls) {
  calls.ServeLater(MemberCalls::Request::CHARTS,
                   [this](MemberCalls::Request request) { return OwnSeries(std::move(request)); });
}

Task<MemberCalls::Reply> Charts::OwnSeries(MemberCalls::Request request) const {
  if (!context_.remembers) co_return NotFound("node ", context_.id, " keeps no samples");
  const int64_t points = request.limit(), step = request.samples_per_point();
  if (points < 1 || points > kPointsMax || step < 1 || step > kHistoryKept / kSampleInterval ||
      request.names().empty()) {
    co_return InvalidArgument("the request for charts is out of range");
  }
  std::set<std::string, std::less<>> names;
  for (const std::string& name : request.names()) {
    for (const std::string_view suffix : {std::string_view(), kBucketSuffix, kSumSuffix})
      names.insert(StrCat(name, suffix));
  }
  const auto reply = std::make_shared<proto::OperationsReply>();
  Closure work = [reply, points, step,
                  range = context_.monitoring.history().Range((points * step + 1) * kSampleInterval,
                                                              std::move(names))] {
    *reply = SeriesOfRange(range, static_cast<size_t>(points), static_cast<size_t>(step));
  };
  co_await RunOffloaded(context_.env.executor(), std::move(work));
  co_return std::move(*reply);
}

Task<StatusOr<std::string>> Charts::Page(ChartRequest request) {
  const int64_t samples = std::max<int64_t>(1, request.length / kSampleInterval);
  const int64_t step = (samples + kPointsMax - 1) / kPointsMax;
  MemberCalls::Request call = MemberCalls::RequestOf(MemberCalls::Request::CHARTS);
  call.set_samples_per_point(static_cast<uint32_t>(step));
  call.set_limit(static_cast<uint32_t>(samples / step));
  for (const std::string& name : request.names) call.add_names(name);
  const int64_t end = context_.UnixSeconds() / kChartSampleSeconds * kChartSampleSeconds;

  const auto replies = std::make_shared<MemberCalls::Replies>();
  if (request.node == NodeId()) {
    QR_CO_ASSIGN_OR_RETURN(*replies, co_await calls_.AskAll(std::move(call)));
  } else {
    MemberCalls::Reply reply = co_await calls_.Ask(request.node, std::move(call));
    if (absl::IsNotFound(reply.status())) co_return reply.status();
    (*replies)[request.node] = std::move(reply);
  }
  const auto series = std::make_shared<Json>();
  Closure work = [series, replies, request] { *series = CombinedSeriesJson(*replies, request); };
  co_await RunOffloaded(context_.env.executor(), std::move(work));
  co_return JsonText({{"step_s", step * kChartSampleSeconds},
                      {"end", end},
                      {"unknown", UnknownNodeRows(*replies)},
                      {"series", std::move(*series)}});
}

}  // namespace quadraft::node
