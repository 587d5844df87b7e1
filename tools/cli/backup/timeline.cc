#include "tools/cli/backup/timeline.h"

#include <algorithm>
#include <iostream>
#include <optional>
#include <tuple>
#include <utility>

#include "node/restore/moment_records.h"
#include "store/backup/increment_maker.h"

namespace quadraft::cli {
namespace {

using store::BackupTime;
using store::MomentFinder;

// Returns true if the link cannot give the state at `wanted` and does not end before it either.
bool HasGapAt(const Link& link, const BackupTime& wanted) {
  return link.has_gap && (link.end.index > wanted.index || link.end.unix_ms > wanted.unix_ms);
}

// Steps through the increments of a catalog, for rising timestamps.
class LinkWalk {
 public:
  LinkWalk(const Catalog& catalog, bool uses_backups) {
    for (const auto& [id, increment] : catalog.increments) {
      if (!increment.complete()) continue;
      Link& link = later_.emplace_back(Link{.since = id.since,
                                            .end = {id.unix_ms, LogIndex(id.until)},
                                            .has_gap = increment.has_gap});
      for (const auto& [number, name] : increment.pieces) link.pieces.push_back(name);
    }
    for (const auto& [number, backup] : catalog.backups) {
      if (uses_backups && backup.end && backup.end->since != 0)
        later_.push_back(LinkOf(number, *backup.end));
    }
    std::ranges::stable_sort(later_, std::greater(), &Link::since);
  }

  // Archived increments are preferred, because they have the times and more recent sessions. That
  // also holds for one with a gap, unless `wanted` lies in that gap.
  std::optional<Link> After(LogIndex at, const BackupTime& wanted) {
    for (; !later_.empty() && later_.back().since <= at.value(); later_.pop_back())
      begun_.push_back(std::move(later_.back()));
    std::erase_if(begun_, [at](const Link& link) { return link.end.index <= at; });
    if (begun_.empty()) return std::nullopt;
    return std::ranges::min(begun_, {}, [&wanted](const Link& link) {
      return std::tuple(HasGapAt(link, wanted), link.backup != 0, link.has_gap, link.end.index);
    });
  }

 private:
  // The links that begin above the last timestamp, the lowest last, and those that span it.
  std::vector<Link> later_, begun_;
};

bool Reaches(const BackupTime& end, const BackupTime& wanted) {
  return end.index >= wanted.index || end.unix_ms >= wanted.unix_ms;
}

std::string TextOf(const BackupTime& time) {
  return StrCat("index ", time.index, ", at ", TimeText(time.unix_ms));
}

Task<Status> AddToFinder(MomentFinder& finder, store::BackupRecord record) {
  co_return finder.Add(record);
}

Task<StatusOr<std::vector<BucketRange>>> CopiedBy(BackupStore& store, const Link& link) {
  if (!link.has_gap || link.pieces.empty()) co_return std::vector<BucketRange>();
  QR_CO_ASSIGN_OR_RETURN(const std::string bytes, co_await store.Get(link.pieces.back()));
  const auto records = store::DecodeBackupPiece(bytes, link.first_piece + link.pieces.size() - 1);
  if (!records.ok()) co_return Annotate(records.status(), link.pieces.back());
  QR_CO_ASSIGN_OR_RETURN(const auto progress, store::ProgressOfPiece(*records));
  if (!progress) co_return DataLoss(link.pieces.back(), " is not a piece of an increment");
  co_return progress->copied;
}

Task<Status> NotePartitioner(store::BackupRecord record, size_t link,
                             store::RestoredMoment* moment) {
  QR_CO_ASSIGN_OR_RETURN(const auto partitioner, store::PartitionerOfHead(record));
  if (partitioner) moment->link_partitioners[link] = *partitioner;
  co_return OkStatus();
}

Task<Status> PassOn(store::ChainReader& reader, size_t link, const std::string& piece,
                    store::BackupRecord record, const ChainSink& sink) {
  if (record.kind == store::BackupRecordKind::kStream && sink.flush)
    QR_CO_RETURN_IF_ERROR(co_await sink.flush());
  const StatusOr<std::string> chunk = reader.Add(link, record);
  if (!chunk.ok()) co_return Annotate(chunk.status(), piece);
  if (chunk->empty()) co_return OkStatus();
  co_return co_await sink.add(*chunk);
}

}  // namespace

Link LinkOf(uint64_t number, const BackupEnd& end) {
  Link link{.backup = number,
            .since = end.since,
            .end = {end.unix_ms, LogIndex(end.index)},
            .has_gap = end.has_gap,
            .first_piece = end.first_piece};
  for (uint64_t piece = end.first_piece; piece < end.pieces; ++piece)
    link.pieces.push_back(PieceName(number, piece));
  return link;
}

std::vector<Link> LinksAfter(const Catalog& catalog, const BackupTime& from,
                             const BackupTime& wanted, bool uses_backups) {
  LinkWalk walk(catalog, uses_backups);
  std::vector<Link> links;
  for (BackupTime at = from; !Reaches(at, wanted); at = links.back().end) {
    std::optional<Link> next = walk.After(at.index, wanted);
    if (!next) break;
    links.push_back(*std::move(next));
  }
  return links;
}

std::vector<Gap> GapsIn(const Catalog& catalog, const LogEnd& log_end) {
  LinkWalk walk(catalog, /*uses_backups=*/true);
  std::vector<Gap> gaps;
  std::optional<BackupTime> at;
  const auto follow = [&](BackupTime* reached, LogIndex limit) {
    while (reached->index < limit) {
      const std::optional<Link> next = walk.After(reached->index, *reached);
      if (!next) return;
      if (next->has_gap) gaps.push_back({*reached, next->end});
      *reached = next->end;
    }
  };
  for (const auto& [number, backup] : catalog.backups) {
    if (!backup.end) continue;
    const BackupTime end{backup.end->unix_ms, LogIndex(backup.end->index)};
    if (at && backup.end->by_ranges) {
      follow(&*at, end.index);
      if (at->index < end.index) gaps.push_back({*at, end});
    }
    if (!at || at->index < end.index) at = end;
    if (!backup.end->by_ranges && LogIndex(log_end.index) > end.index)
      at = BackupTime{log_end.unix_ms, LogIndex(log_end.index)};
  }
  if (at) follow(&*at, MomentFinder::kNewest.index);
  if (const std::optional<Gap> tail = UnreachableIncrements(catalog)) gaps.push_back(*tail);
  return gaps;
}

std::optional<Gap> UnreachableIncrements(const Catalog& catalog) {
  const Backup* const backup = catalog.LastWhole();
  const std::optional<IncrementId> last = catalog.LastIncrement();
  if (backup == nullptr || !last) return std::nullopt;
  BackupTime reached = LinkOf(backup->number, backup->end.value_or(BackupEnd())).end;
  const std::vector<Link> links =
      LinksAfter(catalog, reached, MomentFinder::kNewest, /*uses_backups=*/false);
  if (!links.empty()) reached = links.back().end;
  if (reached.index >= LogIndex(last->until)) return std::nullopt;
  return Gap{reached, {last->unix_ms, LogIndex(last->until)}};
}

Task<Status> ReadPiece(BackupStore& store, std::string name, uint64_t number,
                       std::function<Task<Status>(store::BackupRecord)> take,
                       std::function<bool()> done) {
  QR_CO_ASSIGN_OR_RETURN(const std::string bytes, co_await store.Get(name));
  const auto records = store::DecodeBackupPiece(bytes, number);
  if (!records.ok()) co_return Annotate(records.status(), name);
  std::string_view in = *records;
  while (!in.empty() && !done()) {
    store::BackupRecord record;
    const auto whole = store::GetBackupRecord(&in, &record);
    if (!whole.ok()) co_return Annotate(whole.status(), name);
    if (!*whole) co_return Annotate(DataLoss("it ends within a record"), name);
    QR_CO_RETURN_IF_ERROR(co_await take(record));
  }
  co_return OkStatus();
}

Task<StatusOr<store::RestoredMoment>> FindMoment(BackupStore& store, const std::vector<Link>& links,
                                                 BackupTime wanted, LogEnd log_end) {
  const Link& last = links.back();
  const bool by_index = wanted.index != MomentFinder::kNewest.index;
  if ((by_index || wanted.unix_ms != MomentFinder::kNewest.unix_ms) && !Reaches(last.end, wanted)) {
    co_return FailedPrecondition("the increments end at ", TextOf(last.end), ", and ",
                                 by_index
                                     ? StrCat(wanted.index, " was asked for with --to-index")
                                     : TimeText(wanted.unix_ms) + " was asked for with --to-time",
                                 "; `quadraft backup list` shows what can be restored, and whether "
                                 "that moment lies in a gap");
  }
  BackupTime previous = links.size() > 1 ? links[links.size() - 2].end : BackupTime();
  // If the cluster grew during the last link, the archived log knows a later moment than that.
  const BackupTime logged{log_end.unix_ms, LogIndex(log_end.index)};
  bool later_is_nearer = false;
  if (logged.index >= previous.index && logged.unix_ms > previous.unix_ms &&
      logged.index <= last.end.index && !Reaches(logged, wanted)) {
    // The accounts of the link before may be hours old, and the log's changes of them are not read.
    later_is_nearer = last.end.unix_ms - logged.unix_ms < logged.unix_ms - previous.unix_ms;
    previous = logged;
  }
  if (HasGapAt(last, wanted)) {
    co_return FailedPrecondition("no moment between ", TextOf(previous), ", and ", TextOf(last.end),
                                 ", can be restored, because the cluster no longer had that ",
                                 "history when it was backed up; --to-index reaches both ends");
  }
  MomentFinder finder(previous, wanted);
  const auto add = [&finder](store::BackupRecord record) { return AddToFinder(finder, record); };
  const auto done = [&finder] { return finder.done(); };
  for (size_t i = 0; i < last.pieces.size() && !finder.done(); ++i) {
    Task<Status> read = ReadPiece(store, last.pieces[i], last.first_piece + i, add, done);
    QR_CO_RETURN_IF_ERROR(co_await std::move(read));
  }
  StatusOr<store::RestoredMoment> moment = finder.Result();
  if (moment.ok()) moment->takes_later_metadata = later_is_nearer;
  co_return moment;
}

Task<Status> ReadChain(BackupStore& store, const std::vector<Link>& links,
                       store::RestoredMoment moment, const ChainSink& sink) {
  std::vector<std::vector<BucketRange>> copied(links.size());
  for (size_t i = 1; i < links.size(); ++i) {
    QR_CO_ASSIGN_OR_RETURN(copied[i], co_await CopiedBy(store, links[i]));
    if (copied[i].empty()) continue;
    const auto note = [&](store::BackupRecord record) {
      return NotePartitioner(record, i, &moment);
    };
    const auto is_known = [&] { return moment.link_partitioners.contains(i); };
    Task<Status> read = ReadPiece(store, links[i].pieces[0], links[i].first_piece, note, is_known);
    QR_CO_RETURN_IF_ERROR(co_await std::move(read));
  }
  store::ChainReader reader(moment, copied);
  node::MomentRecords records(moment.at);
  reader.Use(&records);
  const std::string first = reader.FirstChunk();
  QR_CO_RETURN_IF_ERROR(co_await sink.add(first));
  for (size_t link = 0; link < links.size(); ++link) {
    uint64_t number = links[link].first_piece;
    for (const std::string& piece : links[link].pieces) {
      const auto pass = [&](store::BackupRecord record) {
        return PassOn(reader, link, piece, record, sink);
      };
      Task<Status> read = ReadPiece(store, piece, number++, pass, [] { return false; });
      QR_CO_RETURN_IF_ERROR(co_await std::move(read));
      if (sink.count_piece) sink.count_piece();
    }
  }
  QR_CO_ASSIGN_OR_RETURN(const std::vector<std::string> last, reader.LastChunks());
  for (const std::string& what : records.uncertain()) {
    std::cerr << "quadraft: warning: " << what
              << " was created, changed or dropped between the backups around this moment, which "
                 "do not say when; check it after the restore\n";
  }
  for (const std::string& chunk : last) QR_CO_RETURN_IF_ERROR(co_await sink.add(chunk));
  co_return OkStatus();
}

}  // namespace quadraft::cli
