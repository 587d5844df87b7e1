#include "sparql/protocol/parameters.h"

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/edit_distance.h"

namespace quadraft::sparql {
namespace {

constexpr uint8_t kQuery = static_cast<uint8_t>(RequestKind::kQuery);
constexpr uint8_t kUpdate = static_cast<uint8_t>(RequestKind::kUpdate);
constexpr uint8_t kGraphRead = static_cast<uint8_t>(RequestKind::kGraphRead);
constexpr uint8_t kGraphWrite = static_cast<uint8_t>(RequestKind::kGraphWrite);
constexpr uint8_t kGraphs = kGraphRead | kGraphWrite, kAll = kQuery | kUpdate | kGraphs;

struct Row {
  std::string_view name;
  uint8_t kinds;  // Of requests that take it.
  // The list in the error message keeps its released text. An unlisted name is still suggested.
  bool listed = true;
};
constexpr Row kParameters[] = {
    {"query", kQuery},
    {"update", kUpdate},
    // Both pairs are known to both kinds: the decoder says which one belongs to which.
    {"default-graph-uri", kQuery | kUpdate},
    {"named-graph-uri", kQuery | kUpdate},
    {"using-graph-uri", kQuery | kUpdate},
    {"using-named-graph-uri", kQuery | kUpdate},
    {"explain", kQuery | kGraphRead},
    {"estimate", kQuery},
    {"union-default-graph", kQuery | kGraphRead},
    {"dry-run", kUpdate},
    {.name = "in-batches", .kinds = kUpdate, .listed = false},
    {"entailment", kQuery | kUpdate},
    {"infer", kQuery | kUpdate},
    {"strict", kQuery | kUpdate},
    {"graph", kGraphs},
    {"default", kGraphs},
    {"all", kGraphs},
    {"blank-scope", kGraphWrite},
    {.name = "strict", .kinds = kGraphWrite, .listed = false},
    {"timeout", kAll},
    {"consistency", kAll},
    {"max-staleness", kAll},
    {"at", kQuery | kGraphRead},
    {"after", kQuery | kGraphRead},
};

// They speak of the form of the answer or of caches, and clients send them with every request
// (SPARQLWrapper the last three, jQuery the first): no write does more for want of them.
constexpr std::string_view kHarmless[] = {"_", "format", "output", "results"};

// What other stores call a graph.
constexpr std::string_view kNamesOfGraphs[] = {"context", "c", "graph-uri", "named-graph-uri",
                                               "default-graph-uri"};

// "Default_Graph_URI" -> "default-graph-uri".
std::string Folded(std::string_view name) {
  std::string out(name);
  for (char& c : out) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    if (c == '_') c = '-';
  }
  return out;
}

// Names that are longer than all that there are by so much resemble none.
constexpr size_t kNameBytesMax = 40;

// The parameter of such requests that `name` was probably meant to be; empty: none is near.
std::string_view Nearest(uint8_t kind, std::string_view name) {
  if (name.size() > kNameBytesMax) return {};
  const std::string folded = Folded(name);
  if ((kind & kGraphs) != 0 && std::find(std::begin(kNamesOfGraphs), std::end(kNamesOfGraphs),
                                         folded) != std::end(kNamesOfGraphs)) {
    return "graph";
  }
  std::string_view nearest;
  // Two letters that changed places are two changes.
  size_t least = (folded.size() < 4 ? 1 : std::max<size_t>(2, folded.size() / 3)) + 1;
  for (const Row& row : kParameters) {
    if ((row.kinds & kind) == 0) continue;
    const size_t distance = EditDistance(folded, row.name);
    if (distance >= least) continue;
    least = distance;
    nearest = row.name;
  }
  return nearest;
}

std::string NamesFor(uint8_t kind) {
  std::string names;
  for (const Row& row : kParameters) {
    if (row.listed && (row.kinds & kind) != 0)
      StrAppend(&names, names.empty() ? "" : ", ", row.name);
  }
  return names;
}

}  // namespace

Status CheckParameter(RequestKind kind, std::string_view name) {
  const auto bit = static_cast<uint8_t>(kind);
  for (const Row& row : kParameters) {
    if (row.name == name && (row.kinds & bit) != 0) return OkStatus();
  }
  if (std::find(std::begin(kHarmless), std::end(kHarmless), name) != std::end(kHarmless)) {
    return OkStatus();
  }
  const std::string_view nearest = Nearest(bit, name);
  const bool writes = kind == RequestKind::kUpdate || kind == RequestKind::kGraphWrite;
  if (!writes && (nearest.empty() || Folded(name) != nearest)) return OkStatus();
  return InvalidArgument(writes ? "nothing was done: " : "",
                         "a request like this has no parameter '", name, "'",
                         nearest.empty() ? StrCat("; it takes ", NamesFor(bit))
                                         : StrCat("; did you mean '", nearest, "'?"));
}

StatusOr<bool> DecodeBracketedBlanks(std::string_view value) {
  if (value == "plain" || value == "bracketed") return value == "bracketed";
  return InvalidArgument("the parameter blank-nodes is '", value,
                         "', expected plain for _:label, or bracketed for <_:label>");
}

}  // namespace quadraft::sparql
