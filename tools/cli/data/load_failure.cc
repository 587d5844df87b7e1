#include "tools/cli/data/load_failure.h"

#include <iostream>
#include <string>
#include <string_view>

#include "absl/strings/str_replace.h"
#include "sparql/own_limit.h"
#include "sparql/protocol/errors.h"
#include "sparql/protocol/shape_refusal.h"
#include "tools/cli/data/load_progress.h"

namespace quadraft::cli {
namespace {

// Returns what must happen before a load that ended with `status` can get further.
std::string_view RemedyForLoad(const Status& status, bool answered) {
  constexpr std::string_view kCorrect = "correct that";
  if (!answered) {
    if (absl::IsUnavailable(status)) return "see with `quadraft status` that the nodes are running";
    return absl::IsDeadlineExceeded(status) ? "raise --timeout" : kCorrect;
  }
  if (sparql::IsShapeRefusal(status)) {
    return "correct the data, or drop the shapes and add them again after the load, because each "
           "batch must conform by itself";
  }
  switch (sparql::HttpStatusFor(status)) {
    case 401:
      return "log in with QUADRAFT_TOKEN, or with QUADRAFT_USER and QUADRAFT_PASSWORD_FILE";
    case 403:
      return "ask an administrator for the right";
    case 413:
      return "lower --batch-bytes, or remove a quad that exceeds the limit by itself";
    case 409:
    case 429:
    case 503:
      return "wait until the cluster takes updates again";
    case 500:
      return "look for the cause in the node's log";
    case 504:
      return "raise --timeout";
    case 507:
      return "make room";
    default:
      return kCorrect;
  }
}

// Returns the end of a sentence that says what repeating the load does.
std::string_view ConsequenceOf(BlankNodeRisk risk) {
  switch (risk) {
    case BlankNodeRisk::kNone:
      break;
    case BlankNodeRisk::kIfChanged:
      return ". No note of its blank nodes could be written to $XDG_STATE_HOME, so a file that you "
             "change gets new ones beside those that are stored. To avoid that, first clear the "
             "graphs of this load, if they hold nothing else";
    case BlankNodeRisk::kAlways:
      return ". The blank nodes of a pipe are new ones in each run, so the statements about them "
             "are then stored twice. To avoid that, first clear the graphs of this load, if they "
             "hold nothing else";
  }
  return ", which stores nothing twice if the file keeps its path";
}

}  // namespace

// A node's answer speaks of one request: that nothing was done, and how to send it again. Neither
// is true of the load, so only the cause is kept.
int ComplainOfLoad(const Status& status, uint64_t stored, BlankNodeRisk risk, bool may_be_more) {
  const bool answered = status.GetPayload(Absl(sparql::kHttpStatusPayload)).has_value();
  std::string cause(Message(status));
  if (answered) {
    cause = absl::StrReplaceAll(cause.substr(0, cause.find('\n')), {{"nothing was done: ", ""}});
    cause.insert(0, "a batch failed: ");
  }
  std::cerr << StrCat("quadraft: loading stopped after ", Thousands(stored),
                      stored == 1 ? " quad was" : " quads were", " stored: ", cause,
                      may_be_more ? "\nquadraft: unacknowledged batches may be stored too" : "",
                      "\nquadraft: next: ", RemedyForLoad(status, answered),
                      "; then repeat the load", ConsequenceOf(risk), "\n");
  return 1;
}

}  // namespace quadraft::cli
