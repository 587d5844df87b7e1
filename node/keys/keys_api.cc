// The paths for the keys of encryption at rest, and their description.
#include "node/api/call.h"
#include "node/keys/keys.h"
#include "node/keys/sealed_env.h"

namespace quadraft::node {
namespace {

HttpAnswer ReportKeys(const Call& call) {
  co_return JsonTextResponse(co_await call.Get<Keys>().Report());
}

HttpAnswer RotateKeys(const Call& call) {
  QR_CO_RETURN_IF_ERROR(co_await call.Get<Keys>().RequestRotation(call.Deadline()));
  co_return co_await ReportKeys(call);
}

void InstallKeys(const FeatureContext& context) {
  SealedEnv* const sealed = context.services.Find<SealedEnv>();
  context.services.Add<Keys>(context, sealed == nullptr ? nullptr : &sealed->folder());
}

// clang-format off
constexpr Path kKeysPaths[] = {
    Spec("/keys", auth::kOperate,
         "Reports how each node's folder is encrypted, and which master keys may be destroyed.",
         {OnGet(ReportKeys).Returns("Keys")}),
    Spec("/keys/rotate", auth::kOperate,
         "Makes every node draw a new data key and encrypt its files anew.",
         {OnPost(RotateKeys).Returns("Keys @commit")}),
};
// clang-format on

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
  return {.paths = kKeysPaths,
          .responses = kKeysResponses,
          .schemas = kKeysSchemas,
          .manual = "encryption.md",
          .rules = &kIgnoresUnknown};
}

const Feature kKeysFeature = {.install = InstallKeys, .api = KeysApi};

}  // namespace quadraft::node
