#include "node/ledger/cosigner.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/ledger/words.h"
#include "node/cluster/cluster_metadata.h"
#include "node/saga/fields.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kCosignerKeyRecord = "cosigner/key", kCosignedRecords = "cosigned/";
constexpr size_t kCosignerIdBytes = 8;

std::string EncodeCosigned(const CosignedOrigin& origin) {
  saga::FieldWriter out;
  out.Text(origin.key);
  out.Number(origin.last.tree.size);
  out.Text(ledger::TextOf(origin.last.tree.root));
  return out.encoded();
}

StatusOr<CosignedOrigin> DecodeCosigned(std::string_view origin, std::string_view value) {
  saga::FieldReader in(value);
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

std::string Cosigner::ClusterId() const {
  const std::string* const id = store_.records().Find(kClusterRecord);
  return id == nullptr ? std::string() : *id;
}

std::optional<ledger::PrivateKey> Cosigner::Key() const {
  const std::string* const value = store_.records().Find(kCosignerKeyRecord);
  if (value == nullptr) return std::nullopt;
  saga::FieldReader in(*value);
  const std::string cluster = in.Text(), id = in.Text();
  const StatusOr<crypto::Key> seed = crypto::Key::FromBytes(in.Text());
  if (cluster != ClusterId() || !seed.ok()) return std::nullopt;
  return ledger::PrivateKey(StrCat("quadraft-cosigner/", HexEncode(id)), *seed);
}

Task<StatusOr<ledger::PrivateKey>> Cosigner::EnsureKey() {
  LedgerStore::ValueEdit draw = [this](std::optional<std::string>* value) {
    if (Key()) return OkStatus();
    saga::FieldWriter out;
    out.Text(ClusterId());
    out.Text(store_.parts().env.Secret(kCosignerIdBytes));
    out.Text(store_.parts().env.Secret(crypto::kKeyBytes));
    *value = out.encoded();
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen());
  QR_CO_RETURN_IF_ERROR(
      co_await store_.ChangeRecord(std::string(kCosignerKeyRecord), std::move(draw)));
  std::optional<ledger::PrivateKey> key = Key();
  if (!key) co_return Unavailable("the cluster is being restored or recovered");
  co_return *std::move(key);
}

StatusOr<std::vector<CosignedOrigin>> Cosigner::Origins() const {
  std::vector<CosignedOrigin> origins;
  const txn::RecordTable::Records& table = store_.records().records();
  for (auto it = table.lower_bound(kCosignedRecords);
       it != table.end() && it->first.starts_with(kCosignedRecords); ++it) {
    QR_ASSIGN_OR_RETURN(CosignedOrigin origin,
                        DecodeCosigned(it->first.substr(kCosignedRecords.size()), it->second));
    origins.push_back(std::move(origin));
  }
  return origins;
}

Task<Status> Cosigner::Introduce(ledger::PublicKey key, std::string origin) {
  if (!key.Owns(origin))
    co_return InvalidArgument("an origin begins with the name of its ledger's key and a slash");
  QR_CO_RETURN_IF_ERROR((co_await EnsureKey()).status());
  LedgerStore::ValueEdit add = [&](std::optional<std::string>* value) -> Status {
    if (*value) {
      QR_ASSIGN_OR_RETURN(const CosignedOrigin known, DecodeCosigned(origin, **value));
      if (known.key == key.Text()) return OkStatus();
      return AlreadyExists("nothing was done: this cluster knows that origin with another key");
    }
    if (store_.records().SummaryOf(kCosignedRecords).count >= kOriginsMax)
      return AlreadyExists("nothing was done: a cluster cosigns at most ", kOriginsMax, " origins");
    *value = EncodeCosigned({key.Text(), {origin, {0, ledger::Frontier().Root()}}});
    return OkStatus();
  };
  co_return co_await store_.ChangeRecord(StrCat(kCosignedRecords, origin), std::move(add));
}

Task<StatusOr<ledger::Note>> Cosigner::Cosign(ledger::Extension extension) {
  const ledger::Checkpoint& checkpoint = extension.note.checkpoint;
  const std::string record = StrCat(kCosignedRecords, checkpoint.origin);
  Status unknown = NotFound(
      "nothing was signed: this cluster does not know the origin ", checkpoint.origin,
      ", because the ledger is new or was restored or recovered; an admin of this cluster can "
      "introduce it with `quadraft ledger cosign --introduce`");
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen());
  if (store_.records().Find(record) == nullptr) co_return unknown;
  QR_CO_ASSIGN_OR_RETURN(const ledger::PrivateKey key, co_await EnsureKey());
  ledger::Signature own;
  LedgerStore::ValueEdit advance = [&](std::optional<std::string>* value) -> Status {
    if (!*value) return unknown;
    QR_ASSIGN_OR_RETURN(CosignedOrigin known, DecodeCosigned(checkpoint.origin, **value));
    QR_ASSIGN_OR_RETURN(own, CheckExtends(extension, known));
    known.last = checkpoint;
    *value = EncodeCosigned(known);
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await store_.ChangeRecord(record, std::move(advance)));
  ledger::Note note{checkpoint, {own, key.Sign(checkpoint)}};
  co_return note;
}

}  // namespace quadraft::node
