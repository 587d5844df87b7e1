// What somebody may do with the data, graph by graph.
//
//   QR_ASSIGN_OR_RETURN(const Grant grant,
//                       Grant::Parse("deny read prefix http://example.org/secret/"));
//   const GraphRights rights({everything, grant});
//   rights.Judge(kRead, "http://example.org/secret/salaries").allowed     // False; see .because.
//
// A graph's right needs a grant that allows it and none that denies it: deny wins, however narrow
// the other grant is.
//
// A grant may be limited to a purpose, and may have an end. RightsOf (rights.h) leaves out the
// grants that do not count for a request, so GraphRights ignores both limits.
#ifndef QUADRAFT_CORE_AUTH_GRANTS_H_
#define QUADRAFT_CORE_AUTH_GRANTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace quadraft::auth {

// Bits. Whoever manages a graph has all of them there, and may give them to others.
enum Action : uint8_t { kRead = 1, kInsert = 2, kDelete = 4, kManage = 8 };
inline constexpr uint8_t kAllActions = kRead | kInsert | kDelete | kManage;
std::string_view NameOf(Action action);  // "read"

// A request states its purpose in this header.
inline constexpr std::string_view kPurposeHeader = "quadraft-purpose";
inline constexpr size_t kPurposeBytesMax = 256;
// A purpose is a word or an IRI. Returns InvalidArgument for any other text.
Status CheckPurpose(std::string_view purpose);

// A request names its dataset in this header, unless its path does.
inline constexpr std::string_view kDatasetHeader = "quadraft-dataset";
inline constexpr std::string_view kAllDatasets = "*";
inline constexpr size_t kDatasetNameBytesMax = 64;

// Returns InvalidArgument unless the text has the form of a dataset's name.
Status CheckDatasetName(std::string_view name);

// These two convert between seconds since 1970 and "2027-01-05T10:00:00Z". The parser also takes
// "2027-01-05T10:00Z", and "2027-01-05" for the beginning of that day in UTC.
std::string UtcText(uint64_t unix_s);
std::optional<uint64_t> ParseUtc(std::string_view text);

struct Grant {
  // No account has a grant with kStoredIn. GraphRights::ForShards explains it.
  enum class Scope : uint8_t { kDataset, kDefaultGraph, kGraph, kPrefix, kStoredIn };

  bool deny = false;
  uint8_t actions = 0;
  Scope scope = Scope::kDataset;
  std::string iri;     // Of kGraph, and the beginning of those of kPrefix.
  std::string origin;  // Whose grant it is, for people: "role reader", "user alice", "group staff".
  // The grant counts only for requests that state this purpose. A denial has none.
  std::string purpose = {};
  // The grant ends at this time, in seconds since 1970. Zero means that it never ends.
  uint64_t until = 0;
  // The grant counts in the dataset with this name, or in all if this is kAllDatasets. It is empty
  // for the dataset `ds`.
  std::string dataset = {};

  // "allow read,insert graph IRI", "deny read prefix IRI", "allow read dataset",
  // "allow read default", "allow read for billing until 2027-01-05T10:00:00Z graph IRI",
  // "allow read in books dataset".
  // InvalidArgument says what is expected. The limits stand where older programs expect the scope,
  // so those programs refuse a limited grant.
  static StatusOr<Grant> Parse(std::string_view text);
  std::string Text() const;  // What Parse reads; without `origin`.
  bool IsLimited() const { return !purpose.empty() || until != 0 || !dataset.empty(); }
  // An account has at most one of the grants for which this is true.
  bool SameButForEnd(const Grant& other) const;
  friend bool operator==(const Grant&, const Grant&) = default;
};

class GraphRights {
 public:
  // The name by which the default graph is asked for.
  static constexpr std::string_view kDefaultGraph = "";

  struct Verdict {
    bool allowed = false;
    const Grant* because = nullptr;  // The grant that decides; null: none allows it.
  };

  GraphRights() = default;
  explicit GraphRights(std::vector<Grant> grants);

  Verdict Judge(Action action, std::string_view graph) const;
  // In every graph there may ever be: no need to look at each.
  bool Everywhere(Action action) const;
  bool Anywhere(Action action) const;  // In some graph, maybe.
  // Returns whether every graph that may be inserted into or deleted from may also be read.
  bool ReadsWhereverItWrites() const;
  const std::vector<Grant>& grants() const { return grants_; }

  // In a cluster with several datasets, this is the id of the one that these rights are about
  // (core/rdf/dataset_graph.h). All graph names above are then that dataset's own.
  const std::optional<std::string>& dataset() const { return dataset_; }
  void ConfineTo(std::string dataset) { dataset_ = std::move(dataset); }
  // Returns true if a reader sees every stored quad under its stored name.
  bool SeesStoreAsItIs() const { return !dataset_ && Everywhere(kRead); }
  // Returns a list from which the constructor makes equal rights on another node. The dataset
  // becomes a last grant with the scope kStoredIn.
  std::vector<Grant> ForShards() const;

 private:
  std::vector<Grant> grants_;
  std::optional<std::string> dataset_;
};

}  // namespace quadraft::auth

#endif  // QUADRAFT_CORE_AUTH_GRANTS_H_
