// What must hold for any bytes given to the readers of N-Triples, N-Quads, Turtle, TriG and binary RDF: no crash, the cut of the input changes nothing, an error
// has a position, and what was read, once written, reads back the same. QUADRAFT_FUZZ_SYNTAX says which of them (third_party/fuzz.bzl).
#include <cstdint>

#include "core/base/check.h"
#include "core/fuzz/input.h"
#include "core/rdf/testing.h"

namespace quadraft::rdf {
namespace {

void CheckOne(std::string_view text) {
  constexpr Syntax kSyntax = Syntax::QUADRAFT_FUZZ_SYNTAX;
  const size_t choice = fuzz::Choice(text, 32);
  const ReaderOptions options = {.base = choice & 1 ? "http://e/f/" : "", .blank_prefix = "d."};
  const Parsed whole = Parse(text, kSyntax, options);
  const Parsed cut = Parse(text, kSyntax, options, 1 + choice / 2);
  QR_CHECK(whole.status == cut.status) << ToString(whole.status) << " / " << ToString(cut.status);
  QR_CHECK(whole.quads == cut.quads) << "other quads when cut";
  if (!whole.status.ok()) {
    QR_CHECK(Message(whole.status).starts_with(kSyntax == Syntax::kBinary ? "byte " : "line ")) << ToString(whole.status);
  }
  const Parsed back = Parse(Write(whole.quads), Syntax::kNQuads, {});
  QR_CHECK(back.status.ok()) << ToString(back.status);
  QR_CHECK(back.quads == whole.quads) << "other quads after writing and reading";
}

}  // namespace
}  // namespace quadraft::rdf

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::rdf::CheckOne({reinterpret_cast<const char*>(data), size});
  return 0;
}
