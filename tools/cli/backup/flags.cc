#include "tools/cli/backup/flags.h"

#include <CLI/CLI.hpp>
#include <iterator>
#include <string_view>

#include "core/base/strings.h"
#include "tools/cli/common/datasets.h"

namespace quadraft::cli {
namespace {

struct BackupVerb {
  std::string_view name, help;
};
constexpr BackupVerb kBackupVerbs[] = {
    {"create", "what has changed since the last one; the first is full"},
    {"list", ""},
    {"verify", ""},
    {"restore", ""},
    {"schedule", "goes on until SIGTERM"},
    {"prune", "deletes old backups"},
    {"confirm", "copies the erasure list to the place"},
    {"expire", "takes a full backup, and deletes those that hold erased data"},
    {"rekey", "wraps the keys of a sealed place with another master key"},
};

// An unset variable in a script must not turn a sealed backup into a plain one.
std::string RefuseEmptyProvider(const std::string& text) {
  return text.empty() ? "the value is empty; name a provider such as file:PATH" : "";
}

}  // namespace

std::vector<std::string> BackupVerbs() {
  std::vector<std::string> names;
  names.reserve(std::size(kBackupVerbs));
  for (const BackupVerb& verb : kBackupVerbs) names.emplace_back(verb.name);
  return names;
}

std::string BackupVerbsHelp() {
  std::string text;
  for (const BackupVerb& verb : kBackupVerbs) {
    StrAppend(&text, text.empty() ? "" : "; ", verb.name);
    if (!verb.help.empty()) StrAppend(&text, " (", verb.help, ")");
  }
  return text;
}

void AddBackupDatasetFlags(CLI::App* backup, BackupOptions* options) {
  const auto is_name = [](const std::string& name) {
    return std::string(Message(CheckDatasetArgument(name)));
  };
  backup
      ->add_option("--dataset", options->dataset,
                   "restore: bring back only this dataset, as a new dataset of the cluster at "
                   "--into, which may be any running cluster")
      ->check(is_name)
      ->needs("--into");
  backup
      ->add_option("--as", options->new_dataset,
                   "restore: the name of the new dataset (default: the name in the backup)")
      ->check(is_name)
      ->needs("--dataset");
}

void AddBackupProtectionFlags(CLI::App* backup, BackupOptions* options) {
  backup
      ->add_option("--backup-key", options->backup_key,
                   "The master key that seals the place: file:PATH, command:PROGRAM, pkcs11:URI or "
                   "transit:URL (docs/key-providers.md)")
      ->check(RefuseEmptyProvider);
  backup
      ->add_option("--old-backup-key", options->old_backup_key,
                   "The master key that rekey replaces; other verbs only read with it")
      ->check(RefuseEmptyProvider)
      ->needs("--backup-key");
  backup
      ->add_flag("--plain", options->plain,
                 "create, schedule: allow backups of an encrypted cluster that are not sealed")
      ->excludes("--backup-key");
  backup
      ->add_option("--master-key", options->master_key,
                   "restore: encrypt the new node's folder under this master key from its first "
                   "byte")
      ->check(RefuseEmptyProvider)
      ->excludes("--into");
  backup->add_flag("--erased", options->erased,
                   "expire: delete all backups that hold erased data (docs/privacy.md)");
  backup->add_flag("--foreign", options->foreign,
                   "confirm: the place belongs to the cluster from which this one was restored");
  backup->add_flag("--keep-expired", options->keep_expired,
                   "restore: keep the graphs that have expired, and remove their rules");
}

}  // namespace quadraft::cli
