// A keyed table that only tests have. It keeps one note for each bucket, whose value has a line
// "TIMESTAMP TEXT" for each time that it was written. An erasure redacts the text kSecretNote.
#ifndef QUADRAFT_STORE_STATE_SIDE_TABLE_TESTING_H_
#define QUADRAFT_STORE_STATE_SIDE_TABLE_TESTING_H_

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/txn/stamp.h"
#include "store/state/graph_state.h"

namespace quadraft::store {

inline constexpr SideTableId kNotesTable = kKeyedTableIdMax;
inline constexpr std::string_view kSecretNote = "a confidential note";

inline StatusOr<KeyedChanges> ApplyNote(const KeyedRows& rows, std::string_view command,
                                        Timestamp at) {
  KeyedRowId id{.name = "note"};
  if (!GetFixed(&command, &id.bucket)) return InvalidArgument("a note needs a bucket");
  if (command.empty()) return KeyedChanges{{id, std::nullopt}};
  const std::string before = rows.contains(id) ? rows.at(id) : "";
  return KeyedChanges{{id, StrCat(at, " ", command, "\n", before)}};
}

inline std::optional<std::string> NoteAsOf(std::string_view value, Timestamp at) {
  for (; !value.empty(); value.remove_prefix(value.find('\n') + 1)) {
    if (std::stoull(std::string(value)) <= at.value()) return std::string(value);
  }
  return std::nullopt;
}

inline std::optional<std::string> RedactedNote(std::string_view value) {
  std::string text(value);
  while (text.find(kSecretNote) != std::string::npos)
    text.replace(text.find(kSecretNote), kSecretNote.size(), "redacted");
  return text;
}

inline constexpr KeyedTableKind kTablesWithNotes[] = {
    {kNotesTable, "notes", &ApplyNote, &NoteAsOf, &RedactedNote}};

// Returns the payload that writes a note, or removes it if `text` is empty. It has no stamp if `at`
// is zero.
inline std::string NoteEntry(uint64_t at, uint32_t bucket, std::string_view text) {
  std::string command;
  PutFixed<uint32_t>(&command, bucket);
  const std::string payload = EncodeTableCommand(kNotesTable, command.append(text));
  return at == 0 ? payload : txn::EncodeStamped(Timestamp(at), payload);
}

// The newest text of each note, by bucket.
using NoteTexts = std::map<uint32_t, std::string>;

inline NoteTexts NotesIn(const GraphState& state) {
  NoteTexts notes;
  for (const auto& [id, value] : state.tables().keyed(kNotesTable)->rows()) {
    const size_t begin = value.find(' ') + 1;
    notes[id.bucket] = value.substr(begin, value.find('\n') - begin);
  }
  return notes;
}

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_SIDE_TABLE_TESTING_H_
