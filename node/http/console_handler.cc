#include "node/http/console_handler.h"

#include <utility>

#include "core/base/bytes.h"
#include "node/http/openapi.h"
#include "node/http/paths.h"
#include "node/http/responses.h"

namespace quadraft::node {
namespace {

constexpr size_t kNonceBytes = 16;

}  // namespace

void ConsoleHandler::Greeting(http::Request request, http::ResponseWriter writer) {
  if (WantsPage(request) && !parts_.console.empty())
    return SendResponse(writer, {.status = 303, .headers = {{"location", "/console/"}}});
  SendResponse(writer,
               TextResponse(200, StrCat("QuadRaft node ", parts_.id, "; ", PathsInShort(), "\n")));
}

void ConsoleHandler::Console(http::Request request, http::ResponseWriter writer) {
  SendResponse(writer,
               ConsolePage(parts_.console, request, HexEncode(parts_.logins.Secret(kNonceBytes))));
}

void ConsoleHandler::OpenApi(http::Request, http::ResponseWriter writer) {
  if (openapi_.empty()) openapi_ = openapi::DocumentJson();
  RespondJson(writer, openapi_);
}

}  // namespace quadraft::node
