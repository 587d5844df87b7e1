// The fields of the messages between a query and the shards. All numbers are varints, and all
// strings and lists have their length in front.
#ifndef QUADRAFT_SPARQL_FRAGMENT_FIELDS_H_
#define QUADRAFT_SPARQL_FRAGMENT_FIELDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/auth/grants.h"
#include "core/base/bytes.h"
#include "core/rdf/term.h"

namespace quadraft::sparql {

// A reader with these grants sees only the graphs that they allow reading. Nullopt hides nothing.
using ReadGrants = std::optional<std::vector<auth::Grant>>;

// The first byte that this appends is 0 or 1.
void PutGrants(std::string* out, const ReadGrants& grants);
void PutTerms(std::string* out, const std::vector<rdf::Term>& terms);

// After the first bad field, all others read as zero.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : rest_(bytes) {}

  uint64_t Number(uint64_t most = UINT64_MAX) {
    uint64_t value = 0;
    ok_ = ok_ && GetVarint(&rest_, &value) && value <= most;
    return ok_ ? value : 0;
  }
  bool Flag() { return Number(1) == 1; }
  // Reads the length of a list whose items take at least one byte each.
  size_t Length() { return Number(rest_.size()); }
  template <typename Enum>
  Enum Choice(Enum last) {
    return static_cast<Enum>(Number(static_cast<uint64_t>(last)));
  }
  std::string_view Bytes() {
    std::string_view bytes;
    ok_ = ok_ && GetLengthPrefixed(&rest_, &bytes);
    return ok_ ? bytes : std::string_view();
  }
  // Reads a list, and calls `read_item` for each of its items.
  template <typename ReadItem>
  auto List(ReadItem read_item) {
    std::vector<decltype(read_item())> items;
    for (size_t left = Length(); left > 0 && ok_; --left) items.push_back(read_item());
    return items;
  }
  rdf::Term Term();
  std::vector<rdf::Term> Terms();
  ReadGrants Grants();

  void Require(bool condition) { ok_ = ok_ && condition; }
  bool ok() const { return ok_; }
  bool ended() const { return ok_ && rest_.empty(); }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_FIELDS_H_
