// Which trace a piece of work belongs to, as the headers of W3C Trace Context say it.
//
//   const Context caller = Context::Parse(traceparent, tracestate);
//   if (caller.valid()) headers.emplace_back("traceparent", caller.Traceparent());
#ifndef QUADRAFT_CORE_TRACE_CONTEXT_H_
#define QUADRAFT_CORE_TRACE_CONTEXT_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/hash.h"

namespace quadraft::trace {

// A longer tracestate is not passed on; the recommendation asks for this much (section 3.3.1.5).
inline constexpr size_t kStateBytesMax = 512;

struct Context {
  Hash128 trace;         // Zero: the work belongs to no trace.
  uint64_t span = 0;     // The parent of new spans. Zero: they are roots.
  bool sampled = false;  // Whether the spans of this trace are recorded.
  std::string state;     // The caller's tracestate, which is passed on unread.

  // A malformed traceparent gives a context that is not valid: it never fails a request.
  static Context Parse(std::string_view traceparent, std::string_view tracestate);

  bool valid() const { return trace != Hash128(); }
  std::string Traceparent() const;
};

// Sixteen hexadecimal digits.
std::string SpanIdText(uint64_t span);

}  // namespace quadraft::trace

#endif  // QUADRAFT_CORE_TRACE_CONTEXT_H_
