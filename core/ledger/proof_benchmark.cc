// Builds a ledger of a million changes in memory, and prints the sizes of verified proofs in it.
#include <cstdint>
#include <iostream>

#include "core/base/check.h"
#include "core/ledger/testing.h"

namespace quadraft::ledger {
namespace {

void Report(uint64_t changes, uint64_t quads) {
  const ExampleLedger ledger(changes, quads);
  // No leaf has a longer path than one in the left half of a tree.
  const Proof proof = ledger.Prove((changes - 1) / 2, (quads - 1) / 2);
  QR_CHECK(Proof::Parse(proof.Text())->Verify(ledger.key()).ok());
  std::cout << "changes: " << changes << ", quads in each: " << quads
            << ", bytes of a proof: " << proof.Text().size() << "\n";
}

}  // namespace
}  // namespace quadraft::ledger

int main() {
  quadraft::ledger::Report(1'000'000, 1);
  quadraft::ledger::Report(1'000'000, 4);
  quadraft::ledger::Report(1, 1'000'000);
}
