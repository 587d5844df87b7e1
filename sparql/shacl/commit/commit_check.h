// Decides whether the state after an update conforms to the shapes in that state, given that the
// state before it conformed (docs/adr/0053-shapes-at-commit.md).
//
//   QR_ASSIGN_OR_RETURN(CommitVerdict verdict,
//                       CheckCommit(schema, view, {.writes = writes}, limits));
//   if (verdict.violations) refuse the update;
//   else commit it, with verdict.reads among the patterns that it has read.
//
// Any thread may call this, also over a gathered view.
#ifndef QUADRAFT_SPARQL_SHACL_COMMIT_COMMIT_CHECK_H_
#define QUADRAFT_SPARQL_SHACL_COMMIT_COMMIT_CHECK_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sparql/shacl/commit/refusal_report.h"
#include "sparql/shacl/commit/schema.h"

namespace quadraft::sparql::shacl {

struct CommitToCheck {
  const txn::WriteSet& writes;
  // These graphs are emptied before the writes.
  std::optional<txn::GraphClear> clear = std::nullopt;
  // The writes are those of several updates that share no subject. The check then gives up unless
  // the writes of each subject are valid by themselves.
  bool by_subject = false;
  // The check gives up after about this many scans.
  uint64_t work_max = UINT64_MAX;
  // This is called for each scope that the update adds, changes or removes, before anything is said
  // about its shapes. Its error ends the check. It may be null.
  std::function<Status(const Scope&)> authorize = nullptr;
  // Unless this is null, only the results with these fingerprints are reported.
  const std::set<Hash128>* reported = nullptr;
  // Without this, shapes that the update stores get OwlClassAxiom if they need it, and are refused
  // for Shapes::unenforced. With it, they are stored as they are.
  bool strict = true;
};

struct CommitVerdict {
  // If this is true, the other members mean nothing.
  bool gave_up = false;
  std::optional<Violations> violations;
  // The verdict holds for as long as no quad that matches one of these changes.
  std::vector<txn::ReadPattern> reads;
  // The check has read only subjects of the writes, although the patterns may be wider.
  bool reads_only_written_subjects = false;
  // If the update changes the schema, this is the Schema::Digest afterwards.
  Hash128 digest = {};
  // The verdict holds only if the update also inserts these quads.
  std::vector<rdf::Quad> added = {};
  // These concern the shapes that the update stores.
  std::vector<std::string> warnings = {};
};

// `schema` is that of `view`, which is the state before the update. The errors are those of the
// view, of the limits and of `authorize`, and the fault of the schema after the update.
StatusOr<CommitVerdict> CheckCommit(const Schema& schema,
                                    std::shared_ptr<const store::ReadView> view,
                                    const CommitToCheck& commit, const QueryLimits& limits);

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_COMMIT_COMMIT_CHECK_H_
