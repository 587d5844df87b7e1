// Serves /ledgers and /cosigner (docs/ledger.md).
#ifndef QUADRAFT_NODE_HTTP_LEDGER_HANDLER_H_
#define QUADRAFT_NODE_HTTP_LEDGER_HANDLER_H_

#include <string>

#include "core/base/task.h"
#include "net/http/server.h"

namespace quadraft::node {

class Access;
class Ledgers;

class LedgerHandler {
 public:
  struct Parts {
    TaskScope& tasks;
    Access& access;
    Ledgers& ledgers;
  };
  explicit LedgerHandler(Parts parts) : parts_(parts) {}

  // Serves every path below /ledgers and /cosigner.
  void LedgersPage(http::Request request, http::ResponseWriter writer);

 private:
  using Answer = Task<StatusOr<http::Response>>;

  Task<void> Serve(http::Request request, http::ResponseWriter writer);
  Answer Route(const http::Request& request, http::AnswerNotes* notes);
  Answer List(const http::Request& request);
  Answer Manage(const http::Request& request, std::string name);
  Task<StatusOr<std::string>> Describe(const http::Request& request, std::string name);
  Answer ReadTree(const http::Request& request, std::string name, std::string page);
  Answer ProveQuad(const http::Request& request, std::string name, http::AnswerNotes* notes);
  Answer Cosign(const http::Request& request);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_LEDGER_HANDLER_H_
