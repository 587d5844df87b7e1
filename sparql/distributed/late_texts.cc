#include "sparql/distributed/late_texts.h"

#include <algorithm>
#include <cstring>
#include <map>

#include "sparql/algebra/walk.h"
#include "sparql/distributed/join_plan.h"
#include "sparql/fragment/fragment_limits.h"
#include "store/read/gathered_ids.h"

namespace quadraft::sparql {
namespace {

// The number of the site stands above so many bits of a ticket.
constexpr int kTicketBits = 44;
// The ids spill when they take this part of the query's memory.
constexpr size_t kTicketShare = 16;

// A term that the step has computed or received is gone when the step ends, so it travels at once.
bool NeedsTicket(TermId id) {
  if (store::TagOf(id) == store::IdTag::kInteger) return true;
  return id != kNoTerm && !IsPortableId(id) && store::TagOf(id) != store::IdTag::kLocal &&
         !store::IsGatheredId(id);
}

}  // namespace

VarSet PassiveVariables(const Query& query) {
  std::map<Var, int> uses;
  VarSet staged;
  VisitVariables(query.pattern.get(), [&uses](Var* variable) { ++uses[*variable]; });
  AnyPattern(*query.pattern, [&](const Pattern& part) {
    for (const Var variable : part.variables) --uses[variable];
    if (part.kind == PatternKind::kDistinct || part.kind == PatternKind::kGroup) {
      for (const Var variable : InScope(*part.children[0])) ++uses[variable];
    }
    if (part.kind == PatternKind::kBasic) staged = Union(staged, InScope(part));
    if (const PlannedTable* const table = PlannedTable::Of(part)) {
      const VarSet columns = InScope(part);
      staged = Union(staged, columns);
      for (const Var variable : Mentioned(*table->stage->pattern))
        uses[variable] += Contains(columns, variable) ? 0 : 1;
    }
    return false;
  });
  std::erase_if(staged, [&uses](Var variable) { return uses[variable] != 1; });
  return staged;
}

Status IssuedTickets::Issue(uint64_t site, const QueryLimits& limits, std::vector<TermId>* column) {
  const std::lock_guard lock(mutex_);
  if (ids_ == nullptr) {
    budget_ = std::make_unique<ExecContext>(nullptr, limits);
    ids_ = std::make_unique<PageStore>(budget_.get(),
                                       budget_->limits().memory_bytes_max / kTicketShare);
  }
  for (size_t first = 0; first < column->size(); first += kBatchRows) {
    const std::span<TermId> ids(column->data() + first,
                                std::min(kBatchRows, column->size() - first));
    std::string bytes(reinterpret_cast<const char*>(ids.data()), ids.size_bytes());
    QR_ASSIGN_OR_RETURN(const uint64_t page, ids_->Add(std::move(bytes)));
    for (uint64_t ticket = (site << kTicketBits) + page * kBatchRows; TermId& id : ids) {
      if (NeedsTicket(id)) id = store::MakeTermId(store::IdTag::kInteger, ticket);
      ++ticket;
    }
  }
  return OkStatus();
}

StatusOr<std::string> IssuedTickets::Redeem(std::span<const uint64_t> tickets,
                                            const store::ReadView& view) {
  const std::lock_guard lock(mutex_);
  RowPageWriter page(1);
  for (const uint64_t ticket : tickets) {
    if (page.IsFull(kFragmentPageBytesMax)) break;
    PageStore::Bytes bytes;
    if (ids_ != nullptr && ticket / kBatchRows < ids_->size()) {
      QR_ASSIGN_OR_RETURN(bytes, ids_->Get(static_cast<uint32_t>(ticket / kBatchRows)));
    }
    const size_t offset = ticket % kBatchRows * sizeof(TermId);
    if (bytes == nullptr || offset >= bytes->size())
      return Unavailable("the node has lost the texts of a join");
    TermId id;
    std::memcpy(&id, bytes->data() + offset, sizeof(id));
    if (!page.TryAdd(0, id)) {
      QR_ASSIGN_OR_RETURN(const rdf::Term term, view.Lookup(id));
      page.AddTerm(0, rdf::EncodeTerm(term));
    }
    page.EndRow();
  }
  std::string bytes = page.Finish();
  QR_RETURN_IF_ERROR(CheckPageSize(bytes));
  return bytes;
}

StatusOr<bool> LateTexts::Advance() {
  while (std::ranges::all_of(waiting_, [](const auto& cells) { return cells.empty(); })) {
    if (next_batch_ > 0) QR_RETURN_IF_ERROR(to_->AddBatch(batch_));
    if (next_batch_ == from_->batch_count()) return false;
    QR_RETURN_IF_ERROR(from_->ReadBatch(next_batch_++, &batch_));
    for (const size_t column : columns_) {
      for (TermId& id : batch_.columns[column]) {
        if (store::TagOf(id) != store::IdTag::kInteger) continue;
        const uint64_t site = store::IdValueOf(id) >> kTicketBits;
        if (site >= waiting_.size())
          return DataLoss("a row of a distributed join names no site for its text");
        waiting_[site].push_back(&id);
      }
    }
  }
  return true;
}

std::vector<uint64_t> LateTexts::OpenTicketsOf(size_t site) const {
  std::vector<uint64_t> tickets;
  tickets.reserve(waiting_[site].size());
  for (const TermId* const cell : waiting_[site])
    tickets.push_back(cell->value() % (uint64_t{1} << kTicketBits));
  return tickets;
}

Status LateTexts::TakePage(size_t site, std::string_view bytes, GatheredTerms* terms) {
  QR_ASSIGN_OR_RETURN(const RowPage page, RowPage::Decode(bytes, 1));
  std::deque<TermId*>& cells = waiting_[site];
  if (page.rows() == 0 || page.rows() > cells.size())
    return DataLoss("a site of a distributed join has sent ", page.rows(), " of ", cells.size(),
                    " texts");
  for (size_t row = 0; row < page.rows(); ++row, cells.pop_front()) {
    TermId& id = *cells.front() = page.cell(row, 0);
    if (store::TagOf(id) != store::IdTag::kLocal) continue;
    QR_ASSIGN_OR_RETURN(id, terms->InternEncoded(page.encoded_term(store::IdValueOf(id))));
  }
  return OkStatus();
}

}  // namespace quadraft::sparql
