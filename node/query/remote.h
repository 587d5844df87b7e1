// What a node asks of others on behalf of queries and updates: SPARQL endpoints (SERVICE) and documents (LOAD), by HTTP over the
// seam, so in the simulator too. Only what an operator allowed (sparql/federation/allow_list.h), only so long, only so much.
//
//   QR_CO_RETURN_IF_ERROR(co_await remote.AnswerServices(query, view, limits, cancelled));   // Then the query has none left.
//   QR_CO_RETURN_IF_ERROR(co_await remote.Prepare(update, limits));                          // Nor the update a LOAD.
//
// Errors: PermissionDenied (not allowed), Aborted with HTTP status 502 (no answer, or none that helps), ResourceExhausted,
// InvalidArgument, Cancelled. SILENT hides all but the last and what is wrong with the query itself. Nothing was changed. Loop only.
#ifndef QUADRAFT_NODE_QUERY_REMOTE_H_
#define QUADRAFT_NODE_QUERY_REMOTE_H_

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "core/trace/tracer.h"
#include "node/cluster/live_settings.h"
#include "sparql/engine.h"
#include "sparql/federation/federation.h"
#include "sparql/federation/remote_logins.h"
#include "sparql/gather/gatherer.h"

namespace quadraft::node {

struct RemoteOptions {
  std::vector<std::string> service_allow, load_allow;  // Entries of an AllowList: the first Rules.
  sparql::RemoteLogins logins;                         // What they are shown.
  Duration timeout = seconds(30);                      // Of one request.
  size_t answer_bytes_max = 64u << 20;                 // Of one answer or document, and of all documents of one update.
  // The file that LOAD <file:///path> names, at most so many bytes; null: no file may be read. Called off the loop.
  std::function<StatusOr<std::string>(const std::string& path, size_t bytes_max)> read_file;
};

class Remote {
 public:
  static constexpr size_t kParallelMax = 8;     // Requests of one SERVICE pattern at a time.
  static constexpr size_t kUnderWayMax = 256;   // Of the whole node; more: ResourceExhausted.
  static constexpr size_t kLoadsMax = 64;       // Documents of one update.
  static constexpr int kRedirectsMax = 5;       // Of one document or request. Each place must be allowed.
  using Flag = std::shared_ptr<std::atomic<bool>>;

  // `rules`: whom it may ask. `tracer` may be null.
  Remote(Env& env, RemoteOptions options, LiveSettings& rules, trace::Tracer* tracer = nullptr)
      : env_(env), options_(std::move(options)), settings_(rules), tracer_(tracer) {}

  bool federates() const { return !settings_.services().empty(); }
  bool loads() const { return !settings_.documents().empty() || options_.read_file != nullptr; }

  // Puts answers in the place of every SERVICE of the query. `cancelled` is what limits.cancelled points to. `parent`: the trace that its
  // requests belong to, if any; it outlives the task.
  Task<Status> AnswerServices(std::shared_ptr<sparql::Query> query, std::shared_ptr<const store::ReadView> view,
                              sparql::QueryLimits limits, Flag cancelled, const trace::Context* parent = nullptr);
  // The same over remote shards, within the limits of `gatherer`.
  Task<Status> AnswerServices(std::shared_ptr<sparql::Query> query, std::shared_ptr<sparql::Gatherer> gatherer, Flag cancelled,
                              const trace::Context* parent);
  // The same for every WHERE of the update, without a look at the data; and documents in the place of every LOAD.
  Task<Status> Prepare(std::shared_ptr<sparql::Update> update, sparql::QueryLimits limits, const trace::Context* parent = nullptr);

 private:
  struct Asking;
  class Fan;
  struct Call {
    Status refused;  // Then there is nothing to send.
    std::string url;
    http::Request request;
  };
  using Answers = std::vector<StatusOr<http::Response>>;

  Task<Status> Answer(std::shared_ptr<Asking> asking, const trace::Context* parent);
  Task<Status> FindCalls(std::shared_ptr<Asking> asking);
  Task<Answers> SendWhereItWent(std::vector<Call> calls, MonotonicTime deadline, Flag cancelled);
  Task<Status> Load(std::shared_ptr<sparql::Update> update, size_t number, MonotonicTime deadline, size_t* bytes_left,
                    const trace::Context* parent);
  Task<StatusOr<http::Response>> Fetch(std::string* iri, MonotonicTime deadline, size_t bytes_max, const trace::Context& context);
  Task<Answers> Send(std::vector<Call> calls, MonotonicTime deadline, size_t bytes_max, Flag cancelled);

  Env& env_;
  const RemoteOptions options_;
  LiveSettings& settings_;
  trace::Tracer* const tracer_;
  size_t under_way_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_REMOTE_H_
