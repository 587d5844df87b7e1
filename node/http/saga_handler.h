// Serves /sagas and /triggers (docs/sagas.md).
#ifndef QUADRAFT_NODE_HTTP_SAGA_HANDLER_H_
#define QUADRAFT_NODE_HTTP_SAGA_HANDLER_H_

#include <string>

#include "core/base/status.h"
#include "core/base/task.h"
#include "core/http/message.h"
#include "net/http/server.h"

namespace quadraft::node {

class Sagas;

class SagaHandler {
 public:
  struct Parts {
    TaskScope& tasks;
    Sagas& sagas;
  };
  explicit SagaHandler(Parts parts) : parts_(parts) {}

  void ListPage(http::Request request, http::ResponseWriter writer);
  void ResumePage(http::Request request, http::ResponseWriter writer);
  void DefinitionPage(http::Request request, http::ResponseWriter writer);
  void SagaPage(http::Request request, http::ResponseWriter writer);
  // Serves cancel, retry and skip.
  void CommandPage(http::Request request, http::ResponseWriter writer);
  void TriggersPage(http::Request request, http::ResponseWriter writer);
  void TriggerPage(http::Request request, http::ResponseWriter writer);

 private:
  using Answer = Task<StatusOr<http::Response>>;
  using Page = Answer (SagaHandler::*)(const http::Request&, http::ResponseWriter&);

  Task<void> Serve(Page page, http::Request request, http::ResponseWriter writer);
  Answer List(const http::Request& request, http::ResponseWriter& writer);
  Answer Resume(const http::Request& request, http::ResponseWriter& writer);
  Answer Definition(const http::Request& request, http::ResponseWriter& writer);
  Answer Saga(const http::Request& request, http::ResponseWriter& writer);
  Answer Command(const http::Request& request, http::ResponseWriter& writer);
  Answer Triggers(const http::Request& request, http::ResponseWriter& writer);
  Answer Trigger(const http::Request& request, http::ResponseWriter& writer);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_SAGA_HANDLER_H_
