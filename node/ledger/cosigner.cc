#include "node/ledger/cosigner.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/ledger/words.h"
#include "node/base/fields.h"
#include "node/cluster/cluster_metadata.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kCosignerKeyRecord = "cosigner/key", kCosignedRecords = "cosigned/";
constexpr size_t kCosignerIdBytes = 8;

std::string EncodeCosigned(const CosignedOrigin& origin) {
  FieldWriter out;
  out.Text(origin.key);
  out.Number(origin.last.tree.size);
  out.Text(ledger::TextOf(origin.last.tree.root));
  return out.encoded();
}

StatusOr<CosignedOrigin> DecodeCosigned(std::string_view origin, std::string_view value) {
  FieldReader in(value);
  CosignedOrigin decoded;
  decoded.key = in.Text();
  decoded.last.origin = origin;
  decoded.last.tree.size = in.Number();
  const std::optional<ledger::Digest> root = ledger::DigestOfText(in.Text());
  if (!root) return DataLoss("the stored record of a cosigned origin is malformed");
  decoded.last.tree.root = *root;
  return decoded;
}

// Returns the ledger's signature if the extension may be cosigned.
StatusOr<ledger::Signature> CheckExtends(const ledger::Extension& extension,
                                         const CosignedOrigin& known) {
  QR_ASSIGN_OR_RETURN(const ledger::PublicKey key, ledger::PublicKey::Parse(known.key));
  Status verified = key.CheckOwnNote(extension.note);
  if (verified.ok() && !QR_MUTANT("peer-cosigns-fork")) {
    if (extension.old_size != known.last.tree.size) {
      return Aborted("nothing was signed: the last checkpoint that this cluster has cosigned has ",
                     known.last.tree.size, " leaves, so the extension must begin there");
    }
    verified = extension.Verify(key, known.last);
  }
  if (verified.ok()) return key.SignatureIn(extension.note);
  return sparql::UnprocessableContent(StrCat("nothing was signed: ", verified.message()));
}

}  // namespace

Cosigner::Cosigner(LedgerStore& store)
    : store_(store), origins_(context_, kCosignedRecords, &DecodeCosigned, &EncodeCosigned) {}

std::string Cosigner::ClusterId() const {
  const std::string* const id = context_.records().Find(kClusterRecord);
  return id == nullptr ? std::string() : *id;
}

std::optional<ledger::PrivateKey> Cosigner::Key() const {
  const std::string* const value = context_.records().Find(kCosignerKeyRecord);
  if (value == nullptr) return std::nullopt;
  FieldReader in(*value);
  const std::string cluster = in.Text(), id = in.Text();
  const StatusOr<crypto::Key> seed = crypto::Key::FromBytes(in.Text());
  if (cluster != ClusterId() || !seed.ok()) return std::nullopt;
  return ledger::PrivateKey(StrCat("quadraft-cosigner/", HexEncode(id)), *seed);
}

Task<StatusOr<ledger::PrivateKey>> Cosigner::EnsureKey() {
  RecordEdit draw = [this](std::optional<std::string>* value) {
    if (Key()) return OkStatus();
    FieldWriter out;
    out.Text(ClusterId());
    out.Text(context_.env.Secret(kCosignerIdBytes));
    out.Text(context_.env.Secret(crypto::kKeyBytes));
    *value = out.encoded();
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen());
  QR_CO_RETURN_IF_ERROR(
      co_await ChangeRecord(context_, std::string(kCosignerKeyRecord), std::move(draw)));
  std::optional<ledger::PrivateKey> key = Key();
  if (!key) co_return Unavailable("the cluster is being restored or recovered");
  co_return *std::move(key);
}

Task<Status> Cosigner::Introduce(ledger::PublicKey key, std::string origin) {
  if (!key.Owns(origin))
    co_return InvalidArgument("an origin begins with the name of its ledger's key and a slash");
  QR_CO_RETURN_IF_ERROR((co_await EnsureKey()).status());
  Catalog<CosignedOrigin>::Edit add = [&](std::optional<CosignedOrigin>* known) {
    if (*known) {
      if ((*known)->key == key.Text()) return OkStatus();
      return AlreadyExists("nothing was done: this cluster knows that origin with another key");
    }
    if (origins_.all().size() >= kOriginsMax)
      return AlreadyExists("nothing was done: a cluster cosigns at most ", kOriginsMax, " origins");
    *known = {key.Text(), {origin, {0, ledger::Frontier().Root()}}};
    return OkStatus();
  };
  co_return co_await origins_.Change(origin, std::move(add));
}

Task<StatusOr<ledger::Note>> Cosigner::Cosign(ledger::Extension extension) {
  const ledger::Checkpoint& checkpoint = extension.note.checkpoint;
  Status unknown = NotFound(
      "nothing was signed: this cluster does not know the origin ", checkpoint.origin,
      ", because the ledger is new or was restored or recovered; an admin of this cluster can "
      "introduce it with `quadraft ledger cosign --introduce`");
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen());
  if (!origins_.all().contains(checkpoint.origin)) co_return unknown;
  QR_CO_ASSIGN_OR_RETURN(const ledger::PrivateKey key, co_await EnsureKey());
  ledger::Signature own;
  Catalog<CosignedOrigin>::Edit advance = [&](std::optional<CosignedOrigin>* known) -> Status {
    if (!*known) return unknown;
    QR_ASSIGN_OR_RETURN(own, CheckExtends(extension, **known));
    (*known)->last = checkpoint;
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await origins_.Change(checkpoint.origin, std::move(advance)));
  ledger::Note note{checkpoint, {own, key.Sign(checkpoint)}};
  co_return note;
}

}  // namespace quadraft::node
