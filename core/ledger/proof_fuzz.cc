// Any bytes are tried as each of the ledger's texts, alone and in place of a part of a valid proof
// and of a valid extension. Whatever is accepted must be written as the same bytes, and whatever is
// verified must say what the ledger has.
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/check.h"
#include "core/fuzz/input.h"
#include "core/ledger/testing.h"

namespace quadraft::ledger {
namespace {

constexpr uint64_t kChanges = 7, kQuads = 3, kOldSize = 3;

template <typename T>
StatusOr<T> ParseChecked(std::string_view text) {
  StatusOr<T> parsed = T::Parse(text);
  QR_CHECK(parsed.ok() ? parsed->Text() == text : absl::IsInvalidArgument(parsed.status()));
  return parsed;
}

void CheckText(const ExampleLedger& ledger, std::string_view text) {
  ParseChecked<PublicKey>(text).IgnoreError();
  ParseChecked<Leaf>(text).IgnoreError();
  ParseChecked<Note>(text).IgnoreError();
  ParseQuadLine(text).IgnoreError();
  NoteIn(text).IgnoreError();
  if (const auto proof = ParseChecked<Proof>(text);
      proof.ok() && proof->Verify(ledger.key()).ok()) {
    const Proof real = ledger.Prove(proof->index, proof->quad.value_or(QuadOpening()).position);
    QR_CHECK(proof->leaf == real.leaf && (!proof->quad || proof->quad == real.quad));
  }
  const auto extension = ParseChecked<Extension>(text);
  if (extension.ok() && extension->Verify(ledger.key(), ledger.NoteOf(kOldSize).checkpoint).ok())
    QR_CHECK(extension->path == ledger.Extend(kOldSize, extension->note.checkpoint.tree.size).path);
}

void CheckInput(std::string_view input) {
  static const auto& ledger = *new ExampleLedger(kChanges, kQuads);
  static const auto& proof = *new std::string(ledger.Prove(2, 1).Text());
  static const auto& extension = *new std::string(ledger.Extend(kOldSize, kChanges).Text());
  CheckText(ledger, input);
  for (std::string text : {proof, extension, ledger.key().Text()}) {
    text.replace(fuzz::Choice(input, text.size()), input.size(), input);
    CheckText(ledger, text);
  }
}

}  // namespace
}  // namespace quadraft::ledger

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::ledger::CheckInput({reinterpret_cast<const char*>(data), size});
  return 0;
}
