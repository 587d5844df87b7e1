// Any bytes are tried as the version vector and as the dots that a peer sends. Whatever is accepted
// must survive its own encoding, and must join without harm.
#include <cstdint>
#include <string_view>
#include <vector>

#include "core/base/check.h"
#include "core/merge/or_set.h"

namespace quadraft::merge {
namespace {

void CheckVector(std::string_view bytes) {
  const StatusOr<VersionVector> vector = VersionVector::Decode(bytes);
  if (!vector.ok()) {
    QR_CHECK(absl::IsInvalidArgument(vector.status()));
    return;
  }
  QR_CHECK(*VersionVector::Decode(vector->Encode()) == *vector);
  VersionVector raised;
  QR_CHECK(raised.Raise(*vector, LeafRange(), 0).ok() && raised == *vector);
}

void CheckDots(std::string_view bytes) {
  const Definition definition =
      *Definition::Make("urn:quadraft:merge:g", *Policies::Make({"urn:l"}, {"urn:s"}));
  const StatusOr<std::vector<Dot>> dots = DecodeDots(bytes, definition.dot_family);
  if (!dots.ok()) {
    QR_CHECK(absl::IsInvalidArgument(dots.status()));
    return;
  }
  std::vector<rdf::Quad> quads;
  for (const Dot& dot : *dots) quads.push_back(QuadOf(dot, definition.dot_family));
  QR_CHECK(*DecodeDots(EncodeDots(quads), definition.dot_family) == *dots);
  const txn::WriteSet writes = Join(definition, 0, Copy(), {*dots, VersionVector()});
  QR_CHECK(writes.deletes.empty() && writes.inserts.size() >= dots->size());
}

// Random bytes would hardly ever have the name of the graph's dots.
void CheckDotName(std::string_view rest) {
  const rdf::Term family = DotFamilyOf("urn:quadraft:merge:g"), iri = rdf::Term::Iri("urn:l");
  CheckDots(EncodeDots({{iri, iri, iri, rdf::Term::Literal(StrCat(family.value, rest))}}));
}

}  // namespace
}  // namespace quadraft::merge

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  quadraft::merge::CheckVector(input);
  quadraft::merge::CheckDots(input);
  quadraft::merge::CheckDotName(input);
  return 0;
}
