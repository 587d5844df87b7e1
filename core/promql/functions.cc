#include "core/promql/functions.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/promql/statistics.h"
#include "re2/re2.h"

namespace quadraft::promql {
namespace {

using Points = std::vector<Point>;
using MaybeValue = std::optional<double>;

constexpr size_t kLabelBytesMax = 4096;  // Of what label_replace makes.

double Seconds(int64_t ms) { return static_cast<double>(ms) / 1000; }

// ---- Functions of a range.

template <MaybeValue (*kOfPoints)(const Points&, const Call&), bool kKeepsName = false>
StatusOr<Vector> EachSeries(Call& call) {
  Vector out;
  for (Series& series : call.range) {
    if (!kKeepsName) series.labels.erase(kNameLabel);
    if (const MaybeValue value = kOfPoints(series.points, call))
      out.push_back({std::move(series.labels), *value});
  }
  return out;
}

template <Statistic kStatistic>
MaybeValue OverTime(const Points& points, const Call& call) {
  Values values;
  values.reserve(points.size());
  for (const Point& point : points) values.push_back(point.value);
  return kStatistic(values, call.numbers.empty() ? 0 : call.numbers[0]);
}

template <typename Compare>
MaybeValue CountSteps(const Points& points, const Call&) {
  double count = 0;
  for (size_t i = 1; i < points.size(); ++i)
    count += Compare()(points[i].value, points[i - 1].value) ? 1 : 0;
  return count;
}

// The change between the first and the last point, stretched to an end of the range if the series
// comes within about one interval of it, and else by half an interval. A counter that falls has
// begun anew, and is never stretched to below zero.
template <bool kCounter>
MaybeValue Change(const Points& points, const Call& call) {
  if (points.size() < 2) return std::nullopt;
  const Point &first = points.front(), &last = points.back();
  double change = last.value - first.value;
  for (size_t i = 1; kCounter && i < points.size(); ++i) {
    if (points[i].value < points[i - 1].value) change += points[i - 1].value;
  }
  const double covered = Seconds(last.unix_ms - first.unix_ms);
  const double interval = covered / static_cast<double>(points.size() - 1);
  double before = Seconds(first.unix_ms - call.begin_ms);
  if (kCounter && change > 0 && first.value >= 0)
    before = std::min(before, covered * first.value / change);
  const auto stretch = [interval](double gap) { return gap < 1.1 * interval ? gap : interval / 2; };
  return change *
         ((covered + stretch(before) + stretch(Seconds(call.end_ms - last.unix_ms))) / covered);
}

MaybeValue Rate(const Points& points, const Call& call) {
  const MaybeValue increase = Change<true>(points, call);
  return increase ? MaybeValue(*increase / Seconds(call.end_ms - call.begin_ms)) : increase;
}

template <bool kRate>
MaybeValue LastStep(const Points& points, const Call&) {
  if (points.size() < 2) return std::nullopt;
  const Point &before = points[points.size() - 2], &last = points.back();
  const double change = last.value - before.value;
  if (!kRate) return change;
  return (change < 0 ? last.value : change) / Seconds(last.unix_ms - before.unix_ms);
}

// The line of least squares: its slope, or with a number of seconds its value that much later.
MaybeValue Line(const Points& points, const Call& call) {
  if (points.size() < 2) return std::nullopt;
  // Values count from the first one, so that a constant series has a slope of exactly zero.
  const double base = points.front().value;
  const auto count = static_cast<double>(points.size());
  double sum_x = 0, sum_y = 0, sum_xx = 0, sum_xy = 0;
  for (const Point& point : points) {
    const double x = Seconds(point.unix_ms - call.now_ms), y = point.value - base;
    sum_x += x;
    sum_y += y;
    sum_xx += x * x;
    sum_xy += x * y;
  }
  const double slope = (count * sum_xy - sum_x * sum_y) / (count * sum_xx - sum_x * sum_x);
  if (call.numbers.empty()) return slope;
  return base + (sum_y - slope * sum_x) / count + slope * call.numbers[0];
}

// ---- Functions of a vector.

template <double (*kOfValue)(double, const Values&)>
StatusOr<Vector> EachSample(Call& call) {
  // hour() and day_of_week() without an argument mean now.
  if (call.expr.operands.empty()) call.samples.push_back({{}, Seconds(call.now_ms)});
  for (Sample& sample : call.samples) {
    sample.labels.erase(kNameLabel);
    sample.value = kOfValue(sample.value, call.numbers);
  }
  return std::move(call.samples);
}

double Abs(double value, const Values&) { return std::fabs(value); }
double Ceil(double value, const Values&) { return std::ceil(value); }
double Floor(double value, const Values&) { return std::floor(value); }
double Root(double value, const Values&) { return std::sqrt(value); }
double AtLeast(double value, const Values& bounds) { return std::max(value, bounds.front()); }
double AtMost(double value, const Values& bounds) { return std::min(value, bounds.back()); }
double Between(double value, const Values& bounds) {
  return AtLeast(AtMost(value, bounds), bounds);
}
double Round(double value, const Values& nearest) {
  const double steps = nearest.empty() ? 1 : 1 / nearest[0];
  return std::floor(value * steps + 0.5) / steps;
}

double Modulo(double value, double period) {
  return std::floor(value) - period * std::floor(value / period);
}
double Minute(double unix_s, const Values&) { return Modulo(unix_s / 60, 60); }
double Hour(double unix_s, const Values&) { return Modulo(unix_s / 3600, 24); }
// Sunday is 0, and 1970 began on a Thursday.
double DayOfWeek(double unix_s, const Values&) { return Modulo(unix_s / 86'400 + 4, 7); }

StatusOr<Vector> Clamp(Call& call) {
  if (call.numbers[0] > call.numbers[1]) return Vector();
  return EachSample<Between>(call);
}

Vector Only(double value) { return {Sample{.value = value}}; }
StatusOr<Vector> Now(Call& call) { return Only(Seconds(call.now_ms)); }
StatusOr<Vector> ToVector(Call& call) { return Only(call.numbers[0]); }
StatusOr<Vector> ToScalar(Call& call) {
  return Only(call.samples.size() == 1 ? call.samples[0].value : kNaN);
}

// The result has the labels that the selector fixes.
StatusOr<Vector> Absent(Call& call) {
  if (!call.samples.empty() || !call.range.empty()) return Vector();
  Vector out = Only(1);
  for (const Matcher& matcher : call.expr.operands[0].matchers) {
    const bool fixed =
        !matcher.negated && !matcher.pattern && !out[0].labels.contains(matcher.name);
    SetLabel(matcher.name, fixed ? matcher.value : "", &out[0].labels);
  }
  return out;
}

// `buckets`: for each upper bound, how many observations were at most that.
double QuantileOfBuckets(double quantile, std::map<double, double> buckets) {
  if (!(quantile >= 0 && quantile <= 1)) return quantile * kInfinity;
  double total = 0;
  for (auto& [bound, count] : buckets) total = count = std::max(total, count);
  if (buckets.size() < 2 || !buckets.contains(kInfinity) || total == 0) return kNaN;
  const double rank = quantile * total;
  double lower = std::min(0.0, buckets.begin()->first), below = 0;
  for (const auto& [bound, count] : buckets) {
    if (bound == kInfinity) break;
    if (count >= rank) return lower + (bound - lower) * ((rank - below) / (count - below));
    lower = bound;
    below = count;
  }
  return lower;
}

StatusOr<Vector> HistogramQuantile(Call& call) {
  const Grouping histogram{.all_but = true, .names = {"le"}};
  std::map<Labels, std::map<double, double>> histograms;
  for (const Sample& sample : call.samples) {
    double bound = 0;
    if (absl::SimpleAtod(Absl(ValueOf(sample.labels, "le")), &bound) && !std::isnan(bound))
      histograms[histogram.KeyOf(sample.labels)][bound] += sample.value;
  }
  Vector out;
  for (auto& [labels, buckets] : histograms)
    out.push_back({labels, QuantileOfBuckets(call.numbers[0], std::move(buckets))});
  return out;
}

// Replaces $1, ${1}, $name and ${name} by what those groups matched, and $$ by $.
std::string WithGroups(re2::StringPiece text, const RE2& pattern,
                       const std::vector<re2::StringPiece>& groups) {
  static const LazyRE2 kReference = {R"((?s)(.*?)\$(?:(\w+)|\{(\w+)\}|\$))"};
  std::string out, before, bare, braced;
  while (out.size() <= kLabelBytesMax &&
         RE2::Consume(&text, *kReference, &before, &bare, &braced)) {
    const std::string name = bare + braced;
    StrAppend(&out, before, name.empty() ? "$" : "");
    size_t group = 0;
    if (!absl::SimpleAtoi(name, &group)) {
      const auto named = pattern.NamedCapturingGroups().find(name);
      group = named == pattern.NamedCapturingGroups().end() ? groups.size() : named->second;
    }
    if (group < groups.size()) out.append(groups[group].begin(), groups[group].end());
  }
  return out.append(text.begin(), text.end());
}

StatusOr<Vector> LabelReplace(Call& call) {
  const std::vector<Expr>& arguments = call.expr.operands;
  const std::string &to = arguments[1].text, &from = arguments[3].text;
  if (!IsLabelName(to))
    return InvalidArgument("label_replace: ", Quoted(to), " is not a label name");
  QR_ASSIGN_OR_RETURN(const auto pattern, CompilePattern(arguments[4].text));
  std::vector<re2::StringPiece> groups(pattern->NumberOfCapturingGroups() + 1);
  for (Sample& sample : call.samples) {
    const std::string source(ValueOf(sample.labels, from));
    if (!pattern->Match(source, 0, source.size(), RE2::ANCHOR_BOTH, groups.data(),
                        static_cast<int>(groups.size())))
      continue;
    const std::string value = WithGroups(arguments[2].text, *pattern, groups);
    if (value.size() > kLabelBytesMax)
      return ResourceExhausted("label_replace makes a value of more than ", kLabelBytesMax,
                               " bytes");
    SetLabel(to, value, &sample.labels);
  }
  return std::move(call.samples);
}

constexpr Function kFunctions[] = {
    {"abs", "v", EachSample<Abs>},
    {"absent", "v", Absent},
    {"absent_over_time", "r", Absent},
    {"avg_over_time", "r", EachSeries<OverTime<Mean>>},
    {"ceil", "v", EachSample<Ceil>},
    {"changes", "r", EachSeries<CountSteps<std::not_equal_to<>>>},
    {"clamp", "vss", Clamp},
    {"clamp_max", "vs", EachSample<AtMost>},
    {"clamp_min", "vs", EachSample<AtLeast>},
    {"count_over_time", "r", EachSeries<OverTime<Count>>},
    {"day_of_week", "V", EachSample<DayOfWeek>},
    {"delta", "r", EachSeries<Change<false>>},
    {"deriv", "r", EachSeries<Line>},
    {"floor", "v", EachSample<Floor>},
    {"histogram_quantile", "sv", HistogramQuantile},
    {"hour", "V", EachSample<Hour>},
    {"idelta", "r", EachSeries<LastStep<false>>},
    {"increase", "r", EachSeries<Change<true>>},
    {"irate", "r", EachSeries<LastStep<true>>},
    {"label_replace", "vtttt", LabelReplace},
    {"last_over_time", "r", EachSeries<OverTime<Last>, /*kKeepsName=*/true>},
    {"max_over_time", "r", EachSeries<OverTime<Max>>},
    {"min_over_time", "r", EachSeries<OverTime<Min>>},
    {"minute", "V", EachSample<Minute>},
    {"predict_linear", "rs", EachSeries<Line>},
    {"present_over_time", "r", EachSeries<OverTime<One>>},
    {"quantile_over_time", "sr", EachSeries<OverTime<Quantile>>},
    {"rate", "r", EachSeries<Rate>},
    {"resets", "r", EachSeries<CountSteps<std::less<>>>},
    {"round", "vS", EachSample<Round>},
    {"scalar", "v", ToScalar, Type::kScalar},
    {"sqrt", "v", EachSample<Root>},
    {"stddev_over_time", "r", EachSeries<OverTime<Deviation>>},
    {"stdvar_over_time", "r", EachSeries<OverTime<Variance>>},
    {"sum_over_time", "r", EachSeries<OverTime<Sum>>},
    {"time", "", Now, Type::kScalar},
    {"vector", "s", ToVector},
};

}  // namespace

const Function* FindFunction(std::string_view name) {
  for (const Function& function : kFunctions) {
    if (function.name == name) return &function;
  }
  return nullptr;
}

std::string FunctionNames() {
  std::string names;
  for (const Function& function : kFunctions)
    StrAppend(&names, names.empty() ? "" : ", ", function.name);
  return names;
}

}  // namespace quadraft::promql
