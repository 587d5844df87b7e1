#include "tools/cli/data/dump.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_format.h"
#include "core/rdf/document_writer.h"
#include "core/rdf/turtle_writer.h"
#include "net/http/percent.h"
#include "tools/cli/common/download.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/prefixes.h"
#include "tools/cli/common/select.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/time_left.h"
#include "tools/cli/common/world.h"
#include "tools/cli/data/disk_forecast.h"
#include "tools/cli/data/load_progress.h"

namespace quadraft::cli {
namespace {

constexpr Duration kDumpProgressInterval = milliseconds(500);
// A node refuses a longer time limit.
constexpr Duration kDumpTimeMax = seconds(86'400);
constexpr const char* kOutputPath = "/proc/self/fd/1";
constexpr std::string_view kIncompleteDump = "the export broke off, so the output is INCOMPLETE";

// Takes N-Quads, whose lines it can count, and prints them in the wanted syntax.
class DumpPrinter {
 public:
  DumpPrinter(Clock& clock, rdf::Syntax syntax, const PrefixTable& prefixes, bool quiet)
      : clock_(clock),
        shows_progress_(!quiet && isatty(STDERR_FILENO) == 1 && isatty(STDOUT_FILENO) != 1) {
    if (syntax == rdf::Syntax::kNQuads) return;
    writer_ = syntax != rdf::Syntax::kTurtle
                  ? rdf::NewWriter(syntax, &text_)
                  : std::make_unique<rdf::TurtleWriter>(
                        &text_, rdf::Prefixes(prefixes.begin(), prefixes.end()));
    reader_ = rdf::NewReader(rdf::Syntax::kNQuads, {});
    reader_->OnQuad([this](rdf::Quad&& quad) { return writer_->Write(quad); });
  }

  bool shows_progress() const { return shows_progress_; }
  void Expect(double quads) { expected_ = quads; }

  Status Feed(std::string_view nquads) {
    quads_ += static_cast<uint64_t>(std::ranges::count(nquads, '\n'));
    if (const MonotonicTime now = clock_.Now(); shows_progress_ && now >= next_progress_) {
      next_progress_ = now + kDumpProgressInterval;
      const auto done = static_cast<double>(quads_);
      const std::string left = TimeLeftNote(done, expected_ - done, now - start_);
      std::fputs(StrCat("\r\x1b[Kexport: ", Thousands(quads_), " quads  ", Rate(), left).c_str(),
                 stderr);
    }
    if (reader_ == nullptr) return Print(nquads);
    QR_RETURN_IF_ERROR(reader_->Feed(nquads));
    return Print(std::exchange(text_, {}));
  }

  Status Finish() {
    if (reader_ != nullptr) {
      QR_RETURN_IF_ERROR(reader_->Finish());
      writer_->Finish();
    }
    std::cout << text_ << std::flush;
    return Print("");
  }

  void ClearProgress() const {
    if (shows_progress_) std::fputs("\r\x1b[K", stderr);
  }

  std::string Summary() const {
    return StrCat("export: ", Thousands(quads_), quads_ == 1 ? " quad" : " quads",
                  absl::StrFormat(" in %.1f s (", Elapsed()), Rate(), ")\n");
  }

 private:
  static Status Print(std::string_view text) {
    if (std::cout << text) return OkStatus();
    if (ReaderHasGone()) std::_Exit(0);
    return OutputFailure();
  }
  double Elapsed() const {
    return std::max(std::chrono::duration<double>(clock_.Now() - start_).count(), 1e-3);
  }
  std::string Rate() const {
    return Thousands(static_cast<uint64_t>(static_cast<double>(quads_) / Elapsed())) + " quads/s";
  }

  Clock& clock_;
  const bool shows_progress_;
  const MonotonicTime start_ = clock_.Now();
  MonotonicTime next_progress_ = start_ + kDumpProgressInterval;
  uint64_t quads_ = 0;
  double expected_ = 0;
  std::string text_;
  // Both are null if the N-Quads are printed as they come.
  std::unique_ptr<rdf::Writer> writer_;
  std::unique_ptr<rdf::Reader> reader_;
};

http::Request DumpRequest(const DumpOptions& options, Duration wait) {
  std::string query = options.graph.empty() ? "all" : "default";
  if (!options.graph.empty() && options.graph != "default")
    query = StrCat("graph=", http::PercentEncode(options.graph));
  const auto limit = std::min(wait, kDumpTimeMax);
  StrAppend(&query,
            "&timeout=", std::chrono::duration_cast<std::chrono::milliseconds>(limit).count());
  if (!options.at.empty()) StrAppend(&query, "&at=", http::PercentEncode(options.at));
  http::Request request = RequestTo("GET", "/store", std::move(query));
  request.headers.emplace_back("accept", rdf::MediaType(rdf::Syntax::kNQuads));
  return request;
}

// The writer would fail at the first quad of a named graph, after it has printed the others.
Task<Status> CheckSyntaxHasRoom(ClusterClient& client, const DumpOptions& options,
                                Duration timeout) {
  const bool has_graphs =
      options.syntax == "nq" || options.syntax == "trig" || options.syntax == "jsonld";
  if (has_graphs || !options.graph.empty()) co_return OkStatus();
  std::string probe = "SELECT ?g { GRAPH ?g { ?s ?p ?o } } LIMIT 1";
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json graphs,
                         co_await Select(client, std::move(probe), timeout, options.at));
  if (graphs.empty()) co_return OkStatus();
  co_return FailedPrecondition("the dataset has named graphs, which -o ", options.syntax,
                               " cannot express; use -o nq, trig or jsonld, or choose one graph "
                               "with --graph IRI or --graph default");
}

// The count serves only the progress line and the forecast, so there is none if it takes long.
Task<std::optional<double>> CountDumpedQuads(ClusterClient& client, const DumpOptions& options) {
  constexpr Duration kCountTimeout = seconds(5);
  std::string pattern = "?s ?p ?o";
  if (options.graph.empty()) {
    pattern = "{ ?s ?p ?o } UNION { GRAPH ?g { ?s ?p ?o } }";
  } else if (options.graph != "default") {
    pattern = "GRAPH ";
    rdf::AppendNTerm(&pattern, rdf::Term::Iri(options.graph));
    pattern += " { ?s ?p ?o }";
  }
  const StatusOr<nlohmann::json> rows = co_await Select(
      client, StrCat("SELECT (COUNT(*) AS ?n) { ", pattern, " }"), kCountTimeout, options.at);
  if (!rows.ok() || rows->size() != 1) co_return std::nullopt;
  co_return std::strtod(BoundValue(rows->front(), "n").c_str(), nullptr);
}

}  // namespace

Task<Status> Dump(Env& env, std::vector<std::string> endpoints, const DumpOptions& options,
                  Duration timeout, Duration wait) {
  const rdf::Syntax syntax = *rdf::SyntaxByExtension("." + options.syntax);
  ClusterClient client(env, endpoints);
  QR_CO_RETURN_IF_ERROR(co_await CheckSyntaxHasRoom(client, options, timeout));
  PrefixTable prefixes;
  if (syntax == rdf::Syntax::kTurtle) {
    StatusOr<PrefixTable> stored = co_await FetchPrefixes(client, timeout);
    if (stored.ok()) {
      prefixes = *std::move(stored);
    } else if (!options.quiet) {
      std::cerr << "export: the stored prefixes cannot be read, so their IRIs stay unabbreviated\n";
    }
  }
  DumpPrinter printer(env.clock(), syntax, prefixes, options.quiet);
  std::error_code unknown;
  const bool checks_disk =
      !options.no_disk_check && std::filesystem::is_regular_file(kOutputPath, unknown);
  std::optional<double> quads;
  if (printer.shows_progress() || checks_disk) quads = co_await CountDumpedQuads(client, options);
  printer.Expect(quads.value_or(0));
  if (checks_disk && quads) {
    QR_CO_RETURN_IF_ERROR(
        CheckRoomAt("export", kOutputPath, static_cast<uint64_t>(*quads), kExportedQuadBytes));
  } else if (checks_disk && !options.quiet) {
    std::cerr
        << "export: the quads could not be counted quickly, so the free space is not checked\n";
  }
  DownloadReader download;
  download.silence_max = timeout;
  download.take = [&printer](std::string_view piece) {
    const Status printed = printer.Feed(piece);
    if (printed.ok()) return;
    // The client cannot be ended from here, and the rest of the dataset may take long.
    printer.ClearProgress();
    std::_Exit(ComplainOfRead(Annotate(printed, kIncompleteDump)));
  };
  http::Request request = DumpRequest(options, wait);
  Status status = co_await Download(env, std::move(endpoints), std::move(request), wait, &download);
  if (status.ok()) status = printer.Finish();
  printer.ClearProgress();
  if (!status.ok()) co_return download.begun ? Annotate(status, kIncompleteDump) : status;
  if (!options.quiet) std::cerr << printer.Summary();
  co_return OkStatus();
}

}  // namespace quadraft::cli
