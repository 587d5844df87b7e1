#include "core/ledger/proof.h"

#include <utility>

#include "core/ledger/words.h"

namespace quadraft::ledger {
namespace {

class FileReader {
 public:
  explicit FileReader(std::string_view text) : rest_(text) {}

  Status Heading(std::string_view heading) {
    ++line_;
    if (!rest_.starts_with(heading)) {
      return Expected(StrCat("\"", heading.substr(0, heading.size() - 1),
                             "\" and a line feed without a carriage return"));
    }
    rest_.remove_prefix(heading.size());
    return OkStatus();
  }

  bool Has(std::string_view name) const { return rest_.starts_with(StrCat(name, " ")); }

  // Returns what follows the name in the next line, or "" if the line has another name.
  std::string_view Take(std::string_view name) {
    ++line_;
    if (!Has(name)) return {};
    rest_.remove_prefix(name.size() + 1);
    return TakeUntil('\n', &rest_).value_or("");
  }

  StatusOr<uint64_t> Number(std::string_view name) {
    const std::optional<uint64_t> number = NumberOfText(Take(name));
    if (!number) return Expected(StrCat("\"", name, "\" and a number"));
    return *number;
  }

  StatusOr<std::vector<Digest>> Path() {
    std::vector<Digest> path;
    while (Has("path")) {
      const std::optional<Digest> hash = DigestOfText(Take("path"));
      if (!hash) return Expected("\"path\" and a hash in base64");
      if (path.size() == kPathHashesMax) return Expected("the end of the path");
      path.push_back(*hash);
    }
    return path;
  }

  StatusOr<Note> FinalNote() {
    ++line_;
    if (TakeUntil('\n', &rest_) != "") return Expected("an empty line");
    StatusOr<Note> note = Note::Parse(rest_);
    if (!note.ok()) return Annotate(note.status(), StrCat("after line ", line_));
    return note;
  }

  // Returns the error for the line that was taken last.
  Status Expected(std::string_view what) const {
    return InvalidArgument("line ", line_, ": expected ", what);
  }

 private:
  std::string_view rest_;
  size_t line_ = 0;
};

StatusOr<QuadOpening> ReadOpening(FileReader& in) {
  QuadOpening opening;
  std::string_view row = in.Take("quad");
  const std::string_view side = TakeUntil(' ', &row).value_or("");
  opening.added = side == "A";
  opening.line = StrCat(row, "\n");
  const StatusOr<rdf::Quad> quad = ParseQuadLine(row);
  if ((side != "A" && side != "D") || !quad.ok() || CanonicalLine(*quad) != opening.line)
    return in.Expected("\"quad\", A or D, and a quad in canonical N-Quads");
  opening.salt = BytesOfBase64(in.Take("salt")).value_or("");
  if (opening.salt.size() != kSaltBytes)
    return in.Expected(StrCat("\"salt\" and ", kSaltBytes, " bytes in base64"));
  QR_ASSIGN_OR_RETURN(opening.position, in.Number("position"));
  QR_ASSIGN_OR_RETURN(opening.path, in.Path());
  return opening;
}

void AppendPath(const std::vector<Digest>& path, std::string* text) {
  for (const Digest& hash : path) StrAppend(text, "path ", TextOf(hash), "\n");
}

bool IsInLeaf(const QuadOpening& quad, const Leaf& leaf) {
  const Digest commitment = CommitmentOf(quad.salt, quad.added, quad.line);
  return leaf.has_quads() && (quad.added || leaf.kind == Leaf::Kind::kChange) &&
         RootByInclusion(LeafHash(BytesOf(commitment)), quad.position, leaf.tree.size, quad.path) ==
             leaf.tree.root;
}

}  // namespace

StatusOr<Proof> Proof::Parse(std::string_view text) {
  FileReader in(text);
  QR_RETURN_IF_ERROR(in.Heading(kProofHeading));
  Proof proof;
  if (in.Has("quad")) {
    QR_ASSIGN_OR_RETURN(proof.quad, ReadOpening(in));
  }
  StatusOr<Leaf> leaf = Leaf::Parse(StrCat(in.Take("leaf"), "\n"));
  if (!leaf.ok()) return in.Expected("\"leaf\" and a change, a state, a gap or a continuation");
  proof.leaf = *std::move(leaf);
  QR_ASSIGN_OR_RETURN(proof.index, in.Number("index"));
  QR_ASSIGN_OR_RETURN(proof.path, in.Path());
  QR_ASSIGN_OR_RETURN(proof.note, in.FinalNote());
  return proof;
}

std::string Proof::Text() const {
  std::string text(kProofHeading);
  if (quad) {
    StrAppend(&text, "quad ", quad->added ? "A " : "D ", quad->line, "salt ", Base64Of(quad->salt),
              "\nposition ", quad->position, "\n");
    AppendPath(quad->path, &text);
  }
  StrAppend(&text, "leaf ", leaf.Text(), "index ", index, "\n");
  AppendPath(path, &text);
  return StrCat(text, "\n", note.Text());
}

Status Proof::Verify(const PublicKey& key) const {
  QR_RETURN_IF_ERROR(key.CheckOwnNote(note));
  const TreeHead& tree = note.checkpoint.tree;
  if (RootByInclusion(LeafHash(leaf.Text()), index, tree.size, path) != tree.root)
    return DataLoss("the path of the leaf does not lead to the root of the checkpoint");
  if (quad && !IsInLeaf(*quad, leaf))
    return DataLoss("the quad, its salt and its path do not lead to the root in the leaf");
  return OkStatus();
}

StatusOr<Extension> Extension::Parse(std::string_view text) {
  FileReader in(text);
  QR_RETURN_IF_ERROR(in.Heading(kExtensionHeading));
  Extension extension;
  QR_ASSIGN_OR_RETURN(extension.old_size, in.Number("old"));
  QR_ASSIGN_OR_RETURN(extension.path, in.Path());
  QR_ASSIGN_OR_RETURN(extension.note, in.FinalNote());
  return extension;
}

std::string Extension::Text() const {
  std::string text = StrCat(kExtensionHeading, "old ", old_size, "\n");
  AppendPath(path, &text);
  return StrCat(text, "\n", note.Text());
}

Status Extension::Verify(const PublicKey& key, const Checkpoint& older) const {
  QR_RETURN_IF_ERROR(key.CheckOwnNote(note));
  const Checkpoint& newer = note.checkpoint;
  if (older.origin != newer.origin)
    return DataLoss("the checkpoints have different origins, ", older.origin, " and ",
                    newer.origin);
  if (old_size != older.tree.size) {
    return DataLoss("the extension begins at ", old_size, " leaves, and the older checkpoint has ",
                    older.tree.size);
  }
  if (IsConsistent(older.tree, newer.tree, path)) return OkStatus();
  return DataLoss("the path does not show that the checkpoint of size ", newer.tree.size,
                  " extends that of size ", older.tree.size);
}

StatusOr<Note> NoteIn(std::string_view text) {
  // An origin has no space, so no note begins like this.
  if (!text.starts_with("quadraft ledger ")) return Note::Parse(text);
  if (text.starts_with("quadraft ledger extension ")) {
    QR_ASSIGN_OR_RETURN(Extension extension, Extension::Parse(text));
    return std::move(extension.note);
  }
  QR_ASSIGN_OR_RETURN(Proof proof, Proof::Parse(text));
  return std::move(proof.note);
}

}  // namespace quadraft::ledger
