// A companion is an immutable sorted map from byte keys to postings. A posting is the id of a
// literal with a payload of a fixed size. An Indexer says which postings a literal has.
//
//   QR_RETURN_IF_ERROR(companion.Visit(KeyRange::Only("fox"), [&](const PostingList& list) {
//     for (size_t i = 0; i < list.ids.size(); ++i) Consider(list.ids[i], list.payload(i));
//     return OkStatus();
//   }));
//
// A companion only proposes literals. Their quads may be deleted, hidden or of another predicate,
// and several companions may propose the same literal.
#ifndef QUADRAFT_CORE_SEARCH_COMPANION_H_
#define QUADRAFT_CORE_SEARCH_COMPANION_H_

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/hash.h"
#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/rdf/term_view.h"
#include "core/search/definition.h"

namespace quadraft::search {

inline constexpr size_t kKeyBytesMax = 255;

// The keys from `low` up to but without `high`, in the order of their unsigned bytes.
struct KeyRange {
  std::string low;
  std::optional<std::string> high;

  static KeyRange Only(std::string_view key);
  static KeyRange WithPrefix(std::string_view prefix);
};

// Postings of one key. The ids ascend strictly, and the memory is valid only during the visit.
struct PostingList {
  std::string_view key;
  std::span<const TermId> ids;
  // The payloads lie one after the other, without any alignment.
  const char* payloads = nullptr;
  size_t payload_bytes = 0;

  const char* payload(size_t i) const { return payloads + i * payload_bytes; }
};

using PostingVisitor = absl::FunctionRef<Status(const PostingList&)>;
using KeyTest = absl::FunctionRef<bool(std::string_view key)>;

// Several threads may read a companion at once.
class Companion {
 public:
  virtual ~Companion() = default;
  // Visits the postings of the keys in `range` that pass `wanted`, in ascending order of keys. A
  // key may come in several consecutive lists, whose ids go on ascending. Returns the first error
  // of `visit` or of the store.
  virtual Status VisitSome(const KeyRange& range, KeyTest wanted, PostingVisitor visit) const = 0;

  Status Visit(const KeyRange& range, PostingVisitor visit) const {
    return VisitSome(range, [](std::string_view) { return true; }, visit);
  }
};
using Companions = std::vector<std::shared_ptr<const Companion>>;

class PostingTable;
using PostingSink = absl::FunctionRef<void(std::string_view key, std::string_view payload)>;

// The pure functions by which one index turns literals into postings. Several threads may use an
// indexer at once.
class Indexer {
 public:
  // `version` names everything outside the definition on which the postings depend, such as the
  // version of their format and those of libraries.
  Indexer(IndexDefinition definition, size_t payload_bytes, std::string_view version);
  virtual ~Indexer() = default;

  const IndexDefinition& definition() const { return definition_; }
  size_t payload_bytes() const { return payload_bytes_; }
  // Indexers with equal fingerprints make equal companions of the same rows. It does not depend on
  // the name of the index, nor on options that only searches read.
  const Hash128& fingerprint() const { return fingerprint_; }

  // Calls `add` once for each distinct key of the literal, which has at most kKeyBytesMax bytes. A
  // literal of another datatype, or a malformed one, has no keys.
  virtual void AddPostings(const rdf::TermView& literal, PostingSink add) const = 0;

  // Returns true if numbers may have postings. The store otherwise passes over those that are held
  // in their ids.
  virtual bool indexes_numbers() const { return false; }

  // Returns true if the keys of stored postings depend on each other, so that Regroup must run.
  virtual bool regroups() const { return false; }
  // Returns the same postings under new keys, and may add postings whose ids are no literals. The
  // store calls it for each companion that it builds or merges, with only the postings of literals.
  // A search must also work on a companion that was not regrouped. `interrupted` is called at
  // intervals, and its error is returned.
  virtual StatusOr<std::unique_ptr<PostingTable>> Regroup(
      const PostingTable& postings, absl::FunctionRef<Status()> interrupted) const;

 private:
  const IndexDefinition definition_;
  const size_t payload_bytes_;
  const Hash128 fingerprint_;
};

}  // namespace quadraft::search

#endif  // QUADRAFT_CORE_SEARCH_COMPANION_H_
