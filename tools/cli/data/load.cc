// quadraft load: RDF files into the cluster, in many transactions (docs/loading.md).
//
// LoadReader parses on threads of its own. The event loop sorts its chunks into batches and sends
// them, so parsing, sending and the cluster's work overlap.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iostream>
#include <memory>
#include <thread>

#include "absl/strings/str_replace.h"
#include "core/rdf/checked_term.h"
#include "sparql/own_limit.h"
#include "sparql/protocol/errors.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/interrupt.h"
#include "tools/cli/common/quantity.h"
#include "tools/cli/common/version.h"
#include "tools/cli/common/world.h"
#include "tools/cli/data/load_batches.h"
#include "tools/cli/data/load_journal.h"
#include "tools/cli/data/load_progress.h"
#include "tools/cli/data/load_reader.h"
#include "tools/cli/data/load_sender.h"

namespace quadraft::cli {
namespace {

constexpr Duration kProgressInterval = milliseconds(500);
constexpr Duration kShardsTimeout = seconds(5);
// The shards of an elastic cluster split under a load, so the client asks for them again.
constexpr Duration kShardsInterval = seconds(2);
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

// Two runs share a journal if they send the same paths to the same endpoints.
std::string JournalName(const LoadOptions& options, std::vector<std::string> endpoints) {
  std::sort(endpoints.begin(), endpoints.end());
  std::string name = options.graph;
  for (const std::string& endpoint : endpoints) StrAppend(&name, "\n", endpoint);
  for (const std::string& path : options.input.paths) StrAppend(&name, "\n", BaseIriOf(path));
  return name;
}

// Returns what must happen before a load that ended with `status` can get further.
std::string_view RemedyForLoad(const Status& status, bool answered) {
  constexpr std::string_view kCorrect = "correct that";
  if (!answered) {
    if (absl::IsUnavailable(status)) return "see with `quadraft status` that the nodes are running";
    return absl::IsDeadlineExceeded(status) ? "raise --timeout" : kCorrect;
  }
  switch (sparql::HttpStatusFor(status)) {
    case 401:
      return "log in with QUADRAFT_TOKEN, or with QUADRAFT_USER and QUADRAFT_PASSWORD_FILE";
    case 403:
      return "ask an administrator for the right";
    case 413:
      return "lower --batch-bytes, or remove a quad that exceeds the limit by itself";
    case 409:
    case 429:
    case 503:
      return "wait until the cluster takes updates again";
    case 500:
      return "look for the cause in the node's log";
    case 504:
      return "raise --timeout";
    case 507:
      return "make room";
    default:
      return kCorrect;
  }
}

// A node's answer speaks of one request: that nothing was done, and how to send it again. Neither
// is true of the load, so only the cause is kept.
int ComplainOfLoad(const Status& status, uint64_t stored) {
  const bool answered = status.GetPayload(Absl(sparql::kHttpStatusPayload)).has_value();
  std::string cause(Message(status));
  if (answered) {
    cause = absl::StrReplaceAll(cause.substr(0, cause.find('\n')), {{"nothing was done: ", ""}});
    cause.insert(0, "a batch failed: ");
  }
  std::cerr << StrCat("quadraft: loading stopped after ", Thousands(stored),
                      stored == 1 ? " quad was" : " quads were", " stored: ", cause,
                      "\nquadraft: next: ", RemedyForLoad(status, answered),
                      "; then repeat the load, which stores nothing twice\n");
  return 1;
}

// One pass over the files.
class Loader {
 public:
  Loader(Env& env, const LoadOptions& options, const std::vector<std::string>& endpoints,
         std::vector<LoadFile> files, LoadReader::Options reading)
      : env_(env),
        options_(options),
        endpoints_(endpoints),
        files_(std::move(files)),
        shows_progress_(!options.quiet && isatty(STDERR_FILENO) == 1),
        start_(env.clock().Now()),
        timed_from_(start_),
        shown_(start_),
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
    if (sender_) {
      notice.emplace(shows_progress_ ? "\r\x1b[Kload: stopped; " : "load: stopped; ",
                     &sender_->stored(), " quads are stored: run it again to go on\n");
    }
    Status status = co_await ReadAndSend();
    if (sender_) {
      const Status finished = co_await sender_->Finish();
      status.Update(finished);
      if (status.ok()) status = co_await EndJournal();
    }
    ClearProgress();
    co_return to_repeat_.empty() ? Conclude(status) : 0;
  }

  std::vector<LoadFile> TakeFilesToRepeat() { return std::exchange(to_repeat_, {}); }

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
      QR_CO_RETURN_IF_ERROR(chunk.status);
      if (!chunk.notes.empty()) {
        lost_ = !options_.input.skip_bad_lines;
        ClearProgress();
        std::cerr << chunk.notes << "\n";
      }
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
    Add(chunk);
    if (!is_sorted_) {
      first_chunks_.push_back(std::move(chunk));
      if (batches_->TakeFull().empty()) co_return OkStatus();
      co_await BeginSorting();
      for (const LoadChunk& kept : first_chunks_) Add(kept);
      first_chunks_.clear();
    } else if (env_.clock().Now() >= next_shards_at_) {
      co_await FollowShards();
    }
    co_return co_await Send(batches_->TakeFull());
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
    journal_ = LoadJournal::Open(LoadJournal::DefaultFolder(), name);
    if (journal_ != nullptr && options_.no_resume) {
      journal_->Remove();
      journal_ = LoadJournal::Open(LoadJournal::DefaultFolder(), name);
    }
    batches_ = NewBatches(options_.batch_bytes, LoadSender::StoredBlankPrefix(), partitioner);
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

  Task<Status> Send(std::vector<LoadBatch> batches) {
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
    if (batches_->skipped() == 0) co_return OkStatus();
    QR_CO_ASSIGN_OR_RETURN(const bool there,
                           co_await sender_->WasStored(batches_->SampleOfSkipped()));
    if (!there) to_repeat_ = resumed_;
    co_return OkStatus();
  }

  int Conclude(const Status& status) const {
    if (sender_ && !sender_->reached_any() && !status.ok()) return Complain(status);
    if (!options_.quiet || options_.dry_run || !status.ok()) ShowTotal();
    if (status.ok() && lost_ && progress_.quads_read == 0)
      return Complain(InvalidArgument("nothing was loaded: everything in the input was left out"));
    if (status.ok()) return 0;
    if (!sender_) return Complain(status);
    return ComplainOfLoad(status, sender_->stored());
  }

  uint64_t QuadsDone() const { return sender_ ? sender_->stored().load() : progress_.quads_read; }

  double SecondsSince(MonotonicTime then) const {
    return std::max(std::chrono::duration<double>(env_.clock().Now() - then).count(), 1e-3);
  }

  void ClearProgress() const {
    if (shows_progress_) std::fputs("\r\x1b[K", stderr);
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

  void ShowTotal() const {
    const uint64_t done = QuadsDone();
    const uint64_t skipped = batches_->skipped();
    if (skipped > 0) {
      std::cerr << StrCat("load: resumed: an earlier run had stored ", Thousands(skipped),
                          skipped == 1 ? " quad\n" : " quads\n");
    }
    std::string line = StrCat("load: ", Thousands(done), done == 1 ? " quad " : " quads ",
                              sender_ ? "stored" : "read");
    const std::optional<uint64_t> inserted = sender_ ? sender_->inserted() : std::nullopt;
    if (inserted && done > 0) {
      StrAppend(&line, " (", Thousands(*inserted), " new, ",
                Thousands(done - std::min(done, *inserted)), " already there)");
    }
    const double elapsed = SecondsSince(start_);
    const auto rate = static_cast<uint64_t>(static_cast<double>(done - skipped) / elapsed);
    std::fprintf(stderr, "%s from %s in %.1f s (%s quads/s)\n", line.c_str(),
                 Quantity(files_.size(), "file").c_str(), elapsed, Thousands(rate).c_str());
  }

  Env& env_;
  const LoadOptions& options_;
  const std::vector<std::string>& endpoints_;
  const std::vector<LoadFile> files_;
  const bool shows_progress_;

  const MonotonicTime start_;
  // The rate counts what was stored after `untimed_quads_`, since `timed_from_`.
  MonotonicTime timed_from_;
  uint64_t untimed_quads_ = 0;
  MonotonicTime shown_;
  LoadProgress progress_;
  // Part of a file was left out, which the user had not asked for.
  bool lost_ = false;

  std::unique_ptr<LoadBatches> batches_;
  bool is_sorted_ = false;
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
  loader.reset();
  Loader second(env, anew, endpoints, std::move(again), std::move(reading));
  co_return co_await second.Run();
}

}  // namespace

int RunLoad(const LoadOptions& options) {
  const auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  if (const auto graph = rdf::CheckedIri(options.graph); !options.graph.empty() && !graph.ok()) {
    return Complain(Annotate(graph.status(), "--graph")), 2;
  }
  const auto inputs = Inputs::Find(options.input);
  if (!inputs.ok()) return Complain(inputs.status()), 2;
  if (inputs->others > 0) {
    std::cerr << "load: "
              << Quantity(inputs->others, "file was left out: its ending says",
                          "files were left out: their endings say")
              << " no syntax\n";
  }
  LoadReader::Options reading{
      .file = inputs->options,
      .threads = std::min<size_t>(std::thread::hardware_concurrency(), kParserThreadsMax),
      .identifies = !options.dry_run,
      .circumstances = StrCat(VersionText(), inputs->contexts.Digest().ToHex())};
  reading.file.reader.contexts = &inputs->contexts;
  if (!options.graph.empty()) reading.file.reader.graph = rdf::Term::Iri(options.graph);
  const auto files = InspectFiles(inputs->files, reading.file);
  if (!files.ok()) return Complain(files.status()), 2;
  return RunFlow(options.common,
                 [&](Env& env) { return LoadInPasses(env, options, *endpoints, *files, reading); });
}

}  // namespace quadraft::cli
