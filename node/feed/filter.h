// Says which quads a consumer of the feed wants.
//
//   FeedFilter filter;
//   QR_RETURN_IF_ERROR(filter.Add("pred", "http://example.org/name"));
//   const bool sent = filter.Matches(quad) && MayReadGraph(rights.get(), quad.graph);
//
// A quad matches if each of its positions has one of the values given for that position, if any.
#ifndef QUADRAFT_NODE_FEED_FILTER_H_
#define QUADRAFT_NODE_FEED_FILTER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/auth/rights.h"
#include "core/base/hash.h"
#include "core/base/status.h"
#include "core/rdf/term.h"
#include "core/txn/write_set.h"

namespace quadraft::proto {
class NamedFeed;
}  // namespace quadraft::proto

namespace quadraft::node {

class FeedFilter {
 public:
  static constexpr size_t kValuesMax = 64;
  static constexpr size_t kValueBytesMax = 16u << 10;
  // Patterns leaves a position open if its values would make more patterns than this.
  static constexpr size_t kPatternsMax = 64;

  // Returns true for subj, pred, obj and graph, and for default, which means graph=default.
  static bool IsParameter(std::string_view name);
  // `text` is an absolute IRI or a term as in N-Triples, and for a graph it may be "default". The
  // error is InvalidArgument.
  Status Add(std::string_view name, std::string_view text);

  bool empty() const;
  // No internal quad matches.
  bool Matches(const rdf::Quad& quad) const;
  // Returns patterns that cover every quad that matches.
  std::vector<txn::ReadPattern> Patterns() const;
  // The hash depends neither on the order of the values nor on Redact.
  uint64_t Hash() const;
  // Returns an object such as {"pred": ["<urn:p>"]}. A redacted value is null.
  std::string Json() const;

  // Returns one pattern for each value, which has that value in its position and nothing else.
  std::vector<txn::ReadPattern> ValuePatterns() const;
  // Keeps only the digest of the value in a result of ValuePatterns. The same quads match as
  // before, but their reader must look at more.
  void Redact(const txn::ReadPattern& value);

  void Encode(proto::NamedFeed* feed) const;
  // The error is DataLoss.
  static StatusOr<FeedFilter> Decode(const proto::NamedFeed& feed);

 private:
  struct Value {
    std::optional<rdf::Term> term;
    Hash128 digest;
  };

  // The subjects, predicates, objects and graphs, each in the order of their digests.
  std::array<std::vector<Value>, 4> values_;
};

// Returns the value of Cursor::scope for a consumer with this filter and these rights, which may be
// null.
uint64_t ScopeOf(const FeedFilter& filter, const auth::Rights* rights);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_FILTER_H_
