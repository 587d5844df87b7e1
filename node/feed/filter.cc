#include "node/feed/filter.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/proto/feed.pb.h"
#include "core/rdf/internal_graph.h"
#include "core/rdf/portable_labels.h"
#include "core/rdf/syntax.h"
#include "node/auth/readable_graphs.h"
#include "node/base/json_text.h"
#include "node/feature/filter_term.h"

namespace quadraft::node {
namespace {

constexpr std::array<std::string_view, 4> kFilterNames = {"subj", "pred", "obj", "graph"};
constexpr std::array kFilterQuadFields = {&rdf::Quad::subject, &rdf::Quad::predicate,
                                          &rdf::Quad::object, &rdf::Quad::graph};
constexpr std::array kFilterPatternFields = {&txn::ReadPattern::subject,
                                             &txn::ReadPattern::predicate,
                                             &txn::ReadPattern::object, &txn::ReadPattern::graph};

StatusOr<rdf::Term> ParseFilterValue(std::string_view name, std::string_view text) {
  if (name == "graph" && text == "default") return rdf::Term::DefaultGraph();
  QR_ASSIGN_OR_RETURN(rdf::Term term, DecodeFilterTerm(name, text));
  if (name == "obj" || term.is_iri() || (name != "pred" && term.is_blank())) return term;
  return InvalidArgument("no quad can have that term as its ", name, "; expected an IRI",
                         name == "pred" ? "" : " or a blank node");
}

}  // namespace

bool FeedFilter::IsParameter(std::string_view name) {
  return name == "default" || std::ranges::find(kFilterNames, name) != kFilterNames.end();
}

Status FeedFilter::Add(std::string_view name, std::string_view text) {
  if (name == "default") {
    if (!text.empty() && text != "true")
      return InvalidArgument("the parameter default takes no value");
    return Add("graph", "default");
  }
  size_t count = 0, bytes = text.size();
  for (const std::vector<Value>& values : values_) {
    count += values.size();
    for (const Value& value : values) bytes += value.term ? rdf::EncodeTerm(*value.term).size() : 0;
  }
  if (count == kValuesMax || bytes > kValueBytesMax) {
    return InvalidArgument("a filter has at most ", kValuesMax, " values of ", kValueBytesMax,
                           " bytes together; use a wider filter, or several feeds");
  }
  QR_ASSIGN_OR_RETURN(rdf::Term term, ParseFilterValue(name, text));
  std::vector<Value>& values =
      values_.at(static_cast<size_t>(std::ranges::find(kFilterNames, name) - kFilterNames.begin()));
  const Hash128 digest = rdf::TermFingerprint(term);
  const auto place = std::ranges::lower_bound(values, digest, {}, &Value::digest);
  if (place == values.end() || place->digest != digest)
    values.insert(place, Value{std::move(term), digest});
  return OkStatus();
}

bool FeedFilter::empty() const {
  return std::ranges::all_of(values_, [](const auto& values) { return values.empty(); });
}

bool FeedFilter::Matches(const rdf::Quad& quad) const {
  for (size_t i = 0; i < values_.size(); ++i) {
    const rdf::Term& term = quad.*kFilterQuadFields[i];
    const auto equals = [&term](const Value& value) {
      return value.term ? *value.term == term : value.digest == rdf::TermFingerprint(term);
    };
    if (!values_[i].empty() && std::ranges::none_of(values_[i], equals)) return false;
  }
  return !rdf::IsInternalGraph(quad.graph);
}

std::vector<txn::ReadPattern> FeedFilter::Patterns() const {
  std::vector<txn::ReadPattern> patterns(1);
  for (size_t i = 0; i < values_.size(); ++i) {
    const std::vector<Value>& values = values_[i];
    const bool redacted = std::ranges::any_of(values, [](const Value& one) { return !one.term; });
    if (values.empty() || redacted || patterns.size() * values.size() > kPatternsMax) continue;
    for (const txn::ReadPattern& wider : std::exchange(patterns, {})) {
      for (const Value& value : values)
        patterns.emplace_back(wider).*kFilterPatternFields[i] = value.term;
    }
  }
  return patterns;
}

uint64_t FeedFilter::Hash() const {
  std::string bytes;
  for (const std::vector<Value>& values : values_) {
    PutVarint(&bytes, values.size());
    for (const Value& value : values) bytes += value.digest.ToHex();
  }
  return Fingerprint64(bytes);
}

std::string FeedFilter::Json() const {
  node::Json object = node::Json::object();
  for (size_t i = 0; i < values_.size(); ++i) {
    for (const Value& value : values_[i]) {
      node::Json& listed = object[std::string(kFilterNames[i])].emplace_back();
      if (!value.term) continue;
      rdf::Term shown = *value.term;
      rdf::MakeLabelsPortable(&shown);
      std::string text = shown.is_default_graph() ? "default" : "";
      rdf::AppendNTerm(&text, shown);
      listed = text;
    }
  }
  return JsonText(object);
}

std::vector<txn::ReadPattern> FeedFilter::ValuePatterns() const {
  std::vector<txn::ReadPattern> patterns;
  for (size_t i = 0; i < values_.size(); ++i) {
    for (const Value& value : values_[i]) {
      if (value.term && !value.term->is_default_graph())
        patterns.emplace_back().*kFilterPatternFields[i] = value.term;
    }
  }
  return patterns;
}

void FeedFilter::Redact(const txn::ReadPattern& value) {
  for (size_t i = 0; i < values_.size(); ++i) {
    for (Value& own : values_[i]) {
      if (own.term == value.*kFilterPatternFields[i]) own.term.reset();
    }
  }
}

void FeedFilter::Encode(proto::NamedFeed* feed) const {
  feed->clear_filter();
  for (size_t i = 0; i < values_.size(); ++i) {
    for (const Value& value : values_[i]) {
      proto::FeedFilterTerm& stored = *feed->add_filter();
      stored.set_position(static_cast<uint32_t>(i));
      if (value.term) stored.set_term(rdf::EncodeTerm(*value.term));
      stored.set_digest_high(value.digest.high);
      stored.set_digest_low(value.digest.low);
    }
  }
}

StatusOr<FeedFilter> FeedFilter::Decode(const proto::NamedFeed& feed) {
  FeedFilter filter;
  for (const proto::FeedFilterTerm& stored : feed.filter()) {
    if (stored.position() >= filter.values_.size()) return DataLoss("a filter is malformed");
    Value& value = filter.values_[stored.position()].emplace_back();
    value.digest = {stored.digest_high(), stored.digest_low()};
    if (stored.term().empty()) continue;
    QR_ASSIGN_OR_RETURN(value.term, rdf::DecodeTerm(stored.term()));
  }
  return filter;
}

uint64_t ScopeOf(const FeedFilter& filter, const auth::Rights* rights) {
  const std::string grants = QR_MUTANT("new-right-without-reset") ? "" : ReadGrantsText(rights);
  if (filter.empty() && grants.empty()) return 0;
  return std::max<uint64_t>(Fingerprint64(grants, filter.Hash()), 1);
}

}  // namespace quadraft::node
