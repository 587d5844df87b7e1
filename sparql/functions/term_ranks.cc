#include "sparql/functions/term_ranks.h"

#include <algorithm>
#include <numeric>
#include <string>
#include <string_view>
#include <utility>

#include "core/rdf/term_view.h"
#include "sparql/functions/value.h"

namespace quadraft::sparql {
namespace {

// IRIs and blank nodes are most of what is sorted, so their texts are compared without values.
enum class KeyKind : uint8_t { kUnbound, kBlank, kIri, kValue };

struct SortKey {
  KeyKind kind = KeyKind::kUnbound;
  uint32_t index = 0;
  // These are the first bytes behind the prefix that all IRIs share, as a number.
  uint64_t head = 0;
  // This locates the text, or the value and its term.
  size_t begin = 0, size = 0;
};

class TermSorter {
 public:
  explicit TermSorter(ExecContext* context) : context_(context), charge_(context) {}

  StatusOr<std::vector<uint32_t>> Sort(std::span<const TermId> ids) {
    QR_RETURN_IF_ERROR(charge_.Add(ids.size() * sizeof(SortKey)));
    keys_.resize(ids.size());
    std::vector<TermId> nodes;
    std::vector<uint32_t> indexes;
    for (uint32_t i = 0; i < ids.size(); ++i) {
      keys_[i].index = i;
      const store::IdTag tag = store::TagOf(ids[i]);
      if (tag == store::IdTag::kIri || tag == store::IdTag::kBlank) {
        nodes.push_back(ids[i]);
        indexes.push_back(i);
      } else if (ids[i] != store::kNoTerm) {
        QR_RETURN_IF_ERROR(AddTerm(ids[i], &keys_[i]));
      }
    }
    QR_RETURN_IF_ERROR(AddNodes(nodes, indexes));
    SetHeads();
    std::ranges::sort(keys_, [this](const SortKey& a, const SortKey& b) { return IsLess(a, b); });
    std::vector<uint32_t> order(keys_.size());
    std::ranges::transform(keys_, order.begin(), &SortKey::index);
    return order;
  }

 private:
  static constexpr size_t kLookedUpTogether = 4096;

  Status AddText(bool is_blank, std::string_view text, SortKey* key) {
    key->kind = is_blank ? KeyKind::kBlank : KeyKind::kIri;
    key->begin = texts_.size();
    key->size = text.size();
    texts_ += text;
    return texts_.capacity() > charged_text_bytes_ ? ChargeTexts() : OkStatus();
  }

  Status ChargeTexts() {
    return charge_.Add(texts_.capacity() - std::exchange(charged_text_bytes_, texts_.capacity()));
  }

  Status AddTerm(TermId id, SortKey* key) {
    QR_ASSIGN_OR_RETURN(rdf::Term term, context_->Lookup(id));
    QR_RETURN_IF_ERROR(context_->CountWork(sizeof(Value) + term.value.size()));
    if (term.is_iri() || term.is_blank()) return AddText(term.is_blank(), term.value, key);
    QR_RETURN_IF_ERROR(charge_.Add(2 * (sizeof(Value) + sizeof(term) + term.value.size())));
    key->kind = KeyKind::kValue;
    key->begin = values_.size();
    Value value = ValueFromTerm(term);
    values_.emplace_back(std::move(value), std::move(term));
    return OkStatus();
  }

  Status AddNodes(std::span<const TermId> nodes, std::span<const uint32_t> indexes) {
    store::EncodedTerms terms;
    for (size_t done = 0; done < nodes.size();) {
      QR_RETURN_IF_ERROR(context_->CheckInterrupted());
      const size_t count = std::min(kLookedUpTogether, nodes.size() - done);
      QR_RETURN_IF_ERROR(context_->view().LookupAll(nodes.subspan(done, count), &terms));
      for (const std::string_view encoded : terms.terms) {
        rdf::TermView term;
        QR_RETURN_IF_ERROR(rdf::DecodeTermView(encoded, &term));
        QR_RETURN_IF_ERROR(AddText(term.is_blank(), term.value, &keys_[indexes[done++]]));
      }
    }
    return OkStatus();
  }

  std::string_view TextOf(const SortKey& key) const {
    return std::string_view(texts_).substr(key.begin, key.size);
  }

  void SetHeads() {
    std::optional<std::string_view> shared;
    for (const SortKey& key : keys_) {
      if (key.kind != KeyKind::kIri) continue;
      if (!shared) shared = TextOf(key);
      shared = {shared->begin(), std::ranges::mismatch(*shared, TextOf(key)).in1};
    }
    for (SortKey& key : keys_) {
      if (key.kind != KeyKind::kIri) continue;
      const std::string_view rest = TextOf(key).substr(shared->size());
      for (size_t i = 0; i < sizeof(key.head); ++i)
        key.head = key.head << 8 | (i < rest.size() ? static_cast<uint8_t>(rest[i]) : 0);
    }
  }

  bool IsLess(const SortKey& a, const SortKey& b) const {
    if (a.kind != b.kind || a.head != b.head)
      return std::pair(a.kind, a.head) < std::pair(b.kind, b.head);
    if (a.kind != KeyKind::kValue) return TextOf(a) < TextOf(b);
    const auto &left = values_[a.begin], &right = values_[b.begin];
    const std::strong_ordering order = OrderCompare(left.first, right.first);
    return order != 0 ? order < 0 : left.second < right.second;
  }

  ExecContext* const context_;
  MemoryCharge charge_;
  std::vector<SortKey> keys_;
  std::string texts_;
  size_t charged_text_bytes_ = 0;
  std::vector<std::pair<Value, rdf::Term>> values_;
};

}  // namespace

StatusOr<std::vector<uint32_t>> OrderOfTerms(ExecContext* context, std::span<const TermId> ids) {
  return TermSorter(context).Sort(ids);
}

StatusOr<std::vector<uint32_t>> RanksOfTerms(ExecContext* context, std::span<const TermId> ids) {
  std::vector<TermId> distinct(ids.begin(), ids.end());
  std::ranges::sort(distinct);
  distinct.erase(std::unique(distinct.begin(), distinct.end()), distinct.end());
  QR_ASSIGN_OR_RETURN(const std::vector<uint32_t> order, OrderOfTerms(context, distinct));
  std::vector<uint32_t> rank_of(order.size()), ranks(ids.size());
  for (uint32_t rank = 0; rank < order.size(); ++rank) rank_of[order[rank]] = rank;
  for (size_t i = 0; i < ids.size(); ++i)
    ranks[i] = rank_of[std::ranges::lower_bound(distinct, ids[i]) - distinct.begin()];
  return ranks;
}

}  // namespace quadraft::sparql
