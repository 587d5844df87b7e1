// Any bytes as a question and as a page: both are refused with DataLoss or survive a round trip,
// and a reader answers every question that decodes. The decoders of fragments get the bytes too.
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/check.h"
#include "sparql/distributed/join_protocol.h"
#include "sparql/fragment/row_page.h"
#include "sparql/gather/messages.h"
#include "sparql/gather/shard_reader.h"
#include "sparql/testing/memory_view.h"

namespace quadraft::sparql {
namespace {

void CheckFragmentMessages(std::string_view bytes) {
  const StatusOr<Fragment> fragment = DecodeFragment(bytes);
  for (const Status& status :
       {fragment.status(), DecodeFragmentRequest(bytes).status(),
        DecodeFragmentReply(bytes).status(), RowPage::Decode(bytes, 2).status(),
        RowPage::DecodeWithIds(bytes, 2).status(), DecodeStepRequest(bytes).status(),
        DecodeStepReply(bytes).status(), DecodePagesRequest(bytes).status()}) {
    QR_CHECK(status.ok() || absl::IsDataLoss(status)) << ToString(status);
  }
  if (!fragment.ok()) return;
  const std::string encoded = EncodeFragment(*fragment);
  QR_CHECK(EncodeFragment(DecodeFragment(encoded).value()) == encoded)
      << "another fragment after encoding and decoding";
}

void CheckQuestion(std::string_view bytes) {
  if (IsFragmentRequest(bytes)) return;
  const rdf::Term a = rdf::Term::Iri("urn:a"), b = rdf::Term::Blank("b");
  ShardReader reader(MemoryView::Of({{a, a, b, {}}, {a, a, b, a}, {b, a, a, b}}), /*id=*/7);
  const StatusOr<std::string> page = reader.Answer(bytes);
  const StatusOr<ShardQuestion> question = DecodeQuestion(bytes);
  if (!question.ok()) {
    QR_CHECK(absl::IsDataLoss(page.status())) << ToString(page.status());
    return;
  }
  QR_CHECK(page.ok() && DecodePage(*page).ok()) << ToString(page.status());
  QR_CHECK(reader.Answer(EncodeQuestion(*question)) == page)
      << "another page for the same question";
}

void CheckPage(std::string_view bytes) {
  const StatusOr<ShardPage> page = DecodePage(bytes);
  if (!page.ok()) {
    QR_CHECK(absl::IsDataLoss(page.status())) << ToString(page.status());
    return;
  }
  const StatusOr<ShardPage> again = DecodePage(EncodePage(*page));
  QR_CHECK(again.ok() && again->terms == page->terms && again->quads == page->quads)
      << "another page after encoding and decoding";
}

}  // namespace
}  // namespace quadraft::sparql

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  quadraft::sparql::CheckQuestion(bytes);
  quadraft::sparql::CheckPage(bytes);
  quadraft::sparql::CheckFragmentMessages(bytes);
  return 0;
}
