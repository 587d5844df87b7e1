// `quadraft ledger cosign` carries a checkpoint from the ledger's cluster to a peer, and the peer's
// signature back. Both clusters check what they get, so the command needs nobody's trust.
#include <iostream>

#include "core/ledger/words.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/login.h"
#include "tools/cli/protection/ledger_commands.h"

namespace quadraft::cli {
namespace {

// Another command may cosign the same ledger between the two requests to the peer.
constexpr int kCosignAttemptsMax = 3;

Task<Status> PostKeyAnd(LedgerClient& client, std::string path, std::string key, std::string member,
                        std::string text) {
  nlohmann::json body;
  body["key"] = std::move(key);
  body[member] = std::move(text);
  const std::string json = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  co_return (co_await client.Send("POST", std::move(path), "", "application/json", json)).status();
}

// Returns the note with both signatures.
Task<StatusOr<ledger::Note>> AskPeer(LedgerClient& own, LedgerClient& peer, std::string path,
                                     std::string origin) {
  const StatusOr<nlohmann::json> cosigner = co_await peer.GetJson("/cosigner");
  QR_CO_RETURN_IF_ERROR(Annotate(cosigner.status(), "the peer"));
  uint64_t signed_size = 0;
  for (const nlohmann::json& known : ArrayAt(*cosigner, "origins")) {
    if (ValueAt(known, "origin") == origin)
      signed_size = ledger::NumberOfText(ValueAt(known, "size")).value_or(0);
  }
  QR_CO_ASSIGN_OR_RETURN(std::string extension,
                         co_await own.Get(path + "/extension", StrCat("old=", signed_size)));
  const StatusOr<http::Response> answer =
      co_await peer.Send("POST", "/cosigner/checkpoints", "", "text/plain", std::move(extension));
  QR_CO_RETURN_IF_ERROR(Annotate(answer.status(), "the peer"));
  co_return ledger::Note::Parse(answer->body);
}

}  // namespace

Task<Status> CosignLedger(Env& env, LedgerClient& own, const LedgerOptions& options) {
  QR_CO_ASSIGN_OR_RETURN(std::vector<std::string> endpoints, ParseEndpoints(options.peer));
  LedgerClient peer(env, std::move(endpoints), options.common);
  // The login in the environment is that of the ledger's cluster, which the peer must not get.
  http::Headers login;
  if (!options.peer_token_file.empty()) {
    QR_CO_ASSIGN_OR_RETURN(const std::string token, ReadSecret(options.peer_token_file));
    login.emplace_back("authorization", StrCat("Bearer ", token));
  }
  peer.cluster().UseOnlyLogin(std::move(login));

  const std::string path = StrCat("/ledgers/", options.name);
  QR_CO_ASSIGN_OR_RETURN(const std::string newest, co_await own.Get(path + "/checkpoint", ""));
  QR_CO_ASSIGN_OR_RETURN(const ledger::Note first, ledger::Note::Parse(newest));
  const std::string& origin = first.checkpoint.origin;
  if (options.introduce) {
    QR_CO_ASSIGN_OR_RETURN(const nlohmann::json ledger, co_await own.GetJson(path));
    const Status introduced =
        co_await PostKeyAnd(peer, "/cosigner/origins", ValueAt(ledger, "key"), "origin", origin);
    QR_CO_RETURN_IF_ERROR(Annotate(introduced, "the peer"));
  }
  StatusOr<ledger::Note> note = co_await AskPeer(own, peer, path, origin);
  for (int attempt = 1; attempt < kCosignAttemptsMax && absl::IsAborted(note.status()); ++attempt)
    note = co_await AskPeer(own, peer, path, origin);
  QR_CO_RETURN_IF_ERROR(note.status());
  const StatusOr<nlohmann::json> cosigner = co_await peer.GetJson("/cosigner");
  QR_CO_RETURN_IF_ERROR(Annotate(cosigner.status(), "the peer"));
  QR_CO_RETURN_IF_ERROR(co_await PostKeyAnd(own, path + "/cosigned", ValueAt(*cosigner, "key"),
                                            "checkpoint", note->Text()));
  std::cout << note->signatures.back().key_name << " has cosigned the checkpoint with "
            << note->checkpoint.tree.size << " leaves.\n";
  co_return OkStatus();
}

}  // namespace quadraft::cli
