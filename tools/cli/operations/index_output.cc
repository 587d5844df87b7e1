#include "tools/cli/operations/index_output.h"

#include <algorithm>
#include <iostream>
#include <sstream>
#include <vector>

#include "core/rdf/known_prefixes.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/common/table.h"

namespace quadraft::cli {
namespace {

std::string IndexPercentText(const nlohmann::json& object) {
  const double progress = std::min(RealAt(object, "progress", -1), 1.0);
  return progress < 0 || object.contains("unused") ? "-"
                                                   : StrCat(static_cast<int>(progress * 100), " %");
}

std::string IndexPredicatesText(const nlohmann::json& index) {
  std::string text;
  for (const nlohmann::json& predicate : ArrayAt(index, "predicates")) {
    const std::string iri = predicate.is_string() ? predicate.get<std::string>() : "";
    const size_t local = iri.find_last_of("#/") + 1;
    const std::string_view prefix = rdf::KnownPrefix(iri.substr(0, local));
    StrAppend(&text, text.empty() ? "" : " ",
              prefix.empty() ? StrCat("<", iri, ">") : StrCat(prefix, ":", iri.substr(local)));
  }
  return text.empty() ? "all" : text;
}

std::string IndexOptionsText(const nlohmann::json& index) {
  if (index.contains("unused")) return "unused in a classic cluster";
  if (index.contains("dimensions"))
    return StrCat(TextAt(index, "dimensions"), " dimensions, ", TextAt(index, "metric"));
  if (!index.contains("analyzer")) return TextAt(index, "relations") == "true" ? "relations" : "-";
  std::ostringstream length;
  length.precision(4);
  length << RealAt(index, "mean_length", -1);
  return StrCat(TextAt(index, "analyzer"),
                TextAt(index, "fold_accents") == "true" ? ", folds accents" : "", ", mean length ",
                length.str());
}

}  // namespace

bool IsIndexBuilt(const nlohmann::json& object) { return RealAt(object, "progress", -1) >= 1; }

bool IsKeyIndexInProgress(const nlohmann::json& index) {
  return TextAt(index, "kind") == "key" && index.contains("progress") && !IsIndexBuilt(index);
}

std::string IndexProgressText(const nlohmann::json& index) {
  if (IsKeyIndexInProgress(index))
    return StrCat("building ", TextAt(index, "name"), ", ", IndexPercentText(index), "\n");
  std::string text;
  for (const nlohmann::json& node : ArrayAt(index, "nodes")) {
    if (IsIndexBuilt(node)) continue;
    StrAppend(&text, "node ", TextAt(node, "node"), ": building ", TextAt(index, "name"), ", ",
              IndexPercentText(node),
              node.contains("problem") ? "; it waits: " + TextAt(node, "problem") : "", "\n");
  }
  return text;
}

void ReportSilentIndexNodes(const nlohmann::json& page, std::string_view consequence) {
  for (const nlohmann::json& node : ArrayAt(page, "unknown")) {
    std::cerr << "quadraft: node " << TextAt(node, "node") << ": " << TextAt(node, "error") << "; "
              << consequence << "\n";
  }
}

void PrintIndexes(const nlohmann::json& list) {
  std::vector<std::vector<std::string>> rows = {
      {"NAME", "KIND", "BUILT", "SIZE", "OPTIONS", "PREDICATES"}};
  for (const nlohmann::json& index : list) {
    rows.push_back({TextAt(index, "name"), TextAt(index, "kind"), IndexPercentText(index),
                    index.contains("bytes") ? SizeText(NumberAt(index, "bytes")) : "-",
                    IndexOptionsText(index), IndexPredicatesText(index)});
  }
  PrintTable(std::cout, rows);
  for (const nlohmann::json& index : list) {
    std::cerr << IndexProgressText(index);
    if (!index.contains("older_analyzer")) continue;
    std::cerr << "quadraft: the index " << TextAt(index, "name")
              << " has the analyzer of an earlier release, which does not normalize spelling; drop "
                 "it and create it again once the upgrade is finalized\n";
  }
  const auto surveyed = std::find_if(list.begin(), list.end(), [](const nlohmann::json& index) {
    return index.contains("unknown");
  });
  if (surveyed != list.end()) ReportSilentIndexNodes(*surveyed, "the figures leave it out");
}

void PrintIndexVerification(const nlohmann::json& page) {
  std::vector<std::vector<std::string>> rows = {{"NODE", "COMPARED", "DAMAGED", "ROWS LEFT OUT"}};
  uint64_t damaged = 0, unchecked = 0;
  for (const nlohmann::json& node : ArrayAt(page, "nodes")) {
    damaged += NumberAt(node, "damaged");
    unchecked += NumberAt(node, "unchecked_rows");
    rows.push_back({TextAt(node, "node"), TextAt(node, "companions"), TextAt(node, "damaged"),
                    TextAt(node, "unchecked_rows")});
  }
  PrintTable(std::cout, rows);
  for (const nlohmann::json& node : ArrayAt(page, "nodes")) {
    if (node.contains("stale_entries")) {
      std::cerr << "quadraft: " << TextAt(node, "stale_entries")
                << " entries have outlived their quads; they change no answer, and a new build "
                   "removes them\n";
    }
    for (const nlohmann::json& problem : ArrayAt(node, "problems")) {
      if (!problem.is_string()) continue;
      std::cerr << "quadraft: node " << TextAt(node, "node") << ": " << problem.get<std::string>()
                << "\n";
    }
  }
  ReportSilentIndexNodes(page, "its part was not verified");
  if (damaged > 0)
    std::cerr << "quadraft: the nodes have dropped the damaged parts, and are rebuilding them\n";
  if (TextAt(page, "sound") != "true") return;
  std::cout << "The index " << TextAt(page, "name") << " agrees with the data"
            << (unchecked > 0 ? ", apart from rows that are still being indexed or merged" : "")
            << ".\n";
}

}  // namespace quadraft::cli
