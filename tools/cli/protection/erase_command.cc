// `quadraft erase` erases subjects and graphs, and reports how far erasures are.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <fstream>
#include <iostream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/rdf/text.h"
#include "net/http/percent.h"
#include "tools/cli/admin/compact.h"
#include "tools/cli/backup/erasure_place.h"
#include "tools/cli/common/dataset_flag.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/quantity.h"
#include "tools/cli/common/world.h"
#include "tools/cli/protection/privacy_commands.h"

namespace quadraft::cli {
namespace {

constexpr size_t kErasedAtOnceMax = 10'000;
// That is room for so many IRIs of 6 kB.
constexpr size_t kSubjectsFileBytesMax = 64u << 20;

struct EraseOptions {
  // This also has the endpoints, --force and the times to wait.
  CompactOptions compact;
  std::string verb, place;
  std::vector<std::string> subjects, graphs;
  std::string subjects_file;
  // This is empty for all datasets.
  std::string dataset;
  bool dry_run = false, no_compact = false, must_match = false;
  std::string output = "table";
};

struct EraseTarget {
  std::string_view kind;
  std::string iri;
  // Messages name the flag or the line instead of the IRI, which must not reach a log.
  std::string origin;
  // The result of LikelyIriIn, for a line of a file without angle brackets.
  std::string likely_iri = {};
  // The further IRIs of a joint dry run, separated by spaces.
  std::string with = {};
};

// A row of a spreadsheet, or an IRI before a no-break space, is a valid IRI as a whole. Returns the
// IRI with which such a line begins, or nothing for any other line.
std::string LikelyIriIn(std::string_view line) {
  const std::string visible = rdf::Visible(line);
  size_t end = line.find_first_of(",;");
  // Names from Wikipedia, such as Paris,_Texas, are not two columns.
  while (end != std::string_view::npos && line.substr(end + 1).starts_with('_'))
    end = line.find_first_of(",;", end + 1);
  end = std::min<size_t>(end, std::ranges::mismatch(line, visible).in1 - line.begin());
  return end == line.size() ? "" : IriOfArgument(line.substr(0, end)).value_or("");
}

// Returns UTF-8 whose lines end with '\n'.
StatusOr<std::string> ReadSubjectsFile(const std::string& path) {
  std::ifstream file;
  if (path != "-") file.open(path);
  std::istream& in = path == "-" ? std::cin : file;
  std::string text;
  for (char c = 0; in.get(c); text += c) {
    if (text.size() == kSubjectsFileBytesMax)
      return InvalidArgument(path, " has more than ", kSubjectsFileBytesMax, " bytes; split it");
  }
  if (!in.eof()) return InvalidArgument("cannot read ", path);
  text = absl::StrReplaceAll(Absl(rdf::WithoutByteOrderMark(text)), {{"\r\n", "\n"}, {"\r", "\n"}});
  QR_RETURN_IF_ERROR(Annotate(rdf::CheckUtf8(text), path));
  return text;
}

Status AddSubjectsOfFile(const std::string& path, std::vector<EraseTarget>* targets) {
  QR_ASSIGN_OR_RETURN(const std::string text, ReadSubjectsFile(path));
  size_t number = 0;
  for (const auto padded : absl::StrSplit(text, '\n')) {
    ++number;
    const std::string_view line = Std(absl::StripAsciiWhitespace(padded));
    if (line.empty()) continue;
    const std::string origin = StrCat(path, ", line ", number);
    const StatusOr<std::string> iri = IriOfArgument(line);
    QR_RETURN_IF_ERROR(Annotate(iri.status(), origin));
    targets->push_back({"subject", *iri, origin, line.starts_with('<') ? "" : LikelyIriIn(line)});
    if (targets->size() > kErasedAtOnceMax) break;
  }
  return OkStatus();
}

// All IRIs are checked before the first is erased.
StatusOr<std::vector<EraseTarget>> TargetsOf(const EraseOptions& options) {
  std::vector<EraseTarget> targets;
  for (const bool graphs : {false, true}) {
    for (const std::string& argument : graphs ? options.graphs : options.subjects) {
      QR_ASSIGN_OR_RETURN(std::string iri, IriOfArgument(argument));
      targets.push_back({graphs ? "graph" : "subject", std::move(iri),
                         StrCat("IRI ", targets.size() + 1, " of the flags")});
    }
  }
  if (!options.subjects_file.empty())
    QR_RETURN_IF_ERROR(AddSubjectsOfFile(options.subjects_file, &targets));
  if (!options.subjects_file.empty() && targets.empty())
    return InvalidArgument(options.subjects_file, " has no IRI");
  if (targets.size() > kErasedAtOnceMax)
    return InvalidArgument("one command erases at most ", kErasedAtOnceMax, " IRIs");
  return targets;
}

std::string ViolationsText(const nlohmann::json& answer, bool dry_run) {
  std::string violations;
  for (const nlohmann::json& one :
       answer.contains("violations") ? answer["violations"] : nlohmann::json::array()) {
    StrAppend(
        &violations,
        dry_run ? "\nIt needs --force in the dataset " : "\nIt has overridden this in the dataset ",
        ValueAt(one, "dataset"), ": ", ValueAt(one, "message"));
    for (const absl::string_view line :
         absl::StrSplit(ValueAt(one, "report"), '\n', absl::SkipEmpty()))
      StrAppend(&violations, "\n  ", rdf::Visible(Std(line)));
  }
  return violations;
}

std::string RemainingPrefixesText(const nlohmann::json& answer) {
  std::string text;
  for (const nlohmann::json& path : ArrayAt(answer, "prefixes")) {
    if (!path.is_string()) continue;
    StrAppend(&text, "\nA stored prefix also shows the IRI. Remove it in the console or by DELETE ",
              rdf::Visible(path.get<std::string>()), ", and then erase again.");
  }
  return text;
}

std::string ErasedText(const EraseTarget& target, const nlohmann::json& answer, bool dry_run) {
  const auto count = [&answer](const char* name, std::string_view noun) {
    const bool known = answer.contains(name) && answer[name].is_number_unsigned();
    return Quantity(known ? answer[name].get<uint64_t>() : 0, noun);
  };
  std::string quads = count("quads", "quad");
  if (const uint64_t inside = NumberAt(answer, "in_graph"); inside != 0) {
    quads =
        StrCat("the graph in ds, and ", quads, " (", inside, " in the graph in other datasets, ",
               NumberAt(answer, "quads") - inside, " outside it)");
  } else if (target.kind == "graph") {
    quads = StrCat("the graph, and outside it ", quads);
  }
  return StrCat(
      dry_run ? "Would delete " : StrCat("Erasure ", ValueAt(answer, "number"), " has deleted "),
      quads, " with ", count("blank_nodes", "blank node"), ", and ", count("sagas", "ended saga"),
      ".", dry_run ? "" : StrCat(" Its hash is ", ValueAt(answer, "hash"), "."),
      RemainingPrefixesText(answer), ViolationsText(answer, dry_run));
}

// Leaves the endpoint that has answered at the front. That node is no witness, so a compaction that
// it coordinates is noted in the erasure list.
Task<StatusOr<nlohmann::json>> SendErasure(Env& env, const EraseOptions& options,
                                           const EraseTarget& target, bool dry_run,
                                           std::vector<std::string>* endpoints) {
  http::Request request = RequestWithIri("/erasures", target.kind, target.iri);
  if (!target.with.empty()) StrAppend(&request.body, "&with=", http::PercentEncode(target.with));
  request.query = StrCat("force=", options.compact.force, "&dry-run=", dry_run);
  // Release 0c236bb1 refuses this parameter. It would ignore the header, and erase in all datasets.
  if (!options.dataset.empty()) StrAppend(&request.query, "&dataset=", options.dataset);
  const Duration timeout = seconds(options.compact.wait.wait_s);
  EndpointFailures failures;
  for (size_t tried = 0; tried < endpoints->size(); ++tried) {
    QR_CO_ASSIGN_OR_RETURN(std::vector<std::string> first, ParseEndpoints(endpoints->front()));
    ClusterClient client(env, std::move(first));
    client.AskAsOneOf(endpoints->size() - tried);
    const StatusOr<http::Response> response = co_await client.Send(request, timeout);
    const Status status = response.ok() ? ErrorOf(*response) : response.status();
    if (status.ok()) co_return nlohmann::json::parse(response->body, nullptr, false);
    failures.Add(client.endpoints().front(), status);
    if (!absl::IsUnavailable(status)) break;
    std::rotate(endpoints->begin(), endpoints->begin() + 1, endpoints->end());
  }
  co_return failures.Summary();
}

Task<StatusOr<bool>> IsNamedByQuad(Env& env, const EraseOptions& options, std::string iri,
                                   std::vector<std::string>* endpoints) {
  const EraseTarget target{.kind = "subject", .iri = std::move(iri)};
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json answer,
                         co_await SendErasure(env, options, target, /*dry_run=*/true, endpoints));
  co_return ValueAt(answer, "quads") != "0";
}

// Returns why the target must not be erased as it is written, or nothing. An IRI without quads is
// no mistake by itself: the command may be a repetition, or only a backup may have the IRI.
Task<StatusOr<std::string>> FindMismatch(Env& env, const EraseOptions& options,
                                         const EraseTarget& target,
                                         std::vector<std::string>* endpoints) {
  if (target.kind != "subject" || (!options.must_match && target.likely_iri.empty()))
    co_return std::string();
  QR_CO_ASSIGN_OR_RETURN(const bool matches,
                         co_await IsNamedByQuad(env, options, target.iri, endpoints));
  if (matches) co_return std::string();
  if (options.must_match)
    co_return std::string("no quad names this IRI; correct it, or leave out --must-match");
  QR_CO_ASSIGN_OR_RETURN(const bool beginning_matches,
                         co_await IsNamedByQuad(env, options, target.likely_iri, endpoints));
  if (!beginning_matches) co_return std::string();
  const char* const line = target.iri.data();
  co_return StrCat(
      "no quad names this IRI, but some name its part before ",
      rdf::DescribeCharacter(line + target.likely_iri.size(), line + target.iri.size()),
      "; remove the rest, or put the line in angle brackets if all of it is the IRI");
}

// Reports every mismatch, and returns the exit code.
Task<int> CheckMatches(Env& env, const EraseOptions& options,
                       const std::vector<EraseTarget>& targets,
                       std::vector<std::string>* endpoints) {
  bool all_match = true;
  for (const EraseTarget& target : targets) {
    const StatusOr<std::string> mismatch = co_await FindMismatch(env, options, target, endpoints);
    if (!mismatch.ok())
      co_return ComplainOfRead(
          Annotate(mismatch.status(), StrCat("nothing was erased: ", target.origin)));
    if (mismatch->empty()) continue;
    std::cerr << "quadraft: " << target.origin << ": " << *mismatch << "\n";
    all_match = false;
  }
  co_return all_match ? 0 : ComplainOfPrivacyUse(InvalidArgument("nothing was erased"));
}

// Erasures that are harmless one by one can together remove the last value that a shape requires.
Task<void> PredictJointViolations(Env& env, const EraseOptions& options,
                                  const std::vector<EraseTarget>& targets,
                                  std::vector<std::string>* endpoints) {
  EraseTarget all = targets.back();
  for (size_t i = 0; i + 1 < targets.size(); ++i) StrAppend(&all.with, " ", targets[i].iri);
  const auto answer = co_await SendErasure(env, options, all, /*dry_run=*/true, endpoints);
  if (!answer.ok()) {
    std::cerr << "quadraft: the IRIs may together violate further shapes, but could only be tried "
                 "one by one: "
              << Message(answer.status()) << "\n";
  } else if (const std::string text = ViolationsText(*answer, /*dry_run=*/true); !text.empty()) {
    std::cout << "For the erasure of all " << targets.size() << " IRIs together:" << text << "\n";
  }
}

Task<int> SendErasures(Env& env, const EraseOptions& options,
                       const std::vector<EraseTarget>& targets,
                       std::vector<std::string>* endpoints) {
  const int checked = co_await CheckMatches(env, options, targets, endpoints);
  if (checked != 0) co_return checked;
  if (!options.dataset.empty()) std::cout << "Only in the dataset " << options.dataset << ":\n";
  for (size_t done = 0; done < targets.size(); ++done) {
    const auto answer =
        co_await SendErasure(env, options, targets[done], options.dry_run, endpoints);
    if (answer.ok()) {
      std::cout << ErasedText(targets[done], *answer, options.dry_run) << "\n";
      PrintDestroyedWork(*answer, options.dry_run);
      std::cout.flush();
      if (targets[done].kind == "subject" && ValueAt(*answer, "quads") == "0") {
        std::cerr << "quadraft: no quad names IRI " << done + 1 << " of " << targets.size()
                  << "; check its spelling, and that it is written without a prefix\n";
      }
      continue;
    }
    if (done != 0 && !options.dry_run) {
      std::cerr << "quadraft: the first " << done << " of " << targets.size()
                << " IRIs are deleted, and wait for a compaction; the command can be repeated\n";
    }
    co_return Complain(answer.status());
  }
  if (options.dry_run && targets.size() > 1)
    co_await PredictJointViolations(env, options, targets, endpoints);
  co_return 0;
}

std::string ErasureStateText(const nlohmann::json& erasure) {
  if (ValueAt(erasure, "done") == "true") return "done";
  if (ValueAt(erasure, "nodes_done") != "true") return "on the nodes";
  return ArrayAt(erasure, "unconfirmed").empty() ? "in old backups" : "not confirmed";
}

// Prints what is left to do.
void PrintErasureDebts(const nlohmann::json& report) {
  if (ValueAt(report, "on_nodes") != "0")
    std::cout << "The nodes still have traces: run `quadraft compact --erase`.\n";
  for (const nlohmann::json& site : ArrayAt(report, "sites")) {
    const bool is_peer = site.contains("url");
    std::cout
        << (is_peer ? ValueAt(site, "url") : "Site " + ValueAt(site, "site"))
        << " has not confirmed " << ValueAt(site, "unconfirmed") << " of the erasures of <"
        << ValueAt(site, "graph") << ">"
        << (site.contains("dataset") ? " in the dataset " + ValueAt(site, "dataset") : "") << ": "
        << (is_peer
                ? "run `quadraft merge sync`.\n"
                : "let it sync, or run `quadraft merge leave --visitor` if it no longer exists.\n");
  }
  for (const nlohmann::json& place : ArrayAt(report, "places")) {
    const std::string name = ValueAt(place, "name");
    const bool foreign = ValueAt(place, "foreign") == "true";
    if (ValueAt(place, "unconfirmed") != "0") {
      std::cout << name << " has not confirmed " << ValueAt(place, "unconfirmed")
                << " of the erasures, so a restore from there brings that data back: run `quadraft "
                   "backup confirm"
                << (foreign ? " --foreign" : "") << "` on it.\n";
    }
    if (ValueAt(place, "holds") == "0") continue;
    std::cout << name << " holds the text of " << ValueAt(place, "holds")
              << " of the erasures, from backup " << ValueAt(place, "oldest_backup")
              << (place.contains("oldest_time") ? " of " + ValueAt(place, "oldest_time") : "")
              << (foreign ? " on. It belongs to an earlier cluster: delete it, and run `quadraft "
                            "erase forget`.\n"
                          : " on: wait until that is pruned, or run `quadraft backup expire "
                            "--erased` on it.\n");
  }
}

void PrintErasures(const nlohmann::json& report) {
  std::vector<std::vector<std::string>> rows = {{"ERASURE", "KIND", "HASH", "TIME", "STATE"}};
  for (const nlohmann::json& one : ArrayAt(report, "erasures")) {
    const std::string time = ValueAt(one, "time");
    const std::string limit = one.contains("dataset") ? "/" + ValueAt(one, "dataset") : "";
    rows.push_back({ValueAt(one, "number"), ValueAt(one, "kind") + limit, ValueAt(one, "hash"),
                    time.substr(0, time.find('.')) + "Z", ErasureStateText(one)});
  }
  PrintTable(std::cout, rows);
  std::vector<std::string> places;
  for (const nlohmann::json& place : ArrayAt(report, "places"))
    places.push_back(ValueAt(place, "name"));
  if (report.contains("lost") && ValueAt(report, "lost") != "0") {
    std::cout
        << "A recovery has lost the entries of " << ValueAt(report, "lost")
        << " erasures, whose numbers are missing. The audit log has their hashes. Erase those "
           "IRIs again, unless the list has them under new numbers.\n";
  }
  std::cout << "Erasures: " << ValueAt(report, "count")
            << ", of which unfinished: " << ValueAt(report, "unfinished")
            << ".\nKnown backup places: " << (places.empty() ? "none" : absl::StrJoin(places, ", "))
            << ".\n";
}

Task<StatusOr<int>> ShowErasures(CommandClient& client, const EraseOptions& options) {
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json report, co_await client.Send("GET", "/erasures", ""));
  const bool asked = options.verb == "status";
  if (!PrintsJson(options.output, report)) {
    if (asked) PrintErasures(report);
    PrintErasureDebts(report);
  }
  const bool finished = ValueAt(report, "unfinished") == "0" && !report.contains("sites");
  co_return (asked && !finished) ? 1 : 0;
}

Task<StatusOr<int>> ForgetPlace(CommandClient& client, const EraseOptions& options) {
  std::string query = StrCat("name=", http::PercentEncode(PlaceNameOf(options.place)));
  QR_CO_RETURN_IF_ERROR(
      (co_await client.Send("DELETE", "/backup/place", std::move(query))).status());
  std::cout << "Erasures no longer wait for that place.\n";
  co_return 0;
}

int RunErase(const EraseOptions& options) {
  const ClientCommon& common = options.compact.common;
  const StatusOr<std::vector<EraseTarget>> targets = TargetsOf(options);
  if (!targets.ok()) return ComplainOfPrivacyUse(targets.status());
  if (targets->empty() == options.verb.empty() ||
      options.place.empty() == (options.verb == "forget") ||
      (options.output == "json" && options.verb != "status")) {
    return ComplainOfPrivacyUse(InvalidArgument(
        "give `erase` with --subject, --subjects or --graph, `erase status [-o json]`, or `erase "
        "forget PLACE`"));
  }
  const ClientCommand show = [&](CommandClient& client) { return ShowErasures(client, options); };
  if (options.verb == "status") return RunCommand(common, /*only_reads=*/true, show);
  if (options.verb == "forget") {
    return RunCommand(common, /*only_reads=*/false,
                      [&](CommandClient& client) { return ForgetPlace(client, options); });
  }
  if (const Status valid = ParseEndpoints(common.endpoint).status(); !valid.ok())
    return ComplainOfPrivacyUse(valid);
  std::vector<std::string> endpoints = absl::StrSplit(common.endpoint, ',', absl::SkipWhitespace());
  const int erased =
      RunFlow(common, [&](Env& env) { return SendErasures(env, options, *targets, &endpoints); });
  if (erased != 0 || options.dry_run) return erased;
  CompactOptions compact = options.compact;
  compact.erase = true;
  compact.common.endpoint = absl::StrJoin(endpoints, ",");
  const int compacted = options.no_compact ? 0 : RunCompact(compact);
  return std::max(compacted, RunCommand(common, /*only_reads=*/true, show));
}

}  // namespace

void AddEraseCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  const auto options = std::make_shared<EraseOptions>();
  CLI::App* const erase = app->add_subcommand(
      "erase", "Erase a subject or a graph, so that no restore brings it back (docs/privacy.md)");
  common(erase, &options->compact.common);
  erase
      ->add_option("verb", options->verb,
                   "None to erase; status (exit code 1 while an erasure is unfinished); forget (a "
                   "backup place that no longer exists)")
      ->check(CLI::IsMember({"status", "forget"}));
  erase->add_option("place", options->place, "forget: the folder or the bucket");
  erase
      ->add_option("--subject", options->subjects,
                   "Delete every quad that names this IRI; it may be given several times")
      ->allow_extra_args(false);
  erase->add_option("--subjects", options->subjects_file,
                    "A file with one such IRI on each line; - is standard input");
  erase
      ->add_option("--graph", options->graphs,
                   "Drop this graph, and delete the quads that name it elsewhere")
      ->allow_extra_args(false);
  erase->add_flag("--dry-run", options->dry_run, "Count what would be deleted, and change nothing");
  erase->add_flag("--must-match", options->must_match,
                  "Erase nothing, and exit with 2, if no quad names one of the subjects");
  erase->add_flag("--no-compact", options->no_compact,
                  "Leave the traces on the nodes for a later `compact --erase`");
  erase->add_flag("--force", options->compact.force,
                  "Erase even if named feeds, sagas or shapes still need the data");
  erase
      ->add_option("--blocked-timeout", options->compact.blocked_timeout_s,
                   "Seconds for which a query, a backup, a saga or a feed may hold up a node")
      ->capture_default_str()
      ->check(CLI::Range(1, 86'400));
  erase
      ->add_option("--wait", options->compact.wait.wait_s,
                   "Seconds to wait for each deletion, and for the compaction")
      ->capture_default_str();
  erase->add_option("--output,-o", options->output, "status: table or json")
      ->capture_default_str()
      ->check(CLI::IsMember({"table", "json"}));
  (*runners)["erase"] = [options, erase] {
    if (!options->verb.empty() && erase->count("--dataset") > 0)
      return ComplainOfPrivacyUse(
          InvalidArgument("--dataset goes with --subject, --subjects or --graph"));
    options->dataset = DatasetArgumentOf(*erase);
    return RunErase(*options);
  };
}

}  // namespace quadraft::cli
