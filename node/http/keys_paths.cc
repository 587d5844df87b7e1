// The paths for the keys of encryption at rest, and their description.
#include "node/http/keys_handler.h"
#include "node/http/path_rows.h"

namespace quadraft::node {
namespace {

constexpr Path kKeysPaths[] = {
    {"/keys",
     "GET",
     auth::kOperate,
     auth::kOperate,
     Call<&KeysHandler::KeysPage>,
     "Reports how each node's folder is encrypted, and which master keys may be destroyed.",
     kPlain,
     {openapi::OnGet().Returns("Keys").See("encryption.md")}},
    {"/keys/rotate",
     "POST",
     auth::kOperate,
     auth::kOperate,
     Call<&KeysHandler::KeysPage>,
     "Makes every node draw a new data key and encrypt its files anew.",
     kPlain,
     {openapi::OnPost().Returns("Keys @commit").See("encryption.md")}},
};

constexpr openapi::Response kKeysResponses[] = {
    {"Keys", 200, "The body describes the keys of all members.", "application/json=Keys"},
};

constexpr openapi::Schema kKeysSchemas[] = {
    {"Keys",
     "The encryption of a cluster. `done` is true once every member has followed the setting and "
     "all rotations. `destroyable` names the former master keys that no member needs.",
     "encryption:'on'|'off'|'unset' rotations:integer done:boolean nodes:NodeKeys[] "
     "destroyable:string[]"},
    {"NodeKeys", "The encryption of one member's folder. It has names and ids, and never a key.",
     "node:integer state:'plain'|'encrypting'|'encrypted'|'rotating'|'decrypting'|'unknown' "
     "master_key?:string data_keys?:DataKey[] next_rotation?:string files_left?:integer "
     "bytes_left?:integer stalled?:boolean problem?:string master_key_problem?:string"},
    {"DataKey", "A key in a node's keyring.", "id:string created:string"},
};

}  // namespace

ApiPart KeysApi() {
  return {.paths = kKeysPaths, .responses = kKeysResponses, .schemas = kKeysSchemas};
}

}  // namespace quadraft::node
