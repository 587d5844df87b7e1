#include "sparql/search/search_call.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/rdf/syntax.h"
#include "core/search/kinds.h"
#include "sparql/algebra/search_vocabulary.h"
#include "sparql/functions/value.h"

namespace quadraft::sparql {
namespace {

using TermSpan = std::span<const rdf::Term>;

constexpr size_t kQuotedTermBytesMax = 80;
constexpr double kSearchLimitMax = 1e18;

std::string Quoted(const rdf::Term& term) {
  if (term.value.size() > kQuotedTermBytesMax) return "a long term";
  std::string text;
  rdf::AppendNTerm(&text, term);
  return text;
}

// Removes the IRIs from the front of the arguments, and returns them behind the pattern's own.
std::vector<rdf::Term> TakePredicates(const SearchPattern& pattern, TermSpan* arguments) {
  std::vector<rdf::Term> predicates = pattern.predicates;
  for (; !arguments->empty() && arguments->front().is_iri(); *arguments = arguments->subspan(1))
    predicates.push_back(arguments->front());
  return predicates;
}

// A search that names no predicate takes those of the oldest index. A spatial one stands for a
// triple with a variable predicate, and so must read all.
std::vector<PredicateGroup> GroupsOf(const SearchPattern& pattern,
                                     std::vector<rdf::Term> predicates) {
  const search::IndexKind kind = IndexKindOf(pattern);
  if (predicates.empty()) {
    PredicateGroup all{pattern.indexes.Oldest(kind)};
    if (all.index == nullptr) return {all};
    if (kind == search::IndexKind::kGeo && !all.index->predicates.empty())
      return {PredicateGroup()};
    for (const std::string& iri : all.index->predicates)
      all.predicates.push_back(rdf::Term::Iri(iri));
    return {std::move(all)};
  }
  std::ranges::sort(predicates, {}, &rdf::Term::value);
  predicates.erase(std::ranges::unique(predicates).begin(), predicates.end());
  std::vector<PredicateGroup> groups;
  for (rdf::Term& predicate : predicates) {
    const search::IndexDefinition* const index = pattern.indexes.Covering(kind, predicate.value);
    auto group = std::ranges::find(groups, index, &PredicateGroup::index);
    if (group == groups.end()) group = groups.insert(group, {index});
    group->predicates.push_back(std::move(predicate));
  }
  return groups;
}

// As in Jena, a limit that is not positive means that there is none.
std::optional<uint64_t> LimitOf(const Value& number) {
  const double limit = number.AsDouble();
  if (limit <= 0 || limit >= kSearchLimitMax) return std::nullopt;
  return static_cast<uint64_t>(limit);
}

StatusOr<SearchCall> ParseTextCall(const SearchPattern& pattern, TermSpan arguments) {
  SearchCall call{.groups = GroupsOf(pattern, TakePredicates(pattern, &arguments)),
                  .analyzer_version = pattern.analyzer_version};
  const std::string_view name = NameOfSearch(pattern);
  if (arguments.empty() || !ValueFromTerm(arguments.front()).is_string()) {
    return InvalidArgument(name, " needs a query string",
                           arguments.empty() ? "" : StrCat(", but found ", Quoted(arguments[0])),
                           "; write the properties first, and then the words in quotes");
  }
  text::TextRequest request{.syntax = static_cast<text::TextSyntax>(pattern.syntax),
                            .query = arguments[0].value,
                            .language = std::string(rdf::TermView::Of(arguments[0]).LanguageTag())};
  for (const rdf::Term& argument : arguments.subspan(1)) {
    const Value value = ValueFromTerm(argument);
    const std::string_view option = argument.value;
    if (value.kind == ValueKind::kInteger) {
      call.limit = LimitOf(value);
    } else if (value.is_string() && option.starts_with("lang:")) {
      request.language = option.substr(option.find(':') + 1);
    } else if (value.is_string() && option.starts_with("highlight:")) {
      request.highlight = option.substr(option.find(':') + 1);
    } else if (!value.is_string() || !option.empty()) {
      return InvalidArgument(name, " does not know the argument ", Quoted(argument),
                             " behind its query string; it takes a limit, \"lang:TAG\" and "
                             "\"highlight:\" there");
    }
  }
  call.request = std::move(request);
  return call;
}

StatusOr<SearchCall> ParseNearestCall(const SearchPattern& pattern, TermSpan arguments) {
  SearchCall call{.groups = GroupsOf(pattern, TakePredicates(pattern, &arguments))};
  if (arguments.empty() || (arguments[0].datatype != vectors::kVectorDatatype &&
                            ValueFromTerm(arguments[0]).kind != ValueKind::kString)) {
    return InvalidArgument("qr:nearest needs a vector such as \"[0.1,0.2]\"^^qr:vector",
                           arguments.empty() ? "" : StrCat(", but found ", Quoted(arguments[0])),
                           "; write the properties first, then the vector, and then the limit");
  }
  const auto metric_of = [](const PredicateGroup& group) {
    return group.index == nullptr ? search::Metric::kCosine : group.index->metric;
  };
  vectors::VectorRequest request{.vector = arguments[0].value, .metric = metric_of(call.groups[0])};
  if (std::ranges::count(call.groups, request.metric, metric_of) != std::ssize(call.groups)) {
    return InvalidArgument(
        "the properties of qr:nearest have different metrics, so their scores "
        "cannot be compared; search them one by one");
  }
  for (const rdf::Term& argument : arguments.subspan(1)) {
    const Value value = ValueFromTerm(argument);
    const std::string_view option = argument.value;
    const bool probes =
        value.is_string() && option.starts_with("probes:") &&
        absl::SimpleAtoi(Absl(option.substr(option.find(':') + 1)), &request.probes) &&
        request.probes > 0;
    if (value.kind == ValueKind::kInteger) {
      call.limit = LimitOf(value);
    } else if (!probes && (!value.is_string() || !option.empty())) {
      return InvalidArgument("qr:nearest does not know the argument ", Quoted(argument),
                             " behind its vector; it takes a limit and \"probes:N\" with N of at "
                             "least 1 there");
    }
  }
  call.request = std::move(request);
  return call;
}

std::optional<SearchCall> ParseExpressionCall(const SearchPattern& pattern, TermSpan arguments) {
  if (arguments.empty()) return std::nullopt;
  SearchCall call{.groups = GroupsOf(pattern, pattern.predicates)};
  if (pattern.kind == SearchKind::kRank) call.limit = pattern.rows;
  if (const std::optional<search::Metric> metric = MetricOfFunction(pattern.function)) {
    if (arguments[0].datatype != vectors::kVectorDatatype) return std::nullopt;
    call.request = vectors::VectorRequest{
        .vector = arguments[0].value, .metric = *metric, .reports_errors = true};
    return call;
  }
  geo::GeoRequest request{.indexed_first = pattern.indexed_first, .other = arguments[0]};
  arguments = arguments.subspan(1);
  using enum geo::GeoRequest::Kind;
  const bool of_latitudes = pattern.function == kLatitudesNear;
  const bool of_coordinates = of_latitudes || pattern.function == kLongitudesNear;
  if (pattern.kind == SearchKind::kRank) {
    request.kind = kNearest;
  } else if (of_coordinates || IsDistanceFunction(pattern.function)) {
    const Value radius = arguments.empty() ? Value() : ValueFromTerm(arguments[0]);
    if (!radius.is_numeric() || std::isnan(radius.AsDouble())) return std::nullopt;
    request.kind = !of_coordinates ? kWithinDistance : of_latitudes ? kLatitudes : kLongitudes;
    request.radius = radius.AsDouble();
    request.inclusive = pattern.inclusive;
    arguments = arguments.subspan(1);
  } else {
    request.function = pattern.function;
  }
  if (!arguments.empty()) request.unit = arguments[0];
  call.request = std::move(request);
  return call;
}

}  // namespace

std::shared_ptr<const search::Indexer> SearchCall::NewIndexer(const PredicateGroup& group) const {
  if (group.index != nullptr) return search::NewIndexer(*group.index);
  if (std::holds_alternative<vectors::VectorRequest>(request)) return nullptr;
  const bool is_text = std::holds_alternative<text::TextRequest>(request);
  return search::NewIndexer({.kind = is_text ? search::IndexKind::kText : search::IndexKind::kGeo,
                             .analyzer_version = analyzer_version});
}

bool SearchCall::is_approximate() const {
  const auto* const nearest = std::get_if<vectors::VectorRequest>(&request);
  return nearest != nullptr && nearest->probes > 0;
}

StatusOr<std::unique_ptr<search::Search>> SearchCall::NewSearch(const search::Indexer* indexer,
                                                                bool exact) const {
  if (const auto* const words = std::get_if<text::TextRequest>(&request))
    return text::NewTextSearch(*indexer, *words);
  if (const auto* const place = std::get_if<geo::GeoRequest>(&request))
    return geo::NewGeoSearch(*indexer, *place);
  vectors::VectorRequest nearest = std::get<vectors::VectorRequest>(request);
  if (exact) nearest.probes = 0;
  return vectors::NewVectorSearch(indexer, nearest);
}

StatusOr<std::optional<SearchCall>> ParseCall(const SearchPattern& pattern, TermSpan arguments) {
  if (pattern.kind == SearchKind::kSpatial || pattern.kind == SearchKind::kRank)
    return ParseExpressionCall(pattern, arguments);
  QR_ASSIGN_OR_RETURN(SearchCall call, pattern.kind == SearchKind::kText
                                           ? ParseTextCall(pattern, arguments)
                                           : ParseNearestCall(pattern, arguments));
  return std::optional(std::move(call));
}

search::IndexKind IndexKindOf(const SearchPattern& pattern) {
  if (pattern.kind == SearchKind::kText) return search::IndexKind::kText;
  const bool vectors = pattern.kind == SearchKind::kNearest || MetricOfFunction(pattern.function);
  return vectors ? search::IndexKind::kVector : search::IndexKind::kGeo;
}

std::optional<search::Metric> MetricOfFunction(std::string_view iri) {
  if (!iri.starts_with(kOwnFunctions)) return std::nullopt;
  for (const auto metric :
       {search::Metric::kCosine, search::Metric::kDot, search::Metric::kEuclidean}) {
    if (iri.substr(kOwnFunctions.size()) == search::NameOf(metric)) return metric;
  }
  return std::nullopt;
}

bool IsDistanceFunction(std::string_view iri) {
  if (!iri.starts_with(kGeoFunctions)) return false;
  iri.remove_prefix(kGeoFunctions.size());
  return iri == "distance" || iri == "metricDistance";
}

std::string_view NameOfSearch(const SearchPattern& pattern) {
  if (pattern.kind == SearchKind::kNearest) return "qr:nearest";
  if (pattern.kind != SearchKind::kText) return "a search";
  const auto syntax = static_cast<text::TextSyntax>(pattern.syntax);
  if (syntax == text::TextSyntax::kLucene) return "text:query";
  return syntax == text::TextSyntax::kVirtuoso ? "bif:contains" : "bds:search";
}

}  // namespace quadraft::sparql
