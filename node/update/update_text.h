// The text of an update, read where it arrived: bad text ends here, with its line and column, and of plain data the leader, whose loop
// is the busiest, gets no text at all.
//
//   text.Read();                         // A long one off the loop: everything that it touches is in here.
//   if (!text.status.ok()) ...  else if (text.write_set.empty()) the leader is to evaluate request.text, with `base`
#ifndef QUADRAFT_NODE_UPDATE_UPDATE_TEXT_H_
#define QUADRAFT_NODE_UPDATE_UPDATE_TEXT_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/status.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "core/rdf/read_budget.h"
#include "core/txn/write_set.h"
#include "sparql/algebra/algebra.h"
#include "sparql/parser/parser.h"
#include "sparql/protocol/protocol.h"
#include "store/read/read_view.h"

namespace quadraft::node {

bool IsData(const sparql::UpdateOperation& operation);  // INSERT DATA, DELETE DATA.
// These alone.
bool IsDataOnly(const sparql::Update& update);

// The update of a request that came as a MutationRequest; its errors are those of the text.
StatusOr<sparql::Update> ParseRequest(const proto::MutationRequest& request, const rdf::InterruptCheck::Function& check_interrupted = nullptr);
// It needs documents or answers of other servers.
bool AsksOthers(const sparql::Update& update);
// An answer to an update for good; other errors are about one try of it.
bool IsOutcome(const Status& status);

// Returns Aborted after the deadline, because DeadlineExceeded would say that the outcome is unknown.
inline Status CheckReadInTime(const Clock& clock, MonotonicTime deadline) {
  return clock.Now() < deadline ? OkStatus() : Aborted("nothing was done: the body was not read in time; raise `timeout`");
}

struct UpdateText {
  static constexpr size_t kLongBytes = 64u << 10;

  sparql::ProtocolRequest request;
  std::string url;           // Of the request: what relative IRIs are relative to.
  std::string blank_prefix;  // Mutations::FreshBlankPrefix.
  std::shared_ptr<const store::ReadView> view;
  WallTime now;
  bool wants_graphs = false;
  rdf::ReadLimits limits;
  // These two are ParseOptions::prefixes and ParseOptions::implied.
  std::shared_ptr<const sparql::PrefixTable> prefixes;
  sparql::PrefixTable implied;

  // It may be called again with other `prefixes`.
  void Read();
  // Takes the text out of the request. The result declares all of its prefixes, so it means the
  // same whenever and wherever it is parsed.
  std::string TakeText();
  // Does all of Read for the texts that sparql/parser/plain_data.h accepts. Returns false for others.
  bool ReadPlainData();
  // Parses the text. `in_parts` saves memory, but only if the text turns out to be plain data.
  Status Parse(bool in_parts);
  // Returns the effect of some operations, or nullopt if the leader has to evaluate them.
  StatusOr<std::optional<txn::WriteSet>> Examine(sparql::Update* update);
  Status status = OkStatus();
  std::string base;       // The URL when the text needs it, which few do.
  std::vector<std::string> graphs;  // Where it is wanted: as GraphsIn has them (rights_check.h).
  bool needs_dialect = false;  // The request's dialect changes what the text means.
  bool matches_only_default_graph = false;  // A WHERE would see more with a union default graph.
  // The caller sets MutationRequest::defaults here, and Read clears it if the text has no WHERE part.
  uint32_t defaults = 0;
  std::string write_set;  // txn::EncodeWriteSet of what it does, when it is plain data and looks at none.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_UPDATE_TEXT_H_
