// Serves /merges (docs/merging.md).
#ifndef QUADRAFT_NODE_HTTP_MERGE_HANDLER_H_
#define QUADRAFT_NODE_HTTP_MERGE_HANDLER_H_

#include "core/base/task.h"
#include "net/http/server.h"
#include "node/auth/access.h"

namespace quadraft::node {

namespace merging {
class Merges;
}  // namespace merging

class MergeHandler {
 public:
  struct Parts {
    TaskScope& tasks;
    Access& access;
    merging::Merges& merges;
  };
  explicit MergeHandler(Parts parts) : parts_(parts) {}

  // Serves every path below /merges.
  void MergesPage(http::Request request, http::ResponseWriter writer);

 private:
  using Response = StatusOr<http::Response>;

  Task<void> Serve(http::Request request, http::ResponseWriter writer);
  Task<Response> List(const http::Request& request);
  Task<Response> ListConflicts(const http::Request& request, http::AnswerNotes& notes);
  Task<Response> Step(http::Request& request, http::AnswerNotes& notes);
  Task<Response> Command(const http::Request& request, http::AnswerNotes& notes);
  Task<Response> Describe(std::string iri, int status);
  Status CheckRight(const PrincipalPtr& by, auth::Action action, std::string_view graph);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_MERGE_HANDLER_H_
