#include "core/ledger/proof.h"

#include <gtest/gtest.h>

#include "core/ledger/testing.h"
#include "core/ledger/words.h"

namespace quadraft::ledger {
namespace {

Status VerifyText(std::string_view text, const PublicKey& key) {
  QR_ASSIGN_OR_RETURN(const Proof proof, Proof::Parse(text));
  return proof.Verify(key);
}

// The seed and the public key are those of the first test in RFC 8032, section 7.1.
TEST(NoteTest, DerivesThePublicKeyOfEd25519) {
  const std::string seed = BytesOfBase64("nWGxne/9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A=").value();
  const std::string text = PrivateKey("a", crypto::Key::FromSecret(seed)).public_key().Text();
  EXPECT_EQ(HexEncode(BytesOfBase64(text.substr(std::string("a+01234567+").size())).value()),
            "01d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a");
}

TEST(NoteTest, RefusesAKeyWithAnyWrongCharacter) {
  const std::string text = ExampleKey().public_key().Text();
  EXPECT_EQ(PublicKey::Parse(text)->Text(), text);
  for (size_t i = 0; i < text.size(); ++i) {
    std::string changed = text;
    changed[i] ^= 1;
    EXPECT_FALSE(PublicKey::Parse(changed).ok()) << changed;
  }
}

TEST(NoteTest, ACosignerDoesNotPassForTheLedger) {
  const ExampleLedger ledger(3, 1);
  const PrivateKey peer = ExampleKey("peer");
  Note note = ledger.NoteOf(3);
  EXPECT_FALSE(peer.public_key().SignatureIn(note).ok());
  note.signatures.push_back(peer.Sign(note.checkpoint));
  note = Note::Parse(note.Text()).value();
  EXPECT_EQ(ledger.key().CheckOwnNote(note), OkStatus());
  EXPECT_TRUE(peer.public_key().SignatureIn(note).ok());
  EXPECT_FALSE(peer.public_key().CheckOwnNote(note).ok());
  note.signatures.resize(kSignaturesMax + 1, note.signatures[0]);
  EXPECT_FALSE(Note::Parse(note.Text()).ok());
}

TEST(LeafTest, ReadsWhatItWrites) {
  const TreeHead tree{5, LeafHash("x")};
  for (const Leaf& leaf :
       {Leaf{.at = Timestamp(7), .time = "t", .tree = tree},
        Leaf{.kind = Leaf::Kind::kState, .time = "t", .tree = tree},
        Leaf{.kind = Leaf::Kind::kGap, .at = Timestamp(9), .since = Timestamp(7)},
        Leaf{.kind = Leaf::Kind::kContinues, .origin = "a/b", .tree = tree}}) {
    EXPECT_EQ(Leaf::Parse(leaf.Text()).value(), leaf);
    EXPECT_FALSE(Leaf::Parse(leaf.Text() + "\n").ok());
  }
  for (const char* line : {"", "gap 1\n", "gap 01 2\n", "gap 1 2", "other 1 2\n"})
    EXPECT_FALSE(Leaf::Parse(line).ok()) << line;
}

TEST(LeafTest, EverySpellingOfAQuadHasOneCanonicalLine) {
  const auto canonical = [](std::string_view text) {
    const StatusOr<rdf::Quad> quad = ParseQuadLine(text);
    return quad.ok() ? CanonicalLine(*quad) : "refused";
  };
  EXPECT_EQ(canonical(" <urn:s>  <urn:p> \"\\u0041\"@EN <urn:g>"),
            "<urn:s> <urn:p> \"A\"@en <urn:g> .\n");
  EXPECT_EQ(canonical("_:a._.b <urn:p> <<( _:c <urn:p> <urn:o> )>> .\n"),
            "_:a._.b <urn:p> <<( _:c <urn:p> <urn:o> )>> .\n");
  EXPECT_EQ(ParseQuadLine("_:a._.b <urn:p> 1")->subject.value, "a..b");
  for (const char* text : {"", "<urn:s> <urn:p>", "<urn:s> <urn:p> 1 .\nA <urn:s> <urn:p> 2 ."})
    EXPECT_EQ(canonical(text), "refused") << text;
}

TEST(ProofTest, RefusesEveryChangedOrShortenedText) {
  const ExampleLedger ledger(11, 5);
  const std::string text = ledger.Prove(6, 2).Text();
  ASSERT_EQ(VerifyText(text, ledger.key()), OkStatus());
  EXPECT_FALSE(VerifyText(text, ExampleKey("other").public_key()).ok());
  for (size_t i = 0; i < text.size(); ++i) {
    std::string changed = text;
    changed[i] ^= 1;
    EXPECT_FALSE(VerifyText(changed, ledger.key()).ok()) << changed;
    EXPECT_FALSE(VerifyText(text.substr(0, i), ledger.key()).ok()) << i;
  }
  Proof proof = ledger.Prove(6, 2);
  proof.quad->added = false;
  EXPECT_FALSE(proof.Verify(ledger.key()).ok());
  proof.quad.reset();
  EXPECT_EQ(VerifyText(proof.Text(), ledger.key()), OkStatus());
}

TEST(ProofTest, NamesTheLineOfAnError) {
  std::string text = ExampleLedger(2, 1).Prove(0, 0).Text();
  text.replace(text.find("position 0"), 10, "position x");
  EXPECT_EQ(Message(Proof::Parse(text).status()), "line 4: expected \"position\" and a number");
}

// The size of a proof depends only on the lengths of its paths and numbers.
TEST(ProofTest, AProofAmongAMillionChangesIsUnder2KiB) {
  Proof proof = ExampleLedger(1, 1000).Prove(0, 0);
  proof.index = 500'000;
  proof.note.checkpoint.tree.size = 1'000'000;
  proof.path.resize(InclusionRanges(proof.index, 1'000'000).size());
  EXPECT_EQ(proof.path.size(), 20u);
  EXPECT_LT(proof.Text().size(), 2048u);
}

TEST(ExtensionTest, FitsOnlyTheOlderCheckpointOfItsOrigin) {
  const ExampleLedger ledger(11, 1), fork(11, 2);
  const Extension extension = Extension::Parse(ledger.Extend(5, 11).Text()).value();
  Checkpoint older = ledger.NoteOf(5).checkpoint;
  EXPECT_EQ(extension.Verify(ledger.key(), older), OkStatus());
  EXPECT_FALSE(extension.Verify(ledger.key(), ledger.NoteOf(6).checkpoint).ok());
  EXPECT_FALSE(fork.Extend(5, 11).Verify(ledger.key(), older).ok());
  older.origin += "0";
  EXPECT_FALSE(extension.Verify(ledger.key(), older).ok());
  for (const std::string& text :
       {extension.Text(), extension.note.Text(), ledger.Prove(1, 0).Text()})
    EXPECT_EQ(NoteIn(text).value(), extension.note);
}

}  // namespace
}  // namespace quadraft::ledger
