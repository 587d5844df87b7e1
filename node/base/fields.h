// The encoding of what features store. It is text, because a literal must be UTF-8.
//
//   5:order2:170:      // "order", 17, ""
//
// Each field is its length in decimal, a colon and its bytes. A later program may append fields,
// which this one passes over.
#ifndef QUADRAFT_NODE_BASE_FIELDS_H_
#define QUADRAFT_NODE_BASE_FIELDS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/auth/principal.h"
#include "core/base/status.h"

namespace quadraft::node {

class FieldWriter {
 public:
  void Text(std::string_view text) { StrAppend(&out_, text.size(), ':', text); }
  void Number(uint64_t number) { Text(StrCat(number)); }
  void User(const auth::Principal& user);
  const std::string& encoded() const { return out_; }

 private:
  std::string out_;
};

// After an error every method returns an empty value, so the caller checks once at the end.
class FieldReader {
 public:
  explicit FieldReader(std::string_view encoded) : rest_(encoded) {}

  std::string Text();
  // A number above `most` is an error.
  uint64_t Number(uint64_t most = UINT64_MAX);
  bool Flag() { return Number(1) == 1; }
  auth::Principal User();
  // Returns DataLoss, which names `what`, if a field was missing or malformed.
  Status Finish(std::string_view what) const;

 private:
  std::string_view rest_;
  bool failed_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_FIELDS_H_
