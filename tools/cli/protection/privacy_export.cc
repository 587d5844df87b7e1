// `quadraft export` prints the quads of one subject, or an anonymized copy of the dataset. Without
// those flags it prints a plain dump (tools/cli/data/dump.h).
#include <CLI/CLI.hpp>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "core/privacy/anonymizer.h"
#include "core/rdf/syntax.h"
#include "tools/cli/common/dataset_flag.h"
#include "tools/cli/common/download.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/quantity.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/usage.h"
#include "tools/cli/common/world.h"
#include "tools/cli/data/dump.h"
#include "tools/cli/protection/privacy_commands.h"
#include "tools/cli/protection/privacy_spool.h"

namespace quadraft::cli {
namespace {

constexpr size_t kPseudonymSecretBytesMin = 32;

struct ExportOptions {
  ClientCommon common;
  std::string subject, dataset, rules_file, key_file, scratch;
  uint32_t wait_s = WaitOptions().wait_s;
  DumpOptions dump;
};

Status FlushExport() { return std::cout.flush() ? OkStatus() : OutputFailure(); }

Task<Status> ExportSubject(Env& env, std::vector<std::string> endpoints,
                           const ExportOptions& options, std::string iri) {
  ClusterClient client(env, std::move(endpoints));
  http::Request request = RequestWithIri("/export", "subject", iri);
  if (!options.dataset.empty()) request.query = "dataset=" + options.dataset;
  QR_CO_ASSIGN_OR_RETURN(const http::Response response,
                         co_await Fetch(client, std::move(request), seconds(options.wait_s)));
  if (response.body.empty()) std::cerr << "quadraft: no quad names that IRI\n";
  std::cout << response.body;
  co_return FlushExport();
}

// Reads the dataset once, and prints nothing before all of it has arrived.
class AnonymizedExport {
 public:
  AnonymizedExport(privacy::ExportRules rules, const crypto::Key& key, const ExportOptions& options)
      : options_(options), anonymizer_(std::move(rules), key), spool_(options.scratch) {
    reader_->OnQuad([this](rdf::Quad&& quad) -> Status {
      QR_ASSIGN_OR_RETURN(const std::optional<rdf::Quad> made, anonymizer_.Add(quad));
      return made ? spool_.Add(*made) : OkStatus();
    });
  }

  Task<Status> Run(Env& env, std::vector<std::string> endpoints) {
    http::Request request{.method = "GET", .path = "/store", .query = "all"};
    request.headers.emplace_back("accept", rdf::MediaType(rdf::Syntax::kNQuads));
    DownloadReader download;
    download.silence_max = seconds(options_.common.timeout_s);
    download.take = [this](std::string_view piece) {
      const Status fed = reader_->Feed(piece);
      // The client cannot be ended from here, and the rest of the dataset may take long.
      if (!fed.ok()) std::_Exit(ComplainOfRead(Annotate(fed, "nothing was exported")));
    };
    Status read =
        co_await Download(env, endpoints, std::move(request), seconds(options_.wait_s), &download);
    if (read.ok()) read = reader_->Finish();
    if (!read.ok()) co_return download.begun ? Annotate(read, "nothing was exported") : read;
    timestamp_ = download.timestamp;
    co_return Print();
  }

 private:
  Status Print() {
    anonymizer_.Finish();
    for (const std::string& predicate : anonymizer_.UnusedRules())
      std::cerr << "Warning: no quad has the predicate <" << predicate << "> of a rule.\n";
    QR_RETURN_IF_ERROR(Annotate(anonymizer_.CheckGroups(), "nothing was exported"));
    uint64_t printed = 0;
    QR_RETURN_IF_ERROR(spool_.ReadBack([&](const rdf::Quad& quad) {
      if (anonymizer_.IsSuppressed(quad)) return;
      std::string line;
      rdf::AppendNQuad(&line, quad);
      std::cout << line;
      ++printed;
    }));
    QR_RETURN_IF_ERROR(FlushExport());
    const privacy::Anonymizer::Counts& counts = anonymizer_.counts();
    std::cerr << "Exported " << printed << " of " << Quantity(counts.read, "quad")
              << (timestamp_.empty() ? "" : " as of timestamp " + timestamp_) << ". Left out "
              << counts.without_rule << " without a rule, " << counts.unfit
              << " whose values do not fit their rules, and "
              << Quantity(counts.suppressed_subjects, "subject") << " in groups below k.\n";
    if (counts.kept_as_pseudonym != 0) {
      std::cerr << "Under `keep`, " << Quantity(counts.kept_as_pseudonym, "IRI")
                << " became pseudonyms, because no `public` line covers them.\n";
    }
    return OkStatus();
  }

  const ExportOptions& options_;
  privacy::Anonymizer anonymizer_;
  ExportSpool spool_;
  const std::unique_ptr<rdf::Reader> reader_ = rdf::NewReader(rdf::Syntax::kNQuads, {});
  std::string timestamp_;
};

StatusOr<privacy::ExportRules> ReadExportRules(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string text(privacy::kExportRulesBytesMax + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!file.eof() && !file.good()) return InvalidArgument("cannot read the rules in ", path);
  text.resize(static_cast<size_t>(file.gcount()));
  StatusOr<privacy::ExportRules> rules = privacy::ParseExportRules(text);
  QR_RETURN_IF_ERROR(Annotate(rules.status(), path));
  return rules;
}

// Without a file the key is random, so that two exports cannot be joined.
StatusOr<crypto::Key> PseudonymKey(Env& env, const std::string& path) {
  if (path.empty()) return crypto::Key::FromSecret(env.Secret(crypto::kKeyBytes));
  QR_ASSIGN_OR_RETURN(std::string secret, ReadSecrets(path));
  absl::StripTrailingAsciiWhitespace(&secret);
  if (secret.size() < kPseudonymSecretBytesMin) {
    return InvalidArgument(path, " has fewer than ", kPseudonymSecretBytesMin,
                           " bytes; `quadraft keys generate` prints a key");
  }
  std::string key = crypto::Hkdf(secret, "", "quadraft pseudonyms 1", crypto::kKeyBytes);
  crypto::Wipe(&secret);
  return crypto::Key::FromSecret(std::move(key));
}

Task<int> RunExport(Env& env, const ExportOptions& options) {
  const auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) co_return ComplainOfPrivacyUse(endpoints.status());
  if (options.subject.empty() == options.rules_file.empty())
    co_return ComplainOfPrivacyUse(
        InvalidArgument("give either --subject IRI or --anonymize RULES"));
  Status exported;
  if (options.rules_file.empty()) {
    const StatusOr<std::string> iri = IriOfArgument(options.subject);
    if (!iri.ok()) co_return ComplainOfPrivacyUse(iri.status());
    exported = co_await ExportSubject(env, *endpoints, options, *iri);
  } else {
    StatusOr<privacy::ExportRules> rules = ReadExportRules(options.rules_file);
    if (!rules.ok()) co_return ComplainOfPrivacyUse(rules.status());
    const StatusOr<crypto::Key> key = PseudonymKey(env, options.key_file);
    if (!key.ok()) co_return ComplainOfPrivacyUse(key.status());
    AnonymizedExport anonymized(*std::move(rules), *key, options);
    exported = co_await anonymized.Run(env, *endpoints);
  }
  co_return exported.ok() ? 0 : ComplainOfRead(exported);
}

Task<int> RunDump(Env& env, std::vector<std::string> endpoints, const ExportOptions& options) {
  DumpOptions dump = options.dump;
  if (!dump.graph.empty() && dump.graph != "default") {
    const StatusOr<std::string> iri = IriOfArgument(dump.graph);
    if (!iri.ok()) co_return ComplainOfPrivacyUse(Annotate(iri.status(), "--graph"));
    dump.graph = *iri;
  }
  const Status dumped = co_await Dump(env, std::move(endpoints), dump,
                                      seconds(options.common.timeout_s), seconds(options.wait_s));
  co_return dumped.ok() ? 0 : ComplainOfRead(dumped);
}

void AddDumpFlags(CLI::App* command, DumpOptions* options) {
  const auto flags = {
      command
          ->add_option("--graph", options->graph,
                       "Print only the triples of the graph with this IRI, or of `default`")
          ->check(NotEmpty),
      AddFormatOption(command, &options->syntax, {"nq", "trig", "jsonld", "nt", "ttl", "rdf"},
                      "The syntax; nt, ttl and rdf cannot express named graphs"),
      command
          ->add_option("--at", options->at,
                       "Print the data as it was at this time (2027-01-05T10:00:00Z) or timestamp")
          ->check(NotEmpty),
      command->add_flag("--no-disk-check", options->no_disk_check,
                        "Begin even if the disk of the output seems too small"),
      command->add_flag("--quiet", options->quiet, "Print neither progress nor a summary")};
  for (CLI::Option* const flag : flags) flag->excludes("--subject", "--anonymize");
}

}  // namespace

void AddExportCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  const auto options = std::make_shared<ExportOptions>();
  CLI::App* const command = app->add_subcommand("export",
                                                "Print a dataset or a graph; or one subject's "
                                                "data, or an anonymized dataset (docs/privacy.md)");
  common(command, &options->common);
  command->add_option("--subject", options->subject,
                      "Print the quads that `erase --subject` would delete for this IRI");
  command->add_option("--anonymize", options->rules_file,
                      "The file with the rules; a predicate without a rule is left out");
  command
      ->add_option("--key-file", options->key_file,
                   "A secret that gives the same pseudonyms in every export (default: a new one)")
      ->needs("--anonymize");
  command
      ->add_option("--scratch", options->scratch,
                   "A folder with room for the anonymized quads (default: the system's)")
      ->needs("--anonymize");
  command->add_option("--wait", options->wait_s, "Seconds to wait for the whole export")
      ->capture_default_str();
  AddDumpFlags(command, &options->dump);
  (*runners)["export"] = [options, command] {
    // An empty value of these flags must not disclose the whole dataset.
    if (command->count("--subject") + command->count("--anonymize") == 0) {
      return RunOnCluster(options->common, [&](Env& env, std::vector<std::string> endpoints) {
        return RunDump(env, std::move(endpoints), *options);
      });
    }
    options->dataset = DatasetArgumentOf(*command);
    return RunFlow(options->common, [&](Env& env) { return RunExport(env, *options); });
  };
}

}  // namespace quadraft::cli
