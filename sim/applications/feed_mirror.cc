#include "sim/applications/feed_mirror.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/base/check.h"
#include "core/rdf/syntax.h"
#include "sim/checkers/shard_history.h"

namespace quadraft::sim {
namespace {

bool HasFeedGraph(unsigned graphs, const rdf::Term& graph) {
  for (int i = 0; i < kFeedGraphs; ++i) {
    if (graph.value == FeedGraph(i)) return (graphs >> i & 1) != 0;
  }
  return false;
}

std::string FeedQuadText(const rdf::Quad& quad) {
  std::string text;
  rdf::AppendNQuad(&text, quad);
  text.pop_back();
  return text;
}

}  // namespace

std::string FeedGraph(int number) { return StrCat("urn:feed:g", number); }

oracle::Dataset CommittedAt(const History& history, Timestamp at) {
  const auto* const sharded = dynamic_cast<const ShardHistory*>(&history);
  return sharded != nullptr ? sharded->DataAsOf(at) : history.DataAt(LogIndex(at.value()));
}

FeedMirror::FeedMirror(const FeedTruth& truth, std::string_view parameter, std::string_view value)
    : truth_(truth) {
  if (parameter.empty()) return;
  QR_CHECK(filter_.Add(parameter, value).ok());
  filter_query_ = StrCat(parameter, "=", value);
}

std::string FeedMirror::StartQuery() const {
  return cursor_ ? StrCat("since=", cursor_->Text()) : "initial=true";
}

StatusOr<unsigned> FeedMirror::GraphsOf(const node::Cursor& cursor) const {
  if (truth_.readable.empty() && cursor.scope == node::ScopeOf(filter_, nullptr))
    return kAllFeedGraphs;
  for (const unsigned graphs : truth_.readable) {
    std::vector<auth::Grant> grants;
    for (int i = 0; i < kFeedGraphs; ++i) {
      if ((graphs >> i & 1) == 0) continue;
      grants.push_back(
          {.actions = auth::kRead, .scope = auth::Grant::Scope::kGraph, .iri = FeedGraph(i)});
    }
    const auth::Rights rights{.graphs = auth::GraphRights(std::move(grants))};
    if (cursor.scope == node::ScopeOf(filter_, &rights)) return graphs;
  }
  return Internal("feed: the cursor ", cursor.Text(), " names rights that its user never had");
}

Status FeedMirror::Reach(const node::Cursor& cursor) {
  if (must_reset_) return Internal("feed: a cursor of the old cluster was accepted by the new one");
  if (cursor_ && (cursor.epoch != cursor_->epoch || cursor.scope != cursor_->scope))
    return Internal("feed: ", cursor.Text(), " follows ", cursor_->Text(), " without a reset");
  QR_ASSIGN_OR_RETURN(const unsigned graphs, GraphsOf(cursor));
  std::set<rdf::Quad> expected;
  for (const rdf::Quad& quad : CommittedAt(*truth_.history, cursor.at).Quads()) {
    if (filter_.Matches(quad) && HasFeedGraph(graphs, quad.graph)) expected.insert(quad);
  }
  std::vector<rdf::Quad> different;
  std::ranges::set_symmetric_difference(quads_, expected, std::back_inserter(different));
  if (!different.empty()) {
    return Internal("feed: at ", cursor.Text(), " the mirror with the filter '", filter_query_,
                    quads_.contains(different[0]) ? "' has " : "' lacks ",
                    FeedQuadText(different[0]), ", and differs in ", different.size(), " quads");
  }
  cursor_ = cursor;
  return OkStatus();
}

Status FeedMirror::Apply(const std::vector<rdf::PatchRow>& rows, unsigned graphs) {
  for (const rdf::PatchRow& row : rows) {
    changes_ += row.kind == rdf::PatchRow::Kind::kCommit;
    if (row.kind == rdf::PatchRow::Kind::kDelete && quads_.erase(row.quad) == 0)
      return Internal("feed: a change deletes what the mirror lacks: ", FeedQuadText(row.quad));
    if (row.kind != rdf::PatchRow::Kind::kAdd) continue;
    if (!quads_.insert(row.quad).second)
      return Internal("feed: a change adds what the mirror has: ", FeedQuadText(row.quad));
    int value = 0;
    if (truth_.readable.empty() || !absl::SimpleAtoi(row.quad.object.value, &value)) continue;
    const auto since = truth_.readable.begin() + value / kFeedValuesPerVersion;
    if (std::find(since, truth_.readable.end(), graphs) == truth_.readable.end()) {
      return Internal("feed: ", FeedQuadText(row.quad),
                      " came under rights that had been changed before it was written");
    }
  }
  return OkStatus();
}

Status FeedMirror::TakePatch(std::string_view patch) {
  const auto rows = rdf::ParsePatch(patch);
  if (!rows.ok()) return Internal("feed: a patch is malformed: ", rows.status().message());
  std::optional<node::Cursor> id, prev;
  for (const rdf::PatchRow& row : *rows) {
    if (row.kind != rdf::PatchRow::Kind::kHeader) continue;
    QR_ASSIGN_OR_RETURN((row.name == "id" ? id : prev), node::Cursor::Parse(row.value.value));
  }
  if (!id) return Internal("feed: a patch has no id");
  if (!prev) {
    quads_.clear();
    cursor_.reset();
    must_reset_ = false;
  }
  // The last change comes again if its stream broke before the id.
  const bool repeated = prev && id == cursor_ && prev->Text() == last_id_;
  if (!repeated && prev != cursor_ && !(prev && prev->Text() == last_id_))
    return Internal("feed: the patch ", id->Text(), " does not continue the cursor before it");
  if (!repeated && cursor_ && id->at < cursor_->at)
    return Internal("feed: the patch ", id->Text(), " comes after ", cursor_->Text());
  QR_ASSIGN_OR_RETURN(const unsigned graphs, GraphsOf(*id));
  if (!repeated) QR_RETURN_IF_ERROR(Apply(*rows, graphs));
  return Reach(*id);
}

Status FeedMirror::TakePage(std::string_view patch) {
  last_id_.clear();
  QR_RETURN_IF_ERROR(TakePatch(patch));
  last_id_ = cursor_.value_or(node::Cursor()).Text();
  return OkStatus();
}

Status FeedMirror::TakeEvent(const http::ServerEvent& event) {
  last_id_ = event.id.value_or(last_id_);
  if (event.type == "part") parts_ += event.data;
  if (event.type == "change") return TakePatch(std::exchange(parts_, {}) + event.data);
  if (event.type == "reset") return TakeReset(event.data);
  if (event.type != "progress") return OkStatus();
  QR_ASSIGN_OR_RETURN(const node::Cursor cursor, node::Cursor::Parse(event.data));
  // A stream that resumes before the last change first repeats its own start.
  return cursor_ && cursor.at < cursor_->at && !must_reset_ ? OkStatus() : Reach(cursor);
}

// History may go at any time, but the epoch and the rights change only when the run changes them.
Status FeedMirror::TakeReset(std::string_view reason) {
  const bool of_epoch = reason.find("another cluster") != std::string_view::npos;
  const bool of_rights = reason.find("other read rights") != std::string_view::npos;
  if ((of_epoch && !must_reset_) || (of_rights && truth_.readable.size() < 2 && resets_ == 0))
    return Internal("feed: a consumer is reset without a cause: ", reason);
  ++resets_;
  quads_.clear();
  cursor_.reset();
  last_id_.clear();
  must_reset_ = false;
  return OkStatus();
}

}  // namespace quadraft::sim
