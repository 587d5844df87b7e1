#include "core/audit/graph_set.h"

#include <algorithm>

#include "core/base/strings.h"

namespace quadraft::audit {
namespace {

constexpr std::string_view kDefaultEntry = "default", kDatasetEntry = "dataset",
                           kPrefixEntry = "prefix ", kExceptEntry = "except ",
                           kCutEntry = GraphSet::kUnknown;

bool FitsEntry(std::string_view entry) {
  return entry.size() <= GraphSet::kEntryBytesMax && entry.find('\n') == std::string_view::npos;
}

std::string EntryOfGrant(const auth::Grant& grant) {
  switch (grant.scope) {
    case auth::Grant::Scope::kDataset:
      return std::string(kDatasetEntry);
    case auth::Grant::Scope::kDefaultGraph:
      return std::string(kDefaultEntry);
    case auth::Grant::Scope::kPrefix:
      return StrCat(kPrefixEntry, grant.iri);
    case auth::Grant::Scope::kGraph:
    case auth::Grant::Scope::kStoredIn:
      break;
  }
  return grant.iri;
}

bool EntryCovers(std::string_view entry, std::string_view graph) {
  if (entry == kDatasetEntry) return true;
  if (graph.empty()) return entry == kDefaultEntry;
  if (entry.starts_with(kPrefixEntry)) return graph.starts_with(entry.substr(kPrefixEntry.size()));
  return entry == graph;
}

}  // namespace

GraphSet GraphSet::Readable(const auth::GraphRights* rights,
                            const std::vector<std::string>& named) {
  GraphSet set;
  for (const std::string& graph : named) {
    if (rights == nullptr || rights->Judge(auth::kRead, graph).allowed) set.Add(graph);
  }
  if (!named.empty()) return set;
  if (rights == nullptr || rights->Everywhere(auth::kRead)) {
    set.AddDataset();
    return set;
  }
  for (const auth::Grant& grant : rights->grants()) {
    if (grant.deny && (grant.actions & auth::kRead) != 0) set.Exclude(EntryOfGrant(grant));
    if (!grant.deny && (grant.actions & (auth::kRead | auth::kManage)) != 0)
      set.Include(EntryOfGrant(grant));
  }
  return set;
}

GraphSet GraphSet::Parse(std::string_view text) {
  std::vector<std::string> entries;
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    entries.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return FromEntries(entries);
}

GraphSet GraphSet::FromEntries(const std::vector<std::string>& entries) {
  GraphSet set;
  for (const std::string_view entry : entries) {
    if (entry == kCutEntry) {
      set.cut_ = true;
    } else if (entry.starts_with(kExceptEntry)) {
      set.Exclude(entry.substr(kExceptEntry.size()));
    } else {
      set.Include(entry);
    }
  }
  return set;
}

void GraphSet::Add(std::string_view graph) {
  // A client may name anything in a URL, and such a name must not pass for another kind of entry.
  const bool is_name = graph.find(':') != graph.npos && graph.find(' ') == graph.npos;
  if (!graph.empty() && !is_name) {
    cut_ = true;
    return;
  }
  Include(graph.empty() ? kDefaultEntry : graph);
}

void GraphSet::AddPrefix(std::string_view prefix) { Include(StrCat(kPrefixEntry, prefix)); }

void GraphSet::AddDataset() { Include(kDatasetEntry); }

void GraphSet::Include(std::string_view entry) {
  if (included_.contains(entry) || included_.contains(kDatasetEntry)) return;
  if (entry == kDatasetEntry) included_.clear();
  if (included_.size() < kEntriesMax && FitsEntry(entry)) {
    included_.emplace(entry);
  } else {
    cut_ = true;
  }
}

// An exception that is left out only makes the set larger.
void GraphSet::Exclude(std::string_view entry) {
  if (excluded_.size() < kEntriesMax && FitsEntry(entry)) excluded_.emplace(entry);
}

void GraphSet::Unite(const GraphSet& other) {
  if (other.included_.empty() && !other.cut_) return;
  if (included_.empty() && !cut_) excluded_ = other.excluded_;
  std::erase_if(excluded_,
                [&other](const std::string& entry) { return !other.excluded_.contains(entry); });
  for (const std::string& entry : other.included_) Include(entry);
  cut_ |= other.cut_;
}

GraphSet::Answer GraphSet::Has(std::string_view graph) const {
  const auto covers = [graph](const std::string& entry) { return EntryCovers(entry, graph); };
  if (std::ranges::any_of(excluded_, covers)) return Answer::kNo;
  if (std::ranges::any_of(included_, covers)) return Answer::kYes;
  return cut_ ? Answer::kPerhaps : Answer::kNo;
}

std::vector<std::string> GraphSet::Entries() const {
  std::vector<std::string> entries(included_.begin(), included_.end());
  if (entries.empty() && !cut_) return entries;
  for (const std::string& entry : excluded_) entries.push_back(StrCat(kExceptEntry, entry));
  if (cut_) entries.emplace_back(kCutEntry);
  return entries;
}

std::string GraphSet::Text() const {
  std::string text;
  for (const std::string& entry : Entries()) StrAppend(&text, text.empty() ? "" : "\n", entry);
  return text;
}

}  // namespace quadraft::audit
