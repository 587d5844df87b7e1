// quadraft load: RDF files into the cluster, in many transactions (docs/loading.md).
//
// LoadReader parses on threads of its own. The event loop sorts its chunks into batches and sends
// them, so parsing, sending and the cluster's work overlap.
#include "tools/cli/data/load.h"

#include <cstdlib>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iostream>
#include <map>
#include <memory>

#include "core/rdf/checked_term.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/control_group.h"
#include "tools/cli/common/interrupt.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/quantity.h"
#include "tools/cli/common/version.h"
#include "tools/cli/common/world.h"
#include "tools/cli/data/disk_forecast.h"
#include "tools/cli/data/load_batches.h"
#include "tools/cli/data/load_blank_nodes.h"
#include "tools/cli/data/load_failure.h"
#include "tools/cli/data/load_journal.h"
#include "tools/cli/data/load_prefixes.h"
#include "tools/cli/data/load_progress.h"
#include "tools/cli/data/load_reader.h"
#include "tools/cli/data/load_sender.h"
#include "tools/cli/data/shard_spread.h"

namespace quadraft::cli {
namespace {

constexpr Duration kProgressInterval = milliseconds(500);
constexpr Duration kShardsTimeout = seconds(5);
// The shards of an elastic cluster split under a load, so the client asks for them again.
constexpr Duration kShardsInterval = seconds(2);
// A pipe is expected to bring so many times the quads that it has brought so far.
constexpr uint64_t kPipeGrowth = 10;
// More parsers than this would only wait for the thread that fills the batches.
constexpr size_t kParserThreadsMax = 16;
// A node that takes only N-Quads decodes and latches every quad, and is faster with small batches.
constexpr size_t kNQuadsBatchBytes = 256u << 10;
// The encoded size at which a batch ends if no --batch-bytes is given.
constexpr size_t kEncodedBatchBytes = 4u << 20;

// `batch_bytes` bounds a batch as N-Quads, or is zero to leave the size to the loader.
std::unique_ptr<LoadBatches> NewBatches(size_t batch_bytes, std::string blank_prefix, const Partitioner& partitioner = {}) {
  // Short terms that never repeat take more bytes in a write set than as text.
  const size_t encoded_bytes = std::max(kEncodedBatchBytes, 2 * batch_bytes);
  auto batches = std::make_unique<LoadBatches>(encoded_bytes, std::move(blank_prefix), std::vector<uint32_t>{0}, partitioner);
  if (batch_bytes > 0) batches->LimitExpandedBytes(batch_bytes);
  return batches;
}

// Returns the name under which notes about this load's destination are kept.
std::string DestinationOfLoad(const LoadOptions& options) {
  return SelectedDataset().empty() ? options.graph : StrCat(SelectedDataset(), " ", options.graph);
}

bool IsResumable(const LoadOptions& options) { return options.common.link == nullptr; }

// Two runs share a journal if they send the same paths to the same endpoints.
std::string JournalName(const LoadOptions& options, std::vector<std::string> endpoints) {
  std::sort(endpoints.begin(), endpoints.end());
  std::string name = DestinationOfLoad(options);
  for (const std::string& endpoint : endpoints) StrAppend(&name, "\n", endpoint);
  for (const std::string& path : options.input.paths) StrAppend(&name, "\n", BaseIriOf(path));
  return name;
}

// What a pass over the files has done, for the summary of the pass that follows it.
struct PassTotals {
  MonotonicTime start;
  size_t files = 0;
  uint64_t quads = 0;
  // The number of new quads, if the nodes have told it.
  std::optional<uint64_t> inserted;
};

// One pass over the files.
class Loader {
 public:
  Loader(Env& env, const LoadOptions& options, const std::vector<std::string>& endpoints,
         std::vector<LoadFile> files, LoadReader::Options reading,
         std::optional<PassTotals> earlier = std::nullopt)
      : env_(env),
        options_(options),
        endpoints_(endpoints),
        files_(std::move(files)),
        shows_progress_(!options.quiet && isatty(STDERR_FILENO) == 1),
        earlier_(earlier),
        start_(env.clock().Now()),
        timed_from_(start_),
        shown_(start_),
        blank_notes_(reading.blank_nodes),
        batches_(NewBatches(options.batch_bytes, std::string())),
        reader_(files_, std::move(reading)) {
    if (!options.dry_run) sender_ = std::make_unique<LoadSender>(env, options, endpoints);
    const auto is_pipe = [](const LoadFile& file) { return !file.bytes; };
    if (std::any_of(files_.begin(), files_.end(), is_pipe)) return;
    uint64_t bytes = 0;
    for (const LoadFile& file : files_) bytes += file.bytes.value_or(0);
    progress_.bytes_total = bytes;
  }

  // Returns the exit code. If it is 0, TakeFilesToRepeat says what must still be loaded again.
  Task<int> Run() {
    std::optional<InterruptNotice> notice;
    if (sender_ && IsResumable(options_)) {
      notice.emplace(
          shows_progress_ ? "\r\x1b[Kload: stopped; " : "load: stopped; ", &sender_->stored(),
          progress_.bytes_total
              ? " quads are stored, and unacknowledged batches may be too: run it again to go on\n"
              : " quads are stored, and unacknowledged batches may be too: run it again to go on, "
                "which stores the blank nodes of a pipe twice\n");
    }
    Status status = co_await ReadAndSend();
    if (sender_) {
      const Status finished = co_await sender_->Finish();
      status.Update(finished);
      if (status.ok()) status = co_await EndJournal();
      if (status.ok()) co_await StorePrefixes();
    }
    ClearProgress();
    co_return to_repeat_.empty() ? Conclude(status) : 0;
  }

  std::vector<LoadFile> TakeFilesToRepeat() { return std::exchange(to_repeat_, {}); }

  // A second pass reads only quads that the first has counted, so it adds only to the new ones.
  PassTotals Totals() const {
    const std::optional<uint64_t> inserted = sender_ ? sender_->inserted() : std::nullopt;
    if (!earlier_) return {start_, files_.size(), QuadsDone(), inserted};
    PassTotals totals = *earlier_;
    totals.inserted.reset();
    if (earlier_->inserted && inserted) totals.inserted = *earlier_->inserted + *inserted;
    return totals;
  }

 private:
  Task<void> AwaitChunk() {
    Executor& executor = env_.executor();
    // Even a chunk that is ready waits for a turn of the loop, in which requests go on.
    co_await Callback<bool>([&](auto done) {
      reader_.WhenReady([&executor, done = std::move(done)]() mutable {
        executor.Post([done = std::move(done)]() mutable { done(true); });
      });
    });
  }

  Task<Status> ReadAndSend() {
    while (!reader_.done()) {
      co_await AwaitChunk();
      LoadChunk chunk = reader_.Take();
      progress_.bytes_read += chunk.bytes_read;
      progress_.quads_read += chunk.quads.inserts().size();
      Warn(chunk.warning);
      QR_CO_RETURN_IF_ERROR(chunk.status);
      Warn(chunk.notes);
      for (const auto& [prefix, space] : chunk.prefixes) prefixes_.Note(prefix, space);
      lost_ = lost_ || !chunk.notes.empty();
      if (sender_ && !chunk.quads.inserts().empty())
        QR_CO_RETURN_IF_ERROR(co_await Store(std::move(chunk)));
      ShowProgress();
    }
    if (!sender_) co_return OkStatus();
    co_return co_await Send(batches_->TakeAll());
  }

  // An input that fits into one batch is one transaction, whatever shards it concerns. So the first
  // chunks are kept until they prove too many, and are then added again, sorted by shard.
  Task<Status> Store(LoadChunk chunk) {
    DigestBlankNodes(chunk);
    Add(chunk);
    if (!is_sorted_) {
      first_chunks_.push_back(std::move(chunk));
      if (batches_->TakeFull().empty()) co_return OkStatus();
      QR_CO_RETURN_IF_ERROR(co_await CheckDisks());
      co_await BeginSorting();
      for (const LoadChunk& kept : first_chunks_) Add(kept);
      first_chunks_.clear();
    } else if (env_.clock().Now() >= next_shards_at_) {
      co_await FollowShards();
    }
    co_await SpreadIfLarge();
    co_return co_await Send(batches_->TakeFull());
  }

  // Returns zero if that is not known, as for a pipe.
  uint64_t ExpectedQuads() const {
    if (!progress_.bytes_total || progress_.bytes_read == 0) return 0;
    return static_cast<uint64_t>(static_cast<unsigned __int128>(*progress_.bytes_total) * progress_.quads_read / progress_.bytes_read);
  }

  Task<Status> CheckDisks() {
    if (options_.no_disk_check) co_return OkStatus();
    const StatusOr<std::string> warning = co_await ForecastClusterDisks(env_, endpoints_, ExpectedQuads());
    if (!warning.ok()) co_return warning.status();
    if (!warning->empty()) Warn("load: " + *warning);
    co_return OkStatus();
  }

  Task<void> SpreadIfLarge() {
    const uint64_t quads = progress_.bytes_total ? ExpectedQuads() : progress_.quads_read * kPipeGrowth;
    if (quads < kSpreadLoadQuadsMin || std::exchange(has_spread_, true)) co_return;
    const std::string news = co_await SpreadShards(env_, endpoints_, quads);
    if (!news.empty() && !options_.quiet) Warn("load: " + news);
    co_await FollowShards();
  }

  // Without an answer about the shards, the quads are sorted as before, or not at all.
  Task<void> FollowShards() {
    ClusterClient client(env_, endpoints_);
    http::Request request{.method = "GET", .path = "/shards"};
    const MonotonicTime asked = env_.clock().Now();
    const auto response = co_await client.Send(std::move(request), kShardsTimeout);
    if (response.ok() && response->status == 200)
      batches_->SetShards(FirstBucketsIn(response->body));
    // The load waits for slow answers during a twentieth of its time at most.
    const MonotonicTime now = env_.clock().Now();
    next_shards_at_ = now + std::max(kShardsInterval, 20 * Duration(now - asked));
  }

  // An older node has no such page, and hashes subjects. A wrong guess costs only speed.
  Task<Partitioner> AskForPartitioner() {
    ClusterClient client(env_, endpoints_);
    http::Request request{.method = "GET", .path = "/partitioner"};
    const auto response = co_await client.Send(std::move(request), kShardsTimeout);
    if (!response.ok() || response->status != 200) co_return Partitioner();
    co_return Partitioner::Parse(response->body).value_or(Partitioner());
  }

  Task<void> BeginSorting() {
    const Partitioner partitioner = co_await AskForPartitioner();
    std::string name = JournalName(options_, endpoints_);
    // The journal names buckets, which mean other quads under another partitioner.
    if (!partitioner.is_hash()) name = Fingerprint(StrCat(name, partitioner.encoded())).ToHex();
    if (IsResumable(options_)) journal_ = LoadJournal::Open(LoadJournal::DefaultFolder(), name);
    if (journal_ != nullptr && options_.no_resume) {
      journal_->Remove();
      journal_ = LoadJournal::Open(LoadJournal::DefaultFolder(), name);
    }
    batches_ = NewBatches(options_.batch_bytes, LoadSender::StoredBlankPrefix(), partitioner);
    co_await SpreadIfLarge();
    co_await FollowShards();
    current_file_.reset();
    is_sorted_ = true;
  }

  void Add(const LoadChunk& chunk) {
    if (std::exchange(current_file_, chunk.file) != chunk.file) {
      std::vector<QuadRange> stored;
      if (journal_ != nullptr && chunk.identity) stored = journal_->RangesOf(*chunk.identity);
      if (!stored.empty()) resumed_.push_back(files_[chunk.file]);
      batches_->BeginFile(chunk.identity, std::move(stored));
    }
    if (sender_->sends_nquads() && options_.batch_bytes == 0)
      batches_->LimitExpandedBytes(kNQuadsBatchBytes);
    const uint64_t skipped_before = batches_->skipped();
    batches_->Add(chunk.quads);
    const uint64_t skipped = batches_->skipped() - skipped_before;
    if (skipped == 0) return;
    // Skipping is much faster than storing, so the rate is measured anew behind it.
    sender_->CountAsStored(skipped);
    timed_from_ = env_.clock().Now();
    untimed_quads_ = sender_->stored();
  }

  void DigestBlankNodes(const LoadChunk& chunk) {
    BlankNodeDigest& digest = blank_digests_[chunk.file];
    digest.prefix = chunk.blank_prefix;
    digest.Add(chunk.quads);
  }

  // This must happen before a batch is sent, because the process may be killed at any time.
  void RecordBlankNodes() {
    for (const auto& [number, digest] : blank_digests_) {
      const LoadFile& file = files_[number];
      if (digest.quads == 0) continue;
      if (!file.bytes) {
        risk_ = BlankNodeRisk::kAlways;
      } else if (!blank_notes_.Record(file.path, digest)) {
        risk_ = std::max(risk_, BlankNodeRisk::kIfChanged);
      }
    }
    // Only the last file can still grow.
    blank_digests_.erase(blank_digests_.begin(), std::prev(blank_digests_.end()));
  }

  Task<Status> Send(std::vector<LoadBatch> batches) {
    // An input of one batch is stored as a whole or not at all, so it is never left unfinished.
    if (is_sorted_ && !batches.empty()) RecordBlankNodes();
    for (LoadBatch& batch : batches) {
      // Without counts, a later run could not check that the batch is still there (EndJournal).
      std::function<void(bool)> record = [this, ranges = std::move(batch.ranges)](bool counted) {
        if (journal_ != nullptr && counted) journal_->Record(ranges);
      };
      QR_CO_RETURN_IF_ERROR(co_await sender_->SendWriteSet(std::move(batch.write_set), batch.quads,
                                                           std::move(record)));
    }
    co_return OkStatus();
  }

  // The cluster may have been emptied or replaced since the run that wrote the journal. Storing a
  // sample of the skipped quads shows that. It would not show it twice, so the journal goes first.
  Task<Status> EndJournal() {
    if (journal_ != nullptr) journal_->Remove();
    std::vector<std::string> samples = batches_->SamplesOfSkipped();
    for (std::string& sample : samples) {
      QR_CO_ASSIGN_OR_RETURN(const bool there, co_await sender_->WasStored(std::move(sample)));
      if (there) continue;
      to_repeat_ = resumed_;
      co_return OkStatus();
    }
    if (!batches_->samples_are_complete()) {
      Warn("load: the earlier run had stored too many graphs to check them all; if any was dropped since, repeat the load with --no-resume");
    }
    co_return OkStatus();
  }

  Task<void> StorePrefixes() {
    if (options_.no_prefixes) co_return;
    const std::vector<std::string> warnings = co_await prefixes_.Store(env_, endpoints_, options_.quiet);
    for (const std::string& warning : warnings) Warn(warning);
  }

  int Conclude(const Status& status) const {
    if (!status.ok() && !IsResumable(options_)) return Complain(status);
    if (sender_ && !sender_->reached_any() && !status.ok()) return Complain(status);
    if (!status.ok()) {
      ShowTotal({start_, files_.size(), QuadsDone(), sender_ ? sender_->inserted() : std::nullopt});
    } else if ((!options_.quiet && !options_.no_summary) || options_.dry_run) {
      ShowTotal(Totals());
    }
    if (status.ok() && lost_ && progress_.quads_read == 0)
      return Complain(InvalidArgument("nothing was loaded: everything in the input was left out"));
    if (status.ok()) return 0;
    if (!sender_) return Complain(status);
    return ComplainOfLoad(status, sender_->stored(), risk_, sender_->has_unknown_outcome());
  }

  uint64_t QuadsDone() const { return sender_ ? sender_->stored().load() : progress_.quads_read; }

  double SecondsSince(MonotonicTime then) const {
    return std::max(std::chrono::duration<double>(env_.clock().Now() - then).count(), 1e-3);
  }

  void ClearProgress() const {
    if (shows_progress_) std::fputs("\r\x1b[K", stderr);
  }

  void Warn(std::string_view text) const {
    if (text.empty()) return;
    ClearProgress();
    std::cerr << text << "\n";
  }

  void ShowProgress() {
    const MonotonicTime now = env_.clock().Now();
    if (!shows_progress_ || now - shown_ < kProgressInterval) return;
    shown_ = now;
    progress_.quads_done = QuadsDone();
    progress_.quads_timed = progress_.quads_done - untimed_quads_;
    progress_.seconds = SecondsSince(timed_from_);
    std::fputs(StrCat("\r\x1b[K", ProgressLine(progress_)).c_str(), stderr);
    std::fflush(stderr);
  }

  void ShowTotal(const PassTotals& totals) const {
    const uint64_t done = totals.quads;
    const uint64_t skipped = batches_->skipped();
    if (skipped > 0) {
      std::cerr << StrCat("load: resumed: an earlier run had stored ", Thousands(skipped),
                          skipped == 1 ? " quad\n" : " quads\n");
    }
    std::string line = StrCat("load: ", Thousands(done), done == 1 ? " quad " : " quads ",
                              sender_ ? "stored" : "read");
    if (const std::optional<uint64_t> inserted = totals.inserted; inserted && done > 0) {
      StrAppend(&line, " (", Thousands(*inserted), " new, ",
                Thousands(done - std::min(done, *inserted)), " already there)");
    }
    const double elapsed = SecondsSince(totals.start);
    const auto rate = static_cast<uint64_t>(static_cast<double>(done - skipped) / elapsed);
    std::fprintf(stderr, "%s from %s in %.1f s (%s quads/s)\n", line.c_str(),
                 Quantity(totals.files, "file").c_str(), elapsed, Thousands(rate).c_str());
  }

  Env& env_;
  const LoadOptions& options_;
  const std::vector<std::string>& endpoints_;
  const std::vector<LoadFile> files_;
  const bool shows_progress_;
  // This is empty in the first pass.
  const std::optional<PassTotals> earlier_;

  const MonotonicTime start_;
  // The rate counts what was stored after `untimed_quads_`, since `timed_from_`.
  MonotonicTime timed_from_;
  uint64_t untimed_quads_ = 0;
  MonotonicTime shown_;
  LoadProgress progress_;
  // Part of a file was left out.
  bool lost_ = false;
  LoadPrefixes prefixes_;

  const BlankNodeNotes blank_notes_;
  // The digests that are still to be recorded, by the position of their file.
  std::map<size_t, BlankNodeDigest> blank_digests_;
  BlankNodeRisk risk_ = BlankNodeRisk::kNone;

  std::unique_ptr<LoadBatches> batches_;
  bool is_sorted_ = false, has_spread_ = false;
  MonotonicTime next_shards_at_;
  std::vector<LoadChunk> first_chunks_;
  std::optional<size_t> current_file_;
  // This is null for an input of one batch, and if no journal can be kept.
  std::unique_ptr<LoadJournal> journal_;
  std::vector<LoadFile> resumed_, to_repeat_;
  // This is null in a dry run.
  std::unique_ptr<LoadSender> sender_;
  LoadReader reader_;
};

// Loads `files`, and then again those of them that were resumed in vain. The second pass begins
// without a journal, so there is no third.
Task<int> LoadInPasses(Env& env, const LoadOptions& options,
                       const std::vector<std::string>& endpoints, std::vector<LoadFile> files,
                       LoadReader::Options reading) {
  reading.pipe_seed = env.random("load").Next();
  auto loader = std::make_unique<Loader>(env, options, endpoints, std::move(files), reading);
  const int code = co_await loader->Run();
  std::vector<LoadFile> again = loader->TakeFilesToRepeat();
  if (again.empty()) co_return code;
  std::cerr << "load: the cluster may no longer have what the interrupted load had stored; loading "
            << Quantity(again.size(), "file") << " from the beginning\n";
  LoadOptions anew = options;
  anew.no_resume = true;
  const PassTotals totals = loader->Totals();
  loader.reset();
  Loader second(env, anew, endpoints, std::move(again), std::move(reading), totals);
  co_return co_await second.Run();
}

}  // namespace

StatusOr<std::unique_ptr<LoadPlan>> PlanLoad(const LoadOptions& options) {
  auto plan = std::make_unique<LoadPlan>();
  plan->options = options;
  QR_ASSIGN_OR_RETURN(plan->endpoints, ParseEndpoints(options.common.endpoint));
  if (!options.graph.empty()) QR_RETURN_IF_ERROR(Annotate(rdf::CheckedIri(options.graph).status(), "--graph"));
  QR_ASSIGN_OR_RETURN(plan->inputs, Inputs::Find(options.input));
  const Inputs& inputs = plan->inputs;
  std::cerr << NotesOnFolders(inputs, "load: ");
  plan->reading = {.file = inputs.options,
                   .threads = std::min<size_t>(CoreLimit(), kParserThreadsMax),
                   .identifies = !options.dry_run,
                   .circumstances = StrCat(VersionText(), inputs.contexts.Digest().ToHex()),
                   .blank_nodes_by_base = options.blank_nodes_by_base};
  rdf::ReaderOptions& reader = plan->reading.file.reader;
  reader.contexts = &inputs.contexts;
  if (!options.graph.empty()) reader.graph = rdf::Term::Iri(options.graph);
  QR_ASSIGN_OR_RETURN(plan->files, InspectFiles(inputs.files, plan->reading.file));
  return plan;
}

Task<int> CarryOutLoad(Env& env, const LoadPlan& plan) {
  const int code = co_await LoadInPasses(env, plan.options, plan.endpoints, plan.files, plan.reading);
  if (code != 0) co_return code;
  for (const LoadFile& file : plan.files) plan.reading.blank_nodes.Finish(file.path);
  co_return 0;
}

int RunLoad(const LoadOptions& options) {
  if (std::getenv("QUADRAFT_TRANSACTION") != nullptr) {
    return Complain(InvalidArgument("a load commits each batch by itself, and cannot be part of a transaction: unset "
                                    "QUADRAFT_TRANSACTION, or send the file to /store with the header Quadraft-Transaction")), 2;
  }
  const auto planned = PlanLoad(options);
  if (!planned.ok()) return Complain(planned.status()), 2;
  LoadPlan& plan = **planned;
  if (const std::string folder = LoadJournal::DefaultFolder(); !folder.empty() && !options.dry_run)
    plan.reading.blank_nodes = BlankNodeNotes(folder + "/blank-nodes", DestinationOfLoad(options));
  // A dry run needs no cluster, so it must not ask for the dataset.
  if (options.dry_run) SelectDataset("");
  return RunFlow(options.common, [&plan](Env& env) { return CarryOutLoad(env, plan); });
}

}  // namespace quadraft::cli
