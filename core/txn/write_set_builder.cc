#include "core/txn/write_set_builder.h"

#include <algorithm>

#include "core/base/bytes.h"
#include "core/base/hash.h"

namespace quadraft::txn {
namespace {

constexpr size_t kFirstSlots = 16;
// The format byte and the three counts.
constexpr size_t kFramingBytesMax = 16;

// Returns true if `encoded` is the encoding of `term`. It may return false although it is.
bool IsPlainEncodingOf(std::string_view encoded, const rdf::Term& term) {
  return encoded.size() == term.value.size() + 1 &&
         encoded.front() == static_cast<char>(term.kind) && term.datatype.empty() &&
         term.language.empty() && encoded.substr(1) == term.value;
}

char* WriteNumber(char* out, size_t number) {
  for (; number >= 0x80; number >>= 7) *out++ = static_cast<char>(number | 0x80);
  *out++ = static_cast<char>(number);
  return out;
}

char* WriteQuads(char* out, const std::vector<WriteSetParts::Numbers>& quads) {
  out = WriteNumber(out, quads.size());
  for (const WriteSetParts::Numbers& quad : quads) {
    for (const uint32_t number : quad) out = WriteNumber(out, number);
  }
  return out;
}

}  // namespace

WriteSetBuilder::Numbers WriteSetBuilder::AddTerms(const rdf::Quad& quad) {
  last_ = {AddTerm(quad.subject, 0), AddTerm(quad.predicate, 1), AddTerm(quad.object, 2),
           AddTerm(quad.graph, 3)};
  return last_;
}

uint32_t WriteSetBuilder::AddTerm(const rdf::Term& term, size_t position) {
  const uint32_t last = last_[position];
  if (last < terms_.size() && IsPlainEncodingOf(this->term(last), term)) return last;
  scratch_.clear();
  rdf::AppendTerm(&scratch_, term);
  return AddEncodedTerm(scratch_);
}

uint32_t WriteSetBuilder::AddEncodedTerm(std::string_view encoded) {
  return AddHashed(encoded, static_cast<uint32_t>(Fingerprint64(encoded)));
}

uint32_t WriteSetBuilder::AddTermOf(const WriteSetBuilder& other, uint32_t number) {
  return AddHashed(other.term(number), other.terms_[number].hash);
}

uint32_t WriteSetBuilder::AddHashed(std::string_view encoded, uint32_t hash) {
  if (2 * terms_.size() >= slots_.size()) Grow();
  const size_t mask = slots_.size() - 1;
  size_t slot = hash & mask;
  for (; slots_[slot] != 0; slot = (slot + 1) & mask) {
    const uint32_t number = slots_[slot] - 1;
    if (terms_[number].hash == hash && term(number) == encoded) return number;
  }
  PutVarint(&table_, encoded.size());
  terms_.push_back({table_.size(), static_cast<uint32_t>(encoded.size()), hash});
  table_.append(encoded);
  slots_[slot] = static_cast<uint32_t>(terms_.size());
  return slots_[slot] - 1;
}

void WriteSetBuilder::Grow() {
  slots_.assign(std::max(kFirstSlots, 4 * slots_.size()), 0);
  terms_.reserve(slots_.size() / 2);
  const size_t mask = slots_.size() - 1;
  for (size_t number = 0; number < terms_.size(); ++number) {
    size_t slot = terms_[number].hash & mask;
    while (slots_[slot] != 0) slot = (slot + 1) & mask;
    slots_[slot] = static_cast<uint32_t>(number + 1);
  }
}

size_t WriteSetBuilder::encoded_bytes_max() const {
  const size_t numbers = 4 * (deletes_.size() + inserts_.size());
  return kFramingBytesMax + table_.size() + numbers * VarintBytes(terms_.size());
}

size_t WriteSetBuilder::memory_bytes() const {
  return table_.capacity() + scratch_.capacity() + terms_.capacity() * sizeof(Entry) +
         slots_.capacity() * sizeof(uint32_t) +
         (deletes_.capacity() + inserts_.capacity()) * sizeof(Numbers);
}

std::string WriteSetBuilder::Encode() const {
  std::string out;
  out.reserve(encoded_bytes_max());
  out.push_back(kWriteSetFormat);
  PutVarint(&out, terms_.size());
  out += table_;
  const size_t head = out.size();
  out.resize(encoded_bytes_max());
  const char* const end = WriteQuads(WriteQuads(out.data() + head, deletes_), inserts_);
  out.resize(static_cast<size_t>(end - out.data()));
  return out;
}

void WriteSetBuilder::Clear() {
  table_.clear();
  terms_.clear();
  std::fill(slots_.begin(), slots_.end(), 0);
  deletes_.clear();
  inserts_.clear();
}

}  // namespace quadraft::txn
