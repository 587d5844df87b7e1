#include "node/restore/streamed_erasures.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "core/rdf/internal_graph.h"
#include "core/txn/write_set_builder.h"
#include "node/backup/reshard.h"
#include "node/txn/key_entries.h"

namespace quadraft::node {

// A user's literal that looks like the name of an internal graph is held back too, which is
// harmless.
bool StreamedErasures::IsHeldBack(const rdf::Term& term) const {
  if (rdf::IsInternalGraph(term) || expired_graphs_.contains(term)) return true;
  return !listed_.empty() && privacy::AnyNodeIn(term, [this](const rdf::Term& node) {
    return node.is_blank() || listed_.Contains(node);
  });
}

StatusOr<std::string> StreamedErasures::Divide(std::string_view writes, bool held) const {
  QR_ASSIGN_OR_RETURN(const txn::WriteSetParts parts, txn::ParseWriteSet(writes));
  // The entries of key indexes are many, and have no term that an erasure could concern.
  std::vector<bool> holds, has_entries;
  holds.reserve(parts.terms.size());
  for (const std::string_view encoded : parts.terms) {
    QR_ASSIGN_OR_RETURN(const rdf::Term term, rdf::DecodeTerm(encoded));
    holds.push_back(IsHeldBack(term));
    has_entries.push_back(IsGraphOfKeyBuild(term));
  }
  txn::WriteSetBuilder chosen;
  for (const bool inserts : {false, true}) {
    for (txn::WriteSetParts::Numbers quad : inserts ? parts.inserts : parts.deletes) {
      const auto is_held = [&holds](uint32_t number) -> bool { return holds[number]; };
      if ((!has_entries[quad.back()] && std::ranges::any_of(quad, is_held)) != held) continue;
      for (uint32_t& number : quad) number = chosen.AddEncodedTerm(parts.terms[number]);
      if (inserts) {
        chosen.Insert(quad);
      } else {
        chosen.Delete(quad);
      }
    }
  }
  return chosen.term_count() == 0 ? std::string() : chosen.Encode();
}

Task<Status> StreamedErasures::BeginStream() {
  tables_.reset();
  end_.reset();
  co_return OkStatus();
}

Status StreamedErasures::TakeTables(std::string_view chunk) {
  if (!tables_) tables_ = held_->state().tables().Emptied();
  QR_ASSIGN_OR_RETURN(store::SnapshotChunk decoded, store::DecodeSnapshotChunk(chunk));
  if (const auto* const end = std::get_if<store::SnapshotEnd>(&decoded.content)) {
    end_ = *end;
    for (store::SideTable* const table : tables_->all()) {
      if (table->traits().in_backups) table->RestoreClocks(*end);
    }
    if (tables_->sessions().summary().count == end->sessions.count &&
        tables_->records().summary() == end->records)
      return CheckBackupFormats(tables_->records());
    return DataLoss("backup: its sessions or records are not those that its end describes");
  }
  const std::optional<store::SnapshotTableRows> rows = store::TableRowsOf(std::move(decoded));
  if (!rows) return OkStatus();
  QR_ASSIGN_OR_RETURN(store::SideTable* const table, tables_->Find(rows->table));
  if (!table->traits().in_backups) return OkStatus();
  for (const std::string& row : rows->encoded) QR_RETURN_IF_ERROR(table->Restore(row));
  return OkStatus();
}

Task<Status> StreamedErasures::Hold(std::string_view chunk) {
  QR_CO_ASSIGN_OR_RETURN(const std::optional<store::QuadChunk> quads, store::ParseQuadChunk(chunk));
  if (!quads) co_return TakeTables(chunk);
  if (quads->since) co_return DataLoss("backup: chunk ", quads->number, " has versions");
  QR_CO_ASSIGN_OR_RETURN(std::string writes, Divide(quads->writes, /*held=*/true));
  if (!writes.empty()) QR_CO_RETURN_IF_ERROR(held_->Write(std::move(writes)));
  // The store has work of its own to do in between.
  co_await Sleep(env_.executor(), Duration(0));
  co_return OkStatus();
}

Task<Status> StreamedErasures::HoldBack(const ChunkSource& backup) {
  QR_CO_RETURN_IF_ERROR(co_await BeginStream());
  ChunkSink sink{.add = [this](std::string_view chunk) { return Hold(chunk); },
                 .flush = [this] { return BeginStream(); }};
  co_return co_await backup(std::move(sink));
}

Task<StatusOr<Restored>> StreamedErasures::Prepare(RestoreOptions options, ChunkSource backup) {
  QR_CO_ASSIGN_OR_RETURN(held_, Restore::Begin(env_, options));
  // The tables are installed upon a state that has applied an entry.
  QR_CO_RETURN_IF_ERROR(held_->Write(txn::EncodeWriteSet({})));
  QR_CO_RETURN_IF_ERROR(co_await HoldBack(backup));
  if (!end_ || !tables_) co_return DataLoss("the backup has no whole state: it was not finished");
  const store::SnapshotEnd end = *end_;
  QR_CO_RETURN_IF_ERROR(held_->ReplaceTables(*tables_, end.index));
  // Only now are the datasets and their rules known. The same changes again give the same quads.
  QR_CO_ASSIGN_OR_RETURN(const auto expired, ExpiredGraphsIn(held_->state(), options_));
  for (const std::string& graph : expired) expired_graphs_.insert(rdf::Term::Iri(graph));
  if (!expired.empty()) QR_CO_RETURN_IF_ERROR(co_await HoldBack(backup));

  store::ContentSum content{.digest = end.digest, .quads = end.quad_count};
  content.Subtract(held_->state().whole_content());
  Restored restored;
  QR_CO_ASSIGN_OR_RETURN(restored.erasures, co_await ApplyErasuresToPart(env_, *held_, options_));
  content.Add(held_->state().whole_content());
  restored.index = end.index;
  restored.quads = content.quads;
  restored.digest = content.digest;
  co_return restored;
}

Task<Status> StreamedErasures::Pass(std::string_view chunk, const ChunkSink& cluster) {
  QR_CO_ASSIGN_OR_RETURN(std::optional<store::QuadChunk> quads, store::ParseQuadChunk(chunk));
  if (!quads) co_return OkStatus();
  QR_CO_ASSIGN_OR_RETURN(const std::string writes, Divide(quads->writes, /*held=*/false));
  if (writes.empty()) co_return OkStatus();
  quads->writes = writes;
  const std::string passed = store::EncodeQuadChunk(*quads);
  co_return co_await cluster.add(passed);
}

Task<Status> StreamedErasures::Send(ChunkSource backup, ChunkSink cluster) {
  ChunkSink sink{.add = [&](std::string_view chunk) { return Pass(chunk, cluster); },
                 .flush = cluster.flush};
  QR_CO_RETURN_IF_ERROR(co_await backup(std::move(sink)));
  QR_CO_RETURN_IF_ERROR(co_await cluster.flush());
  co_return co_await SendPresentState(held_->state(), cluster.add);
}

}  // namespace quadraft::node
