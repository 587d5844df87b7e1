#include "sparql/protocol/negotiate.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "sparql/protocol/errors.h"

namespace quadraft::sparql {
namespace {

struct Offer {
  std::string_view media_type;
  ResultFormat format;
};
constexpr Offer kTableOffers[] = {
    {"application/sparql-results+json", ResultFormat::kJson},
    {"application/json", ResultFormat::kJson},
    {"application/sparql-results+xml", ResultFormat::kXml},
    {"application/xml", ResultFormat::kXml},
    {"text/csv", ResultFormat::kCsv},
    {"text/tab-separated-values", ResultFormat::kTsv},
    // This must stay the last offer, because ASK lacks it.
    {"application/x-binary-rdf-results-table", ResultFormat::kBinaryTable},
};
constexpr Offer kTripleOffers[] = {
    {"text/turtle", ResultFormat::kTurtle},
    {"application/n-triples", ResultFormat::kNTriples},
    {"application/n-quads", ResultFormat::kNQuads},
    {"application/trig", ResultFormat::kTriG},
    {"application/rdf+xml", ResultFormat::kRdfXml},
    {"application/ld+json", ResultFormat::kJsonLd},
    {"text/plain", ResultFormat::kNTriples},
};
// Clients that do not know a query's form ask for a table's type with every query; a graph then comes as what those of them read that
// read any (rdflib knows RDF/XML alone).
constexpr Offer kTripleOffersForTables[] = {
    {"application/json", ResultFormat::kJsonLd},
    {"application/sparql-results+json", ResultFormat::kRdfXml},
    {"application/sparql-results+xml", ResultFormat::kRdfXml},
    {"application/xml", ResultFormat::kRdfXml},
};
constexpr Offer kQuadOffers[] = {
    {"application/n-quads", ResultFormat::kNQuads},
    {"application/trig", ResultFormat::kTriG},
    {"application/ld+json", ResultFormat::kJsonLd},
};

// The short names of formats, each with its media types for rows and for graphs. Most are Fuseki's.
constexpr std::pair<std::string_view, std::string_view> kOutputNames[] = {
    {"json", "application/sparql-results+json, application/ld+json"},
    {"xml", "application/sparql-results+xml, application/rdf+xml"},
    {"sparql", "application/sparql-results+xml"},
    {"csv", "text/csv"},
    {"tsv", "text/tab-separated-values"},
    {"text", "text/turtle"},
    {"ttl", "text/turtle"},
    {"turtle", "text/turtle"},
    {"nt", "application/n-triples"},
    {"n-triples", "application/n-triples"},
    {"nq", "application/n-quads"},
    {"n-quads", "application/n-quads"},
    {"trig", "application/trig"},
    {"rdf", "application/rdf+xml"},
    {"jsonld", "application/ld+json"},
    {"json-ld", "application/ld+json"},
};

std::string_view Trim(std::string_view text) {
  while (!text.empty() && (text.front() == ' ' || text.front() == '\t')) text.remove_prefix(1);
  while (!text.empty() && (text.back() == ' ' || text.back() == '\t')) text.remove_suffix(1);
  return text;
}

std::string Lower(std::string_view text) {
  std::string out(text);
  for (char& c : out) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return out;
}

// Where `separator` is first, but for those in quoted strings (RFC 9110, section 5.6.4).
size_t FindOutsideQuotes(std::string_view text, char separator) {
  if (text.find('"') == std::string_view::npos) return std::min(text.find(separator), text.size());
  bool quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (quoted && text[i] == '\\') {
      ++i;
    } else if (text[i] == '"') {
      quoted = !quoted;
    } else if (text[i] == separator && !quoted) {
      return i;
    }
  }
  return text.size();
}

// What a parameter stands for: "a\"b" in quotes is a"b.
std::string Unquoted(std::string_view value) {
  if (value.size() < 2 || value.front() != '"' || value.back() != '"') return std::string(value);
  value = value.substr(1, value.size() - 2);
  std::string out;
  for (size_t i = 0; i < value.size(); ++i) {
    if (value[i] == '\\' && i + 1 < value.size()) ++i;
    out += value[i];
  }
  return out;
}

// Cuts the part before `separator` off *rest and trims it.
std::string_view TakePart(std::string_view* rest, char separator) {
  const size_t end = FindOutsideQuotes(*rest, separator);
  const std::string_view part = rest->substr(0, end);
  rest->remove_prefix(std::min(end + 1, rest->size()));
  return Trim(part);
}

struct MediaRange {
  std::string type;  // "text/*"
  int thousandths;   // The weight q.
};

// "0.25" -> 250; what is not a weight counts as 1 (RFC 9110 would let us refuse; being lenient
// costs nothing).
int ParseWeight(const std::optional<std::string>& text) {
  if (!text.has_value() || text->empty() || ((*text)[0] != '0' && (*text)[0] != '1')) return 1000;
  int weight = ((*text)[0] - '0') * 1000;
  int unit = 100;
  for (size_t i = 2; i < text->size() && unit > 0 && (*text)[1] == '.'; ++i, unit /= 10) {
    if ((*text)[i] < '0' || (*text)[i] > '9') break;
    weight += ((*text)[i] - '0') * unit;
  }
  return std::min(weight, 1000);
}

std::vector<MediaRange> ParseAccept(std::string_view accept) {
  std::vector<MediaRange> ranges;
  while (!accept.empty() && ranges.size() < kMediaRangesMax) {
    const std::string_view range = TakePart(&accept, ',');
    if (range.empty()) continue;
    ranges.push_back({MediaTypeOf(range), ParseWeight(MediaTypeParameter(range, "q"))});
  }
  return ranges;
}

// How well the range names the type: 3 exactly, 2 by "type/*", 1 by "*/*", 0 not at all.
int Specificity(std::string_view range, std::string_view type) {
  if (range == type) return 3;
  if (range == "*/*" || range == "*") return 1;
  const size_t slash = type.find('/');
  return range.size() == slash + 2 && range.ends_with("/*") &&
                 range.substr(0, slash) == type.substr(0, slash)
             ? 2
             : 0;
}

int WeightOf(std::string_view type, const std::vector<MediaRange>& ranges) {
  int best = 0, weight = 0;
  for (const MediaRange& range : ranges) {
    const int specificity = Specificity(range.type, type);
    if (specificity <= best) continue;
    best = specificity;
    weight = range.thousandths;
  }
  return weight;
}

StatusOr<Agreed> Negotiate(std::span<const Offer> offers, std::string_view accept) {
  for (const Offer& offer : offers) {  // Programs mostly name exactly one type.
    if (offer.media_type == accept) return Agreed{offer.format, offer.media_type};
  }
  const std::vector<MediaRange> ranges = ParseAccept(accept);
  if (ranges.empty()) return Agreed{offers.front().format, offers.front().media_type};
  const Offer* best = nullptr;
  int best_weight = 0;
  for (const Offer& offer : offers) {
    const int weight = WeightOf(offer.media_type, ranges);
    if (weight <= best_weight) continue;
    best = &offer;
    best_weight = weight;
  }
  if (best != nullptr) return Agreed{best->format, best->media_type};
  std::string names;
  for (const Offer& offer : offers) StrAppend(&names, names.empty() ? "" : ", ", offer.media_type);
  return NotAcceptable(accept, names);
}

}  // namespace

StatusOr<Agreed> NegotiateFormat(QueryForm form, std::string_view accept) {
  const std::span<const Offer> tables = kTableOffers;
  if (form == QueryForm::kSelect) return Negotiate(tables, accept);
  if (form == QueryForm::kAsk) return Negotiate(tables.first(tables.size() - 1), accept);
  auto agreed = Negotiate(kTripleOffers, accept);
  if (agreed.ok()) return agreed;
  const auto instead = Negotiate(kTripleOffersForTables, accept);
  if (!instead.ok()) return agreed;
  return Agreed{instead->format, instead->format == ResultFormat::kJsonLd ? instead->media_type : "application/rdf+xml"};
}

StatusOr<Agreed> NegotiateOutput(std::string_view output, std::string_view accept,
                                 absl::FunctionRef<StatusOr<Agreed>(std::string_view)> negotiate) {
  StatusOr<Agreed> accepted = negotiate(accept);
  if (output.empty()) return accepted;
  StatusOr<Agreed> named = negotiate(output);
  // If both give the same format, the client gets the name for it that it accepts.
  const bool agree = named.ok() && accepted.ok() && named->format == accepted->format;
  return named.ok() && !agree ? named : accepted;
}

std::string TypesOfOutput(std::string_view value) {
  std::string type = MediaTypeOf(value);
  for (const auto& [name, types] : kOutputNames) {
    if (type == name) return std::string(types);
  }
  std::replace(type.begin(), type.end(), ' ', '+');  // Clients often leave the '+' unescaped.
  return type.find('/') == std::string::npos ? std::string() : type;
}

StatusOr<Agreed> NegotiateGraphFormat(bool whole_dataset, std::string_view accept) {
  return whole_dataset ? Negotiate(kQuadOffers, accept) : Negotiate(kTripleOffers, accept);
}

std::string MediaTypeOf(std::string_view content_type) {
  return Lower(TakePart(&content_type, ';'));
}

std::optional<std::string> MediaTypeParameter(std::string_view content_type, std::string_view lower_name) {
  TakePart(&content_type, ';');
  while (!content_type.empty()) {
    std::string_view field = TakePart(&content_type, ';');
    if (Lower(TakePart(&field, '=')) != lower_name) continue;
    return Unquoted(Trim(field));
  }
  return std::nullopt;
}

bool CharsetIsUtf8(std::string_view content_type) {
  const std::string charset = Lower(MediaTypeParameter(content_type, "charset").value_or("utf-8"));
  return charset == "utf-8" || charset == "utf8" || charset == "us-ascii";
}

}  // namespace quadraft::sparql
