#include "store/read/companion_request.h"

#include <algorithm>
#include <utility>

#include "core/search/posting_table.h"

namespace quadraft::store {
namespace {

constexpr size_t kLookedUpBytesMax = 1u << 20;

Status AddObjects(const ReadView& view, const ScanSpec& spec, const CompanionRequest& request,
                  std::vector<TermId>* literals) {
  const std::unique_ptr<QuadScan> scan = view.Scan(spec);
  QR_RETURN_IF_ERROR(scan->SeekTo({MakeTermId(IdTag::kLiteral, 0)}));
  const bool with_numbers = request.indexer.indexes_numbers();
  for (ColumnBatch batch;;) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return OkStatus();
    for (const TermId id : batch.columns[0]) {
      if (IsIndexedId(id, with_numbers) && (literals->empty() || literals->back() != id))
        literals->push_back(id);
    }
    QR_RETURN_IF_ERROR(request.progress(literals->size() * sizeof(TermId)));
  }
}

}  // namespace

Status IndexLiterals(const ReadView& view, std::vector<TermId> literals,
                     const CompanionRequest& request, search::Companions* out) {
  const bool with_numbers = request.indexer.indexes_numbers();
  std::erase_if(literals, [with_numbers](TermId id) { return !IsIndexedId(id, with_numbers); });
  if (!std::ranges::is_sorted(literals)) std::ranges::sort(literals);
  literals.erase(std::ranges::unique(literals).begin(), literals.end());
  search::PostingTable::Builder builder(request.indexer.payload_bytes());
  EncodedTerms encoded;
  encoded.bytes_max = kLookedUpBytesMax;
  for (std::span<const TermId> rest = literals; !rest.empty();) {
    QR_RETURN_IF_ERROR(view.LookupAll(rest.first(std::min(rest.size(), kBatchRows)), &encoded));
    for (size_t i = 0; i < encoded.terms.size(); ++i) {
      rdf::TermView literal;
      QR_RETURN_IF_ERROR(rdf::DecodeTermView(encoded.terms[i], &literal));
      request.indexer.AddPostings(literal, [&](std::string_view key, std::string_view payload) {
        if (request.needed(key, payload)) builder.Add(key, rest[i], payload);
      });
    }
    rest = rest.subspan(encoded.terms.size());
    QR_RETURN_IF_ERROR(request.progress(literals.size() * sizeof(TermId) + 2 * builder.bytes()));
  }
  if (builder.postings() > 0) out->push_back(std::move(builder).Finish());
  return OkStatus();
}

Status ReadView::CompanionsOf(const CompanionRequest& request, search::Companions* out) const {
  std::vector<TermId> literals;
  if (request.predicates.empty())
    QR_RETURN_IF_ERROR(AddObjects(*this, {Permutation::kOspg}, request, &literals));
  for (const TermId predicate : request.predicates)
    QR_RETURN_IF_ERROR(AddObjects(*this, {Permutation::kPosg, {predicate}}, request, &literals));
  return IndexLiterals(*this, std::move(literals), request, out);
}

}  // namespace quadraft::store
