// Traces a node's requests (docs/traces.md). These functions begin a trace, pass it on to the
// leader and to other servers, and export it to a collector.
//
//   TraceRequest(tracer, "/sparql", request, writer);  // The span ends with the response.
//   trace::Span span(&tracer, TraceOf(writer), "read barrier");
//
// Use them on the event loop only.
#ifndef QUADRAFT_NODE_BASE_TRACES_H_
#define QUADRAFT_NODE_BASE_TRACES_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "core/trace/tracer.h"
#include "net/http/percent.h"
#include "net/http/server.h"

namespace quadraft::node {

struct TraceOptions {
  // Without a collector, nothing is traced.
  std::optional<http::Url> collector;
  // These headers are sent with each request to the collector.
  http::Headers headers;
  // The sampling rate in parts per million, as trace::Tracer takes it.
  uint64_t sampled_ppm = 0;
};

// Begins the span of a request, if its traceparent header or random sampling selects it.
void TraceRequest(trace::Tracer& tracer, std::string_view route, const http::Request& request,
                  http::ResponseWriter& writer);
// Adds the text of a query or update to the request's span, without its literals.
void TraceText(http::ResponseWriter& writer, std::string_view operation, std::string_view text);

// Returns the parent context for the work that is done for a request.
trace::Context TraceOf(http::ResponseWriter& writer);
trace::Context TraceOf(const proto::MutationRequest& request);
void PassOn(const trace::Context& context, proto::MutationRequest* request);
void PassOn(const trace::Context& context, http::Headers* headers);

// Sends the tracer's spans to the collector, for ever. `resource` describes this node.
Task<void> ExportSpans(Env& env, trace::Tracer& tracer, TraceOptions options,
                       trace::Attributes resource);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_TRACES_H_
