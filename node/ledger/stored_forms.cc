#include "node/ledger/stored_forms.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/auth/encoding.h"
#include "core/ledger/words.h"
#include "core/privacy/selection.h"
#include "core/rdf/dataset_state.h"
#include "node/base/fields.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kLedgerScheme = "ledger:", kHeadPredicate = "ledger:head";
constexpr std::array<std::string_view, 4> kPartSuffixes = {":added", ":deleted", ":tree",
                                                           ":origin"};
// The subject of an entry has this much of a hash.
constexpr size_t kEntryKeyBytes = 18;

rdf::Term HeadSubject(std::string_view id) { return rdf::Term::Iri(StrCat(kLedgerScheme, id)); }

void WriteFrontier(const ledger::Frontier& tree, FieldWriter* out) {
  out->Number(tree.size());
  std::string hashes;
  for (const ledger::Digest& hash : tree.hashes()) StrAppend(&hashes, ledger::TextOf(hash), " ");
  out->Text(hashes);
}

StatusOr<ledger::Frontier> ReadFrontier(FieldReader& in) {
  const uint64_t size = in.Number();
  const std::string text = in.Text();
  std::string_view rest = text;
  std::vector<ledger::Digest> hashes;
  while (const auto hash = ledger::DigestOfText(ledger::TakeUntil(' ', &rest).value_or("")))
    hashes.push_back(*hash);
  std::optional<ledger::Frontier> tree = ledger::Frontier::Of(size, std::move(hashes));
  if (!tree) return DataLoss("the stored head of a ledger is malformed");
  return *std::move(tree);
}

}  // namespace

rdf::Term LedgerGraph() { return LedgerGraphIn({}); }

rdf::Term LedgerGraphIn(std::string_view dataset) {
  return rdf::InternalGraphIn(dataset, "ledger");
}

rdf::Term PredicateOfLedger(std::string_view id, LedgerPart part) {
  return rdf::Term::Iri(StrCat(kLedgerScheme, id, kPartSuffixes[static_cast<size_t>(part)]));
}

std::optional<std::string> LedgerIdIn(const rdf::Quad& quad, LedgerPart part) {
  std::string_view text = quad.predicate.value;
  const std::string_view suffix = kPartSuffixes[static_cast<size_t>(part)];
  if (!text.starts_with(kLedgerScheme)) return std::nullopt;
  text.remove_prefix(kLedgerScheme.size());
  if (!text.ends_with(suffix)) return std::nullopt;
  text.remove_suffix(suffix.size());
  return std::string(text);
}

txn::ReadPattern PatternOfLedger(std::string_view id, LedgerPart part) {
  return {.predicate = PredicateOfLedger(id, part), .graph = LedgerGraph()};
}

txn::ReadPattern PatternOfLedgerSubject(rdf::Term subject) {
  return {.subject = std::move(subject), .graph = LedgerGraph()};
}

txn::ReadPattern PatternOfHeads() {
  return {.predicate = rdf::Term::Iri(kHeadPredicate), .graph = LedgerGraph()};
}

txn::ReadPattern PatternOfHead(std::string_view id) {
  txn::ReadPattern pattern = PatternOfHeads();
  pattern.subject = HeadSubject(id);
  return pattern;
}

rdf::Quad HeadQuad(const LedgerHead& head) {
  FieldWriter out;
  out.Text(head.id);
  out.Text(head.epoch);
  for (const uint64_t number : {static_cast<uint64_t>(head.life), head.generation,
                                head.cursor.value(), static_cast<uint64_t>(head.time.unix_us),
                                head.baseline.generation, head.baseline.leaf, head.gaps}) {
    out.Number(number);
  }
  WriteFrontier(head.leaves, &out);
  out.Number(head.open ? 1 : 0);
  if (head.open) {
    out.Number(head.open->is_state ? 1 : 0);
    out.Number(head.open->at.value());
    WriteFrontier(head.open->commitments, &out);
  }
  return {HeadSubject(head.id), rdf::Term::Iri(kHeadPredicate), rdf::Term::Literal(out.encoded()),
          LedgerGraph()};
}

StatusOr<LedgerHead> DecodeHead(const rdf::Quad& quad) {
  FieldReader in(quad.object.value);
  LedgerHead head;
  head.id = in.Text();
  head.epoch = in.Text();
  head.life =
      static_cast<LedgerHead::Life>(in.Number(static_cast<uint64_t>(LedgerHead::Life::kGone)));
  head.generation = in.Number();
  head.cursor = Timestamp(in.Number());
  head.time.unix_us = static_cast<int64_t>(in.Number());
  head.baseline.generation = in.Number();
  head.baseline.leaf = in.Number();
  head.gaps = in.Number();
  QR_ASSIGN_OR_RETURN(head.leaves, ReadFrontier(in));
  if (in.Flag()) {
    OpenLeaf& open = head.open.emplace();
    open.is_state = in.Flag();
    open.at = Timestamp(in.Number());
    QR_ASSIGN_OR_RETURN(open.commitments, ReadFrontier(in));
  }
  QR_RETURN_IF_ERROR(in.Finish("head of a ledger"));
  return head;
}

rdf::Quad OriginQuad(std::string_view id, const LedgerOrigin& origin) {
  FieldWriter out;
  out.Text(origin.epoch);
  out.Number(origin.generation);
  out.Number(origin.tree.size);
  out.Text(ledger::TextOf(origin.tree.root));
  return {rdf::Term::Iri(StrCat(kLedgerScheme, id, ":", origin.epoch)),
          PredicateOfLedger(id, LedgerPart::kOrigin), rdf::Term::Literal(out.encoded()),
          LedgerGraph()};
}

StatusOr<LedgerOrigin> DecodeOrigin(const rdf::Quad& quad) {
  FieldReader in(quad.object.value);
  LedgerOrigin origin;
  origin.epoch = in.Text();
  origin.generation = in.Number();
  origin.tree.size = in.Number(ledger::kTreeSizeMax);
  const std::optional<ledger::Digest> root = ledger::DigestOfText(in.Text());
  if (!root) return DataLoss("the stored origin of a ledger is malformed");
  origin.tree.root = *root;
  return origin;
}

rdf::Term SubjectOfEntries(std::string_view id, std::string_view line) {
  const ledger::Digest hash = ledger::Sha256({id, " ", line});
  return rdf::Term::Iri(StrCat(
      kLedgerScheme, auth::EncodeBase64Url(ledger::BytesOf(hash).substr(0, kEntryKeyBytes))));
}

rdf::Quad EntryQuad(std::string_view id, const LedgerEntry& entry, const rdf::Quad& quad,
                    std::string_view line) {
  FieldWriter nodes;
  privacy::AnyNodeIn(quad, [&nodes](const rdf::Term& node) {
    nodes.Text(StrCat(node.is_blank() ? '_' : '<', node.value));
    return false;
  });
  FieldWriter out;
  out.Text(entry.epoch);
  out.Text(nodes.encoded().size() <= LedgerEntry::kNodeBytesMax ? std::string_view(nodes.encoded())
                                                                : std::string_view());
  for (const uint64_t number : {entry.leaf, entry.position, entry.at.value()}) out.Number(number);
  out.Text(ledger::Base64Of(entry.salt));
  return {SubjectOfEntries(id, line),
          PredicateOfLedger(id, entry.added ? LedgerPart::kAdded : LedgerPart::kDeleted),
          rdf::Term::Literal(out.encoded()), LedgerGraph()};
}

StatusOr<LedgerEntry> DecodeEntry(const rdf::Quad& quad) {
  FieldReader in(quad.object.value);
  LedgerEntry entry;
  entry.added = LedgerIdIn(quad, LedgerPart::kAdded).has_value();
  entry.epoch = in.Text();
  const std::string listed = in.Text();
  FieldReader nodes(listed);
  for (std::string node = nodes.Text(); !node.empty(); node = nodes.Text()) {
    const std::string_view value = std::string_view(node).substr(1);
    entry.nodes.push_back(node[0] == '_' ? rdf::Term::Blank(value) : rdf::Term::Iri(value));
  }
  entry.leaf = in.Number();
  entry.position = in.Number();
  entry.at = Timestamp(in.Number());
  entry.salt = ledger::BytesOfBase64(in.Text()).value_or("");
  QR_RETURN_IF_ERROR(in.Finish("entry of a ledger"));
  return entry;
}

// A recovery can lose the quad of an origin, or set the head back behind it. The entries of other
// origins still come before those of the head's.
LedgerRank EntryOrder::RankOf(const LedgerEntry& entry) const {
  if (entry.epoch == head_.epoch) return {head_.generation, entry.leaf};
  const auto origin = ended_.find(entry.epoch);
  if (origin == ended_.end()) return {0, entry.leaf};
  return {std::min(origin->second.generation, head_.generation - 1), entry.leaf};
}

}  // namespace quadraft::node
