// `quadraft ledger verify` needs only files and public keys, and opens no connection.
#include <array>
#include <fstream>
#include <iostream>

#include "absl/strings/ascii.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/protection/ledger_commands.h"

namespace quadraft::cli {
namespace {

// A proof has one quad, which is no larger than a request may be.
constexpr size_t kLedgerFileBytesMax = 1u << 30;

// The argument is a key, or the name of a file that has one.
StatusOr<ledger::PublicKey> ReadPublicKey(const std::string& argument) {
  StatusOr<ledger::PublicKey> key = ledger::PublicKey::Parse(argument);
  if (key.ok() || !std::ifstream(argument).is_open()) {
    if (key.ok()) return key;
    return InvalidArgument(argument, " is neither a file nor a key: ", key.status().message());
  }
  QR_ASSIGN_OR_RETURN(const std::string text, ReadLedgerFile(argument));
  key = ledger::PublicKey::Parse(Std(absl::StripAsciiWhitespace(text)));
  if (!key.ok()) return Annotate(key.status(), argument);
  return key;
}

std::string ClaimOf(const ledger::Proof& proof) {
  const ledger::Leaf& leaf = proof.leaf;
  if (!proof.quad) return StrCat("Leaf ", proof.index, " is:\n  ", leaf.Text());
  const std::string_view what = leaf.kind == ledger::Leaf::Kind::kState ? "existed"
                                : proof.quad->added                     ? "was added"
                                                                        : "was deleted";
  const std::string_view line = proof.quad->line;
  return StrCat("This quad ", what, " at timestamp ", leaf.at, ", by ", leaf.time, ":\n  ",
                Printable(line.substr(0, line.size() - 1)), "\n");
}

// Returns what the file proves besides its checkpoint.
StatusOr<std::string> VerifyProof(std::string_view text, const ledger::PublicKey& key,
                                  const LedgerOptions& options) {
  QR_ASSIGN_OR_RETURN(const ledger::Proof proof, ledger::Proof::Parse(text));
  QR_RETURN_IF_ERROR(proof.Verify(key));
  if (!options.quad.empty()) {
    QR_ASSIGN_OR_RETURN(const rdf::Quad quad, ledger::ParseQuadLine(options.quad));
    if (!proof.quad || proof.quad->line != ledger::CanonicalLine(quad))
      return DataLoss("the proof is not about that quad");
  }
  return ClaimOf(proof);
}

StatusOr<std::string> VerifySince(std::string_view text, const ledger::Note& note,
                                  const ledger::PublicKey& key, const std::string& since) {
  QR_ASSIGN_OR_RETURN(const ledger::Note older, ReadNoteOfFile(since));
  QR_RETURN_IF_ERROR(Annotate(key.CheckOwnNote(older), since));
  const ledger::Checkpoint &first = older.checkpoint, &second = note.checkpoint;
  if (first.origin == second.origin && first.tree.size == second.tree.size && first != second)
    return DataLoss("the ledger has signed two different trees of size ", first.tree.size);
  if (text.starts_with(ledger::kExtensionHeading)) {
    QR_ASSIGN_OR_RETURN(const ledger::Extension extension, ledger::Extension::Parse(text));
    QR_RETURN_IF_ERROR(extension.Verify(key, first));
  } else if (first != second) {
    return InvalidArgument("it has another checkpoint than ", since,
                           " and is no extension; `quadraft ledger checkpoint NAME --since ", since,
                           "` makes one");
  }
  return StrCat("The checkpoint extends the one with ", first.tree.size, " leaves.\n");
}

StatusOr<std::string> VerifyText(std::string_view text, const LedgerOptions& options,
                                 const std::vector<ledger::PublicKey>& keys) {
  QR_ASSIGN_OR_RETURN(const ledger::Note note, ledger::NoteIn(text));
  QR_RETURN_IF_ERROR(keys[0].CheckOwnNote(note));
  std::string report;
  if (text.starts_with(ledger::kProofHeading) || !options.quad.empty()) {
    QR_ASSIGN_OR_RETURN(report, VerifyProof(text, keys[0], options));
  }
  if (!options.since.empty()) {
    QR_ASSIGN_OR_RETURN(const std::string more, VerifySince(text, note, keys[0], options.since));
    report += more;
  } else if (text.starts_with(ledger::kExtensionHeading)) {
    return InvalidArgument("it is an extension, so --since must name the older checkpoint");
  }
  StrAppend(&report, "The checkpoint of ", note.checkpoint.origin, " with ",
            note.checkpoint.tree.size, " leaves is signed by the ledger");
  for (size_t i = 1; i < keys.size(); ++i) {
    QR_RETURN_IF_ERROR(keys[i].SignatureIn(note).status());
    StrAppend(&report, " and by ", keys[i].name());
  }
  return report + ".\n";
}

}  // namespace

StatusOr<std::string> ReadLedgerFile(const std::string& path) {
  std::ifstream file;
  if (path != "-") file.open(path, std::ios::binary);
  std::istream& in = path == "-" ? std::cin : file;
  std::string text;
  std::array<char, 1u << 16> piece{};
  while (in.read(piece.data(), piece.size()).gcount() > 0) {
    text.append(piece.data(), static_cast<size_t>(in.gcount()));
    if (text.size() > kLedgerFileBytesMax)
      return InvalidArgument(path, " is longer than ", kLedgerFileBytesMax, " bytes");
  }
  if ((path != "-" && !file.is_open()) || in.bad()) return InvalidArgument(path, " cannot be read");
  return text;
}

StatusOr<ledger::Note> ReadNoteOfFile(const std::string& path) {
  QR_ASSIGN_OR_RETURN(const std::string text, ReadLedgerFile(path));
  StatusOr<ledger::Note> note = ledger::NoteIn(text);
  if (!note.ok()) return Annotate(note.status(), path);
  return note;
}

Status VerifyLedgerFile(const LedgerOptions& options) {
  std::vector<ledger::PublicKey> keys;
  std::vector<std::string> arguments = options.cosigner_keys;
  arguments.insert(arguments.begin(), options.key);
  for (const std::string& argument : arguments) {
    QR_ASSIGN_OR_RETURN(ledger::PublicKey key, ReadPublicKey(argument));
    keys.push_back(std::move(key));
  }
  QR_ASSIGN_OR_RETURN(const std::string text, ReadLedgerFile(options.name));
  const StatusOr<std::string> report = VerifyText(text, options, keys);
  QR_RETURN_IF_ERROR(Annotate(report.status(), StrCat(options.name, " is not verified")));
  std::cout << *report;
  return OkStatus();
}

}  // namespace quadraft::cli
