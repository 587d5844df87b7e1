// Any bytes are tried as the JSON that creates a ledger, and as each of its stored forms. No
// decoder may crash, and whatever one accepts must survive being written and read again.
#include <cstdint>
#include <string_view>

#include "core/base/check.h"
#include "node/ledger/records.h"
#include "node/ledger/stored_forms.h"
#include "node/ledger/stored_tree.h"

namespace quadraft::node {
namespace {

void CheckLedgerInput(std::string_view input) {
  if (const StatusOr<LedgerScope> scope = LedgerScope::Parse(input); scope.ok()) {
    LedgerRecord record;
    record.id = "1";
    record.scope = *scope;
    QR_CHECK(LedgerRecord::Decode("a", record.Encode())->scope == *scope);
  }
  if (const StatusOr<LedgerRecord> record = LedgerRecord::Decode("a", input); record.ok()) {
    QR_CHECK(LedgerRecord::Decode("a", record->Encode())->Encode() == record->Encode());
    QR_CHECK(record->Key().public_key().Owns(record->OriginIn("1")));
  }
  rdf::Quad quad;
  quad.object = rdf::Term::Literal(input);
  if (const StatusOr<LedgerHead> head = DecodeHead(quad); head.ok())
    QR_CHECK(DecodeHead(HeadQuad(*head))->Tree() == head->Tree());
  if (const StatusOr<LedgerOrigin> origin = DecodeOrigin(quad); origin.ok())
    QR_CHECK(DecodeOrigin(OriginQuad("1", *origin))->tree == origin->tree);
  if (const StatusOr<LedgerEntry> entry = DecodeEntry(quad); entry.ok())
    QR_CHECK(DecodeEntry(EntryQuad("1", *entry, quad, input))->salt == entry->salt);
  if (const StatusOr<LeafItem> item = LeafItem::Decode(input); item.ok())
    QR_CHECK(LeafItem::Decode(item->Encode())->leaf == item->leaf);
  TreeReader tree(TreeName{"1", "1"});
  if (tree.Add(quad).ok()) tree.Path(ledger::InclusionRanges(0, 3)).IgnoreError();
}

}  // namespace
}  // namespace quadraft::node

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::node::CheckLedgerInput({reinterpret_cast<const char*>(data), size});
  return 0;
}
