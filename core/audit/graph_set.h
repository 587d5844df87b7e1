// The graphs that a request has read or written, in the form in which its audit record lists them.
//
//   GraphSet read = GraphSet::Readable(&rights, /*named=*/{});
//   record.read = read.Text();  // "dataset\nexcept urn:salaries"
//   GraphSet::Parse(*record.read).Has("urn:salaries");  // kNo
//
// An entry is the name of a graph, `default`, `prefix IRI` or `dataset`. An entry that begins with
// `except` takes its graphs out of the set. A set that does not fit into a record ends with the
// entry `...`, which says that any other graph may belong to it. No graph has one of these words as
// its name, because a name has a colon and no space.
//
// Invariant: a set may hold too many graphs, but it never denies one that was added.
#ifndef QUADRAFT_CORE_AUDIT_GRAPH_SET_H_
#define QUADRAFT_CORE_AUDIT_GRAPH_SET_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/auth/grants.h"

namespace quadraft::audit {

// In this class the default graph has the name "".
class GraphSet {
 public:
  // The most entries that add graphs, and the most that take graphs out.
  static constexpr size_t kEntriesMax = 32;
  // With these bounds, two sets fit into a line of the log however they are escaped.
  static constexpr size_t kEntryBytesMax = 512;

  // The text of a set about which nothing is known.
  static constexpr std::string_view kUnknown = "...";

  enum class Answer : uint8_t { kNo, kPerhaps, kYes };

  // Returns the graphs among `named` that `rights` allow reading. Without names it returns all
  // graphs that they allow reading. Null rights allow everything.
  static GraphSet Readable(const auth::GraphRights* rights, const std::vector<std::string>& named);
  static GraphSet Parse(std::string_view text);
  static GraphSet FromEntries(const std::vector<std::string>& entries);

  void Add(std::string_view graph);
  void AddPrefix(std::string_view prefix);
  void AddDataset();
  void Unite(const GraphSet& other);

  Answer Has(std::string_view graph) const;
  std::vector<std::string> Entries() const;
  // Returns the entries, separated by newlines.
  std::string Text() const;

 private:
  using Scopes = std::set<std::string, std::less<>>;

  void Include(std::string_view entry);
  void Exclude(std::string_view entry);

  Scopes included_, excluded_;
  bool cut_ = false;
};

}  // namespace quadraft::audit

#endif  // QUADRAFT_CORE_AUDIT_GRAPH_SET_H_
