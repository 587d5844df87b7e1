// Spans as the body of an OTLP/HTTP request, in the protocol's JSON encoding.
#ifndef QUADRAFT_CORE_TRACE_OTLP_H_
#define QUADRAFT_CORE_TRACE_OTLP_H_

#include <span>
#include <string>

#include "core/trace/tracer.h"

namespace quadraft::trace {

// `resource` describes the process that made the spans. May be called from any thread.
std::string OtlpJson(const Attributes& resource, std::span<const SpanRecord> spans);

}  // namespace quadraft::trace

#endif  // QUADRAFT_CORE_TRACE_OTLP_H_
