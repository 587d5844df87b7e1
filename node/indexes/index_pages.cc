#include "node/indexes/index_pages.h"

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "node/indexes/index_request.h"

namespace quadraft::node {
namespace {

using IndexPage = nlohmann::ordered_json;

// Progress is shown in so many steps.
constexpr double kIndexProgressSteps = 10'000;

std::string IndexPageText(const IndexPage& page) {
  return page.dump(-1, ' ', false, IndexPage::error_handler_t::replace);
}

IndexPage UnknownIndexNodes(const IndexReplies& replies) {
  IndexPage unknown = IndexPage::array();
  for (const auto& [node, reply] : replies) {
    if (!reply.ok())
      unknown.push_back({{"node", node.value()}, {"error", Message(reply.status())}});
  }
  return unknown;
}

proto::IndexFigures FiguresOfIndex(const proto::IndexesReply& reply, uint64_t number) {
  for (const proto::IndexFigures& figures : reply.figures()) {
    if (figures.number() == number) return figures;
  }
  // The node has not applied the definition yet, so it must not count as done.
  proto::IndexFigures none;
  none.set_rows(1);
  return none;
}

void AddIndexFigures(uint64_t number, const IndexReplies& replies, IndexPage* page) {
  proto::IndexFigures total;
  IndexPage nodes = IndexPage::array();
  for (const auto& [node, reply] : replies) {
    if (!reply.ok()) continue;
    const proto::IndexFigures figures = FiguresOfIndex(*reply, number);
    total.set_rows(total.rows() + figures.rows());
    total.set_indexed_rows(total.indexed_rows() + figures.indexed_rows());
    total.set_bytes(total.bytes() + figures.bytes());
    IndexPage row = {
        {"node", node.value()}, {"progress", IndexProgress(figures)}, {"bytes", figures.bytes()}};
    if (!figures.problem().empty()) row["problem"] = figures.problem();
    nodes.push_back(std::move(row));
  }
  (*page)["progress"] = IndexProgress(total);
  (*page)["bytes"] = total.bytes();
  (*page)["nodes"] = std::move(nodes);
  (*page)["unknown"] = UnknownIndexNodes(replies);
}

std::string IndexedPredicatesText(const search::IndexDefinition& definition) {
  const size_t count = definition.predicates.size();
  if (count == 0) return "all predicates";
  return count == 1 ? StrCat("<", definition.predicates.front(), ">")
                    : StrCat(count, " predicates");
}

}  // namespace

double IndexProgress(const proto::IndexFigures& figures) {
  if (figures.indexed_rows() >= figures.rows()) return 1;
  const double share =
      static_cast<double>(figures.indexed_rows()) / static_cast<double>(figures.rows());
  return std::min(std::floor(share * kIndexProgressSteps), kIndexProgressSteps - 1) /
         kIndexProgressSteps;
}

std::string IndexListJson(std::span<const StoredIndex> indexes, const IndexReplies* figures) {
  return IndexListJsonWithKeys(indexes, figures, nullptr);
}

std::string IndexListJsonWithKeys(
    std::span<const StoredIndex> indexes, const IndexReplies* figures,
    const std::function<std::optional<double>(uint64_t number)>& key_progress) {
  IndexPage list = IndexPage::array();
  for (const StoredIndex& index : indexes) {
    IndexPage page = IndexDefinitionJson(index.definition);
    if (index.definition.HasVersionedAnalyzer() &&
        index.definition.analyzer_version < search::kAnalyzerVersion) {
      page["older_analyzer"] = true;
    }
    if (index.definition.kind != search::IndexKind::kKey) {
      if (figures != nullptr) AddIndexFigures(index.number, *figures, &page);
    } else if (key_progress) {
      const std::optional<double> progress = key_progress(index.number);
      page["progress"] = progress.value_or(1);
      if (!progress) page["unused"] = true;
    }
    list.push_back(std::move(page));
  }
  return IndexPageText(list);
}

std::string IndexChangeJson(const search::IndexDefinition& definition,
                            const IndexReplies& followed) {
  IndexPage page = IndexDefinitionJson(definition);
  page["unknown"] = UnknownIndexNodes(followed);
  return IndexPageText(page);
}

std::string IndexDropJson(std::string_view name, const IndexReplies& followed) {
  return IndexPageText({{"name", name}, {"unknown", UnknownIndexNodes(followed)}});
}

std::string IndexVerificationJson(std::string_view name, const IndexReplies& verified) {
  IndexPage nodes = IndexPage::array();
  bool sound = true;
  for (const auto& [node, reply] : verified) {
    sound = sound && reply.ok();
    if (!reply.ok()) continue;
    const proto::IndexVerification& found = reply->verification();
    sound = sound && !found.running() && found.damaged() == 0 && found.problems().empty();
    const std::vector<std::string> problems(found.problems().begin(), found.problems().end());
    nodes.push_back({{"node", node.value()},
                     {"companions", found.companions()},
                     {"damaged", found.damaged()},
                     {"unchecked_rows", found.unchecked_rows()},
                     {"problems", problems}});
    if (found.stale_entries() > 0) nodes.back()["stale_entries"] = found.stale_entries();
  }
  return IndexPageText({{"name", name},
                        {"sound", sound},
                        {"nodes", std::move(nodes)},
                        {"unknown", UnknownIndexNodes(verified)}});
}

DryRunReport DryRunOfIndexCreation(const search::IndexDefinition& definition, bool exists) {
  if (exists)
    return {.effects = {StrCat("Nothing changes, because ", definition.name, " exists already.")}};
  DryRunReport run;
  if (definition.kind == search::IndexKind::kKey) {
    const std::string predicates = IndexedPredicatesText(definition);
    run.effects.push_back(StrCat("An elastic cluster builds the key index ", definition.name,
                                 " in the background. A look-up of an object of ", predicates,
                                 " then asks only the shards that have it."));
    run.warnings.push_back(StrCat("Each update that writes ", predicates,
                                  " becomes a transaction with a further shard."));
    return run;
  }
  run.effects.push_back(StrCat("Searches of ", IndexedPredicatesText(definition), " follow the ",
                               NameOf(definition.kind), " index ", definition.name, " at once."));
  run.effects.emplace_back("Each node builds the index of its data in the background.");
  if (definition.predicates.empty()) {
    run.warnings.push_back(StrCat("No other ", NameOf(definition.kind),
                                  " index can be created beside one that covers all predicates."));
  }
  return run;
}

DryRunReport DryRunOfIndexDrop(std::string_view name, const search::IndexDefinition* dropped) {
  DryRunReport run;
  run.effects.push_back(StrCat("Each node deletes the index ", name, ". No quad is deleted."));
  if (dropped == nullptr) return run;
  if (dropped->kind == search::IndexKind::kKey) {
    run.warnings.push_back(StrCat("A look-up of an object of ", IndexedPredicatesText(*dropped),
                                  " then asks all shards, and has the same answer."));
    return run;
  }
  run.warnings.push_back(StrCat("Searches of ", IndexedPredicatesText(*dropped),
                                " then scan the data and use the default options, so they are "
                                "slower and may have other answers."));
  return run;
}

}  // namespace quadraft::node
