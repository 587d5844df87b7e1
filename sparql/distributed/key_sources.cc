#include "sparql/distributed/key_sources.h"

#include <algorithm>
#include <limits>

namespace quadraft::sparql {
namespace {

// The costs are in bytes. A listed key also costs its shard a look-up in the dictionary and a seek,
// and so takes as many instructions as five cells. A filter costs the text of a term for each row.
constexpr double kCellCost = 12, kListedKeyCost = 60, kFilteredKeyCost = 1, kFilteredRowCost = 4;
constexpr double kFilteredKeysMax = 8e6;

// An unbound value is compatible with any other, so its column restricts nothing.
KeySources KeysOfTable(const Pattern& slot) {
  KeySources keys;
  // A table that is only planned has no class of its own here, and no step reads its keys.
  const auto* const table = dynamic_cast<const StageTable*>(slot.table.get());
  for (size_t column = 0; column < slot.value_variables.size(); ++column) {
    if (slot.table->IsAlwaysBound(column))
      keys[slot.value_variables[column]] = {{{table, column}}, slot.table->DistinctValues(column)};
  }
  return keys;
}

// A union has keys for a variable if all of its branches have.
KeySources KeysOfUnion(const Pattern& pattern) {
  KeySources all = KeysOfTables(*pattern.children.front());
  for (size_t i = 1; i < pattern.children.size(); ++i) {
    const KeySources branch = KeysOfTables(*pattern.children[i]);
    std::erase_if(all, [&branch](const auto& one) { return !branch.contains(one.first); });
    for (auto& [variable, source] : all) {
      const KeySource& more = branch.at(variable);
      source.columns.insert(source.columns.end(), more.columns.begin(), more.columns.end());
      source.count += more.count;
    }
  }
  return all;
}

}  // namespace

KeySources KeysOfTables(const Pattern& pattern) {
  if (pattern.table != nullptr) return KeysOfTable(pattern);
  if (pattern.children.empty() || pattern.kind == PatternKind::kService) return {};
  if (pattern.kind == PatternKind::kUnion) return KeysOfUnion(pattern);
  KeySources keys = KeysOfTables(*pattern.children[0]);
  if (pattern.kind == PatternKind::kJoin) NarrowKeys(KeysOfTables(*pattern.children[1]), &keys);
  if (pattern.kind != PatternKind::kProject && pattern.kind != PatternKind::kGroup) return keys;
  return KeysFor(std::move(keys), Certain(pattern));
}

KeySources KeysFor(KeySources keys, const VarSet& variables) {
  std::erase_if(keys, [&](const auto& one) { return !Contains(variables, one.first); });
  return keys;
}

void NarrowKeys(const KeySources& more, KeySources* keys) {
  for (const auto& [variable, source] : more) {
    const auto [known, added] = keys->try_emplace(variable, source);
    if (!added && source.count < known->second.count) known->second = source;
  }
}

double ShareOfKeys(const KeySources& keys) {
  double share = 1;
  for (const auto& [variable, source] : keys) share = std::min(share, source.share);
  return share;
}

KeyChoice ChooseKeysToSend(const std::vector<Var>& columns, std::optional<Var> center, double rows,
                           const KeySources& keys, size_t receivers, bool eager) {
  const auto copies = static_cast<double>(receivers);
  const double row_cost = kCellCost * static_cast<double>(columns.size());
  const auto filter_cost = [&](const KeySource& source) {
    return source.count * copies * kFilteredKeyCost +
           rows * (kFilteredRowCost + source.share * row_cost);
  };
  double best = std::numeric_limits<double>::infinity();
  KeyChoice choice;
  for (size_t column = 0; column < columns.size(); ++column) {
    const auto found = keys.find(columns[column]);
    if (found == keys.end()) continue;
    const KeySource& source = found->second;
    choice.filtered.push_back(column);
    const double sent = source.count * (center == columns[column] ? 1 : copies);
    const double cost = sent * kListedKeyCost + rows * source.share * row_cost;
    const bool pays = source.count <= kAlwaysListedKeysMax ||
                      cost < std::min(rows * row_cost, filter_cost(source));
    if (!pays || cost >= best || sent > kListedKeysMax * copies) continue;
    best = cost;
    choice.listed = column;
  }
  if (eager && choice.listed && center != columns[*choice.listed]) choice.listed.reset();
  if (choice.listed) rows *= keys.at(columns[*choice.listed]).share;
  std::erase_if(choice.filtered, [&](size_t column) {
    const KeySource& source = keys.at(columns[column]);
    return column == choice.listed || source.count > kFilteredKeysMax ||
           (!eager && filter_cost(source) >= rows * row_cost);
  });
  return choice;
}

std::string TextOfKeys(const std::vector<Var>& columns, const KeySources& keys,
                       const KeyChoice& choice, const std::vector<std::string>& variables) {
  std::string text;
  const auto add = [&](std::string_view form, size_t column) {
    StrAppend(&text, ", ", form, " of ?", variables[columns[column].index], " (about ",
              static_cast<uint64_t>(keys.at(columns[column]).count), ")");
  };
  if (choice.listed) add("keys", *choice.listed);
  for (const size_t column : choice.filtered) add("Bloom filter", column);
  return text;
}

}  // namespace quadraft::sparql
