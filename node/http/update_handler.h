// Turns HTTP requests that change data into requests for the update path (node/update/mutations.h),
// and their outcomes into responses. The SPARQL protocol and the Graph Store both end here.
#ifndef QUADRAFT_NODE_HTTP_UPDATE_HANDLER_H_
#define QUADRAFT_NODE_HTTP_UPDATE_HANDLER_H_

#include <string>
#include <string_view>

#include "node/base/metrics.h"
#include "node/http/authorizer.h"
#include "node/http/graph_store.h"
#include "node/http/handlers.h"
#include "node/query/queries.h"
#include "node/update/mutations.h"
#include "node/update/update_text.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {

struct UpdateTime {
  MonotonicTime deadline;
  // How long to look for a leader, not counting time spent executing.
  Duration leader_timeout;
  // If the client has set the deadline, it gets an answer then even while a commit is open.
  bool set_by_client = false;
};

class UpdateHandler {
 public:
  explicit UpdateHandler(const Front& node) : node_(node) {}

  // Runs a SPARQL update, or its dry run.
  Task<void> Update(sparql::ProtocolRequest decoded, http::Request request,
                    http::ResponseWriter writer);
  // Runs `request` and responds as `success` says. If the writer belongs to a transaction over
  // several requests, that transaction takes the update instead.
  Task<void> Mutate(proto::MutationRequest request, UpdateTime time, std::string accept,
                    Success success, http::ResponseWriter writer);
  // Responds with what `request` would change. `warning` must outlive the task, and may be empty.
  Task<void> Preview(proto::MutationRequest request, PrincipalPtr by, MonotonicTime deadline,
                     std::string accept, std::string_view warning, http::ResponseWriter writer);
  // Sends the answer to an update. `counted` says whether the client may learn how many quads have
  // changed.
  void Respond(const StatusOr<proto::MutationResponse>& response, const Success& success,
               bool counted, std::string_view accept, http::ResponseWriter& writer);
  // Returns the time limits for an update of `bytes`. Unless the request sets a timeout, plain data
  // gets only the time to find a leader and to travel, and an `evaluated` update gets more.
  UpdateTime TimeOf(const sparql::RequestOptions& options, size_t bytes, bool evaluated) const;

  // Opens or closes a session.
  HttpAnswer ChangeSession(const Call& call, proto::SessionRequest session);

 private:
  // Reads a long text on a worker, and reads any text again if stored prefixes change its meaning.
  // An error in the text is left in its `status`.
  Task<Status> FinishReading(std::shared_ptr<UpdateText> text, bool is_read);
  // Returns how the update is answered at Blazegraph's paths. It began at `began`.
  Task<Success> AsBlazegraphAnswers(std::shared_ptr<UpdateText> text, MonotonicTime began);
  // Runs the update whose text has been read, or responds with the error in it.
  void Submit(UpdateText& text, const http::Request& request, Success success,
              http::ResponseWriter writer);
  // Starts `update` as a batched update, or responds with the reason why it cannot be one.
  Task<void> StartInBatches(proto::MutationRequest update, sparql::RequestOptions options,
                            uint64_t fingerprint, PrincipalPtr by, std::string accept,
                            http::ResponseWriter writer);
  void NoteDuration(Duration took, const StatusOr<proto::MutationResponse>& response,
                    const std::string& text);

  const Front& node_;
};

HttpAnswer OpenUpdateSession(const Call& call);
HttpAnswer CloseUpdateSession(const Call& call);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_UPDATE_HANDLER_H_
