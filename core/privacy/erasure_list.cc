#include "core/privacy/erasure_list.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <set>
#include <utility>

#include "core/rdf/dataset_graph.h"

namespace quadraft::privacy {
namespace {

constexpr std::array<std::string_view, 3> kErasureKindNames = {"subject", "graph", "expiry"};
constexpr std::string_view kListHead = "quadraft erasures ";
// Release 0c236bb1 reads only the first of these.
constexpr std::string_view kPlainVersion = "1\n", kVersionWithDatasets = "2\n";
constexpr std::string_view kListEnd = "end ";
constexpr size_t kHalfHashDigits = 16, kHashDigits = 2 * kHalfHashDigits;

// Takes the text up to the next separator, and that separator, off the front of `rest`.
std::string_view TakeUpTo(char separator, std::string_view* rest) {
  const std::string_view taken = rest->substr(0, rest->find(separator));
  rest->remove_prefix(std::min(rest->size(), taken.size() + 1));
  return taken;
}

// The decoders compare their result with their input, so a malformed field may give any value.
uint64_t LenientNumber(std::string_view text, int base = 10) {
  uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number, base);
  return number;
}

crypto::Key LenientKey(std::string_view hex) {
  std::string bytes;
  for (size_t i = 0; i + 2 <= hex.size(); i += 2)
    bytes.push_back(static_cast<char>(LenientNumber(hex.substr(i, 2), 16)));
  return crypto::Key::FromBytes(bytes).value_or(crypto::Key());
}

std::string_view VersionOf(const ErasureList& list) {
  const auto is_limited = [](const Erasure& erasure) { return erasure.dataset.has_value(); };
  return std::ranges::any_of(list, is_limited) ? kVersionWithDatasets : kPlainVersion;
}

}  // namespace

DatasetLimit LimitOf(const Erasure& erasure) {
  if (!erasure.dataset && (erasure.kind == ErasureKind::kExpiry || !erasure.only_in.empty()))
    return ErasedDataset{.name = std::string(rdf::kFirstDataset)};
  return erasure.dataset;
}

std::string_view NameOf(ErasureKind kind) { return kErasureKindNames[static_cast<size_t>(kind)]; }

Hash128 KeyedHashOfTerm(const crypto::Key& key, const rdf::Term& term) {
  const std::string bytes = crypto::KeyedHash(key, rdf::EncodeTerm(term));
  Hash128 hash;
  for (size_t i = 0; i < sizeof(uint64_t); ++i) {
    hash.high = hash.high << 8 | static_cast<uint8_t>(bytes[i]);
    hash.low = hash.low << 8 | static_cast<uint8_t>(bytes[sizeof(uint64_t) + i]);
  }
  return hash;
}

std::optional<Hash128> HashOfHex(std::string_view hex) {
  if (hex.size() != kHashDigits) return std::nullopt;
  const Hash128 hash{LenientNumber(hex.substr(0, kHalfHashDigits), 16),
                     LenientNumber(hex.substr(kHalfHashDigits), 16)};
  if (hash.ToHex() != hex) return std::nullopt;
  return hash;
}

std::string EncodeErasure(const Erasure& erasure) {
  const std::string limit =
      erasure.dataset ? StrCat("/", erasure.dataset->name, ":", erasure.dataset->id) : "";
  std::string line = StrCat(erasure.number, " ", erasure.id.ToHex(), " ", NameOf(erasure.kind),
                            limit, erasure.only_in.empty() ? "" : "@", erasure.only_in, " ",
                            HexEncode(erasure.key.bytes()), " ", erasure.cluster, " ", erasure.at,
                            " ", erasure.unix_ms, " ", erasure.quads);
  for (const Hash128& term : erasure.terms) StrAppend(&line, " ", term.ToHex());
  return line;
}

StatusOr<Erasure> DecodeErasure(std::string_view line) {
  std::string_view rest = line;
  const auto field = [&rest] { return TakeUpTo(' ', &rest); };
  Erasure erasure;
  erasure.number = LenientNumber(field());
  erasure.id = HashOfHex(field()).value_or(Hash128());
  std::string_view scope = field();
  std::string_view limit = TakeUpTo('@', &scope);
  const auto kind = std::ranges::find(kErasureKindNames, TakeUpTo('/', &limit));
  if (const std::string_view name = TakeUpTo(':', &limit); !name.empty())
    erasure.dataset = ErasedDataset{std::string(name), std::string(limit)};
  erasure.only_in = scope;
  if (kind != kErasureKindNames.end())
    erasure.kind = static_cast<ErasureKind>(kind - kErasureKindNames.begin());
  erasure.key = LenientKey(field());
  erasure.cluster = field();
  erasure.at = Timestamp(LenientNumber(field()));
  erasure.unix_ms = LenientNumber(field());
  erasure.quads = LenientNumber(field());
  while (!rest.empty()) erasure.terms.push_back(HashOfHex(field()).value_or(Hash128()));
  const bool printable = std::ranges::all_of(line, [](char c) { return c >= ' ' && c <= '~'; });
  if (!printable || erasure.number == 0 || erasure.terms.empty() || EncodeErasure(erasure) != line)
    return DataLoss("an entry of the erasure list is malformed");
  return erasure;
}

std::string EncodeErasureList(const ErasureList& list) {
  std::string text = StrCat(kListHead, VersionOf(list));
  for (const Erasure& erasure : list) StrAppend(&text, EncodeErasure(erasure), "\n");
  return StrCat(text, kListEnd, Fingerprint(text).ToHex(), "\n");
}

StatusOr<ErasureList> DecodeErasureList(std::string_view text) {
  const size_t end_bytes = kListEnd.size() + kHashDigits + 1;
  std::string_view rest = text.substr(0, text.size() - std::min(text.size(), end_bytes));
  if (text.substr(rest.size()) != StrCat(kListEnd, Fingerprint(rest).ToHex(), "\n") ||
      !rest.starts_with(kListHead) || !rest.ends_with('\n'))
    return DataLoss("the erasure list is cut short, or does not match its checksum");
  rest.remove_prefix(kListHead.size());
  const std::string_view version = rest.substr(0, kPlainVersion.size());
  if (version != kPlainVersion && version != kVersionWithDatasets)
    return Unimplemented("a later program has written the erasure list, so use that program");
  rest.remove_prefix(version.size());
  ErasureList list;
  while (!rest.empty()) {
    QR_ASSIGN_OR_RETURN(list.emplace_back(), DecodeErasure(TakeUpTo('\n', &rest)));
  }
  if (version != VersionOf(list)) return DataLoss("the erasure list has the wrong version");
  return list;
}

ErasureList MissingErasures(const ErasureList& own, const ErasureList& other) {
  std::set<Hash128> known;
  uint64_t last = 0;
  for (const Erasure& erasure : own) {
    known.insert(erasure.id);
    last = std::max(last, erasure.number);
  }
  ErasureList missing;
  for (const Erasure& erasure : other) {
    if (known.insert(erasure.id).second) missing.emplace_back(erasure).number = ++last;
  }
  return missing;
}

ErasedTerms::ErasedTerms(const ErasureList& list) {
  for (const Erasure& erasure : list) {
    auto of_key = std::ranges::find(keys_, erasure.key, &OfKey::key);
    if (of_key == keys_.end()) of_key = keys_.insert(keys_.end(), {erasure.key, {}});
    for (const Hash128& term : erasure.terms) of_key->hashes.emplace(term, false);
    if (erasure.kind != ErasureKind::kSubject) of_key->hashes[erasure.terms.front()] = true;
  }
}

std::optional<bool> ErasedTerms::Find(const rdf::Term& node) const {
  std::optional<bool> dropped;
  for (const OfKey& of_key : keys_) {
    const auto found = of_key.hashes.find(KeyedHashOfTerm(of_key.key, node));
    if (found != of_key.hashes.end()) dropped = found->second || dropped.value_or(false);
  }
  return dropped;
}

// No IRI contains one of the three characters, so each piece between two of them is tried.
bool ErasedTerms::AppearsIn(std::string_view text) const {
  constexpr std::string_view kDelimiters = "<>\"";
  size_t begin = text.find_first_of(kDelimiters);
  while (begin != std::string_view::npos) {
    const size_t end = text.find_first_of(kDelimiters, ++begin);
    if (end == std::string_view::npos) break;
    if (end > begin && Contains(rdf::Term::Iri(text.substr(begin, end - begin)))) return true;
    begin = end;
  }
  return false;
}

}  // namespace quadraft::privacy
