// quadraft: one binary, node and client. This file is the command line; the commands are in tools/cli.
#include <CLI/CLI.hpp>

#include <cstdlib>
#include <iostream>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "jepsen/check_command.h"
#include "tools/cli/admin/alerts.h"
#include "tools/cli/admin/balance.h"
#include "tools/cli/admin/compact.h"
#include "tools/cli/applications/commands.h"
#include "tools/cli/backup/flags.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/dataset_flag.h"
#include "tools/cli/common/datasets.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/overview.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/usage.h"
#include "tools/cli/common/verbs.h"
#include "tools/cli/common/version.h"
#include "tools/cli/common/world.h"
#include "tools/cli/data/batched.h"
#include "tools/cli/data/infer.h"
#include "tools/cli/data/validate.h"
#include "tools/cli/gen/command_line.h"
#include "tools/cli/local/commands.h"
#include "tools/cli/operations/commands.h"
#include "tools/cli/operations/dataset_command.h"
#include "tools/cli/operations/index_command.h"
#include "tools/cli/operations/merge_command.h"
#include "tools/cli/partition/command.h"
#include "tools/cli/protection/commands.h"
#include "tools/cli/security/audit.h"
#include "tools/cli/security/audit_keys.h"
#include "tools/cli/security/roles.h"
#include "tools/cli/server/start.h"

namespace {

using quadraft::cli::AddFormatOption;
using quadraft::cli::ClientCommon;
using quadraft::cli::NotEmpty;

// CLI11's own message for this check spells out the range of a double, in 309 digits.
CLI::Validator Positive() {
  const auto check = [](std::string& text) {
    return CLI::PositiveNumber(text).empty() ? std::string() : text + " is not a number above 0";
  };
  return {check, "POSITIVE"};
}

void AddCommon(CLI::App* command, ClientCommon* common) {
  command->add_option("--endpoint,-e", common->endpoint, "http://HOST:PORT (or https) of one node, or of several, comma-separated; a path such as /books/sparql names a dataset, as docs/datasets.md describes")
      ->envname("QUADRAFT_ENDPOINT")
      ->capture_default_str();
  command->add_option("--timeout", common->timeout_s, "Seconds to wait for one answer")->capture_default_str();
  command->add_option("--tls-ca", common->tls_ca, "For https: PEM file of the authority that signed the nodes' certificates (default: the system's)")
      ->envname("QUADRAFT_TLS_CA");
  command->add_option("--tls-cert", common->tls_cert, "PEM file with the client certificate, for nodes that require one")->envname("QUADRAFT_TLS_CERT");
  command->add_option("--tls-key", common->tls_key, "PEM file with the private key of --tls-cert")->envname("QUADRAFT_TLS_KEY");
  command->add_option("--tls-ciphers", common->tls_ciphers, "The cipher suites of TLS 1.2, separated by commas (default: the strong ones)")
      ->envname("QUADRAFT_TLS_CIPHERS");
}

void AddWait(CLI::App* command, const std::string& verbs, quadraft::cli::WaitOptions* wait) {
  CLI::Option* limit = command->add_option("--wait", wait->wait_s, verbs + ": seconds to wait until the data has moved; the cluster goes on after that")
      ->capture_default_str()->check(Positive());
  command->add_flag("--no-wait", wait->no_wait, verbs + ": return as soon as the cluster has taken the request")->excludes(limit);
}

void AddInputs(CLI::App* command, quadraft::cli::InputOptions* input) {
  command->add_option("files", input->paths, "Files, folders (read recursively), or - for standard input")->required();
  command->add_option("--syntax", input->syntax, "The syntax of all files, regardless of their extensions: nt, nq, ttl, trig, rdf or jsonld");
  command->add_option("--base", input->base, "IRI that relative ones are resolved against (default: each file's own, file:///...)");
  command->add_option("--context", input->contexts, "IRI=FILE: a context that JSON-LD files name; nothing is fetched")->take_all()->expected(1);
  command->add_flag("--skip-bad-lines", input->skip_bad_lines, "Leave out lines of N-Triples and N-Quads, and statements of Turtle and TriG, that cannot be read, and say how many");
}

void AddPartition(CLI::App* app, quadraft::cli::PartitionOptions* options) {
  CLI::App* command = app->add_subcommand("partition", "Compare the partitioners on RDF files or on a running cluster, and change the partitioner of a cluster while it serves");
  command->add_option("verb", options->verb, "plan [FILES]; apply [PLAN] (a file, hash, prefix:SEGMENTS or predicate:FAMILIES; without one, the best plan if it gains enough); status; cancel")
      ->required()->check(CLI::IsMember({"plan", "apply", "status", "cancel"}));
  AddInputs(command, &options->input);
  command->get_option("files")->required(false)->description("Files, folders (read recursively), or - for standard input (default: the quads of the cluster at --endpoint)");
  AddCommon(command, &options->common);
  command->add_option("--queries", options->queries, "Files with one SPARQL query each, or logs of queries as JSON (default for a cluster: its counts of queries)");
  command->add_option("--shards", options->shards, "The number of shards that the cluster begins with; apply keeps the present number by default")
      ->capture_default_str()->check(CLI::Range(1, 1024))->each([options](const std::string&) { options->has_shards = true; });
  command->add_option("--by", options->by, "Plan this partitioner (default: compare all, and choose the best)")
      ->check(CLI::IsMember(std::vector<std::string>(std::begin(quadraft::cli::kPlanMethods), std::end(quadraft::cli::kPlanMethods))));
  command->add_option("--class", options->classes, "The IRI of a class whose subjects get shards of their own; may be repeated")->take_all()->expected(1);
  command->add_option("--subjects", options->subjects, "The most subjects that a table places")->capture_default_str()->check(CLI::Range(1000, 10'000'000));
  command->add_option("--read-quads", options->read_quads, "A cluster with more quads than this sends a sample of its subjects")->capture_default_str()->check(CLI::Range(uint64_t{1000}, uint64_t{1'000'000'000'000}));
  command->add_option("--segments", options->segments, "The segments of a prefix after the host (default: the best of 0 to 3)")->check(CLI::Range(0, 16));
  command->add_option("--sample", options->sample, "The number of quads to keep in memory")->capture_default_str()->check(CLI::Range(1000, 100'000'000));
  command->add_option("--out,-o", options->plan_file, "Write the plan to this file, for `start --partitioner` or `partition apply`");
  command->add_option("--every", options->every, "apply: keep running, and plan again after this time, such as 12h; `balance pause load` suspends that");
  command->add_flag("--dry-run", options->dry_run, "apply: only say what would happen");
  AddWait(command, "apply, cancel", &options->wait);
  command->add_option("--output", options->output, "apply, status, cancel: table or json")->capture_default_str()->check(CLI::IsMember({"table", "json"}));
  command->final_callback([options] {
    // In all other commands, -o chooses the output.
    if (options->verb != "plan" && (options->plan_file == "json" || options->plan_file == "table")) options->output = std::exchange(options->plan_file, {});
    if (const std::string mistake = quadraft::cli::MistakeIn(*options); !mistake.empty()) throw CLI::ValidationError(mistake);
  });
}

void AddConvert(CLI::App* app, quadraft::cli::ConvertOptions* options) {
  CLI::App* convert = app->add_subcommand("convert", "Read RDF files and write them to standard output, without a cluster");
  AddInputs(convert, &options->input);
  AddFormatOption(convert, &options->to, {"nt", "nq", "ttl", "trig", "rdf", "jsonld", "canonical"},
                  "nt, nq, ttl, trig, rdf (RDF/XML), jsonld; canonical: RDFC-1.0, the same text for the same dataset", "--output,-o,--to,-t");
}

void AddLoad(CLI::App* app, quadraft::cli::LoadOptions* options) {
  CLI::App* load = app->add_subcommand("load", "Load RDF files: .nt .nq .ttl .trig .rdf .jsonld, optionally compressed as .gz, .zst, .bz2 or .xz. Loading a file again from the same path adds nothing");
  AddCommon(load, &options->common);
  AddInputs(load, &options->input);
  load->add_option("--graph", options->graph, "IRI of the graph for statements that name no graph (default: the default graph)");
  options->batch_bytes = 0;  // The loader chooses the size unless the flag is given.
  load->add_option("--batch-bytes", options->batch_bytes, "Size of one transaction, counted as N-Quads (default: up to 65,536 quads)")
      ->check(CLI::Range(uint64_t{1} << 10, uint64_t{8} << 20));
  load->add_option("--in-flight", options->in_flight, "The number of concurrent transactions")->capture_default_str()->check(CLI::Range(1, 64));
  load->add_flag("--dry-run", options->dry_run, "Only read the files and count");
  load->add_flag("--no-resume", options->no_resume, "Send everything, even what an interrupted run of this command has stored");
  load->add_flag("--blank-nodes-by-base", options->blank_nodes_by_base, "Name blank nodes after --base instead of the file's path, to repeat a load of a release before 0c236bb1")
      ->needs("--base");
  load->add_flag("--no-disk-check", options->no_disk_check, "Begin even if the disks seem too small for the files");
  load->add_flag("--no-prefixes", options->no_prefixes, "Do not store the prefixes that the files declare");
  load->add_flag("--quiet", options->quiet, "Print neither progress nor a summary, only warnings and errors");
}

void AddStatus(CLI::App* app, quadraft::cli::StatusOptions* options) {
  CLI::App* status = app->add_subcommand("status", "Show every node of --endpoint");
  AddCommon(status, &options->common);
  status->add_flag("--all", options->all, "Also show the other members, as those nodes see them");
  status->add_option("--output,-o", options->output, "table or json")
      ->capture_default_str()->check(CLI::IsMember({"table", "json"}));
}

void AddMember(CLI::App* app, quadraft::cli::MemberOptions* options) {
  CLI::App* member = app->add_subcommand("member", "Show or change the members of the cluster");
  AddCommon(member, &options->common);
  member->add_option("verb", options->verb, "list; show NODE; add NODE HOST:PORT (as a learner); promote NODE (to a voter, after waiting for it to catch up); update "
                     "NODE HOST:PORT (change its address); demote NODE; remove NODE; replace OLD NEW HOST:PORT (add, promote when "
                     "caught up and remove, for a node that lost its disk); transfer NODE (make it the leader); cancel ID (undo a change of "
                     "a classic cluster that `quadraft tasks` lists)")
      ->required()->check(CLI::IsMember({"list", "add", "update", "promote", "demote", "remove", "replace", "transfer", "cancel", "show"}));
  member->add_option("nodes", options->words, "Node numbers, each followed by its address where needed; several nodes are changed in one step");
  member->add_flag("--witness", options->witness, "With add: add a witness, which keeps the log but no data, and votes as soon as it has the log");
  member->add_flag("--dry-run", options->dry_run, "cancel: only say what would be undone");
  AddWait(member, "remove, replace in an elastic cluster", &options->wait);
  member->add_option("--output,-o", options->output, "table or json")
      ->capture_default_str()->check(CLI::IsMember({"table", "json"}));
  member->footer("Start a new node first: quadraft start --node 4 --join --listen HOST:PORT ..., with an empty folder.");
}

void AddCert(CLI::App* app, quadraft::cli::CertOptions* options) {
  CLI::App* cert = app->add_subcommand("cert", "Make or renew a certificate for TLS: FOLDER/NAME.crt and NAME.key, signed by FOLDER/ca.crt, which is created on first use; list or revoke the certificates of a folder, or invite a new machine");
  cert->add_option("folder", options->folder, "The folder of the certificates. Keep it private, because ca.key can sign new certificates")->required();
  cert->add_option("name", options->name, "The name of the node or client")->required();
  cert->add_option("hosts", options->hosts, "Names and addresses at which the node is reached, and node:3 for the node of that number; none for a client");
  cert->add_option("--days", options->days, "The number of days for which the certificate is valid")->capture_default_str()->check(CLI::Range(1, 3650));
  cert->add_option("--at", options->at, "invite: HOST:PORT at which the new machine reaches this one");
  cert->add_option("--minutes", options->minutes, "invite: how long to wait for the new machine")->capture_default_str()->check(CLI::Range(1, 24 * 60));
  cert->add_flag("--replaced", options->replaced, "revoke: only the certificates that a newer one of that name has replaced");
  cert->add_option("--output,-o", options->output, "list: table or json")->capture_default_str()->check(CLI::IsMember({"table", "json"}));
  cert->footer("quadraft cert list FOLDER: the certificates that FOLDER's authority has signed, and when they expire.\n"
               "quadraft cert revoke FOLDER NAME: adds the certificates of NAME to FOLDER/crl.pem, for --tls-crl and "
               "--peer-crl.\n"
               "quadraft cert invite FOLDER NAME HOSTS... --at HOST:PORT: prints what the new machine runs to get its "
               "certificate; its key stays there.\n"
               "(If a folder has the name of a verb, write it as ./list)");
  cert->final_callback([options] { FindCertVerb(options); });
}

void AddQueries(CLI::App* app, quadraft::cli::QueriesOptions* options) {
  CLI::App* queries = app->add_subcommand("queries", "Show or cancel running queries, or show the costliest query shapes");
  AddCommon(queries, &options->common);
  queries->add_option("verb", options->verb, "list; cancel ID; shapes (the costliest query shapes of the whole cluster)")->check(CLI::IsMember({"list", "cancel", "shapes"}));
  queries->add_option("id", options->id, "The ID of the query to cancel");
  queries->add_flag("--slow", options->slow, "list: the slowest of the last hour, without their literals (-o json has their plans)");
  queries->add_flag("--all", options->all, "list: the queries of all members, and not only those of the nodes in --endpoint");
  queries->add_option("--node", options->node, "cancel: the member on which the query runs (default: the node in --endpoint)")->check(Positive());
  queries->add_option("--sort", options->sort, "shapes: the counter by which they are ranked (default: time)")
      ->check(CLI::IsMember({"time", "calls", "errors", "rows", "moved", "spilled"}));
  queries->add_option("--limit", options->limit, "shapes: how many to show (default: 20)")->check(CLI::Range(1, 200));
  queries->add_flag("--reset", options->reset, "shapes: set the counts of all nodes to zero");
  queries->add_flag("--predicates", options->predicates, "shapes: add the listed shapes up by predicate")->excludes("--reset");
  queries->add_option("--output,-o", options->output, "table or json")
      ->capture_default_str()->check(CLI::IsMember({"table", "json"}));
}

void AddDebug(CLI::App* app, quadraft::cli::BundleOptions* options) {
  CLI::App* debug = app->add_subcommand("debug", "Collect diagnostics from all nodes of --endpoint");
  AddCommon(debug, &options->common);
  debug->add_option("verb", options->verb, "zip (status, metrics, logs, alerts, members, settings, slow queries and the like, without data and secrets)")
      ->required()->check(CLI::IsMember({"zip"}));
  debug->add_option("file", options->file, "The new archive: FILE.zip")->required();
}

void AddShard(CLI::App* app, quadraft::cli::ShardOptions* options) {
  CLI::App* shard = app->add_subcommand("shard", "Show the shards of the dataset or which one has the quads of a subject, move a replica, or split, merge or recover shards");
  AddCommon(shard, &options->common);
  shard->add_option("verb", options->verb, "list; show SHARD; explain IRI; move SHARD --from NODE --to NODE; split SHARD [--at BUCKET]; merge SHARD SHARD; recover SHARD, which has lost its majority (the last four in an elastic cluster)")
      ->check(CLI::IsMember({"list", "explain", "move", "split", "merge", "recover", "show"}));
  shard->add_option("subject", options->subject, "The IRI of the subject, or the number of the shard");
  shard->add_option("--from", options->from, "move: the node that gives its replica away")->check(Positive());
  shard->add_option("--to", options->to, "move: the node that gets it")->check(Positive());
  shard->add_option("other", options->other, "merge: the other shard, whose buckets are next to those of the first")->check(Positive());
  shard->add_option("--at", options->at, "split: the first bucket of the upper half (default: the middle of the shard's buckets)")->check(Positive());
  CLI::Option* yes = shard->add_flag("--yes", options->yes, "recover: do it; without this it only says what it would do, and what may be missing (docs/recovery.md)");
  CLI::Option* empty = shard->add_flag("--empty", options->empty, "recover: no replica has survived, and the shard is to come back without its data");
  shard->add_flag("--last", options->last, "recover: only print the report of the shard's last recovery")->excludes(yes)->excludes(empty);
  shard->add_flag("--dry-run", options->dry_run, "move, split, merge: only say what would happen");
  AddWait(shard, "move, split, merge, recover", &options->wait);
  shard->add_option("--output,-o", options->output, "table or json")
      ->capture_default_str()->check(CLI::IsMember({"table", "json"}));
}

void AddConfig(CLI::App* app, quadraft::cli::ConfigOptions* options) {
  CLI::App* config = app->add_subcommand("config", "Show, check or change settings");
  AddCommon(config, &options->common);
  config->add_option("verb", options->verb, "show; explain NAME; check FILE (of quadraft start --config); set NAME VALUE... (for all nodes); unset NAME "
                     "(each node uses its own value again); reload (a node rereads its settings file)")
      ->check(CLI::IsMember({"show", "explain", "check", "set", "unset", "reload"}));
  config->add_option("words", options->words, "The arguments of the verb");
  config->add_flag("--dry-run", options->dry_run, "set, unset: only say what would change");
  config->add_option("--output,-o", options->output, "table or json")
      ->capture_default_str()->check(CLI::IsMember({"table", "json"}));
}

void AddUpkeep(CLI::App* app, quadraft::cli::UpkeepOptions* node, quadraft::cli::UpkeepOptions* upgrade) {
  CLI::App* command = app->add_subcommand("node", "List, drain or decommission nodes, or ask whether one can stop");
  AddCommon(command, &node->common);
  command->add_option("verb", node->verb, "drain [NODE] (the node reports that it is not ready, and transfers its leaderships); undrain [NODE]; list; show NODE; can-stop NODE "
                      "(exit code 1 if a shard or the system group would have no majority without it; with --wait it asks again until "
                      "none would); decommission NODE... (their replicas move away, and they leave the cluster); recommission NODE... "
                      "(cancel their decommissioning)")
      ->required()->check(CLI::IsMember({"drain", "undrain", "list", "can-stop", "decommission", "recommission", "show"}));
  command->add_option("nodes", node->nodes, "Numbers of nodes")->check(Positive());
  command->add_flag("--dry-run", node->dry_run, "decommission: only say what would move and what would block it (exit code 1 if anything does). "
                    "drain NODE: only say what would happen");
  AddWait(command, "decommission", &node->wait);
  CLI::Option* const wait = command->get_option("--wait");
  wait->description(wait->get_description() + ". can-stop: seconds to go on asking (without this flag it asks once)");
  command->callback([node, wait] { node->wait.no_wait |= node->verb == "can-stop" && wait->count() == 0; });
  command->add_option("--output,-o", node->output, "list, show, decommission, recommission: table or json")
      ->capture_default_str()->check(CLI::IsMember({"table", "json"}));
  command = app->add_subcommand("upgrade", "Show which formats the cluster writes, or allow the newest");
  AddCommon(command, &upgrade->common);
  command->add_option("verb", upgrade->verb, "status; finalize (after which the previous release can no longer run)")
      ->required()->check(CLI::IsMember({"status", "finalize"}));
  command->add_flag("--dry-run", upgrade->dry_run, "finalize: only say what would happen");
  command->add_option("--output,-o", upgrade->output, "table or json")
      ->capture_default_str()->check(CLI::IsMember({"table", "json"}));
}

void AddBackup(CLI::App* app, quadraft::cli::BackupOptions* options) {
  CLI::App* backup = app->add_subcommand("backup", "Back up a running cluster, or restore a new cluster from a backup (docs/backups.md)");
  AddCommon(backup, &options->common);
  backup->add_option("verb", options->verb, quadraft::cli::BackupVerbsHelp())
      ->required()->check(CLI::IsMember(quadraft::cli::BackupVerbs()));
  backup->add_option("place", options->place, "A folder, or s3://BUCKET/PREFIX (with AWS_ACCESS_KEY_ID and the like)")->required();
  backup->add_flag("--no-disk-check", options->no_disk_check, "create, restore, verify: begin even if the disks seem too small");
  backup->add_flag("--full", options->full, "create, schedule: take a full backup instead of an incremental one");
  backup->add_option("--number", options->number, "verify, restore: which backup; restore then leaves out the archived log (default: the last, with the log)");
  backup->add_option("--data", options->data, "restore: folder of the new node, which must be empty or not exist");
  backup->add_option("--node", options->node, "restore: the number of the new node")->capture_default_str()->check(Positive());
  backup->add_option("--shards", options->shards, "restore: the number of shards of the new cluster (default: that of the old cluster)")->check(CLI::Range(1, 1024));
  backup->add_option("--cluster-name", options->cluster_name, "restore: the name of the new cluster (default: a generated name)");
  backup->add_option("--into", options->into, "restore: fill the running, empty elastic cluster at these URLs instead of a folder")
      ->excludes("--data", "--node", "--shards", "--cluster-name");
  quadraft::cli::AddBackupDatasetFlags(backup, options);
  backup->add_option("--to-time", options->to_time, "restore: the point in time to restore: 2026-12-22T10:47:56Z, or with an offset such as +01:00; needs the log or the increments that schedule archives")
      ->check([](const std::string& text) { return std::string(text.empty() ? "the value is empty; without this flag the newest moment is restored" : ""); });
  backup->add_option("--to-index", options->to_index, "restore: up to the update with that log_index")->excludes("--to-time")->check(Positive());
  backup->add_option("--scratch", options->scratch, "verify, and restore --into with the archived log or --dataset: folder with room for the data (default: the system's temporary folder)");
  backup->add_option("--every", options->every_s, "schedule: seconds from one backup to the next")->capture_default_str()->check(Positive());
  backup->add_option("--full-every", options->full_every, "schedule: the length of a chain of backups, including the full one")->capture_default_str()->check(Positive());
  backup->add_option("--keep", options->keep, "schedule, prune: the number of backups to keep, along with those that they depend on (prune has no default)")->capture_default_str()->check(Positive())
      ->each([options](const std::string&) { options->has_keep = true; });
  backup->add_option("--before", options->before, "prune: delete the backups before this one, unless a later one builds upon them, and their archive")->check(Positive());
  backup->add_flag("--dry-run", options->dry_run, "prune: only say what would be deleted");
  backup->add_flag("--log,!--no-log", options->log, "schedule: archive the log or increments in between, so that any moment can be restored (default: yes)");
  quadraft::cli::AddBackupProtectionFlags(backup, options);
  backup->add_option("--output,-o", options->output, "list, prune: table or json")
      ->capture_default_str()->check(CLI::IsMember({"table", "json"}));
}

constexpr const char* kMasterKeyHelp = "The master key of an encrypted folder, as `start --master-key` names it";

void AddAudit(CLI::App* app, quadraft::cli::AuditOptions* options) {
  CLI::App* audit = app->add_subcommand("audit", "Read the audit log in a node's folder, or ask all nodes who has used a graph");
  audit->add_option("verb", options->verb, "show; verify (exit code 1 and the first bad record if the log was altered); export; report (exit code 1 if a node or a period is missing)")
      ->required()->check(CLI::IsMember({"show", "verify", "export", "report"}))
      ->each([audit](const std::string& verb) { audit->get_option("--data")->required(verb != "report"); });
  audit->add_option("--data", options->data, "show, verify, export: the folder that the node's --data named");
  const auto unlock = [options](const std::string& key) { options->read_keys = quadraft::cli::KeyringReaderOf(key, options->data); };
  audit->add_option_function<std::string>("--master-key", unlock, kMasterKeyHelp)->envname("QUADRAFT_MASTER_KEY");
  audit->add_option("--user", options->user, "show, export: only the requests of this user");
  audit->add_option("--since", options->since, "show, export, report: start at this time, in UTC: 2026-12-22 or 2026-12-22T10:47");
  audit->add_option("--until", options->until, "show, export, report: up to the end of that day, minute or second");
  audit->add_option("--outcome", options->outcome, "show, export: ok, refused, failed, or a status such as 403");
  audit->add_flag("--follow,-f", options->follow, "show: keep printing new records as they are written");
  audit->add_option("--key", options->keys, "verify: the cluster's public key; a signature by another key, or a missing signature, fails the check")
      ->take_all()->expected(1)->allow_extra_args(false);
  audit->add_option("--heads", options->heads, "verify: file with signed heads from elsewhere (the cluster, syslog, the webhook), one per line: they show whether the end was cut off");
  audit->add_option("--output,-o", options->output, "show, report: table (default) or json; export: json (default) or csv")
      ->check(CLI::IsMember({"table", "json", "csv"}));
}

void AddFolder(CLI::App* app, quadraft::cli::FolderOptions* fsck, quadraft::cli::FolderOptions* recover) {
  CLI::App* command = app->add_subcommand("fsck", "Check the integrity of a stopped node's data folder, without changing it");
  command->add_option("data", fsck->data, "The node's data folder, as given to `start --data`")->required();
  command->add_option("--master-key", fsck->master_key, kMasterKeyHelp)->envname("QUADRAFT_MASTER_KEY");
  command->add_option("--node", fsck->node, "The node's number, if the folder does not record it");
  command = app->add_subcommand("recover", "Create a new cluster from one stopped node, when the majority of its cluster is permanently lost");
  command->add_option("--data", recover->data, "The node's data folder")->required();
  command->add_option("--master-key", recover->master_key, kMasterKeyHelp)->envname("QUADRAFT_MASTER_KEY");
  command->add_option("--node", recover->node, "The node's number, if the folder does not record it");
  CLI::Option* name = command->add_option("--cluster-name", recover->cluster_name, "The name of the new cluster (default: a generated name)");
  CLI::Option* yes = command->add_flag("--yes", recover->yes, "Carry out the recovery; without this flag, only report what the node has and what may be missing");
  CLI::Option* with = command->add_option("--with", recover->with, "In an elastic cluster: go on together with the other survivors. It takes the reports of all survivors, this one included")
      ->excludes(name);
  command->add_option("--report", recover->report, "In an elastic cluster: only write a report on the folder to this file, for --with (docs/recovery.md)")
      ->excludes(name)->excludes(yes)->excludes(with);
}

void AddGenerate(CLI::App* app, quadraft::cli::GenerateOptions* options) {
  CLI::App* generate = app->add_subcommand("gen", "Print a configuration for deployment or monitoring, a shell completion or the man page");
  generate->add_option("kind", options->kind, "systemd, haproxy, nginx, kubernetes; prometheus, alerts, grafana; bash, zsh, fish; man, markdown (the reference of the commands)")
      ->required()->check(CLI::IsMember({"systemd", "haproxy", "nginx", "prometheus", "alerts", "grafana", "kubernetes", "bash", "zsh", "fish", "man", "markdown"}));
  generate->add_option("--endpoint,-e", options->endpoint, "The URLs of the nodes, comma-separated")->envname("QUADRAFT_ENDPOINT")->capture_default_str();
  generate->add_option("--nodes", options->nodes, "The number of nodes in the StatefulSet")->capture_default_str()->check(CLI::Range(1, 7));
  generate->add_option("--image", options->image, "The container image that the pods run");
  generate->add_option("--shards", options->shards, "kubernetes: the number of shards of the new cluster (with --replicas they split and merge later)")
      ->capture_default_str()->check(CLI::Range(1, 1024));
  generate->add_option("--replicas", options->replicas, "kubernetes: how many nodes hold each shard. Scaling the StatefulSet then adds and decommissions nodes")->check(CLI::Range(1, 7));
  generate->add_flag("--zones", options->zones, "kubernetes: spread the pods, and the replicas of each shard, over the zones of the machines");
  generate->add_flag("--keep-size", options->keep_size, "kubernetes: leave out the size of the StatefulSet, so that applying the manifests again does not scale the cluster");
  generate->add_option("--pods", options->pods, "kubernetes: the size of the StatefulSet, if the cluster no longer has the --nodes that founded it")->check(CLI::Range(1, 999));
  generate->add_option("--token-file", options->token_file, "prometheus: the file from which Prometheus reads its token, for nodes that ask for a login");
  generate->add_option("--program", options->program, "systemd: the absolute path of the program that the unit starts")->envname("QUADRAFT_PROGRAM")->capture_default_str();
  generate->add_option("--docs", options->docs, "URL of the manual's folder, for links of alerts")->capture_default_str();
}

constexpr const char* kStrictHelp = "Accept only standard SPARQL, without undeclared prefixes or the extensions of other stores";
constexpr const char* kUnionHelp = "Patterns outside GRAPH match in all graphs, not in the default graph alone";

void AddQueryOptions(CLI::App* command, quadraft::cli::QueryOptions* options, const char* what) {
  AddCommon(command, &options->common);
  command->add_option("text", options->text, what);
  command->add_option("--file,-f", options->file, "Read the text from a file; - is standard input");
  command->add_option("--transaction", options->transaction, "Run it inside the transaction with this id (`quadraft transaction begin`)")
      ->envname("QUADRAFT_TRANSACTION")->check(NotEmpty);
  command->add_flag("--strict", options->strict, kStrictHelp);
}

void AddQuery(CLI::App* app, quadraft::cli::QueryOptions* query) {
  CLI::App* query_command = app->add_subcommand("query", "Ask a SPARQL query of a cluster, or of files with --data");
  AddQueryOptions(query_command, query, "The query");
  AddFormatOption(query_command, &query->output, {"table", "json", "csv", "tsv", "xml", "nt", "nq", "ttl", "trig", "rdf", "jsonld", "html", "svg"},
                  "table, json, csv, tsv, xml; nt, nq, ttl, trig, rdf, jsonld for CONSTRUCT; html, svg with --explain or --estimate");
  query_command->add_option("--consistency", query->consistency, "linearizable or local")
      ->capture_default_str()->check(CLI::IsMember({"linearizable", "local"}));
  query_command->add_option("--max-staleness-ms", query->max_staleness_ms,
                            "How stale the answer may be; any node that knows it is within this bound answers at once")
      ->check(CLI::Range(1, 86'400'000))->excludes("--consistency");
  query_command->add_option("--at", query->at, "Read the data as it was at this time (2027-01-05T10:00:00Z) or timestamp")
      ->check(NotEmpty)->excludes("--consistency")->excludes("--max-staleness-ms");
  query_command->add_option("--after", query->after, "With a stale read: the answer must reflect at least this timestamp, such as the log_index of an update")
      ->excludes("--at");
  query_command->add_flag("--union-default-graph", query->union_default_graph, kUnionHelp);
  query_command->add_flag("--explain", query->explain, "Run it and show its plan: rows expected and rows seen, and the time in each operator (-o json for programs, html or svg for a picture)");
  query_command->add_flag("--estimate", query->estimate, "Show its plan with the expected rows and cost, without running it");
}

void AddShell(CLI::App* app, quadraft::cli::ShellOptions* options) {
  CLI::App* command = app->add_subcommand("shell", "Enter queries, updates and transactions, on a cluster or on files with --data; a script on standard input stops at its first error");
  AddCommon(command, &options->query.common);
  AddFormatOption(command, &options->query.output, {"table", "json", "csv", "tsv", "xml", "nt", "nq", "ttl", "trig", "rdf", "jsonld"},
                  "The format of the answers, as in `query`; only tables have shortened IRIs");
  command->add_flag("--union-default-graph", options->query.union_default_graph, kUnionHelp);
  command->add_flag("--strict", options->query.strict, kStrictHelp);
  command->add_flag("--no-history", options->no_history, "Neither read nor write the history in $XDG_STATE_HOME/quadraft/history");
}

void AddInfer(CLI::App* app, quadraft::cli::InferOptions* options) {
  CLI::App* command = app->add_subcommand("infer", "Look for contradictions in the merge of all graphs, or store what follows from it (docs/inference.md)");
  AddCommon(command, &options->common);
  command->add_flag("--check", options->check, "Look for a contradiction; exits with 1 if there is one");
  command->add_option("--into", options->into, "Store the triples that follow and are not stored yet in the graph with this IRI")->check(NotEmpty)->excludes("--check");
  command->add_option("--entailment", options->entailment, "rdfs or owl2-rl")->capture_default_str()->check(CLI::IsMember({"rdfs", "owl2-rl"}));
}

void AddValidate(CLI::App* app, quadraft::cli::ValidateOptions* options) {
  CLI::App* command = app->add_subcommand("validate", "Validate a graph against SHACL shapes; exits with 1 if it does not conform (docs/shacl.md)");
  AddCommon(command, &options->common);
  AddInputs(command, &options->input);
  command->get_option("files")->description("The shapes: files, folders (read recursively), or - for standard input");
  command->remove_option(command->get_option("--skip-bad-lines"));
  command->add_option("--graph", options->graph, "The IRI of the graph, default, or union for the merge of all named graphs (default: the default graph of a query)")->check(NotEmpty);
  command->add_option("--target", options->target, "Validate only the node with this IRI")->check(NotEmpty);
  command->add_option("--at", options->at, "Validate the data as it was at this time (2027-01-05T10:00:00Z) or timestamp")->check(NotEmpty);
  command->add_option("--transaction", options->transaction, "Validate the data as the transaction with this id sees it")->envname("QUADRAFT_TRANSACTION")->check(NotEmpty);
  command->add_flag("--skip-rules", options->skip_rules, "Ignore each sh:rule instead of refusing the shapes");
  command->add_flag("--strict", options->strict, "Follow the letter of SHACL, under which a shape that is only an owl:Class has no implicit target");
  command->add_flag("--require-targets", options->require_targets, "Fail if no shape with a constraint targets any node");
  AddFormatOption(command, &options->output, {"table", "ttl", "nt", "rdf", "jsonld"}, "table, or the report as ttl, nt, rdf or jsonld");
}

std::string DescribeCommands(CLI::App* app, std::string_view kind) {
  if (kind == "markdown") {
    // `check` parses its own command line, so the reference shows its help text.
    std::ostringstream help;
    quadraft::jepsen::RunCheckCommand({"--help"}, help, std::cerr);
    app->get_subcommand("check")->footer(help.str());
  }
  return quadraft::cli::AboutCommands(*app, kind);
}

// The options of every command. The parser fills those of the one that was named.
struct AllOptions {
  quadraft::cli::SettingSources start;
  std::vector<std::string> start_load;
  quadraft::cli::DataFiles files;
  quadraft::cli::ShellOptions shell;
  quadraft::cli::LoadOptions load;
  quadraft::cli::ConvertOptions convert;
  quadraft::cli::QueryOptions query, update;
  bool in_batches = false;
  quadraft::cli::ValidateOptions validate;
  quadraft::cli::InferOptions infer;
  quadraft::cli::StatusOptions status;
  quadraft::cli::MemberOptions member;
  quadraft::cli::QueriesOptions queries;
  quadraft::cli::CertOptions cert;
  quadraft::cli::BundleOptions bundle;
  quadraft::cli::AccountOptions accounts;
  quadraft::cli::RoleOptions roles;
  quadraft::cli::AlertsOptions alerts;
  quadraft::cli::DeviceLoginOptions login;
  quadraft::cli::ShardOptions shard;
  quadraft::cli::PartitionOptions partition;
  quadraft::cli::GrowOptions grow;
  quadraft::cli::BalanceOptions balance;
  quadraft::cli::CompactOptions compact;
  quadraft::cli::ConfigOptions config;
  quadraft::cli::UpkeepOptions node, upgrade;
  quadraft::cli::BackupOptions backup;
  quadraft::cli::AuditOptions audit;
  quadraft::cli::FolderOptions fsck, recover;
  quadraft::cli::GenerateOptions generate;
  quadraft::cli::CommandRunners others;
};

void AddCommands(CLI::App* app, AllOptions* all) {
  AddStart(app, &all->start);
  app->get_subcommand("start")->add_option("--load", all->start_load, "Load these RDF files or folders into ds while clients get 503; the node stops if that fails")
      ->group("Files to serve");
  AddLoad(app, &all->load);
  AddConvert(app, &all->convert);
  AddQuery(app, &all->query);
  CLI::App* update_command = app->add_subcommand("update", "Run a SPARQL update");
  AddQueryOptions(update_command, &all->update, "The update");
  update_command->add_flag("--in-batches", all->in_batches, "Commit a large update in resumable batches, which is not atomic");
  all->others["batched"] = quadraft::cli::AddBatchedCommand(app, AddCommon);
  AddShell(app, &all->shell);
  AddValidate(app, &all->validate);
  AddInfer(app, &all->infer);
  quadraft::cli::AddTransactionCommands(app, AddCommon, &all->others);
  quadraft::cli::AddHistoryCommands(app, AddCommon, &all->others);
  quadraft::cli::AddFeedCommands(app, AddCommon, &all->others);
  quadraft::cli::AddSagaCommands(app, AddCommon, &all->others);
  quadraft::cli::AddDatasetCommand(app, AddCommon, &all->others);
  quadraft::cli::AddIndexCommand(app, AddCommon, &all->others);
  quadraft::cli::AddMergeCommand(app, AddCommon, &all->others);
  AddStatus(app, &all->status);
  quadraft::cli::AddOperationsCommands(app, AddCommon, &all->others);
  AddMember(app, &all->member);
  AddQueries(app, &all->queries);
  AddDebug(app, &all->bundle);
  AddAccounts(app, AddCommon, &all->accounts);
  AddRoles(app, AddCommon, &all->roles);
  AddAlerts(app, AddCommon, &all->alerts);
  AddDeviceLogin(app, AddCommon, &all->login);
  AddShard(app, &all->shard);
  AddPartition(app, &all->partition);
  AddCluster(app, AddCommon, &all->grow);
  AddBalance(app, AddCommon, &all->balance);
  AddCompact(app, AddCommon, &all->compact);
  AddCert(app, &all->cert);
  AddConfig(app, &all->config);
  AddUpkeep(app, &all->node, &all->upgrade);
  AddBackup(app, &all->backup);
  AddAudit(app, &all->audit);
  AddFolder(app, &all->fsck, &all->recover);
  AddGenerate(app, &all->generate);
  quadraft::cli::AddKeysCommands(app, AddCommon, &all->others);
  quadraft::cli::AddPrivacyCommands(app, AddCommon, &all->others);
  quadraft::cli::AddLedgerCommand(app, AddCommon, &all->others);
  quadraft::cli::AddComplianceCommands(app, AddCommon, &all->others);
  app->add_subcommand("check", "Check a history for linearizability (quadraft check --help)");
  quadraft::cli::AddDatasetFlags(app);
  AddDataFlags(app->get_subcommand("query"), &all->files, &all->query);
  AddDataFlags(app->get_subcommand("validate"), &all->files, &all->validate);
  AddDataFlags(app->get_subcommand("shell"), &all->files);
  quadraft::cli::AddCommonVerbs(app);
  quadraft::cli::AddExamples(app);
  quadraft::cli::UseGroupedHelp(app);
}

int RunCommand(CLI::App* app, const std::string& name, const AllOptions& all) {
  if (const auto found = all.others.find("audit " + all.audit.verb); name == "audit" && found != all.others.end()) return found->second();
  if (const auto found = all.others.find(name); found != all.others.end()) return found->second();
  if (name == "start") return RunStart(all.start, all.start_load);
  if (name == "load") return RunLoad(all.load);
  if (name == "convert") return RunConvert(all.convert);
  if (name == "query") return all.files.empty() ? RunQuery(all.query) : RunQueryOnFiles(all.query, all.files);
  if (name == "shell") return all.files.empty() ? RunShell(all.shell) : RunShellOnFiles(all.shell, all.files);
  if (name == "update") return all.in_batches ? RunUpdateInBatches(all.update) : RunUpdate(all.update);
  if (name == "validate") return all.files.empty() ? RunValidate(all.validate) : RunValidateOnFiles(all.validate, all.files);
  if (name == "infer") return RunInfer(all.infer);
  if (name == "member") return RunMember(all.member);
  if (name == "queries") return RunQueries(all.queries);
  if (name == "debug") return RunBundle(all.bundle);
  if (name == "cert") return RunCert(all.cert);
  if (name == "shard") return RunShard(all.shard);
  if (name == "partition") return RunPartition(all.partition);
  if (name == "cluster") return RunCluster(all.grow);
  if (name == "compact") return RunCompact(all.compact);
  if (name == "balance") return RunBalance(all.balance);
  if (!all.accounts.command.empty()) return RunAccounts(all.accounts);
  if (name == "role") return RunRoles(all.roles);
  if (name == "alerts") return RunAlerts(all.alerts);
  if (name == "login") return RunLogin(all.login);
  if (name == "logout") return quadraft::cli::RunLogout();
  if (name == "config") return RunConfig(all.config);
  if (name == "backup") return RunBackup(all.backup);
  if (name == "audit") return RunAudit(all.audit);
  if (name == "fsck") return RunFsck(all.fsck);
  if (name == "recover") return RunRecover(all.recover);
  if (name == "node") return RunNode(all.node);
  if (name == "upgrade") return RunUpgrade(all.upgrade);
  if (name == "gen") return RunGenerate(all.generate, [app](std::string_view kind) { return DescribeCommands(app, kind); });
  return RunStatus(all.status);
}

}  // namespace

int main(int argc, char** argv) {
  quadraft::cli::TerminalGuard terminal;
  // Jepsen's checker has its own command line: quadraft check --model M FILE...
  if (argc >= 2 && std::string(argv[1]) == "check") {
    return quadraft::jepsen::RunCheckCommand(std::vector<std::string>(argv + 2, argv + argc), std::cout, std::cerr);
  }
  CLI::App app{"QuadRaft: a distributed RDF store that speaks SPARQL"};
  app.require_subcommand(1);
  app.set_version_flag("--version", quadraft::cli::VersionText);
  app.footer("Exit codes: 0 success; 1 an error from the cluster or in the data; 2 invalid usage.\n"
             "Example: quadraft query -e http://127.0.0.1:8001 'SELECT * { ?s ?p ?o } LIMIT 10'");
  AllOptions all;
  AddCommands(&app, &all);
  if (const auto code = quadraft::cli::ParseCommandLine(&app, argc, argv)) return *code;
  const std::string name = app.get_subcommands().front()->get_name();
  const char* const variable = std::getenv(quadraft::cli::kDatasetVariable);
  const CLI::App& command = *app.get_subcommands().front();
  const auto dataset = quadraft::cli::ChosenDataset(command, variable == nullptr ? "" : variable);
  if (!dataset.ok()) return quadraft::cli::Complain(dataset.status()), 2;
  const std::string named = dataset->empty() && variable != nullptr ? variable : *dataset;
  if (const auto warning = quadraft::cli::DatasetWarning(command, named); !warning.empty())
    std::cerr << "Warning: the dataset " << (named.empty() ? "ds" : named) << " is named, but " << warning << ".\n";
  quadraft::cli::SelectDataset(*dataset);
  if (name == "query" || name == "shell" || name == "watch" || name == "convert" || name == "audit" || name == "diff" || name == "export" || name == "ledger") terminal.KeepRedirectedOutputExact();
  return RunCommand(&app, name, all);
}
