#include "node/base/fields.h"

#include <charconv>

namespace quadraft::node {
namespace {

// An owner that has stated a purpose has this field and the purpose before its groups.
constexpr std::string_view kPurposeField = "3:for";

bool ReadDecimal(std::string_view digits, uint64_t* number) {
  const char* const end = digits.data() + digits.size();
  const auto [stop, error] = std::from_chars(digits.data(), end, *number);
  return stop == end && error == std::errc();
}

}  // namespace

void FieldWriter::User(const auth::Principal& user) {
  for (const std::string* field : {&user.name, &user.proof, &user.limit, &user.login}) Text(*field);
  if (!user.purpose.empty()) {
    out_ += kPurposeField;
    Text(user.purpose);
  }
  Number(user.groups.size());
  for (const std::string& group : user.groups) Text(group);
}

std::string FieldReader::Text() {
  const size_t colon = rest_.find(':');
  uint64_t size = 0;
  failed_ = failed_ || colon == std::string_view::npos ||
            !ReadDecimal(rest_.substr(0, colon), &size) || size >= rest_.size() - colon;
  if (failed_) return {};
  std::string text(rest_.substr(colon + 1, size));
  rest_.remove_prefix(colon + 1 + size);
  return text;
}

uint64_t FieldReader::Number(uint64_t most) {
  uint64_t number = 0;
  if (!ReadDecimal(Text(), &number) || number > most) failed_ = true;
  return failed_ ? 0 : number;
}

auth::Principal FieldReader::User() {
  auth::Principal user;
  for (std::string* field : {&user.name, &user.proof, &user.limit, &user.login}) *field = Text();
  if (rest_.starts_with(kPurposeField)) {
    rest_.remove_prefix(kPurposeField.size());
    user.purpose = Text();
  }
  user.groups.resize(Number(rest_.size()));
  for (std::string& group : user.groups) group = Text();
  return user;
}

Status FieldReader::Finish(std::string_view what) const {
  return failed_ ? DataLoss("the stored ", what, " is malformed") : OkStatus();
}

}  // namespace quadraft::node
