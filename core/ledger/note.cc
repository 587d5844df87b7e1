#include "core/ledger/note.h"

#include <openssl/curve25519.h>
#include <openssl/mem.h>

#include <array>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/ledger/words.h"

namespace quadraft::ledger {
namespace {

// A signature's line begins with an em dash and a space.
constexpr std::string_view kSignatureMark = "\xE2\x80\x94 ";
constexpr std::string_view kEd25519Type = "\1";
constexpr size_t kKeyIdBytes = 4;

const uint8_t* Unsigned(std::string_view bytes) {
  return reinterpret_cast<const uint8_t*>(bytes.data());
}

bool IsKeyName(std::string_view name) {
  return IsWord(name) && name.find('+') == std::string_view::npos;
}

// BoringSSL's form of a key, which is wiped afterwards.
struct KeyPair {
  explicit KeyPair(const crypto::Key& seed) {
    ED25519_keypair_from_seed(open.data(), secret.data(), Unsigned(seed.bytes()));
  }
  KeyPair(const KeyPair&) = delete;
  KeyPair& operator=(const KeyPair&) = delete;
  ~KeyPair() { OPENSSL_cleanse(secret.data(), secret.size()); }

  std::string PublicBytes() const { return {open.begin(), open.end()}; }

  std::array<uint8_t, ED25519_PUBLIC_KEY_LEN> open{};
  std::array<uint8_t, ED25519_PRIVATE_KEY_LEN> secret{};
};

std::optional<Signature> TakeSignature(std::string_view* text) {
  std::string_view line = TakeUntil('\n', text).value_or("");
  if (!line.starts_with(kSignatureMark)) return std::nullopt;
  line.remove_prefix(kSignatureMark.size());
  const std::string_view name = TakeUntil(' ', &line).value_or("");
  std::optional<std::string> bytes = IsWord(line) ? BytesOfBase64(line) : std::nullopt;
  if (!IsKeyName(name) || !bytes || bytes->size() <= kKeyIdBytes) return std::nullopt;
  return Signature{std::string(name), *std::move(bytes)};
}

}  // namespace

std::string Checkpoint::Text() const {
  return StrCat(origin, "\n", tree.size, "\n", TextOf(tree.root), "\n");
}

StatusOr<Note> Note::Parse(std::string_view text) {
  const std::string_view origin = TakeUntil('\n', &text).value_or("");
  const std::optional<uint64_t> size = NumberOfText(TakeUntil('\n', &text).value_or(""));
  const std::optional<Digest> root = DigestOfText(TakeUntil('\n', &text).value_or(""));
  if (!IsWord(origin) || !size || *size > kTreeSizeMax || !root || TakeUntil('\n', &text) != "") {
    return InvalidArgument(
        "a checkpoint begins with three lines, which have its origin, its size and its root, and "
        "an empty line");
  }
  Note note{.checkpoint = {std::string(origin), {*size, *root}}, .signatures = {}};
  while (note.signatures.empty() || !text.empty()) {
    if (note.signatures.size() == kSignaturesMax)
      return InvalidArgument("a checkpoint has at most ", kSignaturesMax, " signatures");
    std::optional<Signature> signature = TakeSignature(&text);
    if (!signature) {
      return InvalidArgument("signature ", note.signatures.size() + 1,
                             " of the checkpoint is not a whole line with an em dash, the name of "
                             "a key and base64");
    }
    note.signatures.push_back(*std::move(signature));
  }
  return note;
}

std::string Note::Text() const {
  std::string text = StrCat(checkpoint.Text(), "\n");
  for (const Signature& signature : signatures)
    StrAppend(&text, kSignatureMark, signature.key_name, " ", Base64Of(signature.bytes), "\n");
  return text;
}

PublicKey::PublicKey(std::string name, std::string bytes)
    : name_(std::move(name)),
      bytes_(std::move(bytes)),
      id_(Sha256({name_, "\n", kEd25519Type, bytes_}).data(), kKeyIdBytes) {}

StatusOr<PublicKey> PublicKey::Parse(std::string_view text) {
  std::string_view rest = text;
  const std::string_view name = TakeUntil('+', &rest).value_or("");
  TakeUntil('+', &rest);
  const std::string typed = BytesOfBase64(rest).value_or("");
  if (!IsKeyName(name) || typed.size() != kEd25519Type.size() + ED25519_PUBLIC_KEY_LEN)
    return InvalidArgument("a public key has the form NAME+ID+BASE64, and is one for Ed25519");
  PublicKey key(std::string(name), typed.substr(kEd25519Type.size()));
  if (key.Text() != text)
    return InvalidArgument("the public key does not fit its id, so it was copied wrongly");
  return key;
}

std::string PublicKey::Text() const {
  return StrCat(name_, "+", HexEncode(id_), "+", Base64Of(StrCat(kEd25519Type, bytes_)));
}

StatusOr<Signature> PublicKey::SignatureIn(const Note& note) const {
  const std::string text = note.checkpoint.Text();
  for (const Signature& signature : note.signatures) {
    if (signature.key_name != name_ || !signature.bytes.starts_with(id_)) continue;
    if (signature.bytes.size() == kKeyIdBytes + ED25519_SIGNATURE_LEN &&
        ED25519_verify(Unsigned(text), text.size(), Unsigned(signature.bytes) + kKeyIdBytes,
                       Unsigned(bytes_)) == 1) {
      return signature;
    }
    return DataLoss("the signature of ", name_, " does not fit the checkpoint");
  }
  return DataLoss("the checkpoint has no signature of the key ", name_, "+", HexEncode(id_));
}

bool PublicKey::Owns(std::string_view origin) const {
  return IsWord(origin) && origin.starts_with(StrCat(name_, "/"));
}

Status PublicKey::CheckOwnNote(const Note& note) const {
  QR_RETURN_IF_ERROR(SignatureIn(note).status());
  if (Owns(note.checkpoint.origin)) return OkStatus();
  return DataLoss("the key ", name_, " is not that of the ledger ", note.checkpoint.origin);
}

PrivateKey::PrivateKey(std::string name, const crypto::Key& seed)
    : seed_(seed), public_(std::move(name), KeyPair(seed).PublicBytes()) {
  QR_CHECK(IsKeyName(public_.name()));
}

Signature PrivateKey::Sign(const Checkpoint& checkpoint) const {
  const std::string text = checkpoint.Text();
  std::array<uint8_t, ED25519_SIGNATURE_LEN> bytes{};
  QR_CHECK(ED25519_sign(bytes.data(), Unsigned(text), text.size(), KeyPair(seed_).secret.data()) ==
           1);
  return {public_.name(), public_.id_ + std::string(bytes.begin(), bytes.end())};
}

}  // namespace quadraft::ledger
