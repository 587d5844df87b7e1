// What must hold for any bytes given to the reader of RDF Patch: it does not crash, the cut of the
// input changes nothing, an error has a position, and the rows read back the same once written.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/fuzz/input.h"
#include "core/rdf/patch.h"

namespace quadraft::rdf {
namespace {

Status ReadInPieces(std::string_view text, size_t piece, std::vector<PatchRow>* rows) {
  PatchReader reader([rows](PatchRow&& row) {
    rows->push_back(std::move(row));
    return OkStatus();
  });
  for (; !text.empty(); text.remove_prefix(std::min(piece, text.size()))) {
    QR_RETURN_IF_ERROR(reader.Feed(text.substr(0, piece)));
  }
  return reader.Finish();
}

void CheckOne(std::string_view text) {
  std::vector<PatchRow> whole;
  std::vector<PatchRow> cut;
  const Status status = ReadInPieces(text, text.size(), &whole);
  const Status cut_status = ReadInPieces(text, 1 + fuzz::Choice(text, 16), &cut);
  QR_CHECK(status == cut_status) << ToString(status) << " / " << ToString(cut_status);
  QR_CHECK(whole == cut) << "other rows when cut";
  if (!status.ok()) {
    QR_CHECK(Message(status).starts_with("line ")) << ToString(status);
    return;
  }
  std::string written;
  for (const PatchRow& row : whole) AppendPatchRow(&written, row);
  const StatusOr<std::vector<PatchRow>> back = ParsePatch(written);
  QR_CHECK(back.ok()) << ToString(back.status());
  QR_CHECK(*back == whole) << "other rows after writing and reading";
}

}  // namespace
}  // namespace quadraft::rdf

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::rdf::CheckOne({reinterpret_cast<const char*>(data), size});
  return 0;
}
