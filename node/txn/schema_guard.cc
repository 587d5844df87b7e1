#include "node/txn/schema_guard.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "core/base/mutant.h"
#include "core/rdf/internal_graph.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kSchemaSubject = "urn:quadraft:schema";
constexpr std::string_view kSeenAtPredicate = "urn:quadraft:seenAt";
constexpr std::string_view kChangesPredicate = "urn:quadraft:changesAfter";

rdf::Quad QuadOfSchema(std::string_view predicate, std::string_view value) {
  return {rdf::Term::Iri(kSchemaSubject), rdf::Term::Iri(predicate), rdf::Term::Literal(value),
          rdf::InternalGraph("schema")};
}

txn::ReadPattern PatternOfQuad(const rdf::Quad& quad) {
  return {quad.subject, quad.predicate, quad.object, quad.graph};
}

}  // namespace

txn::ReadPattern PatternOfClaim(const SchemaClaim& claim) {
  return PatternOfQuad(QuadOfSchema(claim.changes ? kChangesPredicate : kSeenAtPredicate,
                                    StrCat(claim.seen_at.value())));
}

SchemaClaim ClaimOf(const txn::Prepare& prepare) {
  if (prepare.reads.empty()) return {};
  const auto& [subject, predicate, object, graph] = prepare.reads.back();
  if (!graph || !rdf::IsInternalGraph(*graph) || !predicate || !object) return {};
  const bool changes = predicate->value == kChangesPredicate;
  uint64_t seen_at = 0;
  if (!changes && predicate->value != kSeenAtPredicate) return {};
  if (!absl::SimpleAtoi(object->value, &seen_at)) return {};
  return {Timestamp(seen_at), changes};
}

rdf::Quad SchemaVersionQuad(std::string_view version) {
  return QuadOfSchema("urn:quadraft:version", version);
}

txn::ReadPattern SchemaVersionPattern() {
  txn::ReadPattern pattern = PatternOfQuad(SchemaVersionQuad(""));
  pattern.object.reset();
  return pattern;
}

rdf::Quad SchemaFence() { return QuadOfSchema("urn:quadraft:fence", ""); }

SchemaGuard::SchemaGuard(Timestamp newest, const txn::RecordTable* records)
    : records_(records), floor_(QR_MUTANT("cut-forgets-schema-version") ? Timestamp() : newest) {}

void SchemaGuard::OnCommit(const SchemaClaim& claim, Timestamp at) {
  if (!claim.changes) return;
  has_seen_change_ = true;
  floor_ = std::max(floor_, at);
}

bool SchemaGuard::IsChanging(const txn::Participant& machine,
                             const txn::TransactionTable& table) const {
  if (!IsOn() || QR_MUTANT("write-passes-prepared-shapes")) return false;
  static const txn::Footprint& reader = *[] {
    auto* const footprint = new txn::Footprint;
    footprint->AddReads({PatternOfQuad(SchemaFence())});
    return footprint;
  }();
  return machine.MustWait(table, reader);
}

// Two changes exclude each other by their locks.
bool SchemaGuard::Admits(const SchemaClaim& claim, const txn::Participant& machine,
                         const txn::TransactionTable& table) const {
  if (!IsOn() || claim == SchemaClaim::Exempt()) return true;
  if (claim.seen_at < floor_ && !QR_MUTANT("write-passes-new-shapes")) return false;
  return claim.changes || !IsChanging(machine, table);
}

}  // namespace quadraft::node
