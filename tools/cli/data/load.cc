// quadraft load: RDF files into the cluster, in many transactions.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iostream>
#include <memory>

#include "core/rdf/checked_term.h"
#include "core/rdf/syntax.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/interrupt.h"
#include "tools/cli/common/quantity.h"
#include "tools/cli/common/rdf_file.h"
#include "tools/cli/common/world.h"
#include "tools/cli/data/load_batches.h"
#include "tools/cli/data/load_sender.h"

namespace quadraft::cli {
namespace {

constexpr Duration kProgressInterval = milliseconds(500);
constexpr Duration kShardsTimeout = seconds(5);
constexpr size_t kScopeDigits = 20;  // Of a file's hash, in hexadecimal: enough for every file there is.

std::string Thousands(uint64_t n) {
  const std::string digits = StrCat(n);
  std::string out;
  for (size_t i = 0; i < digits.size(); ++i) {
    if (i > 0 && (digits.size() - i) % 3 == 0) out.push_back(',');
    out.push_back(digits[i]);
  }
  return out;
}

class Loader {
 public:
  Loader(Env& env, const LoadOptions& options, const Inputs& inputs)
      : env_(env), options_(options), inputs_(inputs), shows_progress_(!options.quiet && isatty(STDERR_FILENO) == 1),
        batches_(options.batch_bytes, LoadSender::StoredBlankPrefix()) {}

  Task<int> Run(const std::vector<std::string>& endpoints) {
    for (const std::string& path : inputs_.files) {
      const auto file = RdfFile::Open(path, inputs_.options);
      if (!file.ok()) co_return Complain(file.status()), 2;
      bytes_known_ = bytes_known_ && ((*file)->bytes_total() > 0 || path != kStandardInput);
      bytes_total_ += (*file)->bytes_total();
    }
    start_ = env_.clock().Now();
    if (!options_.dry_run) {
      sender_ = std::make_unique<LoadSender>(env_, options_, endpoints);
      shards_client_ = std::make_unique<ClusterClient>(env_, endpoints);
    }
    std::optional<InterruptNotice> notice;
    if (sender_) notice.emplace(shows_progress_ ? "\r\x1b[Kload: stopped; " : "load: stopped; ", &sender_->stored(), " quads are stored: run it again to go on\n");
    Status status;
    for (size_t i = 0; i < inputs_.files.size() && status.ok(); ++i) status = co_await LoadFile(inputs_.files[i]);
    if (status.ok()) status = co_await Flush(batches_.TakeAll());
    if (sender_) {
      const Status finished = co_await sender_->Finish();
      if (status.ok()) status = finished;
    }
    ClearProgress();
    if (sender_ && !sender_->reached_any() && !status.ok()) co_return Complain(status);
    if (!options_.quiet || options_.dry_run || !status.ok()) ShowTotal();
    if (status.ok() && lost_ && quads_read_ == 0) co_return Complain(InvalidArgument("nothing was loaded: everything in the input was left out"));
    if (status.ok()) co_return 0;
    if (sender_) {
      status = Annotate(status, StrCat("loading stopped after ", Thousands(sender_->stored()),
                                       " quads were stored (run it again to go on: what is there is not stored twice)"));
    }
    co_return Complain(status);
  }

 private:
  // Put before the labels of a file's blank nodes: the same for the same file, so that loading it again adds nothing. Its name and
  // the graph count, too: equal content elsewhere speaks of other nodes.
  StatusOr<std::string> BlankPrefix(const std::string& path) const {
    if (path == kStandardInput) return StrCat("r", HexEncode(std::to_string(env_.random("load").Next())), "x");
    QR_ASSIGN_OR_RETURN(const Hash128 content, HashOfFile(path));
    const std::string& base = inputs_.options.reader.base;
    const Hash128 all = Fingerprint(StrCat(content.ToHex(), options_.graph, "\n", base.empty() ? BaseIriOf(path) : base));
    return StrCat(all.ToHex().substr(0, kScopeDigits), "x");
  }

  Task<Status> LoadFile(const std::string& path) {
    FileOptions file_options = inputs_.options;
    if (!options_.graph.empty()) file_options.reader.graph = rdf::Term::Iri(options_.graph);
    if (sender_) {
      QR_CO_ASSIGN_OR_RETURN(file_options.reader.blank_prefix, BlankPrefix(path));
    }
    QR_CO_ASSIGN_OR_RETURN(const auto file, RdfFile::Open(path, file_options));
    file->reader().OnQuad([this](rdf::Quad&& quad) {
      batches_.Add(quad);
      ++quads_read_;
      return OkStatus();
    });
    const uint64_t read_before = bytes_read_;
    while (!file->done()) {
      QR_CO_RETURN_IF_ERROR(file->Step());
      bytes_read_ = read_before + file->bytes_read();
      std::vector<std::string> full = batches_.TakeFull();
      if (!full.empty() && shards_client_ != nullptr) co_await LearnShards();
      if (!full.empty()) QR_CO_RETURN_IF_ERROR(co_await Flush(std::move(full)));
      ShowProgress();
    }
    if (const std::string notes = file->Notes(); !notes.empty()) {
      lost_ = !file_options.skip_bad_lines;
      ClearProgress();
      std::cerr << notes << "\n";
    }
    co_return OkStatus();
  }

  // Asks once, when the first batch is full, so that a smaller input stays one transaction. Without an answer the batches stay unsorted.
  Task<void> LearnShards() {
    const std::unique_ptr<ClusterClient> client = std::move(shards_client_);
    http::Request request{.method = "GET", .path = "/shards"};
    const auto response = co_await client->Send(std::move(request), kShardsTimeout);
    if (response.ok() && response->status == 200) batches_.SortBy(response->body);
  }

  // Sends the gathered quads, cut at line ends into batches of about batch_bytes.
  Task<Status> Flush(std::vector<std::string> gathered) {
    if (!sender_) co_return OkStatus();
    for (std::string_view rest : gathered) {
      while (!rest.empty()) {
        size_t end = rest.size();
        if (end > options_.batch_bytes * 2) end = rest.find('\n', options_.batch_bytes) + 1;
        const std::string_view piece = rest.substr(0, end);
        rest.remove_prefix(end);
        const auto lines = static_cast<uint64_t>(std::count(piece.begin(), piece.end(), '\n'));
        QR_CO_RETURN_IF_ERROR(co_await sender_->Send(std::string(piece), lines));
      }
    }
    co_return OkStatus();
  }

  double Elapsed() const { return std::max(std::chrono::duration<double>(env_.clock().Now() - start_).count(), 1e-3); }

  void ClearProgress() const {
    if (shows_progress_) std::fputs("\r\x1b[K", stderr);
  }

  void ShowProgress() {
    const MonotonicTime now = env_.clock().Now();
    if (!shows_progress_ || now - shown_ < kProgressInterval) return;
    shown_ = now;
    const uint64_t done = sender_ ? sender_->stored().load() : quads_read_;
    std::string line = StrCat("\r\x1b[Kload: ", Thousands(done), " quads  ", Thousands(static_cast<uint64_t>(static_cast<double>(done) / Elapsed())), " quads/s");
    if (bytes_known_ && quads_read_ > 0 && bytes_total_ > 0 && done > 0) {
      // What was read and is not stored yet is still to be done.
      const double share = static_cast<double>(bytes_read_) / static_cast<double>(bytes_total_) * static_cast<double>(done) / static_cast<double>(quads_read_);
      StrAppend(&line, "  ", static_cast<uint64_t>(share * 100), " %  ", static_cast<uint64_t>(Elapsed() / share - Elapsed()), " s left");
    }
    std::fputs(line.c_str(), stderr);
    std::fflush(stderr);
  }

  void ShowTotal() const {
    const uint64_t done = sender_ ? sender_->stored().load() : quads_read_;
    const auto inserted = sender_ ? sender_->inserted() : std::nullopt;
    const std::string news = inserted && done > 0 ? StrCat(" (", Thousands(*inserted), " new, ", Thousands(done - std::min(done, *inserted)), " already there)") : "";
    std::fprintf(stderr, "load: %s %s %s%s from %s in %.1f s (%s quads/s)\n", Thousands(done).c_str(), done == 1 ? "quad" : "quads", sender_ ? "stored" : "read", news.c_str(),
                 Quantity(inputs_.files.size(), "file").c_str(), Elapsed(), Thousands(static_cast<uint64_t>(static_cast<double>(quads_read_) / Elapsed())).c_str());
  }

  Env& env_;
  const LoadOptions& options_;
  const Inputs& inputs_;
  const bool shows_progress_;
  std::unique_ptr<LoadSender> sender_;
  std::unique_ptr<ClusterClient> shards_client_;  // Null once the shards were asked for.
  LoadBatches batches_;
  uint64_t quads_read_ = 0, bytes_read_ = 0, bytes_total_ = 0;
  bool bytes_known_ = true;
  bool lost_ = false;  // Part of a file was left out, which the user had not asked for.
  MonotonicTime start_, shown_;
};

}  // namespace

int RunLoad(const LoadOptions& options) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  if (const auto graph = rdf::CheckedIri(options.graph); !options.graph.empty() && !graph.ok()) {
    return Complain(Annotate(graph.status(), "--graph")), 2;
  }
  auto inputs = Inputs::Find(options.input);
  if (!inputs.ok()) return Complain(inputs.status()), 2;
  inputs->options.reader.contexts = &inputs->contexts;
  if (inputs->others > 0) {
    std::cerr << "load: " << Quantity(inputs->others, "file was left out: its ending says", "files were left out: their endings say") << " no syntax\n";
  }
  return RunFlow(options.common, [&](Env& env) -> Task<int> {
    Loader loader(env, options, *inputs);
    co_return co_await loader.Run(*endpoints);
  });
}

}  // namespace quadraft::cli
