// Leaves the texts that only the answer needs at their sites until a distributed join has ended.
//
// Such a column travels with TICKETS, which are inline integers that name a site and one of its
// ids. The asking node redeems the few that reach it. The column's own integers get tickets as
// well, so each integer in it is one.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_LATE_TEXTS_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_LATE_TEXTS_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>  // lint: allow determinism: overlapping steps issue tickets at once
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sparql/distributed/stage_table.h"

namespace quadraft::sparql {

// Returns the variables that one unfilled stage binds, and that the rest of the query only
// projects. `query` is as for PlanDistributedJoin.
VarSet PassiveVariables(const Query& query);

// The tickets of one site. The workers of several steps may use it at once.
class IssuedTickets {
 public:
  // Replaces stored terms and integers by tickets. The ids are kept within the first `limits`.
  Status Issue(uint64_t site, const QueryLimits& limits, std::vector<TermId>* column);
  // Returns a page with the terms of the first tickets, of which it has at least one.
  StatusOr<std::string> Redeem(std::span<const uint64_t> tickets, const store::ReadView& view);

 private:
  std::mutex mutex_;
  std::unique_ptr<ExecContext> budget_;
  // Each page has the ids of up to kBatchRows rows.
  std::unique_ptr<PageStore> ids_;
};

// Copies a table batch by batch, and replaces its tickets by their terms.
class LateTexts {
 public:
  // `from` is finished, and `columns` are those with tickets.
  LateTexts(std::shared_ptr<StageTable> from, StageTable* to, std::vector<size_t> columns,
            size_t sites)
      : from_(std::move(from)), to_(to), columns_(std::move(columns)), waiting_(sites) {}

  // Copies until a batch has open tickets, and returns false if the table has ended instead.
  StatusOr<bool> Advance();
  std::vector<uint64_t> OpenTicketsOf(size_t site) const;
  // Takes the result of IssuedTickets::Redeem.
  Status TakePage(size_t site, std::string_view bytes, GatheredTerms* terms);

 private:
  const std::shared_ptr<StageTable> from_;
  StageTable* const to_;
  const std::vector<size_t> columns_;
  size_t next_batch_ = 0;
  Batch batch_;
  // These point to the tickets in batch_, by site.
  std::vector<std::deque<TermId*>> waiting_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_LATE_TEXTS_H_
