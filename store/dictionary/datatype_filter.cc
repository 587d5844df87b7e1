#include "store/dictionary/datatype_filter.h"

#include <string>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/rdf/term_view.h"
#include "store/kv/keys.h"
#include "store/runs/lazy_filter.h"

namespace quadraft::store {
namespace {

constexpr std::string_view kDatatypeFilterKey(&kDatatypeFilterKind, 1);

FilterProbe ProbeOfDatatype(std::string_view datatype, size_t words) {
  const uint64_t key = Fingerprint(datatype).high;
  return ProbeOf({&key, 1}, words);
}

}  // namespace

StatusOr<DatatypeFilter> DatatypeFilter::Read(const KvSnapshot& snapshot) {
  DatatypeFilter filter;
  std::string bytes;
  QR_ASSIGN_OR_RETURN(const bool found, snapshot.Get(kDatatypeFilterKey, &bytes));
  if (!found) return filter;
  std::string_view rest = bytes;
  bool whole = GetFixed(&rest, &filter.begin_) && GetFixed(&rest, &filter.end_);
  for (uint64_t& word : filter.words_) whole = whole && GetFixed(&rest, &word);
  if (!whole || !rest.empty()) return DataLoss("dictionary: the filter of datatypes is malformed");
  return filter;
}

void DatatypeFilter::PutInto(KvBatch* batch) const {
  std::string bytes;
  PutFixed<uint64_t>(&bytes, begin_);
  PutFixed<uint64_t>(&bytes, end_);
  for (const uint64_t word : words_) PutFixed<uint64_t>(&bytes, word);
  batch->Put(kDatatypeFilterKey, bytes);
}

void DatatypeFilter::Add(uint64_t sequence, std::string_view term) {
  if (sequence != end_) {
    begin_ = sequence;
    words_ = {};
  }
  end_ = sequence + 1;
  rdf::TermView view;
  if (term.empty() || !rdf::DecodeTermView(term, &view).ok() || view.datatype.empty()) return;
  const FilterProbe probe = ProbeOfDatatype(view.datatype, words_.size());
  words_[probe.word] |= probe.bits;
}

bool DatatypeFilter::MayHave(std::string_view datatype) const {
  const FilterProbe probe = ProbeOfDatatype(datatype, words_.size());
  return (words_[probe.word] & probe.bits) == probe.bits;
}

}  // namespace quadraft::store
