// What somebody may do with the data, graph by graph.
//
//   QR_ASSIGN_OR_RETURN(const Grant grant,
//                       Grant::Parse("deny read prefix http://example.org/secret/"));
//   const GraphRights rights({everything, grant});
//   rights.Judge(kRead, "http://example.org/secret/salaries").allowed     // False; see .because.
//
// A graph's right needs a grant that allows it and none that denies it: deny wins, however narrow
// the other grant is.
#ifndef QUADRAFT_CORE_AUTH_GRANTS_H_
#define QUADRAFT_CORE_AUTH_GRANTS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace quadraft::auth {

// Bits. Whoever manages a graph has all of them there, and may give them to others.
enum Action : uint8_t { kRead = 1, kInsert = 2, kDelete = 4, kManage = 8 };
inline constexpr uint8_t kAllActions = kRead | kInsert | kDelete | kManage;
std::string_view NameOf(Action action);  // "read"

struct Grant {
  enum class Scope : uint8_t { kDataset, kDefaultGraph, kGraph, kPrefix };

  bool deny = false;
  uint8_t actions = 0;
  Scope scope = Scope::kDataset;
  std::string iri;     // Of kGraph, and the beginning of those of kPrefix.
  std::string origin;  // Whose grant it is, for people: "role reader", "user alice", "group staff".

  // "allow read,insert graph IRI", "deny read prefix IRI", "allow read dataset",
  // "allow read default". InvalidArgument says what is expected.
  static StatusOr<Grant> Parse(std::string_view text);
  std::string Text() const;  // What Parse reads; without `origin`.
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
  explicit GraphRights(std::vector<Grant> grants) : grants_(std::move(grants)) {}

  Verdict Judge(Action action, std::string_view graph) const;
  // In every graph there may ever be: no need to look at each.
  bool Everywhere(Action action) const;
  bool Anywhere(Action action) const;  // In some graph, maybe.
  // Returns whether every graph that may be inserted into or deleted from may also be read.
  bool ReadsWhereverItWrites() const;
  const std::vector<Grant>& grants() const { return grants_; }

 private:
  std::vector<Grant> grants_;
};

}  // namespace quadraft::auth

#endif  // QUADRAFT_CORE_AUTH_GRANTS_H_
