// Spans as the body of an OTLP/HTTP request, in the protocol's JSON encoding.
#ifndef QUADRAFT_CORE_TRACE_OTLP_H_
#define QUADRAFT_CORE_TRACE_OTLP_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/trace/tracer.h"

namespace quadraft::trace {

// `resource` describes the process that made the spans. May be called from any thread.
std::string OtlpJson(const Attributes& resource, std::span<const SpanRecord> spans);

// The spans that a collector did not accept although it answered 200 (`partialSuccess`).
struct Rejection {
  uint64_t spans = 0;
  std::string reason;  // The beginning of the collector's message, in printable ASCII.
};
// An answer that is empty or not JSON rejects nothing.
Rejection RejectionIn(std::string_view answer);

}  // namespace quadraft::trace

#endif  // QUADRAFT_CORE_TRACE_OTLP_H_
