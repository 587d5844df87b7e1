#include "node/feed/cursor.h"

#include <charconv>

#include "core/base/hash.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

constexpr size_t kCursorHashDigits = 16;

std::string CursorHashText(uint64_t hash) {
  return Hash128{0, hash}.ToHex().substr(kCursorHashDigits);
}

// Consumes a '-' and a hash from the front of `text`.
bool TakeCursorHash(std::string_view* text, uint64_t* hash) {
  if (text->size() <= kCursorHashDigits || text->front() != '-') return false;
  const char* const end = text->data() + 1 + kCursorHashDigits;
  if (std::from_chars(text->data() + 1, end, *hash, 16).ptr != end) return false;
  text->remove_prefix(1 + kCursorHashDigits);
  return true;
}

}  // namespace

std::string Cursor::Text() const {
  std::string text = StrCat(at, "-", CursorHashText(epoch));
  if (scope != 0) StrAppend(&text, "-", CursorHashText(scope));
  return text;
}

StatusOr<Cursor> Cursor::Parse(std::string_view text) {
  if (text.starts_with(kCursorIriPrefix)) text.remove_prefix(kCursorIriPrefix.size());
  uint64_t at = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), at);
  text.remove_prefix(static_cast<size_t>(end - text.data()));
  Cursor cursor{.at = Timestamp(at)};
  if (error == std::errc() && TakeCursorHash(&text, &cursor.epoch) &&
      (text.empty() || TakeCursorHash(&text, &cursor.scope)) && text.empty()) {
    return cursor;
  }
  return InvalidArgument(
      "the cursor is malformed: pass the id of an event or of a page unchanged, such as "
      "1041-9f3c2a1b7e5d4c60");
}

Status CheckEpoch(const Cursor& cursor, const txn::RecordTable& records) {
  if (cursor.epoch == EpochOf(records)) return OkStatus();
  return CursorGone(
      "the cursor is of another cluster, or older than the last recovery or restore, so its "
      "consumer may have seen updates that this cluster lacks");
}

Status CursorGone(std::string_view why) {
  return sparql::WithAdvice(sparql::Gone(why),
                            "Discard the copy, and start again with initial=true.");
}

bool IsCursorGone(const Status& status) { return sparql::HttpStatusFor(status) == 410; }

}  // namespace quadraft::node
